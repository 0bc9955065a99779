# Objects that charts, operators and users create. This design needs none.

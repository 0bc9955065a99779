"""The code that the labs share. It imports no lab."""

//! The power that a rack or a cluster draws at full load.

use crate::plan::topology::racks::Load;
use crate::support::base::Rational;
use crate::support::base::quantity::decimal;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Basis {
    Rated,
    /// Some devices have no rating, but an estimate.
    Estimated,
    /// Some devices have neither.
    LowerBound,
}

#[derive(Clone, Copy)]
pub(crate) struct Power {
    pub watts: Rational,
    pub basis: Basis,
}

impl Power {
    /// The estimate, if there is one. A lower bound alone would make a design look frugal.
    pub fn of(load: &Load) -> Self {
        match load.estimated_power() {
            Some(watts) => Self { watts, basis: Basis::Estimated },
            None if load.power.at_least => {
                Self { watts: load.power.value, basis: Basis::LowerBound }
            }
            None => Self { watts: load.power.value, basis: Basis::Rated },
        }
    }

    /// Such as `≈ 7.1 kW`.
    pub fn text(self) -> String {
        let mark = match self.basis {
            Basis::Rated => "",
            Basis::Estimated => "≈ ",
            Basis::LowerBound => "≥ ",
        };
        format!("{mark}{} kW", decimal(self.watts / 1000, 1))
    }
}

//! The unit of an experiment's metric.

use fwit_quantities::ratio::ChangeWording;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MetricUnit {
    /// Successful requests per second.
    PerSecond,
    /// Microseconds.
    Micros,
    /// Any other benchmark metric.
    Plain,
}

impl MetricUnit {
    /// A value with this unit.
    pub fn format(self, value: f64) -> String {
        match self {
            Self::PerSecond => format!("{}/s", format_three_significant_digits(value)),
            Self::Micros if value > 0.0 && value < 1.0 => {
                format!("{} ns", format_three_significant_digits(value * 1e3))
            }
            Self::Micros => Micros(value.round() as u64).to_string(),
            Self::Plain => format_three_significant_digits(value),
        }
    }

    /// A difference with this unit, with its sign.
    pub fn format_signed(self, value: f64) -> String {
        format!("{}{}", if value < 0.0 { "−" } else { "+" }, self.format(value.abs()))
    }

    /// The wording for a change in a value of this unit.
    pub fn ratio_wording(self) -> ChangeWording {
        if self == Self::Micros { ChangeWording::Latency } else { ChangeWording::Magnitude }
    }
}

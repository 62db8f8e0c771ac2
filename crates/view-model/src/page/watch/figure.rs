//! The figures that a browser reports during a run.

use fwit_analysis::run::remote_progress::ProgressStats;
use fwit_quantities::units::{Micros, format_three_significant_digits};

use crate::number_format::{format_integer, format_ms};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProgressFigure {
    Successes,
    Rate,
    Errors,
    P50,
    P99,
    InFlight,
}

impl ProgressFigure {
    pub const ALL: [Self; 6] =
        [Self::Successes, Self::Rate, Self::Errors, Self::P50, Self::P99, Self::InFlight];

    pub fn heading(self) -> &'static str {
        match self {
            Self::Successes => "successful",
            Self::Rate => "per s",
            Self::Errors => "errors",
            Self::P50 => "p50, ms",
            Self::P99 => "p99, ms",
            Self::InFlight => "in flight",
        }
    }

    /// Without the unit, which the heading has.
    pub fn format(self, numbers: &ProgressStats) -> String {
        match self {
            Self::Successes => format_integer(numbers.successes),
            Self::Rate => format_three_significant_digits(numbers.rate_per_s),
            Self::Errors => format_integer(numbers.errors),
            Self::P50 => format_latency(numbers.p50),
            Self::P99 => format_latency(numbers.p99),
            Self::InFlight => format_integer(numbers.in_flight.into()),
        }
    }
}

fn format_latency(latency: Option<Micros>) -> String {
    latency.map_or_else(|| "–".into(), |latency| format_ms(latency.0 as f64))
}

//! Defines each number of a row once: its names, its unit, which direction is better, and its
//! value. Tables, comparisons, reports and the terminal use these definitions.

use super::view::{Measure, Percentile, PercentileVisibility, StatsRow, percentile_visibility};
pub use crate::judgement::BetterDirection;
use fwit_quantities::ratio::ChangeWording;
use serde::{Deserialize, Serialize};

/// A number that every row has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatColumn {
    /// Successful requests.
    Count,
    /// Successful requests per second.
    Rate,
    /// Mean, ms.
    Mean,
    /// A percentile, ms.
    Percentile(Percentile),
    /// Largest, ms.
    Max,
    /// Failed requests; in comparisons, their share.
    Errors,
    /// Redirected requests; in comparisons, their share.
    Redirected,
}

impl StatColumn {
    /// All columns in their order.
    pub const ALL: [StatColumn; 11] = [
        StatColumn::Count,
        StatColumn::Rate,
        StatColumn::Mean,
        StatColumn::Percentile(Percentile::P50),
        StatColumn::Percentile(Percentile::P90),
        StatColumn::Percentile(Percentile::P95),
        StatColumn::Percentile(Percentile::P99),
        StatColumn::Percentile(Percentile::P999),
        StatColumn::Max,
        StatColumn::Errors,
        StatColumn::Redirected,
    ];

    /// Its heading in a table.
    pub fn heading(self) -> String {
        match self {
            StatColumn::Count => "successful".into(),
            StatColumn::Rate => "per second".into(),
            _ => self.comparison_name(),
        }
    }

    /// Its identifier in JSON, which never changes.
    pub fn id(self) -> String {
        match self {
            StatColumn::Count => "responses".into(),
            StatColumn::Rate => "throughput".into(),
            StatColumn::Mean => "mean".into(),
            StatColumn::Percentile(percentile) => percentile_name(percentile.quantile()),
            StatColumn::Max => "max".into(),
            StatColumn::Errors => "errors".into(),
            StatColumn::Redirected => "redirected".into(),
        }
    }

    /// Its name in comparisons.
    pub fn comparison_name(self) -> String {
        match self {
            StatColumn::Count => "answers".into(),
            _ => self.id(),
        }
    }

    /// The unit of its value in comparisons.
    pub(super) fn unit(self) -> ValueUnit {
        match self {
            StatColumn::Count => ValueUnit::Count,
            StatColumn::Rate => ValueUnit::PerSecond,
            StatColumn::Mean | StatColumn::Percentile(_) | StatColumn::Max => ValueUnit::Micros,
            StatColumn::Errors | StatColumn::Redirected => ValueUnit::Share,
        }
    }

    /// Which direction is better.
    pub(super) fn better_direction(self) -> BetterDirection {
        match self {
            StatColumn::Rate => BetterDirection::Higher,
            StatColumn::Count | StatColumn::Redirected => BetterDirection::Neither,
            _ => BetterDirection::Lower,
        }
    }

    /// Whether it is a latency.
    pub fn is_latency(self) -> bool {
        self.unit() == ValueUnit::Micros
    }

    /// Its value in tables; `None` if tables show no value.
    pub fn table_value(self, row: &StatsRow, measure: Measure) -> Option<f64> {
        let summary = row.latency(measure);
        match self {
            StatColumn::Count => Some(row.successes() as f64),
            StatColumn::Rate => Some(row.rate_per_s),
            StatColumn::Mean => (summary.count > 0 && summary.has_mean())
                .then(|| summary.mean_including_censored_us()),
            StatColumn::Percentile(percentile) => {
                summary.percentile_us_if_enough_samples(percentile).map(|us| us as f64)
            }
            StatColumn::Max => (summary.count_including_censored() > 0 && summary.has_max())
                .then_some(summary.max_us as f64),
            StatColumn::Errors => row.error_count().unless_unknown(row.errors() as f64),
            StatColumn::Redirected => Some(row.redirected as f64),
        }
    }

    /// Its value in comparisons, where counts are shares.
    pub fn comparison_value(self, row: &StatsRow, measure: Measure) -> Option<f64> {
        let has_requests = row.issued > 0;
        match self {
            StatColumn::Rate => has_requests.then_some(row.rate_per_s),
            StatColumn::Errors => {
                row.error_count().unless_unknown(row.error_share()).filter(|_| has_requests)
            }
            StatColumn::Redirected => {
                has_requests.then(|| row.redirected as f64 / row.issued as f64)
            }
            StatColumn::Count | StatColumn::Mean | StatColumn::Percentile(_) | StatColumn::Max => {
                self.table_value(row, measure)
            }
        }
    }

    /// Whether the compared value has enough samples.
    pub(crate) fn is_reliable(self, row: &StatsRow, measure: Measure) -> bool {
        let summary = row.latency(measure);
        match self {
            StatColumn::Mean => {
                percentile_visibility(0.5, summary.count) == PercentileVisibility::Full
            }
            StatColumn::Percentile(percentile) => {
                percentile_visibility(percentile.quantile(), summary.count_including_censored())
                    == PercentileVisibility::Full
            }
            _ => self.comparison_value(row, measure).is_some(),
        }
    }

    /// Whether the value is only a lower bound, because the slower requests did not succeed.
    pub(crate) fn is_lower_bound(self, row: &StatsRow, measure: Measure) -> bool {
        matches!(self, StatColumn::Percentile(p) if row.latency(measure).is_percentile_lower_bound(p))
    }
}

/// The unit of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ValueUnit {
    /// Events per second.
    PerSecond,
    /// Microseconds.
    Micros,
    Share,
    /// A number without a unit.
    Count,
}

impl ValueUnit {
    /// The words for a change of such a value.
    pub fn ratio_wording(self) -> ChangeWording {
        if self == ValueUnit::Micros { ChangeWording::Latency } else { ChangeWording::Magnitude }
    }
}

/// A percentile's name: `p50`, `p99.9`.
pub fn percentile_name(quantile: f64) -> String {
    format!("p{}", (quantile * 1_000_000.0).round() / 10_000.0)
}

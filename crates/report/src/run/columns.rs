//! Defines each number of a row once: its names, its unit, which direction is better, and its
//! value. Tables, comparisons, reports and the terminal use these definitions.

use super::compare::{Better, Unit, percentile_name};
use super::view::{Measure, PERCENTILES, Row, Shown, shown};

/// A number that every row has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Column {
    /// Answers.
    Count,
    /// Answers per second.
    Rate,
    /// Mean, ms.
    Mean,
    /// The percentile with this index in [`PERCENTILES`], ms.
    Percentile(usize),
    /// Largest, ms.
    Max,
    /// Failed requests; in comparisons, their share.
    Errors,
    /// Redirected requests; in comparisons, their share.
    Redirected,
}

impl Column {
    /// All columns in their order.
    pub const ALL: [Column; 11] = [
        Column::Count,
        Column::Rate,
        Column::Mean,
        Column::Percentile(0),
        Column::Percentile(1),
        Column::Percentile(2),
        Column::Percentile(3),
        Column::Percentile(4),
        Column::Max,
        Column::Errors,
        Column::Redirected,
    ];

    /// Its heading in a table.
    pub fn heading(self) -> String {
        match self {
            Column::Count => "answers".into(),
            Column::Rate => "per second".into(),
            _ => self.name(),
        }
    }

    /// Its identifier in JSON, which never changes.
    pub fn id(self) -> String {
        match self {
            Column::Count => "responses".into(),
            Column::Rate => "throughput".into(),
            Column::Mean => "mean".into(),
            Column::Percentile(i) => {
                PERCENTILES.get(i).copied().map(percentile_name).unwrap_or_default()
            }
            Column::Max => "max".into(),
            Column::Errors => "errors".into(),
            Column::Redirected => "redirected".into(),
        }
    }

    /// Its name in comparisons.
    pub fn name(self) -> String {
        match self {
            Column::Count => "answers".into(),
            _ => self.id(),
        }
    }

    /// The unit of its value in comparisons.
    pub fn unit(self) -> Unit {
        match self {
            Column::Count => Unit::Count,
            Column::Rate => Unit::PerSecond,
            Column::Mean | Column::Percentile(_) | Column::Max => Unit::Micros,
            Column::Errors | Column::Redirected => Unit::Share,
        }
    }

    /// Which direction is better.
    pub fn better(self) -> Better {
        match self {
            Column::Rate => Better::Higher,
            Column::Count | Column::Redirected => Better::Neither,
            _ => Better::Lower,
        }
    }

    /// Whether it is a latency.
    pub fn is_latency(self) -> bool {
        self.unit() == Unit::Micros
    }

    /// Its value in tables; `None` if tables show no value.
    pub fn value(self, row: &Row, measure: Measure) -> Option<f64> {
        let summary = row.measure(measure);
        match self {
            Column::Count => Some(row.answers() as f64),
            Column::Rate => Some(row.rate_per_s),
            Column::Mean => (summary.count > 0 && summary.has_mean()).then_some(summary.mean_us),
            Column::Percentile(i) => {
                let enough = shown(*PERCENTILES.get(i)?, summary.samples()) != Shown::Hidden;
                (enough && summary.has(i)).then_some(*summary.at_us.get(i)? as f64)
            }
            Column::Max => {
                (summary.samples() > 0 && summary.has_max()).then_some(summary.max_us as f64)
            }
            Column::Errors => Some(row.errors() as f64),
            Column::Redirected => Some(row.redirected as f64),
        }
    }

    /// Its value in comparisons, where counts are shares.
    pub fn compared(self, row: &Row, measure: Measure) -> Option<f64> {
        let some = row.issued > 0;
        match self {
            Column::Rate => some.then_some(row.rate_per_s),
            Column::Errors => some.then(|| row.error_share()),
            Column::Redirected => some.then(|| row.redirected as f64 / row.issued as f64),
            Column::Count | Column::Mean | Column::Percentile(_) | Column::Max => {
                self.value(row, measure)
            }
        }
    }

    /// Whether the compared value has enough samples.
    pub fn is_reliable(self, row: &Row, measure: Measure) -> bool {
        let summary = row.measure(measure);
        match self {
            Column::Mean => shown(0.5, summary.count) == Shown::Full,
            Column::Percentile(i) => {
                PERCENTILES.get(i).is_some_and(|p| shown(*p, summary.samples()) == Shown::Full)
            }
            _ => self.compared(row, measure).is_some(),
        }
    }

    /// Whether the value is only a lower bound, because requests without an answer are among the
    /// slowest.
    pub fn is_bound(self, row: &Row, measure: Measure) -> bool {
        matches!(self, Column::Percentile(i) if row.measure(measure).is_beyond(i))
    }
}

//! Thresholds: `get.service.p95 < 50ms`, `errors < 0.1%`, `rate > 200/s`, `events.lost = 0`,
//! `outage < 2s`, `health = healthy`.
//!
//! The form is `[abort:] [OPERATION.]MEASURE.STATISTIC SIGN VALUE`. The operation may be `all`, or
//! be left out, and so may the measure `cluster`. With `abort:`, the run ends when the threshold is
//! not met.

mod limit;
mod metric;
mod parse;

use fwit_quantities::sample::Measure;

pub use self::metric::parse_operation_and_metric;
pub use self::parse::{ThresholdError, parse_threshold};

/// One condition on a run.
#[derive(Clone, Debug, PartialEq)]
pub struct Threshold {
    /// The text, without white space around it.
    pub text: String,
    /// Whether the run ends when the condition is not met.
    pub abort: bool,
    /// The operation that it applies to; `None` for all.
    pub op: Option<String>,
    /// The metric that is compared with the limit.
    pub metric: ThresholdMetric,
    pub operator: ComparisonOperator,
    /// The limit: µs, a fraction (0 to 1), a count, successful requests per second, or 0, 1, 2 for
    /// `healthy`, `doubtful`, `client-limited`.
    pub limit: f64,
}

/// A metric that a threshold checks.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ThresholdMetric {
    /// A latency, µs.
    Latency(Measure, LatencyStatistic),
    /// Failed requests as a fraction of all that were not aborted.
    Errors,
    /// Successful requests per second.
    Rate,
    /// The health of the measurement.
    Health,
    /// Acknowledged events that a subscriber did not receive, summed over all subscribers.
    LostEvents,
    /// The same as a fraction of all events that the subscribers should have received.
    LostEventShare,
    /// The longest time during which writes were attempted and none was acknowledged, µs.
    Outage,
}

impl ThresholdMetric {
    pub fn is_event_metric(self) -> bool {
        matches!(self, ThresholdMetric::LostEvents | ThresholdMetric::LostEventShare)
    }
}

/// A statistic of a latency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LatencyStatistic {
    /// One of the percentiles in the tables, 0 to 1.
    Percentile(f64),
    Mean,
    Max,
}

/// How value and limit are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ComparisonOperator {
    Less,
    AtMost,
    More,
    AtLeast,
    Equal,
}

impl ComparisonOperator {
    /// Evaluates `value OPERATOR limit`.
    pub fn is_satisfied(self, value: f64, limit: f64) -> bool {
        match self {
            ComparisonOperator::Less => value < limit,
            ComparisonOperator::AtMost => value <= limit,
            ComparisonOperator::More => value > limit,
            ComparisonOperator::AtLeast => value >= limit,
            ComparisonOperator::Equal => value == limit,
        }
    }
}

//! Rates how bad the change of an operation is, so that the worst can be listed first.

use fwit_analysis::judgement::{JudgedMetric, Metric, Outcome, Scope};

use super::statistics::ShownStatistics;
use crate::comparison::figures::{Figures, error_metric};
use crate::document::comparison::{BASELINE, ONLY_ROW};

/// Such a rise in the share of errors comes first also without a verdict, as for a new endpoint.
const MIN_RISE_OF_ERRORS: f64 = 0.02;

/// How bad the change of an operation is. Higher is worse, field by field.
#[derive(PartialEq, PartialOrd)]
pub(super) struct Severity {
    /// Of their share. `None` if it is slight or may be noise.
    rise_of_errors: Option<f64>,
    latency: LatencyChange,
}

/// From the least to the most severe. The numbers are ratios to the baseline.
#[derive(PartialEq, PartialOrd)]
enum LatencyChange {
    Unknown,
    /// In the first column.
    Faster(f64),
    /// The largest of all columns.
    Unclear(f64),
    /// The largest clear slowdown of all columns.
    Slower(f64),
}

impl Severity {
    pub fn of(figures: &Figures, statistics: &ShownStatistics, operation: &str) -> Severity {
        let scope = Scope::Operation(operation.into());
        let group = figures.styles.len() - 1;
        let is_worse = |judged: &JudgedMetric| judged.verdict.outcome() == Outcome::Worse;
        let errors = Metric::new(error_metric().statistic, scope.clone());
        let share = |group| figures.value(ONLY_ROW, group, &errors).typical.unwrap_or_default();
        let rise = share(group) - share(BASELINE);
        let has_more_errors = figures.judged(ONLY_ROW, group, &errors).is_some_and(is_worse)
            || rise >= MIN_RISE_OF_ERRORS;

        let shown =
            statistics.metrics(&scope).filter(|metric| !statistics.is_wide_only(metric.statistic));
        let changes =
            Vec::from_iter(shown.filter_map(|metric| figures.judged(ONLY_ROW, group, &metric)));
        let slowdowns = changes.iter().filter(|judged| is_worse(judged));
        let largest_slowdown = slowdowns.map(|judged| judged.estimate.ratio).reduce(f64::max);
        let latency = match (largest_slowdown, changes.first()) {
            (Some(ratio), _) => LatencyChange::Slower(ratio),
            (None, Some(first)) if first.verdict.outcome() == Outcome::Better => {
                LatencyChange::Faster(first.estimate.ratio)
            }
            (None, Some(first)) => {
                let ratios = changes.iter().map(|judged| judged.estimate.ratio);
                LatencyChange::Unclear(ratios.fold(first.estimate.ratio, f64::max))
            }
            (None, None) => LatencyChange::Unknown,
        };
        Severity { rise_of_errors: has_more_errors.then_some(rise), latency }
    }
}

//! The caveats on a benchmark's metrics.

use fwit_quantities::sides::Sides;

use super::collect::CollectedMetrics;
use crate::experiment::format::BenchmarkMetric;
use crate::experiment::outlier_detection::OutlierLimit;
use crate::experiment::paired::PairedValues;
use crate::judgement::caveat::{Cause, Caveats};

/// A line for the first variant that has periods much worse than its others.
fn describe_outliers(paired: &PairedValues, names: Sides<&str>) -> Option<String> {
    // A value of zero has no logarithm.
    if paired.scale().is_some() {
        return None;
    }
    let sign = if paired.metric.is_higher_better() { -1.0 } else { 1.0 };
    for (values, name) in paired.values.iter().zip(names) {
        let badness = Vec::from_iter(values.iter().map(|value| sign * libm::log(*value)));
        let limit = OutlierLimit::of(&badness);
        let count = badness.iter().filter(|value| limit.is_exceeded_by(**value)).count();
        if count > 0 {
            let all = values.len();
            let number = &paired.metric.name;
            return Some(format!(
                "In {count} of {all} periods of {name}, {number} was much worse than in its others."
            ));
        }
    }
    None
}

fn describe_assumed_directions(metrics: &[BenchmarkMetric]) -> Option<String> {
    const MAX_NAMED: usize = 3;
    let assumed = Vec::from_iter(metrics.iter().filter(|metric| metric.direction_assumed));
    if assumed.is_empty() {
        return None;
    }
    let mut names = Vec::new();
    for metric in assumed.iter().take(MAX_NAMED) {
        let direction = if metric.higher_is_better { "higher" } else { "lower" };
        names.push(format!("a {direction} “{}”", metric.name));
    }
    if assumed.len() > MAX_NAMED {
        names.push(format!("{} more", assumed.len() - MAX_NAMED));
    }
    Some(format!("Assumed to be better: {}. --better sets the direction.", names.join(", ")))
}

pub(super) fn list_metric_caveats(
    metrics: &[BenchmarkMetric],
    collected: &CollectedMetrics,
    names: Sides<&str>,
) -> Caveats {
    let mut caveats = Caveats::default();
    caveats.add(Cause::AssumedDirection, describe_assumed_directions(metrics));
    let outliers = collected.family.iter().find_map(|paired| describe_outliers(paired, names));
    caveats.add(Cause::Outliers, outliers);
    if !collected.incomplete.is_empty() {
        let incomplete = collected.incomplete.join(", ");
        let line = format!("Not compared, because some periods lack it: {incomplete}.");
        caveats.add(Cause::MissingValues, line);
    }
    caveats
}

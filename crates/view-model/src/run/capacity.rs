//! Describes the result of a capacity search.

use fwit_analysis::run::view::{Bottleneck, CapacityFinding, CapacityResult, CapacityStep};
use fwit_quantities::units::{Micros, format_three_significant_digits};

use super::messages::format_planned_duration;
use crate::number_format::{format_integer, join_some_with_and};

/// The result in one sentence.
pub fn capacity_headline(capacity: &CapacityResult) -> String {
    let (limit, unit) = (&capacity.limit, capacity.unit());
    let estimate = format_failed_rate(capacity.per_s);
    let sustained =
        capacity.sustained_step().map(|step| format_sustained_rate(step.delivered_per_s()));
    match (capacity.found, sustained) {
        (CapacityFinding::Nothing, _) => "No rate was tested to completion.".into(),
        (CapacityFinding::Missed, _) => {
            format!("{limit} is not met even at {estimate} {unit}.")
        }
        (_, None) => format!("No rate met {limit} reliably."),
        (CapacityFinding::Between, Some(rate)) => {
            format!("The cluster sustains {rate} {unit} with {limit}.")
        }
        (CapacityFinding::AtLeast, Some(rate)) => {
            format!("The cluster sustains at least {rate} {unit} with {limit}.")
        }
    }
}

/// The line below the headline.
pub(crate) fn capacity_reason(capacity: &CapacityResult) -> String {
    if capacity.found == CapacityFinding::Nothing {
        return "If most requests failed at once, begin with a lower rate. Otherwise give the search more time.".into();
    }
    let failed = capacity
        .lowest_failed_per_s()
        .filter(|_| capacity.found != CapacityFinding::Missed)
        .map(|rate| format!("Lowest failed step: {}/s.", format_failed_rate(rate)));
    let estimate = capacity.interval_per_s.map(|interval| {
        let [low, high] = interval.map(format_rate);
        let limit = format_sustained_rate(capacity.per_s);
        format!("Estimated limit: {limit}/s (95 % CI {low} to {high}).")
    });
    let sentences = [estimate.or(failed), describe_bottleneck(capacity)];
    Vec::from_iter(sentences.into_iter().flatten()).join(" ")
}

/// What limits the capacity, and how to find out more. `None` if it is unknown.
fn describe_bottleneck(capacity: &CapacityResult) -> Option<String> {
    if capacity.found == CapacityFinding::Missed {
        let step = capacity.steps.iter().min_by(|a, b| a.rate_per_s.total_cmp(&b.rate_per_s))?;
        let median = Micros(step.p50_us);
        return Some(match capacity.counts_passes {
            true => format!("The median is {median} there."),
            false => format!("A request takes {median} there (median)."),
        });
    }
    let bottleneck = match &capacity.bottleneck {
        None if capacity.found == CapacityFinding::AtLeast => {
            let max_rate = format_rate(capacity.at_most_per_s);
            return Some(if capacity.per_s < capacity.at_most_per_s {
                "The search ended before a rate was too high.".into()
            } else {
                format!("{max_rate} {} is the highest rate that was allowed.", capacity.unit())
            });
        }
        None => return None,
        Some(Bottleneck::Client) => {
            return Some(
                "Bottleneck: the load generator. It can't send more, or other programs \
                 kept this computer busy. `fwit capacity` sends more than a page."
                    .into(),
            );
        }
        Some(Bottleneck::Errors(outcome)) => {
            format!("errors ({})", outcome.label())
        }
        Some(Bottleneck::Node { name, leads: true }) => {
            format!("{name}, the leader")
        }
        Some(Bottleneck::Node { name, leads: false }) => name.clone(),
        Some(Bottleneck::Operation(op)) => format!("the operation “{op}”"),
        Some(Bottleneck::Cluster) => "the latency of all nodes".into(),
    };
    Some(format!("Bottleneck: {bottleneck}."))
}

/// The step that the headline names, or else the one with the lowest rate.
pub(crate) fn step_near_capacity(capacity: &CapacityResult) -> Option<&CapacityStep> {
    capacity
        .sustained_step()
        .or_else(|| capacity.steps.iter().min_by(|a, b| a.rate_per_s.total_cmp(&b.rate_per_s)))
}

/// A search with a lower target is pausing between two steps.
const MAX_IDLE_RATE_PER_S: f64 = 0.1;

const MAX_NAMED_NODES: usize = 5;

/// The load that a search will send, shown before it starts.
pub fn capacity_search_load_warning(
    at_most_per_s: f64,
    unit: &str,
    nodes: &[&str],
    length: Micros,
) -> String {
    format!(
        "Sends up to {} {unit} to {}, for at most {}.",
        format_rate(at_most_per_s),
        join_some_with_and(nodes, MAX_NAMED_NODES),
        format_planned_duration(length)
    )
}

/// What the search is doing.
pub fn capacity_search_progress_message(capacity: &CapacityResult, target_per_s: f64) -> String {
    let now = if target_per_s < MAX_IDLE_RATE_PER_S {
        "Waiting for the cluster to recover".to_string()
    } else {
        format!("Trying {} {}", format_rate(target_per_s), capacity.unit())
    };
    match capacity.interval_per_s {
        Some([low, high]) => {
            format!(
                "{now}. The capacity is between {} and {}.",
                format_rate(low),
                format_rate(high)
            )
        }
        None if capacity.found == CapacityFinding::AtLeast => {
            format!(
                "{now}. {} is met up to {}.",
                capacity.limit,
                format_sustained_rate(capacity.per_s)
            )
        }
        None => format!("{now}."),
    }
}

/// A rate such as 12.3 has no exact binary form, and must not lose its last digit to that.
const BINARY_ERROR: f64 = 1e-9;

/// A rate with three digits, or as a whole number from 100 on.
pub(crate) fn format_rate(per_s: f64) -> String {
    if per_s >= 100.0 {
        format_integer(per_s.round() as u64)
    } else {
        format_three_significant_digits(per_s)
    }
}

/// The number of digits of [`format_rate`], as a factor.
fn digit_scale(per_s: f64) -> f64 {
    match per_s {
        100.0.. => 1.0,
        10.0.. => 10.0,
        _ => 100.0,
    }
}

/// Rounded down, while [`format_failed_rate`] rounds up. So a capacity never reads as a rate that
/// has failed.
pub(crate) fn format_sustained_rate(per_s: f64) -> String {
    let scale = digit_scale(per_s);
    format_rate((per_s * scale + BINARY_ERROR).floor() / scale)
}

pub(crate) fn format_failed_rate(per_s: f64) -> String {
    let scale = digit_scale(per_s);
    format_rate((per_s * scale - BINARY_ERROR).ceil() / scale)
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;

    use super::*;
    use crate::charts::capacity::latency_by_rate_chart;

    #[test]
    fn describes_each_search_outcome() {
        let mut capacity = CapacityResult {
            passed_per_s: None,
            counts_passes: false,
            skipped_checks: Vec::new(),
            limit: "cluster.p99 < 200ms".into(),
            at_most_per_s: 5_000.0,
            found: CapacityFinding::Between,
            per_s: 1_840.4,
            interval_per_s: Some([1_790.0, 1_881.0]),
            bottleneck: Some(Bottleneck::Node { name: "n1".into(), leads: true }),
            steps: vec![CapacityStep {
                rate_per_s: 1_800.0,
                successes_per_s: 1_803.0,
                ..Default::default()
            }],
        };
        assert_eq!(
            capacity_headline(&capacity),
            "The cluster sustains 1800 requests/s with cluster.p99 < 200ms."
        );
        assert_eq!(
            capacity_reason(&capacity),
            "Estimated limit: 1840/s (95 % CI 1790 to 1881). Bottleneck: n1, the leader."
        );
        let cause_of = |capacity: &CapacityResult| describe_bottleneck(capacity).unwrap();
        capacity.bottleneck = Some(Bottleneck::Errors(RequestOutcome::RateLimited));
        assert_eq!(cause_of(&capacity), "Bottleneck: errors (rate limited).");
        capacity.found = CapacityFinding::AtLeast;
        capacity.interval_per_s = None;
        capacity.bottleneck = Some(Bottleneck::Client);
        assert!(capacity_headline(&capacity).contains("at least 1800 requests/s"));
        assert!(cause_of(&capacity).starts_with("Bottleneck: the load generator."));
        capacity.found = CapacityFinding::Missed;
        capacity.per_s = 2.5;
        capacity.steps =
            vec![CapacityStep { rate_per_s: 2.5, p50_us: 413_000, ..Default::default() }];
        assert_eq!(cause_of(&capacity), "A request takes 413 ms there (median).");
        assert_eq!(
            capacity_headline(&capacity),
            "cluster.p99 < 200ms is not met even at 2.50 requests/s."
        );
    }

    #[test]
    fn the_headline_names_a_delivered_rate_below_every_failure() {
        let step = |(rate_per_s, late)| CapacityStep {
            rate_per_s,
            late,
            successes_per_s: 0.95 * rate_per_s,
            p99_us: 5,
            ..CapacityStep::default()
        };
        let steps =
            [(100.0, 0.0), (246.0, 0.0), (418.0, 0.3), (418.0, 0.0), (710.0, 0.9)].map(step).into();
        let capacity = CapacityResult {
            limit: "set.cluster.p99 < 500ms".into(),
            found: CapacityFinding::Between,
            per_s: 415.0,
            interval_per_s: Some([277.0, 598.0]),
            steps,
            ..CapacityResult::default()
        };
        assert!(capacity_headline(&capacity).starts_with("The cluster sustains 233 requests/s"));
        let without_estimate = CapacityResult { interval_per_s: None, ..capacity.clone() };
        assert_eq!(capacity_reason(&without_estimate), "Lowest failed step: 418/s.");
        let chart = latency_by_rate_chart(&capacity).unwrap().unwrap();
        let is_failed = Vec::from_iter(chart.data_table().rows(0, 9).map(|row| row[2] != "–"));
        assert_eq!(is_failed, [false, false, true, false, true]);
    }

    #[test]
    fn a_sustained_rate_never_reads_as_a_higher_one_that_failed() {
        for (sustained, failed) in [(299.6, 300.0), (300.0, 300.2), (12.3, 12.31), (9.999, 10.0)] {
            let shown = [format_sustained_rate(sustained), format_failed_rate(failed)];
            let [low, high] = shown.each_ref().map(|text| text.parse::<f64>().unwrap());
            assert!(low <= sustained && high >= failed, "{shown:?}");
        }
        assert_eq!(format_sustained_rate(12.3), "12.3");
    }
}

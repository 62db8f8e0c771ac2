//! A cluster's capacity: the answer in two sentences, and latency over rate.

use fwit_chart::axis::Axis;
use fwit_chart::figure::ChartError;
use fwit_chart::line::LineChart;
use fwit_chart::number::Quantity;
use fwit_chart::region::{Marks, Region, RegionKind};
use fwit_model::plan::threshold::{Metric, Threshold, parse};
use fwit_quantities::units::{Micros, three_digits};
use fwit_report::run::view::{Capacity, CapacityStep, Found, GaveWay};

use crate::charts::{Drawn, drawn};
use crate::figure::count;
use crate::sentence::span;

/// Most nodes that are named.
const NODES: usize = 5;

/// Steps whose rates have a smaller ratio are shown as one.
const NEAR: f64 = 1.01;

/// A rate with three digits, or as a whole number from 100 on.
fn rate(per_s: f64) -> String {
    if per_s >= 100.0 { count(per_s.round() as u64) } else { three_digits(per_s) }
}

/// The result in one sentence.
pub fn answer(capacity: &Capacity) -> String {
    let Capacity { limit, per_s, .. } = capacity;
    match (capacity.found, capacity.interval_per_s) {
        (Found::Nothing, _) => "No rate was tried to its end.".into(),
        (Found::Missed, _) => {
            format!("{limit} does not hold even at {} requests/s.", rate(*per_s))
        }
        (Found::Between, Some([low, high])) => format!(
            "The cluster sustains {} requests/s ({} to {}) with {limit}.",
            rate(*per_s),
            rate(low),
            rate(high)
        ),
        _ => format!("The cluster sustains at least {} requests/s with {limit}.", rate(*per_s)),
    }
}

/// What limits the capacity, and how to find out more. `None` if it is unknown.
pub fn cause(capacity: &Capacity) -> Option<String> {
    if capacity.found == Found::Missed {
        let step = capacity.steps.iter().min_by(|a, b| a.rate_per_s.total_cmp(&b.rate_per_s))?;
        return Some(format!("A request takes {} there (median).", Micros(step.p50_us)));
    }
    let above = match &capacity.gave_way {
        None if capacity.found == Found::AtLeast => {
            let most = rate(capacity.at_most_per_s);
            return Some(if capacity.per_s < capacity.at_most_per_s {
                "The search ended before a rate was too high.".into()
            } else {
                format!("{most} requests/s is the highest rate that was allowed.")
            });
        }
        None => return None,
        Some(GaveWay::Client) => {
            return Some(
                "Above that, the client was too slow: it can't send more, or other programs kept \
                 this computer busy. `fwit capacity` sends more than a page."
                    .into(),
            );
        }
        Some(GaveWay::Errors(outcome)) => {
            format!("requests fail first: {}", outcome.label())
        }
        Some(GaveWay::Node { name, leads: true }) => {
            format!("requests to {name}, the leader, take too long first")
        }
        Some(GaveWay::Node { name, leads: false }) => {
            format!("requests to {name} take too long first")
        }
        Some(GaveWay::Operation(op)) => format!("“{op}” takes too long first"),
        Some(GaveWay::Cluster) => "requests to all nodes take too long".into(),
    };
    Some(format!("Above that, {above}."))
}

/// A step with the usual latencies at the capacity: the median of those just below it, else the
/// nearest. A step above the capacity is overloaded, so it is the last choice.
pub fn step_at(capacity: &Capacity) -> Option<&CapacityStep> {
    let share = |step: &CapacityStep| step.rate_per_s / capacity.per_s;
    let mut below: Vec<_> =
        capacity.steps.iter().filter(|step| (0.9..=1.0).contains(&share(step))).collect();
    below.sort_by_key(|step| step.p99_us);
    let distance =
        |step: &&CapacityStep| if share(step) <= 1.0 { 1.0 - share(step) } else { share(step) };
    let nearest = capacity.steps.iter().min_by(|a, b| distance(a).total_cmp(&distance(b)));
    below.get(below.len().saturating_sub(1) / 2).copied().or(nearest)
}

/// Answer and cause.
pub fn sentences(capacity: &Capacity) -> String {
    [answer(capacity)].into_iter().chain(cause(capacity)).collect::<Vec<_>>().join(" ")
}

/// The load that a search will send, shown before it starts.
pub fn warning(at_most_per_s: f64, nodes: &[&str], length: Micros) -> String {
    let more = nodes.len().saturating_sub(NODES);
    let mut names: Vec<String> = nodes.iter().take(NODES).map(ToString::to_string).collect();
    names.extend((more > 0).then(|| format!("{more} more")));
    format!(
        "Sends up to {} requests/s to {}, for at most {}.",
        rate(at_most_per_s),
        names.join(", "),
        span(length)
    )
}

/// What the search is doing.
pub fn progress(capacity: &Capacity, wanted: f64) -> String {
    let now = if wanted < 0.1 {
        "Waiting for the cluster to recover".to_string()
    } else {
        format!("Trying {} requests/s", rate(wanted))
    };
    match capacity.interval_per_s {
        Some([low, high]) => {
            format!("{now}. The capacity is between {} and {}.", rate(low), rate(high))
        }
        None if capacity.found == Found::AtLeast => {
            format!("{now}. {} holds up to {}.", capacity.limit, rate(capacity.per_s))
        }
        None => format!("{now}."),
    }
}

/// Latency over rate, with the interval of the capacity marked.
pub fn chart(capacity: &Capacity) -> Result<Drawn, ChartError> {
    let mut steps: Vec<CapacityStep> = capacity.steps.clone();
    steps.retain(|step| step.rate_per_s.is_finite() && step.answers_per_s > 0.0);
    steps.sort_by(|a, b| a.rate_per_s.total_cmp(&b.rate_per_s));
    // Steps near the estimate differ by chance, so those with almost the same rate are shown as
    // their median.
    let near = |a: &CapacityStep, b: &CapacityStep| b.rate_per_s < NEAR * a.rate_per_s;
    let median = |group: &[CapacityStep]| {
        let mut group = group.to_vec();
        group.sort_by_key(|step| step.p99_us);
        let rate_per_s = group.iter().map(|s| s.rate_per_s).sum::<f64>() / group.len() as f64;
        CapacityStep { rate_per_s, ..group[group.len() / 2] }
    };
    let steps: Vec<CapacityStep> = steps.chunk_by(near).map(median).collect();
    if steps.len() < 2 {
        return Ok(None);
    }
    let us = |us: u64| (us > 0).then_some(us as f64);
    let interval = capacity.interval_per_s.map(|[from, to]| Region {
        from,
        to,
        label: "capacity".into(),
        kind: RegionKind::Event,
    });
    let marks = Marks { regions: interval.into_iter().collect(), ..Marks::default() };
    let chart = LineChart::new(
        "Latency by rate",
        Axis::linear("requests", Quantity::PerSecond),
        Axis::log("latency", Quantity::Micros),
        steps.iter().map(|step| step.rate_per_s).collect(),
    )?
    .with_values("p50", steps.iter().map(|step| us(step.p50_us)))?
    .with_values("p99", steps.iter().map(|step| us(step.p99_us)))?
    .with_marks(marks);
    Ok(drawn(match parse(&capacity.limit, &[]) {
        Ok(Threshold { metric: Metric::Latency(..), limit, .. }) => {
            chart.with_values("limit", steps.iter().map(|_| Some(limit)))?
        }
        _ => chart,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_quantities::sample::Outcome;

    #[test]
    fn each_end_has_its_sentence() {
        let mut capacity = Capacity {
            skipped_checks: Vec::new(),
            limit: "cluster.p99 < 200ms".into(),
            at_most_per_s: 5_000.0,
            found: Found::Between,
            per_s: 1_840.4,
            interval_per_s: Some([1_790.0, 1_881.0]),
            gave_way: Some(GaveWay::Node { name: "n1".into(), leads: true }),
            steps: Vec::new(),
        };
        assert_eq!(
            answer(&capacity),
            "The cluster sustains 1840 requests/s (1790 to 1881) with cluster.p99 < 200ms."
        );
        let cause_of = |capacity: &Capacity| cause(capacity).unwrap();
        assert_eq!(
            cause_of(&capacity),
            "Above that, requests to n1, the leader, take too long first."
        );
        capacity.gave_way = Some(GaveWay::Errors(Outcome::RateLimited));
        assert_eq!(cause_of(&capacity), "Above that, requests fail first: rate limited.");
        (capacity.found, capacity.interval_per_s, capacity.gave_way) =
            (Found::AtLeast, None, Some(GaveWay::Client));
        assert!(answer(&capacity).contains("at least 1840 requests/s"));
        assert!(cause_of(&capacity).starts_with("Above that, the client was too slow"));
        (capacity.found, capacity.per_s) = (Found::Missed, 2.5);
        capacity.steps =
            vec![CapacityStep { rate_per_s: 2.5, p50_us: 413_000, ..Default::default() }];
        assert_eq!(cause_of(&capacity), "A request takes 413 ms there (median).");
        assert_eq!(answer(&capacity), "cluster.p99 < 200ms does not hold even at 2.50 requests/s.");
    }

    #[test]
    fn the_numbers_at_capacity_are_not_those_of_higher_rates() {
        let step =
            |(rate_per_s, p99_us)| CapacityStep { rate_per_s, p99_us, ..CapacityStep::default() };
        let steps =
            [(100.0, 5), (540.0, 300), (550.0, 900), (555.0, 400), (559.0, 3_441)].map(step).into();
        let capacity = Capacity { per_s: 558.0, steps, ..Capacity::default() };
        assert_eq!(step_at(&capacity).unwrap().p99_us, 400);
        let far = |share: f64| CapacityStep {
            rate_per_s: share * capacity.per_s,
            ..CapacityStep::default()
        };
        let coarse = Capacity { steps: vec![far(0.6), far(1.2)], ..capacity };
        assert_eq!(step_at(&coarse), coarse.steps.first());
    }
}

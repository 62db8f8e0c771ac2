//! Data that a link omits if it would be too long. Large and less important data goes first.

use super::super::summary;
use super::super::view::Measure;
use fwit_run_file::format::{LatencyBreakdownRecord, RunFile};
use fwit_run_file::latencies::EncodedHistogram;

/// One kind of data that can be omitted.
pub(super) struct OmittableData {
    /// How it is named in the list of omitted data.
    pub label: &'static str,
    /// Removes the data; returns whether there was any.
    pub remove: fn(&mut RunFile) -> bool,
}

/// All data that can be omitted, in the order of removal. Tables, verdicts and percentile curves
/// are never omitted.
pub(super) const OMISSION_ORDER: [OmittableData; 11] = [
    OmittableData { label: "the slowest requests", remove: remove_slowest_requests },
    OmittableData {
        label: "latencies by second but their p50 and p99",
        remove: remove_per_second_histograms,
    },
    OmittableData {
        label: "nodes and kinds of errors by second",
        remove: remove_per_second_nodes_and_outcomes,
    },
    OmittableData { label: "the nodes’ vitals", remove: |run| run.vitals.take().is_some() },
    OmittableData { label: "samples of errors", remove: remove_error_samples },
    OmittableData {
        label: "the tables’ service and waiting times",
        remove: remove_secondary_latencies,
    },
    OmittableData {
        label: "what each client had",
        remove: |run| clear_if_nonempty(&mut run.clients),
    },
    OmittableData {
        label: "the seconds",
        remove: |run| clear_if_nonempty(&mut run.series.seconds),
    },
    OmittableData { label: "what happened when", remove: remove_events },
    OmittableData { label: "browser and machine", remove: remove_environment },
    OmittableData { label: "texts of errors", remove: remove_error_groups },
];

/// Removes data that no view shows, so that links never include it: separate sums for redirected
/// requests, and insignificant digits.
pub(super) fn strip_undisplayed_data(run: &mut RunFile) {
    let mut parts: Vec<LatencyBreakdownRecord> = Vec::new();
    for entry in std::mem::take(&mut run.parts) {
        match parts.iter_mut().find(|p| (&p.op, &p.node) == (&entry.op, &entry.node)) {
            Some(sum) => sum.sums.merge(&entry.sums),
            None => parts.push(LatencyBreakdownRecord { redirected: false, ..entry }),
        }
    }
    run.parts = parts;
    // These results are computed again when the link is opened.
    run.checks.iter_mut().for_each(|check| check.detail.clear());
    // Only merging needs these histograms.
    run.deliveries = None;
    run.latency.iter_mut().for_each(|entry| entry.first_byte = EncodedHistogram::default());
    for op in run.clients.iter_mut().flat_map(|client| client.ops.values_mut()) {
        (op.mean_us, op.sd_us) =
            (round_to_significant_digits(op.mean_us, 3), round_to_significant_digits(op.sd_us, 2));
    }
    for second in &mut run.series.seconds {
        let short = |value: f32| round_to_significant_digits(f64::from(value), 3) as f32;
        (second.in_flight, second.waiting) = (short(second.in_flight), short(second.waiting));
        second.littles_law_ratio = second.littles_law_ratio.map(short);
    }
}

/// Rounds a number to `count` significant digits.
fn round_to_significant_digits(value: f64, count: i32) -> f64 {
    if value == 0.0 || !value.is_finite() {
        return value;
    }
    let places = count - 1 - value.abs().log10().floor() as i32;
    // Rounds via text, because multiplying by a power of ten would add digits again.
    if places <= 0 {
        let unit = 10_f64.powi(-places);
        return (value / unit).round() * unit;
    }
    format!("{value:.*}", places as usize).parse().unwrap_or(value)
}

fn clear_if_nonempty<T>(list: &mut Vec<T>) -> bool {
    !std::mem::take(list).is_empty()
}

/// Removes the histograms of the seconds, but keeps their p50 and p99.
fn remove_per_second_histograms(run: &mut RunFile) -> bool {
    let (mut any, displayed) = (false, summary::build_run_view(run).seconds);
    for (second, displayed) in run.series.seconds.iter_mut().zip(displayed) {
        second.reported_us = displayed.cluster_us;
        any |= std::mem::take(&mut second.parts) != [0; 9];
        for op in second.ops.values_mut() {
            any |= !std::mem::take(&mut op.cluster).is_empty();
            any |= !std::mem::take(&mut op.response).is_empty();
        }
    }
    any
}

fn remove_slowest_requests(run: &mut RunFile) -> bool {
    let seconds = &mut run.series.seconds;
    clear_if_nonempty(&mut run.slowest)
        | seconds.iter_mut().fold(false, |any, s| s.slowest.take().is_some() | any)
}

fn remove_per_second_nodes_and_outcomes(run: &mut RunFile) -> bool {
    let mut any = false;
    for second in &mut run.series.seconds {
        any |= !std::mem::take(&mut second.nodes).is_empty();
        for op in second.ops.values_mut() {
            any |= !std::mem::take(&mut op.kinds).is_empty();
        }
    }
    any
}

fn remove_error_samples(run: &mut RunFile) -> bool {
    run.errors.iter_mut().fold(false, |any, group| clear_if_nonempty(&mut group.samples) | any)
}

fn remove_secondary_latencies(run: &mut RunFile) -> bool {
    let is_retained = |measure: Measure| matches!(measure, Measure::Cluster | Measure::Response);
    let before = run.latency.len() + run.censored.len();
    run.latency.retain(|entry| is_retained(entry.measure));
    run.censored.retain(|entry| is_retained(entry.measure));
    run.latency.len() + run.censored.len() < before
}

fn remove_events(run: &mut RunFile) -> bool {
    clear_if_nonempty(&mut run.timeline)
        | run.leadership.take().is_some()
        | clear_if_nonempty(&mut run.health.annotations)
}

fn remove_environment(run: &mut RunFile) -> bool {
    !std::mem::take(&mut run.environment).is_empty()
}

fn remove_error_groups(run: &mut RunFile) -> bool {
    clear_if_nonempty(&mut run.errors)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_to_significant_digits() {
        for (value, count, short) in [
            (12_345.678, 4, 12_350.0),
            (0.012_345, 3, 0.0123),
            (999.96, 4, 1_000.0),
            (0.0, 3, 0.0),
            (7.0, 3, 7.0),
        ] {
            assert!(
                (round_to_significant_digits(value, count) - short).abs() < 1e-12,
                "{value}: {}",
                round_to_significant_digits(value, count)
            );
        }
    }
}

//! Data that a link omits if it would be too long. Large and less important data goes first.

use super::super::summary;
use super::super::view::Measure;
use fwit_run::latencies::Latencies;
use fwit_run::wire::{PartsFile, RunFile};

/// One kind of data that can be omitted.
pub(super) struct Cut {
    /// Its name, as an item of a list.
    pub what: &'static str,
    /// Removes the data; returns whether there was any.
    pub take: fn(&mut RunFile) -> bool,
}

/// All cuts, in the order in which they are applied. Tables, verdicts and percentile curves are
/// never omitted.
pub(super) const CUTS: [Cut; 11] = [
    Cut { what: "the slowest requests", take: slowest },
    Cut { what: "latencies by second but their p50 and p99", take: second_histograms },
    Cut { what: "nodes and kinds of errors by second", take: second_details },
    Cut { what: "the nodes’ vitals", take: |run| run.vitals.take().is_some() },
    Cut { what: "samples of errors", take: error_samples },
    Cut { what: "the tables’ service and waiting times", take: two_measures },
    Cut { what: "what each client had", take: |run| emptied(&mut run.clients) },
    Cut { what: "the seconds", take: |run| emptied(&mut run.series.seconds) },
    Cut { what: "what happened when", take: events },
    Cut { what: "browser and machine", take: environment },
    Cut { what: "texts of errors", take: errors },
];

/// Removes data that no view shows, so that links never include it: separate sums for redirected
/// requests, and insignificant digits.
pub(super) fn lighten(run: &mut RunFile) {
    let mut parts: Vec<PartsFile> = Vec::new();
    for entry in std::mem::take(&mut run.parts) {
        match parts.iter_mut().find(|p| (&p.op, &p.node) == (&entry.op, &entry.node)) {
            Some(sum) => sum.sums.merge(&entry.sums),
            None => parts.push(PartsFile { redirected: false, ..entry }),
        }
    }
    run.parts = parts;
    // These results are computed again when the link is opened.
    run.checks.iter_mut().for_each(|check| check.detail.clear());
    // Only merging needs these histograms.
    run.deliveries = None;
    run.latency.iter_mut().for_each(|entry| entry.first_byte = Latencies::default());
    for op in run.clients.iter_mut().flat_map(|client| client.ops.values_mut()) {
        (op.mean_us, op.sd_us) = (digits(op.mean_us, 3), digits(op.sd_us, 2));
    }
    for second in &mut run.series.seconds {
        let short = |value: f32| digits(f64::from(value), 3) as f32;
        (second.in_flight, second.waiting) = (short(second.in_flight), short(second.waiting));
        second.littles_law_ratio = second.littles_law_ratio.map(short);
    }
}

/// Rounds a number to `count` significant digits.
fn digits(value: f64, count: i32) -> f64 {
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

fn emptied<T>(list: &mut Vec<T>) -> bool {
    !std::mem::take(list).is_empty()
}

/// Removes the histograms of the seconds, but keeps their p50 and p99.
fn second_histograms(run: &mut RunFile) -> bool {
    let (mut any, shown) = (false, summary::view(run).seconds);
    for (second, shown) in run.series.seconds.iter_mut().zip(shown) {
        second.given_us = shown.cluster_us;
        any |= std::mem::take(&mut second.parts) != [0; 9];
        for op in second.ops.values_mut() {
            any |= !std::mem::take(&mut op.cluster).is_empty();
            any |= !std::mem::take(&mut op.response).is_empty();
        }
    }
    any
}

fn slowest(run: &mut RunFile) -> bool {
    let seconds = &mut run.series.seconds;
    emptied(&mut run.slowest)
        | seconds.iter_mut().fold(false, |any, s| s.slowest.take().is_some() | any)
}

fn second_details(run: &mut RunFile) -> bool {
    let mut any = false;
    for second in &mut run.series.seconds {
        any |= !std::mem::take(&mut second.nodes).is_empty();
        for op in second.ops.values_mut() {
            any |= !std::mem::take(&mut op.kinds).is_empty();
        }
    }
    any
}

fn error_samples(run: &mut RunFile) -> bool {
    run.errors.iter_mut().fold(false, |any, group| emptied(&mut group.samples) | any)
}

fn two_measures(run: &mut RunFile) -> bool {
    let stays = |measure: Measure| matches!(measure, Measure::Cluster | Measure::Response);
    let before = run.latency.len() + run.censored.len();
    run.latency.retain(|entry| stays(entry.measure));
    run.censored.retain(|entry| stays(entry.measure));
    run.latency.len() + run.censored.len() < before
}

fn events(run: &mut RunFile) -> bool {
    emptied(&mut run.timeline)
        | run.leadership.take().is_some()
        | emptied(&mut run.health.annotations)
}

fn environment(run: &mut RunFile) -> bool {
    !std::mem::take(&mut run.environment).is_empty()
}

fn errors(run: &mut RunFile) -> bool {
    emptied(&mut run.errors)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_shortened() {
        for (value, count, short) in [
            (12_345.678, 4, 12_350.0),
            (0.012_345, 3, 0.0123),
            (999.96, 4, 1_000.0),
            (0.0, 3, 0.0),
            (7.0, 3, 7.0),
        ] {
            assert!(
                (digits(value, count) - short).abs() < 1e-12,
                "{value}: {}",
                digits(value, count)
            );
        }
    }
}

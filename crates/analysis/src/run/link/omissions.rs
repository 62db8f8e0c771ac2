//! Data that a link omits if it would be too long. Large and less important data goes first.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::connection_settings::CONNECTION_SETTINGS;
use fwit_run_file::format::{LatencyBreakdownRecord, RunFile};
use fwit_run_file::latencies::EncodedHistogram;
use serde::{Deserialize, Serialize};

use super::super::select::RunSelection;
use super::super::view::Measure;
use super::coarse_seconds::coarsen_seconds;

/// What a link must be able to show.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkOptions {
    pub max_chars: usize,
    /// The data for this selection and this kind of latency is kept as long as possible.
    pub selection: RunSelection,
    pub measure: Measure,
    /// A comparison needs the seconds and events, but not the details of single requests.
    pub is_for_comparison: bool,
    /// For one of many runs: omits all that the tables of groups don't need.
    pub is_summary: bool,
}

/// One kind of data that can be omitted.
pub(super) struct OmittableData {
    /// How it is named in the list of omitted data.
    pub label: &'static str,
    /// Removes the data; returns whether there was any.
    pub remove: RemoveData,
}

type RemoveData = fn(&mut RunFile, &LinkOptions) -> bool;

const fn omit(label: &'static str, remove: RemoveData) -> OmittableData {
    OmittableData { label, remove }
}

pub(super) const SUMMARY_OMISSION: OmittableData =
    omit("details per second and per client", |run, options| {
        let (from, to) = options.selection.seconds.unwrap_or_default();
        run.series.seconds.retain(|second| (from..to).contains(&second.t_s));
        coarsen_seconds(run, 60, 16, &options.selection);
        remove_per_second_nodes_and_outcomes(run, options);
        remove_secondary_latencies(run, options);
        run.clients.clear();
        run.parts.clear();
        // These decide the run's group.
        run.environment.retain(|name, _| {
            ["client", "threads", "pipelining", "workers"].contains(&name.as_str())
                || CONNECTION_SETTINGS.iter().any(|setting| setting.label == name)
        });
        true
    });

/// Comparisons never show this many of the first entries of [`OMISSION_ORDER`].
pub(super) const NOT_IN_COMPARISONS: usize = 4;

const FINE_STEPS: &str = "fine steps of latencies over time";

/// All data that can be omitted, in the order of removal. Tables, verdicts and percentile curves
/// are never omitted.
pub(super) const OMISSION_ORDER: [OmittableData; 19] = [
    omit("the slowest requests", |run, _| remove_slowest_requests(run)),
    omit("the parts of latencies over time", remove_per_second_breakdown),
    omit("the nodes’ metrics", |run, _| run.vitals.take().is_some()),
    omit("samples of errors", |run, _| remove_error_samples(run)),
    // A step of 4 changes a latency by up to 1.6 %, and a step of 16 by up to 6 %.
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 1, 4, &options.selection)),
    omit("service and waiting times", remove_secondary_latencies),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 1, 16, &options.selection)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 2, 16, &options.selection)),
    omit("nodes and kinds of errors over time", remove_per_second_nodes_and_outcomes),
    omit("requests in flight over time", |run, _| remove_concurrency(run)),
    // Each length is a multiple of the one before.
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 10, 16, &options.selection)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 30, 16, &options.selection)),
    omit("individual clients", |run, _| clear_if_nonempty(&mut run.clients)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 60, 16, &options.selection)),
    omit("all data over time", |run, options| {
        options.selection.seconds.is_none()
            && !options.is_for_comparison
            && clear_if_nonempty(&mut run.series.seconds)
    }),
    omit("events", |run, options| !options.is_for_comparison && remove_events(run)),
    omit("browser and machine", |run, _| remove_environment(run)),
    omit("error messages", |run, _| remove_error_groups(run)),
    omit("exact figures and confidence intervals of the shared view", |run, _| {
        run.shared_view.take().is_some()
    }),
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
    run.series.seconds.iter_mut().for_each(|second| second.flows.clear());
    // These results are computed again when the link is opened.
    run.checks.iter_mut().for_each(|check| check.detail.clear());
    // Only merging needs these histograms.
    run.deliveries = None;
    run.latency.iter_mut().for_each(|entry| entry.first_byte = EncodedHistogram::default());
    remove_insignificant_digits(run);
}

fn remove_insignificant_digits(run: &mut RunFile) {
    for (_, estimates) in run.shared_view.iter_mut().flat_map(|shared| &mut shared.estimates) {
        for estimate in estimates.percentiles.iter_mut().chain([&mut estimates.rate]).flatten() {
            estimate.value = round_to_significant_digits(estimate.value, 7);
            estimate.log_standard_error =
                round_to_significant_digits(estimate.log_standard_error, 5);
        }
        // The standard errors already include the factors.
        for correction in [&mut estimates.rate_correction, &mut estimates.median_correction] {
            correction.correlation = (correction.correlation * 100.0).round() / 100.0;
            correction.factor = correction.factor.map(f64::round);
        }
    }
    for op in run.clients.iter_mut().flat_map(|client| client.ops.values_mut()) {
        op.mean_us = round_to_significant_digits(op.mean_us, 3);
        op.sd_us = round_to_significant_digits(op.sd_us, 2);
    }
    let shorten = |value: f32| round_to_significant_digits(f64::from(value), 3) as f32;
    for second in &mut run.series.seconds {
        second.in_flight = shorten(second.in_flight);
        second.waiting = shorten(second.waiting);
        second.littles_law_ratio = second.littles_law_ratio.map(shorten);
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

fn remove_per_second_breakdown(run: &mut RunFile, options: &LinkOptions) -> bool {
    let shows_response_times = matches!(options.measure, Measure::Response | Measure::Wait);
    let mut any = false;
    for second in &mut run.series.seconds {
        any |= std::mem::take(&mut second.parts) != [0; 9];
        any |= second.littles_law_ratio.take().is_some();
        for op in second.ops.values_mut().filter(|_| !shows_response_times) {
            any |= !std::mem::take(&mut op.response).is_empty();
        }
    }
    any
}

/// Seconds without a success keep theirs, because it tells an outage from a pause.
fn remove_concurrency(run: &mut RunFile) -> bool {
    let mut any = false;
    for second in &mut run.series.seconds {
        if second.ops.values().any(|op| op.successes > 0) {
            any |= second.in_flight + second.waiting > 0.0;
            second.in_flight = 0.0;
            second.waiting = 0.0;
        }
    }
    any
}

fn remove_slowest_requests(run: &mut RunFile) -> bool {
    let mut any = clear_if_nonempty(&mut run.slowest);
    for second in &mut run.series.seconds {
        any |= second.slowest.take().is_some();
    }
    any
}

/// What the selection needs stays.
fn remove_per_second_nodes_and_outcomes(run: &mut RunFile, options: &LinkOptions) -> bool {
    let selection = &options.selection;
    let mut any = false;
    for second in &mut run.series.seconds {
        if selection.nodes.is_empty() {
            any |= !std::mem::take(&mut second.nodes).is_empty();
        }
        let is_selected =
            selection.seconds.is_some_and(|(from, to)| (from..to).contains(&second.t_s));
        for op in second.ops.values_mut() {
            if !is_selected {
                any |= std::mem::take(&mut op.not_found) > 0;
                any |= std::mem::take(&mut op.conflict) > 0;
            }
            // Timeouts are part of the latencies.
            any |= op.kinds.extract_if(.., |kind, _| *kind != RequestOutcome::Timeout).count() > 0;
        }
    }
    any
}

fn remove_error_samples(run: &mut RunFile) -> bool {
    let mut any = false;
    for group in &mut run.errors {
        any |= clear_if_nonempty(&mut group.samples);
    }
    any
}

fn remove_secondary_latencies(run: &mut RunFile, options: &LinkOptions) -> bool {
    let is_retained = |measure: Measure| {
        [Measure::Cluster, Measure::Response, options.measure].contains(&measure)
    };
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

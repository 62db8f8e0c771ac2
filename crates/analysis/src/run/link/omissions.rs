//! Data that a link omits if it would be too long. Large and less important data goes first.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::connection_settings::CONNECTION_SETTINGS;
use fwit_run_file::format::{PerSecondRecord, RunFile};

use super::LinkOptions;
use super::compact::{coarsen_homes, coarsen_seconds};
use crate::run::client_groups::{ClientGroups, OMITTED_TAILS_LABEL};
use crate::run::view::{Measure, Percentile};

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
    omit("details per second and per client", reduce_to_summary);

pub(super) const HOME_DETAILS_OMISSION: OmittableData =
    omit(OMITTED_TAILS_LABEL, |run, options| coarsen_homes(run, COARSE_STEP, options));

/// Comparisons never show this many of the first entries of [`OMISSION_ORDER`].
pub(super) const NOT_IN_COMPARISONS: usize = 4;

/// Always omitted: the full resolution of curves and histograms.
pub(super) const OMITTED_RESOLUTION_LABEL: &str = "fine steps of curves and histograms";

/// How many buckets of a second's histogram are merged. These steps
/// change a latency by up to 1.6 % and 6 %.
const MEDIUM_STEP: u16 = 4;
const COARSE_STEP: u16 = 16;

const FINE_STEPS: &str = "fine steps of latencies over time";
const HOME_LATENCIES: &str = "latencies by home node";
const HOMES_OVER_TIME: &str = "latencies by home node over time";
const PASSES_OVER_TIME: &str = "passes over time";
const EXACT_FIGURES: &str = "exact figures and confidence intervals of the shared view";

/// Whether the reader of a link may get other figures than its sender, and so another verdict.
pub fn lacks_exact_figures(linked: &RunFile) -> bool {
    linked.left_out.iter().any(|label| label == EXACT_FIGURES || label == HOME_LATENCIES)
}

/// All data that can be omitted, in the order of removal. Tables and percentile curves are never
/// omitted.
pub(super) const OMISSION_ORDER: [OmittableData; 28] = [
    omit("the slowest requests", |run, _| remove_slowest_requests(run)),
    omit("the parts of latencies over time", remove_per_second_breakdown),
    omit("the nodes’ metrics", |run, _| run.vitals.take().is_some()),
    omit("samples of errors", |run, _| remove_error_samples(run)),
    omit(HOMES_OVER_TIME, |run, options| {
        !ClientGroups::from_period(run).has_groups() && remove_homes_over_time(run, options)
    }),
    // Only the medians of the groups stay exact.
    omit(OMITTED_TAILS_LABEL, |run, options| {
        options.percentile == Percentile::P50 && (HOME_DETAILS_OMISSION.remove)(run, options)
    }),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 1, MEDIUM_STEP, options)),
    omit("service and waiting times", remove_secondary_latencies),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 1, COARSE_STEP, options)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 2, COARSE_STEP, options)),
    omit(HOMES_OVER_TIME, remove_homes_over_time),
    // The passes of selected seconds are known only if the file has those of all.
    omit(PASSES_OVER_TIME, |run, options| {
        options.selection.seconds.is_none() && remove_passes(run)
    }),
    omit("nodes and kinds of errors over time", remove_per_second_nodes_and_outcomes),
    omit("requests in flight over time", |run, _| remove_concurrency(run)),
    // Each number of seconds is a multiple of the one before.
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 10, COARSE_STEP, options)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 30, COARSE_STEP, options)),
    omit("individual clients", |run, _| clear_if_nonempty(&mut run.clients)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 60, COARSE_STEP, options)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 120, COARSE_STEP, options)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 240, COARSE_STEP, options)),
    omit("all data over time", |run, options| {
        options.selection.seconds.is_none()
            && !options.is_for_comparison
            && clear_if_nonempty(&mut run.series.seconds)
    }),
    omit("events", |run, options| !options.is_for_comparison && remove_events(run)),
    omit("browser and machine", |run, _| remove_environment(run)),
    omit("error messages", |run, _| remove_error_groups(run)),
    HOME_DETAILS_OMISSION,
    omit(PASSES_OVER_TIME, |run, _| remove_passes(run)),
    omit(EXACT_FIGURES, |run, _| run.shared_view.take().is_some()),
    omit(HOME_LATENCIES, |run, _| remove_homes(run)),
];

fn clear_if_nonempty<T>(list: &mut Vec<T>) -> bool {
    !std::mem::take(list).is_empty()
}

/// Like the other `remove_` functions, returns whether there was anything to remove.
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

/// Those of the selected seconds stay.
fn remove_homes_over_time(run: &mut RunFile, options: &LinkOptions) -> bool {
    let others = run.series.seconds.iter_mut().filter(|second| !options.selects_second(second.t_s));
    let ops = others.flat_map(|second| second.ops.values_mut());
    ops.fold(false, |any, op| clear_if_nonempty(&mut op.homes) | any)
}

fn remove_passes(run: &mut RunFile) -> bool {
    let seconds = run.series.seconds.iter_mut();
    seconds.fold(false, |any, second| !std::mem::take(&mut second.flows).is_empty() | any)
}

fn remove_homes(run: &mut RunFile) -> bool {
    let ops = run.series.seconds.iter_mut().flat_map(|second| second.ops.values_mut());
    ops.for_each(|op| op.homes.clear());
    clear_if_nonempty(&mut run.homes)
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
        let is_selected = options.selects_second(second.t_s);
        for op in second.ops.values_mut() {
            if !is_selected {
                any |= std::mem::take(&mut op.not_found) > 0;
                any |= std::mem::take(&mut op.conflict) > 0;
            }
            any |= !std::mem::take(&mut op.censored).is_empty();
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

fn keep_only_seconds(run: &mut RunFile, (from, to): (u32, u32)) {
    let seconds = &mut run.series.seconds;
    let goes_on = seconds.last().is_some_and(|last| last.t_s >= to);
    seconds.retain(|second| (from..to).contains(&second.t_s));
    // An import omits idle seconds, and its time ends with the last second that it has.
    if goes_on && seconds.last().is_some_and(|last| last.t_s + 1 < to) {
        seconds.push(PerSecondRecord { t_s: to - 1, ..PerSecondRecord::default() });
    }
}

/// Always counts as an omission.
fn reduce_to_summary(run: &mut RunFile, options: &LinkOptions) -> bool {
    /// These entries of the environment decide the run's group.
    const GROUPING_LABELS: [&str; 4] = ["client", "threads", "pipelining", "workers"];
    keep_only_seconds(run, options.selection.seconds.unwrap_or_default());
    coarsen_seconds(run, 60, COARSE_STEP, options);
    remove_per_second_nodes_and_outcomes(run, options);
    remove_secondary_latencies(run, options);
    remove_passes(run);
    run.clients.clear();
    run.parts.clear();
    run.environment.retain(|name, _| {
        GROUPING_LABELS.contains(&name.as_str())
            || CONNECTION_SETTINGS.iter().any(|setting| setting.label == name)
    });
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::{sample_import_source, sample_run_file};
    use crate::run::select::{RunSelection, build_selection_view};

    #[test]
    fn a_summary_keeps_the_rate_of_a_range_that_ends_with_idle_seconds() {
        let mut file = sample_run_file("a", 20, |_, _| vec![10; 5]);
        file.source = Some(sample_import_source());
        file.series.seconds.drain(10..16);
        keep_only_seconds(&mut file, (5, 15));
        let selection = RunSelection { seconds: Some((5, 15)), ..RunSelection::default() };
        assert_eq!(build_selection_view(&file, &selection).run.total.rate_per_s, 5.0);
    }
}

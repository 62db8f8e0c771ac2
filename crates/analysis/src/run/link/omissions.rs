//! Data that a link omits if it would be too long. Large and less important data goes first.

mod removal;

use fwit_run_file::format::RunFile;

use self::removal::{
    clear_if_nonempty, reduce_to_summary, remove_concurrency, remove_environment,
    remove_error_groups, remove_error_samples, remove_events, remove_per_second_breakdown,
    remove_per_second_nodes_and_outcomes, remove_secondary_latencies, remove_slowest_requests,
};
use super::coarse_seconds::coarsen_seconds;
use super::options::LinkOptions;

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

/// Comparisons never show this many of the first entries of [`OMISSION_ORDER`].
pub(super) const NOT_IN_COMPARISONS: usize = 4;

/// Always omitted: the full resolution of curves and histograms.
pub(super) const OMITTED_RESOLUTION_LABEL: &str = "fine steps of curves and histograms";

/// How many buckets of a second's histogram are merged. These steps
/// change a latency by up to 1.6 % and 6 %.
const MEDIUM_STEP: u16 = 4;
const COARSE_STEP: u16 = 16;

const FINE_STEPS: &str = "fine steps of latencies over time";
const EXACT_FIGURES: &str = "exact figures and confidence intervals of the shared view";

/// Whether the reader of a link may get other figures than its sender, and so another verdict.
pub fn lacks_exact_figures(linked: &RunFile) -> bool {
    linked.left_out.iter().any(|label| label == EXACT_FIGURES)
}

/// All data that can be omitted, in the order of removal. Tables and percentile curves are never
/// omitted.
pub(super) const OMISSION_ORDER: [OmittableData; 21] = [
    omit("the slowest requests", |run, _| remove_slowest_requests(run)),
    omit("the parts of latencies over time", remove_per_second_breakdown),
    omit("the nodes’ metrics", |run, _| run.vitals.take().is_some()),
    omit("samples of errors", |run, _| remove_error_samples(run)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 1, MEDIUM_STEP, options)),
    omit("service and waiting times", remove_secondary_latencies),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 1, COARSE_STEP, options)),
    omit(FINE_STEPS, |run, options| coarsen_seconds(run, 2, COARSE_STEP, options)),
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
    omit(EXACT_FIGURES, |run, _| run.shared_view.take().is_some()),
];

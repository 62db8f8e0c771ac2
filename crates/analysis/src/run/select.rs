//! Selects a part of a run: some seconds, operations or nodes. The result is a run too, so it can
//! be used like any other.

mod compared_part;
mod time_range;

use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::ReportedSummary;
use serde::{Deserialize, Serialize};

pub use self::compared_part::ComparedPart;
use self::time_range::{node_rows_for_time_range, restrict_to_time_range};
use super::measured_seconds::first_measured_second;
pub use super::selection::RunSelection;
use super::summary;
use super::time_buckets::{BucketGrid, build_time_buckets};
use super::view::RunView;

/// A selection with its computed view.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SelectionView {
    pub selection: RunSelection,
    /// The part as a run, without series over time. If seconds are selected, the rows of nodes have
    /// only counts and means, and only for all operations together.
    pub run: RunView,
}

/// Computes the view of a part of a run.
pub fn build_selection_view(file: &RunFile, selection: &RunSelection) -> SelectionView {
    let (_, run) = extract_selection_with_view(
        file,
        selection,
        BucketGrid::for_run(file, selection),
        summary::build_run_view,
    );
    SelectionView { selection: selection.clone(), run }
}

/// Returns a part of a run with its view. The view has no seconds. Its time buckets are on `grid`,
/// and count from the start of the whole run.
fn extract_selection_with_view(
    file: &RunFile,
    selection: &RunSelection,
    grid: BucketGrid,
    build_view: fn(&RunFile) -> RunView,
) -> (RunFile, RunView) {
    let mut part = extract_selection(file, selection);
    let seconds = std::mem::take(&mut part.series.seconds);
    let mut view = build_view(&part);
    part.series.seconds = seconds;
    view.by_op.retain(|row| row.issued > 0);
    view.by_node.retain(|row| row.issued > 0);
    if let Some((from, to)) = counted_seconds(file, selection) {
        view.by_node = node_rows_for_time_range(file, selection, from, to);
    }
    view.buckets = build_time_buckets(file, selection, grid);
    view.faults = super::fault_phases::list_fault_phases(file, selection);
    (part, view)
}

/// Returns a part of a run, as a run file.
///
/// If seconds are selected, the latencies are those that a file has per second: cluster latencies
/// and response times of successful requests, with two significant digits, for all nodes together.
/// Otherwise they have three digits, and censored requests are included with their lower bounds.
pub fn extract_selection(file: &RunFile, selection: &RunSelection) -> RunFile {
    let mut part = file.clone();
    super::exact_figures::select_shared_view(&mut part, selection);
    // Removes data that exists only for the whole run.
    part.clients.clear();
    part.thresholds.clear();
    part.checks.clear();
    part.traffic.other_pages = Default::default();
    part.capacity = None;
    if !selection.is_whole_run() {
        part.flows.clear();
        part.series.seconds.iter_mut().for_each(|second| second.flows.clear());
    }
    let ops = selection.selected_operations(file);
    let includes_op = |op: &str| ops.as_ref().is_none_or(|ops| ops.iter().any(|name| name == op));
    for second in &mut part.series.seconds {
        second.ops.retain(|op, _| includes_op(op));
        // These sums are for all operations together.
        if ops.is_some() {
            second.parts.fill(0);
        }
    }
    match counted_seconds(file, selection) {
        Some((from, to)) => restrict_to_time_range(&mut part, from, to),
        None => filter_by_op_and_node(&mut part, selection, &includes_op),
    }
    part.warmup_totals.clear();
    part.totals.clear();
    for entry in &part.counts {
        part.totals.entry(entry.op.clone()).or_default().merge(&entry.counts);
    }
    part
}

/// The selected seconds within the measured window, or all of them if none is.
fn counted_seconds(file: &RunFile, selection: &RunSelection) -> Option<(u32, u32)> {
    let (from, to) = selection.seconds?;
    let end_s = file.window.warmup_s + file.window.measured_s;
    // The window of an import ends with its last response.
    let end = if file.source.is_some() { to } else { to.min((end_s - 1e-6).ceil() as u32) };
    let first = from.max(first_measured_second(file));
    Some(if first < end { (first, end) } else { (from, to) })
}

/// Selects operations and nodes of the measured window.
fn filter_by_op_and_node(
    part: &mut RunFile,
    selection: &RunSelection,
    includes_op: &dyn Fn(&str) -> bool,
) {
    let has = |op: &str, node: &str| includes_op(op) && selection.includes_node(node);
    part.counts.retain(|entry| has(&entry.op, &entry.node));
    part.latency.retain(|entry| has(&entry.op, &entry.node));
    part.censored.retain(|entry| has(&entry.op, &entry.node));
    part.parts.retain(|entry| has(&entry.op, &entry.node));
    if !selection.is_whole_run() {
        // Another tool's numbers are for one operation or one node. They can't be combined.
        part.reported.retain(|reported| match (&reported.op, &reported.node) {
            (Some(op), None) => selection.nodes.is_empty() && includes_op(op),
            (None, Some(node)) => !selection.filters_operations() && selection.includes_node(node),
            _ => false,
        });
        // If only one operation is left, its numbers are the totals.
        if let [only] = part.reported.as_slice()
            && only.op.is_some()
            && part.counts.iter().all(|entry| Some(&entry.op) == only.op.as_ref())
        {
            part.reported.push(ReportedSummary { op: None, ..only.clone() });
        }
    }
}

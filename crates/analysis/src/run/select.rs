//! Selects a part of a run: some seconds, operations or nodes. The result is a run too, so it can
//! be used like any other.

use std::borrow::Cow;
use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{
    LatencyBreakdownRecord, OperationSecondStats, PerSecondRecord, RunFile,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::import_source::ReportedSummary;
use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use fwit_run_file::measurements::{ALL_NODES, Measurements, RunPhase};
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use super::client_groups::{ClientGroups, homes_in_seconds};
use super::flows::select_passes;
use super::measured_seconds::{end_of_series_s, first_measured_second, seconds_between};
use super::operation_aliases::{OperationAliases, applicable_aliases, rename_operations};
use super::row_figures::add_sparse_to_histogram;
use super::summary;
use super::time_axis::CommonTimeAxis;
use super::time_buckets::{BucketGrid, build_time_buckets};
use super::view::{LatencySummary, Measure, RunView, StatsRow};

pub use super::selection::RunSelection;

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
    if selection.is_whole_run() {
        // An older file's groups need its clients, which a part lacks.
        view.client_groups = ClientGroups::from_run(file, view.is_steady());
    }
    if let Some((from, to)) = counted_seconds(file, selection) {
        view.file.explanations.start_at(f64::from(from));
        view.by_node = node_rows_for_time_range(file, selection, from, to);
        view.client_groups =
            ClientGroups::of_all_seconds(file, selection).in_seconds(view.client_groups);
    }
    view.buckets = build_time_buckets(file, selection, grid);
    view.faults = super::fault_phases::list_fault_phases(file, selection);
    (part, view)
}

/// Returns a part of a run, as a run file.
///
/// If seconds are selected, the latencies are those that a file has per second: cluster latencies
/// and response times, with two significant digits, for all nodes together. Otherwise they have
/// three digits.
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
        let has_all_requests = RunSelection { seconds: None, ..selection.clone() }.is_whole_run();
        let seconds = counted_seconds(file, selection).filter(|_| has_all_requests);
        part.flows = seconds.map(|(from, to)| select_passes(file, from..to)).unwrap_or_default();
    }
    if part.flows.is_empty() {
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
    part.sample.requests.retain(|request| includes_op(&request.op));
    part.homes = match counted_seconds(file, selection) {
        // Latencies by home node are not split by the first hop.
        _ if !selection.nodes.is_empty() => Vec::new(),
        Some((from, to)) => homes_in_seconds(file, seconds_between(file, from, to), selection),
        None => file.homes.clone(),
    };
    for home in &mut part.homes {
        home.latency.retain(|latency| selection.includes_operation(&latency.op, latency.kind));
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
    part.sample.requests.retain(|request| has(&request.op, &request.node));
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

/// Sums over an operation's seconds.
#[derive(Default)]
struct OperationSums {
    errors: u64,
    outcomes: [u64; RequestOutcome::COUNT],
    cluster: SparseHistogram,
    response: SparseHistogram,
    censored: SparseHistogram,
}

/// Selects seconds, for the operations that are left. Times then count from `from`.
fn restrict_to_time_range(part: &mut RunFile, from: u32, to: u32) {
    let length_s = time_range_length_s(part, from, to);
    let mut seconds = std::mem::take(&mut part.series.seconds);
    seconds.retain(|second| (from..to).contains(&second.t_s));

    let mut measured = Measurements::default();
    measured.time_sources = part.time_sources;
    for (op, mut sums) in sum_by_operation(&seconds) {
        // Older files lack the kinds of failures, and links have them only for merged seconds.
        let known = StatsRow { outcomes: sums.outcomes, ..StatsRow::default() }.errors();
        sums.outcomes[RequestOutcome::Unavailable.index()] += sums.errors.saturating_sub(known);
        split_successes(&mut sums.outcomes);
        record_operation(&mut measured, part, op, &sums);
    }
    measured.write_to_run(part);
    part.parts = Vec::from_iter(sum_breakdowns(&seconds));
    set_concurrency(part, &seconds, length_s);

    seconds.iter_mut().for_each(|second| second.t_s -= from);
    part.series.seconds = seconds;
    part.window.measured_s = length_s;
    part.window.warmup_s = 0.0;
    let range_us = 1_000_000 * u64::from(from)..1_000_000 * u64::from(to);
    part.slowest.retain(|slow| range_us.contains(&slow.at_us));
    part.slowest.iter_mut().for_each(|slow| slow.at_us -= range_us.start);
    // The seconds have the requests that have ended in them.
    part.sample.requests.retain(|request| range_us.contains(&request.end_us()));
    for request in &mut part.sample.requests {
        request.at_us = request.at_us.saturating_sub(range_us.start);
    }
    remove_data_of_whole_run(part);
}

fn sum_by_operation(seconds: &[PerSecondRecord]) -> BTreeMap<&String, OperationSums> {
    let mut by_op = BTreeMap::<&String, OperationSums>::new();
    for (op, stats) in seconds.iter().flat_map(|second| &second.ops) {
        let sums = by_op.entry(op).or_default();
        add_outcome_counts(&mut sums.outcomes, stats);
        sums.errors += u64::from(stats.errors);
        sums.cluster.merge(&stats.cluster);
        sums.response.merge(&stats.response);
        sums.censored.merge(&stats.censored);
    }
    by_op
}

fn record_operation(measured: &mut Measurements, file: &RunFile, op: &str, sums: &OperationSums) {
    let stats = measured.stats_by_name_mut(op, ALL_NODES);
    let counts = stats.counts_mut(RunPhase::Measured);
    counts.outcomes = sums.outcomes;
    counts.last_hop_outcomes = sums.outcomes;
    counts.issued = sums.outcomes.iter().sum();
    counts.completed = counts.successes();
    counts.lacks_bytes = true;

    let latencies = stats.latencies_mut(false);
    let timeouts = sums.outcomes[RequestOutcome::Timeout.index()];
    for (measure, successes) in
        [(Measure::Cluster, &sums.cluster), (Measure::Response, &sums.response)]
    {
        if !sums.censored.is_empty() {
            add_sparse_to_histogram(latencies.censored_histogram_mut(measure), &sums.censored);
        } else if timeouts > 0
            && let Some(us) = timeout_us(file, op, measure)
        {
            latencies.censored_histogram_mut(measure).record_n(us, timeouts).ok();
        }
        add_sparse_to_histogram(latencies.observed_histogram_mut(measure), successes);
    }
}

/// For all operations and nodes together. `None` without successful requests.
fn sum_breakdowns(seconds: &[PerSecondRecord]) -> Option<LatencyBreakdownRecord> {
    let mut sums = LatencyBreakdownSums::default();
    for second in seconds {
        sums.merge(&LatencyBreakdownSums::from_array(second.parts));
    }
    (sums.successes > 0)
        .then(|| LatencyBreakdownRecord { sums, ..LatencyBreakdownRecord::default() })
}

/// The latencies of `part` must already be those of the `seconds`.
fn set_concurrency(part: &mut RunFile, seconds: &[PerSecondRecord], length_s: f64) {
    // Imports omit their idle seconds.
    let count = if part.source.is_some() { length_s.max(1.0) } else { seconds.len().max(1) as f64 };
    let mean = |value_of: fn(&PerSecondRecord) -> f32| {
        let sum: f64 = seconds.iter().map(|second| f64::from(value_of(second))).sum();
        round_to_three_decimals(sum / count)
    };
    part.concurrency.effective = if part.source.is_some() {
        // Other tools do not report the requests in flight by second, so they are computed by
        // Little's law, as for the whole run.
        let cluster = part.latency.iter().filter(|entry| entry.measure == Measure::Cluster);
        let took_s = cluster.map(|entry| entry.mean_us * entry.count as f64 / 1e6).sum::<f64>();
        round_to_three_decimals(took_s / count)
    } else {
        mean(|second| second.in_flight)
    };
    part.concurrency.waiting = mean(|second| second.waiting);
    part.concurrency.littles_law_ratio = None;
}

fn remove_data_of_whole_run(part: &mut RunFile) {
    part.subscribers = Default::default();
    part.reported.clear();
    part.timeline.clear();
    part.errors.clear();
    part.health.annotations.clear();
    part.leadership = None;
    part.vitals = None;
    part.verification = None;
}

/// The length of these seconds, s. The last one of a run may be shorter.
fn time_range_length_s(file: &RunFile, from: u32, to: u32) -> f64 {
    let whole = to.saturating_sub(from);
    let inside = f64::from(to).min(end_of_series_s(file)) - f64::from(from);
    // The last responses still arrive after the end of the window.
    if inside > 0.0 { inside } else { f64::from(whole) }
}

/// Adds the outcomes of an operation's requests in a second.
fn add_outcome_counts(outcomes: &mut [u64; RequestOutcome::COUNT], second: &OperationSecondStats) {
    let mut add = |outcome: RequestOutcome, n: u32| outcomes[outcome.index()] += u64::from(n);
    add(RequestOutcome::Ok, second.successes);
    add(RequestOutcome::NotFound, second.not_found);
    add(RequestOutcome::Conflict, second.conflict);
    add(RequestOutcome::Aborted, second.aborted);
    second.kinds.iter().for_each(|(kind, n)| add(*kind, *n));
}

/// Subtracts “not found” and conflicts from the successes.
fn split_successes(outcomes: &mut [u64; RequestOutcome::COUNT]) {
    let ok = RequestOutcome::Ok.index();
    for class in [RequestOutcome::NotFound, RequestOutcome::Conflict].map(RequestOutcome::index) {
        outcomes[class] = outcomes[class].min(outcomes[ok]);
        outcomes[ok] -= outcomes[class];
    }
}

/// After which time an operation's requests timed out. The seconds of imports, links and older
/// files have only the number of timeouts.
fn timeout_us(file: &RunFile, op: &str, measure: Measure) -> Option<u64> {
    if file.source.is_none() {
        return Some((file.plan.load.timeout_ms * 1e3) as u64);
    }
    let entries = file.censored.iter().filter(|entry| entry.op == op && entry.measure == measure);
    entries.map(|entry| entry.hist.to_histogram().min()).min()
}

/// Counts and means of each target node in these seconds. A file has them only for all operations
/// together.
fn node_rows_for_time_range(
    file: &RunFile,
    selection: &RunSelection,
    from: u32,
    to: u32,
) -> Vec<StatsRow> {
    let seconds = || file.series.seconds.iter().filter(|s| (from..to).contains(&s.t_s));
    let length_s = time_range_length_s(file, from, to);
    let row = |node: &String| {
        let mut successes = 0;
        let mut errors = 0;
        let mut sum_us = 0.0;
        for [ok, failed, mean_us] in seconds().filter_map(|second| second.nodes.get(node)) {
            successes += u64::from(*ok);
            errors += u64::from(*failed);
            sum_us += f64::from(*ok) * f64::from(*mean_us);
        }
        let mut outcomes = [0; RequestOutcome::COUNT];
        outcomes[RequestOutcome::Ok.index()] = successes;
        outcomes[RequestOutcome::Unavailable.index()] = errors;
        (successes + errors > 0).then(|| StatsRow {
            node: Some(node.clone()),
            missing_failures: file.missing_failures(),
            issued: successes + errors,
            outcomes,
            completed: successes,
            rate_per_s: summary::rate_per_second(successes, length_s),
            cluster: LatencySummary {
                mean_us: round_to_three_decimals(sum_us / successes.max(1) as f64),
                ..LatencySummary::default()
            },
            ..StatsRow::default()
        })
    };
    let nodes =
        file.nodes.iter().map(|node| &node.name).filter(|name| selection.includes_node(name));
    if selection.filters_operations() { Vec::new() } else { nodes.filter_map(row).collect() }
}

/// What a comparison shows of each run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedPart {
    /// Its seconds are on `axis`, and its operations have the baseline's names.
    pub selection: RunSelection,
    pub axis: CommonTimeAxis,
    pub aliases: OperationAliases,
    /// Its seconds are on `axis`.
    pub grid: BucketGrid,
}

impl ComparedPart {
    pub fn new<'a>(
        files: impl Iterator<Item = &'a RunFile> + Clone,
        selection: RunSelection,
        aliases: OperationAliases,
    ) -> ComparedPart {
        let axis = CommonTimeAxis::new(files.clone());
        let grid = BucketGrid::for_comparison(files, &axis, &selection);
        ComparedPart { selection, axis, aliases, grid }
    }

    /// Whether the view of a whole run already is this part of it.
    pub fn is_whole(&self, run: &RunView) -> bool {
        self.selection.is_whole_run()
            && run.buckets.grid == self.grid.shifted_by(self.axis.origin_s(&run.file))
            && applicable_aliases(&self.aliases, &run.op_names()).is_empty()
    }

    /// Returns the part as a run, and its view.
    pub fn extract_from(&self, file: &RunFile) -> (RunFile, RunView) {
        let mut file = Cow::Borrowed(file);
        if !self.aliases.is_empty() {
            rename_operations(file.to_mut(), &self.aliases);
        }
        extract_selection_with_view(
            &file,
            &self.selection.shifted_by(self.axis.origin_s(&file)),
            self.grid.shifted_by(self.axis.origin_s(&file)),
            summary::build_compared_view,
        )
    }
}

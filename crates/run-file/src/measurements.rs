//! Accumulates the counts and latencies of a run. The recorder and the importers fill them, runs
//! are merged in them, and tables are computed from them. [`Measurements::write_to_run`] stores
//! them in a run.
//!
//! The sums do not depend on the order in which they were added.

use std::borrow::Cow;
use std::collections::BTreeMap;

use fwit_quantities::sample::{
    BodyByteCounts, Measure, RequestOutcome, TimeSourceCounts, are_all_refused,
};
use fwit_stats::histogram::{
    add_histogram, canonical_histogram, histogram_mean, new_latency_histogram,
};
use hdrhistogram::Histogram;

use crate::format::{
    CensoredLatencyRecord, LatencyBreakdownRecord, LatencyRecord, NodeCountsRecord, OutcomeCounts,
    RunFile,
};
use crate::latencies::EncodedHistogram;
use crate::latency_breakdown::LatencyBreakdownSums;
use crate::latency_histograms::{ExactLatencies, LatencyHistograms};
use crate::rounding::round_to_three_decimals;

/// The name of a node that stands for all nodes, for sums that are not known by node.
pub const ALL_NODES: &str = "";

/// The part of the run in which a request was issued.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunPhase {
    /// The warm-up, before the measured window.
    Warmup,
    /// The measured window, which the tables show.
    Measured,
}

/// The requests of one operation whose first hop was to one node.
#[derive(Clone, Debug, Default)]
pub struct OperationNodeStats {
    /// Indexed by [`RunPhase`].
    counts: [RequestCounts; 2],
    /// For direct requests, then for redirected ones.
    times: [Option<Box<LatencyHistograms>>; 2],
}

/// The sums of a run.
#[derive(Clone, Debug, Default)]
pub struct Measurements {
    /// Names of the operations.
    pub operations: Vec<String>,
    /// Names of the nodes that received the first hop.
    pub nodes: Vec<String>,
    /// By operation, then by node. Created when needed.
    cells: Vec<Vec<Option<Box<OperationNodeStats>>>>,
    /// The clocks that service times come from.
    pub time_sources: TimeSourceCounts,
}

/// Selects requests by the names of operation and node.
pub type OperationNodeFilter<'a> = &'a dyn Fn(&str, &str) -> bool;

impl OperationNodeStats {
    pub fn counts_mut(&mut self, phase: RunPhase) -> &mut RequestCounts {
        &mut self.counts[phase as usize]
    }

    /// The latencies of the measured window.
    pub fn latencies_mut(&mut self, redirected: bool) -> &mut LatencyHistograms {
        self.times[usize::from(redirected)].get_or_insert_default()
    }

    fn latencies_by_redirect(&self) -> impl Iterator<Item = (bool, &LatencyHistograms)> {
        let both = [false, true].into_iter().zip(&self.times);
        both.filter_map(|(redirected, times)| Some((redirected, times.as_deref()?)))
    }
}

impl Measurements {
    pub fn from_run(run: &RunFile) -> Measurements {
        let mut sums = Measurements::default();
        sums.add_run(run);
        sums
    }

    /// No sums yet, for these operations.
    pub fn new(operations: Vec<String>) -> Measurements {
        Measurements { operations, ..Measurements::default() }
    }

    /// The statistics of an operation and a node, by their indexes in the lists of names.
    #[inline]
    pub fn stats_mut(&mut self, op_index: usize, node_index: usize) -> &mut OperationNodeStats {
        if self.cells.get(op_index).is_none_or(|nodes| nodes.len() <= node_index) {
            self.add_cells_up_to(op_index, node_index);
        }
        self.cells[op_index][node_index].get_or_insert_with(new_cell)
    }

    #[cold]
    fn add_cells_up_to(&mut self, op_index: usize, node_index: usize) {
        if self.cells.len() <= op_index {
            self.cells.resize_with(op_index + 1, Vec::new);
        }
        let nodes = &mut self.cells[op_index];
        if nodes.len() <= node_index {
            nodes.resize_with(node_index + 1, || None);
        }
    }

    /// The statistics of an operation and a node, by their names.
    pub fn stats_by_name_mut(&mut self, op: &str, node: &str) -> &mut OperationNodeStats {
        let index = |names: &mut Vec<String>, name: &str| {
            names.iter().position(|known| known == name).unwrap_or_else(|| {
                names.push(name.to_string());
                names.len() - 1
            })
        };
        let op = index(&mut self.operations, op);
        let node = index(&mut self.nodes, node);
        self.stats_mut(op, node)
    }

    pub fn add_run(&mut self, run: &RunFile) {
        self.time_sources.merge(run.time_sources);
        for (op, counts) in &run.warmup_totals {
            let issued = counts.issued;
            let outcomes = counts.counts_by_outcome();
            let more = RequestCounts { issued, outcomes, ..RequestCounts::default() };
            self.stats_by_name_mut(op, ALL_NODES).counts_mut(RunPhase::Warmup).merge(&more);
        }
        for entry in &run.counts {
            self.stats_by_name_mut(&entry.op, &entry.node)
                .counts_mut(RunPhase::Measured)
                .merge(&entry.into());
        }
        for LatencyBreakdownRecord { op, node, redirected, sums } in &run.parts {
            self.stats_by_name_mut(op, node).latencies_mut(*redirected).breakdown.merge(sums);
        }
        for entry in &run.latency {
            let times =
                self.stats_by_name_mut(&entry.op, &entry.node).latencies_mut(entry.redirected);
            for (measure, latencies) in entry.histograms() {
                latencies.add_to(times.observed_histogram_mut(measure));
            }
        }
        for CensoredLatencyRecord { op, node, redirected, measure, hist, .. } in &run.censored {
            hist.add_to(
                self.stats_by_name_mut(op, node)
                    .latencies_mut(*redirected)
                    .censored_histogram_mut(*measure),
            );
        }
    }

    /// All statistics with their operation and node, in the order of the name lists.
    fn iter_stats(&self) -> impl Iterator<Item = (&str, &str, &OperationNodeStats)> {
        self.operations.iter().zip(&self.cells).flat_map(|(op, nodes)| {
            let some = self.nodes.iter().zip(nodes);
            some.filter_map(move |(node, stats)| Some((&**op, &**node, stats.as_deref()?)))
        })
    }

    fn filtered_stats<'a>(
        &'a self,
        is_selected: OperationNodeFilter<'a>,
    ) -> impl Iterator<Item = &'a OperationNodeStats> {
        self.iter_stats().filter(|(op, node, _)| is_selected(op, node)).map(|(.., stats)| stats)
    }

    /// The sum of the selected counts.
    pub fn total_counts(
        &self,
        phase: RunPhase,
        is_selected: OperationNodeFilter<'_>,
    ) -> RequestCounts {
        self.filtered_stats(is_selected).fold(RequestCounts::default(), |mut sum, stats| {
            sum.merge(&stats.counts[phase as usize]);
            sum
        })
    }

    /// The sum of the selected latency breakdowns.
    pub fn total_latency_breakdown(
        &self,
        is_selected: OperationNodeFilter<'_>,
    ) -> LatencyBreakdownSums {
        let times =
            self.filtered_stats(is_selected).flat_map(OperationNodeStats::latencies_by_redirect);
        times.fold(LatencyBreakdownSums::default(), |mut sum, (_, times)| {
            sum.merge(&times.breakdown);
            sum
        })
    }

    /// The exact sum of all latencies at the cluster, µs, where the histograms are less exact.
    pub fn exact_cluster_latency_sum_us(&self) -> f64 {
        let times = self.iter_stats().flat_map(|(.., stats)| stats.latencies_by_redirect());
        times
            .filter_map(|(_, times)| times.exact_sum_and_max(Measure::Cluster))
            .map(|exact| exact.sum_us)
            .sum()
    }

    /// The latencies of the selected successful requests.
    pub fn success_latency_histogram(
        &self,
        measure: Measure,
        is_selected: OperationNodeFilter<'_>,
    ) -> Cow<'_, Histogram<u64>> {
        self.merged_histogram(is_selected, |times| times.observed_histogram(measure))
    }

    /// The lower bounds of the selected requests that failed, were cut off, or never got a
    /// connection. Empty if they [were all refused](are_all_refused).
    pub fn censored_histogram(
        &self,
        measure: Measure,
        is_selected: OperationNodeFilter<'_>,
    ) -> Cow<'_, Histogram<u64>> {
        let is_unknown =
            are_all_refused(&self.total_counts(RunPhase::Measured, is_selected).outcomes);
        self.merged_histogram(is_selected, |times| {
            times.censored_histogram(measure).filter(|_| !is_unknown)
        })
    }

    fn merged_histogram(
        &self,
        is_selected: OperationNodeFilter<'_>,
        histogram_of: impl Fn(&LatencyHistograms) -> Option<&Histogram<u64>>,
    ) -> Cow<'_, Histogram<u64>> {
        let entries = self.iter_stats().filter(|(op, node, _)| is_selected(op, node));
        let mut list = entries
            .flat_map(|(.., stats)| stats.latencies_by_redirect())
            .filter_map(|(_, t)| histogram_of(t));
        let Some(first) = list.next() else { return Cow::Owned(new_latency_histogram()) };
        // A single histogram is not copied.
        let mut sum = Cow::Borrowed(first);
        list.for_each(|more| add_histogram(sum.to_mut(), more));
        sum
    }

    /// The same sums in a form that does not depend on the order in which runs were added.
    #[must_use]
    pub fn to_canonical(&self) -> Measurements {
        let mut entries: Vec<(&str, &str, &OperationNodeStats)> = self.iter_stats().collect();
        entries.sort_by_key(|(op, node, _)| (*op, *node));
        let mut nodes = self.nodes.clone();
        nodes.sort_unstable();
        let mut sorted =
            Measurements { nodes, time_sources: self.time_sources, ..Measurements::default() };
        for (op, node, stats) in entries {
            let copy = sorted.stats_by_name_mut(op, node);
            copy.clone_from(stats);
            let times = copy.times.iter_mut().flatten();
            times.flat_map(|t| t.histograms_mut()).for_each(|h| *h = canonical_histogram(h));
        }
        sorted
    }

    /// Writes the sums into a run, replacing those that it has.
    pub fn write_to_run(&self, run: &mut RunFile) {
        run.time_sources = self.time_sources;
        run.totals = BTreeMap::new();
        run.warmup_totals = BTreeMap::new();
        run.counts = Vec::new();
        run.latency = Vec::new();
        run.censored = Vec::new();
        run.parts = Vec::new();

        let has_last_hops = self.has_requests_that_changed_node();
        for (op, node, stats) in self.iter_stats() {
            let [warmup, measured] = &stats.counts;
            for (totals, more) in [(&mut run.warmup_totals, warmup), (&mut run.totals, measured)] {
                let more = OutcomeCounts::new(more.issued, more.outcomes);
                totals.entry(op.to_string()).or_default().merge(&more);
            }
            run.counts.extend(counts_record(op, node, measured, has_last_hops));
            for (redirected, times) in stats.latencies_by_redirect() {
                let group = LatencyGroup { op, node, redirected, times };
                run.latency.extend(
                    Measure::ALL.into_iter().filter_map(|measure| group.latency_record(measure)),
                );
                run.censored.extend(
                    Measure::ALL.into_iter().filter_map(|measure| group.censored_record(measure)),
                );
                run.parts.extend(group.breakdown_record());
            }
        }
    }

    /// If not, the counts by last hop equal those by first hop, and a file leaves them out.
    fn has_requests_that_changed_node(&self) -> bool {
        let counts_differ = self.iter_stats().any(|(.., stats)| {
            let measured = &stats.counts[RunPhase::Measured as usize];
            measured.last_hop_outcomes != measured.outcomes
        });
        counts_differ && self.total_counts(RunPhase::Measured, &|_, _| true).redirected > 0
    }
}

/// Not inlined, because every request looks its cell up, and only the first creates it.
#[cold]
#[inline(never)]
fn new_cell<T: Default>() -> T {
    T::default()
}

/// Counts of requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestCounts {
    /// Requests issued in the window.
    pub issued: u64,
    /// How they ended, in the order of [`RequestOutcome::ALL`].
    pub outcomes: [u64; RequestOutcome::COUNT],
    /// How the requests whose last hop was to this node ended.
    pub last_hop_outcomes: [u64; RequestOutcome::COUNT],
    /// Those with more than one hop.
    pub redirected: u64,
    /// CORS preflights that the browser sent for them.
    pub preflights: u64,
    /// Successful responses received in the window, even if their requests were issued before it.
    pub completed: u64,
    /// Size of the bodies of these responses and their requests.
    pub bytes: BodyByteCounts,
    /// Whether `bytes` is unknown for some of them.
    pub lacks_bytes: bool,
}

impl RequestCounts {
    /// Adds requests that were issued and ended in the window. Their size is unknown.
    pub fn add_requests_with_outcome(&mut self, outcome: RequestOutcome, n: u64) {
        let mut more = RequestCounts { issued: n, lacks_bytes: true, ..RequestCounts::default() };
        more.outcomes[outcome.index()] = n;
        more.completed = more.successes();
        more.last_hop_outcomes = more.outcomes;
        self.merge(&more);
    }

    /// Adds other counts to these.
    fn merge(&mut self, more: &RequestCounts) {
        for (sum, more) in [
            (&mut self.issued, more.issued),
            (&mut self.redirected, more.redirected),
            (&mut self.preflights, more.preflights),
            (&mut self.completed, more.completed),
        ] {
            *sum = sum.saturating_add(more);
        }
        self.outcomes.iter_mut().zip(more.outcomes).for_each(|(a, b)| *a = a.saturating_add(b));
        self.last_hop_outcomes
            .iter_mut()
            .zip(more.last_hop_outcomes)
            .for_each(|(a, b)| *a = a.saturating_add(b));
        self.bytes.merge(more.bytes);
        self.lacks_bytes |= more.lacks_bytes;
    }

    pub fn successes(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_success)
    }

    pub fn errors(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_error)
    }

    fn count_outcomes_where(&self, is_counted: fn(RequestOutcome) -> bool) -> u64 {
        let all = RequestOutcome::ALL.into_iter().zip(self.outcomes);
        all.filter(|(outcome, _)| is_counted(*outcome))
            .fold(0, |sum: u64, (_, n)| sum.saturating_add(n))
    }
}

impl From<&NodeCountsRecord> for RequestCounts {
    fn from(entry: &NodeCountsRecord) -> RequestCounts {
        RequestCounts {
            issued: entry.counts.issued,
            outcomes: entry.counts.counts_by_outcome(),
            last_hop_outcomes: entry.last_hop.unwrap_or(entry.counts).counts_by_outcome(),
            redirected: entry.redirected,
            preflights: entry.preflights,
            completed: entry.successes_for_rate(),
            bytes: entry.bytes.unwrap_or_default(),
            lacks_bytes: entry.bytes.is_none(),
        }
    }
}

/// `None` if the node had no request of the operation.
fn counts_record(
    op: &str,
    node: &str,
    counts: &RequestCounts,
    has_last_hops: bool,
) -> Option<NodeCountsRecord> {
    let last_hops = counts.last_hop_outcomes.into_iter().fold(0, u64::saturating_add);
    if counts.issued == 0 && counts.completed == 0 && last_hops == 0 {
        return None;
    }
    Some(NodeCountsRecord {
        op: op.into(),
        node: node.into(),
        redirected: counts.redirected,
        preflights: counts.preflights,
        completed: Some(counts.completed),
        last_hop: has_last_hops.then(|| OutcomeCounts::new(last_hops, counts.last_hop_outcomes)),
        bytes: (!counts.lacks_bytes).then_some(counts.bytes),
        counts: OutcomeCounts::new(counts.issued, counts.outcomes),
    })
}

/// The latencies of the direct or the redirected requests of one operation and node.
struct LatencyGroup<'a> {
    op: &'a str,
    node: &'a str,
    redirected: bool,
    times: &'a LatencyHistograms,
}

impl LatencyGroup<'_> {
    /// Times to first byte have no record of their own: they belong to that of the service times.
    fn latency_record(&self, measure: Measure) -> Option<LatencyRecord> {
        if measure == Measure::FirstByte {
            return None;
        }
        let histogram_of =
            |measure| self.times.observed_histogram(measure).filter(|h| !h.is_empty());
        let histogram = histogram_of(measure)?;
        let first_byte = histogram_of(Measure::FirstByte).filter(|_| measure == Measure::Service);
        let (mean_us, max_us) = match self.times.exact_sum_and_max(measure) {
            Some(ExactLatencies { sum_us, max_us }) => (sum_us / histogram.len() as f64, max_us),
            None => (histogram_mean(histogram), histogram.max()),
        };
        Some(LatencyRecord {
            op: self.op.into(),
            node: self.node.into(),
            redirected: self.redirected,
            measure,
            count: histogram.len(),
            mean_us: round_to_three_decimals(mean_us),
            max_us,
            hist: EncodedHistogram::from_histogram(histogram),
            first_byte: first_byte.map(EncodedHistogram::from_histogram).unwrap_or_default(),
        })
    }

    fn censored_record(&self, measure: Measure) -> Option<CensoredLatencyRecord> {
        let histogram = self.times.censored_histogram(measure)?;
        Some(CensoredLatencyRecord {
            op: self.op.into(),
            node: self.node.into(),
            redirected: self.redirected,
            measure,
            count: histogram.len(),
            hist: EncodedHistogram::from_histogram(histogram),
        })
    }

    fn breakdown_record(&self) -> Option<LatencyBreakdownRecord> {
        let sums = self.times.breakdown;
        (sums.successes > 0).then(|| LatencyBreakdownRecord {
            op: self.op.into(),
            node: self.node.into(),
            redirected: self.redirected,
            sums,
        })
    }
}

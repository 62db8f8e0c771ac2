//! Accumulates the counts and latencies of a run. The recorder and the importers fill them, runs
//! are merged in them, and tables are computed from them. [`Measurements::write_to_run`] stores
//! them in a run.
//!
//! The sums do not depend on the order in which they were added.

mod request_counts;
mod to_run;

use std::borrow::Cow;

use fwit_quantities::sample::{Measure, TimeSourceCounts};
use fwit_stats::histogram::{add_histogram, canonical_histogram, new_latency_histogram};
use hdrhistogram::Histogram;

pub use self::request_counts::RequestCounts;
use crate::format::{CensoredLatencyRecord, LatencyBreakdownRecord, RunFile};
use crate::latency_breakdown::LatencyBreakdownSums;
use crate::latency_histograms::LatencyHistograms;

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

    /// The selected lower bounds of latencies that are not known exactly: of timeouts, of requests
    /// that were aborted at the end of the run, and of requests that never got a connection.
    pub fn censored_histogram(
        &self,
        measure: Measure,
        is_selected: OperationNodeFilter<'_>,
    ) -> Cow<'_, Histogram<u64>> {
        self.merged_histogram(is_selected, |times| times.censored_histogram(measure))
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
}

/// Not inlined, because every request looks its cell up, and only the first creates it.
#[cold]
#[inline(never)]
fn new_cell<T: Default>() -> T {
    T::default()
}

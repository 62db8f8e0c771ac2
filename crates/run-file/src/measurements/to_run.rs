//! Writes the sums of a run as the records of its file.

use std::collections::BTreeMap;

use fwit_quantities::sample::Measure;
use fwit_stats::histogram::histogram_mean;

use super::{Measurements, RequestCounts, RunPhase};
use crate::format::{
    CensoredLatencyRecord, LatencyBreakdownRecord, LatencyRecord, NodeCountsRecord, OutcomeCounts,
    RunFile,
};
use crate::latencies::EncodedHistogram;
use crate::latency_histograms::{ExactLatencies, LatencyHistograms};
use crate::rounding::round_to_three_decimals;

impl Measurements {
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
        run.set_required_version();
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

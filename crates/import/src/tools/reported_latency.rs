//! Adds the latencies of a tool that reports only a summary of them.

use fwit_run_file::import_source::ReportedSummary;

use super::MAX_LIST_ENTRIES;
use crate::draft::{OpNodeIndex, RunDraft};

/// Latencies for which the tool reports only mean, maximum and percentiles.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReportedLatency {
    /// Number of requests that they were measured for.
    pub count: u64,
    pub mean_us: Option<f64>,
    pub max_us: Option<u64>,
    /// Percentile (0 to 100) and value, µs, in any order.
    pub percentiles: Vec<(f64, u64)>,
    /// Further points, taken from a histogram. Points that contradict the percentiles are ignored.
    pub histogram_points: Vec<(f64, u64)>,
}

impl ReportedLatency {
    /// Sorts the percentiles as the run file requires. Values that are below those of a lower
    /// percentile are dropped, with a warning.
    fn into_summary(mut self, draft: &mut RunDraft) -> ReportedSummary {
        self.percentiles.retain(|(p, _)| (0.0..=100.0).contains(p));
        self.percentiles.truncate(MAX_LIST_ENTRIES);
        let histogram_points = std::mem::take(&mut self.histogram_points);
        let agrees = |(p, us): &(f64, u64)| {
            let fits = |(q, v): &(f64, u64)| (q <= p || v >= us) && (q >= p || v <= us);
            self.percentiles.iter().all(|summary| summary.0 != *p && fits(summary))
        };
        let histogram_points: Vec<(f64, u64)> =
            histogram_points.into_iter().filter(agrees).collect();
        self.percentiles
            .extend(histogram_points.into_iter().filter(|(p, _)| (0.0..=100.0).contains(p)));
        self.percentiles.sort_by(|a, b| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1)));
        let mut percentiles: Vec<(f64, u64)> = Vec::new();
        for (p, us) in self.percentiles {
            let p = (p * 1e7).round() / 1e9;
            match percentiles.last() {
                Some((last, _)) if *last >= p => {}
                Some((_, below)) if *below > us => {
                    draft.warn_of_loss("Percentiles that are below a lower one were left out.");
                }
                _ => percentiles.push((p, us)),
            }
        }
        ReportedSummary {
            op: None,
            node: None,
            count: self.count,
            mean_us: self.mean_us.map(fwit_run_file::histogram_codec::round_to_three_decimals),
            max_us: self.max_us,
            percentiles,
        }
    }

    /// Adds the summary for the whole run, and for its node if there is only one.
    pub fn add_for_whole_run(self, draft: &mut RunDraft) {
        let summary = self.into_summary(draft);
        if draft.node_count() == 1 {
            push_summary(draft, None, Some(draft.node_name(0)), summary.clone());
        }
        push_summary(draft, None, None, summary);
    }

    pub fn add_for_operation(self, draft: &mut RunDraft, op_node: OpNodeIndex) {
        let summary = self.into_summary(draft);
        let op = draft.op_name(op_node);
        push_summary(draft, Some(op), None, summary);
    }

    /// Adds the summary for the whole run, and for its only operation and only node, which
    /// `op_node` identifies.
    pub fn add_for_sole_operation(self, draft: &mut RunDraft, op_node: OpNodeIndex) {
        let summary = self.into_summary(draft);
        let op = draft.op_name(op_node);
        let node = draft.node_name(op_node.node);
        for (op, node) in [(None, None), (Some(&op), None), (None, Some(&node))] {
            push_summary(draft, op.cloned(), node.cloned(), summary.clone());
        }
        push_summary(draft, Some(op), Some(node), summary);
    }
}

fn push_summary(
    draft: &mut RunDraft,
    op: Option<String>,
    node: Option<String>,
    summary: ReportedSummary,
) {
    if summary.count > 0 {
        draft.reported_summaries.push(ReportedSummary { op, node, ..summary });
    }
}

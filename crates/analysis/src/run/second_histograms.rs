//! Merges the latency histograms of some seconds, keeping reads and writes apart.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

/// The kinds of operations that have histograms of their own.
pub(super) const SPLIT_KINDS: [OperationKind; 2] = [OperationKind::Read, OperationKind::Write];
/// The index of the histogram that all other operations share.
const OTHER_KINDS: usize = SPLIT_KINDS.len();

/// The position of a kind in [`SPLIT_KINDS`].
pub(super) fn split_kind_index(kind: OperationKind) -> Option<usize> {
    SPLIT_KINDS.iter().position(|known| *known == kind)
}

/// The latencies of the requests that succeeded in some seconds, µs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyHistograms {
    /// Cluster latencies of each of [`SPLIT_KINDS`], and then of all other operations.
    cluster: [SparseHistogram; SPLIT_KINDS.len() + 1],
    response: SparseHistogram,
    /// The requests that timed out, in the order of `cluster`. They are in no histogram.
    #[serde(default)]
    timeouts: [u64; SPLIT_KINDS.len() + 1],
}

impl LatencyHistograms {
    /// Of all operations, unless `ops` names some.
    pub(super) fn from_seconds(
        file: &RunFile,
        seconds: &[PerSecondRecord],
        ops: Option<&[String]>,
    ) -> LatencyHistograms {
        let indexes = BTreeMap::from_iter(
            file.operations.iter().filter_map(|op| Some((&op.name, split_kind_index(op.kind)?))),
        );
        let all = seconds.iter().flat_map(|second| &second.ops);
        let selected = all.filter(|(name, _)| ops.is_none_or(|ops| ops.contains(name)));
        let selected = Vec::from_iter(
            selected
                .map(|(name, stats)| (indexes.get(name).copied().unwrap_or(OTHER_KINDS), stats)),
        );
        let cluster = std::array::from_fn(|index| {
            let of_kind = selected.iter().filter(|(own_index, _)| *own_index == index);
            SparseHistogram::sum(of_kind.map(|(_, stats)| &stats.cluster))
        });
        let response = SparseHistogram::sum(selected.iter().map(|(_, stats)| &stats.response));
        let mut timeouts = [0; _];
        for (index, stats) in selected {
            timeouts[index] +=
                stats.kinds.get(&RequestOutcome::Timeout).map_or(0, |count| u64::from(*count));
        }
        LatencyHistograms { cluster, response, timeouts }
    }

    /// Of one kind of operations, or of all.
    pub fn timeouts(&self, kind: Option<OperationKind>) -> u64 {
        match kind {
            Some(kind) => self.timeouts[split_kind_index(kind).unwrap_or(OTHER_KINDS)],
            None => self.timeouts.iter().sum(),
        }
    }

    /// The histograms whose sum has these latencies. Kinds have only cluster latencies.
    pub fn parts(&self, measure: Measure, kind: Option<OperationKind>) -> &[SparseHistogram] {
        match kind {
            None if measure == Measure::Response => std::slice::from_ref(&self.response),
            None => &self.cluster,
            Some(kind) => std::slice::from_ref(self.cluster_of_kind(kind)),
        }
    }

    pub(super) fn cluster_of_kind(&self, kind: OperationKind) -> &SparseHistogram {
        &self.cluster[split_kind_index(kind).unwrap_or(OTHER_KINDS)]
    }

    pub(super) fn response(&self) -> &SparseHistogram {
        &self.response
    }
}

//! Separates fast from slow clients, so that a chart can draw a median for each group.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_stats::sparse::{SparseHistogram, bucket_index};
use serde::{Deserialize, Serialize};

use crate::run::second_histograms::SPLIT_KINDS;
use crate::run::selection::RunSelection;

/// Clients are drawn as a fast and a slow group if their means have a gap of this factor.
const MIN_CLIENT_GAP_RATIO: f64 = 1.5;

/// A latency that separates fast from slow clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "(OperationKind, u64)", into = "(OperationKind, u64)")]
pub struct ClientGap {
    /// Reads or writes.
    pub kind: OperationKind,
    pub cut_us: u64,
}

impl From<(OperationKind, u64)> for ClientGap {
    fn from((kind, cut_us): (OperationKind, u64)) -> ClientGap {
        ClientGap { kind, cut_us }
    }
}

impl From<ClientGap> for (OperationKind, u64) {
    fn from(gap: ClientGap) -> (OperationKind, u64) {
        (gap.kind, gap.cut_us)
    }
}

impl ClientGap {
    /// The gap in the reads, or else that in the writes.
    pub(super) fn find(file: &RunFile) -> Option<ClientGap> {
        SPLIT_KINDS
            .into_iter()
            .find_map(|kind| Some(ClientGap { kind, cut_us: widest_client_gap_us(file, kind)? }))
    }

    /// The medians of the selected requests that took up to `cut_us`, and of the slower ones.
    pub(super) fn medians_around_us(
        self,
        file: &RunFile,
        selection: &RunSelection,
        seconds: &[PerSecondRecord],
    ) -> [Option<u32>; 2] {
        let ClientGap { kind, cut_us } = self;
        let last_fast_bucket = bucket_index(cut_us);
        let mut fast = SparseHistogram::default();
        let mut slow = SparseHistogram::default();
        let of_kind = file.operations.iter().filter(|op| op.kind == kind);
        for op in of_kind.filter(|op| selection.includes_operation(&op.name, kind)) {
            let stats = seconds.iter().filter_map(|second| second.ops.get(&op.name));
            for &(bucket, count) in stats.flat_map(|stats| stats.cluster.bucket_counts()) {
                let side = if bucket > last_fast_bucket { &mut slow } else { &mut fast };
                side.add_to_bucket(bucket, count);
            }
        }
        [fast, slow].map(|side| side.value_at_quantile(0.5).and_then(|us| us.try_into().ok()))
    }
}

/// The geometric middle of the widest gap between the clients' means, if that is wide enough.
fn widest_client_gap_us(file: &RunFile, kind: OperationKind) -> Option<u64> {
    let mut means = Vec::new();
    for client in &file.clients {
        let mut sum_us = 0.0;
        let mut count = 0.0;
        let of_kind = file.operations.iter().filter(|op| op.kind == kind);
        for stats in of_kind.filter_map(|op| client.ops.get(&op.name)) {
            sum_us += stats.mean_us * stats.count as f64;
            count += stats.count as f64;
        }
        let mean_us: f64 = sum_us / count;
        if mean_us > 0.0 {
            means.push(mean_us);
        }
    }
    means.sort_unstable_by(f64::total_cmp);
    let ratio = |&[fast, slow]: &[f64; 2]| slow / fast;
    let &[fast, slow] = means.array_windows::<2>().max_by(|a, b| ratio(a).total_cmp(&ratio(b)))?;
    (slow >= MIN_CLIENT_GAP_RATIO * fast).then(|| (fast * slow).sqrt() as u64)
}

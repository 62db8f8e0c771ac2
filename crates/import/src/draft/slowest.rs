//! The slowest requests, from a tool that lists each request.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::slowest::SlowRequest;
use fwit_stats::slowest::SLOWEST_PER_OPERATION;

use super::{OpNodeIndex, RequestSample, RunDraft};

#[derive(Clone, Debug)]
struct SlowSample {
    took_us: u64,
    began_us: i64,
    node: usize,
    client: Option<u32>,
    outcome: RequestOutcome,
}

/// The slowest requests of each operation, slowest first.
#[derive(Clone, Debug, Default)]
pub(super) struct SlowestByOperation(BTreeMap<usize, Vec<SlowSample>>);

impl SlowestByOperation {
    pub(super) fn record_if_slow(
        &mut self,
        op_node: OpNodeIndex,
        sample: &RequestSample<'_>,
        client: Option<u32>,
    ) {
        let (Some(took_us), Some(began_us)) = (sample.latency_us, sample.began_us) else { return };
        let list = self.0.entry(op_node.op).or_default();
        let at = list.partition_point(|slow| slow.took_us >= took_us);
        if at < SLOWEST_PER_OPERATION {
            list.truncate(SLOWEST_PER_OPERATION - 1);
            let outcome = sample.outcome;
            list.insert(at, SlowSample { took_us, began_us, node: op_node.node, client, outcome });
        }
    }
}

impl RunDraft {
    /// The entries for a run's file. The run began at `start_us`.
    pub(super) fn build_slow_requests(&self, start_us: i64) -> Vec<SlowRequest> {
        let all = self.slowest.0.iter().flat_map(|(op, list)| list.iter().map(move |s| (op, s)));
        let entry = |(op, slow): (&usize, &SlowSample)| SlowRequest {
            op: self.op_name_at(*op),
            at_us: slow.began_us.saturating_sub(start_us).max(0).unsigned_abs(),
            took_us: slow.took_us,
            client: slow.client,
            node: self.node_name(slow.node),
            responding_node: String::new(),
            key: String::new(),
            outcome: slow.outcome,
            id: String::new(),
            parts_us: [0; 5],
        };
        all.map(entry).collect()
    }
}

//! What the charts of a run in progress draw of one second. A result has time buckets instead.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{HomeSecondStats, OperationSecondStats, PerSecondRecord, RunFile};
use fwit_stats::descriptive::upper_median;
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use super::client_groups::{ClientGroup, Requests};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LiveSecond {
    of_all_clients: Medians,
    /// In the order of the run's nodes.
    by_home: Vec<Medians>,
    passes: Vec<PassesOfSecond>,
}

/// The cluster latencies of all requests, of reads and of writes, µs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Medians([Option<u64>; 3]);

const KINDS: [Option<OperationKind>; 3] =
    [None, Some(OperationKind::Read), Some(OperationKind::Write)];

impl Medians {
    fn new(
        second: &PerSecondRecord,
        file: &RunFile,
        latencies_in: impl Fn(&OperationSecondStats) -> Option<&SparseHistogram>,
    ) -> Medians {
        Medians(KINDS.map(|kind| {
            let requests = Requests::of_kind(kind);
            let ops = file.operations.iter().filter(|op| requests.includes(&op.name, op.kind));
            let parts =
                Vec::from_iter(ops.filter_map(|op| latencies_in(second.ops.get(&op.name)?)));
            SparseHistogram::sum(parts.into_iter()).value_at_quantile(0.5)
        }))
    }

    fn of_kind_us(self, kind: Option<OperationKind>) -> Option<f64> {
        Some(self.0[KINDS.iter().position(|known| *known == kind)?]? as f64)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PassesOfSecond {
    flow: String,
    pub completed: u64,
    pub failed: u64,
    /// Of the completed ones.
    pub median_us: Option<u64>,
}

impl LiveSecond {
    pub fn new(second: &PerSecondRecord, file: &RunFile) -> LiveSecond {
        let home_count = second.ops.values().map(|op| op.homes.len()).max().unwrap_or_default();
        let of_home = |home| {
            Medians::new(second, file, |op| op.homes.get(home).map(|it: &HomeSecondStats| &it.hist))
        };
        let passes = second.flows.iter().map(|(flow, passes)| PassesOfSecond {
            flow: flow.clone(),
            completed: passes.completed(),
            failed: passes.failed(),
            median_us: passes.durations.value_at_quantile(0.5),
        });
        LiveSecond {
            of_all_clients: Medians::new(second, file, |op| Some(&op.cluster)),
            by_home: (0..home_count).map(of_home).collect(),
            passes: passes.collect(),
        }
    }

    /// Of one kind of operations, or of all.
    pub fn median_us(&self, kind: Option<OperationKind>) -> Option<f64> {
        self.of_all_clients.of_kind_us(kind)
    }

    /// The middle one of its home nodes' medians, which are alike. A second is reported before the
    /// groups are known, so it can't have their own medians.
    pub fn median_of_group_us(
        &self,
        group: &ClientGroup,
        kind: Option<OperationKind>,
        file: &RunFile,
    ) -> Option<f64> {
        let homes = file.nodes.iter().zip(&self.by_home);
        let own = homes.filter(|(node, _)| group.homes.contains(&node.name));
        upper_median(own.filter_map(|(_, medians)| medians.of_kind_us(kind)))
    }

    /// `None` if no pass ended.
    pub fn passes_of(&self, flow: &str) -> Option<&PassesOfSecond> {
        self.passes.iter().find(|passes| passes.flow == flow)
    }
}

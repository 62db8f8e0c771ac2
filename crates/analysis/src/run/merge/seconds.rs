//! Adds up the seconds of all parts.
//!
//! The data of a second can't be divided. So parts are aligned by whole seconds, with an error of
//! up to half a second.

use std::collections::BTreeMap;

use fwit_plan::plan::LoadConfig;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{
    FlowSecondStats, NodeSecondStats, OperationSecondStats, PerSecondRecord, RunFile,
};
use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use fwit_run_file::slowest::SlowestRequestOfSecond;

use super::fixed_point::to_thousandths;

/// Parts that began within the same tenth of a second are aligned together, µs. The final position
/// of a second is known only when all parts have been added.
const START_ALIGNMENT_US: i64 = 100_000;
/// Number of seconds over which Little's law is computed.
const LITTLES_LAW_WINDOW_S: usize = 5;

/// Sums of a second. Values that are not counts are in thousandths, because the sum of whole
/// numbers does not depend on the order.
#[derive(Clone, Debug, Default)]
struct PerSecondSums {
    in_flight: u64,
    waiting: u64,
    /// For Little's law: recorded time, and counted time.
    littles_law: [u64; 2],
    ops: BTreeMap<String, OperationSecondStats>,
    flows: BTreeMap<String, FlowSecondStats>,
    nodes: BTreeMap<String, NodeSecondStats>,
    parts: LatencyBreakdownSums,
    slowest: Option<SlowestRequestOfSecond>,
}

/// The sums so far, by the start of their parts.
#[derive(Debug, Default)]
pub(super) struct MergedSeconds(BTreeMap<i64, BTreeMap<u32, PerSecondSums>>);

/// The seconds of a part.
fn per_second_sums(run: &RunFile) -> impl Iterator<Item = (u32, PerSecondSums)> {
    let list = &run.series.seconds;
    let in_system =
        |s: &PerSecondRecord| to_thousandths(f64::from(s.in_flight) + f64::from(s.waiting));
    let entry = move |(i, file): (usize, &PerSecondRecord)| {
        let before = list.get((i + 1).saturating_sub(LITTLES_LAW_WINDOW_S)..=i).unwrap_or_default();
        let counted = before.iter().fold(0_u64, |sum, s| sum.saturating_add(in_system(s)));
        let littles_law = file.littles_law_ratio.map(|ratio| {
            [
                counted.saturating_mul(to_thousandths(f64::from(ratio))),
                counted.saturating_mul(1_000),
            ]
        });
        let nodes = file
            .nodes
            .iter()
            .map(|(name, node)| (name.clone(), NodeSecondStats::from_array(*node)));
        let second = PerSecondSums {
            in_flight: to_thousandths(f64::from(file.in_flight)),
            waiting: to_thousandths(f64::from(file.waiting)),
            littles_law: littles_law.unwrap_or_default(),
            ops: file.ops.clone(),
            flows: file.flows.clone(),
            nodes: nodes.collect(),
            parts: LatencyBreakdownSums::from_array(file.parts),
            slowest: file.slowest.clone(),
        };
        (file.t_s, second)
    };
    list.iter().enumerate().map(entry)
}

impl MergedSeconds {
    /// Adds the seconds of a part that began at this time.
    pub(super) fn add_part(&mut self, start_us: i64, run: &RunFile) {
        let sums = self.0.entry(start_us.div_euclid(START_ALIGNMENT_US)).or_default();
        per_second_sums(run).for_each(|(t_s, second)| sums.entry(t_s).or_default().merge(second));
    }

    /// All seconds, from the start of the first part on.
    pub(super) fn into_per_second_records(self, load: &LoadConfig) -> Vec<PerSecondRecord> {
        let mut all: BTreeMap<u32, PerSecondSums> = BTreeMap::new();
        let first = self.0.keys().next().copied().unwrap_or_default();
        for (began, seconds) in self.0 {
            let offset_s = ((began - first) * START_ALIGNMENT_US + 500_000) / 1_000_000;
            let offset_s = u32::try_from(offset_s).unwrap_or(u32::MAX);
            for (t_s, second) in seconds {
                all.entry(t_s.saturating_add(offset_s)).or_default().merge(second);
            }
        }
        all.into_iter().map(|(t_s, second)| second.into_per_second_record(t_s, load)).collect()
    }
}

impl PerSecondSums {
    fn merge(&mut self, more: PerSecondSums) {
        self.in_flight = self.in_flight.saturating_add(more.in_flight);
        self.waiting = self.waiting.saturating_add(more.waiting);
        let sums = self.littles_law.iter_mut().zip(more.littles_law);
        sums.for_each(|(a, b)| *a = a.saturating_add(b));
        for (name, op) in more.ops {
            self.ops.entry(name).or_default().merge(&op);
        }
        for (name, flow) in more.flows {
            self.flows.entry(name).or_default().durations.merge(&flow.durations);
        }
        for (name, node) in more.nodes {
            self.nodes.entry(name).or_default().merge(node);
        }
        self.parts.merge(&more.parts);
        let took = |slowest: &Option<SlowestRequestOfSecond>| slowest.as_ref().map(|(.., us)| *us);
        if took(&more.slowest) > took(&self.slowest) {
            self.slowest = more.slowest;
        }
    }

    fn into_per_second_record(self, t_s: u32, load: &LoadConfig) -> PerSecondRecord {
        let middle = Micros(u64::from(t_s) * 1_000_000 + 500_000);
        let [recorded, counted] = self.littles_law;
        let ratio = recorded as f64 / counted as f64;
        PerSecondRecord {
            t_s,
            flows: self.flows,
            in_flight: (self.in_flight as f64 / 1e3) as f32,
            waiting: (self.waiting as f64 / 1e3) as f32,
            littles_law_ratio: (counted > 0)
                .then(|| fwit_run_file::histogram_codec::round_to_three_decimals(ratio) as f32),
            target: (!load.stages.is_empty()).then(|| {
                fwit_run_file::histogram_codec::round_to_three_decimals(load.target_load_at(middle))
                    as f32
            }),
            ops: self.ops,
            nodes: self.nodes.into_iter().map(|(name, node)| (name, node.to_array())).collect(),
            parts: self.parts.to_array(),
            slowest: self.slowest,
            ..PerSecondRecord::default()
        }
    }
}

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
use fwit_run_file::histogram_codec::round_to_three_decimals;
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
    /// The numerator and the denominator of the ratio of Little's law, in millionths.
    recorded_time: u64,
    counted_time: u64,
    ops: BTreeMap<String, OperationSecondStats>,
    flows: BTreeMap<String, FlowSecondStats>,
    nodes: BTreeMap<String, NodeSecondStats>,
    parts: LatencyBreakdownSums,
    slowest: Option<SlowestRequestOfSecond>,
}

/// The sums so far, by the start of their parts.
#[derive(Debug, Default)]
pub(super) struct MergedSeconds(BTreeMap<i64, BTreeMap<u32, PerSecondSums>>);

/// The sums of one second of a part. `window` is the seconds over which its ratio of Little's law
/// was computed, which weight that ratio.
fn per_second_sums(second: &PerSecondRecord, window: &[PerSecondRecord]) -> PerSecondSums {
    let mut sums = PerSecondSums {
        in_flight: to_thousandths(f64::from(second.in_flight)),
        waiting: to_thousandths(f64::from(second.waiting)),
        ops: second.ops.clone(),
        flows: second.flows.clone(),
        parts: LatencyBreakdownSums::from_array(second.parts),
        slowest: second.slowest.clone(),
        ..PerSecondSums::default()
    };
    for (name, node) in &second.nodes {
        sums.nodes.insert(name.clone(), NodeSecondStats::from_array(*node));
    }
    if let Some(ratio) = second.littles_law_ratio {
        let in_system =
            |s: &PerSecondRecord| to_thousandths(f64::from(s.in_flight) + f64::from(s.waiting));
        let counted = window.iter().map(in_system).fold(0_u64, u64::saturating_add);
        sums.recorded_time = counted.saturating_mul(to_thousandths(f64::from(ratio)));
        sums.counted_time = counted.saturating_mul(to_thousandths(1.0));
    }
    sums
}

impl MergedSeconds {
    /// Adds the seconds of a part that began at this time.
    pub(super) fn add_part(&mut self, start_us: i64, run: &RunFile) {
        let sums = self.0.entry(start_us.div_euclid(START_ALIGNMENT_US)).or_default();
        let seconds = &run.series.seconds;
        for (index, second) in seconds.iter().enumerate() {
            let window = &seconds[(index + 1).saturating_sub(LITTLES_LAW_WINDOW_S)..=index];
            sums.entry(second.t_s).or_default().merge(per_second_sums(second, window));
        }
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
        self.recorded_time = self.recorded_time.saturating_add(more.recorded_time);
        self.counted_time = self.counted_time.saturating_add(more.counted_time);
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
        let ratio = self.recorded_time as f64 / self.counted_time as f64;
        PerSecondRecord {
            t_s,
            flows: self.flows,
            in_flight: (self.in_flight as f64 / 1e3) as f32,
            waiting: (self.waiting as f64 / 1e3) as f32,
            littles_law_ratio: (self.counted_time > 0)
                .then(|| round_to_three_decimals(ratio) as f32),
            target: (!load.stages.is_empty())
                .then(|| round_to_three_decimals(load.target_load_at(middle)) as f32),
            ops: self.ops,
            nodes: self.nodes.into_iter().map(|(name, node)| (name, node.to_array())).collect(),
            parts: self.parts.to_array(),
            slowest: self.slowest,
            ..PerSecondRecord::default()
        }
    }
}

//! Converts one recorded second into the run file's form.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::recorder::{Recorder, SecondTally, SlowestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{FlowSecondStats, PerSecondRecord};
use fwit_run_file::histogram_codec::round_to_three_decimals;

use super::RunReporter;
use crate::littles_law;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// The run file's entry for one second.
    pub(crate) fn record_for_second(&self, recorder: &Recorder, second: usize) -> PerSecondRecord {
        let empty = SecondTally::default();
        let measured = recorder.measurements();
        let cell = recorder.second_tallies().get(second).unwrap_or(&empty);
        let (in_flight, waiting) = (recorder.in_flight_gauge(), recorder.waiting_gauge());
        let ops = measured.operations.iter().cloned().zip(cell.ops.iter().cloned());
        let nodes = measured.nodes.iter().zip(&cell.nodes);
        let flows = self.run.shared.protocol.flows().iter().zip(&cell.flows);
        let slowest = || {
            let SlowestSample { latency: took, op, node } = cell.slowest;
            let op = measured.operations.get(usize::from(op))?.clone();
            let node = measured.nodes.get(usize::from(node))?.clone();
            let took = u32::try_from(took.0).unwrap_or(u32::MAX);
            (took > 0).then_some((op, node, took))
        };
        PerSecondRecord {
            t_s: second as u32,
            in_flight: round_to_three_decimals(in_flight.mean_in_second(second)) as f32,
            waiting: round_to_three_decimals(waiting.mean_in_second(second)) as f32,
            littles_law_ratio: self.littles_law_ratio_at_second(recorder, second),
            target: self.staged_load_at_second(second),
            reported_us: None,
            flows: flows
                .filter(|(_, durations)| !durations.is_empty())
                .map(|(flow, durations)| {
                    (flow.name.clone(), FlowSecondStats { durations: durations.clone() })
                })
                .collect(),
            ops: ops.filter(|(_, op)| !op.is_empty()).collect(),
            nodes: nodes
                .filter(|(_, node)| node.successes + node.errors > 0)
                .map(|(name, node)| (name.clone(), node.to_array()))
                .collect(),
            slowest: slowest(),
            parts: cell.parts.to_array(),
        }
    }

    /// `None` while requests are in flight.
    fn littles_law_ratio_at_second(&self, recorder: &Recorder, second: usize) -> Option<f32> {
        if !self.is_drained_and_recorded() {
            return None;
        }
        let ratio = littles_law::ratio_ending_at_second(recorder, second)?;
        Some(round_to_three_decimals(ratio) as f32)
    }

    /// The planned load in the middle of a second. `None` if the load has no stages.
    fn staged_load_at_second(&self, second: usize) -> Option<f32> {
        let load = &self.run.shared.plan.load;
        let middle = Micros(second as u64 * 1_000_000 + 500_000);
        (!load.stages.is_empty())
            .then(|| round_to_three_decimals(load.target_load_at(middle)) as f32)
    }
}

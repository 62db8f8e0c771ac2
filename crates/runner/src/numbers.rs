//! The numbers of a run so far: health, thresholds, seconds. Snapshots and the file both use them.

use crate::health::{self, Facts};
use crate::littles_law;
use crate::report::RunReport;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::failover::Paused;
use fwit_engine::recorder::{Recorder, SecondCell};
use fwit_model::plan::Model;
use fwit_quantities::units::Micros;
use fwit_report::run::headlines::{self, SecondFacts};
use fwit_report::run::threshold::{self, ThresholdInput};
use fwit_report::run::view::{
    ErrorGroup, HealthFile, Phase, Row, SubscribersFile, ThresholdResult,
};
use fwit_run::hist::short;
use fwit_run::wire::SecondFile;

impl<T: Transport, C: Clock> RunReport<'_, T, C> {
    /// The load generator's report on itself.
    pub(crate) fn health(&self, recorder: &Recorder, now: Micros, total: &Row) -> HealthFile {
        health::judge(&Facts {
            plan: &self.run.shared.plan,
            recorder,
            instrument: &self.run.shared.instrument.borrow(),
            now,
            due: self.run.due_measured.get(),
            dropped: self.run.dropped_measured.get(),
            service_p50_us: if total.service.count > 0 { total.service.at_us[0] } else { 0 },
            service_p99_us: if total.service.count > 0 { total.service.at_us[3] } else { 0 },
            calibration: self.run.calibration.borrow().as_ref(),
            trust: &self.run.shared.trust.borrow(),
            over: self.is_over(),
            room: self.run.shared.transport.room(),
            in_browser: self.run.shared.transport.resends(),
            needed: self.run.shared.slots.most(),
            lacks: &self.run.shared.lacks.borrow(),
            paused: self.paused(recorder, now),
        })
    }

    /// How long the clients have paused in the measured window, on average.
    fn paused(&self, recorder: &Recorder, now: Micros) -> Paused {
        let (_, from, to) = recorder.windows();
        let window = (from, now.min(to));
        let all = self.run.clients.iter().map(|client| client.pauses.until(window));
        let sum = all.fold((0, 0), |(failures, asked), paused| {
            (failures + paused.after_failures.0, asked + paused.asked.0)
        });
        let clients = u64::from(self.run.shared.plan.load.clients.max(1));
        Paused { after_failures: Micros(sum.0 / clients), asked: Micros(sum.1 / clients) }
    }

    /// Warnings to show before all numbers, for the measured window so far.
    pub(crate) fn headlines(
        &self,
        recorder: &Recorder,
        now: Micros,
        total: &Row,
        errors: &[ErrorGroup],
    ) -> Vec<String> {
        let (start, from, to) = recorder.windows();
        if now <= from {
            return Vec::new();
        }
        let second = |at: Micros| (at.since(start).0 / 1_000_000) as usize;
        let cells = recorder.seconds();
        let facts = (second(from)..second(now.min(to))).map(|s| SecondFacts {
            t_s: s as u32,
            answers: cells.get(s).map_or(0, |cell| cell.ops.iter().map(|op| op.answers).sum()),
            wanted: (recorder.gauges().0.second(s) + recorder.gauges().1.second(s)) as f32,
        });
        // Right after the warm-up, there may be no finished requests yet.
        let early = total.issued == 0 || total.answers() + total.errors() == 0;
        let facts: Vec<_> = facts.collect();
        if early { Vec::new() } else { headlines::sentences(total, errors, &facts) }
    }

    /// Whether every request has ended and is recorded.
    pub(crate) fn is_over(&self) -> bool {
        let recorder = self.run.shared.recorder.borrow();
        self.run.phase.get() == Phase::Draining
            && recorder.in_system() == 0
            && recorder.pending() == 0
    }

    /// The ratio of Little's law over the measured window; `None` while requests are in flight.
    pub(crate) fn littles_law_ratio(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        recorder.littles_law_ratio(now).filter(|_| self.is_over())
    }

    /// Arrivals per second that were due in the measured window so far; `None` in the closed model.
    pub(crate) fn offered_per_s(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        let (_, from, to) = recorder.windows();
        let seconds = now.min(to).since(from).as_secs();
        let open = matches!(self.run.shared.plan.load.model, Model::Open { .. });
        (open && seconds > 0.0).then(|| self.run.due_measured.get() as f64 / seconds)
    }

    /// The results of the thresholds so far; without values before the measured window.
    pub(crate) fn thresholds(
        &self,
        total: &Row,
        by_op: &[Row],
        health: &HealthFile,
        events: &SubscribersFile,
        now: Micros,
    ) -> Vec<ThresholdResult> {
        let (_, from, to) = self.run.shared.recorder.borrow().windows();
        let measured_s = now.min(to).since(from).as_secs();
        let (empty, none) = (Row::default(), Vec::new());
        // The warm-up is not part of the measurement.
        let (total, by_op) = if measured_s > 0.0 { (total, by_op) } else { (&empty, &none[..]) };
        let input = ThresholdInput { total, by_op, events, health: health.verdict, measured_s };
        let stopped = self.run.stopped_by.borrow();
        let list = self.run.shared.plan.thresholds.iter().map(|t| {
            let mut result = threshold::check(t, input);
            if measured_s <= 0.0 {
                (result.value, result.pass) = (None, None);
            }
            if let Some((_, why)) = stopped.as_ref().filter(|(text, _)| *text == t.text) {
                // The threshold stays violated, whatever was measured after the run was ended.
                (result.stopped, result.pass) = (true, Some(false));
                if !why.is_empty() {
                    result.words = format!("{}; ended when it was certain: {why}", result.words);
                }
            }
            result
        });
        list.collect()
    }

    /// The ratio of Little's law at a second, and the load that the plan wants in its middle, if
    /// the load changes.
    pub(crate) fn ratio_and_target(
        &self,
        recorder: &Recorder,
        second: usize,
    ) -> (Option<f32>, Option<f32>) {
        let load = &self.run.shared.plan.load;
        let middle = Micros(second as u64 * 1_000_000 + 500_000);
        let target = (!load.stages.is_empty()).then(|| short(load.target(middle)) as f32);
        let ratio = if self.is_over() { littles_law::at(recorder, second) } else { None };
        (ratio.map(|c| short(c) as f32), target)
    }

    /// A second of the run.
    pub(crate) fn second(&self, recorder: &Recorder, second: usize) -> SecondFile {
        let (empty, measured) = (SecondCell::default(), recorder.measurements());
        let cell = recorder.seconds().get(second).unwrap_or(&empty);
        let (littles_law_ratio, target) = self.ratio_and_target(recorder, second);
        let ops = measured.operations.iter().cloned().zip(cell.ops.iter().cloned());
        let nodes = measured.nodes.iter().zip(&cell.nodes);
        let slowest = || {
            let (took, op, node) = cell.slowest;
            let op = measured.operations.get(usize::from(op))?.clone();
            let node = measured.nodes.get(usize::from(node))?.clone();
            let took = u32::try_from(took.0).unwrap_or(u32::MAX);
            (took > 0).then_some((op, node, took))
        };
        SecondFile {
            t_s: second as u32,
            in_flight: short(recorder.gauges().0.second(second)) as f32,
            waiting: short(recorder.gauges().1.second(second)) as f32,
            littles_law_ratio,
            target,
            given_us: None,
            ops: ops.filter(|(_, op)| !op.is_empty()).collect(),
            nodes: nodes
                .filter(|(_, node)| node.answers + node.errors > 0)
                .map(|(name, node)| (name.clone(), node.to_list()))
                .collect(),
            slowest: slowest(),
            parts: cell.parts.to_list(),
        }
    }
}

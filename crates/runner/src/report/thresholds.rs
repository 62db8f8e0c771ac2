//! Evaluates the plan's thresholds for the run so far.

use fwit_analysis::run::threshold::{self, ThresholdInput};
use fwit_analysis::run::view::{StatsRow, ThresholdResult};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::run_windows::RunWindows;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;

use super::RunReporter;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// The results of the thresholds so far; without values before the measured window.
    pub(crate) fn evaluate_thresholds(
        &self,
        total: &StatsRow,
        by_op: &[StatsRow],
        file: &RunFile,
        now: Micros,
    ) -> Vec<ThresholdResult> {
        let RunWindows { measured_from: from, measured_to: to, .. } =
            self.run.shared.recording.recorder.borrow().window_bounds();
        let measured_s = now.min(to).since(from).as_secs();
        let empty = StatsRow::default();
        let none = Vec::new();
        // The warm-up is not part of the measurement.
        let (total, by_op) = if measured_s > 0.0 { (total, by_op) } else { (&empty, &none[..]) };
        let longest_outage = self.run.shared.longest_outage();
        let flows = fwit_analysis::run::flows::build_flow_rows(file);
        let input = ThresholdInput {
            flows: &flows,
            total,
            by_op,
            events: &file.subscribers,
            health: file.health.verdict,
            is_final: self.is_drained_and_recorded(),
            has_unsent_load: file.describe_unsent_load().is_some(),
            measured_s,
            longest_outage: longest_outage.map(|outage| outage.duration),
            longest_outage_with_pauses: longest_outage.map(|outage| outage.with_pauses),
        };
        let stopped = self.run.stopping_threshold();
        let list = self.run.shared.plan.thresholds.iter().map(|t| {
            let mut result = threshold::evaluate_threshold(t, input);
            if measured_s <= 0.0 {
                result.value = None;
                result.pass = None;
            }
            if let Some(violated) = stopped.as_ref().filter(|violated| violated.text == t.text) {
                // The threshold stays violated, whatever was measured after the run was ended.
                result.stopped = true;
                result.pass = Some(false);
                if let Some(reason) = &violated.reason {
                    result.value_text =
                        format!("{}; ended when it was certain: {reason}", result.value_text);
                }
            }
            result
        });
        list.collect()
    }
}

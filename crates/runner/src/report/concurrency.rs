//! Summarizes how many requests a run had in the system.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::LoadModel;
use fwit_quantities::units::Micros;
use fwit_run_file::format::ConcurrencyStats;
use fwit_run_file::histogram_codec::round_to_three_decimals;

use super::RunReporter;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    pub(super) fn concurrency_stats(&self, recorder: &Recorder, to: Micros) -> ConcurrencyStats {
        let load = &self.run.shared.plan.load;

        ConcurrencyStats {
            clients: load.clients,
            effective: round_to_three_decimals(recorder.mean_in_flight(to)),
            waiting: round_to_three_decimals(recorder.mean_waiting(to)),
            littles_law_ratio: self.littles_law_ratio(recorder, to).map(round_to_three_decimals),
            offered_per_s: self.offered_load_per_s(recorder, to).map(round_to_three_decimals),
            dropped: self.run.shared.workload.dropped.total(),
            due: matches!(load.model, LoadModel::Open { .. })
                .then(|| self.run.shared.workload.due.total()),
        }
    }

    /// The ratio of Little's law over the measured window; `None` while requests are in flight.
    pub(crate) fn littles_law_ratio(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        recorder.littles_law_ratio(now).filter(|_| self.is_drained_and_recorded())
    }

    /// Arrivals per second that were due in the measured window so far; `None` in the closed model.
    pub(crate) fn offered_load_per_s(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        let RunWindows { measured_from: from, measured_to: to, .. } = recorder.window_bounds();
        let seconds = now.min(to).since(from).as_secs();
        let open = matches!(self.run.shared.plan.load.model, LoadModel::Open { .. });
        (open && seconds > 0.0).then(|| self.run.shared.workload.due.measured() as f64 / seconds)
    }
}

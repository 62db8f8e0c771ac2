//! Collects the data from which a run's health is evaluated.

use fwit_analysis::run::view::{GeneratorHealth, Percentile, StatsRow};
use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::recorder::Recorder;
use fwit_quantities::units::Micros;

use super::RunReporter;
use crate::health::{self, HealthInput};

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// The load generator's health so far.
    pub(crate) fn current_health(
        &self,
        recorder: &Recorder,
        now: Micros,
        total: &StatsRow,
    ) -> GeneratorHealth {
        let service_us = |percentile: Percentile| {
            if total.service.count > 0 { total.service.at_us[percentile] } else { 0 }
        };
        health::evaluate_health(&HealthInput {
            plan: &self.run.shared.plan,
            recorder,
            instrument: &self.run.shared.recording.disturbances.borrow(),
            now,
            due: self.run.shared.workload.due.measured(),
            dropped: self.run.shared.workload.dropped.measured(),
            service_p50_us: service_us(Percentile::P50),
            service_p99_us: service_us(Percentile::P99),
            calibration: self.run.calibration().as_ref(),
            trust: &self.run.shared.routing.trust.borrow(),
            is_finished: self.is_drained_and_recorded(),
            concurrency_limits: self.run.shared.transport.concurrency_limits(),
            in_browser: self.run.shared.transport.may_resend_writes(),
            includes_connect_time: self.run.shared.transport.includes_connect_time(),
            connections_needed: self.run.shared.routing.permits.sum_of_peak_connections(),
            resource_shortages: &self.run.shared.recording.resource_errors(),
            paused: self.mean_client_pauses(recorder, now),
        })
    }

    /// How long the clients have paused in the measured window, on average.
    fn mean_client_pauses(&self, recorder: &Recorder, now: Micros) -> ClientPauseTotals {
        let window = recorder.window_bounds().measured_until(now);
        let mut sum = ClientPauseTotals::default();
        for client in &self.run.clients {
            let paused = client.pauses.totals_in_window(window);
            sum.after_failures += paused.after_failures;
            sum.retry_after += paused.retry_after;
        }
        let clients = u64::from(self.run.shared.plan.load.clients.max(1));
        ClientPauseTotals {
            after_failures: Micros(sum.after_failures.0 / clients),
            retry_after: Micros(sum.retry_after.0 / clients),
        }
    }
}

//! Compares the requests that a run has sent with those that it should have sent.

use fwit_engine::environment::{Clock, Transport};
use fwit_plan::plan::LoadModel;
use fwit_quantities::units::Micros;
use fwit_run_file::traffic::TrafficCounts;

use super::RunReporter;
use crate::connection_limit::ConnectionLimit;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// What was sent, and what a fixed rate scheduled in vain.
    pub(crate) fn traffic_counts(&self, now: Micros) -> TrafficCounts {
        let shared = &self.run.shared;
        let mut traffic = shared.traffic_counts();
        let recorder = shared.recording.recorder.borrow();
        // A closed load has no schedule, but may also fail to send its requests.
        let is_closed = matches!(shared.plan.load.model, LoadModel::Closed { .. });
        traffic.scheduled = if is_closed && traffic.unsent > 0 {
            recorder.issued_count()
        } else {
            self.run.shared.workload.due.total()
        };
        let never_issued = traffic.scheduled.saturating_sub(recorder.issued_count());
        let without_resources = traffic.unsent.min(traffic.scheduled);
        traffic.unsent = never_issued + without_resources;
        if traffic.unsent == 0 {
            return traffic;
        }
        let waiting = recorder.mean_waiting(now);
        traffic.unsent_cause =
            match shared.recording.resource_errors().iter().max_by_key(|(_, count)| **count) {
                Some((reason, _)) if without_resources >= never_issued => reason.clone(),
                _ if waiting > 0.0 => {
                    let limit =
                        ConnectionLimit::find(&shared.plan, shared.transport.concurrency_limits());
                    let (limit, remedy) = (limit.name(), limit.remedy());
                    format!("the others waited because of {limit}. {remedy}, or lower the rate")
                }
                _ => "the others waited for a leader, or in a full queue".into(),
            };
        traffic
    }
}

//! Injects the faults that a plan or the user requests during a run, and undoes them.

mod client_removal;
mod feasibility;
mod injection;
mod membership;
mod requests;
mod rolling;
mod targets;
mod undo;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::chaos::{ChaosAction, ChaosRule, ChaosSchedule, FaultId, FaultTarget};
use fwit_plan::protocol::ProtocolFault;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::FaultResult;
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::random::RandomStream;

use self::rolling::RollingFault;
use super::fault_state::FaultState;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// Timeout of the request that injects or undoes a fault.
const FAULT_REQUEST_TIMEOUT: Micros = Micros(10_000_000);

/// Injects and undoes the faults of a run.
pub(crate) struct FaultController<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    state: &'a FaultState,
}

impl<'a, T, C> FaultController<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        FaultController { run, state: &run.faults }
    }
}

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// Injects the plan's faults, each at its time.
    pub async fn run_planned_faults(&self) {
        let mut lines: FuturesUnordered<_> = (0..)
            .zip(&self.run.plan.chaos)
            .map(|(i, line)| self.run_fault_schedule(i, line))
            .collect();
        while lines.next().await.is_some() {}
    }

    async fn run_fault_schedule(&self, rule_index: u64, rule: &ChaosRule) {
        let start = self.run.recording.windows.get().start;
        let mut random = RandomStream::new(self.run.plan.seed, "chaos", rule_index);
        match rule.schedule {
            ChaosSchedule::At(offset) => {
                self.run.clock.sleep_until(start + offset).await;
                self.execute_chaos_action(&rule.text, &rule.action, &mut random).await;
            }
            ChaosSchedule::Every(every, probability) => {
                for turn in 1.. {
                    let due = start + Micros(every.0.saturating_mul(turn));
                    self.run.clock.sleep_until(due).await;
                    if random.uniform_unit() < probability {
                        self.execute_chaos_action(&rule.text, &rule.action, &mut random).await;
                    }
                }
            }
        }
    }

    /// The random stream for faults that the user injects.
    pub(crate) fn manual_fault_rng(&self) -> RandomStream {
        RandomStream::new(self.run.plan.seed, "by hand", self.run.clock.now().0)
    }

    /// Executes an action, and undoes it when its time is over. `rule_text` is the text of its
    /// rule.
    pub(crate) async fn execute_chaos_action(
        &self,
        rule_text: &str,
        action: &ChaosAction,
        random: &mut RandomStream,
    ) {
        // No faults are injected after the load.
        if self.run.routing.permits.is_closed_to_new_requests() {
            return;
        }
        match action {
            ChaosAction::Prompt(message) => self.state.manual_actions.prompt(message),
            ChaosAction::RevokeClient => Box::pin(self.run.revoke_client(rule_text, random)).await,
            ChaosAction::RemoveClient(duration) => self.remove_client(*duration).await,
            ChaosAction::Fault { fault, target: FaultTarget::Rolling(timeout), duration } => {
                let duration = duration.unwrap_or_default();
                Box::pin(self.run_rolling_fault(RollingFault {
                    rule_text,
                    fault,
                    duration,
                    timeout: *timeout,
                }))
                .await;
            }
            ChaosAction::Fault { fault, target: target_node, duration } => {
                self.inject_fault(rule_text, fault, *target_node, *duration, random).await;
            }
        }
    }

    pub(crate) fn record_failed_fault(&self, rule_text: &str, error: &str) {
        let failed = FaultResult { failed: 1, error: Some(error.into()), ..Default::default() };
        self.state.results.record(rule_text, &failed);
    }

    /// `None` if there is no such fault.
    fn can_undo_fault(&self, fault: &FaultId) -> Option<bool> {
        match fault {
            FaultId::Protocol(index) => {
                self.run.protocol.faults().get(*index).map(ProtocolFault::has_undo)
            }
            FaultId::External(name) => self.run.transport.fault_injector()?.can_undo(name),
        }
    }

    /// Records that the user has performed a manual action.
    pub(crate) fn confirm_manual_action(&self, index: usize) {
        let message = self.state.manual_actions.finish(index);
        if let Some(message) = message {
            self.run.add_timeline_event(TimelineEventKind::Fault, &message);
        }
    }
}

fn duration_suffix(duration: Option<Micros>) -> String {
    duration
        .filter(|duration| duration.0 > 0)
        .map(|duration| format!(" for {duration}"))
        .unwrap_or_default()
}

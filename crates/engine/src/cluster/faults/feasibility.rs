//! Checks before the load whether the plan's faults can be injected.

use fwit_plan::plan::chaos::{ChaosAction, ChaosSchedule, FaultId, FaultTarget};

use super::FaultController;
use crate::environment::{Clock, Transport};
use crate::start_error::RunStartError;

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// The error message for the first fault in the plan that can't be injected with this
    /// transport.
    pub(crate) fn unsupported_fault_message(&self) -> Option<String> {
        let can_undo = |name: &str| self.run.transport.fault_injector()?.can_undo(name);
        self.run
            .plan
            .unsupported_fault_problems(can_undo)
            .into_iter()
            .next()
            .map(|problem| problem.message)
    }

    /// The first fault of the plan that can't be injected, according to the nodes' statuses.
    pub(crate) fn describe_impossible_fault(&self) -> Option<String> {
        let cache = &self.run.routing.leader_cache;
        self.run.plan.chaos.iter().find_map(|rule| {
            let ChaosAction::Fault { fault, target, .. } = &rule.action else { return None };
            let lacks_leader = matches!(target, FaultTarget::Leader | FaultTarget::Follower)
                && cache.cached_leader().is_none();
            let (ChaosSchedule::At(first) | ChaosSchedule::Every(first, _)) = rule.schedule;
            let reason = match fault {
                _ if first >= self.run.plan.load.total_duration() => {
                    "The load ends before it.".into()
                }
                FaultId::Protocol(_) if self.state.is_unsupported() => {
                    "The nodes offer no faults.".into()
                }
                _ if !lacks_leader => return None,
                _ if self.run.routing.node_reports.is_leader_unidentified() => {
                    RunStartError::UnidentifiedLeader.to_string()
                }
                _ => "No node names the leader at present. Name a node instead.".into(),
            };
            Some(format!("“{}” can't be injected. {reason}", rule.text))
        })
    }
}

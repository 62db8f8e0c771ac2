//! Reports the faults of a plan that neither its protocol nor a command can inject.

use super::parse::unknown_fault_message;
use super::{ChaosAction, ChaosRule, FaultId};
use crate::plan::{Plan, ValidationProblem};

impl Plan {
    /// Reports the faults that can't be injected. For a fault that the protocol does not define,
    /// `can_undo_external_fault` returns whether it can be undone, or `None` if no command injects
    /// it.
    pub fn unsupported_fault_problems(
        &self,
        can_undo_external_fault: impl Fn(&str) -> Option<bool>,
    ) -> Vec<ValidationProblem> {
        let mut found = Vec::new();
        for (i, ChaosRule { text, action, .. }) in self.chaos.iter().enumerate() {
            let ChaosAction::Fault { fault: FaultId::External(name), duration, .. } = action else {
                continue;
            };
            let flag = |flag: &str| format!(" --{flag} '{name}=COMMAND ${{node}}'");
            let undo = if duration.is_some() { flag("undo") } else { String::new() };
            let message = match can_undo_external_fault(name) {
                Some(has_undo) if has_undo || duration.is_none() => continue,
                Some(_) => format!("“{name}” can't be undone: leave “for …” out, or add{undo}"),
                None if self.cluster.sim.is_some() => {
                    unknown_fault_message(name, &self.cluster.protocol)
                }
                None => {
                    let unknown = unknown_fault_message(name, &self.cluster.protocol);
                    let fault = flag("fault");
                    format!("{unknown}. A command can inject it: fwit run --native{fault}{undo}")
                }
            };
            found
                .push(ValidationProblem::new(format!("chaos.{i}"), format!("“{text}”: {message}")));
        }
        found
    }
}

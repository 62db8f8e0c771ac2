//! Checks before a load that the fault commands are safe to run for its plans.

use std::collections::BTreeSet;

use anyhow::{Result, anyhow, ensure};
use fwit_engine::environment::FaultInjector as _;
use fwit_plan::plan::Plan;
use fwit_plan::plan::chaos::{ChaosAction, FaultId};

use super::{ShellFaultInjector, command};
use crate::validation::validation_error;

impl ShellFaultInjector {
    /// Checks that every fault in the plans can be injected, and that every command is used.
    ///
    /// # Errors
    /// When either check fails, or a node's name could change the meaning of a command.
    pub fn validate_for_plans<'a>(&self, plans: impl IntoIterator<Item = &'a Plan>) -> Result<()> {
        let mut used = BTreeSet::new();
        for plan in plans {
            let problems = plan.unsupported_fault_problems(|name| self.can_undo(name));
            ensure!(problems.is_empty(), validation_error("the plan", &problems));

            self.validate_names(plan)?;
            used.extend(plan.chaos.iter().filter_map(|line| match &line.action {
                ChaosAction::Fault { fault: FaultId::External(name), .. } => Some(name.clone()),
                _ => None,
            }));
        }
        for name in self.definitions.keys() {
            ensure!(
                used.contains(name),
                "--fault {name}: the plan does not use it. Add a line to its `chaos`, such as \
                 “at 10s: {name} any”"
            );
        }
        self.validate_commands()
    }

    /// Checks that the commands can be used with the plan's nodes and protocol.
    pub fn validate_names(&self, plan: &Plan) -> Result<()> {
        for name in self.definitions.keys() {
            ensure!(
                plan.cluster.sim.is_none(),
                "--fault is for real nodes, not for simulated ones"
            );
            plan.cluster
                .nodes
                .iter()
                .try_for_each(|node| validate_shell_safe_name(&node.name).map(drop))?;
            // Otherwise a saved run would not show which of the two was injected.
            let is_taken = plan.cluster.protocol.faults().iter().any(|fault| fault.name == *name);
            ensure!(
                !is_taken,
                "--fault {name}: the protocol has a fault with this name; use another"
            );
        }
        Ok(())
    }

    pub fn validate_commands(&self) -> Result<()> {
        for (name, fault) in &*self.definitions {
            if !cfg!(unix) {
                return Err(crate::unavailable::posix_shell_error("--fault"));
            }
            for text in std::iter::once(&fault.inject).chain(&fault.undo) {
                command::check_shell_syntax(text)
                    .map_err(|error| anyhow!("the command of {name}: {error}"))?;
            }
        }
        Ok(())
    }
}

/// Returns the node's name if a shell treats it as one word that is neither an option nor a path.
pub fn validate_shell_safe_name(name: &str) -> Result<&str> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let has_valid_start = !name.is_empty() && !name.starts_with(['-', '.']);
    ensure!(
        has_valid_start && name.chars().all(is_allowed),
        "with --fault, names of nodes have only letters, digits, “.”, “_” and “-”, and do not begin \
         with “-” or “.”: rename “{name}” in the plan"
    );
    Ok(name)
}

//! Turns the form into a plan, or reports the problems of all its fields.

use super::PlanDraft;
use crate::plan::{Plan, ValidationProblem, validate_plan};

impl PlanDraft {
    /// Parses and validates the form's contents.
    pub fn to_plan(&self) -> Result<Plan, Vec<ValidationProblem>> {
        let mut problems = Vec::new();
        let file = self.to_plan_file(&mut problems);
        let unparsed_fields: Vec<String> =
            problems.iter().map(|p: &ValidationProblem| p.field.clone()).collect();
        match validate_plan(&file) {
            Ok(mut plan) => {
                if self.sends_sticky_clients_to_leader() {
                    plan.send_to_leader = plan.needs_sending_to_leader();
                }
                let commands = self.native.as_ref().filter(|_| !self.is_simulated());
                problems
                    .extend(plan.unsupported_fault_problems(|name| commands?.get(name).copied()));
                if self.native.is_none() {
                    problems.extend(plan.browser_problems());
                }
                if problems.is_empty() { Ok(plan) } else { Err(problems) }
            }
            Err(more) => {
                // A field that could not be parsed has a replacement value in the file. Problems of
                // that value are not reported.
                problems.extend(more.into_iter().filter(|p| !unparsed_fields.contains(&p.field)));
                Err(problems)
            }
        }
    }
}

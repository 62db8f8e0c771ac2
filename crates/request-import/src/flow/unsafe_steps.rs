//! Leaves out the steps that could harm existing records, and those that depend on them.

use std::collections::BTreeSet;

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::file::{FlowStepOptions, ProtocolFile, RequestSpec, StepSpec};
use fwit_plan::protocol::{ExistingRecords, HttpMethod, MAX_OPERATIONS, existing_records_of_steps};

use super::draft::FlowDraft;
use super::names::Names;
use crate::notes::Notes;
use crate::reference_markers::replace_in_request;
use crate::response_variables::FixedValue;
use crate::risks::find_risk;

impl FlowDraft {
    pub fn leave_out_unsafe_steps(&mut self, notes: &mut Notes) {
        self.inline_fixed_values_of_setup();
        loop {
            let names = Names::new(self);
            let mut reasons = self.find_risks(&names).into_iter();
            let mut supplied =
                BTreeSet::from_iter(self.fixed_values.iter().map(|value| value.marker.clone()));
            supplied.extend(
                self.setup
                    .iter()
                    .flat_map(|step| &step.outputs)
                    .map(|output| output.marker.clone()),
            );
            let count = self.steps.len();
            self.steps.retain(|step| {
                let missing = (!step.inputs.is_subset(&supplied))
                    .then_some("needs a value that no remaining step supplies");
                let Some(reason) = reasons.next().flatten().or(step.risk).or(missing) else {
                    supplied.extend(step.outputs.iter().map(|output| output.marker.clone()));
                    return true;
                };
                notes.push(format!(
                    "Left out, because it {reason}: {}.",
                    names.in_text(&step.label)
                ));
                false
            });
            if self.steps.len() == count {
                return;
            }
        }
    }

    /// A client's setup has no `set`.
    fn inline_fixed_values_of_setup(&mut self) {
        for step in &mut self.setup {
            for FixedValue { marker, template, .. } in
                self.fixed_values.iter().filter(|value| step.inputs.remove(&value.marker))
            {
                let text = to_compact_string(template);
                replace_in_request(
                    &mut step.operation.request,
                    &format!("{marker}}}"),
                    text.trim_matches('"'),
                );
            }
        }
    }

    /// Why each step must be left out, if it must.
    fn find_risks(&self, names: &Names) -> Vec<Option<&'static str>> {
        let (mut operations, steps) = self.to_operations(names);
        // A login creates nothing, so an ID in its response counts as listed too.
        let as_read = |step| StepSpec {
            capture: names.operation_of(step).capture,
            ..StepSpec::new(RequestSpec::new(HttpMethod::Get, "/"))
        };
        let client_setup = self.setup.iter().map(as_read).collect();
        let file = ProtocolFile { client_setup, ..ProtocolFile::new("", operations.clone()) };
        let existing = existing_records_of_steps(
            &file,
            &Vec::from_iter(steps.iter().cloned().map(Into::into)),
        );
        let risk = |(step, existing): (&FlowStepOptions, Option<ExistingRecords>)| {
            let index = operations.iter().position(|spec| spec.name == step.operation)?;
            if index >= MAX_OPERATIONS {
                return Some("would be one different request too many for a protocol");
            }
            let is_listed = existing == Some(ExistingRecords::Listed);
            find_risk(&mut operations[index], false)
                .or(is_listed.then_some("changes a record that existed before"))
        };
        steps.iter().zip(existing).map(risk).collect()
    }
}

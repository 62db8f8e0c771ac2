//! Writes the steps of a flow as a protocol.

use std::collections::BTreeSet;

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::edit::unique_operation_name;
use fwit_plan::protocol::file::{FlowStepOptions, OperationSpec, ProtocolFile, StepSpec};

use super::draft::{FlowDraft, Step};
use super::names::Names;
use crate::fixed_bodies::{FixedBody, note_fixed_bodies};
use crate::graphql;
use crate::notes::Notes;
use crate::placeholders::Placeholders;

const FLOW_NAME: &str = "main";
/// Pauses are rounded to this, ms.
const PAUSE_STEP_MS: f64 = 10.0;
/// The limit of a step's think time, ms.
const MAX_PAUSE_MS: f64 = 3_600_000.0;

impl FlowDraft {
    /// Equal requests share an operation.
    pub(super) fn to_operations(
        &self,
        names: &Names,
    ) -> (Vec<OperationSpec>, Vec<FlowStepOptions>) {
        let mut operations = Vec::<OperationSpec>::new();
        let mut steps = Vec::new();
        let mut taken = BTreeSet::from([FLOW_NAME.to_owned()]);
        let mut unset = Vec::from_iter(&self.fixed_values);
        for (index, step) in self.steps.iter().enumerate() {
            let mut operation = names.operation_of(step);
            let same = operations.iter().find(|other| {
                other.request == operation.request && other.capture == operation.capture
            });
            let known_name = same.map(|same| same.name.clone());
            let name = known_name.unwrap_or_else(|| {
                let source_name = graphql::operation_name(&operation.request).unwrap_or_default();
                operation.name =
                    unique_operation_name(&source_name, &operation.request, &mut taken);
                let name = operation.name.clone();
                operations.push(operation);
                name
            });
            let first_used = unset.extract_if(.., |value| step.inputs.contains(&value.marker));
            let set = first_used.filter_map(|value| {
                Some((names.get(&value.marker)?.clone(), value.template.clone()))
            });
            let think = self.steps.get(index + 1).and_then(|next| pause_between(step, next));
            steps.push(FlowStepOptions {
                operation: name,
                think: think.map(Into::into),
                set: set.collect(),
            });
        }
        (operations, steps)
    }

    pub fn to_protocol(&self, title: &str, notes: &mut Notes) -> ProtocolFile {
        let names = Names::new(self);
        let (mut operations, steps) = self.to_operations(&names);
        self.list_links(&names, notes);
        for (name, template) in steps.iter().flat_map(|step| &step.set) {
            notes.push(format!("${{{name}}} is “{template}”, which is new in each pass."));
        }
        let writes = operations.iter_mut().filter(|spec| {
            spec.kind == OperationKind::Write && !spec.request.path.has_placeholder()
        });
        note_fixed_bodies(writes.filter_map(FixedBody::find), notes);
        let client_setup = self.setup.iter().map(|step| {
            let OperationSpec { request, capture, response_rules, .. } = names.operation_of(step);
            StepSpec { capture, response_rules, ..StepSpec::new(request) }
        });
        ProtocolFile {
            client_setup: client_setup.collect(),
            flows: [(FLOW_NAME.into(), steps.into_iter().map(Into::into).collect())].into(),
            ..ProtocolFile::new(title, operations)
        }
    }

    fn list_links(&self, names: &Names, notes: &mut Notes) {
        let all = || self.setup.iter().chain(&self.steps);
        for (source, output) in
            all().flat_map(|step| step.outputs.iter().map(move |output| (step, output)))
        {
            let (Some(name), Some(place)) = (names.get(&output.marker), &output.place) else {
                continue;
            };
            let users = all().filter(|step| step.inputs.contains(&output.marker));
            let users = Vec::from_iter(users.map(|step| &step.label));
            let others = match users.len() {
                0 | 1 => String::new(),
                count => format!(" and {} more", count - 1),
            };
            let user = users.first().map_or("", |label| label.as_str());
            notes.push(names.in_text(&format!(
                "${{{name}}} in {user}{others} comes from {place} in the response to {}.",
                source.label
            )));
        }
    }
}

fn pause_between(step: &Step, next: &Step) -> Option<String> {
    let pause_ms = (next.span?.start_ms - step.span?.end_ms).clamp(0.0, MAX_PAUSE_MS);
    Some(format!("{}ms", (pause_ms / PAUSE_STEP_MS).round() * PAUSE_STEP_MS))
}

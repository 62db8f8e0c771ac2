//! Writes the steps of an import as a protocol: with names, captures and pauses, and without the
//! steps that could harm existing records.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::edit::unique_operation_name;
use fwit_plan::protocol::file::{
    FlowStepOptions, OperationSpec, ProtocolFile, RequestSpec, StepSpec,
};
use fwit_plan::protocol::{
    ExistingRecords, HttpMethod, MAX_OPERATIONS, OperationKind, existing_records_of_steps,
    is_reserved_name,
};
use fwit_plan::secret::is_csrf_name;

use super::recording::TimeSpan;
use crate::existing_records::{find_risk, fixed_identifying_fields, note_fixed_bodies};
use crate::notes::Notes;
use crate::response_variables::{
    FixedValue, RESPONSE_VARIABLE_PREFIX, ResponseVariable, replace_in_request,
};
use crate::{ImportedRequest, graphql};

const FLOW_NAME: &str = "main";
/// Pauses are rounded to this, ms.
const PAUSE_STEP_MS: f64 = 10.0;
/// The limit of a step's think time, ms.
const MAX_PAUSE_MS: f64 = 3_600_000.0;
/// Names that a protocol gives a meaning, besides the built-in placeholders.
const SPECIAL_NAMES: [&str; 4] = ["api_key", "client", "client_key", "client_secret"];

pub(super) struct Step {
    pub operation: OperationSpec,
    /// The request as it was in the source.
    label: String,
    outputs: Vec<ResponseVariable>,
    /// The markers in its request, without their closing braces.
    inputs: BTreeSet<String>,
    span: Option<TimeSpan>,
    /// Why it must be left out, if only the source shows that.
    risk: Option<&'static str>,
}

impl Step {
    pub fn new(operation: OperationSpec, raw: &ImportedRequest) -> Step {
        let start = format!("${{{RESPONSE_VARIABLE_PREFIX}");
        let text = to_compact_string(&operation.request);
        let names =
            text.split(&start).skip(1).filter_map(|rest| rest.split_once(RESPONSE_VARIABLE_PREFIX));
        let label = match graphql::operation_name(&operation.request) {
            Some(name) => format!("{} ({name})", raw.label()),
            None => raw.label(),
        };
        Step {
            inputs: names
                .map(|(name, _)| format!("{start}{name}{RESPONSE_VARIABLE_PREFIX}"))
                .collect(),
            operation,
            label,
            risk: raw.risk,
            outputs: raw.outputs.clone(),
            span: raw.response.as_ref().and_then(|response| response.span),
        }
    }
}

#[derive(Default)]
pub(super) struct FlowDraft {
    pub setup: Vec<Step>,
    pub steps: Vec<Step>,
    pub fixed_values: Vec<FixedValue>,
}

/// The name of each marker that a request uses.
struct Names(BTreeMap<String, String>);

impl Names {
    fn new(draft: &FlowDraft) -> Names {
        let used = BTreeSet::from_iter(
            draft.setup.iter().chain(&draft.steps).flat_map(|step| &step.inputs),
        );
        let mut taken = BTreeSet::from(SPECIAL_NAMES.map(String::from));
        let mut new_name = |name: &str| {
            let name =
                if is_csrf_name(name) { "csrf" } else { name.strip_prefix("X-").unwrap_or(name) };
            let name = if is_reserved_name(&name.to_ascii_lowercase()) {
                &format!("the_{name}")
            } else {
                name
            };
            unique_operation_name(name, &RequestSpec::new(HttpMethod::Get, ""), &mut taken)
        };
        let mut names = BTreeMap::new();
        for steps in [&draft.setup, &draft.steps] {
            // Each form's token replaces the last, so that cleanup has one after an unfinished pass.
            let mut tokens = BTreeMap::new();
            for output in steps
                .iter()
                .flat_map(|step| &step.outputs)
                .filter(|output| used.contains(&output.marker))
            {
                let name = match is_csrf_name(&output.name) {
                    true => {
                        tokens.entry(&output.name).or_insert_with(|| new_name(&output.name)).clone()
                    }
                    false => new_name(&output.name),
                };
                names.insert(output.marker.clone(), name);
            }
        }
        for value in draft.fixed_values.iter().filter(|value| used.contains(&value.marker)) {
            names.insert(value.marker.clone(), new_name(&value.name));
        }
        Names(names)
    }

    /// The step's operation with its placeholders and captures, and still without a name.
    fn operation_of(&self, step: &Step) -> OperationSpec {
        let mut operation = step.operation.clone();
        for (marker, name) in step.inputs.iter().filter_map(|marker| self.0.get_key_value(marker)) {
            replace_in_request(&mut operation.request, marker, &format!("${{{name}"));
        }
        let captures = step.outputs.iter().filter_map(|output| {
            Some((self.0.get(&output.marker)?.clone(), output.place.clone()?))
        });
        operation.capture = captures.collect();
        operation
    }

    fn in_text(&self, text: &str) -> String {
        self.0
            .iter()
            .fold(text.into(), |text, (marker, name)| text.replace(marker, &format!("${{{name}")))
    }
}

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

    /// Equal requests share an operation.
    fn to_operations(&self, names: &Names) -> (Vec<OperationSpec>, Vec<FlowStepOptions>) {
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
                Some((names.0.get(&value.marker)?.clone(), value.template.clone()))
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
        let writes = operations
            .iter_mut()
            .filter(|spec| spec.kind == OperationKind::Write && !spec.request.path.contains("${"));
        note_fixed_bodies(
            writes.map(|spec| (spec.name.clone(), fixed_identifying_fields(spec))),
            notes,
        );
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
            let (Some(name), Some(place)) = (names.0.get(&output.marker), &output.place) else {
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

//! The steps of a flow, while their values are still markers.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::json::{parse_json, to_compact_string};
use fwit_plan::protocol::edit::{FLOW_NAME, unique_operation_name};
use fwit_plan::protocol::file::{
    CaptureSpec, FlowStepOptions, FlowStepSpec, OperationSpec, ProtocolFile, RequestSpec,
    RetrySpec, StepSpec,
};
use fwit_plan::protocol::{
    HttpMethod, MAX_OPERATIONS, OperationKind, RequestEffect, StepState,
    find_steps_with_foreign_ids, is_reserved_name, switch_off_dependent_steps,
};
use fwit_plan::secret::is_csrf_name;

use crate::evidence::{Evidence, RequestSource};
use crate::existing_records::{FixedBody, note_fixed_bodies};
use crate::graphql;
use crate::imported_request::ImportedRequest;
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{
    MARKER_SIGN, MARKER_START, Placeholders, reference_marker, replace_in_request,
};
use crate::recorded_response::TimeSpan;
use crate::response_variables::{
    FixedValue, ResponseVariable, ValueOwner, replace_markers_by_names,
};
use crate::risk::{describe_unresolved, find_risk};
use crate::sent_ids::ForeignValues;

/// Pauses are rounded to this, ms.
const PAUSE_STEP_MS: f64 = 10.0;
/// The limit of a step's think time, ms.
const MAX_PAUSE_MS: f64 = 3_600_000.0;

pub(super) struct Step {
    pub operation: OperationSpec,
    /// The request as it was in the source.
    pub label: String,
    pub outputs: Vec<ResponseVariable>,
    /// The markers of those that may be JSON numbers.
    number_outputs: Vec<String>,
    /// The markers in its request, without their closing braces.
    pub inputs: BTreeSet<String>,
    pub span: Option<TimeSpan>,
    sleep_s: f64,
    pub retry: Option<RetrySpec>,
    pub evidence: Evidence,
}

impl Step {
    pub fn new(operation: OperationSpec, raw: &ImportedRequest) -> Step {
        let text = to_compact_string(&operation.request);
        let names =
            text.split(MARKER_START).skip(1).filter_map(|rest| rest.split_once(MARKER_SIGN));
        let label = match graphql::operation_name(&operation.request) {
            Some(name) => format!("{} ({name})", raw.label()),
            None => raw.label(),
        };
        let may_be_number = |output: &&ResponseVariable| match (&output.place, &raw.response) {
            (Some(place @ CaptureSpec::Pointer(_)), Some(response)) => {
                response.json.is_empty()
                    || response.json.iter().any(|value| {
                        value.name() == place.server_name() && value.text.parse::<f64>().is_ok()
                    })
            }
            (place, _) => matches!(place, Some(CaptureSpec::Pointer(_))),
        };
        Step {
            sleep_s: raw.sleep_s,
            retry: None,
            number_outputs: raw
                .outputs
                .iter()
                .filter(may_be_number)
                .map(|output| output.marker.clone())
                .collect(),
            inputs: names.map(|(name, _)| reference_marker(name)).collect(),
            operation,
            label,
            evidence: raw.evidence.clone(),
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

impl FlowDraft {
    /// From the first step to the end of the last, in whole seconds. 0 for commands.
    pub fn recorded_length_s(&self) -> u32 {
        let spans = Vec::from_iter(self.steps.iter().filter_map(|step| step.span));
        spans.first().zip(spans.last()).map_or(0, |(first, last)| {
            ((last.end_ms - first.start_ms).min(MAX_PAUSE_MS) / 1e3) as u32
        })
    }

    pub fn into_protocol(mut self, title: &str, notes: &mut Notes) -> ProtocolFile {
        self.inline_fixed_values_of_setup();
        self.declare_effects_of_links();
        self.keep_quotes_of_numbers();
        let names = Names::new(&self);
        let (operations, mut steps) = self.to_operations(&names);
        if steps.len() < self.steps.len() {
            notes.push(format!("Only the first {MAX_OPERATIONS} different requests were taken."));
        }
        self.list_links(&names, notes);
        for (name, template) in steps.iter().flat_map(|step| &step.set) {
            notes.push(format!("${{{name}}} is “{template}”, which is new in each pass."));
        }

        let client_setup =
            self.setup.iter().map(|step| StepSpec::from_operation(names.operation_of(step)));
        let mut file = ProtocolFile {
            client_setup: client_setup.collect(),
            ..ProtocolFile::new(title, operations)
        };
        self.switch_off_risky_steps(&file, &names, &mut steps);
        let states = StepState::list(&file, &to_specs(&steps));
        let sent = Vec::from_iter((0..steps.len()).filter(|index| states[*index].is_on()));
        for (index, step) in steps.iter_mut().enumerate() {
            let sleep_s = self.steps[index].sleep_s.min(MAX_PAUSE_MS / 1e3);
            let next = self.steps.get(index + 1);
            step.think = next
                .and_then(|next| pause_between(&self.steps[index], next))
                .or((sleep_s > 0.0).then(|| format!("{sleep_s}s")))
                .map(Into::into);
        }

        let sent =
            sent.into_iter().filter_map(|index| file.find_operation(&steps[index].operation));
        note_sent_operations(sent, notes);
        // Otherwise a user who deletes the step would add its operation to the default mix.
        for spec in &mut file.operations {
            spec.off_by_default = steps
                .iter()
                .filter(|step| step.operation == spec.name)
                .find_map(|step| step.reason.clone());
        }
        file.flows.insert(FLOW_NAME.into(), to_specs(&steps));
        switch_off_dependent_steps(&mut file);
        file
    }

    /// A GET with a verb such as `delete` may only show a form that asks for confirmation. Otherwise
    /// it becomes a write, so that cleanup can use it.
    fn declare_effects_of_links(&mut self) {
        for Step { operation, outputs, evidence, .. } in &mut self.steps {
            let is_deleting_link = operation.kind == OperationKind::Read
                && RequestEffect::of(operation) == RequestEffect::Delete;
            match evidence.may_ask_for_confirmation {
                _ if !is_deleting_link => {}
                false if outputs.is_empty() => operation.declare_effect(RequestEffect::Delete),
                // A later step sends a value of its form.
                true if !outputs.is_empty() && evidence.source == RequestSource::Recording => {
                    operation.declare_effect(RequestEffect::Read);
                }
                _ => {}
            }
        }
    }

    /// Where the source has sent a captured number in quotes, it stays a string.
    fn keep_quotes_of_numbers(&mut self) {
        let markers = BTreeSet::from_iter(
            self.setup.iter().chain(&self.steps).flat_map(|step| step.number_outputs.clone()),
        );
        for step in self.setup.iter_mut().chain(&mut self.steps) {
            let Some(body) = step.operation.request.body.as_mut().filter(|body| !body.is_string())
            else {
                continue;
            };
            let quoted =
                step.inputs.intersection(&markers).fold(to_compact_string(body), |text, marker| {
                    text.replace(&format!("\"{marker}}}\""), &format!("\"{marker}|json}}\""))
                });
            *body = parse_json(quoted.as_bytes()).unwrap_or_else(|_| body.take());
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

    fn switch_off_risky_steps(
        &self,
        file: &ProtocolFile,
        names: &Names,
        steps: &mut [FlowStepOptions],
    ) {
        let has_foreign_ids = find_steps_with_foreign_ids(file, &to_specs(steps));
        let foreign = self.list_foreign_values(names);
        for ((options, step), is_listed) in steps.iter_mut().zip(&self.steps).zip(has_foreign_ids) {
            let Some(spec) = file.find_operation(&options.operation) else { continue };
            let unresolved = step.inputs.iter().find(|marker| names.get(marker).is_none());
            let unresolved = unresolved.map(|marker| describe_unresolved(marker_name(marker)));
            options.reason = find_risk(spec, &step.evidence, &foreign)
                .or_else(|| {
                    is_listed.then(|| {
                        "changes the existing records whose IDs an earlier step has read".into()
                    })
                })
                .or(unresolved);
            options.enabled = options.reason.is_none();
        }
    }

    fn list_foreign_values(&self, names: &Names) -> ForeignValues {
        let mut foreign = ForeignValues::new();
        for (index, step) in self.setup.iter().chain(&self.steps).enumerate() {
            let is_write = index >= self.setup.len() && step.operation.kind == OperationKind::Write;
            let outputs = step.outputs.iter().filter(|output| match output.owner {
                ValueOwner::Response => !is_write,
                ValueOwner::OtherRecord => true,
                ValueOwner::ItemWith(_) => false,
            });
            foreign.extend(outputs.filter_map(|output| {
                Some((names.get(&output.marker)?.clone(), names.in_text(&step.label)))
            }));
        }
        foreign
    }

    /// Equal requests share an operation. The steps end where a protocol has no room for another.
    fn to_operations(&self, names: &Names) -> (Vec<OperationSpec>, Vec<FlowStepOptions>) {
        let mut operations = Vec::<OperationSpec>::new();
        let mut steps = Vec::new();
        let mut taken = BTreeSet::from([FLOW_NAME.to_owned()]);
        let mut unset = Vec::from_iter(&self.fixed_values);
        for step in &self.steps {
            let mut operation = names.operation_of(step);
            let request = without_referer(&operation.request);
            let same = operations.iter().find(|other| {
                without_referer(&other.request) == request
                    && other.capture == operation.capture
                    && other.expect == operation.expect
                    && other.effect == operation.effect
            });
            let known_name = same.map(|same| same.name.clone());
            if known_name.is_none() && operations.len() == MAX_OPERATIONS {
                break;
            }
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
            steps.push(FlowStepOptions {
                set: set.collect(),
                retry: step.retry.clone(),
                ..FlowStepOptions::new(name)
            });
        }
        (operations, steps)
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
            let item = match &output.owner {
                ValueOwner::ItemWith(value) => format!(" of the item with {value}}}"),
                _ => String::new(),
            };
            let user = users.first().map_or("", |label| label.as_str());
            notes.push_with_kind(
                NoteKind::AboutOperation,
                names.in_text(&format!(
                    "${{{name}}} in {user}{others} comes from {place}{item} in the response to {}.",
                    source.label
                )),
            );
        }
    }
}

fn without_referer(request: &RequestSpec) -> RequestSpec {
    let mut request = request.clone();
    request.headers.retain(|name, _| !name.eq_ignore_ascii_case("referer"));
    request
}

fn to_specs(steps: &[FlowStepOptions]) -> Vec<FlowStepSpec> {
    steps.iter().cloned().map(Into::into).collect()
}

fn marker_name(marker: &str) -> &str {
    marker.trim_start_matches(MARKER_START).trim_end_matches(MARKER_SIGN)
}

fn note_sent_operations<'a>(sent: impl Iterator<Item = &'a OperationSpec>, notes: &mut Notes) {
    let mut seen = BTreeSet::new();
    let creates = sent.filter(|spec| {
        spec.kind == OperationKind::Write
            && !spec.request.path.has_placeholder()
            && seen.insert(&spec.name)
    });
    note_fixed_bodies(creates.filter_map(|spec| FixedBody::find(&mut spec.clone())), notes);
}

fn pause_between(step: &Step, next: &Step) -> Option<String> {
    let pause_ms = (next.span?.start_ms - step.span?.end_ms).clamp(0.0, MAX_PAUSE_MS);
    Some(format!("{}ms", (pause_ms / PAUSE_STEP_MS).round() * PAUSE_STEP_MS))
}

/// Names that a protocol gives a meaning, besides the built-in placeholders.
const SPECIAL_NAMES: [&str; 4] = ["api_key", "client", "client_key", "client_secret"];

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

    /// `None` if no request uses the marker.
    fn get(&self, marker: &str) -> Option<&String> {
        self.0.get(marker)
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
        let find_by = step.outputs.iter().filter_map(|output| {
            let ValueOwner::ItemWith(value) = &output.owner else { return None };
            Some((self.0.get(&output.marker)?.clone(), self.0.get(value)?.clone()))
        });
        operation.find_by = find_by.collect();
        replace_markers_by_names(&mut operation.request, &[]);
        operation
    }

    fn in_text(&self, text: &str) -> String {
        self.0
            .iter()
            .fold(text.into(), |text, (marker, name)| text.replace(marker, &format!("${{{name}")))
    }
}

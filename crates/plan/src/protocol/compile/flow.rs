//! Compiles the flows of a protocol.

use std::collections::BTreeSet;

use fwit_quantities::units::Micros;
use serde_json::Value;

use super::ProtocolCompiler;
use crate::plan::duration::parse_duration_to_millis;
use crate::protocol::client_steps::ClientSteps;
use crate::protocol::effect::is_certain_delete;
use crate::protocol::encoding::PlaceholderEncoding;
use crate::protocol::file::{
    CaptureSpec, FailureAction, FlowStepSpec, OperationSpec, ProtocolFile, RetrySpec,
};
use crate::protocol::flow::{Flow, FlowStep, MAX_FLOW_STEPS, Retry, ThinkTime};
use crate::protocol::login_stage::{LoginStage, SessionTracker};
use crate::protocol::operation::{CleanupRule, Operation};
use crate::protocol::placeholder::{
    MAX_IDENTIFIER_CHARS, Placeholder, PlaceholderScope, RUN_PLACEHOLDER, is_identifier,
};
use crate::protocol::provenance::{CapturedId, FlowRecords, StepRecords, is_implied_pool};
use crate::protocol::record_access::RecordAccess;
use crate::protocol::request_effect::RequestEffect;
use crate::protocol::step_state::StepState;
use crate::protocol::template::TextTemplate;
use crate::protocol::template_text::mentions_new_value;

const MAX_FLOWS: usize = 100;

/// Of a think time, and of the times in `retry`.
const MAX_PAUSE_MS: f64 = 3_600_000.0;
const DEFAULT_RETRY_INTERVAL: Micros = Micros(1_000_000);

impl ProtocolCompiler {
    /// Also tells the operations what the flows imply for them.
    pub(super) fn compile_flows(
        &mut self,
        file: &ProtocolFile,
        records: &FlowRecords,
        operations: &mut [Operation],
    ) -> Vec<Flow> {
        if operations.len() != file.operations.len() {
            return Vec::new();
        }

        let steps = file.flows.values().flatten().zip(records.steps.iter().flatten());
        let changing_ids = BTreeSet::from_iter(
            steps
                .filter(|(_, records)| !records.changed_ids.is_empty())
                .map(|(step, _)| step.operation()),
        );
        for (op, (spec, operation)) in file.operations.iter().zip(&mut *operations).enumerate() {
            self.check_find_by(op, spec, file);

            operation.access = RecordAccess::new(spec, file, file.client_setup_of(None));
            operation.is_guessed_delete = operation.is_delete() && !is_certain_delete(spec);
            operation.pass_names = self.find_pass_names(spec, operation);
            operation.picks_at_random = !spec.has_named_pool() && !spec.capture.is_empty();
            // The next step can't wait for another create, so the first one is repeated at once.
            operation.create.has_supplied_values |= file.is_in_flow(&spec.name);
            if operation.cleanup == CleanupRule::UnknownKeys
                && operation.access.effect.changes_record()
                && changing_ids.contains(spec.name.as_str())
            {
                operation.cleanup = CleanupRule::CreatesNothing;
            }
            if let Some(created) = records.creates.get(&op) {
                operation.cleanup =
                    created.delete.map_or(CleanupRule::NoDeleteOperation, CleanupRule::DeleteWith);
                operation.create.read = created.read;
                operation.create.reads_before_delete.clone_from(&created.reads_before_delete);
                operation.create.id_name = Some(created.id_name.clone());
                operation.create.id_captures.clone_from(&created.identifying_names);
            }
        }
        for id in records.steps.iter().flatten().flat_map(|step| &step.changed_ids) {
            if let CapturedId::Step { op, .. } = id {
                operations[*op].provides_ids = true;
            }
        }
        if file.flows.len() > MAX_FLOWS {
            self.add_problem("flows", format!("has more than {MAX_FLOWS} flows"));
        }
        let flows = file.flows.iter().zip(&records.steps).take(MAX_FLOWS);
        flows
            .map(|((name, steps), records)| {
                let states = StepState::list(file, steps);
                self.check_flow(name, &states, operations);
                let steps = self.compile_flow_steps(file, name, &states, records, operations);
                Flow { name: name.clone(), steps }
            })
            .collect()
    }

    fn check_find_by(&mut self, op: usize, spec: &OperationSpec, file: &ProtocolFile) {
        for (capture, value) in &spec.find_by {
            let mut fixed_values =
                file.flows.values().flatten().flat_map(FlowStepSpec::fixed_values);
            let is_in_body = matches!(
                spec.capture.get(capture),
                Some(CaptureSpec::Pointer(_) | CaptureSpec::Regex(_))
            );
            let problem = if !is_in_body {
                format!("add the capture “{capture}”, with a pointer or a regex")
            } else if !fixed_values.any(|(name, text)| name == value && mentions_new_value(text)) {
                format!(
                    "“{value}” must be the name of a value in a step's “set” that has ${{uuid}} or ${{unique(10)}}"
                )
            } else {
                continue;
            };
            self.add_problem(&format!("operations.{op}.find_by.{capture}"), problem);
        }
    }

    pub(super) fn find_pass_names(
        &self,
        spec: &OperationSpec,
        operation: &Operation,
    ) -> Vec<String> {
        let of_pool = self.named_pools.captures_for(spec);
        let is_from_pass = |name: &&String| {
            *name != RUN_PLACEHOLDER
                && !self.setup_values.available().contains(name)
                && !of_pool.contains(name)
        };
        let names = operation.used_names().filter(is_from_pass).cloned();
        BTreeSet::from_iter(names.chain(spec.find_by.values().cloned())).into_iter().collect()
    }

    fn check_flow(&mut self, name: &str, states: &[StepState], operations: &[Operation]) {
        let field_path = format!("flows.{name}");
        if !is_identifier(name) || name == "all" {
            let text = format!(
                "“{name}” is not a valid name: up to {MAX_IDENTIFIER_CHARS} of a-z, 0-9 and _, a \
                 letter first, and not “all”"
            );
            self.add_problem(&field_path, text);
        } else if operations.iter().any(|operation| operation.name == name) {
            self.add_problem(&field_path, "an operation has the same name: rename one of them");
        }
        if states.is_empty() || states.len() > MAX_FLOW_STEPS {
            self.add_problem(&field_path, format!("needs 1 to {MAX_FLOW_STEPS} steps"));
        } else if !states.iter().any(StepState::is_on) {
            self.add_problem(&field_path, "all its steps are off: switch one on");
        }
    }

    /// Those that are on.
    fn compile_flow_steps(
        &mut self,
        file: &ProtocolFile,
        flow: &str,
        states: &[StepState],
        records: &[StepRecords],
        operations: &[Operation],
    ) -> Vec<FlowStep> {
        let specs = &file.flows[flow];
        let of_other_clients = file.values_of_other_clients(Some(flow));
        let mut supplied = BTreeSet::new();
        let mut steps = Vec::new();
        for (index, (spec, records)) in specs.iter().zip(records).enumerate().take(MAX_FLOW_STEPS) {
            let field_path = format!("flows.{flow}.{index}");
            let Some(op) =
                operations.iter().position(|operation| operation.name == spec.operation())
            else {
                let names =
                    Vec::from_iter(operations.iter().map(|operation| operation.name.as_str()));
                let text = format!(
                    "“{}” is not an operation; there are: {}",
                    spec.operation(),
                    names.join(", ")
                );
                self.add_problem(&field_path, text);
                continue;
            };
            if !states[index].is_on() {
                continue;
            }
            let operation = &operations[op];
            supplied.extend(spec.fixed_values().map(|(name, _)| name));
            self.check_step_inputs(&field_path, operation, &supplied, records);
            let is_missing =
                |name: &&String| of_other_clients.contains(name) && !supplied.contains(name);
            if let Some(name) = operation.used_names().find(is_missing) {
                let text = format!(
                    "“{}” needs ${{{name}}}, which only the “client_setup” of other clients captures",
                    operation.name
                );
                self.add_problem(&field_path, text);
            }
            supplied.extend(operation.captures.keys());
            let options = spec.to_options();
            steps.push(FlowStep {
                op,
                think: options.think.as_ref().and_then(|think| {
                    self.ok_or_report(&format!("{field_path}.think"), parse_think_time(think))
                }),
                retry: options.retry.as_ref().and_then(|retry| {
                    self.ok_or_report(&format!("{field_path}.retry"), parse_retry(retry, operation))
                }),
                continues_on_failure: options.on_failure == Some(FailureAction::Continue),
                suppliers: list_suppliers(&steps, spec, operations, op, records),
                records: records.clone(),
                login_stage: LoginStage::default(),
                fixed_values: self.compile_fixed_values(&field_path, spec),
            });
        }
        steps
    }

    /// `supplied` are the names of the values that the pass has at this step.
    fn check_step_inputs(
        &mut self,
        field_path: &str,
        operation: &Operation,
        supplied: &BTreeSet<&String>,
        records: &StepRecords,
    ) {
        let name = &operation.name;
        if let Some(missing) = operation.pass_names.iter().find(|name| !supplied.contains(name)) {
            let text =
                format!("“{name}” needs ${{{missing}}}, which no earlier step captures or sets");
            self.add_problem(field_path, text);
        } else if self.needs_item_of_own_pool(operation) && records.item_of.is_none() {
            let text = format!("“{name}” needs a key of its pool, which no earlier step supplies");
            self.add_problem(field_path, text);
        }
    }

    fn needs_item_of_own_pool(&self, operation: &Operation) -> bool {
        let pool = operation.named_pool().and_then(|pool| self.named_pools.get(pool));
        !operation.fills_pool && pool.is_some_and(|pool| !is_implied_pool(&pool.name))
    }

    fn compile_fixed_values(
        &mut self,
        field_path: &str,
        spec: &FlowStepSpec,
    ) -> Vec<(String, TextTemplate)> {
        let names =
            self.setup_values.available().iter().cloned().chain([RUN_PLACEHOLDER.into()]).collect();
        let scope = PlaceholderScope { is_dynamic: true, has_repetitions: false, names };
        let compile = |text: &str| {
            let template = TextTemplate::parse_in_scope(text, PlaceholderEncoding::Raw, &scope)?;
            let is_generated = |(found, _): &(&Placeholder, _)| {
                matches!(found, Placeholder::Generated(_) | Placeholder::Named(_))
            };
            match template.placeholders().iter().all(is_generated) {
                true => Ok(template),
                false => Err("takes only text and generated values. A pass keeps its rows of data files anyway".to_owned()),
            }
        };
        let mut compiled = Vec::new();
        for (name, text) in spec.fixed_values() {
            let field_path = format!("{field_path}.set.{name}");
            self.check_value_name(&field_path, name);
            compiled.extend(
                self.ok_or_report(&field_path, compile(text))
                    .map(|template| (name.clone(), template)),
            );
        }
        compiled
    }
}

/// The latest of the `earlier` steps that captures or sets each value that a step needs, and those
/// whose records it addresses.
fn list_suppliers(
    earlier: &[FlowStep],
    spec: &FlowStepSpec,
    operations: &[Operation],
    op: usize,
    records: &StepRecords,
) -> Vec<usize> {
    let needed = operations[op].used_names();
    let needed = needed.filter(|name| spec.fixed_values().all(|(own, _)| own != *name));
    let of_values = needed.filter_map(|name| {
        let supplies =
            |it: &FlowStep| it.sets(name) || operations[it.op].captures.contains_key(name);
        earlier.iter().rposition(supplies)
    });
    let of_records =
        records.providers().filter_map(|op| earlier.iter().rposition(|it| it.op == op));
    BTreeSet::from_iter(of_values.chain(of_records)).into_iter().collect()
}

pub(super) fn assign_login_stages(
    file: &ProtocolFile,
    client_steps: &ClientSteps,
    operations: &mut [Operation],
    flows: &mut [Flow],
) {
    let session_of = |flow: Option<&str>| {
        SessionTracker::after_client_setup(file, flow, client_steps.steps_before_login)
    };
    let session = session_of(None);
    for (operation, spec) in operations.iter_mut().zip(&file.operations) {
        operation.login_stage = session.clone().follow(&[spec])[0];
    }
    for Flow { name, steps } in flows {
        let specs = Vec::from_iter(steps.iter().map(|step| &file.operations[step.op]));
        for (step, stage) in steps.iter_mut().zip(session_of(Some(name)).follow(&specs)) {
            step.login_stage = stage;
        }
    }
}

fn parse_pause(text: &str) -> Option<Micros> {
    let ms =
        parse_duration_to_millis(text.trim()).filter(|ms| (0.0..=MAX_PAUSE_MS).contains(ms))?;
    Some(Micros::from_secs(ms / 1e3))
}

fn parse_retry(spec: &RetrySpec, operation: &Operation) -> Result<Retry, String> {
    if operation.access.effect != RequestEffect::Read {
        return Err("is only for reads, because a repeated write may take effect twice. If this \
                    request changes nothing, add “effect: read”"
            .into());
    }
    if operation.expectation.is_none() {
        return Err("needs an “expect” to wait for, such as {pointer: /state, is: done}".into());
    }
    let parse = |name: &str, value: &Value| {
        value.as_str().and_then(parse_pause).filter(|time| *time > Micros::ZERO).ok_or_else(|| {
            format!("“{name}” needs a duration above 0 and up to an hour, such as 500ms or 30s")
        })
    };
    let timeout = parse("for", &spec.deadline)?;
    let interval = spec.every.as_ref().map(|every| parse("every", every)).transpose()?;
    if interval.is_some_and(|interval| interval > timeout) {
        return Err("“every” is longer than “for”: swap them, or shorten “every”".into());
    }
    Ok(Retry { interval: interval.unwrap_or(DEFAULT_RETRY_INTERVAL), timeout })
}

fn parse_think_time(think: &Value) -> Result<ThinkTime, String> {
    let text = think.as_str().map_or_else(|| think.to_string(), String::from);
    let (min, max) = text.split_once("..").unwrap_or((&text, &text));
    match (parse_pause(min), parse_pause(max)) {
        (Some(min), Some(max)) if min <= max => Ok(ThinkTime { min, jitter: max.since(min) }),
        _ => Err("write a duration of up to an hour with its unit, such as 500ms or 2s, \
                  or an ascending range such as 1s..3s"
            .into()),
    }
}

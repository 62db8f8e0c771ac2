//! The requests of a plan's own protocol, and the edits of its long form. What the rows can't show is
//! kept.

use std::collections::{BTreeMap, BTreeSet};

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::edit::{
    FLOW_NAME, set_login, take_key_from_response, unique_operation_name, update_key_selection,
};
use fwit_plan::protocol::file::{
    CaptureSpec, ExpectationList, FlowStepOptions, FlowStepSpec, KeySelectionSpec, OperationSpec,
    ProtocolFile, RequestSpec, StepSpec,
};
use fwit_plan::protocol::{HttpMethod, OperationKind, StepState, switch_steps};
use serde_json::Value;

use crate::named_values::{check_value_name, list_value_names, name_for_capture, rename_value};
use crate::request_text::{
    RequestField, parse_capture, parse_pause, repeated_header, set_expected_status,
    set_expected_text,
};
use crate::row_id::{RequestRole, RowId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowEdit {
    Request(RequestField, String),
    Name(String),
    IsRead(bool),
    Weight(String),
    Switch(bool),
    Pause(String),
    ExpectedStatus(String),
    ExpectedText(String),
    /// Where the response has the token of a login, or the ID of an item.
    KeyPlace(String),
    /// A click on a field of the trial's response.
    Pick(ResponseField),
    AddCapture(CaptureSpec),
    RenameCapture {
        from: String,
        to: String,
    },
    RemoveCapture(String),
    Role(RequestRole),
    /// To this index in its flow.
    Move(usize),
    /// To the end of the flow with this index.
    MoveToFlow(usize),
    Remove,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestList {
    pub(crate) file: ProtocolFile,
    /// By the name of an operation or a flow. A missing one is 0.
    pub(crate) weights: BTreeMap<String, u32>,
    /// The flows that take no weight above 1.
    flows_with_own_load: BTreeSet<String>,
    /// The old and the new name of each renamed operation, which the draft's thresholds follow.
    renamed: Vec<[String; 2]>,
}

impl RequestList {
    pub fn from_draft(draft: &PlanDraft) -> Option<RequestList> {
        Some(RequestList {
            file: draft.protocol_file()?.clone(),
            weights: draft.file().weights().into_iter().collect(),
            flows_with_own_load: draft.file().load.flows.keys().cloned().collect(),
            renamed: Vec::new(),
        })
    }

    /// Unless the list is unchanged, the draft is in the long form afterwards.
    pub(crate) fn write_to(&self, draft: &mut PlanDraft) -> Result<(), String> {
        if RequestList::from_draft(draft).as_ref() == Some(self) {
            return Ok(());
        }
        let defaults = self.file.default_mix();
        let mix =
            Vec::from_iter(defaults.iter().map(|(name, _)| (name.clone(), self.weight_of(name))));
        draft.edit(|document| {
            document.set_protocol_file(&self.file)?;
            for flow in
                self.flows_with_own_load.iter().filter(|it| !self.file.flows.contains_key(*it))
            {
                document.remove(&format!("load.flows.{flow}"));
            }
            document
                .set("mix", if mix == defaults { Value::Null } else { mix.into_iter().collect() })
        })?;
        rename_in_thresholds(draft, &self.renamed);
        Ok(())
    }

    pub fn weight_of(&self, name: &str) -> u32 {
        self.weights.get(name).copied().unwrap_or_default()
    }

    pub(crate) fn has_weight(&self, name: &str) -> bool {
        self.weight_of(name) > 0
    }

    pub(crate) fn set_sent(&mut self, name: &str, is_sent: bool) {
        self.weights.insert(name.into(), is_sent.into());
    }

    pub fn flow_names(&self) -> Vec<String> {
        self.file.flows.keys().cloned().collect()
    }

    /// The index of the flow for a new step: that of the row `beside`, or else the last one.
    pub(crate) fn flow_for_new_step(&self, beside: Option<RowId>) -> Option<usize> {
        match beside {
            Some(RowId::Step { flow, .. }) => Some(flow),
            _ => self.flow_names().iter().rposition(|name| self.has_weight(name)),
        }
    }

    /// The flow that pasted steps are added to. `None` if the requests have no order.
    pub(crate) fn last_sent_flow(&self) -> Option<String> {
        self.file.flows.keys().rfind(|name| self.has_weight(name)).cloned()
    }

    pub fn is_in_order(&self) -> bool {
        self.last_sent_flow().is_some()
    }

    /// Without an order, a flow only passes its weight to its steps, so that they, their pauses and
    /// that weight can return.
    pub(crate) fn set_in_order(&mut self, is_in_order: bool) {
        if is_in_order {
            return self.put_in_order();
        }
        for (flow, steps) in self.file.flows.clone() {
            let states = steps.iter().zip(StepState::list(&self.file, &steps));
            let sent = states.filter(|(_, state)| state.is_on()).map(|(step, _)| step.operation());
            let weight = self.weight_of(&flow);
            for operation in BTreeSet::from_iter(sent) {
                *self.weights.entry(operation.into()).or_default() += weight;
            }
            self.set_sent(&flow, false);
        }
    }

    fn put_in_order(&mut self) {
        let flow = self.file.flows.keys().next().cloned().unwrap_or(FLOW_NAME.into());
        for spec in self.file.operations.clone() {
            if !self.file.is_in_flow(&spec.name) {
                let step = FlowStepOptions {
                    reason: spec.off_by_default,
                    ..FlowStepOptions::new(spec.name)
                };
                self.file.flows.entry(flow.clone()).or_default().push(step.into());
            }
        }
        self.file.flows.entry(flow).or_default();
        let flows = self.flow_names().into_iter();
        let weights =
            BTreeMap::from_iter(flows.map(|name| (name.clone(), self.weight_in_order(&name))));
        for (_, steps) in self.file.flows.iter_mut().filter(|(name, _)| weights[*name] > 0) {
            for step in steps {
                step.edit_options(|it| it.enabled = self.weights.get(&it.operation) > Some(&0));
            }
        }
        self.weights = weights;
    }

    /// Among several flows, the lowest weight of its sent steps. A step that another flow shares has
    /// the weights of both, and counts only if the flow has no other.
    fn weight_in_order(&self, flow: &str) -> u32 {
        let flows = &self.file.flows;
        let has =
            |steps: &[FlowStepSpec], name: &str| steps.iter().any(|it| it.operation() == name);
        let is_own = |name: &&str| flows.values().filter(|steps| has(steps, name)).count() == 1;
        let names = Vec::from_iter(flows[flow].iter().map(FlowStepSpec::operation));
        let has_own = names.iter().any(is_own);
        let weights = names
            .into_iter()
            .filter(|name| !has_own || is_own(name))
            .map(|name| self.weight_of(name));
        match weights.filter(|weight| *weight > 0).min() {
            _ if flows.len() == 1 => 1,
            Some(_) if self.flows_with_own_load.contains(flow) => 1,
            lowest => lowest.unwrap_or_default(),
        }
    }

    /// Whether it has an operation with this name, which lacks `always_creates`.
    pub fn has_unproven_create(&self, name: &str) -> bool {
        self.file.find_operation(name).is_some_and(|spec| !spec.always_creates)
    }

    pub(crate) fn set_always_creates(&mut self, name: &str) {
        for spec in self.file.operations.iter_mut().filter(|spec| spec.name == name) {
            spec.always_creates = true;
        }
    }

    /// Adds `GET /`, and returns its row.
    pub(crate) fn add_row(&mut self, flow: Option<usize>) -> RowId {
        self.add_operation(&StepSpec::new(RequestSpec::new(HttpMethod::Get, "/")), flow)
    }

    pub(crate) fn names(&self) -> BTreeSet<String> {
        self.file.default_mix().into_iter().map(|(name, _)| name).collect()
    }

    fn add_operation(&mut self, step: &StepSpec, flow: Option<usize>) -> RowId {
        let name = unique_operation_name("", &step.request, &mut self.names());
        let index = self.file.operations.len();
        self.file.operations.push(OperationSpec { name: name.clone(), ..step.to_operation() });
        update_key_selection(&mut self.file, index);
        self.set_sent(&name, flow.is_none());
        let Some((flow, steps)) =
            self.file.flows.values_mut().enumerate().find(|(at, _)| Some(*at) == flow)
        else {
            return RowId::Request(RequestRole::Operation, index);
        };
        steps.push(FlowStepSpec::Name(name));
        RowId::Step { flow, index: steps.len() - 1 }
    }

    /// The edit as it is applied to either form.
    ///
    /// # Errors
    /// A new name is invalid or in use, a header is there twice, or a weight is no number. The
    /// message is a sentence.
    pub(crate) fn check_edit(&self, row: RowId, edit: RowEdit) -> Result<RowEdit, String> {
        match edit {
            RowEdit::RenameCapture { from, to } => {
                check_value_name(&self.file, to.trim())?;
                Ok(RowEdit::RenameCapture { from, to: to.trim().into() })
            }
            RowEdit::Name(name) if self.names().contains(name.trim()) => {
                Err(format!("The name “{}” is in use: choose another.", name.trim()))
            }
            RowEdit::Request(RequestField::Headers, ref text)
                if let Some(name) = repeated_header(text) =>
            {
                Err(format!(
                    "“{name}” is there twice: put its values in one line, with a comma between them."
                ))
            }
            RowEdit::Weight(text) if text.trim().parse::<u32>().is_err() => {
                Err("The weight is a whole number from 0 up.".into())
            }
            RowEdit::Request(RequestField::Path, text) if row.has_named_captures() => {
                Ok(RowEdit::Request(RequestField::Path, self.with_captured_values(row, text)))
            }
            edit => Ok(edit),
        }
    }

    pub(crate) fn edit_row(&mut self, row: RowId, edit: RowEdit) {
        match edit {
            RowEdit::RenameCapture { from, to } => drop(rename_value(&mut self.file, &from, &to)),
            RowEdit::MoveToFlow(to) => drop(self.move_to_flow(row, to)),
            RowEdit::Pause(text) => self.edit_flow(row, &|steps, index| {
                steps[index].edit_options(|options| options.think = parse_pause(&text));
            }),
            RowEdit::Move(to) => self.edit_flow(row, &|steps, index| {
                let step = steps.remove(index);
                steps.insert(to.min(steps.len()), step);
            }),
            edit => {
                self.separate_step(row);
                self.edit_request(row, edit);
            }
        }
    }

    fn move_to_flow(&mut self, row: RowId, to: usize) -> Option<()> {
        let RowId::Step { flow, index } = row else { return None };
        let step = self.file.flows.values().nth(flow)?.get(index)?.clone();
        self.file.flows.values_mut().nth(to)?.push(step);
        self.edit_flow(row, &|steps, index| drop(steps.remove(index)));
        self.remove_empty_flows();
        Some(())
    }

    /// An empty list keeps its order for the next step.
    fn remove_empty_flows(&mut self) {
        let ProtocolFile { operations, flows, client_setup, .. } = &mut self.file;
        flows.retain(|_, steps| operations.is_empty() || !steps.is_empty());
        client_setup.retain(|it| it.flow.as_ref().is_none_or(|flow| flows.contains_key(flow)));
    }

    /// In a typed path, `{id}` is the value `${id}` if a request captures that. A row that has a key
    /// already shows it in this way, and keeps it.
    fn with_captured_values(&self, row: RowId, mut path: String) -> String {
        let has_key = row.request(&self.file).is_some_and(|it| it.path.contains("${key}"));
        for name in list_value_names(&self.file).iter().filter(|name| !has_key || *name != "id") {
            let placeholder = format!("${{{name}}}");
            path = path
                .replace(&placeholder, &placeholder[1..])
                .replace(&placeholder[1..], &placeholder);
        }
        path
    }

    fn edit_flow(&mut self, row: RowId, edit: &dyn Fn(&mut Vec<FlowStepSpec>, usize)) {
        if let RowId::Step { flow, index } = row
            && let Some(steps) = self.file.flows.values_mut().nth(flow)
            && index < steps.len()
        {
            edit(steps, index);
        }
    }

    /// Gives a step its own operation, so that an edit changes no other row.
    fn separate_step(&mut self, row: RowId) {
        let (RowId::Step { .. }, Some((_, index))) = (row, row.locate(&self.file)) else { return };
        let mut copy = self.file.operations[index].clone();
        let uses = self.file.flows.values().flatten().filter(|step| step.operation() == copy.name);
        if uses.count() == 1 && !self.has_weight(&copy.name) {
            return;
        }
        copy.name = unique_operation_name(&copy.name, &copy.request, &mut self.names());
        self.edit_flow(row, &|steps, index| steps[index].operation_mut().clone_from(&copy.name));
        self.file.operations.push(copy);
    }

    /// `None` if the row has no such field.
    fn edit_request(&mut self, row: RowId, edit: RowEdit) -> Option<()> {
        let (role, index) = row.locate(&self.file)?;
        let operation = self
            .file
            .operations
            .get(index)
            .filter(|_| role == RequestRole::Operation)
            .map(|spec| spec.name.clone());
        match edit {
            RowEdit::Request(field, text) if operation.is_some() => {
                self.edit_operation_request(index, field, &text);
            }
            RowEdit::Request(field, text) if role == RequestRole::Login => {
                field.write(&mut self.file.login.as_mut()?.request, &text);
            }
            RowEdit::Request(field, text) => field.write(self.parts_mut(row)?.request, &text),
            RowEdit::Name(name) => self.rename_operation(&operation?, name.trim()),
            RowEdit::IsRead(is_read) => {
                set_kind(operation.and(self.file.operations.get_mut(index))?, is_read);
                update_key_selection(&mut self.file, index);
            }
            RowEdit::Weight(text) => {
                self.weights.insert(operation?, text.trim().parse().ok()?);
            }
            RowEdit::Switch(is_on) if matches!(row, RowId::Step { .. }) => {
                switch_steps(&mut self.file, &operation?, is_on);
            }
            RowEdit::Switch(is_on) => self.set_sent(&operation?, is_on),
            RowEdit::ExpectedStatus(text) => {
                set_expected_status(self.parts_mut(row)?.expect, &text);
            }
            RowEdit::ExpectedText(text) => set_expected_text(self.parts_mut(row)?.expect, &text),
            RowEdit::KeyPlace(text) => set_key_place(&mut self.file, (role, index), text.trim()),
            RowEdit::Pick(field) if row.has_named_captures() => {
                self.add_capture(row, field.place)?;
            }
            RowEdit::Pick(field) if role == RequestRole::Login => {
                self.file.login.as_mut()?.token = Some(field.place);
            }
            RowEdit::Pick(field) if field.is_secret => self.make_login(row, field.place)?,
            RowEdit::Pick(field) => {
                take_key_from_response(&mut self.file, operation.and(Some(index))?, field.place);
            }
            RowEdit::AddCapture(place) => self.add_capture(row, place)?,
            RowEdit::RemoveCapture(name) => {
                self.parts_mut(row)?.capture.remove(&name);
                operation.and(self.file.operations.get_mut(index))?.find_by.remove(&name);
            }
            RowEdit::Role(new_role) if new_role != role => self.change_role(row, new_role)?,
            RowEdit::Remove => drop(self.remove_request(row)),
            RowEdit::Role(_)
            | RowEdit::Pause(_)
            | RowEdit::Move(_)
            | RowEdit::MoveToFlow(_)
            | RowEdit::RenameCapture { .. } => {}
        }
        Some(())
    }

    /// `None` for the login.
    fn parts_mut(&mut self, row: RowId) -> Option<RequestParts<'_>> {
        let (role, index) = row.locate(&self.file)?;
        if role == RequestRole::Operation {
            let OperationSpec { request, expect, capture, .. } =
                self.file.operations.get_mut(index)?;
            return Some(RequestParts { request, expect, capture });
        }
        let StepSpec { request, expect, capture, .. } =
            role.steps_mut(&mut self.file)?.get_mut(index)?;
        Some(RequestParts { request, expect, capture })
    }

    fn add_capture(&mut self, row: RowId, place: CaptureSpec) -> Option<()> {
        let request = self.parts_mut(row)?.request.clone();
        let name = name_for_capture(&self.file, &request, &place);
        self.parts_mut(row)?.capture.insert(name, place);
        Some(())
    }

    fn remove_request(&mut self, row: RowId) -> Option<StepSpec> {
        let (role, index) = row.locate(&self.file)?;
        if role == RequestRole::Login {
            return Some(StepSpec::new(self.file.login.take()?.request));
        }
        if let Some(steps) = role.steps_mut(&mut self.file) {
            return (index < steps.len()).then(|| steps.remove(index));
        }
        let OperationSpec { name, pool, request, expect, capture, response_rules, .. } =
            self.file.operations.get(index)?.clone();
        self.file.operations.remove(index);
        self.weights.remove(&name);
        for steps in self.file.flows.values_mut() {
            steps.retain(|step| step.operation() != name);
        }
        self.remove_empty_flows();
        for spec in &mut self.file.operations {
            spec.deleted_by.take_if(|delete| *delete == name);
        }
        release_unfilled_pool(&mut self.file, &pool);
        Some(StepSpec { expect, capture, response_rules, ..StepSpec::new(request) })
    }

    fn change_role(&mut self, row: RowId, role: RequestRole) -> Option<()> {
        if role == RequestRole::Login {
            return self.make_login(row, default_token_place());
        }
        let step = self.remove_request(row)?;
        if let Some(steps) = role.steps_mut(&mut self.file) {
            // The requests of a flow's own clients stay together.
            steps.insert(
                steps.iter().rposition(|it| it.flow.is_none()).map_or(0, |last| last + 1),
                step,
            );
        } else {
            self.add_operation(&step, self.flow_for_new_step(None));
        }
        Some(())
    }

    fn make_login(&mut self, row: RowId, token: CaptureSpec) -> Option<()> {
        let request = self.remove_request(row)?.request;
        set_login(&mut self.file, request, token);
        Some(())
    }

    pub(crate) fn rename_operation(&mut self, old: &str, new: &str) {
        let in_operations = self
            .file
            .operations
            .iter_mut()
            .flat_map(|spec| spec.deleted_by.iter_mut().chain([&mut spec.name]));
        let in_flows = self.file.flows.values_mut().flatten().map(FlowStepSpec::operation_mut);
        for name in in_operations.chain(in_flows).filter(|name| *name == old) {
            *name = new.into();
        }
        self.renamed.push([old.into(), new.into()]);
        let weight = self.weights.remove(old);
        self.weights.extend(weight.map(|weight| (new.into(), weight)));
    }

    /// Also updates the operation's kind, its key, and its name unless the user has chosen that.
    fn edit_operation_request(&mut self, index: usize, field: RequestField, text: &str) {
        let mut names = self.names();
        let spec = &mut self.file.operations[index];
        let before = spec.request.clone();
        field.write(&mut spec.request, text);
        let (name, request) = (spec.name.clone(), spec.request.clone());
        let reads = request.is_read();
        if reads != before.is_read() && spec.kind != OperationKind::Publish {
            set_kind(spec, reads);
        }
        let is_other_endpoint = request.label() != before.label();
        if is_other_endpoint
            && name.starts_with(&unique_operation_name("", &before, &mut BTreeSet::new()))
        {
            names.remove(&name);
            self.rename_operation(&name, &unique_operation_name("", &request, &mut names));
        }
        if is_other_endpoint || request.mentions_key() != before.mentions_key() {
            update_key_selection(&mut self.file, index);
        }
    }
}

/// Until the user chooses another one.
pub(crate) fn default_token_place() -> CaptureSpec {
    CaptureSpec::Pointer("/token".into())
}

/// `renamed` has old and new names. A threshold begins with its operation, or with `abort:` and then
/// that.
pub(crate) fn rename_in_thresholds(draft: &mut PlanDraft, renamed: &[[String; 2]]) {
    let rename = |line: &String| {
        let condition = line.split_once(':').map_or(&**line, |(_, rest)| rest).trim_start();
        let found = renamed.iter().find_map(|[old, new]| {
            let rest = condition.strip_prefix(old).filter(|rest| rest.starts_with('.'))?;
            Some(format!("{}{new}{rest}", &line[..line.len() - condition.len()]))
        });
        found.unwrap_or_else(|| line.clone())
    };
    let lines = Vec::from_iter(draft.file().thresholds.iter().map(rename));
    if lines != draft.file().thresholds {
        draft.set("thresholds", lines);
    }
}

/// What operations, setups and teardowns have in common.
struct RequestParts<'a> {
    request: &'a mut RequestSpec,
    expect: &'a mut ExpectationList,
    capture: &'a mut BTreeMap<String, CaptureSpec>,
}

/// Gives the operations of a pool generated keys, if nothing fills it any more.
fn release_unfilled_pool(file: &mut ProtocolFile, pool: &str) {
    for index in 0..file.operations.len() {
        if file.operations[index].has_named_pool() && file.operations[index].pool == pool {
            update_key_selection(file, index);
        }
    }
}

fn set_key_place(file: &mut ProtocolFile, (role, index): (RequestRole, usize), text: &str) {
    let place = parse_capture(text);
    match (role, &mut file.login, file.operations.get_mut(index)) {
        (RequestRole::Login, Some(login), _) => login.token = Some(place),
        (RequestRole::Operation, _, Some(spec)) if text.is_empty() => {
            let Some(_) = spec.key_from.take() else { return };
            spec.key = KeySelectionSpec::Any;
            spec.capture = Default::default();
            let pool = spec.pool.clone();
            release_unfilled_pool(file, &pool);
        }
        (RequestRole::Operation, ..) => take_key_from_response(file, index, place),
        _ => {}
    }
}

fn set_kind(spec: &mut OperationSpec, is_read: bool) {
    spec.kind = if is_read { OperationKind::Read } else { OperationKind::Write };
    if spec.key_from.is_some() {
        spec.key = if is_read { KeySelectionSpec::Any } else { KeySelectionSpec::Fresh };
    }
}

#[cfg(test)]
mod tests;

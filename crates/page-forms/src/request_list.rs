//! Edits the requests of a custom protocol. The draft's JSON stays the only state: each edit parses
//! it, changes one part and writes it again, so what the rows can't show is kept.

use std::collections::{BTreeMap, BTreeSet};

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_plan::json::{parse_object, to_pretty_string};
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::edit::{
    FLOW_NAME, set_login, take_key_from_response, unique_operation_name, update_key_selection,
};
use fwit_plan::protocol::file::{
    CaptureSpec, ExpectationList, ExpectationSpec, FlowStepOptions, FlowStepSpec, KeySelectionSpec,
    OperationSpec, ProtocolFile, RequestSpec, StepSpec,
};
use fwit_plan::protocol::{HttpMethod, OperationKind, StepState, switch_steps};

use crate::named_values::{list_value_names, name_for_capture, rename_value};
use crate::request_text::{
    RequestField, parse_capture, parse_pause, parse_status, repeated_header,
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
    Remove,
}

/// The draft's protocol; `None` if its JSON is invalid.
pub fn parse_draft_protocol(draft: &PlanDraft) -> Option<ProtocolFile> {
    parse_object(draft.custom.as_bytes()).ok()
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestList {
    pub(crate) file: ProtocolFile,
    /// As typed, by the name of an operation or a flow. A missing one is 0.
    pub(crate) weights: BTreeMap<String, String>,
    /// The old and the new name of each renamed operation, which the draft's thresholds follow.
    renamed: Vec<[String; 2]>,
}

impl RequestList {
    pub fn from_draft(draft: &PlanDraft) -> Option<RequestList> {
        Some(RequestList {
            file: parse_draft_protocol(draft)?,
            weights: draft.mix.iter().cloned().collect(),
            renamed: Vec::new(),
        })
    }

    pub(crate) fn with_default_weights(file: ProtocolFile) -> RequestList {
        let weights =
            file.default_mix().into_iter().map(|(name, weight)| (name, weight.to_string()));
        RequestList { weights: weights.collect(), file, renamed: Vec::new() }
    }

    pub fn write_to(&self, draft: &mut PlanDraft) {
        draft.custom = to_pretty_string(&self.file);
        draft.mix = self
            .file
            .default_mix()
            .into_iter()
            .map(|(name, _)| (name.clone(), self.weight_of(&name).into()))
            .collect();
        draft.adapt_to_new_protocol();
        for [old, new] in &self.renamed {
            let lines =
                draft.thresholds.split('\n').map(|line| rename_in_threshold(line, old, new));
            draft.thresholds = Vec::from_iter(lines).join("\n");
        }
    }

    pub fn weight_of(&self, name: &str) -> &str {
        self.weights.get(name).map_or("0", String::as_str)
    }

    /// A weight that is empty or half typed does not switch anything off.
    pub(crate) fn has_weight(&self, name: &str) -> bool {
        self.weight_of(name).trim() != "0"
    }

    pub(crate) fn set_sent(&mut self, name: &str, is_sent: bool) {
        self.weights.insert(name.into(), u8::from(is_sent).to_string());
    }

    /// The flow that new steps are added to. `None` if the requests have no order.
    pub(crate) fn last_sent_flow(&self) -> Option<String> {
        self.file.flows.keys().rfind(|name| self.has_weight(name)).cloned()
    }

    pub fn is_in_order(&self) -> bool {
        self.last_sent_flow().is_some()
    }

    /// Without an order, a flow only loses its weight, so that its steps and pauses can return.
    pub fn set_in_order(&mut self, is_in_order: bool) {
        if is_in_order {
            return self.put_in_order();
        }
        for (flow, steps) in self.file.flows.clone() {
            for (step, state) in steps.iter().zip(StepState::list(&self.file, &steps)) {
                if state.is_on() && self.has_weight(&flow) {
                    self.set_sent(step.operation(), true);
                }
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
        let mut flows = std::mem::take(&mut self.file.flows);
        flows.entry(flow).or_default();
        for step in flows.values_mut().flatten() {
            step.edit_options(|options| options.enabled = self.has_weight(&options.operation));
        }
        self.weights = flows.keys().map(|name| (name.clone(), "1".into())).collect();
        self.file.flows = flows;
    }

    /// Whether it has an operation with this name, which lacks `always_creates`.
    pub fn has_unproven_create(&self, name: &str) -> bool {
        self.file.find_operation(name).is_some_and(|spec| !spec.always_creates)
    }

    pub fn set_always_creates(&mut self, name: &str) {
        for spec in self.file.operations.iter_mut().filter(|spec| spec.name == name) {
            spec.always_creates = true;
        }
    }

    /// Adds `GET /`, and returns its row.
    pub fn add_row(&mut self) -> RowId {
        self.add_operation(&StepSpec::new(RequestSpec::new(HttpMethod::Get, "/")))
    }

    pub(crate) fn names(&self) -> BTreeSet<String> {
        self.file.default_mix().into_iter().map(|(name, _)| name).collect()
    }

    fn add_operation(&mut self, step: &StepSpec) -> RowId {
        let name = unique_operation_name("", &step.request, &mut self.names());
        let index = self.file.operations.len();
        self.file.operations.push(OperationSpec { name: name.clone(), ..step.to_operation() });
        update_key_selection(&mut self.file, index);
        let last = self.last_sent_flow();
        self.set_sent(&name, last.is_none());
        let Some((flow, (_, steps))) = self
            .file
            .flows
            .iter_mut()
            .enumerate()
            .find(|(_, (name, _))| Some(*name) == last.as_ref())
        else {
            return RowId::Request(RequestRole::Operation, index);
        };
        steps.push(FlowStepSpec::Name(name));
        RowId::Step { flow, index: steps.len() - 1 }
    }

    /// # Errors
    /// A new name is invalid or in use, or a header is there twice. The message is a sentence.
    pub fn edit_row(&mut self, row: RowId, edit: RowEdit) -> Result<(), String> {
        match edit {
            RowEdit::RenameCapture { from, to } => {
                return rename_value(&mut self.file, &from, to.trim());
            }
            RowEdit::Name(name) if self.names().contains(name.trim()) => {
                return Err(format!("The name “{}” is in use: choose another.", name.trim()));
            }
            RowEdit::Request(RequestField::Headers, ref text)
                if repeated_header(text).is_some() =>
            {
                let name = repeated_header(text).unwrap_or_default();
                return Err(format!(
                    "“{name}” is there twice: put its values in one line, with a comma between them."
                ));
            }
            RowEdit::Request(RequestField::Path, text) if row.has_named_captures() => {
                let path = self.with_captured_values(row, text);
                self.separate_step(row);
                self.edit_request(row, RowEdit::Request(RequestField::Path, path));
            }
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
        Ok(())
    }

    /// In a typed path, `{id}` is the value `${id}` if a request captures that. A row that has a key
    /// already shows it in this way, and keeps it.
    fn with_captured_values(&mut self, row: RowId, mut path: String) -> String {
        let has_key =
            self.parts_mut(row).is_some_and(|parts| parts.request.path.contains("${key}"));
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
            RowEdit::Weight(text) => drop(self.weights.insert(operation?, text)),
            RowEdit::Switch(is_on) if matches!(row, RowId::Step { .. }) => {
                switch_steps(&mut self.file, &operation?, is_on);
            }
            RowEdit::Switch(is_on) => self.set_sent(&operation?, is_on),
            RowEdit::ExpectedStatus(text) => {
                self.parts_mut(row)?.edit_expectation(
                    |it| it.status.is_some(),
                    |expect| expect.status = parse_status(&text),
                );
            }
            RowEdit::ExpectedText(text) => self.parts_mut(row)?.edit_expectation(
                |it| it.condition.contains.is_some(),
                |expect| {
                    expect.condition.contains = Some(text).filter(|text| !text.is_empty());
                },
            ),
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
        // An empty list keeps its order for the next step.
        let is_empty = self.file.operations.is_empty();
        self.file.flows.retain(|_, steps| {
            steps.retain(|step| step.operation() != name);
            is_empty || !steps.is_empty()
        });
        let flows = &self.file.flows;
        self.file
            .client_setup
            .retain(|it| it.flow.as_ref().is_none_or(|flow| flows.contains_key(flow)));
        for spec in &mut self.file.operations {
            spec.deleted_by.take_if(|delete| *delete == name);
        }
        release_unfilled_pool(&mut self.file, &pool);
        Some(StepSpec { expect, capture, response_rules, ..StepSpec::new(request) })
    }

    fn change_role(&mut self, row: RowId, role: RequestRole) -> Option<()> {
        if role == RequestRole::Login {
            return self.make_login(row, CaptureSpec::Pointer("/token".into()));
        }
        let step = self.remove_request(row)?;
        if let Some(steps) = role.steps_mut(&mut self.file) {
            // The requests of a flow's own clients stay together.
            steps.insert(
                steps.iter().rposition(|it| it.flow.is_none()).map_or(0, |last| last + 1),
                step,
            );
        } else {
            self.add_operation(&step);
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

/// A threshold begins with its operation, or with `abort:` and then that.
fn rename_in_threshold(line: &str, old: &str, new: &str) -> String {
    let condition = line.split_once(':').map_or(line, |(_, rest)| rest).trim_start();
    match condition.strip_prefix(old).filter(|rest| rest.starts_with('.')) {
        Some(rest) => format!("{}{new}{rest}", &line[..line.len() - condition.len()]),
        None => line.into(),
    }
}

/// What operations, setups and teardowns have in common.
struct RequestParts<'a> {
    request: &'a mut RequestSpec,
    expect: &'a mut ExpectationList,
    capture: &'a mut BTreeMap<String, CaptureSpec>,
}

impl RequestParts<'_> {
    /// Edits the first item of the list that `is_shown` in the field, or else the first one.
    fn edit_expectation(
        self,
        is_shown: fn(&ExpectationSpec) -> bool,
        edit: impl FnOnce(&mut ExpectationSpec),
    ) {
        let list = &mut self.expect.0;
        if list.is_empty() {
            list.push(ExpectationSpec::default());
        }
        let index = list.iter().position(is_shown).unwrap_or_default();
        edit(&mut list[index]);
        list.retain(|expect| *expect != ExpectationSpec::default());
    }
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

//! Edits the requests of a plan in the short form, where the user has written them.

use fwit_plan::json::from_value;
use fwit_plan::plan::{PlanDocument, PlanDraft};
use fwit_plan::protocol::edit::set_login;
use fwit_plan::protocol::file::{CaptureSpec, ExpectationList, FlowStepSpec, ProtocolFile};
use fwit_plan::protocol::switch_steps;
use fwit_request_import::written_steps::{
    has_requests_of, write_capture, write_request, write_setup_step, write_step,
};
use serde_json::{Map, Value, json};

use crate::named_values::{name_for_capture, rename_value};
use crate::request_list::{RowEdit, default_token_place, rename_in_thresholds};
use crate::request_text::{
    RequestField, parse_capture, parse_pause, set_expected_status, set_expected_text,
};
use crate::row_id::{RequestRole, RowId};

type Fields = Map<String, Value>;

/// During an edit, this field has the name that a step had before. Generated names depend on the
/// paths and the order of all steps.
const FORMER_NAME: &str = "former name";
const ONLY_IN_FLOWS: [&str; 9] =
    [FORMER_NAME, "name", "set", "think", "retry", "on_failure", "enabled", "reason", "find_by"];

/// Each edit returns `None` if the short form can't express it.
pub(crate) struct WrittenSteps<'a> {
    document: PlanDocument,
    /// What the document expanded to before the edit.
    file: &'a ProtocolFile,
}

impl WrittenSteps<'_> {
    /// Thresholds follow the steps whose names change. `None` if the draft is in the long form, or
    /// has a mix, whose names would have to follow too.
    pub fn edit<T>(
        draft: &mut PlanDraft,
        edit: impl FnOnce(&mut WrittenSteps<'_>) -> Option<T>,
    ) -> Result<Option<T>, String> {
        let before = draft.clone();
        let is_editable = before.document().is_short() && before.document().get("mix").is_none();
        let Some(file) = before.protocol_file().filter(|_| is_editable) else { return Ok(None) };
        let mut steps = WrittenSteps { document: before.document().clone(), file };
        steps.for_each_step(file, |fields, step| set(fields, FORMER_NAME, json!(step.operation())));
        let Some(result) = edit(&mut steps) else { return Ok(None) };

        let former = steps.take_former_names();
        draft.edit(|document| {
            *document = steps.document;
            Ok(())
        })?;
        let flows = draft.protocol_file().into_iter().flat_map(|file| file.flows.values());
        let names = Vec::from_iter(flows.flatten().map(FlowStepSpec::operation));
        let is_unique = |old: &String| former.iter().flatten().filter(|it| *it == old).count() == 1;
        let renamed = former
            .iter()
            .zip(names)
            .filter_map(|(old, new)| Some([old.clone().filter(is_unique)?, new.into()]));
        let renamed = Vec::from_iter(renamed);
        rename_in_thresholds(draft, &renamed);
        Ok(Some(result))
    }

    /// Of each step, in the order of the flows' names.
    fn take_former_names(&mut self) -> Vec<Option<String>> {
        let mut names = Vec::new();
        for flow in self.file.flows.keys() {
            for step in self.steps_of(flow).into_iter().flatten() {
                let name = step.as_object_mut().and_then(|fields| fields.shift_remove(FORMER_NAME));
                names.push(name.and_then(|name| name.as_str().map(String::from)));
            }
        }
        names
    }

    /// `file` has the same steps as the document.
    fn for_each_step(
        &mut self,
        file: &ProtocolFile,
        mut edit: impl FnMut(&mut Fields, &FlowStepSpec),
    ) {
        for (flow, specs) in &file.flows {
            let written =
                self.steps_of(flow).into_iter().flatten().filter_map(Value::as_object_mut);
            written.zip(specs).for_each(|(fields, step)| edit(fields, step));
        }
    }

    fn steps_of(&mut self, flow: &str) -> Option<&mut Vec<Value>> {
        let json = self.document.json_mut();
        let owner = if json.get("flows").is_some() { json["flows"].get_mut(flow)? } else { json };
        owner.get_mut("steps")?.as_array_mut()
    }

    fn steps_of_nth(&mut self, flow: usize) -> Option<&mut Vec<Value>> {
        self.steps_of(self.file.flows.keys().nth(flow)?)
    }

    /// The list with the row's request, and its index there.
    fn locate(&mut self, row: RowId) -> Option<(&mut Vec<Value>, usize)> {
        let (role, index) = match row {
            RowId::Step { flow, index } => return Some((self.steps_of_nth(flow)?, index)),
            RowId::Request(role, index) => (role, index),
        };
        let setups = &self.file.client_setup;
        let flow = setups.get(index).filter(|_| role == RequestRole::ClientSetup);
        let (owner, index) = match flow.and_then(|step| step.flow.as_ref()) {
            Some(flow) => {
                let first = setups.iter().position(|step| step.flow.as_ref() == Some(flow))?;
                (self.document.json_mut().get_mut("flows")?.get_mut(flow)?, index - first)
            }
            None => (self.document.json_mut(), index),
        };
        Some((owner.get_mut(role.field_name())?.as_array_mut()?, index))
    }

    fn fields(&mut self, row: RowId) -> Option<&mut Fields> {
        if row.role() == RequestRole::Login {
            return self.document.json_mut().get_mut("login")?.as_object_mut();
        }
        let (list, index) = self.locate(row)?;
        list.get_mut(index)?.as_object_mut()
    }

    /// The fields of a step that no longer repeats another, so that an edit changes no other row.
    fn own_fields(&mut self, row: RowId) -> Option<&mut Fields> {
        let steps = self.file.flows.values().flatten();
        let fields = self.fields(row)?;
        let name = fields.get("name").and_then(Value::as_str);
        if steps.filter(|step| Some(step.operation()) == name).count() > 1 {
            fields.shift_remove("name");
        }
        Some(fields)
    }

    pub fn add_row(&mut self, flow: usize) -> Option<RowId> {
        let steps = self.steps_of_nth(flow)?;
        steps.push(json!({ "get": "/" }));
        Some(RowId::Step { flow, index: steps.len() - 1 })
    }

    pub fn set_always_creates(&mut self, operation: &str) -> Option<()> {
        self.for_each_step(self.file, |fields, step| {
            if step.operation() == operation {
                set(fields, "always_creates", true.into());
            }
        });
        Some(())
    }

    pub fn edit_row(&mut self, row: RowId, edit: &RowEdit) -> Option<()> {
        let is_login = row.role() == RequestRole::Login;
        match edit {
            RowEdit::Request(field, text) => self.edit_request(row, *field, text)?,
            RowEdit::Name(name) => {
                set(
                    self.fields(row)?,
                    "name",
                    json!(Some(name.trim()).filter(|it| !it.is_empty())),
                );
            }
            RowEdit::IsRead(is_read) => {
                let reads_anyway = row.request(self.file)?.is_read();
                let effect = if *is_read { "read" } else { "update" };
                set(
                    self.own_fields(row)?,
                    "effect",
                    json!((*is_read != reads_anyway).then_some(effect)),
                );
            }
            RowEdit::Switch(is_on) => self.switch(row, *is_on)?,
            RowEdit::Pause(text) => set(self.fields(row)?, "think", json!(parse_pause(text))),
            RowEdit::ExpectedStatus(text) => {
                self.edit_expectations(row, text, set_expected_status)?;
            }
            RowEdit::ExpectedText(text) => self.edit_expectations(row, text, set_expected_text)?,
            RowEdit::KeyPlace(text) if is_login => {
                set(self.fields(row)?, "token", json!(parse_capture(text.trim())));
            }
            RowEdit::Pick(field) if is_login => set(self.fields(row)?, "token", json!(field.place)),
            RowEdit::Pick(field) if row.has_named_captures() => {
                self.add_capture(row, &field.place)?;
            }
            RowEdit::AddCapture(place) => self.add_capture(row, place)?,
            RowEdit::RenameCapture { from, to } => rename_value(&mut self.document, from, to)?,
            RowEdit::RemoveCapture(name) => {
                let fields = self.own_fields(row)?;
                for field in ["capture", "find_by"] {
                    edit_map(fields, field, |values| drop(values.shift_remove(name)));
                }
            }
            RowEdit::Role(role) if *role == row.role() => {}
            RowEdit::Role(role) => self.change_role(row, *role)?,
            RowEdit::Move(to) => {
                let (list, index) = self.locate(row).filter(|(list, index)| *index < list.len())?;
                let step = list.remove(index);
                list.insert((*to).min(list.len()), step);
            }
            RowEdit::MoveToFlow(flow) => {
                let step = self.own_fields(row)?.clone();
                self.steps_of_nth(*flow)?.push(step.into());
                self.remove(row)?;
            }
            RowEdit::Remove => self.remove(row)?,
            RowEdit::Weight(_) | RowEdit::KeyPlace(_) | RowEdit::Pick(_) => return None,
        }
        Some(())
    }

    /// Writes only the fields that change.
    fn edit_request(&mut self, row: RowId, field: RequestField, text: &str) -> Option<()> {
        let before = row.request(self.file)?;
        let mut after = before.clone();
        field.write(&mut after, text);
        if after == *before {
            return Some(());
        }
        let fields = self.own_fields(row)?;
        if fields.contains_key("request") {
            set(fields, "request", json!(after));
            return Some(());
        }

        let [mut old, mut new] = [before, &after].map(write_request);
        // The request also has the headers of its flow, which stay there.
        let own = fields.get("headers").cloned().unwrap_or_default();
        let shown = old.get("headers").cloned().unwrap_or_default();
        for written in [&mut old, &mut new] {
            edit_map(written, "headers", |headers| {
                headers.retain(|name, value| own.get(name).is_some() || shown[name] != *value);
            });
        }
        let method = new.keys().next()?.clone();
        let is_new_method = !old.contains_key(&method);
        old.keys()
            .filter(|name| !new.contains_key(*name))
            .for_each(|name| drop(fields.shift_remove(name)));
        for (name, value) in new.into_iter().filter(|(name, value)| old.get(name) != Some(value)) {
            if ["json", "form", "body"].contains(&name.as_str()) {
                fields.retain(|other, _| {
                    *other == name || !["json", "form", "body"].contains(&other.as_str())
                });
            }
            match is_new_method && name == method {
                true => drop(fields.shift_insert(0, name, value)),
                false => drop(fields.insert(name, value)),
            }
        }
        Some(())
    }

    fn edit_expectations(
        &mut self,
        row: RowId,
        text: &str,
        edit: fn(&mut ExpectationList, &str),
    ) -> Option<()> {
        let before = self.fields(row)?.get("expect").map(from_value).transpose().ok()?;
        let before: ExpectationList = before.unwrap_or_default();
        let mut list = before.clone();
        edit(&mut list, text);
        if list != before {
            set(self.own_fields(row)?, "expect", json!((!list.is_empty()).then_some(list)));
        }
        Some(())
    }

    fn add_capture(&mut self, row: RowId, place: &CaptureSpec) -> Option<()> {
        let name = name_for_capture(self.file, row.request(self.file)?, place);
        let fields = self.own_fields(row)?;
        let place =
            if fields.contains_key("request") { json!(place) } else { write_capture(place) };
        edit_map(fields, "capture", |captures| drop(captures.insert(name, place)));
        Some(())
    }

    /// The steps that need its values are switched with it.
    fn switch(&mut self, row: RowId, is_on: bool) -> Option<()> {
        let RowId::Step { flow, index } = row else { return None };
        let mut file = self.file.clone();
        // A repeated step is switched alone.
        let mut operation = file.operations.get(row.locate(&file)?.1)?.clone();
        operation.name = FORMER_NAME.into();
        *file.flows.values_mut().nth(flow)?.get_mut(index)?.operation_mut() = FORMER_NAME.into();
        file.operations.push(operation);
        switch_steps(&mut file, FORMER_NAME, is_on);

        self.for_each_step(&file, |fields, step| {
            set(fields, "enabled", json!((!step.is_enabled()).then_some(false)));
            set(fields, "reason", json!(step.reason()));
        });
        if file.operations.last()?.changes_listed_records {
            set(self.own_fields(row)?, "changes_listed_records", true.into());
        }
        Some(())
    }

    /// A list that becomes empty is removed, and a flow with its last step.
    fn remove(&mut self, row: RowId) -> Option<()> {
        if row.role() == RequestRole::Login {
            self.document.remove("login");
            return Some(());
        }
        let (list, index) = self.locate(row).filter(|(list, index)| *index < list.len())?;
        list.remove(index);
        let is_empty = list.is_empty();
        let json = self.document.json_mut();
        let is_empty_list = |name: &String, value: &Value| name != "url" && *value == json!([]);
        for flow in json
            .get_mut("flows")
            .and_then(Value::as_object_mut)
            .into_iter()
            .flat_map(Map::values_mut)
        {
            flow.as_object_mut()?.retain(|name, value| !is_empty_list(name, value));
        }
        json.as_object_mut()?.retain(|name, value| !is_empty_list(name, value));
        if is_empty && matches!(row, RowId::Step { .. }) {
            let flows = json.get_mut("flows")?.as_object_mut().filter(|flows| flows.len() > 1)?;
            flows.retain(|_, flow| flow.get("steps").is_some());
        }
        Some(())
    }

    fn change_role(&mut self, row: RowId, role: RequestRole) -> Option<()> {
        let request = row.request(self.file)?;
        let mut fields = match row.role() {
            RequestRole::Login => write_request(request),
            _ => self.fields(row)?.clone(),
        };
        match role {
            RequestRole::Login => {
                let mut file = self.file.clone();
                set_login(&mut file, request.clone(), default_token_place());
                self.document.json_mut()["auth"] = json!(file.auth);
                self.document.json_mut()["login"] = json!(file.login);
            }
            RequestRole::Operation if fields.contains_key("request") => return None,
            RequestRole::Operation => {
                self.steps_of_nth(self.file.flows.len().checked_sub(1)?)?.push(fields.into());
            }
            _ => {
                fields
                    .retain(|name, _| name != "cleanup" && !ONLY_IN_FLOWS.contains(&name.as_str()));
                self.list_of(role)?.push(fields.into());
            }
        }
        self.remove(row)
    }

    /// The plan's own requests of a setup or a teardown.
    fn list_of(&mut self, role: RequestRole) -> Option<&mut Vec<Value>> {
        let root = self.document.json_mut().as_object_mut()?;
        root.entry(role.field_name()).or_insert(json!([])).as_array_mut()
    }

    /// Writes the requests that `file` has after the document's own. `sends_key` is whether they use
    /// its `auth`.
    pub fn append(&mut self, file: &ProtocolFile, sends_key: bool) -> Option<()> {
        let before = self.file;
        for (flow, steps) in &file.flows {
            for step in steps.get(before.flows.get(flow)?.len()..)? {
                self.steps_of(flow)?.push(write_step(file, step)?);
            }
        }
        for (role, all, own) in [
            (RequestRole::Setup, &file.setup, &before.setup),
            (RequestRole::ClientSetup, &file.client_setup, &before.client_setup),
        ] {
            for step in all.get(own.len()..)? {
                self.list_of(role)?.push(write_setup_step(step));
            }
        }
        // A copied command may get the token that the test captures, instead of the key.
        let has_own_header = |auth: &fwit_plan::protocol::file::AuthSpec| {
            let mut headers = before.operations.iter().flat_map(|spec| spec.request.headers.keys());
            headers.any(|name| name.eq_ignore_ascii_case(&auth.header))
        };
        let uses_auth = sends_key && !file.auth.as_ref().is_some_and(has_own_header);
        let root = self.document.json_mut().as_object_mut()?;
        for (name, value, is_needed) in [
            ("auth", json!(file.auth), uses_auth),
            ("login", json!(file.login), file.login != before.login),
            ("cookies", json!(file.cookies), file.cookies != before.cookies),
        ] {
            if is_needed {
                set(root, name, value);
            }
        }

        let mut written = WrittenSteps { document: self.document.clone(), file: before };
        written.take_former_names();
        has_requests_of(&written.document, file).then_some(())
    }
}

/// Null removes the field.
fn set(fields: &mut Fields, name: &str, value: Value) {
    match value {
        Value::Null => fields.shift_remove(name),
        value => fields.insert(name.into(), value),
    };
}

/// An empty map is left out.
fn edit_map(fields: &mut Fields, name: &str, edit: impl FnOnce(&mut Fields)) {
    let mut map = fields.get(name).and_then(Value::as_object).cloned().unwrap_or_default();
    edit(&mut map);
    set(fields, name, if map.is_empty() { Value::Null } else { map.into() });
}

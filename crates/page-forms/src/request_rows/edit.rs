//! Applies the edits of rows to the draft's protocol.

use std::collections::BTreeSet;

use fwit_plan::json::to_pretty_string;
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::edit::{
    take_key_from_response, unique_operation_name, update_key_selection, use_operation_as_login,
};
use fwit_plan::protocol::file::{
    CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, RequestSpec, StepSpec,
};
use fwit_plan::protocol::{HttpMethod, OperationKind};

use super::capture_text::parse_capture;
use super::request_edit::edit_request;
use super::{RequestRole, RowEdit, RowId, parse_draft_protocol};

pub(super) fn edit_protocol(draft: &mut PlanDraft, edit: impl FnOnce(&mut ProtocolFile)) {
    if let Some(mut file) = parse_draft_protocol(draft) {
        edit(&mut file);
        draft.custom = to_pretty_string(&file);
        draft.adapt_to_new_protocol();
    }
}

pub fn add_row(draft: &mut PlanDraft) {
    edit_protocol(draft, |file| add_operation(file, RequestSpec::new(HttpMethod::Get, "/")));
}

pub fn edit_row(draft: &mut PlanDraft, row: RowId, edit: RowEdit) {
    let (role, index) = row;
    edit_protocol(draft, |file| {
        let is_operation = role == RequestRole::Operation && index < file.operations.len();
        match edit {
            RowEdit::Remove => {
                remove_request(file, row);
            }
            RowEdit::Role(new_role) if new_role == role => {}
            RowEdit::Role(new_role) => change_role(file, row, new_role),
            RowEdit::Capture(text) => set_capture(file, row, text.trim()),
            RowEdit::Name(name) if is_operation => rename_operation(file, index, name.trim()),
            RowEdit::IsRead(is_read) if is_operation => {
                set_kind(&mut file.operations[index], is_read);
                update_key_selection(file, index);
            }
            edit if is_operation => edit_operation_request(file, index, edit),
            edit => {
                if let Some(request) = request_mut(file, row) {
                    edit_request(request, edit);
                }
            }
        }
    });
}

fn request_mut(file: &mut ProtocolFile, (role, index): RowId) -> Option<&mut RequestSpec> {
    Some(match role {
        RequestRole::Login => &mut file.login.as_mut()?.request,
        RequestRole::Setup => &mut file.setup.get_mut(index)?.request,
        RequestRole::Operation => &mut file.operations.get_mut(index)?.request,
        RequestRole::ClientSetup => &mut file.client_setup.get_mut(index)?.request,
        RequestRole::ClientTeardown => &mut file.client_teardown.get_mut(index)?.request,
        RequestRole::Teardown => &mut file.teardown.get_mut(index)?.request,
    })
}

fn remove_request(file: &mut ProtocolFile, row: RowId) -> Option<RequestSpec> {
    let request = request_mut(file, row)?.clone();
    match row {
        (RequestRole::Login, _) => file.login = None,
        (RequestRole::Setup, index) => drop(file.setup.remove(index)),
        (RequestRole::Teardown, index) => drop(file.teardown.remove(index)),
        (RequestRole::ClientSetup, index) => drop(file.client_setup.remove(index)),
        (RequestRole::ClientTeardown, index) => drop(file.client_teardown.remove(index)),
        (RequestRole::Operation, index) => {
            let removed = file.operations.remove(index);
            file.flows.retain(|_, steps| {
                steps.retain(|step| step.operation() != removed.name);
                !steps.is_empty()
            });
            release_unfilled_pool(file, &removed.pool);
        }
    }
    Some(request)
}

fn rename_operation(file: &mut ProtocolFile, index: usize, name: &str) {
    let old_name = std::mem::replace(&mut file.operations[index].name, name.into());
    for step in file.flows.values_mut().flatten().filter(|step| step.operation() == old_name) {
        *step.operation_mut() = name.into();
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

fn add_operation(file: &mut ProtocolFile, request: RequestSpec) {
    let mut names: BTreeSet<String> =
        file.operations.iter().map(|spec| spec.name.clone()).collect();
    let name = unique_operation_name("", &request, &mut names);
    let kind = if request.method.has_body() { OperationKind::Write } else { OperationKind::Read };
    file.operations.push(OperationSpec::new(name, kind, KeySelectionSpec::Any, NO_POOL, request));
    update_key_selection(file, file.operations.len() - 1);
}

fn change_role(file: &mut ProtocolFile, row: RowId, role: RequestRole) {
    let Some(request) = remove_request(file, row) else { return };
    match role {
        RequestRole::Setup => file.setup.push(StepSpec::new(request)),
        RequestRole::Teardown => file.teardown.push(StepSpec::new(request)),
        RequestRole::ClientSetup => file.client_setup.push(StepSpec::new(request)),
        RequestRole::ClientTeardown => file.client_teardown.push(StepSpec::new(request)),
        RequestRole::Operation => add_operation(file, request),
        RequestRole::Login => {
            add_operation(file, request);
            use_operation_as_login(
                file,
                file.operations.len() - 1,
                CaptureSpec::Pointer("/token".into()),
            );
        }
    }
}

fn set_capture(file: &mut ProtocolFile, (role, index): RowId, text: &str) {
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

/// Also updates the operation's kind, its key, and its name unless the user has chosen that.
fn edit_operation_request(file: &mut ProtocolFile, index: usize, edit: RowEdit) {
    let mut names: BTreeSet<String> =
        file.operations.iter().map(|spec| spec.name.clone()).collect();
    let spec = &mut file.operations[index];
    let before = spec.request.clone();
    edit_request(&mut spec.request, edit);
    if spec.request.method != before.method && spec.kind != OperationKind::Publish {
        set_kind(spec, !spec.request.method.has_body());
    }
    let request = spec.request.clone();
    if request.label() != before.label()
        && spec.name.starts_with(&unique_operation_name("", &before, &mut BTreeSet::new()))
    {
        names.remove(&spec.name);
        rename_operation(file, index, &unique_operation_name("", &request, &mut names));
    }
    if request.label() != before.label() || request.contains("${key") != before.contains("${key") {
        update_key_selection(file, index);
    }
}

//! A custom protocol as editable rows, one per request. The draft's JSON stays the only state: each
//! edit parses it, changes it and writes it again.

use std::collections::BTreeSet;

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_engine::diagnostics::trial::TrialRole;
use fwit_plan::json::{parse_json, parse_object, to_compact_string, to_pretty_string};
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::edit::{
    take_key_from_response, unique_operation_name, update_key_selection, use_operation_as_login,
};
use fwit_plan::protocol::file::{
    CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, RequestSpec, StepSpec,
};
use fwit_plan::protocol::{HttpMethod, OperationKind, StepState, switch_steps};
use serde_json::Value;

/// How a row shows `${key}` in a path.
const ID_IN_PATH: &str = "{id}";

/// When a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RequestRole {
    Login,
    Setup,
    ClientSetup,
    Operation,
    ClientTeardown,
    Teardown,
}

impl RequestRole {
    pub const ALL: [RequestRole; 6] = [
        Self::Operation,
        Self::Login,
        Self::Setup,
        Self::ClientSetup,
        Self::ClientTeardown,
        Self::Teardown,
    ];

    pub fn label(self) -> &'static str {
        match self {
            Self::Login => "Login",
            Self::Setup => "Setup",
            Self::ClientSetup => "Setup of each client",
            Self::Operation => "Load",
            Self::ClientTeardown => "Teardown of each client",
            Self::Teardown => "Teardown",
        }
    }
}

/// A row's role, and its index among the requests with that role.
pub type RowId = (RequestRole, usize);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowEdit {
    Method(String),
    Path(String),
    Body(String),
    Headers(String),
    Name(String),
    IsRead(bool),
    Capture(String),
    Role(RequestRole),
    Remove,
}

/// The draft's protocol; `None` if its JSON is invalid.
pub fn parse_draft_protocol(draft: &PlanDraft) -> Option<ProtocolFile> {
    parse_object(draft.custom.as_bytes()).ok()
}

/// The rows in the order in which their requests are sent.
pub fn row_ids(file: &ProtocolFile) -> Vec<RowId> {
    let counts = [
        (RequestRole::Login, file.login.iter().count()),
        (RequestRole::Setup, file.setup.len()),
        (RequestRole::ClientSetup, file.client_setup.len()),
        (RequestRole::Operation, file.operations.len()),
        (RequestRole::ClientTeardown, file.client_teardown.len()),
        (RequestRole::Teardown, file.teardown.len()),
    ];
    counts
        .into_iter()
        .flat_map(|(role, count)| (0..count).map(move |index| (role, index)))
        .collect()
}

/// The start of the field paths of a row's validation problems.
pub fn row_field_prefix((role, index): RowId) -> String {
    match role {
        RequestRole::Login => "cluster.custom.login.".into(),
        RequestRole::Setup => format!("cluster.custom.setup.{index}."),
        RequestRole::Operation => format!("cluster.custom.operations.{index}."),
        RequestRole::ClientSetup => format!("cluster.custom.client_setup.{index}."),
        RequestRole::ClientTeardown => format!("cluster.custom.client_teardown.{index}."),
        RequestRole::Teardown => format!("cluster.custom.teardown.{index}."),
    }
}

/// The texts of a row's fields.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestRow {
    pub method: String,
    pub path: String,
    pub body: String,
    /// `Name: value`, one per line.
    pub headers: String,
    /// The operation's name; empty for other roles.
    pub name: String,
    pub is_read: bool,
    /// The pointer or the header with the ID or the token.
    pub capture: String,
    /// Where its ID comes from, or what it provides.
    pub summary: String,
}

pub fn request_row(file: &ProtocolFile, (role, index): RowId) -> Option<RequestRow> {
    let operation = file.operations.get(index).filter(|_| role == RequestRole::Operation);
    let (request, capture) = match role {
        RequestRole::Login => {
            file.login.as_ref().map(|login| (&login.request, login.token.as_ref()))?
        }
        RequestRole::Setup => (&file.setup.get(index)?.request, None),
        RequestRole::Operation => (&operation?.request, operation?.key_from.as_ref()),
        RequestRole::ClientSetup => (&file.client_setup.get(index)?.request, None),
        RequestRole::ClientTeardown => (&file.client_teardown.get(index)?.request, None),
        RequestRole::Teardown => (&file.teardown.get(index)?.request, None),
    };
    let provider = operation.and_then(|spec| {
        file.operations.iter().find(|other| other.fills_named_pool() && other.pool == spec.pool)
    });
    let summary = match (role, capture, provider) {
        (RequestRole::Login, Some(place), _) => format!("token from {place}"),
        (_, Some(place), _) => format!("returns the ID at {place}"),
        (_, _, Some(provider)) if Some(provider) != operation => {
            format!("ID from {}", provider.request.label())
        }
        _ if request.path.contains("${key") => "fwit generates the ID".into(),
        _ => operation.map(describe_captures).unwrap_or_default(),
    };
    let content_type = request.content_type.iter().map(|kind| format!("Content-Type: {kind}"));
    let headers: Vec<String> = content_type
        .chain(request.headers.iter().map(|(name, value)| format!("{name}: {value}")))
        .collect();
    Some(RequestRow {
        method: request.method.name().into(),
        path: request.path.replace("${key}", ID_IN_PATH),
        body: request
            .body
            .as_ref()
            .map(|body| body.as_str().map_or_else(|| to_compact_string(body), Into::into))
            .unwrap_or_default(),
        headers: headers.join("\n"),
        name: operation.map(|spec| spec.name.clone()).unwrap_or_default(),
        is_read: operation.is_some_and(|spec| spec.kind == OperationKind::Read),
        capture: capture.map(format_capture).unwrap_or_default(),
        summary,
    })
}

fn describe_captures(spec: &OperationSpec) -> String {
    let names = spec.capture.keys().map(|name| format!("${{{name}}}"));
    names
        .reduce(|all, name| all + ", " + &name)
        .map(|names| format!("captures {names}"))
        .unwrap_or_default()
}

/// A step of a flow with a weight.
struct RowStep<'a> {
    flow: &'a str,
    /// From 1.
    number: usize,
    state: StepState,
}

fn list_steps<'a>(draft: &PlanDraft, file: &'a ProtocolFile, operation: &str) -> Vec<RowStep<'a>> {
    let has_weight =
        |flow: &str| draft.mix.iter().any(|(name, weight)| name == flow && weight.trim() != "0");
    let mut own = Vec::new();
    for (flow, steps) in file.flows.iter().filter(|(name, _)| has_weight(name)) {
        for (index, state) in StepState::list(file, steps).into_iter().enumerate() {
            if steps[index].operation() == operation {
                own.push(RowStep { flow, number: index + 1, state });
            }
        }
    }
    own
}

/// Whether a flow sends the operation. `None` unless it is a step of a flow with a weight.
pub fn is_step_on(draft: &PlanDraft, file: &ProtocolFile, operation: &str) -> Option<bool> {
    list_steps(draft, file, operation).iter().map(|step| step.state.is_on()).max()
}

pub fn switch_step(draft: &mut PlanDraft, operation: &str, is_on: bool) {
    edit_protocol(draft, |file| switch_steps(file, operation, is_on));
}

/// `Step 2 of “buy”`, and why it is off, if the operation is a step of a flow with a weight.
fn describe_steps(draft: &PlanDraft, file: &ProtocolFile, operation: &str) -> Option<String> {
    let steps = list_steps(draft, file, operation);
    let descriptions =
        steps.chunk_by(|a, b| (a.flow, &a.state) == (b.flow, &b.state)).map(|steps| {
            let RowStep { flow, state, .. } = &steps[0];
            let numbers = Vec::from_iter(steps.iter().map(|step| step.number.to_string()));
            let noun = if numbers.len() == 1 { "Step" } else { "Steps" };
            let switch = if state.is_on() { "Allowed" } else { "Off" };
            let reason = state
                .reason()
                .map(|reason| format!(". {switch}: it {reason}."))
                .unwrap_or_default();
            format!("{noun} {} of “{flow}”{reason}", numbers.join(", "))
        });
    descriptions.reduce(|all, text| format!("{}. {text}", all.trim_end_matches('.')))
}

/// A row's part in the load, or why it is off.
pub fn describe_row_use(draft: &PlanDraft, file: &ProtocolFile, (role, index): RowId) -> String {
    let spec = match (role, file.operations.get(index)) {
        (RequestRole::Operation, Some(spec)) => spec,
        (RequestRole::Teardown, _) => return "After the load".into(),
        (RequestRole::ClientSetup, _) => return "Each client, before the load".into(),
        (RequestRole::ClientTeardown, _) => return "Each client, after the load".into(),
        _ => return "Before the load".into(),
    };
    let steps = describe_steps(draft, file, &spec.name);
    let weight_of =
        |(_, weight): &(String, String)| weight.trim().parse::<f64>().unwrap_or_default();
    let weight = draft.mix.iter().find(|(name, _)| *name == spec.name).map_or(0.0, weight_of);
    if weight > 0.0 {
        let share = 100.0 * weight / draft.mix.iter().map(weight_of).sum::<f64>();
        let steps = steps.map(|steps| format!(". {steps}")).unwrap_or_default();
        return format!("{:.0} % of the load{steps}", share.max(1.0));
    }
    if let Some(steps) = steps {
        return steps;
    }
    match (draft.to_plan(), &spec.off_by_default) {
        (Ok(plan), _) if plan.operations_in_mix().any(|sent| sent.name == spec.name) => {
            "Still sent when another request needs an ID.".into()
        }
        (_, Some(risk)) => format!("Off: it {risk}."),
        _ => "Off".into(),
    }
}

/// Whether a click on a value in a trial's response makes it the token, and not an ID.
pub fn is_picked_as_token(role: TrialRole, field: &ResponseField) -> bool {
    role == TrialRole::Login || field.is_secret
}

/// Uses a value of a trial's response as the token, or as the ID of the items.
pub fn pick_response_field(draft: &mut PlanDraft, role: TrialRole, field: &ResponseField) {
    let place = field.place.clone();
    edit_protocol(draft, |file| match (role, &mut file.login) {
        (TrialRole::Login, Some(login)) => login.token = Some(place),
        (TrialRole::Operation(index), _) if is_picked_as_token(role, field) => {
            use_operation_as_login(file, index, place);
        }
        (TrialRole::Operation(index), _) => take_key_from_response(file, index, place),
        _ => {}
    });
}

fn edit_protocol(draft: &mut PlanDraft, edit: impl FnOnce(&mut ProtocolFile)) {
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

/// Applies the text of a row's field to its request.
fn edit_request(request: &mut RequestSpec, edit: RowEdit) {
    match edit {
        RowEdit::Method(name) => {
            if let Some(method) = HttpMethod::ALL.into_iter().find(|method| method.name() == name) {
                request.method = method;
            }
        }
        RowEdit::Path(path) => {
            request.path = path.trim().replace("${id}", ID_IN_PATH).replace(ID_IN_PATH, "${key}");
        }
        RowEdit::Body(text) => set_body(request, text),
        RowEdit::Headers(text) => set_headers(request, &text),
        _ => {}
    }
}

/// Only a request with a body has a content type. JSON gets one by default.
fn set_body(request: &mut RequestSpec, text: String) {
    match parse_json::<Value>(text.as_bytes()) {
        Ok(json) if json.is_object() || json.is_array() => {
            request.body = Some(json);
            request.content_type.get_or_insert_with(|| "application/json".to_string());
        }
        _ if text.is_empty() => {
            request.body = None;
            request.content_type = None;
        }
        _ => request.body = Some(Value::String(text)),
    }
}

/// `text` has one `Name: value` per line. The content type of a body is kept apart from the others.
fn set_headers(request: &mut RequestSpec, text: &str) {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let pairs = lines.map(|line| line.split_once(':').unwrap_or((line, "")));
    request.headers =
        pairs.map(|(name, value)| (name.trim().into(), value.trim().into())).collect();

    let type_name =
        request.headers.keys().find(|name| name.eq_ignore_ascii_case("content-type")).cloned();
    request.content_type = match type_name {
        Some(name) if request.body.is_some() => request.headers.remove(&name),
        _ => None,
    };
}

/// No header's name has a colon.
const REGEX_PREFIX: &str = "regex:";
const LOCATION_PREFIX: &str = "location:";
const COOKIE_PREFIX: &str = "cookie:";

fn format_capture(place: &CaptureSpec) -> String {
    match place {
        CaptureSpec::Pointer(text) | CaptureSpec::Header(text) => text.clone(),
        CaptureSpec::Regex(pattern) => format!("{REGEX_PREFIX}{}", pattern.as_str()),
        CaptureSpec::Location(pattern) => format!("{LOCATION_PREFIX}{}", pattern.as_str()),
        CaptureSpec::Cookie(name) => format!("{COOKIE_PREFIX}{name}"),
    }
}

fn parse_capture(text: &str) -> CaptureSpec {
    if let Some(pattern) = text.strip_prefix(REGEX_PREFIX) {
        return CaptureSpec::Regex(pattern.to_owned().into());
    }
    if let Some(pattern) = text.strip_prefix(LOCATION_PREFIX) {
        return CaptureSpec::Location(pattern.to_owned().into());
    }
    match text.strip_prefix(COOKIE_PREFIX) {
        Some(name) => CaptureSpec::Cookie(name.into()),
        None if text.is_empty() || text.starts_with('/') => CaptureSpec::Pointer(text.into()),
        None => CaptureSpec::Header(text.into()),
    }
}

#[cfg(test)]
mod tests {
    use fwit_engine::diagnostics::response_fields::ResponseField;
    use fwit_engine::diagnostics::trial::TrialRole;
    use fwit_plan::protocol::file::KeySelectionSpec;

    use super::*;
    use crate::target::tests::target_with;
    use fwit_plan::protocol::file::CaptureSpec;

    fn draft_from_curl(text: &str) -> PlanDraft {
        target_with(text).draft
    }

    /// Each row as text. The draft must be a valid plan.
    fn rows(draft: &PlanDraft) -> Vec<String> {
        draft.to_plan().unwrap();
        let file = parse_draft_protocol(draft).unwrap();
        let describe = |id: RowId| {
            let RequestRow { method, path, name, summary, .. } = request_row(&file, id).unwrap();
            format!("{}|{method} {path}|{name}|{summary}", id.0.label())
        };
        row_ids(&file).into_iter().map(describe).collect()
    }

    #[test]
    fn clicks_in_responses_make_a_login_and_an_id() {
        let mut draft = draft_from_curl(
            "curl a:1/v1/enter --json '{\"email\":\"me\",\"password\":\"pw\"}'\n\
             curl a:1/v1/new --json '{}'\ncurl -X DELETE a:1/v1/notes/$NOTE",
        );
        let field = |pointer: &str, is_secret| ResponseField {
            place: CaptureSpec::Pointer(pointer.into()),
            text: String::new(),
            is_secret,
        };
        pick_response_field(&mut draft, TrialRole::Operation(0), &field("/jwt", true));
        pick_response_field(&mut draft, TrialRole::Operation(0), &field("/note/id", false));
        assert_eq!(
            rows(&draft),
            [
                "Login|POST /v1/enter||token from /jwt",
                "Load|POST /v1/new|post_new|returns the ID at /note/id",
                "Load|DELETE /v1/notes/{id}|delete_notes|ID from POST /v1/new",
            ]
        );
        let login = parse_draft_protocol(&draft).unwrap().login.unwrap();
        assert_eq!(
            login.request.body,
            Some(serde_json::json!({ "email": "${user}", "password": "${password}" }))
        );
    }

    #[test]
    fn edited_rows_keep_the_protocol_valid() {
        let mut draft = draft_from_curl("curl a:1/items --json '{}'\ncurl a:1/items/17");
        let operation = |index| (RequestRole::Operation, index);
        add_row(&mut draft);
        edit_row(&mut draft, operation(2), RowEdit::Method("DELETE".into()));
        edit_row(&mut draft, operation(2), RowEdit::Path("/items/{id}".into()));
        assert_eq!(rows(&draft)[2], "Load|DELETE /items/{id}|delete_items|ID from POST /items");
        assert_eq!(
            parse_draft_protocol(&draft).unwrap().operations[2].key,
            KeySelectionSpec::Forget
        );
        edit_row(&mut draft, operation(0), RowEdit::Role(RequestRole::Setup));
        assert_eq!(
            rows(&draft),
            [
                "Setup|POST /items||",
                "Load|GET /items/{id}|get_items|fwit generates the ID",
                "Load|DELETE /items/{id}|delete_items|fwit generates the ID",
            ]
        );
    }
}

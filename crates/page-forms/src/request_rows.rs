//! A custom protocol as editable rows, one per request. The draft's JSON stays the only state: each
//! edit parses it, changes it and writes it again.

mod edit;

use fwit_plan::json::{parse_object, to_compact_string};
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{CaptureSpec, OperationSpec, ProtocolFile};

pub use self::edit::{add_row, edit_row, is_picked_as_token, pick_response_field};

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

/// `Step 2 of “buy”`, if the operation is a step of a flow with a weight.
pub fn describe_steps(draft: &PlanDraft, file: &ProtocolFile, operation: &str) -> Option<String> {
    let has_weight =
        |flow: &str| draft.mix.iter().any(|(name, weight)| name == flow && weight.trim() != "0");
    let flows = file.flows.iter().filter(|(name, _)| has_weight(name));
    let descriptions = flows.filter_map(|(name, steps)| {
        let own = (1..).zip(steps).filter(|(_, step)| step.operation() == operation);
        let numbers = Vec::from_iter(own.map(|(number, _): (usize, _)| number.to_string()));
        let noun = if numbers.len() == 1 { "Step" } else { "Steps" };
        (!numbers.is_empty()).then(|| format!("{noun} {} of “{name}”", numbers.join(", ")))
    });
    descriptions.reduce(|all, text| all + ". " + &text)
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

//! Fills a row's fields from its request.

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{OperationSpec, ProtocolFile};

use super::capture_text::format_capture;
use super::{ID_IN_PATH, RequestRole, RowId};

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

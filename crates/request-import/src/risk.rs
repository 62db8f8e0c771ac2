//! Decides whether an imported request is off until the user allows it, in flows and in mixes.
//!
//! Each reason completes the sentence “It …”.

use fwit_plan::json::text_of_value;
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::{OperationSpec, RequestSpec};
use fwit_plan::protocol::{HttpMethod, OperationKind, RequestEffect};
use fwit_plan::secret::{letters_in_lower_case, mentions_password};

use crate::effect_guess::{guess_effect, may_change_record};
use crate::evidence::{Evidence, RequestSource};
use crate::fields::list_query_and_body_fields;
use crate::id_names::{is_fixed_id, list_segments};
use crate::imported_request::ImportedRequest;
use crate::placeholders::Placeholders;
use crate::sent_ids::{ForeignValues, Target};
use crate::urls::last_path_segment;

pub(crate) fn find_risk(
    spec: &OperationSpec,
    evidence: &Evidence,
    foreign: &ForeignValues,
) -> Option<String> {
    let fields = list_fields(&spec.request);
    let is_own_item = spec.has_named_pool() && !spec.fills_named_pool();
    let to_account = find_password_risk(spec, &fields).or(find_account_risk(
        spec.request.method,
        &spec.request.path,
    )
    .filter(|_| !is_own_item));
    if let Some(risk) = evidence.risk.or(to_account) {
        return Some(risk.into());
    }

    if guess_effect(spec, evidence) == RequestEffect::Read && !is_writing_link(spec, evidence) {
        return None;
    }

    let target = Target::find(spec, &fields, evidence, foreign);
    let to_records = find_record_risk(spec, &target, evidence);
    let missing = evidence.missing_part.as_ref().map(|part| format!("lacks {part}"));
    to_records.into_iter().chain(missing).reduce(|first, second| format!("{first}, and {second}"))
}

pub(crate) fn describe_unresolved(variable: &str) -> String {
    format!("needs a value of yours in place of “{variable}”")
}

/// Whether a recorded GET has a CSRF token, or has an ID and was redirected as a write is.
fn is_writing_link(spec: &OperationSpec, evidence: &Evidence) -> bool {
    let has_id = !evidence.sent_ids.is_empty() || spec.request.path.has_placeholder();
    evidence.source == RequestSource::Recording
        && !spec.request.method.has_body()
        && (evidence.has_csrf_token || evidence.is_redirected && has_id)
}

/// Whether a write is no update or delete, and its response has a new ID.
fn only_creates(spec: &OperationSpec, evidence: &Evidence) -> bool {
    let write = OperationSpec { kind: OperationKind::Write, ..spec.clone() };
    // Only a recorded response can show that an action such as `/notes/5/copy` creates a record.
    let is_change = match evidence.source {
        RequestSource::Recording => guess_effect(&write, evidence).changes_record(),
        _ => may_change_record(&write, evidence),
    };
    evidence.returns_new_id && !is_change && spec.request.method.has_body()
}

/// A login has no switch. So a request to an existing record is none, even if it yields a token.
pub(crate) fn can_be_login(request: &ImportedRequest) -> bool {
    let has_id =
        list_segments(&request.path).any(|(collection, segment)| is_fixed_id(collection, segment));
    !has_id || is_login_endpoint(request)
}

/// The IDs in a request to such an endpoint are those of tenants and applications.
pub(crate) fn is_login_endpoint(request: &ImportedRequest) -> bool {
    let endpoint =
        letters_in_lower_case(last_path_segment(strip_query(&request.path).trim_end_matches('/')));
    matches!(request.method_or_default(), HttpMethod::Get | HttpMethod::Post)
        && (LOGIN_WORDS.iter().any(|word| endpoint.contains(word))
            || ["auth", "authorize"].contains(&endpoint.as_str()))
}

/// The user has written a command, so only its update or delete of an existing record is off. Of
/// other sources, only creates and the requests for their records are on.
fn find_record_risk(spec: &OperationSpec, target: &Target, evidence: &Evidence) -> Option<String> {
    if only_creates(spec, evidence) {
        return None;
    }
    let effect = guess_effect(spec, evidence);
    let is_command = evidence.source == RequestSource::Command;
    let verb = if effect == RequestEffect::Delete { "delete" } else { "change" };
    Some(match target {
        Target::Own => return None,
        Target::Fixed(records) if !is_command || may_change_record(spec, evidence) => {
            format!("may {verb} {records}")
        }
        Target::Listed(records) if !is_command || effect.changes_record() => {
            format!("may {verb} {records}")
        }
        Target::Unknown if effect.changes_record() => {
            "updates or deletes by a fixed ID or path, which may be a real record".into()
        }
        _ if is_command => return None,
        Target::Chosen => "writes to guessed IDs, which may be real records".into(),
        _ => "may write, but neither creates a record nor addresses one of the run".into(),
    })
}

/// Those of the query and the body.
fn list_fields(request: &RequestSpec) -> Vec<(String, String)> {
    let mut body = request.body.clone();
    // The `id` of JSON-RPC is that of the request.
    if let Some(call) = body
        .as_mut()
        .and_then(|body| body.as_object_mut())
        .filter(|call| call.contains_key("jsonrpc"))
    {
        call.remove("id");
    }
    let body = body.map(|body| text_of_value(&body).0.into_owned());
    list_query_and_body_fields(&ImportedRequest {
        path: request.path.clone(),
        body,
        ..ImportedRequest::default()
    })
}

fn find_password_risk(spec: &OperationSpec, fields: &[(String, String)]) -> Option<&'static str> {
    let fields = || fields.iter().map(|(name, value)| (letters_in_lower_case(name), value));
    if fields()
        .any(|(name, _)| ["newpassword", "oldpassword", "currentpassword"].contains(&name.as_str()))
    {
        return Some("changes a password");
    }
    let path = letters_in_lower_case(&spec.request.path);
    let has_empty_password =
        fields().any(|(name, value)| value.is_empty() && mentions_password(&name));
    (has_empty_password && LOGIN_WORDS.iter().any(|word| path.contains(word)))
        .then_some(LOGS_IN_WITHOUT_PASSWORD)
}

pub(crate) const LOGS_IN_WITHOUT_PASSWORD: &str =
    "logs in without the password, which may lock the account";

pub(crate) const LOGIN_WORDS: [&str; 6] =
    ["authenticate", "login", "logon", "session", "signin", "token"];

/// How a request harms the account that sends the load, judging by its path.
pub(crate) fn find_account_risk(method: HttpMethod, path: &str) -> Option<&'static str> {
    let spec = OperationSpec::without_key(String::new(), RequestSpec::new(method, path));
    let path = letters_in_lower_case(strip_query(path));
    let is_password = |segment: &str| {
        ["password", "passwd", "pwd"].iter().any(|word| segment.contains(word))
            && !segment.ends_with('s')
    };
    // With an ID, a session may be a record, such as that of a conference.
    let has_id = path.contains('{') || list_segments(&path).any(|(it, id)| is_fixed_id(it, id));
    if RequestEffect::of(&spec) == RequestEffect::Logout && !(has_id && path.contains("session")) {
        Some("logs out")
    } else if method.has_body() && path.split('/').any(is_password) {
        Some("changes a password")
    } else {
        None
    }
}

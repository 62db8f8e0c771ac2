//! Turns commands or a recording into one flow.
//!
//! Until the protocol is written, each value of a pass is a marker that no other value shares.

mod client_login;
mod draft;
mod links;
mod list_items;
mod page_headers;
mod patterns;
mod unique_names;

use std::collections::BTreeSet;

use fwit_plan::json::parse_json;
use fwit_plan::protocol::file::{BodyConditionSpec, ExpectationSpec, OperationSpec, ProtocolFile};
use fwit_plan::protocol::{HttpMethod, MAX_FLOW_STEPS, OperationKind};
use fwit_plan::secret::is_credential_header;
use serde_json::{Map, Value};

use self::client_login::{Login, prepare_login};
use self::draft::{FlowDraft, Step};
use self::unique_names::make_names_unique;
use crate::credentials::{
    self, AuthHeaderCounts, ImportedCredentials, PastedCookies, cookie_auth,
    remove_header_secrets_elsewhere,
};
use crate::curl::LOOP_RISK;
use crate::effect_guess::declare_guessed_effect;
use crate::failed_requests::leave_out_failed_requests;
use crate::id_names::is_fixed_id;
use crate::imported_protocol::{ImportedProtocol, no_request_error};
use crate::imported_request::{ImportedRequest, RequestsAndNotes, distinct_origins};
use crate::login::{add_login, find_credentials};
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{
    KEY_PLACEHOLDER_START, Placeholders, VALUE_PLACEHOLDER, reference_marker,
};
use crate::recorded_response::RecordedResponse;
use crate::response_variables::FixedValue;
use crate::search_endpoints::method_to_send;
use crate::{request, source_comparison};

pub(crate) use self::links::link_values;

/// Browsers may leave the cookies out of a recording.
const UNUSED_LOGIN_NOTE: &str = "No step uses a token or a cookie of the login. Capture its token, or add “cookies: true” if it sets a cookie.";
const UNKNOWN_RESPONSES_NOTE: &str = "Commands don't show what a success looks like, and many sites refuse a form with status 200. Give each form an “expect”, such as {status: 302}.";

pub(crate) fn build_flow(
    title: &str,
    (mut requests, mut notes): RequestsAndNotes,
    pasted_cookies: PastedCookies,
) -> Result<ImportedProtocol, String> {
    // Only `login` can go to another service.
    let foreign_login =
        requests.iter().position(|raw| raw.token.is_some()).map(|index| requests.remove(index));
    leave_out_failed_requests(&mut requests, &mut notes);
    if requests.len() > MAX_FLOW_STEPS {
        requests.truncate(MAX_FLOW_STEPS);
        notes.push(format!("Only the first {MAX_FLOW_STEPS} requests were taken."));
    }
    let recorded_paths = Vec::from_iter(requests.iter().map(|raw| raw.path.clone()));
    link_values(&mut requests, &mut notes);
    let login = foreign_login.is_none().then(|| prepare_login(&mut requests)).flatten();
    let has_jar = needs_cookie_jar(&requests, login.as_ref());
    let cookies = (has_jar || pasted_cookies == PastedCookies::Kept)
        .then(|| credentials::take_cookies(&mut requests))
        .flatten();
    let setup = login.as_ref().map(|login| login.setup.clone()).unwrap_or_default();
    make_names_unique(&mut requests, &setup);
    share_one_key(&mut requests);
    for (raw, recorded_path) in requests.iter_mut().zip(&recorded_paths) {
        page_headers::derive_from_node(raw, recorded_path);
    }
    remove_header_secrets_elsewhere(&mut requests, &mut notes);
    let steps = requests.iter_mut().enumerate().filter(|(index, _)| !setup.contains(index));
    mark_conflicting_credentials(&mut Vec::from_iter(steps.map(|(_, raw)| raw)));

    let mut keys = AuthHeaderCounts::default();
    let draft = build_draft(&mut requests, &setup, has_jar, &mut keys, &mut notes);

    if draft.steps.is_empty() {
        return Err(no_request_error(&notes));
    }

    let pass_s = draft.recorded_length_s();
    let mut file = draft.into_protocol(title, &mut notes);
    share_common_headers(&mut file);
    file.auth = keys.into_most_common(&mut notes);
    file.cookies = has_jar.then_some(true);
    let nodes = distinct_origins(&requests);
    let credentials = match &foreign_login {
        Some(raw @ ImportedRequest { token: Some(token), .. }) => {
            add_login(&mut file, raw, token.clone(), &nodes, &mut notes);
            find_credentials(&file, raw)
        }
        _ if file.auth == Some(cookie_auth()) => cookies.clone(),
        _ => file.auth.as_ref().and_then(|auth| {
            requests.iter().find_map(|raw| ImportedCredentials::from_headers(&raw.headers, auth))
        }),
    };
    source_comparison::note_different_credentials(&requests, &file, &mut notes);
    if has_jar {
        notes.push("Each client keeps its own cookies, which needs the native engine.".into());
        notes.extend(
            requests
                .iter()
                .any(|raw| raw.response.is_none() && raw.body.is_some())
                .then(|| UNKNOWN_RESPONSES_NOTE.into()),
        );
    }
    if login.as_ref().is_some_and(|login| !login.yields_token) && !has_jar {
        notes.push(UNUSED_LOGIN_NOTE.into());
    }
    if let Some(login) = &login {
        // Its variables have become credentials instead.
        if requests.iter().all(|raw| !raw.contains(VALUE_PLACEHOLDER)) {
            notes.withdraw(NoteKind::NewPlaceholder(VALUE_PLACEHOLDER));
        }
        notes.push_front(NoteKind::AboutOperation, login.describe());
    }
    let cookies = credentials::cookies_beside_key(&file, cookies, &mut notes);
    Ok(ImportedProtocol {
        cookies,
        pass_s,
        user: login.and_then(|login| login.user),
        ..ImportedProtocol::new(file, nodes, notes, credentials)
    })
}

/// `setup` has the indices of the requests that each client sends once. With a cookie jar, no
/// request keeps its pasted cookies.
fn build_draft(
    requests: &mut [ImportedRequest],
    setup: &BTreeSet<usize>,
    has_jar: bool,
    keys: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> FlowDraft {
    let mut draft = FlowDraft::default();
    for (index, raw) in requests.iter_mut().enumerate() {
        raw.has_cookies &= !has_jar;
        let mut step = Step::new(to_operation(raw, keys, notes), raw);
        let is_write = step.operation.kind == OperationKind::Write;
        step.operation.expect =
            expect_recorded_response(raw, has_jar).filter(|_| is_write).into_iter().collect();
        match &raw.polling {
            Some(polling) if !is_write && !setup.contains(&index) => {
                step.operation.expect.0.push(polling.expect.clone());
                step.retry = Some(polling.to_retry());
                notes.push(
                    "A loop that waits for a value became “retry”. Check its deadline.".into(),
                );
            }
            Some(_) => step.evidence.risk = step.evidence.risk.or(Some(LOOP_RISK)),
            None => {}
        }
        draft.fixed_values.extend(raw.fixed_values.iter().cloned());
        if setup.contains(&index) {
            draft.setup.push(step);
        } else {
            draft.steps.push(step);
        }
    }
    draft
}

/// Applications refuse a form with another kind of response, and often without an error status.
fn expect_recorded_response(write: &ImportedRequest, has_jar: bool) -> Option<ExpectationSpec> {
    let response = write.response.as_deref()?;
    let with_status =
        |status: Value| ExpectationSpec { status: Some(status), ..ExpectationSpec::default() };
    let no_redirect = BodyConditionSpec {
        header: Some("Location".into()),
        present: Some(false),
        ..BodyConditionSpec::default()
    };
    match response.redirect_status.unwrap_or(response.status) {
        301..=303 => Some(with_status("301-303".into())),
        200..=299 if let Some(json) = expect_recorded_json(response) => {
            let is_created =
                response.status == 201 && write.method_or_default() == HttpMethod::Post;
            Some(ExpectationSpec { status: is_created.then(|| 201.into()), ..json })
        }
        // A PUT creates its record only once.
        201 if write.method_or_default() == HttpMethod::Post => Some(with_status(201.into())),
        200..=299 if has_jar && response.location().is_none() => {
            Some(ExpectationSpec { condition: no_redirect, ..with_status("2xx".into()) })
        }
        _ => None,
    }
}

/// The top-level keys and the success flag of a JSON object. A refusal usually has other keys.
fn expect_recorded_json(response: &RecordedResponse) -> Option<ExpectationSpec> {
    let members: Map<String, Value> = parse_json(response.body.as_bytes()).ok()?;
    let is_flag = |name: &&str| members.get(*name) == Some(&Value::Bool(true));
    let condition = ["success", "ok"].into_iter().find(is_flag).map(|name| BodyConditionSpec {
        pointer: Some(format!("/{name}")),
        is: Some(true.into()),
        ..BodyConditionSpec::default()
    });
    // Servers may leave out a null, and a map by IDs has other keys each time.
    let keys = members.iter().filter(|(name, value)| {
        !value.is_null() && !is_fixed_id("/", name) && !name.has_placeholder()
    });
    let keys = Vec::from_iter(keys.map(|(name, _)| name.clone()));
    let condition = condition.unwrap_or_default();
    (!keys.is_empty()).then_some(ExpectationSpec { status: None, keys, condition })
}

/// Each step would choose its own `${key}`, but commands in order mean the same record.
fn share_one_key(requests: &mut [ImportedRequest]) {
    let marker = reference_marker("key");
    for text in requests.iter_mut().flat_map(ImportedRequest::texts_mut) {
        *text = text.replace(KEY_PLACEHOLDER_START, &marker);
    }
    let value = FixedValue { name: "id".into(), marker, template: "fwit-${uuid}".into() };
    if let Some(first) = requests.first_mut() {
        first.fixed_values.push(value);
    }
}

/// Whether the steps need cookies, and get them from their own responses.
fn needs_cookie_jar(requests: &[ImportedRequest], login: Option<&Login>) -> bool {
    if requests.iter().any(|request| request.uses_cookie_jar) {
        return true;
    }
    let responses = requests.iter().filter_map(|request| request.response.as_deref());
    let received = BTreeSet::from_iter(
        responses.flat_map(|response| response.cookies()).map(|cookie| cookie.0),
    );
    let pairs = requests
        .iter()
        .filter_map(|request| request.header("cookie"))
        .flat_map(|header| header.split(';'));
    let sent = BTreeSet::from_iter(pairs.filter_map(|pair| Some(pair.split_once('=')?.0.trim())));
    match login {
        Some(login) if !login.yields_token => !sent.is_empty() || !received.is_empty(),
        _ => !sent.is_disjoint(&received) && (login.is_some() || sent.is_subset(&received)),
    }
}

/// A fixed secret becomes the run's key, which all requests send. So it can't share its header
/// with a token. Such a request loses the header, and gets a risk.
fn mark_conflicting_credentials(steps: &mut [&mut ImportedRequest]) {
    let headers = steps.iter().flat_map(|raw| &raw.headers);
    let with_token =
        headers.filter(|(name, value)| is_credential_header(name) && value.has_marker());
    let token_headers = Vec::from_iter(with_token.map(|(name, _)| name.to_ascii_lowercase()));
    for raw in steps {
        let count = raw.headers.len();
        raw.headers.retain(|(name, value)| {
            value.has_marker() || !token_headers.contains(&name.to_ascii_lowercase())
        });
        if raw.headers.len() < count {
            raw.evidence
                .risk
                .get_or_insert("has fixed credentials in the header of a captured token");
        }
    }
}

/// Writes the literal headers that all requests have only once.
fn share_common_headers(file: &mut ProtocolFile) {
    let operations = file.operations.iter_mut().map(|operation| &mut operation.request.headers);
    let setup = file.client_setup.iter_mut().map(|step| &mut step.request.headers);
    let all = Vec::from_iter(operations.chain(setup));
    let [first, others @ ..] = &all[..] else { return };
    let is_common = |(name, value): &(&String, &String)| {
        !value.has_placeholder() && others.iter().all(|headers| headers.get(*name) == Some(value))
    };
    file.headers =
        first.iter().filter(is_common).map(|(name, value)| (name.clone(), value.clone())).collect();
    for headers in all {
        headers.retain(|name, _| !file.headers.contains_key(name));
    }
}

/// The operation has no name yet.
fn to_operation(
    raw: &mut ImportedRequest,
    keys: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> OperationSpec {
    let method = method_to_send(raw, notes);
    raw.is_step = true;
    let request = request::to_redacted_request_spec(method, raw, keys, notes);
    let mut operation = OperationSpec::without_key(String::new(), request);
    declare_guessed_effect(&mut operation, &raw.evidence);
    operation
}

/// The operation that a request would become, without counting its secrets or noting anything.
fn preview_operation(raw: &ImportedRequest) -> OperationSpec {
    to_operation(&mut raw.clone(), &mut AuthHeaderCounts::default(), &mut Notes::default())
}

#[cfg(test)]
mod tests;

//! Turns commands or a recording into one flow.
//!
//! Until the protocol is written, each value of a pass is a marker that no other value shares.

mod common_headers;
mod cookie_jar;
mod draft;
mod fields;
mod fixed_credentials;
mod links;
mod login;
mod names;
mod operation;
mod places;
mod protocol;
#[cfg(test)]
mod tests;
mod unique_values;
mod unsafe_steps;
mod variable_places;

use std::collections::BTreeSet;

use fwit_plan::protocol::MAX_FLOW_STEPS;

use self::common_headers::share_common_headers;
use self::cookie_jar::needs_cookie_jar;
use self::draft::{FlowDraft, Step};
use self::operation::to_operation;
use crate::auth::{AuthHeaderCounts, cookie_auth};
use crate::cookies::{self, PastedCookies};
use crate::credentials::ImportedCredentials;
use crate::failed_requests::leave_out_failed_requests;
use crate::header_secrets::remove_header_secrets_elsewhere;
use crate::imported_protocol::{ImportedProtocol, no_request_error};
use crate::imported_request::{ImportedRequest, RequestsAndNotes, distinct_origins};
use crate::login::add_login;
use crate::login_credentials::find_credentials;
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{KEY_PLACEHOLDER_START, VALUE_PLACEHOLDER};
use crate::reference_markers::reference_marker;
use crate::response_variables::FixedValue;
use crate::source_comparison;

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
    links::link_values(&mut requests, &mut notes);
    let login = foreign_login.is_none().then(|| login::prepare_login(&mut requests)).flatten();
    let has_jar = needs_cookie_jar(&requests, login.as_ref());
    let cookies = (has_jar || pasted_cookies == PastedCookies::Kept)
        .then(|| cookies::take_cookies(&mut requests))
        .flatten();
    let setup = login.as_ref().map(|login| login.setup_requests(&requests)).unwrap_or_default();
    unique_values::make_names_unique(&mut requests, &setup);
    share_one_key(&mut requests);
    remove_header_secrets_elsewhere(&mut requests, &mut notes);
    let steps = requests.iter_mut().enumerate().filter(|(index, _)| !setup.contains(index));
    fixed_credentials::mark_conflicting_credentials(&mut Vec::from_iter(steps.map(|(_, raw)| raw)));

    let mut keys = AuthHeaderCounts::default();
    let mut draft = build_draft(&mut requests, &setup, has_jar, &mut keys, &mut notes);
    draft.leave_out_unsafe_steps(&mut notes);
    if draft.steps.is_empty() {
        return Err(no_request_error(&notes));
    }

    let mut file = draft.to_protocol(title, &mut notes);
    share_common_headers(&mut file);
    file.auth = keys.into_most_common(&mut notes);
    file.cookies = has_jar;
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
    }
    if let Some(login) = login {
        // Its variables have become credentials instead.
        if requests.iter().all(|raw| !raw.contains(VALUE_PLACEHOLDER)) {
            notes.withdraw(NoteKind::NewPlaceholder(VALUE_PLACEHOLDER));
        }
        notes.push_front(NoteKind::Other, login.describe());
    }
    let cookies = cookies::cookies_beside_key(&file, cookies, &mut notes);
    Ok(ImportedProtocol { cookies, ..ImportedProtocol::new(file, nodes, notes, credentials) })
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
        // Frameworks such as Django refuse a form over https that names no origin.
        if has_jar && raw.origin.starts_with("https:") && raw.header("origin").is_some() {
            step.operation.request.headers.insert("Origin".into(), raw.origin.clone());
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

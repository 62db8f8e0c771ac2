//! Finds the login of a flow, which each client sends once with its own credentials.

use std::collections::BTreeSet;

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::placeholder_names;
use fwit_plan::secret::{
    SECRET_MASK, is_credential_header, is_csrf_name, is_literal_secret, letters_in_lower_case,
};

use super::preview_operation;
use crate::credentials::{ImportedCredentials, api_key_template};
use crate::effect_guess::may_change_record;
use crate::fields::{FieldPlace, auth_spec_from_header, list_fields, replace_fields};
use crate::imported_protocol::USERS_FILE;
use crate::imported_request::ImportedRequest;
use crate::placeholders::{KEY_PLACEHOLDER, MARKER_SIGN, Placeholders, VALUE_PLACEHOLDER};
use crate::risk::{LOGIN_WORDS, can_be_login, find_risk, is_login_endpoint};

/// Endings of the fields that name the user, the most specific first.
const USER_FIELD_ENDINGS: [&str; 6] = ["username", "email", "login", "user", "userid", "name"];

pub(super) struct Login {
    /// The indices of the requests that each client sends once.
    pub setup: BTreeSet<usize>,
    label: String,
    /// Whether later requests send a value of its response as their secret.
    pub yields_token: bool,
    /// The name and the password in the source, unless one is a variable.
    pub user: Option<[ImportedCredentials; 2]>,
    has_user: bool,
    has_api_key: bool,
}

fn is_password_field(name: &str) -> bool {
    let name = letters_in_lower_case(name);
    ["password", "passwd", "pwd", "pass", "passphrase"]
        .iter()
        .any(|end| name.trim_end_matches(']').ends_with(end))
}

/// The name of its one field with a password. A form with two of them sets a password.
fn find_password_field(request: &ImportedRequest) -> Option<String> {
    let names = list_fields(request, FieldPlace::Body).into_iter().map(|(name, _)| name);
    let mut passwords =
        names.filter(|name| is_password_field(name) || request.passwords.has_field(name));
    passwords.next().filter(|_| passwords.next().is_none())
}

/// The names of the fields with the user and the password.
fn find_credential_fields(request: &ImportedRequest) -> Option<(String, String)> {
    let password = find_password_field(request)?;
    let mut fields = list_fields(request, FieldPlace::Body);
    // The user has not typed what a page supplies.
    fields
        .retain(|(name, value)| !is_csrf_name(name) && (*name == password || !value.has_marker()));
    let names = Vec::from_iter(fields.into_iter().map(|(name, _)| name));
    let others = || names.iter().filter(|name| **name != password);
    let named = USER_FIELD_ENDINGS.iter().find_map(|ending| {
        others().find(|name| letters_in_lower_case(name).trim_end_matches(']').ends_with(ending))
    });
    let user = named.or_else(|| names.iter().take_while(|name| **name != password).last())?;
    Some((user.clone(), password))
}

fn literal_value(request: &ImportedRequest, field: &str) -> Option<ImportedCredentials> {
    let (_, value) =
        list_fields(request, FieldPlace::Body).into_iter().find(|(name, _)| name == field)?;
    (!value.has_placeholder() && !value.contains(SECRET_MASK)).then_some(ImportedCredentials(value))
}

fn yields_token(request: &ImportedRequest, later: &[ImportedRequest]) -> bool {
    let secrets = || {
        later.iter().flat_map(|later| &later.headers).filter(|(name, _)| is_credential_header(name))
    };
    request.outputs.iter().any(|output| secrets().any(|(_, value)| value.contains(&output.marker)))
}

/// Finds the first login, and replaces its credentials by placeholders.
pub(super) fn prepare_login(requests: &mut [ImportedRequest]) -> Option<Login> {
    let yields_token = |index: usize| yields_token(&requests[index], &requests[index + 1..]);
    let is_form_login = |request: &ImportedRequest| {
        let path = letters_in_lower_case(strip_query(&request.path));
        let sets_cookie =
            request.response.as_ref().is_some_and(|response| response.cookies().next().is_some());
        let is_signup = ["register", "signup"].iter().any(|word| path.contains(word));
        // A setup is sent without asking, so a form that edits a user must not pass for the login.
        let may_begin_session =
            sets_cookie && !may_change_record(&preview_operation(request), &request.evidence);
        let is_named = LOGIN_WORDS.iter().any(|word| path.contains(word));
        // Without a user, a password elsewhere confirms a change.
        !is_signup
            && (is_named && find_password_field(request).is_some()
                || may_begin_session && find_credential_fields(request).is_some())
    };
    let index = (0..requests.len())
        .filter(|index| can_be_login(&requests[*index]))
        .find(|index| yields_token(*index) || is_form_login(&requests[*index]))?;
    let setup = list_setup_requests(requests, index)?;
    let yields_token = yields_token(index);
    let request = &mut requests[index];
    let credentials = find_credential_fields(request);
    let user = credentials.as_ref().and_then(|(user, password)| {
        Some([literal_value(request, user)?, literal_value(request, password)?])
    });
    if let Some((user, password)) = &credentials {
        // A command's variables have become placeholders, which count as values here.
        request.body = request
            .body
            .take()
            .map(|body| body.replace(VALUE_PLACEHOLDER, "-").replace(KEY_PLACEHOLDER, "-"));
        replace_fields(request, &mut |field| match field.name {
            name if name == user => Some(format!("${{{USERS_FILE}.name")),
            name if name == password => Some(format!("${{{USERS_FILE}.password")),
            _ => None,
        });
    }
    let has_api_key = replace_first_secret(request);
    Some(Login {
        setup,
        label: request.label(),
        yields_token,
        user,
        has_user: credentials.is_some(),
        has_api_key,
    })
}

/// Makes a secret in the body, or else in `Authorization`, the run's key.
fn replace_first_secret(request: &mut ImportedRequest) -> bool {
    let mut is_found = false;
    replace_fields(request, &mut |field| {
        let is_secret = field.place == FieldPlace::Body
            && is_literal_secret(field.name, field.value)
            && !is_csrf_name(field.name);
        (is_secret && !std::mem::replace(&mut is_found, true)).then(|| "${api_key".into())
    });
    let header = request.headers.iter_mut().find(|(name, value)| {
        name.eq_ignore_ascii_case("authorization") && !value.has_placeholder()
    });
    let Some((name, value)) = header.filter(|_| !is_found) else { return is_found };
    let auth = auth_spec_from_header(name, value);
    *value = api_key_template(&auth);
    true
}

/// The indices of the login, of its form, and of the requests that supply their values.
///
/// `None` if one of them must be off. A setup has no switch, so all remain steps then.
fn list_setup_requests(requests: &[ImportedRequest], login: usize) -> Option<BTreeSet<usize>> {
    let path = strip_query(&requests[login].path);
    let mut setup = BTreeSet::from([login]);
    for (index, request) in requests[..login].iter().enumerate().rev() {
        let final_path =
            request.response.as_ref().and_then(|response| response.final_path.as_deref());
        let is_form = strip_query(final_path.unwrap_or(&request.path)) == path;
        let is_needed = request
            .outputs
            .iter()
            .any(|output| setup.iter().any(|user| requests[*user].contains(&output.marker)));
        if is_needed && !is_form && has_risk(request) {
            return None;
        }
        if is_form || is_needed {
            setup.insert(index);
        }
    }
    Some(setup)
}

/// A login creates nothing, so every value that a request before it has captured is foreign.
fn has_risk(request: &ImportedRequest) -> bool {
    let spec = preview_operation(request);
    let text = to_compact_string(&spec.request);
    let foreign = placeholder_names(&text)
        .filter(|name| name.contains(MARKER_SIGN))
        .map(|name| (name.into(), String::new()));
    !is_login_endpoint(request) && find_risk(&spec, &request.evidence, &foreign.collect()).is_some()
}

impl Login {
    pub fn describe(&self) -> String {
        let mut text =
            format!("{} is the login, which each client sends once before the load.", self.label);
        if self.has_user {
            text += &format!(
                " Supply the data file “{USERS_FILE}” with the columns name and password, one row for each client: in the form, or with --data {USERS_FILE}=FILE."
            );
        }
        if self.has_api_key {
            text += " Pass its other secret in the Credentials field, or with --key-env.";
        }
        text
    }
}

//! Finds the requests that log in, and the values that they send and return.

use std::collections::BTreeSet;

use super::file::{OperationSpec, ProtocolFile, RequestSpec, StepSpec};
use super::path_parts::last_fixed_segment;
use super::placeholder::CLIENT_KEY_NAME;
use super::request_fields::edit_body_fields;
use super::request_verbs::{RequestEffect, is_login_path, is_session_path};
use super::template_text::placeholder_names;
use crate::json::to_compact_string;
use crate::secret::mentions_password;

/// Whether each of the steps that follow `setup` logs in with a password.
pub(super) fn find_password_logins(
    file: &ProtocolFile,
    setup: &[StepSpec],
    steps: &[&OperationSpec],
) -> Vec<bool> {
    let requests = || steps.iter().map(|step| &step.request);
    let setup = setup.iter().map(|step| &step.request);
    let earlier = file.login.iter().map(|login| &login.request).chain(setup);
    // With another password than the first one, a request is no login.
    let password = earlier.chain(requests()).find_map(only_password);
    // A sign-up sends the same password, but before the login.
    let last_sender =
        requests().rfind(|request| password.is_some() && only_password(request) == password);
    let is_login = |request: &RequestSpec| {
        last_sender.is_some_and(|login| login.path == request.path)
            && only_password(request).is_some()
    };
    requests().map(is_login).collect()
}

/// Such a login may have no password.
fn is_named_login(step: &OperationSpec) -> bool {
    step.capture.contains_key(CLIENT_KEY_NAME)
        || step.request.method.has_body() && is_login_path(&last_fixed_segment(&step.request.path))
}

/// A request that confirms a change with the password does more than that.
pub(super) fn only_logs_in(step: &OperationSpec) -> bool {
    let starts_session = is_session_path(&last_fixed_segment(&step.request.path))
        && only_password(&step.request).is_some();
    (is_named_login(step) || starts_session)
        && RequestEffect::from_spec(step) == RequestEffect::Write
}

/// The names of the values that a login sends and returns.
#[derive(Default)]
pub(super) struct LoginValues {
    pub sent: BTreeSet<String>,
    pub returned: BTreeSet<String>,
}

impl LoginValues {
    pub fn new(file: &ProtocolFile, setup: &[StepSpec]) -> LoginValues {
        let mut values = LoginValues::default();
        if let Some(login) = &file.login {
            values.add_sent(&login.request);
        }
        let steps = Vec::from_iter(setup.iter().map(StepSpec::to_operation));
        // A password is the weakest sign, because a create may send one too.
        let has_named_login = file.login.is_some() || steps.iter().any(is_named_login);
        let by_password = find_password_logins(file, &[], &Vec::from_iter(&steps));
        for (step, is_password_login) in steps.iter().zip(by_password) {
            values.add_step(step, is_password_login && !has_named_login);
        }
        values
    }

    pub fn add_step(&mut self, step: &OperationSpec, is_password_login: bool) {
        if is_password_login || is_named_login(step) {
            self.add_sent(&step.request);
            self.returned.extend(step.capture.keys().cloned());
            return;
        }
        // A later capture replaces an earlier one of the same name.
        for name in step.capture.keys() {
            self.sent.remove(name);
            self.returned.remove(name);
        }
    }

    fn add_sent(&mut self, request: &RequestSpec) {
        self.sent.extend(placeholder_names(&to_compact_string(request)).map(String::from));
    }
}

/// The templates of the fields that have a password.
pub(super) fn list_passwords(request: &RequestSpec) -> Vec<String> {
    let mut passwords = Vec::new();
    edit_body_fields(&mut request.clone(), &mut |name, value| {
        if !value.is_empty()
            && (mentions_password(name) || placeholder_names(value).any(mentions_password))
        {
            passwords.push(value.clone());
        }
    });
    passwords
}

/// A form with two of them sets a password.
fn only_password(request: &RequestSpec) -> Option<String> {
    let [password] = list_passwords(request).try_into().ok()?;
    Some(password)
}

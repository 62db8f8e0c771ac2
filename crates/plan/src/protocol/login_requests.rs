//! Finds the requests that log in, and the values that they send and return.

use std::collections::BTreeSet;

use super::file::{OperationSpec, ProtocolFile, RequestSpec};
use super::path_parts::last_fixed_segment;
use super::placeholder::CLIENT_KEY_NAME;
use super::request_fields::edit_body_fields;
use super::request_verbs::{RequestEffect, is_login_path, is_session_path};
use super::template_text::placeholder_names;
use crate::json::to_compact_string;
use crate::secret::mentions_password;

/// Whether each step logs in, judged only by its sender's first password.
pub(super) fn find_password_logins(password: Option<&str>, steps: &[&OperationSpec]) -> Vec<bool> {
    let requests = || steps.iter().map(|step| &step.request);
    // A sign-up sends the same password, but before the login.
    let last_sender = requests()
        .rfind(|request| password.is_some() && only_password(request).as_deref() == password);
    let is_login = |request: &RequestSpec| {
        last_sender.is_some_and(|login| login.path == request.path)
            && only_password(request).is_some()
    };
    requests().map(is_login).collect()
}

/// Such a login may have no password.
pub(super) fn is_named_login(step: &OperationSpec) -> bool {
    step.capture.contains_key(CLIENT_KEY_NAME)
        || step.request.method.has_body() && is_login_path(&last_fixed_segment(&step.request.path))
}

/// Any request with a password counts, for rules in which a missed login would cost an account.
pub(super) fn may_log_in(step: &OperationSpec) -> bool {
    is_named_login(step) || !list_passwords(&step.request).is_empty()
}

/// A request that confirms a change with the password does more than that.
pub(super) fn only_logs_in(step: &OperationSpec) -> bool {
    let starts_session = is_session_path(&last_fixed_segment(&step.request.path))
        && only_password(&step.request).is_some();
    (is_named_login(step) || starts_session)
        && RequestEffect::from_spec(step) == RequestEffect::Write
}

/// Unlike the sender of a password elsewhere, it can't be a sign-up or a confirmation.
pub(super) fn is_certain_login(step: &OperationSpec) -> bool {
    only_password(&step.request).is_some() && only_logs_in(step)
}

/// The names of the values that a login sends and returns.
#[derive(Clone, Default)]
pub(super) struct LoginValues {
    pub sent: BTreeSet<String>,
    pub returned: BTreeSet<String>,
}

impl LoginValues {
    pub fn new(file: &ProtocolFile) -> LoginValues {
        let mut values = LoginValues::default();
        if let Some(login) = &file.login {
            values.add_sent(&login.request);
        }
        values
    }

    pub fn add_step(&mut self, step: &OperationSpec, is_password_login: bool) {
        if is_password_login || is_named_login(step) {
            self.add_sent(&step.request);
            self.returned.extend(step.capture.keys().cloned());
            return;
        }
        self.forget(step.capture.keys());
    }

    /// For the names to which a later capture or a step's `set` gives other values.
    pub fn forget<'n>(&mut self, names: impl IntoIterator<Item = &'n String>) {
        for name in names {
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
pub(super) fn only_password(request: &RequestSpec) -> Option<String> {
    let [password] = list_passwords(request).try_into().ok()?;
    Some(password)
}

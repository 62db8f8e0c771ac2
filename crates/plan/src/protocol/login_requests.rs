//! Finds the requests that log in.

use super::file::{OperationSpec, RequestSpec};
use super::path_parts::{has_word, is_login_path, last_fixed_segment};
use super::placeholder::CLIENT_KEY_NAME;
use super::request_effect::RequestEffect;
use super::request_fields::edit_body_fields;
use super::template_text::placeholder_names;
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
fn is_named_login(step: &OperationSpec) -> bool {
    step.capture.contains_key(CLIENT_KEY_NAME)
        || step.request.method.has_body() && is_login_path(&last_fixed_segment(&step.request.path))
}

/// A request that confirms a change with the password does more than that.
pub(super) fn only_logs_in(step: &OperationSpec) -> bool {
    let starts_session =
        has_word(&last_fixed_segment(&step.request.path), &["session", "sessions"])
            && only_password(&step.request).is_some();
    (is_named_login(step) || starts_session) && RequestEffect::of(step) == RequestEffect::Create
}

/// Unlike the sender of a password elsewhere, it can't be a sign-up or a confirmation.
pub(super) fn is_certain_login(step: &OperationSpec) -> bool {
    only_password(&step.request).is_some() && only_logs_in(step)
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

//! Finds the login and the logout among requests that are sent in order. Only outside of the
//! session between them may a request end on the login page.

use super::file::{ProtocolFile, RequestSpec, StepSpec};
use super::request_fields::edit_body_fields;
use super::request_verbs::may_end_session;
use super::template_text::placeholder_names;
use crate::secret::mentions_password;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LoginStage {
    BeforeLogin,
    Login,
    /// Also if there is no login.
    #[default]
    LoggedIn,
    /// The logout itself, and what follows it.
    LoggedOut,
}

impl LoginStage {
    /// For `client_setup`, which the protocol's `login` may follow.
    pub(super) fn list_for_client_setup(
        file: &ProtocolFile,
        steps_before_login: usize,
    ) -> Vec<LoginStage> {
        if file.login.is_none() {
            return LoginStage::list_for_setup(&file.client_setup);
        }
        let mut stages = vec![LoginStage::BeforeLogin; steps_before_login];
        stages.resize(file.client_setup.len(), LoginStage::LoggedIn);
        stages
    }

    /// For a setup that contains its own login, if it has one.
    pub(super) fn list_for_setup(steps: &[StepSpec]) -> Vec<LoginStage> {
        let requests = Vec::from_iter(steps.iter().map(|step| &step.request));
        list_stages(&requests, requests.iter().copied().find_map(only_password).as_deref())
    }

    /// For requests after the setup. With another password than the setup's, a request is no login.
    pub(super) fn list(file: &ProtocolFile, requests: &[&RequestSpec]) -> Vec<LoginStage> {
        let setup = file.client_setup.iter().map(|step| &step.request);
        let earlier = file.login.iter().map(|login| &login.request).chain(setup);
        list_stages(
            requests,
            earlier.chain(requests.iter().copied()).find_map(only_password).as_deref(),
        )
    }
}

fn list_stages(requests: &[&RequestSpec], password: Option<&str>) -> Vec<LoginStage> {
    // A sign-up sends the same password, but before the login.
    let last_sender = requests
        .iter()
        .rfind(|request| password.is_some() && only_password(request).as_deref() == password);
    let is_login = |request: &RequestSpec| {
        last_sender.is_some_and(|login| login.path == request.path)
            && only_password(request).is_some()
    };
    let mut stage =
        if last_sender.is_some() { LoginStage::BeforeLogin } else { LoginStage::LoggedIn };
    let stages = requests.iter().map(|request| {
        stage = match stage {
            _ if is_login(request) => LoginStage::Login,
            LoginStage::BeforeLogin => stage,
            _ if may_end_session(request) => LoginStage::LoggedOut,
            LoginStage::Login => LoginStage::LoggedIn,
            LoginStage::LoggedIn | LoginStage::LoggedOut => stage,
        };
        stage
    });
    stages.collect()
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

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
        let password = requests.iter().copied().find_map(only_password);
        list_stages(&requests, password.as_deref(), |_| true)
    }

    /// For requests after the setup.
    pub(super) fn list(file: &ProtocolFile, requests: &[&RequestSpec]) -> Vec<LoginStage> {
        list_stages(requests, first_password(file, requests).as_deref(), |_| true)
    }

    /// `may_be_logout` gets an index of the file's `client_teardown`.
    pub(super) fn list_for_client_teardown(
        file: &ProtocolFile,
        may_be_logout: impl Fn(usize) -> bool,
    ) -> Vec<LoginStage> {
        let requests = Vec::from_iter(file.client_teardown.iter().map(|step| &step.request));
        let password = first_password(file, &requests);
        list_stages(&requests, password.as_deref(), may_be_logout)
    }
}

/// With another password than the setup's, a later request is no login.
fn first_password(file: &ProtocolFile, requests: &[&RequestSpec]) -> Option<String> {
    let setup = file.client_setup.iter().map(|step| &step.request);
    let earlier = file.login.iter().map(|login| &login.request).chain(setup);
    earlier.chain(requests.iter().copied()).find_map(only_password)
}

/// `may_be_logout` is false for the index of a request that is known to change a record instead.
fn list_stages(
    requests: &[&RequestSpec],
    password: Option<&str>,
    may_be_logout: impl Fn(usize) -> bool,
) -> Vec<LoginStage> {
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
    let stages = requests.iter().enumerate().map(|(index, request)| {
        stage = match stage {
            _ if is_login(request) => LoginStage::Login,
            LoginStage::BeforeLogin => stage,
            _ if may_end_session(request) && may_be_logout(index) => LoginStage::LoggedOut,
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

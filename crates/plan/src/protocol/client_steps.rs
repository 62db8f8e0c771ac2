//! The requests that each client sends once, before and after the load.

mod teardown;

pub use self::teardown::ClientTeardownStep;
use super::file::{CaptureSpec, ProtocolFile};
use super::http_method::HttpMethod;
use super::login::Login;
use super::operation::Operation;
use super::placeholder::{CLIENT_PLACEHOLDER, Placeholder};
use super::request::RequestTemplate;
use super::value_source::is_supplied;
use crate::secret::{is_csrf_name, mentions_password};

#[derive(Debug, Default)]
pub struct ClientSteps {
    pub setup: Vec<Operation>,
    pub teardown: Vec<ClientTeardownStep>,
    /// A client's own login follows this many requests of the setup.
    pub(crate) steps_before_login: usize,
    /// The names of the values that a new session replaces: CSRF tokens, and those of the login.
    session_values: Vec<String>,
}

impl ClientSteps {
    pub(super) fn new(
        mut setup: Vec<Operation>,
        mut teardown: Vec<Operation>,
        file: &ProtocolFile,
        login: Option<&Login>,
    ) -> ClientSteps {
        setup.iter_mut().chain(&mut teardown).for_each(|step| step.is_client_step = true);
        let teardown = teardown.into_iter().zip(&file.client_teardown).map(|(operation, spec)| {
            ClientTeardownStep::new(&setup, operation, &spec.request, login)
        });
        ClientSteps {
            teardown: teardown.collect(),
            steps_before_login: login
                .map_or(0, |login| count_steps_before_login(&setup, file, login)),
            session_values: login
                .map(|login| list_session_values(&setup, login))
                .unwrap_or_default(),
            setup,
        }
    }

    pub fn is_session_value(&self, name: &str) -> bool {
        self.session_values.iter().any(|known| known == name)
    }

    /// Whether a request of the setup is sent again with each renewal of the login.
    pub fn is_repeated_with_login(&self, step: &Operation) -> bool {
        !is_write(step) && step.captures.keys().any(|name| self.is_session_value(name))
    }
}

fn is_write(step: &Operation) -> bool {
    !matches!(step.request.method, HttpMethod::Get | HttpMethod::Head | HttpMethod::Options)
}

fn captures(step: &Operation, placeholder: &Placeholder) -> bool {
    matches!(placeholder, Placeholder::Named(name) if step.captures.contains_key(name))
}

/// The number of steps up to the one that captures the last missing value of a request.
fn count_capturing_steps(setup: &[Operation], request: &RequestTemplate) -> usize {
    let first_capture = |(found, _)| setup.iter().position(|step| captures(step, found));
    request.placeholders().filter_map(first_capture).max().map_or(0, |index| index + 1)
}

/// A login needs the values that it sends, and the sign-up that has sent its credentials.
fn count_steps_before_login(setup: &[Operation], file: &ProtocolFile, login: &Login) -> usize {
    let sent = login.request.placeholders().map(|(found, _)| found);
    let credentials = Vec::from_iter(sent.filter(|found| is_chosen_by_user(found)));
    let sign_up = setup.iter().zip(&file.client_setup).position(|(step, spec)| {
        !credentials.is_empty()
            && credentials.iter().all(|found| uses(step, found))
            && spec.request.body.as_ref().is_some_and(|body| mentions_password(&body.to_string()))
    });
    count_capturing_steps(setup, &login.request).max(sign_up.map_or(0, |index| index + 1))
}

fn list_session_values(setup: &[Operation], login: &Login) -> Vec<String> {
    let is_of_session = |(name, place): &(&String, &CaptureSpec)| {
        is_csrf_name(name)
            || is_csrf_name(&place.to_string())
            || login.request.placeholders().any(|(found, _)| found.has_name(name))
    };
    let captures = setup.iter().flat_map(|step| &step.captures);
    captures.filter(is_of_session).map(|(name, _)| name.clone()).collect()
}

/// An existing record may have such a value too.
fn is_chosen_by_user(placeholder: &Placeholder) -> bool {
    is_supplied(placeholder) || placeholder.has_name(CLIENT_PLACEHOLDER)
}

fn uses(step: &Operation, placeholder: &Placeholder) -> bool {
    step.request.placeholders().any(|(found, _)| found == placeholder)
}

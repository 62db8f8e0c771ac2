//! The requests that each client sends once, before and after the load.

use super::file::{CaptureSpec, ProtocolFile};
use super::login::Login;
use super::login_stage::SessionTracker;
use super::operation::Operation;
use super::placeholder::is_chosen_by_user;
use super::teardown::{TeardownOwner, TeardownStep, count_capturing_steps, is_write, uses};
use crate::secret::{is_csrf_name, mentions_password};

#[derive(Debug, Default)]
pub struct ClientSteps {
    /// Those of all clients. A flow may have its own part of them.
    pub setup: Vec<Operation>,
    pub teardown: Vec<TeardownStep>,
    /// A client's own login follows this many requests of the setup.
    pub(crate) steps_before_login: usize,
    /// The names of the values that a new session replaces: CSRF tokens, and those of the login.
    session_values: Vec<String>,
}

impl ClientSteps {
    pub(super) fn new(
        mut setup: Vec<Operation>,
        teardown: Vec<Operation>,
        file: &ProtocolFile,
        login: Option<&Login>,
    ) -> ClientSteps {
        let steps_before_login =
            login.map_or(0, |login| count_steps_before_login(&setup, file, login));
        let setups = file.client_setup.chunk_by(|a, b| a.flow == b.flow);
        let stages = setups.flat_map(|steps| {
            let flow = steps[0].flow.as_deref();
            SessionTracker::new(file).follow_client_setup(flow, steps_before_login)
        });
        for (step, stage) in setup.iter_mut().zip(stages) {
            step.is_client_step = true;
            step.login_stage = stage;
        }
        let session = SessionTracker::after_client_setup(file, None, steps_before_login);
        ClientSteps {
            teardown: TeardownStep::list(TeardownOwner::Client, &setup, teardown, session, file),
            steps_before_login,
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

//! Finds the login and the logout among requests that are sent in order. Only outside of the
//! session between them may a request end on the login page.
//!
//! A request is a certain login if it posts one password to a path such as `/login` or `/session`.
//! Until the logout, a password that is sent elsewhere only confirms a change or creates something.
//! Without such a session, and if no certain login follows, the presumed login is the last request
//! that sends the sender's first password: in `POST /users`, `POST /check`, it is the second.
//!
//! These cases are ambiguous, and need an `expect` in the plan:
//!
//! - Of two different logins, one is at a path such as `/check`. It is taken for a sign-up or a
//!   confirmation.
//! - A login at such a path is followed by a confirmation with the same password. The login is
//!   taken for a sign-up, so the requests between the two may lead to the form.

use super::file::{OperationSpec, ProtocolFile, StepSpec};
use super::login_requests::{find_password_logins, is_certain_login, only_password};
use super::request_effect::RequestEffect;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LoginStage {
    /// Also the read directly before a later login, which may show its form.
    BeforeLogin,
    Login,
    /// Also if there is no login.
    #[default]
    LoggedIn,
    /// The logout itself, and what follows it.
    LoggedOut,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Session {
    Absent,
    /// The request that has sent the password may have been a sign-up.
    Presumed,
    Certain,
}

/// Follows the session of one sender: the run, or a client. Its setup comes first. Each flow, lone
/// operation and teardown then continues with a clone.
#[derive(Clone)]
pub(super) struct SessionTracker<'a> {
    file: &'a ProtocolFile,
    session: Session,
    /// The template of the first password that the sender has sent.
    password: Option<String>,
}

impl<'a> SessionTracker<'a> {
    pub fn new(file: &'a ProtocolFile) -> SessionTracker<'a> {
        SessionTracker { file, session: Session::Absent, password: None }
    }

    pub fn after_client_setup(
        file: &'a ProtocolFile,
        flow: Option<&str>,
        steps_before_login: usize,
    ) -> SessionTracker<'a> {
        let mut session = SessionTracker::new(file);
        session.follow_client_setup(flow, steps_before_login);
        session
    }

    /// Follows the setup of a flow's clients, or without a flow that of the shared load.
    pub fn follow_client_setup(
        &mut self,
        flow: Option<&str>,
        steps_before_login: usize,
    ) -> Vec<LoginStage> {
        let (login, client_setup) = (&self.file.login, self.file.client_setup_of(flow));
        // A login that only fetches a token is independent of the forms that a client sends.
        let login = login.as_ref().filter(|login| login.token.is_none() || steps_before_login > 0);
        let Some(login) = login else { return self.follow_setup(client_setup) };

        let (before, after) = client_setup.split_at(steps_before_login.min(client_setup.len()));
        self.session = Session::Certain;
        self.password = only_password(&login.request);
        [vec![LoginStage::BeforeLogin; before.len()], self.follow_setup(after)].concat()
    }

    pub fn follow_setup(&mut self, setup: &[StepSpec]) -> Vec<LoginStage> {
        let specs = Vec::from_iter(setup.iter().map(StepSpec::to_operation));
        self.follow(&Vec::from_iter(&specs))
    }

    /// A write that ends on the login page has undone nothing. So it needs the session, even if it
    /// follows the logout.
    pub fn follow_teardown(mut self, specs: &[OperationSpec]) -> Vec<LoginStage> {
        let stages = self.follow(&Vec::from_iter(specs)).into_iter().zip(specs);
        let stages = stages.map(|(stage, spec)| match stage {
            LoginStage::Login => LoginStage::Login,
            _ if is_logout(spec) => LoginStage::LoggedOut,
            stage if is_read(spec) => stage,
            _ => LoginStage::LoggedIn,
        });
        stages.collect()
    }

    pub fn follow(&mut self, specs: &[&OperationSpec]) -> Vec<LoginStage> {
        if self.password.is_none() {
            self.password = specs.iter().find_map(|spec| only_password(&spec.request));
        }
        let by_password = find_password_logins(self.password.as_deref(), specs);
        let last_certain = specs.iter().rposition(|spec| is_certain_login(spec));
        // Before a certain login, the password is a sign-up's. In its session, it confirms a change.
        let is_login = |index: usize, session: Session| {
            let Some(spec) = specs.get(index) else { return false };
            let may_log_in =
                session != Session::Certain && last_certain.is_none_or(|last| last < index);
            is_certain_login(spec) || by_password[index] && may_log_in
        };
        let awaits_login = match self.session {
            Session::Absent => last_certain.is_some() || by_password.contains(&true),
            Session::Presumed => by_password.contains(&true),
            Session::Certain => false,
        };

        let mut stage = if awaits_login { LoginStage::BeforeLogin } else { LoginStage::LoggedIn };
        let mut steps = Vec::new();
        for (index, spec) in specs.iter().enumerate() {
            stage = match stage {
                _ if is_login(index, self.session) => LoginStage::Login,
                LoginStage::BeforeLogin => stage,
                _ if is_logout(spec) => LoginStage::LoggedOut,
                _ if is_read(spec) && is_login(index + 1, self.session) => LoginStage::BeforeLogin,
                LoginStage::Login => LoginStage::LoggedIn,
                LoginStage::LoggedIn | LoginStage::LoggedOut => stage,
            };
            self.session = match stage {
                LoginStage::Login if is_certain_login(spec) => Session::Certain,
                LoginStage::Login => self.session.max(Session::Presumed),
                LoginStage::LoggedOut => Session::Absent,
                LoginStage::BeforeLogin | LoginStage::LoggedIn => self.session,
            };
            steps.push(stage);
        }
        steps
    }
}

fn is_read(spec: &OperationSpec) -> bool {
    RequestEffect::of(spec) == RequestEffect::Read
}

fn is_logout(spec: &OperationSpec) -> bool {
    RequestEffect::of(spec) == RequestEffect::Logout
}

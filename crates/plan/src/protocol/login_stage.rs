//! Finds the login and the logout among requests that are sent in order. Only outside of the
//! session between them may a request end on the login page.

use super::file::{OperationSpec, ProtocolFile, StepSpec};
use super::login_requests::{
    find_password_logins, is_certain_login, is_named_login, only_password,
};
use super::logout::{Logout, LogoutFinder};
use super::request_verbs::RequestEffect;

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

pub(super) struct SessionStep {
    pub stage: LoginStage,
    pub logout: Option<Logout>,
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
    has_named_login: bool,
    logouts: LogoutFinder<'a>,
}

impl<'a> SessionTracker<'a> {
    pub fn new(file: &'a ProtocolFile) -> SessionTracker<'a> {
        SessionTracker {
            file,
            session: Session::Absent,
            password: None,
            has_named_login: file.login.is_some(),
            logouts: LogoutFinder::new(file),
        }
    }

    pub fn follow_client_setup(&mut self, steps_before_login: usize) -> Vec<LoginStage> {
        let ProtocolFile { login, client_setup, .. } = self.file;
        // A login that only fetches a token is independent of the forms that a client sends.
        let login = login.as_ref().filter(|login| login.token.is_none() || steps_before_login > 0);
        let Some(login) = login else { return self.follow_setup(client_setup) };

        let (before, after) = client_setup.split_at(steps_before_login);
        for step in before {
            self.logouts.login.add_step(&step.to_operation(), false);
        }
        self.session = Session::Certain;
        self.password = only_password(&login.request);
        [vec![LoginStage::BeforeLogin; before.len()], self.follow_setup(after)].concat()
    }

    pub fn follow_setup(&mut self, setup: &[StepSpec]) -> Vec<LoginStage> {
        let specs = Vec::from_iter(setup.iter().map(StepSpec::to_operation));
        self.follow(&Vec::from_iter(&specs), &[]).iter().map(|step| step.stage).collect()
    }

    /// A write that ends on the login page has undone nothing. So it needs the session, even if it
    /// follows the logout.
    pub fn follow_teardown(mut self, specs: &[OperationSpec]) -> Vec<SessionStep> {
        let mut steps = self.follow(&Vec::from_iter(specs), &[]);
        for (step, spec) in steps.iter_mut().zip(specs) {
            step.stage = match step.stage {
                LoginStage::Login => LoginStage::Login,
                _ if step.logout.is_some() => LoginStage::LoggedOut,
                stage if is_read(spec) => stage,
                _ => LoginStage::LoggedIn,
            };
        }
        steps
    }

    /// For the steps of a flow, `set_names` has the names in each step's `set`.
    pub fn follow(
        &mut self,
        specs: &[&OperationSpec],
        set_names: &[Vec<String>],
    ) -> Vec<SessionStep> {
        if self.password.is_none() {
            self.password = specs.iter().find_map(|spec| only_password(&spec.request));
        }
        self.has_named_login |= specs.iter().copied().any(is_named_login);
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
            self.logouts.login.forget(set_names.get(index).into_iter().flatten());
            let logout = self.logouts.find(spec);
            // A password is the weakest sign, because a create may send one too.
            self.logouts.login.add_step(spec, by_password[index] && !self.has_named_login);
            stage = match stage {
                _ if is_login(index, self.session) => LoginStage::Login,
                LoginStage::BeforeLogin => stage,
                _ if logout.is_some() => LoginStage::LoggedOut,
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
            steps.push(SessionStep { stage, logout });
        }
        steps
    }
}

fn is_read(spec: &OperationSpec) -> bool {
    RequestEffect::from_spec(spec) == RequestEffect::Read
}

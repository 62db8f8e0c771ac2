//! Finds the login and the logout among requests that are sent in order. Only outside of the
//! session between them may a request end on the login page.

use super::file::{OperationSpec, ProtocolFile, StepSpec};
use super::login_requests::find_password_logins;
use super::logout::LogoutFinder;
use super::request_verbs::RequestEffect;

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
            return LoginStage::list_for_setup(file, &file.client_setup);
        }
        let mut stages = vec![LoginStage::BeforeLogin; steps_before_login];
        stages.resize(file.client_setup.len(), LoginStage::LoggedIn);
        stages
    }

    /// For a setup that contains its own login, if it has one.
    pub(super) fn list_for_setup(file: &ProtocolFile, setup: &[StepSpec]) -> Vec<LoginStage> {
        let steps = Vec::from_iter(setup.iter().map(StepSpec::to_operation));
        LoginStage::list(file, &[], &Vec::from_iter(&steps))
    }

    /// For the steps that follow `setup`.
    pub(super) fn list(
        file: &ProtocolFile,
        setup: &[StepSpec],
        steps: &[&OperationSpec],
    ) -> Vec<LoginStage> {
        follow_session(file, setup, steps).iter().map(|step| step.stage).collect()
    }

    /// A write that ends on the login page has undone nothing. So it needs the session, even if it
    /// follows the logout.
    pub(super) fn list_for_teardown(
        file: &ProtocolFile,
        setup: &[StepSpec],
        teardown: &[StepSpec],
    ) -> Vec<LoginStage> {
        let specs = Vec::from_iter(teardown.iter().map(StepSpec::to_operation));
        let steps = follow_session(file, setup, &Vec::from_iter(&specs));
        let stages = steps.iter().zip(&specs).map(|(step, spec)| match step.stage {
            LoginStage::Login => LoginStage::Login,
            _ if step.is_logout => LoginStage::LoggedOut,
            stage if RequestEffect::from_spec(spec) == RequestEffect::Read => stage,
            _ => LoginStage::LoggedIn,
        });
        stages.collect()
    }
}

struct SessionStep {
    stage: LoginStage,
    is_logout: bool,
}

fn follow_session(
    file: &ProtocolFile,
    setup: &[StepSpec],
    steps: &[&OperationSpec],
) -> Vec<SessionStep> {
    let logins = find_password_logins(file, setup, steps);
    let mut logouts = LogoutFinder::new(file, setup);
    let mut stage =
        if logins.contains(&true) { LoginStage::BeforeLogin } else { LoginStage::LoggedIn };
    let steps = steps.iter().zip(logins).map(|(step, is_login)| {
        let is_logout = logouts.find(step).is_some();
        logouts.login.add_step(step, is_login);
        stage = match stage {
            _ if is_login => LoginStage::Login,
            LoginStage::BeforeLogin => stage,
            _ if is_logout => LoginStage::LoggedOut,
            LoginStage::Login => LoginStage::LoggedIn,
            LoginStage::LoggedIn | LoginStage::LoggedOut => stage,
        };
        SessionStep { stage, is_logout }
    });
    steps.collect()
}

//! Finds the accounts of data files whose session a sender may have during its teardown.

use super::file::{OperationSpec, ProtocolFile, RequestSpec, StepSpec};
use super::login_requests::{is_certain_login, may_log_in};
use super::placeholder::RUN_PLACEHOLDER;
use super::record_target::token_placeholders;
use super::request_cells::{Cells, cells_in, find_first_sender, list_cells, list_naming_cells};
use super::request_verbs::{is_overwrite, is_session_path};
use super::resource::Resource;
use super::template_text::mentions_exactly;
use super::user_name::{UserName, is_sign_up};

pub(super) struct Account {
    /// `None` if no login is known, as for a token in a cell.
    pub login_path: Option<String>,
    pub cells: Cells,
    /// The index of the setup's write that may have created it.
    pub sign_up: Option<usize>,
    /// The index of the setup's request that has started its session. `None` if other requests select
    /// the account, each by its own row.
    pub login_step: Option<usize>,
}

pub(super) struct AccountLogins<'a> {
    file: &'a ProtocolFile,
    setup: &'a [StepSpec],
    pub accounts: Vec<Account>,
    /// After this many requests of the setup, the sender has an account with a new name.
    steps_until_own_account: Option<usize>,
}

impl<'a> AccountLogins<'a> {
    pub fn new(
        file: &'a ProtocolFile,
        setup: &'a [StepSpec],
        steps_before_login: usize,
    ) -> AccountLogins<'a> {
        let mut logins = AccountLogins::from_setup(file, setup);
        if let Some(login) = &file.login {
            logins.add_login(&login.request, steps_before_login);
        }
        for value in file.headers.values().filter(|value| !mentions_exactly(value, RUN_PLACEHOLDER))
        {
            logins.add_account(None, cells_in(value), setup.len());
        }
        logins
    }

    fn from_setup(file: &'a ProtocolFile, setup: &'a [StepSpec]) -> AccountLogins<'a> {
        let mut logins =
            AccountLogins { file, setup, accounts: Vec::new(), steps_until_own_account: None };
        for (index, step) in setup.iter().map(StepSpec::to_operation).enumerate() {
            // It replaces the session from the same path. Outside of a setup, it may be refused
            // without ending the run, and the earlier session then remains.
            if is_certain_login(&step) {
                logins
                    .accounts
                    .retain(|account| account.login_path.as_ref() != Some(&step.request.path));
            }
            logins.add_request(&step, index);
        }
        logins
    }

    /// For a client that sends a value of the run's setup, which may be a token.
    pub fn add_accounts_of_run(&mut self) {
        let of_run = AccountLogins::from_setup(self.file, &self.file.setup).accounts;
        // The run's setup precedes all requests of the client's.
        self.accounts.extend(of_run.into_iter().map(|account| Account {
            sign_up: None,
            login_step: account.login_step.map(|_| 0),
            ..account
        }));
    }

    /// The request follows `earlier_steps` requests of the setup.
    pub fn add_request(&mut self, spec: &OperationSpec, earlier_steps: usize) {
        if may_log_in(spec) {
            // A sign-up may start a session itself.
            self.add_login(&spec.request, earlier_steps + 1);
            return;
        }
        let tokens = token_placeholders(&spec.request, self.file.key_header());
        let mut cells = list_naming_cells(&spec.request);
        cells.retain(|cell| tokens.contains(cell));
        self.add_account(None, cells, earlier_steps);
    }

    fn add_login(&mut self, login: &RequestSpec, sign_up_steps: usize) {
        if list_naming_cells(login).is_empty() {
            let earlier = self.setup.get(..sign_up_steps).unwrap_or(self.setup);
            let user = UserName::from_request(login).map(|user| user.resolve(earlier));
            if user.as_ref().is_some_and(|user| user.is_new(self.file.setup.iter().chain(earlier)))
            {
                // Elsewhere, the password is that of a record, such as a shared link.
                if may_address_account(&login.path) {
                    self.steps_until_own_account.get_or_insert(sign_up_steps);
                }
                return;
            }
            let has_account = self.steps_until_own_account.is_some() || !self.accounts.is_empty();
            let is_confirmation = has_account && user.is_none() && !is_session_path(&login.path);
            if is_confirmation {
                return;
            }
        }
        self.add_account(Some(login), list_cells(login), sign_up_steps);
    }

    /// Its sign-up is among the first `sign_up_steps` requests of the setup.
    fn add_account(&mut self, login: Option<&RequestSpec>, cells: Cells, sign_up_steps: usize) {
        if cells.is_empty() {
            return;
        }
        let user = login.and_then(UserName::from_request);
        let sign_up = find_first_sender(self.setup, &cells).filter(|index| {
            *index < sign_up_steps && is_sign_up(&self.setup[*index], user.as_ref())
        });
        let login_path = login.map(|login| login.path.clone());
        let is_login =
            |index: &usize| self.setup.get(*index).is_some_and(|step| Some(&step.request) == login);
        let login_step = sign_up_steps.checked_sub(1).filter(is_login);
        self.accounts.push(Account { login_path, cells, sign_up, login_step });
    }

    /// Without a known account, each write that sends a name may have started a session.
    pub fn list_presumed_logins(&self) -> Vec<usize> {
        if !self.accounts.is_empty() {
            return Vec::new();
        }
        let steps = self.setup.iter().take(self.steps_until_own_account.unwrap_or(usize::MAX));
        // A login among them has been replaced by a later one.
        let mut writes = steps.enumerate().filter(|(_, step)| {
            step.request.method.may_create()
                && !may_log_in(&step.to_operation())
                && !list_naming_cells(&step.request).is_empty()
        });
        let first = writes.next();
        // `PUT /roles/${name}` only adds to what the first write has created.
        let later = writes.filter(|(_, step)| {
            !is_overwrite(&step.request) || may_address_account(&step.request.path)
        });
        first.into_iter().chain(later).map(|(index, _)| index).collect()
    }
}

fn may_address_account(path: &str) -> bool {
    let resource = Resource::from_path(path);
    !resource.is_collection() || resource.is_account() || is_session_path(path)
}

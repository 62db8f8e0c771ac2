//! Finds the logins whose account a data file names. A teardown request such as `DELETE /me` changes
//! that account, whatever else the setup has created.

use super::file::{OperationSpec, RequestSpec, StepSpec};
use super::login_requests::{is_certain_login, is_named_login, list_passwords};
use super::path_parts::last_fixed_segment;
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, parse_dynamic};
use super::request_verbs::is_session_path;
use super::template_text::{mentions_exactly, placeholder_names};
use crate::json::to_compact_string;

struct AccountLogin {
    request: RequestSpec,
    cells: Vec<Placeholder>,
    /// The index of the setup's write that may have created the account.
    sign_up: Option<usize>,
}

/// Those whose session a sender may have during its teardown.
pub(super) struct AccountLogins<'a> {
    setup: &'a [StepSpec],
    logins: Vec<AccountLogin>,
}

impl<'a> AccountLogins<'a> {
    pub fn from_setup(setup: &'a [StepSpec]) -> AccountLogins<'a> {
        let mut accounts = AccountLogins { setup, logins: Vec::new() };
        for step in setup.iter().map(StepSpec::to_operation) {
            // Only a setup ends at a failure. Elsewhere, a refused login leaves the earlier session.
            if is_certain_login(&step) {
                accounts.logins.clear();
            }
            accounts.add_if_login(&step);
        }
        accounts
    }

    /// Any request with a password counts, because a missed login would cost an account.
    pub fn add_if_login(&mut self, spec: &OperationSpec) {
        if is_named_login(spec) || !list_passwords(&spec.request).is_empty() {
            self.add(&spec.request, self.setup.len());
        }
    }

    /// Its sign-up is among the first `setup_steps` requests of the setup.
    pub fn add(&mut self, login: &RequestSpec, setup_steps: usize) {
        let text = to_compact_string(login);
        let cells = list_cells(&text);
        let passwords = list_cells(&list_passwords(login).concat());
        let is_named_by_cell = cells.iter().any(|cell| !passwords.contains(cell));
        // In a header, the run's ID only labels the request.
        let fields = to_compact_string(&(&login.path, &login.body, &login.multipart));
        if !is_named_by_cell || mentions_exactly(&fields, RUN_PLACEHOLDER) {
            return;
        }

        let first_sender = self.setup[..setup_steps].iter().position(|step| {
            let sent = list_cells(&to_compact_string(&step.request));
            step.request.method.has_body() && cells.iter().all(|cell| sent.contains(cell))
        });
        // The status 201 of `POST /sessions` is that of the session.
        let sign_up = first_sender.filter(|index| {
            !is_session_path(&last_fixed_segment(&self.setup[*index].request.path))
        });
        self.logins.push(AccountLogin { request: login.clone(), cells, sign_up });
    }

    /// The sign-up of each account that a request may change. `target` has the values that name
    /// its record.
    pub fn list_sign_ups(
        &self,
        request: &RequestSpec,
        target: &[&Placeholder],
    ) -> Vec<Option<usize>> {
        let may_change = |login: &&AccountLogin| {
            *request != login.request && target.iter().all(|found| login.cells.contains(found))
        };
        self.logins.iter().filter(may_change).map(|login| login.sign_up).collect()
    }
}

fn list_cells(text: &str) -> Vec<Placeholder> {
    let placeholders = placeholder_names(text).filter_map(|name| parse_dynamic(name)?.ok());
    placeholders.filter(|found| matches!(found, Placeholder::Column { .. })).collect()
}

//! Finds the logins whose account a data file names. A teardown request such as `DELETE /me` changes
//! that account, whatever else the setup has created.

use super::file::{OperationSpec, RequestSpec, StepSpec};
use super::login_requests::{is_certain_login, is_named_login, list_passwords};
use super::path_parts::{last_fixed_segment, segments_with_actions};
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, parse_dynamic};
use super::request_verbs::has_word;
use super::template_text::{mentions_exactly, placeholder_names};
use crate::json::to_compact_string;

/// Last path segments at which an account is created or changed, without `-` and `_`.
const ACCOUNT_WORDS: [&str; 15] = [
    "account",
    "accounts",
    "customer",
    "customers",
    "me",
    "member",
    "members",
    "profile",
    "register",
    "registration",
    "registrations",
    "self",
    "signup",
    "user",
    "users",
];

struct AccountLogin {
    request: RequestSpec,
    cells: Vec<Placeholder>,
    /// The index of the setup's first write that sends all the cells.
    first_sender: Option<usize>,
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
            // It replaces the session from the same path. Outside of a setup, it may be refused
            // without ending the run, and the earlier session then remains.
            if is_certain_login(&step) {
                accounts.logins.retain(|login| login.request.path != step.request.path);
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
        self.logins.push(AccountLogin { request: login.clone(), cells, first_sender });
    }

    /// The sign-up of each account that a request may change. `target` has the values that name
    /// its record. `undoes_write` is true if it deletes a path that the setup has written to.
    pub fn list_sign_ups(
        &self,
        request: &RequestSpec,
        target: &[&Placeholder],
        undoes_write: bool,
    ) -> Vec<Option<usize>> {
        let may_change = |login: &&AccountLogin| {
            *request != login.request && target.iter().all(|found| login.cells.contains(found))
        };
        // The status 201 of `POST /tokens` is that of a token, so it counts only below that path.
        let creates_target = |index: &usize| {
            let path = &self.setup[*index].request.path;
            let segments = segments_with_actions(&request.path);
            let below = segments.strip_prefix(&segments_with_actions(path)[..]);
            is_account_path(path)
                || below.is_some_and(|below| !below.iter().copied().any(is_account_path))
        };
        // Without a sign-up, `DELETE /cart` is meant to undo the setup's `PUT /cart`.
        let has_other_target = undoes_write && !is_account_path(&request.path);
        let sign_ups = self
            .logins
            .iter()
            .filter(may_change)
            .map(|login| login.first_sender.filter(creates_target));
        sign_ups.filter(|sign_up| sign_up.is_some() || !has_other_target).collect()
    }
}

fn is_account_path(path: &str) -> bool {
    has_word(&last_fixed_segment(path), &ACCOUNT_WORDS)
}

fn list_cells(text: &str) -> Vec<Placeholder> {
    let placeholders = placeholder_names(text).filter_map(|name| parse_dynamic(name)?.ok());
    placeholders.filter(|found| matches!(found, Placeholder::Column { .. })).collect()
}

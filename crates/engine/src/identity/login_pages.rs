//! Recognizes a response that asks for a login. Web applications send it with status 200.
//!
//! The login form is a page with a password field that the plan reads before its first login or
//! directly before a later one, or that is at the login's own path. A request that sends a password
//! and gets its own form again was refused.

use std::cell::{Cell, RefCell};

use fwit_plan::html_inputs::list_inputs;
use fwit_plan::protocol::is_login_path;

use crate::environment::TransportResponse;

pub(crate) const LOGIN_FORM_AGAIN: &str = "the response asks for the password again";

/// A path may differ for each visitor.
const MAX_PAGES: usize = 64;

/// The paths at which the plan has logged in, or at which its reads have found a password field
/// before that.
#[derive(Debug, Default)]
pub(crate) struct LoginPages {
    paths: RefCell<Vec<String>>,
    /// The run's setup may log in elsewhere, as an administrator.
    has_page_of_clients: Cell<bool>,
}

impl LoginPages {
    pub fn record_read_before_login(
        &self,
        path: &str,
        reply: &TransportResponse,
        is_of_client: bool,
    ) {
        let is_first_of_clients = is_of_client && !self.is_known();
        let is_new = self.can_add(path, MAX_PAGES);
        if !(is_new || is_first_of_clients) || !asks_for_password(reply) {
            return;
        }
        if is_new {
            self.add(path);
        }
        if is_of_client {
            self.has_page_of_clients.set(true);
        }
    }

    /// For a login to `path` whose redirects have ended at `last_path`. A page that asks for a
    /// password even after the login can't show a lost session.
    pub fn record_login(&self, path: &str, last_path: &str, reply: &TransportResponse) {
        // A path with the user's name differs for each login, so these leave room for the forms.
        if self.can_add(path, MAX_PAGES / 2) && !returns_to_own_form(path, last_path, reply) {
            self.add(path);
        }
    }

    fn can_add(&self, path: &str, max_pages: usize) -> bool {
        !self.contains(path) && self.paths.borrow().len() < max_pages
    }

    fn add(&self, path: &str) {
        self.paths.borrow_mut().push(page_of(path).into());
    }

    pub fn is_known(&self) -> bool {
        self.has_page_of_clients.get()
    }

    pub fn contains(&self, path: &str) -> bool {
        self.paths.borrow().iter().any(|page| page == page_of(path))
    }

    /// The path alone is not enough, because it may show other content to a member.
    pub fn is_login_form(&self, path: &str, reply: &TransportResponse) -> bool {
        self.contains(path) && asks_for_password(reply)
    }

    /// For a request to `path` that has sent a password, and whose redirects have ended at `last_path`.
    pub fn is_refusal(&self, path: &str, last_path: &str, reply: &TransportResponse) -> bool {
        returns_to_own_form(path, last_path, reply) || self.is_login_form(last_path, reply)
    }

    /// A guess from the words of a path. If the clients have read a form, another page also needs a
    /// password field.
    pub fn is_presumed_login_page(&self, path: &str, reply: &TransportResponse) -> bool {
        is_login_path(path) && (!self.is_known() || asks_for_password(reply))
    }

    /// Whether the text of a redirect's target is needed to judge it.
    pub fn needs_text(&self, path: &str) -> bool {
        self.contains(path) || self.is_known() && is_login_path(path)
    }
}

/// Whether a request to `path` has ended on the same page, which asks for a password again.
pub(crate) fn returns_to_own_form(path: &str, last_path: &str, reply: &TransportResponse) -> bool {
    page_of(path) == page_of(last_path) && asks_for_password(reply)
}

fn page_of(path: &str) -> &str {
    path.split(['?', ';']).next().unwrap_or_default().trim_end_matches('/')
}

fn asks_for_password(reply: &TransportResponse) -> bool {
    let html = reply.unmasked_text().unwrap_or_default();
    (200..300).contains(&reply.status) && list_inputs(html).any(|input| input.kind == "password")
}

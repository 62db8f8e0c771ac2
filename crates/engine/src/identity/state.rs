//! The state of one identity.

use std::cell::{Ref, RefCell};
use std::fmt;
use std::rc::Rc;

use fwit_plan::protocol::Operation;
use fwit_quantities::units::Micros;

use super::cookies::CookieJar;
use super::revocation_state::{CredentialReaction, Revocation};
use super::setup_progress::SetupProgress;
use super::token::TokenState;
use crate::workload::captured_values::CapturedValues;

#[derive(Default)]
pub(crate) struct Identity {
    /// The number of its first client. `None` for the identity of the run itself.
    pub client: Option<u32>,
    /// The key that its setup has captured. It replaces the run's.
    key: RefCell<Option<String>>,
    /// That of the run, unless each client logs in.
    pub token: Rc<TokenState>,
    cookies: RefCell<CookieJar>,
    /// What its setup has captured.
    values: RefCell<CapturedValues>,
    pub setup: SetupProgress,
    /// Present from the start of its teardown under load, unless that fails.
    revocation: RefCell<Option<Revocation>>,
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The credentials must not appear in any log.
        f.debug_struct("Identity").field("client", &self.client).finish_non_exhaustive()
    }
}

impl Identity {
    pub fn for_client(client: u32, token: Rc<TokenState>) -> Identity {
        Identity { client: Some(client), token, ..Identity::default() }
    }

    /// The number by which keys and rows belong to it.
    pub fn index(&self) -> u32 {
        self.client.unwrap_or_default()
    }

    pub fn own_key(&self) -> Option<Ref<'_, String>> {
        Ref::filter_map(self.key.borrow(), Option::as_ref).ok()
    }

    pub(super) fn set_own_key(&self, key: String) {
        self.key.replace(Some(key));
    }

    pub fn values(&self) -> Ref<'_, CapturedValues> {
        self.values.borrow()
    }

    pub(super) fn set_values(&self, names_and_values: &[(String, String)]) {
        self.values.borrow_mut().replace(names_and_values);
    }

    pub fn cookies(&self) -> Ref<'_, CookieJar> {
        self.cookies.borrow()
    }

    /// Stores the cookie of a `Set-Cookie` header, and passes its name and value to `mask`.
    pub(super) fn store_cookie(&self, url: &str, header: &str, mask: impl FnOnce(&str, &str)) {
        if let Some((name, value)) = self.cookies.borrow_mut().store(url, header) {
            mask(&name, &value);
        }
    }

    /// It counts as revoked from now on, because the server may refuse it before the teardown ends.
    pub(super) fn begin_revocation(&self, rule_text: &str) {
        self.revocation.replace(Some(Revocation::new(rule_text)));
    }

    /// Records that the teardown has succeeded.
    pub(super) fn confirm_revocation(&self, now: Micros) {
        if let Some(revocation) = self.revocation.borrow_mut().as_mut() {
            revocation.confirm(now);
        }
    }

    /// Records that the teardown has failed.
    pub(super) fn cancel_revocation(&self) {
        self.revocation.take();
    }

    /// Records how a server has treated its credentials. That matters only if it is revoked.
    pub fn record_reaction(
        &self,
        operation: &Operation,
        sent: Micros,
        reaction: CredentialReaction,
    ) {
        if let Some(revocation) = self.revocation.borrow_mut().as_mut() {
            revocation.record(operation, sent, reaction);
        }
    }

    pub(super) fn revocation(&self) -> Option<Ref<'_, Revocation>> {
        Ref::filter_map(self.revocation.borrow(), Option::as_ref).ok()
    }

    pub fn is_revoked(&self) -> bool {
        self.revocation.borrow().is_some()
    }

    /// Whether its records can be read and deleted.
    pub fn is_usable(&self) -> bool {
        let has_credentials = self.setup.is_complete() && !self.is_revoked();
        self.client.is_none() || has_credentials
    }
}

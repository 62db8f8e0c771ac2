//! The state of one identity.

use std::cell::RefCell;
use std::fmt;
use std::rc::Rc;

use super::cookies::CookieJar;
use super::revocation_state::Revocation;
use super::setup_progress::SetupProgress;
use super::token::TokenState;

#[derive(Default)]
pub(crate) struct Identity {
    /// The number of its first client. `None` for the identity of the run itself.
    pub client: Option<u32>,
    /// The key that its setup has captured. It replaces the run's.
    pub key: RefCell<Option<String>>,
    /// That of the run, unless each client logs in.
    pub token: Rc<TokenState>,
    pub cookies: RefCell<CookieJar>,
    /// Names and values that its setup has captured.
    pub values: RefCell<Vec<(String, String)>>,
    pub setup: SetupProgress,
    pub revocation: RefCell<Option<Revocation>>,
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The credentials must not appear in any log.
        f.debug_struct("Identity").field("client", &self.client).finish_non_exhaustive()
    }
}

impl Identity {
    /// The number by which keys and rows belong to it.
    pub fn index(&self) -> u32 {
        self.client.unwrap_or_default()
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

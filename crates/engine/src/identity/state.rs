//! The state of each identity, and which client has which.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::rc::Rc;

use super::cookies::CookieJar;
use super::revocation_state::Revocation;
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
    /// The requests of its setup that have succeeded.
    pub completed_steps: Cell<usize>,
    /// Whether a write of its setup may have taken effect without a response.
    pub has_unconfirmed_step: Cell<bool>,
    pub is_set_up: Cell<bool>,
    /// The requests of its teardown that need not be sent any more.
    pub finished_teardown_steps: Cell<usize>,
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
        self.client.is_none() || self.is_set_up.get() && !self.is_revoked()
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Identities {
    pub run: Rc<Identity>,
    /// Empty if the clients use the run's.
    pub clients: Vec<Rc<Identity>>,
}

impl Identities {
    /// Clients that the user adds during the load share the identities of the first ones.
    pub fn of_client(&self, client: u32) -> &Identity {
        let index = (client as usize).checked_rem(self.clients.len());
        index.map_or(&self.run, |index| &self.clients[index])
    }

    /// The number of identities that own keys: at least one.
    pub fn owner_count(&self) -> u32 {
        self.clients.len().max(1) as u32
    }

    /// Adds identities up to this number, and replaces those that an earlier period has revoked.
    pub fn provide(&mut self, count: u32, has_own_login: bool) {
        let token = || if has_own_login { Rc::default() } else { self.run.token.clone() };
        let new = |client| {
            Rc::new(Identity { client: Some(client), token: token(), ..Identity::default() })
        };
        for identity in self.clients.iter_mut().filter(|identity| identity.is_revoked()) {
            *identity = new(identity.index());
        }
        let missing = self.clients.len() as u32..count;
        self.clients.extend(missing.map(new));
    }

    /// One identity for each token.
    pub fn with_own_token(&self) -> impl Iterator<Item = &Identity> {
        let clients =
            self.clients.iter().filter(|client| !Rc::ptr_eq(&client.token, &self.run.token));
        [&self.run].into_iter().chain(clients).map(|identity| &**identity)
    }
}

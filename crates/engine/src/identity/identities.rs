//! Which client has which identity.

use std::rc::Rc;

use super::state::Identity;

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
        let new = |client| Rc::new(Identity::for_client(client, token()));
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

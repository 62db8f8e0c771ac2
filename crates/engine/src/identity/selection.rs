//! Selects the identity with which a run sends a request.

use fwit_plan::protocol::Login;

use super::authenticator::Authenticator;
use super::state::Identity;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::key_owners::KeyOwners;
use crate::workload::pool_item::SharedPoolItem;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The login that the run sends, for itself or for each client.
    pub fn login(&self) -> Option<&Login> {
        self.protocol.login_for_key(self.session.api_key.as_deref())
    }

    /// The identity of status requests, faults, and the run's setup and teardown. If only clients
    /// have credentials, it is that of the first.
    pub(crate) fn run_identity(&self) -> &Identity {
        let has_client_logins =
            self.login().is_some_and(|login| self.plan.logs_in_per_client(login));
        if has_client_logins && self.session.key_outside_login(&self.plan).is_none() {
            return self.identities.of_client(0);
        }
        &self.identities.run
    }

    pub(crate) fn auth(&self) -> Authenticator<'_, T, C> {
        self.auth_for(self.run_identity())
    }

    pub(crate) fn auth_for<'a>(&'a self, identity: &'a Identity) -> Authenticator<'a, T, C> {
        let Self { plan, protocol, session, transport, clock, workload, .. } = self;
        let rng = &workload.unmeasured_rng;
        Authenticator {
            plan,
            protocol,
            session,
            transport,
            clock,
            rng,
            identity,
            is_client_step: false,
        }
    }

    pub(crate) fn key_owners(&self) -> KeyOwners {
        KeyOwners::new(&self.plan.keys, self.identities.owner_count())
    }

    /// The identity that owns an item, or else a generated key.
    pub(crate) fn owner_of(&self, key: &str, item: Option<&SharedPoolItem>) -> &Identity {
        let owner =
            item.map_or_else(|| self.key_owners().owner_of(key), |item| item.borrow().id.owner);
        self.identities.of_client(owner)
    }
}

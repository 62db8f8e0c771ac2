//! Adapts a session to each of its loads.

use fwit_plan::plan::Plan;
use fwit_stats::random::RandomStream;

use super::WorkloadSession;
use crate::identity::identities::Identities;

/// From this version of a protocol on, even a single load has other UUIDs than its seed gives.
const FIRST_VERSION_WITH_SALTED_UUIDS: u32 = 3;

impl WorkloadSession {
    /// Announces that the session has several loads, which may have the same seed.
    pub fn expect_periods(&self) {
        self.has_periods.set(true);
    }

    /// Announces a load with this many clients. Call it for all loads before the first one.
    pub fn expect_clients(&self, count: u32) {
        self.max_clients.update(|most| most.max(count));
    }

    /// Gives the next load UUIDs of its own, if it needs them. The time distinguishes sessions with
    /// the same ID, as in an experiment that is continued.
    pub(crate) fn salt_uuids_for_load(&self, plan: &Plan, unix_time_ms: impl FnOnce() -> i64) {
        let version = plan.cluster.protocol.source_file().version;
        if self.has_periods.get() || version >= FIRST_VERSION_WITH_SALTED_UUIDS {
            let time = unix_time_ms().unsigned_abs();
            self.salt.update(|salt| RandomStream::new(salt, &self.id, time).next_u64());
        }
    }

    pub(crate) fn uuid_salt(&self) -> u64 {
        self.salt.get()
    }

    /// The identities for a load of this plan.
    pub(crate) fn provide_identities(&self, plan: &Plan) -> Identities {
        let mut identities = self.identities.borrow_mut();
        if plan.has_identity_per_client() {
            let login = plan.cluster.protocol.login_for_key(self.api_key.as_deref());
            let has_own_login = login.is_some_and(|login| plan.logs_in_per_client(login));
            identities.provide(plan.load.clients.max(self.max_clients.get()), has_own_login);
        }
        self.items.borrow_mut().set_owner_count(identities.owner_count());
        identities.clone()
    }
}

//! What a run's requests did on the wire, beyond their outcomes.

mod redirect_chain;

use serde::{Deserialize, Serialize};

pub use self::redirect_chain::RedirectChain;
use crate::other_pages::OtherPages;

/// Maximum number of distinct targets of redirects in a run.
const MAX_REDIRECT_TARGETS: usize = 8;
const MAX_TARGET_CHARS: usize = 100;
/// Stands for all further targets.
const OTHER_TARGETS: &str = "…";

/// The whole run, including the warm-up. Together with the issued requests, these are all that the
/// servers can have received from a native run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TrafficCounts {
    /// Hops of the load's requests after their first.
    pub redirects: u64,
    /// Requests that were sent again, because the server had not processed them.
    pub retries: u64,
    /// Status requests, logins, setup, verification and cleanup.
    pub unmeasured: u64,
    /// Requests that a fixed rate made due. In a closed load, all requests if any is `unsent`.
    pub scheduled: u64,
    /// Those of them that were never sent.
    pub unsent: u64,
    /// Why, as the end of a sentence.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub unsent_cause: String,
    /// Only of the measured window.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub redirect_chains: Vec<RedirectChain>,
    #[serde(skip_serializing_if = "OtherPages::is_empty")]
    pub other_pages: OtherPages,
}

impl TrafficCounts {
    pub fn is_empty(&self) -> bool {
        *self == TrafficCounts::default()
    }

    pub fn add_redirect_chain(&mut self, mut chain: RedirectChain) {
        let chains = &mut self.redirect_chains;
        chain.target = chain.target.chars().take(MAX_TARGET_CHARS).collect();
        if chains.len() >= MAX_REDIRECT_TARGETS
            && chains.iter().all(|known| known.target != chain.target)
        {
            chain.target = OTHER_TARGETS.into();
        }
        let statuses = (chain.first_status, chain.last_status);
        let is_same = |known: &&mut RedirectChain| {
            (known.first_status, known.last_status) == statuses && known.target == chain.target
        };
        match chains.iter_mut().find(is_same) {
            Some(known) => known.count = known.count.saturating_add(chain.count),
            None => chains.push(chain),
        }
    }

    pub fn merge(&mut self, other: TrafficCounts) {
        self.redirects = self.redirects.saturating_add(other.redirects);
        self.retries = self.retries.saturating_add(other.retries);
        self.unmeasured = self.unmeasured.saturating_add(other.unmeasured);
        self.scheduled = self.scheduled.saturating_add(other.scheduled);
        self.unsent = self.unsent.saturating_add(other.unsent);
        if self.unsent_cause.is_empty() {
            self.unsent_cause = other.unsent_cause;
        }
        self.other_pages.merge(other.other_pages);
        other.redirect_chains.into_iter().for_each(|chain| self.add_redirect_chain(chain));
    }
}

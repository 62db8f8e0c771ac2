//! What a run's requests did on the wire, beyond their outcomes.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::added_requests::AddedRequests;
use crate::client_pauses::ClientPauses;
use crate::eviction::entry_to_evict;
use crate::other_pages::OtherPages;
use crate::routed_reads::RoutedReads;

/// A result names the targets of this many chains of redirects.
const MAX_NAMED_CHAINS: usize = 8;
/// More are counted during a run, because the most frequent ones are known only at its end.
const MAX_COUNTED_CHAINS: usize = 128;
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
    /// Tries of polled steps before their last one, which is the step's one request in the counts.
    pub polls: u64,
    /// Status requests, logins, setup, verification, and the requests of `added`.
    pub unmeasured: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub added: Vec<AddedRequests>,
    /// Requests that a fixed rate made due. In a closed load, all requests if any is `unsent`.
    pub scheduled: u64,
    /// Those of them that were not the first of their pass.
    pub scheduled_later: u64,
    /// The scheduled requests that were never sent.
    pub unsent: u64,
    /// Why, as the end of a sentence.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub unsent_cause: String,
    /// Whether this machine's open files, ports or memory, or its proxy, have shrunk the load.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub limited_by_machine: bool,
    /// Only of the measured window, like the next three.
    #[serde(skip_serializing_if = "ClientPauses::is_empty")]
    pub pauses: ClientPauses,
    #[serde(skip_serializing_if = "RoutedReads::is_empty")]
    pub routed_reads: RoutedReads,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub redirect_chains: Vec<RedirectChain>,
    #[serde(skip_serializing_if = "OtherPages::is_empty")]
    pub other_pages: OtherPages,
    /// The names of the headers whose values the user has supplied beside the plan.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub secret_headers: BTreeSet<String>,
}

impl TrafficCounts {
    pub fn is_empty(&self) -> bool {
        *self == TrafficCounts::default()
    }

    pub fn add_redirect_chain(&mut self, mut chain: RedirectChain) {
        chain.target = chain.target.chars().take(MAX_TARGET_CHARS).collect();
        self.count_chain(chain);
        if self.redirect_chains.len() > MAX_COUNTED_CHAINS {
            let (indexes, counts): (Vec<usize>, Vec<u64>) = self.named_chains().unzip();
            if let Some(index) = indexes.get(entry_to_evict(&counts)) {
                self.move_to_other_targets(*index);
            }
        }
    }

    /// Leaves only the most frequent chains their targets.
    pub fn combine_rare_redirects(&mut self) {
        while self.named_chains().count() > MAX_NAMED_CHAINS
            && let Some((rarest, _)) = self.named_chains().min_by_key(|(_, count)| *count)
        {
            self.move_to_other_targets(rarest);
        }
    }

    /// The index and the count of each chain that has a target of its own.
    fn named_chains(&self) -> impl Iterator<Item = (usize, u64)> {
        let chains = self.redirect_chains.iter().enumerate();
        chains
            .filter(|(_, chain)| chain.target != OTHER_TARGETS)
            .map(|(index, chain)| (index, chain.count))
    }

    fn move_to_other_targets(&mut self, index: usize) {
        let chain = self.redirect_chains.remove(index);
        self.count_chain(RedirectChain { target: OTHER_TARGETS.into(), ..chain });
    }

    fn count_chain(&mut self, chain: RedirectChain) {
        let statuses = (chain.first_status, chain.last_status);
        let is_same = |known: &&mut RedirectChain| {
            (known.first_status, known.last_status) == statuses && known.target == chain.target
        };
        match self.redirect_chains.iter_mut().find(is_same) {
            Some(known) => known.count = known.count.saturating_add(chain.count),
            None => self.redirect_chains.push(chain),
        }
    }

    pub fn merge(&mut self, other: TrafficCounts) {
        self.redirects = self.redirects.saturating_add(other.redirects);
        self.retries = self.retries.saturating_add(other.retries);
        self.polls = self.polls.saturating_add(other.polls);
        self.scheduled_later = self.scheduled_later.saturating_add(other.scheduled_later);
        self.unmeasured = self.unmeasured.saturating_add(other.unmeasured);
        self.scheduled = self.scheduled.saturating_add(other.scheduled);
        self.unsent = self.unsent.saturating_add(other.unsent);
        if self.unsent_cause.is_empty() {
            self.unsent_cause = other.unsent_cause;
        }
        other.added.into_iter().for_each(|requests| requests.add_to(&mut self.added));
        self.limited_by_machine |= other.limited_by_machine;
        self.pauses.merge(other.pauses);
        self.routed_reads.merge(other.routed_reads);
        self.other_pages.merge(other.other_pages);
        self.secret_headers.extend(other.secret_headers);
        other.redirect_chains.into_iter().for_each(|chain| self.add_redirect_chain(chain));
        self.combine_rare_redirects();
    }
}

/// How files store a status that was not seen.
const UNKNOWN_STATUS: u16 = 0;

/// The requests of a run that were redirected alike.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedirectChain {
    /// The status of the first redirect; 0 if a browser hid it.
    pub first_status: u16,
    /// The path, URL or node to which the last redirect led, without a query.
    pub target: String,
    /// The status of the last response; 0 without one.
    pub last_status: u16,
    pub count: u64,
}

/// `302 → /login → 200`
impl std::fmt::Display for RedirectChain {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let label = |status: u16, unknown: &str| {
            if status == UNKNOWN_STATUS { unknown.into() } else { status.to_string() }
        };
        write!(
            f,
            "{} → {} → {}",
            label(self.first_status, "redirect"),
            self.target,
            label(self.last_status, "no response")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::other_pages::OtherPageCount;

    #[test]
    fn a_frequent_target_is_counted_even_if_it_first_appears_among_many_others() {
        let mut traffic = TrafficCounts::default();
        for index in 0..3_000 {
            let is_expired = index >= 1_000 && index % 4 == 0;
            let target = if is_expired { "/login".into() } else { format!("/orders/{index}") };
            let page = target.clone();
            traffic.other_pages.add(OtherPageCount {
                op: "order".into(),
                page,
                is_login_page: false,
                is_see_other: false,
                count: 1,
            });
            traffic.add_redirect_chain(RedirectChain {
                first_status: 302,
                target,
                last_status: 200,
                count: 1,
            });
        }
        traffic.combine_rare_redirects();
        let chains = &traffic.redirect_chains;
        assert_eq!(chains.len(), MAX_NAMED_CHAINS + 1);
        assert_eq!(chains.iter().map(|chain| chain.count).sum::<u64>(), 3_000);
        assert_eq!(chains.iter().find(|chain| chain.target == "/login").unwrap().count, 500);
        let mut pages = traffic.other_pages.counts.iter();
        assert_eq!(pages.find(|entry| entry.page == "/login").unwrap().count, 500);
    }
}

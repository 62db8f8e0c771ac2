//! The origins to which a run's API key may be sent, and the untrusted leaders that nodes named at
//! other origins.

use std::collections::BTreeSet;
use std::fmt;

use fwit_plan::plan::{BaseUrl, ClusterConfig};

/// Maximum number of stored untrusted leaders, because a node may name a new one each time.
const MAX_UNTRUSTED_LEADERS: usize = 16;

/// A leader at an origin that the plan neither names nor trusts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UntrustedLeader {
    /// The node that named it.
    pub named_by: String,
    pub origin: String,
}

impl fmt::Display for UntrustedLeader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let UntrustedLeader { named_by, origin } = self;
        write!(
            f,
            "{named_by} names {origin} as the leader; the plan does not name it, so nothing is sent \
             there: add the node or trust its origin"
        )
    }
}

/// The allowed origins, and the untrusted leaders that nodes have named.
#[derive(Clone, Debug, Default)]
pub struct OriginTrust {
    /// `None` if all origins are allowed: in a page without an API key.
    origins: Option<BTreeSet<BaseUrl>>,
    untrusted_leaders: Vec<UntrustedLeader>,
    /// The first untrusted leader that the current search has found.
    in_current_search: Option<UntrustedLeader>,
    /// The first untrusted leader that the last search has found.
    in_last_search: Option<UntrustedLeader>,
    /// Requests of the measured window that failed because the leader was not trusted.
    pub failed_requests: u64,
}

impl OriginTrust {
    /// For a run on this cluster. With `restricts_origins`, only the plan's origins are allowed.
    pub(crate) fn new(cluster: &ClusterConfig, restricts_origins: bool) -> OriginTrust {
        OriginTrust {
            origins: restricts_origins.then(|| cluster.allowed_api_key_origins()),
            ..OriginTrust::default()
        }
    }

    /// Whether requests may go to a base URL.
    pub(crate) fn is_allowed(&self, base: &BaseUrl) -> bool {
        self.origins.as_ref().is_none_or(|origins| origins.contains(&base.without_path()))
    }

    pub(super) fn begin_leader_search(&mut self) {
        self.in_current_search = None;
    }

    /// Ends a search for the leader. It `is_conclusive` if it found a leader or was caused by a
    /// redirect. Otherwise the previous untrusted leader is kept, unless this search found a new
    /// one.
    pub(super) fn end_leader_search(&mut self, is_conclusive: bool) {
        if is_conclusive || self.in_current_search.is_some() {
            self.in_last_search = self.in_current_search.take();
        }
    }

    /// Records that a node named a leader at an origin that is not allowed.
    pub(crate) fn record_untrusted_leader(&mut self, origin: String, named_by: &str) {
        let untrusted = UntrustedLeader { named_by: named_by.into(), origin };
        let known = self.untrusted_leaders.iter().any(|s| s.origin == untrusted.origin);
        if !known && self.untrusted_leaders.len() < MAX_UNTRUSTED_LEADERS {
            self.untrusted_leaders.push(untrusted.clone());
        }
        self.in_current_search.get_or_insert(untrusted);
    }

    /// Whether the current search has found an untrusted leader.
    pub(super) fn current_search_found_untrusted(&self) -> bool {
        self.in_current_search.is_some()
    }

    /// The untrusted leader that the last search has found.
    pub(crate) fn last_untrusted_leader(&self) -> Option<&UntrustedLeader> {
        self.in_last_search.as_ref()
    }

    /// The first 16 untrusted leaders, one per origin.
    pub fn untrusted_leaders(&self) -> &[UntrustedLeader] {
        &self.untrusted_leaders
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;

    use super::*;

    fn parse_base_url(text: &str) -> BaseUrl {
        BaseUrl::parse(text).unwrap()
    }

    #[test]
    fn with_a_key_only_origins_of_the_plan_are_allowed() {
        let mut cluster = preset_plan("quick").unwrap().cluster;
        cluster.nodes[0].extra_addresses = vec![parse_base_url("http://lane.localhost:7101")];
        cluster.trusted_origins = vec![parse_base_url("http://far:9")];
        let trust = OriginTrust::new(&cluster, true);
        for (base, allowed) in [
            ("http://127.0.0.1:7101", true),
            ("http://127.0.0.1:7101/insi", true),
            ("http://lane.localhost:7101", true),
            ("http://far:9/base", true),
            ("https://far:9", false),
            ("http://far", false),
            ("http://127.0.0.1:7199", false),
            ("http://localhost:7101", false),
        ] {
            assert_eq!(trust.is_allowed(&parse_base_url(base)), allowed, "{base}");
            assert!(OriginTrust::new(&cluster, false).is_allowed(&parse_base_url(base)));
        }
    }

    #[test]
    fn untrusted_leaders_are_deduplicated_by_origin_and_bounded() {
        let mut trust = OriginTrust::new(&preset_plan("quick").unwrap().cluster, true);
        for port in 1001..1100 {
            trust.begin_leader_search();
            for path in ["/a", "/b"] {
                trust.record_untrusted_leader(
                    parse_base_url(&format!("http://far:{port}{path}")).origin(),
                    "n2",
                );
            }
            assert!(trust.current_search_found_untrusted());
            trust.end_leader_search(true);
            assert_eq!(trust.last_untrusted_leader().unwrap().origin, format!("http://far:{port}"));
        }
        assert_eq!(trust.untrusted_leaders().len(), MAX_UNTRUSTED_LEADERS);
        assert_eq!(
            trust.untrusted_leaders()[0].to_string(),
            "n2 names http://far:1001 as the leader; the plan does not name it, so nothing is sent \
             there: add the node or trust its origin"
        );
        trust.begin_leader_search();
        assert!(trust.last_untrusted_leader().is_some(), "until the next search has ended");
        trust.end_leader_search(true);
        assert_eq!(trust.last_untrusted_leader(), None);
    }
}

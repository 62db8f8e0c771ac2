//! Makes extra addresses for a node on this machine, at the user's request and without a search.

use fwit_engine::cluster::addresses::addresses_needed_per_node;
use fwit_plan::plan::{BaseUrl, NodeDraft, PlanDraft};

use super::urls_to_lines;

/// Number of extra addresses that one click adds while the form is not a valid plan.
pub const DEFAULT_LOOPBACK_ADDRESS_COUNT: usize = 9;

/// How extra addresses of a node on this machine are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoopbackAliasKind {
    /// `l1.localhost`, `l2.localhost`, …
    Names,
    /// `127.0.0.2`, `127.0.0.3`, …
    Addresses,
}

/// Whether extra addresses on this machine can be made for a node: it must have no others yet.
pub fn can_add_loopback_addresses(node: &NodeDraft) -> bool {
    BaseUrl::parse(&node.url).is_ok_and(|url| {
        let mut extra_addresses = node.extra_addresses.split_whitespace().map(BaseUrl::parse);
        url.is_loopback() && extra_addresses.all(|extra_address| extra_address.as_ref() == Ok(&url))
    })
}

/// Gives a node on this machine `count` extra addresses, including its own, if it has no others.
/// Does not check whether they reach the node.
pub fn add_loopback_addresses(node: &mut NodeDraft, kind: LoopbackAliasKind, count: usize) {
    if let (true, Ok(url)) = (can_add_loopback_addresses(node), BaseUrl::parse(&node.url)) {
        let host = |i: usize| match kind {
            LoopbackAliasKind::Names => format!("l{i}.localhost"),
            LoopbackAliasKind::Addresses => format!("127.0.0.{}", i + 1),
        };
        let more = (1..count).map(|i| url.with_host(&host(i)));
        node.extra_addresses =
            urls_to_lines(&std::iter::once(url.clone()).chain(more).collect::<Vec<_>>());
    }
}

/// Number of extra addresses that a click adds to a node: what the plan needs, at least two.
pub fn address_count_to_add(draft: &PlanDraft) -> usize {
    draft
        .to_plan()
        .map_or(DEFAULT_LOOPBACK_ADDRESS_COUNT, |plan| addresses_needed_per_node(&plan).max(2))
}

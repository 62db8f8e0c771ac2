//! Tracks which nodes in the plan form have extra addresses, and whether the page or the user chose
//! them.
//!
//! Extra addresses that the user typed, and those of an opened plan, change only at the user's
//! request.
//!
//! The page sends the probe requests, and `fwit_engine::cluster::addresses` computes how many
//! addresses are needed.

use std::collections::BTreeMap;

use fwit_engine::cluster::addresses::{
    CONNECTIONS_PER_ORIGIN, ExtraAddressError, ExtraAddressSearchResult, address_probe_plan,
    address_search_results, addresses_needed_per_node, candidate_addresses, max_clients_per_node,
};
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_plan::plan::{BaseUrl, NodeConfig, NodeEntry, Plan, PlanDraft};
use fwit_view_model::number_format::join_some_with_and;

use crate::hosts::host_and_port;
use crate::node_list::NodeProbeResults;

/// What is known about a node's extra addresses, in addition to the form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AddressSearchOutcome {
    /// The page found these extra addresses, and wrote them into the form.
    Found(Vec<String>),
    /// The page searched, and found none.
    NotFound(ExtraAddressError),
    /// The user has decided: by writing the extra addresses, or by opening a plan.
    ChosenByUser,
}

/// The state of each node's extra addresses, by the node's own address.
pub type AddressSearchOutcomes = BTreeMap<BaseUrl, AddressSearchOutcome>;

/// What started a search for extra addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressSearchTrigger {
    /// The page, once the user has entered a node's address.
    AddressEntered,
    /// The page, before a run.
    BeforeRun,
    /// The user, with the button.
    UserRequest,
}

/// A plan with the addresses to probe in a search, for the nodes that may get extra addresses.
pub fn probe_plan_for_eligible_nodes(
    plan: &Plan,
    states: &AddressSearchOutcomes,
    trigger: AddressSearchTrigger,
) -> Option<Plan> {
    address_probe_plan(plan, |node| may_get_extra_addresses(plan, node, states, trigger))
}

fn may_get_extra_addresses(
    plan: &Plan,
    node: &NodeConfig,
    states: &AddressSearchOutcomes,
    trigger: AddressSearchTrigger,
) -> bool {
    let state = states.get(&node.url);
    match trigger {
        AddressSearchTrigger::AddressEntered => node.extra_addresses.is_empty() && state.is_none(),
        AddressSearchTrigger::BeforeRun => {
            node.extra_addresses.is_empty() && state != Some(&AddressSearchOutcome::ChosenByUser)
        }
        AddressSearchTrigger::UserRequest => {
            let generated =
                candidate_addresses(plan, node, node.extra_addresses.len()) == node.extra_addresses;
            generated && node.extra_addresses.len() < addresses_needed_per_node(plan)
        }
    }
}

/// Writes the extra addresses that were found into the form, and records which nodes have none.
pub fn apply_search_results(
    draft: &mut PlanDraft,
    states: &mut AddressSearchOutcomes,
    trigger: AddressSearchTrigger,
    checks: &[NodeConnectionCheck],
) {
    let Some(plan) = real_cluster_plan(draft) else { return };
    let mut entries = draft.nodes().to_vec();
    for ExtraAddressSearchResult { url, extra_addresses } in address_search_results(&plan, checks) {
        let mut nodes = plan.cluster.nodes.iter().zip(&mut entries);
        let Some((_, entry)) = nodes.find(|(node, _)| {
            node.url == url && may_get_extra_addresses(&plan, node, states, trigger)
        }) else {
            continue;
        };
        let state = match extra_addresses {
            Ok(extra_addresses) => {
                entry.extra_addresses = to_texts(&extra_addresses);
                AddressSearchOutcome::Found(entry.extra_addresses.clone())
            }
            Err(reason) => AddressSearchOutcome::NotFound(reason),
        };
        states.insert(url, state);
    }
    draft.edit_nodes(|nodes| *nodes = entries);
}

/// Adjusts the number of extra addresses found by the page to what the plan needs. Returns whether
/// any changed.
pub fn adjust_found_address_count(
    draft: &mut PlanDraft,
    states: &mut AddressSearchOutcomes,
) -> bool {
    let Some(plan) = real_cluster_plan(draft) else { return false };
    let count = addresses_needed_per_node(&plan);
    let mut changed = false;
    let mut entries = draft.nodes().to_vec();
    for (node, entry) in plan.cluster.nodes.iter().zip(&mut entries) {
        if states.get(&node.url)
            != Some(&AddressSearchOutcome::Found(entry.extra_addresses.clone()))
            || node.extra_addresses.len() == count
        {
            continue;
        }
        changed = true;
        if count > 1 {
            entry.extra_addresses = to_texts(&candidate_addresses(&plan, node, count));
            states.insert(
                node.url.clone(),
                AddressSearchOutcome::Found(entry.extra_addresses.clone()),
            );
        } else {
            entry.extra_addresses.clear();
            states.remove(&node.url);
        }
    }
    draft.edit_nodes(|nodes| *nodes = entries);
    changed
}

/// Adds addresses for a higher load to the nodes whose extra addresses the page has generated.
pub(crate) fn extend_generated_addresses(plan: &mut Plan) {
    let (before, needed) = (plan.clone(), addresses_needed_per_node(plan));
    for node in &mut plan.cluster.nodes {
        let (states, trigger) = (AddressSearchOutcomes::new(), AddressSearchTrigger::UserRequest);
        if !node.extra_addresses.is_empty()
            && may_get_extra_addresses(&before, node, &states, trigger)
        {
            node.extra_addresses = candidate_addresses(&before, node, needed);
        }
    }
}

/// Leaves one address for every node. For a node on this machine, that address is written into the
/// form, so that the page does not search for others, now or when the plan is used again.
pub fn remove_extra_addresses(draft: &mut PlanDraft, states: &mut AddressSearchOutcomes) {
    draft.edit_nodes(|nodes| {
        for node in nodes {
            let url = BaseUrl::parse(&node.url).ok();
            if let Some(url) = &url {
                states.remove(url);
            }
            node.extra_addresses = to_texts(url.filter(BaseUrl::is_loopback).as_slice());
        }
    });
}

/// Says that a browser has fewer connections than clients. `None` if it has enough, or will get
/// them: before a start, the page searches for extra addresses of the nodes on this machine.
pub fn describe_connection_shortage(
    plan: &Plan,
    states: &AddressSearchOutcomes,
    probes: &NodeProbeResults,
) -> Option<String> {
    let is_short = |node: &&NodeConfig| {
        let is_provided = match states.get(&node.url) {
            Some(AddressSearchOutcome::Found(found)) => *found == to_texts(&node.extra_addresses),
            Some(AddressSearchOutcome::NotFound(reason)) => {
                *reason == ExtraAddressError::Multiplexed
            }
            Some(AddressSearchOutcome::ChosenByUser) => false,
            None => node.url.is_loopback() && node.extra_addresses.is_empty(),
        };
        node.request_target_urls().count() < addresses_needed_per_node(plan)
            && !is_provided
            && !probes.is_multiplexed(plan.cluster.protocol.name(), &node.url)
    };
    let is_limited = plan.cluster.sim.is_none() && !plan.load.model.is_open();
    let node = plan.cluster.nodes.iter().filter(|_| is_limited).find(is_short)?;
    Some(format!(
        "Over HTTP/1.1, this browser has {} connections to {} for up to {} clients. The others will \
         wait for one.",
        node.request_target_urls().count() as u32 * CONNECTIONS_PER_ORIGIN,
        host_and_port(&node.url),
        max_clients_per_node(plan),
    ))
}

/// Records that the user has chosen the extra addresses of these nodes.
pub fn mark_chosen_by_user(states: &mut AddressSearchOutcomes, nodes: &[NodeConfig]) {
    states.extend(nodes.iter().map(|n| (n.url.clone(), AddressSearchOutcome::ChosenByUser)));
}

/// The draft's plan, if it has the same nodes. `None` for a simulated cluster.
fn real_cluster_plan(draft: &PlanDraft) -> Option<Plan> {
    if draft.is_simulated() || draft.native.is_some() { None } else { draft.to_plan().ok() }
}

fn to_texts(urls: &[BaseUrl]) -> Vec<String> {
    urls.iter().map(ToString::to_string).collect()
}

/// Further nodes are only counted.
const MAX_NAMED_NODES: usize = 5;

/// What the search found for a node.
#[derive(PartialEq)]
enum SearchFinding<'a> {
    /// This many addresses.
    Found(usize),
    NotFound(&'a ExtraAddressError),
}

/// Results of the search for extra addresses, one sentence each. Nodes with the same result share a
/// sentence.
pub fn describe_address_search(plan: &Plan, states: &AddressSearchOutcomes) -> Vec<String> {
    let mut groups: Vec<(SearchFinding, Vec<&str>)> = Vec::new();
    for node in &plan.cluster.nodes {
        let Some(finding) = current_finding(node, states) else { continue };
        match groups.iter_mut().find(|(known, _)| *known == finding) {
            Some((_, nodes)) => nodes.push(&node.name),
            None => groups.push((finding, vec![&node.name])),
        }
    }
    groups.iter().map(|(finding, nodes)| describe_finding(finding, nodes)).collect()
}

/// `None` if there was no search, or if the user has changed the node's addresses since.
fn current_finding<'a>(
    node: &NodeConfig,
    states: &'a AddressSearchOutcomes,
) -> Option<SearchFinding<'a>> {
    let count = node.extra_addresses.len();
    match states.get(&node.url)? {
        AddressSearchOutcome::Found(text) if *text == to_texts(&node.extra_addresses) => {
            Some(SearchFinding::Found(count))
        }
        AddressSearchOutcome::NotFound(reason) if count < 2 => {
            Some(SearchFinding::NotFound(reason))
        }
        _ => None,
    }
}

fn describe_finding(finding: &SearchFinding, nodes: &[&str]) -> String {
    let names = join_some_with_and(nodes, MAX_NAMED_NODES);
    let by_number =
        |one: &'static str, several: &'static str| if nodes.len() > 1 { several } else { one };
    match finding {
        SearchFinding::Found(count) => {
            let connections = *count as u32 * CONNECTIONS_PER_ORIGIN;
            let each = by_number("", " each");
            format!("{count} addresses found for {names}: {connections} connections{each}.")
        }
        SearchFinding::NotFound(ExtraAddressError::NodeUnreachable) => format!(
            "{names} {} not respond as a node yet: “Check connections” says why. It is asked again \
             at the start.",
            by_number("does", "do")
        ),
        SearchFinding::NotFound(ExtraAddressError::NeedsKey) => format!(
            "{names} {} an API key: type it, and “Find extra addresses” asks with it.",
            by_number("wants", "want")
        ),
        SearchFinding::NotFound(ExtraAddressError::Multiplexed) => {
            format!("{names} {} HTTP/2 or 3: one address is enough.", by_number("speaks", "speak"))
        }
        SearchFinding::NotFound(ExtraAddressError::AliasUnreachable(url)) => {
            format!("No extra address for {names}: this browser does not reach it at {url}.")
        }
        SearchFinding::NotFound(ExtraAddressError::DifferentServer(url)) => {
            format!("No extra address for {names}: {url} may be another node.")
        }
    }
}

/// Number of extra addresses that one click adds while the form is not a valid plan.
const DEFAULT_LOOPBACK_ADDRESS_COUNT: usize = 9;

/// How extra addresses of a node on this machine are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoopbackAliasKind {
    /// `l1.localhost`, `l2.localhost`, …
    Names,
    /// `127.0.0.2`, `127.0.0.3`, …
    Addresses,
}

/// Whether extra addresses on this machine can be made for a node: it must have no others yet.
pub fn can_add_loopback_addresses(node: &NodeEntry) -> bool {
    BaseUrl::parse(&node.url).is_ok_and(|url| {
        let mut extra_addresses = node.extra_addresses.iter().map(|text| BaseUrl::parse(text));
        url.is_loopback() && extra_addresses.all(|extra_address| extra_address.as_ref() == Ok(&url))
    })
}

/// Gives a node on this machine `count` extra addresses, including its own, if it has no others.
/// Does not check whether they reach the node.
pub fn add_loopback_addresses(node: &mut NodeEntry, kind: LoopbackAliasKind, count: usize) {
    if let (true, Ok(url)) = (can_add_loopback_addresses(node), BaseUrl::parse(&node.url)) {
        let host = |i: usize| match kind {
            LoopbackAliasKind::Names => format!("l{i}.localhost"),
            LoopbackAliasKind::Addresses => format!("127.0.0.{}", i + 1),
        };
        let more = (1..count).map(|i| url.with_host(&host(i)));
        node.extra_addresses =
            to_texts(&std::iter::once(url.clone()).chain(more).collect::<Vec<_>>());
    }
}

/// Number of extra addresses that a click adds to a node: what the plan needs, at least two.
pub fn address_count_to_add(draft: &PlanDraft) -> usize {
    draft
        .to_plan()
        .map_or(DEFAULT_LOOPBACK_ADDRESS_COUNT, |plan| addresses_needed_per_node(&plan).max(2))
}

#[cfg(test)]
mod tests;

//! Tracks which nodes in the plan form have extra addresses, and whether the page or the user chose
//! them.
//!
//! Extra addresses that the user typed, and those of an opened plan, change only at the user's
//! request.
//!
//! The page sends the probe requests, `fwit_engine::cluster::addresses` computes how many addresses
//! are needed, and [`address_messages`](super::address_messages) has the messages.

mod loopback;

use std::collections::BTreeMap;

use fwit_engine::cluster::addresses::{
    ExtraAddressError, ExtraAddressSearchResult, address_probe_plan, address_search_results,
    addresses_needed_per_node, candidate_addresses,
};
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_plan::plan::{BaseUrl, NodeConfig, Plan, PlanDraft};

pub use self::loopback::{
    DEFAULT_LOOPBACK_ADDRESS_COUNT, LoopbackAliasKind, add_loopback_addresses,
    address_count_to_add, can_add_loopback_addresses,
};

/// What is known about a node's extra addresses, in addition to the form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AddressSearchOutcome {
    /// The page found these extra addresses, and wrote them into the form.
    Found(String),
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
    for ExtraAddressSearchResult { url, extra_addresses } in address_search_results(&plan, checks) {
        let mut nodes = plan.cluster.nodes.iter().zip(&mut draft.nodes);
        let Some((_, node_draft)) = nodes.find(|(node, _)| {
            node.url == url && may_get_extra_addresses(&plan, node, states, trigger)
        }) else {
            continue;
        };
        let state = match extra_addresses {
            Ok(extra_addresses) => {
                node_draft.extra_addresses = urls_to_lines(&extra_addresses);
                AddressSearchOutcome::Found(node_draft.extra_addresses.clone())
            }
            Err(reason) => AddressSearchOutcome::NotFound(reason),
        };
        states.insert(url, state);
    }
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
    for (node, node_draft) in plan.cluster.nodes.iter().zip(&mut draft.nodes) {
        if states.get(&node.url)
            != Some(&AddressSearchOutcome::Found(node_draft.extra_addresses.clone()))
            || node.extra_addresses.len() == count
        {
            continue;
        }
        changed = true;
        if count > 1 {
            node_draft.extra_addresses = urls_to_lines(&candidate_addresses(&plan, node, count));
            states.insert(
                node.url.clone(),
                AddressSearchOutcome::Found(node_draft.extra_addresses.clone()),
            );
        } else {
            node_draft.extra_addresses.clear();
            states.remove(&node.url);
        }
    }
    changed
}

/// Leaves one address for every node. For a node on this machine, that address is written into the
/// form, so that the page does not search for others, now or when the plan is used again.
pub fn remove_extra_addresses(draft: &mut PlanDraft, states: &mut AddressSearchOutcomes) {
    for node in &mut draft.nodes {
        let url = BaseUrl::parse(&node.url).ok();
        if let Some(url) = &url {
            states.remove(url);
        }
        node.extra_addresses =
            url.filter(BaseUrl::is_loopback).map(|u| u.to_string()).unwrap_or_default();
    }
}

/// Records that the user has chosen the extra addresses of these nodes.
pub fn mark_chosen_by_user(states: &mut AddressSearchOutcomes, nodes: &[NodeConfig]) {
    states.extend(nodes.iter().map(|n| (n.url.clone(), AddressSearchOutcome::ChosenByUser)));
}

/// The draft's plan, if it has the same nodes. `None` for a simulated cluster.
fn real_cluster_plan(draft: &PlanDraft) -> Option<Plan> {
    if draft.is_simulated() || draft.native.is_some() { None } else { draft.to_plan().ok() }
}

/// Addresses in the form's notation, one per line.
pub(crate) fn urls_to_lines(urls: &[BaseUrl]) -> String {
    urls.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use fwit_engine::diagnostics::connection_check::AddressProbeResult;
    use fwit_plan::plan::preset_plan;

    use super::*;
    use fwit_plan::plan::NodeDraft;

    fn quick_preset_draft() -> PlanDraft {
        PlanDraft::from_plan(&preset_plan("quick").unwrap())
    }

    /// The probe results of all nodes. `aliases_respond` is whether the extra addresses reach them.
    fn mock_probe_results(probe_plan: &Plan, aliases_respond: bool) -> Vec<NodeConnectionCheck> {
        let facts = |url: &BaseUrl, readable: bool| AddressProbeResult {
            url: url.to_string(),
            status: readable.then_some(200),
            protocol_fits: readable,
            readable,
            ..AddressProbeResult::default()
        };
        let check = |node: &NodeConfig| NodeConnectionCheck {
            name: node.name.clone(),
            addresses: std::iter::once(facts(&node.url, true))
                .chain(
                    node.extra_addresses
                        .iter()
                        .map(|extra_address| facts(extra_address, aliases_respond)),
                )
                .collect(),
        };
        probe_plan.cluster.nodes.iter().map(check).collect()
    }

    fn run_mock_search(
        draft: &mut PlanDraft,
        states: &mut AddressSearchOutcomes,
        trigger: AddressSearchTrigger,
        aliases_respond: bool,
    ) -> bool {
        let probe_plan = probe_plan_for_eligible_nodes(&draft.to_plan().unwrap(), states, trigger);
        if let Some(probe_plan) = &probe_plan {
            apply_search_results(
                draft,
                states,
                trigger,
                &mock_probe_results(probe_plan, aliases_respond),
            );
        }
        probe_plan.is_some()
    }

    fn extra_address_counts(draft: &PlanDraft) -> Vec<usize> {
        draft.nodes.iter().map(|n| n.extra_addresses.split_whitespace().count()).collect()
    }

    #[test]
    fn found_addresses_fill_the_form_and_track_client_count() {
        let mut draft = quick_preset_draft();
        let mut states = AddressSearchOutcomes::new();
        draft.nodes[1].extra_addresses = "http://127.0.0.1:7102\nhttp://a.localhost:7102".into();
        assert!(run_mock_search(
            &mut draft,
            &mut states,
            AddressSearchTrigger::AddressEntered,
            true
        ));
        assert_eq!(extra_address_counts(&draft), [9, 2, 9]);
        assert_eq!(draft.nodes[0].extra_addresses.lines().last(), Some("http://l8.localhost:7101"));
        assert!(
            !run_mock_search(&mut draft, &mut states, AddressSearchTrigger::BeforeRun, true)
                && !adjust_found_address_count(&mut draft, &mut states)
        );
        draft.set_field_text("load.entities", "20");
        assert!(adjust_found_address_count(&mut draft, &mut states));
        assert_eq!(extra_address_counts(&draft), [4, 2, 4]);
        // Extra addresses that were edited belong to the user.
        draft.nodes[0].extra_addresses.push_str("\nhttp://other:1");
        draft.set_field_text("load.entities", "6");
        assert!(adjust_found_address_count(&mut draft, &mut states));
        assert_eq!(extra_address_counts(&draft), [5, 2, 0]);
        draft.set_field_text("load.entities", "1000");
        adjust_found_address_count(&mut draft, &mut states);
        assert!(run_mock_search(
            &mut draft,
            &mut states,
            AddressSearchTrigger::AddressEntered,
            true
        ));
        assert_eq!(extra_address_counts(&draft), [5, 2, 14]);
        // The button adjusts the addresses made by the page, and does not change those of the user.
        draft.nodes[2].extra_addresses = "http://127.0.0.1:7103".into();
        assert!(!run_mock_search(&mut draft, &mut states, AddressSearchTrigger::BeforeRun, true));
        assert!(run_mock_search(&mut draft, &mut states, AddressSearchTrigger::UserRequest, true));
        assert_eq!(extra_address_counts(&draft), [5, 2, 14]);
    }

    #[test]
    fn user_choice_prevents_automatic_search() {
        let mut draft = quick_preset_draft();
        let mut states = AddressSearchOutcomes::new();
        run_mock_search(&mut draft, &mut states, AddressSearchTrigger::AddressEntered, true);
        draft.nodes[2].url = "http://10.0.0.1:1".into();
        remove_extra_addresses(&mut draft, &mut states);
        assert_eq!(extra_address_counts(&draft), [1, 1, 0]);
        for trigger in [AddressSearchTrigger::AddressEntered, AddressSearchTrigger::BeforeRun] {
            assert!(!run_mock_search(&mut draft, &mut states, trigger, true));
        }
        // This also applies to the saved plan.
        let mut again = PlanDraft::from_plan(&draft.to_plan().unwrap());
        assert!(!run_mock_search(
            &mut again,
            &mut AddressSearchOutcomes::new(),
            AddressSearchTrigger::BeforeRun,
            true
        ));
        // A plan that was opened does not change until the user asks for it.
        let mut opened = self::quick_preset_draft();
        mark_chosen_by_user(&mut states, &opened.to_plan().unwrap().cluster.nodes);
        assert!(!run_mock_search(&mut opened, &mut states, AddressSearchTrigger::BeforeRun, true));
        assert!(run_mock_search(&mut opened, &mut states, AddressSearchTrigger::UserRequest, true));
        assert_eq!(extra_address_counts(&opened), [9, 9, 9]);
    }

    #[test]
    fn failed_search_is_retried_before_a_run() {
        let mut draft = quick_preset_draft();
        let mut states = AddressSearchOutcomes::new();
        assert!(run_mock_search(
            &mut draft,
            &mut states,
            AddressSearchTrigger::AddressEntered,
            false
        ));
        assert_eq!(extra_address_counts(&draft), [0, 0, 0]);
        assert!(!run_mock_search(
            &mut draft,
            &mut states,
            AddressSearchTrigger::AddressEntered,
            true
        ));
        assert!(run_mock_search(&mut draft, &mut states, AddressSearchTrigger::BeforeRun, true));
        assert_eq!(extra_address_counts(&draft), [9, 9, 9]);
    }

    #[test]
    fn addresses_of_a_loopback_node_are_valid_and_others_get_none() {
        let mut draft = quick_preset_draft();
        let mut other = draft.nodes[0].clone();
        other.extra_addresses.clone_from(&other.url);
        add_loopback_addresses(&mut other, LoopbackAliasKind::Addresses, 3);
        assert_eq!(other.extra_addresses.lines().nth(1), Some("http://127.0.0.2:7101"));
        let count = address_count_to_add(&draft);
        draft
            .nodes
            .iter_mut()
            .for_each(|n| add_loopback_addresses(n, LoopbackAliasKind::Names, count));
        assert_eq!(extra_address_counts(&draft), [9, 9, 9]);
        assert!(draft.to_plan().is_ok());
        let mut far = NodeDraft { url: "http://10.0.0.1:1".into(), ..NodeDraft::default() };
        add_loopback_addresses(&mut far, LoopbackAliasKind::Names, 9);
        assert!(far.extra_addresses.is_empty() && !can_add_loopback_addresses(&draft.nodes[0]));
    }
}

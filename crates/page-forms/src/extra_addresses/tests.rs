//! Unit tests of `extra_addresses`.

use fwit_engine::diagnostics::connection_check::AddressProbeResult;
use fwit_plan::plan::{BaseUrl, NodeEntry, preset_plan};

use super::*;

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
    draft.nodes().iter().map(|n| n.extra_addresses.len()).collect()
}

#[test]
fn found_addresses_fill_the_form_and_track_client_count() {
    let mut draft = quick_preset_draft();
    let mut states = AddressSearchOutcomes::new();
    draft.set_field_text(
        "cluster.nodes.1.extra_addresses",
        "http://127.0.0.1:7102\nhttp://a.localhost:7102",
    );
    assert!(run_mock_search(&mut draft, &mut states, AddressSearchTrigger::AddressEntered, true));
    assert_eq!(extra_address_counts(&draft), [9, 2, 9]);
    assert_eq!(draft.nodes()[0].extra_addresses.last().unwrap(), "http://l8.localhost:7101");
    assert!(
        !run_mock_search(&mut draft, &mut states, AddressSearchTrigger::BeforeRun, true)
            && !adjust_found_address_count(&mut draft, &mut states)
    );
    draft.set_field_text("load.clients", "20");
    assert!(adjust_found_address_count(&mut draft, &mut states));
    assert_eq!(extra_address_counts(&draft), [4, 2, 4]);
    // Extra addresses that were edited belong to the user.
    draft.edit_nodes(|nodes| nodes[0].extra_addresses.push("http://other:1".into()));
    draft.set_field_text("load.clients", "6");
    assert!(adjust_found_address_count(&mut draft, &mut states));
    assert_eq!(extra_address_counts(&draft), [5, 2, 0]);
    draft.set_field_text("load.clients", "1000");
    adjust_found_address_count(&mut draft, &mut states);
    assert!(run_mock_search(&mut draft, &mut states, AddressSearchTrigger::AddressEntered, true));
    assert_eq!(extra_address_counts(&draft), [5, 2, 14]);
    // The button adjusts the addresses made by the page, and does not change those of the user.
    draft.set_field_text("cluster.nodes.2.extra_addresses", "http://127.0.0.1:7103");
    assert!(!run_mock_search(&mut draft, &mut states, AddressSearchTrigger::BeforeRun, true));
    assert!(run_mock_search(&mut draft, &mut states, AddressSearchTrigger::UserRequest, true));
    assert_eq!(extra_address_counts(&draft), [5, 2, 14]);
}

#[test]
fn user_choice_prevents_automatic_search() {
    let mut draft = quick_preset_draft();
    let mut states = AddressSearchOutcomes::new();
    run_mock_search(&mut draft, &mut states, AddressSearchTrigger::AddressEntered, true);
    draft.edit_nodes(|nodes| nodes[2].url = "http://10.0.0.1:1".into());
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
    let mut opened = quick_preset_draft();
    mark_chosen_by_user(&mut states, &opened.to_plan().unwrap().cluster.nodes);
    assert!(!run_mock_search(&mut opened, &mut states, AddressSearchTrigger::BeforeRun, true));
    assert!(run_mock_search(&mut opened, &mut states, AddressSearchTrigger::UserRequest, true));
    assert_eq!(extra_address_counts(&opened), [9, 9, 9]);
}

#[test]
fn failed_search_is_retried_before_a_run() {
    let mut draft = quick_preset_draft();
    let mut states = AddressSearchOutcomes::new();
    assert!(run_mock_search(&mut draft, &mut states, AddressSearchTrigger::AddressEntered, false));
    assert_eq!(extra_address_counts(&draft), [0, 0, 0]);
    assert!(!run_mock_search(&mut draft, &mut states, AddressSearchTrigger::AddressEntered, true));
    assert!(run_mock_search(&mut draft, &mut states, AddressSearchTrigger::BeforeRun, true));
    assert_eq!(extra_address_counts(&draft), [9, 9, 9]);
}

#[test]
fn addresses_of_a_loopback_node_are_valid_and_others_get_none() {
    let mut draft = quick_preset_draft();
    let mut other = draft.nodes()[0].clone();
    other.extra_addresses = vec![other.url.clone()];
    add_loopback_addresses(&mut other, LoopbackAliasKind::Addresses, 3);
    assert_eq!(other.extra_addresses[1], "http://127.0.0.2:7101");
    let count = address_count_to_add(&draft);
    draft.edit_nodes(|nodes| {
        nodes.iter_mut().for_each(|n| add_loopback_addresses(n, LoopbackAliasKind::Names, count));
    });
    assert_eq!(extra_address_counts(&draft), [9, 9, 9]);
    assert!(draft.to_plan().is_ok());
    let mut far = NodeEntry { url: "http://10.0.0.1:1".into(), ..NodeEntry::default() };
    add_loopback_addresses(&mut far, LoopbackAliasKind::Names, 9);
    assert!(far.extra_addresses.is_empty() && !can_add_loopback_addresses(&draft.nodes()[0]));
}

fn plan_with_nodes(node_count: usize) -> Plan {
    let mut plan = preset_plan("quick").unwrap();
    plan.cluster.nodes.truncate(node_count);
    plan
}

/// Gives a node `count` extra addresses.
fn set_extra_addresses(plan: &mut Plan, node_index: usize, count: usize) {
    let url = plan.cluster.nodes[node_index].url.clone();
    let host = |i| if i == 0 { url.host().into() } else { format!("l{i}.localhost") };
    plan.cluster.nodes[node_index].extra_addresses =
        (0..count).map(|i| url.with_host(&host(i))).collect();
}

fn same_state_for_all_nodes(plan: &Plan, state: &AddressSearchOutcome) -> AddressSearchOutcomes {
    plan.cluster.nodes.iter().map(|n| (n.url.clone(), state.clone())).collect()
}

#[test]
fn groups_found_addresses_into_one_message() {
    let mut plan = plan_with_nodes(3);
    (0..3).for_each(|i| set_extra_addresses(&mut plan, i, 9));
    let addresses =
        plan.cluster.nodes.iter().map(|n| (n.url.clone(), to_texts(&n.extra_addresses)));
    let found: AddressSearchOutcomes =
        addresses.map(|(url, text)| (url, AddressSearchOutcome::Found(text))).collect();
    let all = "9 addresses found for n1, n2 and n3: 54 connections each.";
    assert_eq!(describe_address_search(&plan, &found), [all]);
    // Extra addresses that the user has changed are not mentioned.
    plan.cluster.nodes[1].extra_addresses.pop();
    assert_eq!(describe_address_search(&plan, &found), [all.replace(", n2", "")]);
    plan.cluster.nodes.truncate(1);
    assert_eq!(
        describe_address_search(&plan, &found),
        ["9 addresses found for n1: 54 connections."]
    );
    assert_eq!(describe_address_search(&plan, &AddressSearchOutcomes::new()), Vec::<String>::new());
}

#[test]
fn explains_missing_addresses() {
    let name = || BaseUrl::parse("http://l1.localhost:7101").unwrap();
    let two = plan_with_nodes(2);
    for (reason, expected) in [
        (ExtraAddressError::NodeUnreachable, "n1 and n2 do not respond"),
        (ExtraAddressError::NeedsKey, "n1 and n2 want an API key"),
        (ExtraAddressError::Multiplexed, "n1 and n2 speak HTTP/2"),
        (
            ExtraAddressError::AliasUnreachable(name()),
            "No extra address for n1 and n2: this browser does not",
        ),
        (
            ExtraAddressError::DifferentServer(name()),
            "No extra address for n1 and n2: http://l1.localhost:7101",
        ),
    ] {
        let states = same_state_for_all_nodes(&two, &AddressSearchOutcome::NotFound(reason));
        let messages = describe_address_search(&two, &states);
        assert!(messages.len() == 1 && messages[0].starts_with(expected), "{messages:?}");
    }
    let one = plan_with_nodes(1);
    let messages = describe_address_search(
        &one,
        &same_state_for_all_nodes(
            &one,
            &AddressSearchOutcome::NotFound(ExtraAddressError::NodeUnreachable),
        ),
    );
    assert!(messages[0].starts_with("n1 does not respond"), "{messages:?}");
}

#[test]
fn formats_name_lists() {
    assert_eq!(join_some_with_and(&["a"], 5), "a");
    assert_eq!(join_some_with_and(&["a", "b", "c"], 5), "a, b and c");
    assert_eq!(join_some_with_and(&["a", "b", "c", "d", "e", "f"], 5), "a, b, c, d and 2 more");
}

#[test]
fn a_higher_load_extends_only_generated_addresses() {
    let mut plan = fwit_plan::plan::preset_plan("quick").unwrap();
    plan.load.clients = 48;
    plan.cluster.nodes[0].extra_addresses = candidate_addresses(&plan, &plan.cluster.nodes[0], 2);
    plan.cluster.nodes[1].extra_addresses = vec![BaseUrl::parse("http://127.0.0.1:9").unwrap()];
    extend_generated_addresses(&mut plan);
    let counts = Vec::from_iter(plan.cluster.nodes.iter().map(|node| node.extra_addresses.len()));
    assert_eq!(counts, [addresses_needed_per_node(&plan), 1, 0]);
    assert!(counts[0] >= 8);
}

#[test]
fn too_few_connections_are_named_unless_the_page_will_add_addresses() {
    let mut plan = quick_preset_draft().to_plan().unwrap();
    let mut states = AddressSearchOutcomes::new();
    let probes = crate::node_list::NodeProbeResults::default();
    assert_eq!(describe_connection_shortage(&plan, &states, &probes), None);
    mark_chosen_by_user(&mut states, &plan.cluster.nodes);
    let text = describe_connection_shortage(&plan, &states, &probes).unwrap();
    assert!(text.contains("6 connections to 127.0.0.1:7101 for up to 50 clients"), "{text}");
    plan.load.clients = 6;
    assert_eq!(describe_connection_shortage(&plan, &states, &probes), None);
}

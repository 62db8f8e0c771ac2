//! The form's nodes: their addresses, settings and connection check.

use std::pin::pin;
use std::time::Duration;

use futures_channel::oneshot;
use futures_util::future::{join_all, select};
use fwit_engine::diagnostics::connection_check::{
    AddressProbeResult, FindingSeverity, NodeConnectionCheck,
};
use fwit_page_forms::extra_addresses::{
    AddressSearchTrigger, LoopbackAliasKind, add_loopback_addresses, address_count_to_add,
    can_add_loopback_addresses, describe_address_search, describe_connection_shortage,
};
use fwit_page_forms::node_list::NodeProbeState;
use fwit_page_forms::protocol::{copy_built_in_protocol, describe_protocol};
use fwit_page_forms::reachability::{
    BrowserPermissionState, IpAddressSpace, ReachabilityReport, predict_browser_reachability,
    safari_loopback_warning,
};
use fwit_plan::plan::{BaseUrl, NodeConfig, NodeEntry, PlanDraft, serialization};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_quantities::units::Micros;
use fwit_worker_protocol::IdentifyNode;
use gloo_timers::callback::Timeout;
use gloo_timers::future::TimeoutFuture;
use leptos::leptos_dom::helpers::TimeoutHandle;
use leptos::prelude::*;

use super::fields::{PlanTextArea, PlanTextField};
use crate::page::components::{Badge, BadgeTone, Icon, IconName, ManualLink, render_button};

use super::{ApiKeyField, own_drafts};
use crate::browser::click_guard::after_click;
use crate::browser::{fetch, location, permissions};
use crate::page::actions::PageActions;
use crate::page::state::{
    BoxStatus, ConnectionCheckState, EngineClient, EngineStatus, NoticeQueue, PlanFormState,
};

/// The report. Empty until the user starts a check.
#[component]
pub fn ConnectionCheckReport() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    let finds_leader = move || {
        form.draft
            .with_untracked(|d| d.resolve_protocol().is_none_or(|d| d.supports_leader_discovery()))
    };
    let check_inputs = Memo::new(move |_| {
        let urls = |d: &PlanDraft| d.nodes().iter().map(|n| n.url.clone()).collect::<Vec<_>>();
        form.draft.with(|d| (d.protocol().to_owned(), urls(d)))
    });
    Effect::new(move |before: Option<(String, Vec<String>)>| {
        let now = check_inputs.get();
        // Discard a result that is for other nodes.
        if before.is_some_and(|before| before != now) {
            engine.check.set(ConnectionCheckState::NotStarted);
        }
        now
    });
    view! {
        <section
            class="check"
            id="check"
            tabindex="-1"
            aria-live="polite"
            aria-label="Connection check"
        >
            {move || match engine.check.get() {
                ConnectionCheckState::NotStarted => ().into_any(),
                ConnectionCheckState::Running => {
                    view! { <p class="busy">"Asking every address of every node…"</p> }.into_any()
                }
                ConnectionCheckState::Failed(message) => view! { <p class="wrong">{message}</p> }.into_any(),
                ConnectionCheckState::Done(nodes) => render_check_report(nodes, finds_leader()).into_any(),
            }}
        </section>
    }
}

fn badge_tone_for_severity(severity: FindingSeverity) -> BadgeTone {
    match severity {
        FindingSeverity::Good => BadgeTone::Good,
        FindingSeverity::Limited => BadgeTone::Warn,
        FindingSeverity::Bad => BadgeTone::Bad,
    }
}

fn describe_findings(findings: &CheckFindings) -> String {
    match (findings.worst, findings.address_count) {
        (FindingSeverity::Good, 1) => "The address is ready.".into(),
        (FindingSeverity::Limited, 1) => "The address can be loaded, with a limit.".into(),
        (FindingSeverity::Good, count) => format!("All {count} addresses are ready."),
        (FindingSeverity::Limited, count) => {
            format!("All {count} addresses can be loaded, some with a limit.")
        }
        (FindingSeverity::Bad, _) => {
            format!("fwit can't send requests to {}.", findings.unusable_nodes.join(", "))
        }
    }
}

fn render_check_report(nodes: Vec<NodeConnectionCheck>, finds_leader: bool) -> impl IntoView {
    let findings = CheckFindings::find(&nodes, finds_leader);
    let summary = describe_findings(&findings);
    let no_leader = findings.lacks_leader.then(|| {
        view! {
            <p class="hint">
                "No node says that it leads: writes will fail until there is a leader."
            </p>
        }
    });
    view! {
        <h2>"Connection check"</h2>
        <p>{summary}</p>
        {no_leader}
        <ul class="check-list">
            {nodes.into_iter().map(|n| view! { <li>{render_node_check(n)}</li> }).collect_view()}
        </ul>
        {findings.may_need_cors
            .then(|| {
                view! {
                    <p>
                        <ManualLink page="browser-access.html" text="How to allow CORS" />
                        " · "
                        <ManualLink page="troubleshooting.html" text="Other messages" />
                    </p>
                }
            })}
    }
}

fn render_node_check(check: NodeConnectionCheck) -> impl IntoView {
    let many = check.addresses.len() > 1;
    let name = check.name;
    // Extra addresses without problems are not listed.
    let is_ready = |(i, a): &(usize, AddressProbeResult)| {
        *i > 0 && a.worst_severity() == FindingSeverity::Good
    };
    let (ready, listed): (Vec<_>, Vec<_>) =
        check.addresses.into_iter().enumerate().partition(is_ready);
    let ready = match ready.len() {
        0 => None,
        1 => Some(format!("{name}: 1 extra address is ready.")),
        n => Some(format!("{name}: {n} extra addresses are ready.")),
    };
    let listed = listed
        .into_iter()
        .map(|(i, a)| {
            let label = if many && i > 0 { format!("{name}, extra address") } else { name.clone() };
            render_address_check(label, a)
        })
        .collect_view();
    view! {
        {listed}
        {ready.map(|text| view! { <p class="hint">{text}</p> })}
    }
}

fn render_address_check(label: String, probe: AddressProbeResult) -> impl IntoView {
    let mut details = Vec::new();
    details.extend(probe.role.clone());
    details.extend((!probe.http_version.is_empty()).then(|| probe.http_version.clone()));
    details.extend(probe.round_trip_us.map(|us| format!("round trip {}", Micros(us))));
    let findings = probe.findings();
    let advice: Vec<_> =
        findings.iter().map(|f| f.advice.clone()).filter(|a| !a.is_empty()).collect();
    view! {
        <div class="check-address">
            <strong>{label}</strong>
            <code>{probe.url}</code>
            <span class="check-facts">{details.join(" · ")}</span>
            <span class="badges">
                {findings
                    .into_iter()
                    .map(|f| view! { <Badge text=f.subject tone=badge_tone_for_severity(f.grade) /> })
                    .collect_view()}
            </span>
            {advice.into_iter().map(|a| view! { <p class="advice">{a}</p> }).collect_view()}
            {probe.failure.filter(|_| !probe.is_native).map(|f| view! { <p class="hint">"The browser says: "{f}</p> })}
        </div>
    }
}

/// The role that a node reports in its status if it leads.
const LEADER_ROLE: &str = "leader";

/// What a connection check shows about the cluster as a whole.
struct CheckFindings {
    /// `Bad` if no address was checked.
    worst: FindingSeverity,
    address_count: usize,
    /// The names of the nodes with an address that can't be loaded.
    unusable_nodes: Vec<String>,
    /// Whether all nodes respond, but none of them leads.
    lacks_leader: bool,
    /// Whether a request has failed in the browser, which CORS restricts.
    may_need_cors: bool,
}

impl CheckFindings {
    /// `expects_leader` is whether the protocol can discover a leader.
    fn find(nodes: &[NodeConnectionCheck], expects_leader: bool) -> CheckFindings {
        let addresses = || nodes.iter().flat_map(|node| &node.addresses);
        let worst = addresses()
            .map(AddressProbeResult::worst_severity)
            .max()
            .unwrap_or(FindingSeverity::Bad);
        let has_failed = worst == FindingSeverity::Bad;
        let has_leader = addresses().any(|address| address.role.as_deref() == Some(LEADER_ROLE));
        let is_unusable = |node: &&NodeConnectionCheck| {
            node.addresses.iter().any(|address| address.worst_severity() == FindingSeverity::Bad)
        };
        CheckFindings {
            worst,
            address_count: addresses().count(),
            unusable_nodes: nodes
                .iter()
                .filter(is_unusable)
                .map(|node| node.name.clone())
                .collect(),
            lacks_leader: expects_leader && !has_failed && !has_leader,
            may_need_cors: has_failed && !addresses().any(|address| address.is_native),
        }
    }
}

/// The settings of the nodes and their protocol, under More settings.
#[component]
pub fn NodeSettings(form: PlanFormState, asks_for_key: RwSignal<bool>) -> impl IntoView {
    let is_simulated = Memo::new(move |_| form.draft.with(PlanDraft::is_simulated));
    let simulation = move || {
        view! {
            <PlanTextArea
                form
                path="cluster.sim"
                label="Parameters, JSON"
                hint="Times are in ms."
            />
            <p class="hint"><ManualLink page="simulation.html" text="What each parameter does" /></p>
        }
    };
    view! {
        <fieldset>
            <legend>"Nodes"</legend>
            <Show when=move || !is_simulated.get() fallback=simulation>
                <Show when=move || !asks_for_key.get()><ApiKeyField drafts=own_drafts(form) /></Show>
                <details class="fold">
                    <summary>"Names and connections"</summary>
                    <For each=move || 0..form.draft.read().nodes().len() key=|index| *index let:index>
                        <NodeRow form index />
                    </For>
                    <Show when=move || !form.is_native()><div class="row"><ExtraAddressButtons form /></div></Show>
                    <ExtraAddressNotes form />
                    <PlanTextArea
                        form
                        path="cluster.trusted_origins"
                        label="Trusted origins, one per line"
                        hint="Where else a leader may be, such as http://10.0.0.9:7101. The API key goes there too."
                    />
                </details>
                <Show when=move || form.draft.read().protocol() != CUSTOM_PROTOCOL>
                    <details class="fold">
                        <summary>"Notes on this protocol"</summary>
                        <p class="hint">{move || describe_protocol(form.draft.read().protocol())}</p>
                        {render_button("button", "Edit a copy of its requests", move || edit_copy_of_protocol(form))}
                    </details>
                </Show>
            </Show>
        </fieldset>
    }
}

#[component]
fn NodeRow(form: PlanFormState, index: usize) -> impl IntoView {
    let node =
        Memo::new(move |_| form.draft.read().nodes().get(index).cloned().unwrap_or_default());
    let path = move |part: &str| format!("cluster.nodes.{index}.{part}");
    let add = move |kind| {
        let count = form.draft.with_untracked(address_count_to_add);
        let add = |node: &mut NodeEntry| add_loopback_addresses(node, kind, count);
        form.edit_addresses(|draft| {
            draft.edit_nodes(|nodes| nodes.get_mut(index).into_iter().for_each(add));
        });
    };
    view! {
        <fieldset class="node">
            <legend>{move || node.read().url.clone()}</legend>
            <div class="fields">
                <PlanTextField
                    form
                    path=path("name")
                    label="Name"
                />
                <PlanTextField
                    form
                    path=path("raft")
                    label="Raft address"
                    hint="For nodes that share a host and name their leader by it."
                />
                <PlanTextField
                    form
                    path=path("admin")
                    label="Admin address"
                    hint="If its admin API has another port, as in insi."
                />
            </div>
            <div hidden=move || form.is_native()>
                <PlanTextArea
                    form
                    path=path("extra_addresses")
                    label="All addresses of this node, one per line"
                    on_edit=move |()| form.mark_addresses_user_edited(&node.read_untracked().url)
                    hint="A browser opens six HTTP/1.1 connections to each. List the node's own address too."
                />
                <p class="row hint" hidden=move || !node.with(can_add_loopback_addresses)>
                    <button type="button" class="button-link" on:click=move |_| add(LoopbackAliasKind::Names)>"Add *.localhost addresses"</button>
                    <button type="button" class="button-link" on:click=move |_| add(LoopbackAliasKind::Addresses)>"Add 127.0.0.2… addresses"</button>
                    "They are not checked. Safari does not resolve *.localhost."
                </p>
            </div>
        </fieldset>
    }
}

/// The buttons for the extra addresses of all nodes.
#[component]
fn ExtraAddressButtons(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let can_add = Memo::new(move |_| {
        form.plan_for_address_search(AddressSearchTrigger::UserRequest).is_some()
    });
    let can_remove = Memo::new(move |_| {
        form.draft.with(|d| d.nodes().iter().any(|n| n.extra_addresses.len() > 1))
    });
    let busy =
        move || engine.is_searching_addresses.get() || engine.status.with(EngineStatus::is_busy);
    view! {
        <button
            type="button"
            class="button"
            title="Asks the nodes of this machine under names such as l1.localhost, and writes as \
                   many addresses as the clients need"
            disabled=move || busy() || !can_add.get()
            on:click=move |_| drop(find_addresses_on_user_request(form, engine))
        >
            <Icon name=IconName::Add />
            "Find extra addresses"
        </button>
        <button
            type="button"
            class="button"
            title="One address per node"
            disabled=move || !can_remove.get()
            on:click=move |_| form.remove_extra_addresses()
        >
            "Remove extra addresses"
        </button>
    }
}

/// Says before a start that clients would wait for connections, and offers the remedies.
#[component]
pub fn ConnectionShortage(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let text = Memo::new(move |_| {
        let plan = form.browser_plan().filter(|_| form.load.read().shows_size())?;
        describe_connection_shortage(&plan, &form.address_cache.read(), &form.node_statuses.read())
            .filter(|_| !form.target.is_typing.get())
    });
    let can_search = Memo::new(move |_| {
        form.plan_for_address_search(AddressSearchTrigger::UserRequest).is_some()
    });
    let remedy = move || {
        match can_search.get() {
        true => render_button("button", "Add extra addresses", move || {
            drop(find_addresses_on_user_request(form, engine));
        }),
        false => {
            view! { <ManualLink page="browser-access.html#extra-addresses" text="How to get more" /> }
                .into_any()
        }
    }
    };
    view! {
        <Show when=move || text.read().is_some()>
            <p class="note note-warn" id="connection-shortage" role="status">{text}" "{remedy}</p>
        </Show>
    }
}

/// The result of the search.
#[component]
fn ExtraAddressNotes(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let notes = Memo::new(move |_| {
        let plan = form.browser_plan()?;
        Some(form.address_cache.with(|cache| describe_address_search(&plan, cache)))
    });
    view! {
        <div class="lane-notes" aria-live="polite">
            {move || engine.is_searching_addresses.get().then(|| view! { <p class="busy">"Looking for extra addresses…"</p> })}
            {move || notes.get().into_iter().flatten().map(|text| view! { <p class="hint">{text}</p> }).collect_view()}
        </div>
    }
}

/// Gets the browser's permission and probes the nodes of `drafts`, or else of the form. If one can't
/// be used, asks first, because its errors would affect all metrics. `start` gets the names of the
/// nodes to leave out.
pub async fn check_nodes_then(
    actions: PageActions,
    drafts: Option<Vec<PlanDraft>>,
    start: impl Fn(Vec<String>) + Clone + Send + Sync + 'static,
) {
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    let is_form = drafts.is_none();
    let drafts = drafts.unwrap_or_else(|| vec![form.draft.get_untracked()]);
    for draft in &drafts {
        if !ensure_network_access(draft, notices).await {
            return;
        }
        if is_form {
            find_addresses_before_start(form, engine, notices).await;
        }
        probe_nodes(form, engine, draft, |_| true).await;
    }
    let statuses = form.node_statuses.get_untracked();
    let Some((draft, problem)) =
        drafts.iter().find_map(|draft| Some((draft, statuses.describe_problems(draft)?)))
    else {
        return start(Vec::new());
    };
    let choice = |label: &str, without: Vec<String>| {
        let start = start.clone();
        (label.to_string(), Callback::new(move |()| start(without.clone())))
    };
    let unusable = statuses.node_names_in_state(draft, NodeProbeState::Unusable);
    let can_leave_out = is_form && (1..draft.nodes().len()).contains(&unusable.len());
    let mut choices = Vec::from_iter(
        can_leave_out.then(|| choice(&format!("Start without {}", unusable.join(", ")), unusable)),
    );
    choices.extend([choice("Start anyway", Vec::new()), ("Cancel".into(), Callback::new(|()| {}))]);
    notices.show_question(format!("{problem} Starting anyway sends the whole load."), choices);
}

/// How long an unresponsive node may delay the start.
const PERMISSION_PROBE_TIMEOUT_MS: u32 = 30_000;

/// The browser's permissions for access to this machine and to the local network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct NetworkPermissions {
    loopback: Option<BrowserPermissionState>,
    local: Option<BrowserPermissionState>,
}

async fn query_network_permissions() -> NetworkPermissions {
    let state_of = async |space: IpAddressSpace| {
        permissions::first_supported_permission_state(space.browser_permission_names())
            .await
            .map(|state| BrowserPermissionState::from_browser_state(&state))
    };
    NetworkPermissions {
        loopback: state_of(IpAddressSpace::Loopback).await,
        local: state_of(IpAddressSpace::Local).await,
    }
}

fn evaluate_reachability(draft: &PlanDraft, permissions: NetworkPermissions) -> ReachabilityReport {
    let Ok(page) = BaseUrl::parse(&location::page_origin()) else {
        return ReachabilityReport::default();
    };
    if draft.is_simulated() || draft.native.is_some() {
        return ReachabilityReport::default();
    }
    let addresses = draft
        .nodes()
        .iter()
        .flat_map(|node| std::iter::once(&node.url).chain(&node.extra_addresses));
    let addresses: Vec<BaseUrl> = addresses.filter_map(|a| BaseUrl::parse(a).ok()).collect();
    let mut report =
        predict_browser_reachability(&page, location::is_secure_context(), &addresses, |space| {
            match space {
                IpAddressSpace::Loopback => permissions.loopback,
                IpAddressSpace::Local => permissions.local,
                IpAddressSpace::Public => None,
            }
        });
    let user_agent = crate::browser::environment::user_agent();
    report.notes.extend(safari_loopback_warning(&page, &addresses, &user_agent));
    report
}

/// Triggers the browser's permission prompt if necessary, and waits for the user's decision. If the
/// browser blocks the nodes, shows a notice and returns `false`.
async fn ensure_network_access(draft: &PlanDraft, notices: NoticeQueue) -> bool {
    let evaluate = |permissions| evaluate_reachability(draft, permissions);
    if evaluate(ALL_PERMISSIONS_PROMPT) == ReachabilityReport::default() {
        return true;
    }
    let mut access = evaluate(query_network_permissions().await);
    if !access.probe_before_start.is_empty() {
        notices
            .show_success("Asking the nodes once. The browser may need your permission for that.");
        let nodes: Vec<String> =
            access.probe_before_start.iter().map(ToString::to_string).collect();
        let all = join_all(nodes.iter().map(|node| fetch::is_reachable(node)));
        select(pin!(all), TimeoutFuture::new(PERMISSION_PROBE_TIMEOUT_MS)).await;
        access = evaluate(query_network_permissions().await);
    }
    let Some(reason) = access.blocked.into_iter().next() else { return true };
    notices.show_error(reason);
    false
}

/// Assumes that the browser would ask for each permission.
const ALL_PERMISSIONS_PROMPT: NetworkPermissions = NetworkPermissions {
    loopback: Some(BrowserPermissionState::Prompt),
    local: Some(BrowserPermissionState::Prompt),
};

/// Probes each node whose state passes `should_probe`, independently of the others. The future
/// completes when all probes have finished. The form is updated even if the future is dropped.
///
/// A probe is the protocol's status request, and never one of the user's requests. It has the API
/// key only if that was entered for these nodes.
fn probe_nodes(
    form: PlanFormState,
    engine: EngineClient,
    draft: &PlanDraft,
    should_probe: fn(Option<NodeProbeState>) -> bool,
) -> impl Future + use<> {
    let mut completions = Vec::new();
    let api_key = form.credentials.read_untracked().key_for(std::slice::from_ref(draft));
    let plan = draft.to_plan().ok().filter(|plan| {
        plan.cluster.sim.is_none()
            && plan.cluster.protocol.describe_missing_secrets().is_none()
            && !engine.status.with_untracked(EngineStatus::is_busy)
    });
    let Some(mut plan) = plan else { return join_all(completions) };
    // Each probe's plan has one node, but the faults may name the others.
    plan.chaos.clear();
    let is_native = engine.runs_natively(&plan);
    for node in std::mem::take(&mut plan.cluster.nodes) {
        let url = node.url.clone();
        let with_key = api_key.is_some();
        let protocol = draft.protocol().to_owned();
        if !should_probe(form.node_statuses.read_untracked().probe_state(&protocol, &url)) {
            continue;
        }
        let probe_id = form.node_statuses.write().begin_probe(&protocol, &url);
        plan.cluster.nodes = vec![NodeConfig { extra_addresses: Vec::new(), ..node }];
        let (done, is_done) = oneshot::channel();
        completions.push(is_done);
        engine.send_to_selected_engine(
            IdentifyNode {
                plan_json: serialization::plan_to_json(&plan),
                api_key: api_key.clone(),
            },
            move |reply| {
                let facts = match reply {
                    Ok(mut nodes) => nodes.pop().and_then(|mut node| node.addresses.pop()),
                    Err(error) => Some(AddressProbeResult {
                        is_native,
                        failure: Some(error),
                        ..AddressProbeResult::default()
                    }),
                };
                after_click(move || {
                    let facts = facts.unwrap_or_default();
                    form.node_statuses
                        .write()
                        .record_result(&protocol, &url, probe_id, with_key, facts);
                    // The caller may have dropped the future.
                    let _ = done.send(());
                });
            },
        );
    }
    join_all(completions)
}

/// Probes the nodes when the addresses, the protocol or the key change, and when the user returns
/// to the window, because the leader may have changed.
pub fn auto_probe_nodes(form: PlanFormState, engine: EngineClient) {
    let inputs = Memo::new(move |_| {
        let draft = form.draft.read();
        let urls = Vec::from_iter(draft.nodes().iter().map(|node| node.url.clone()));
        let protocol =
            (draft.protocol().to_owned(), draft.protocol_file().cloned(), draft.native.is_some());
        // Another item of the protocol menu is not applied at once.
        let may_probe = form.may_probe.get() && form.target.status.get() == BoxStatus::Applied;
        may_probe.then(|| (form.credentials.get(), urls, protocol))
    });
    let timer = StoredValue::new_local(None);
    Effect::new(move |_| {
        let probe = move || drop(probe_nodes(form, engine, &form.draft.get_untracked(), |_| true));
        timer.set_value(
            inputs.read().is_some().then(|| Timeout::new(PROBE_DEBOUNCE.as_millis() as u32, probe)),
        );
    });
    let focus_listener = window_event_listener(leptos::ev::focus, move |_| {
        // On a hosted page, probing an unresponsive node could repeat a permission prompt that the
        // user dismissed.
        let should_probe = |state: Option<_>| {
            state.is_some_and(|state| {
                state == NodeProbeState::Ready || location::has_loopback_host()
            })
        };
        if form.may_probe.get_untracked() {
            drop(probe_nodes(form, engine, &form.draft.get_untracked(), should_probe));
        }
    });
    on_cleanup(move || focus_listener.remove());
}

/// How long a node's address must stay unchanged in the form before the node is probed.
const PROBE_DEBOUNCE: Duration = Duration::from_millis(400);

/// Searches for extra addresses, and writes them into the form even if the future is dropped. The
/// API key is sent only if the user requested the search.
fn find_extra_addresses(
    form: PlanFormState,
    engine: EngineClient,
    trigger: AddressSearchTrigger,
) -> impl Future {
    form.fit_extra_addresses_to_plan();
    let (done, is_done) = oneshot::channel();
    // Without a search, `done` is dropped, which also completes the future.
    if let Some(probe_plan) = untrack(|| form.plan_for_address_search(trigger)) {
        let key = form.entered_api_key().filter(|_| trigger == AddressSearchTrigger::UserRequest);
        let on_probed = move |checks: &[_]| {
            form.add_found_addresses(trigger, checks);
            // The caller may have dropped the future.
            let _ = done.send(());
        };
        engine.search_extra_addresses(&probe_plan, key, Box::new(on_probed));
    }
    is_done
}

/// Searches for extra addresses at the user's request, even if the future is dropped.
pub fn find_addresses_on_user_request(form: PlanFormState, engine: EngineClient) -> impl Future {
    find_extra_addresses(form, engine, AddressSearchTrigger::UserRequest)
}

/// The extra addresses of each node in the form.
fn extra_addresses_per_node(form: PlanFormState) -> Vec<Vec<String>> {
    form.draft.with_untracked(|d| d.nodes().iter().map(|n| n.extra_addresses.clone()).collect())
}

/// Searches for extra addresses before a run. The result is shown as a notice, because the page
/// leaves the form immediately afterwards.
async fn find_addresses_before_start(
    form: PlanFormState,
    engine: EngineClient,
    notices: NoticeQueue,
) {
    let before = extra_addresses_per_node(form);
    find_extra_addresses(form, engine, AddressSearchTrigger::BeforeRun).await;
    if let Ok(plan) = form.draft.with_untracked(PlanDraft::to_plan)
        && extra_addresses_per_node(form) != before
    {
        let messages =
            form.address_cache.with_untracked(|cache| describe_address_search(&plan, cache));
        notices.show_success(messages.join(" "));
    }
}

/// Searches for extra addresses whenever the user has entered a node without any, and adapts their
/// number to the number of clients. A page served from another host searches only when a run
/// starts, because requests to this machine trigger a permission prompt.
pub fn auto_find_extra_addresses(form: PlanFormState, engine: EngineClient) {
    let timer = StoredValue::new(None::<TimeoutHandle>);
    let clear = move || {
        if let Some(Some(timer)) = timer.try_update_value(Option::take) {
            timer.clear();
        }
    };
    // Everything that the extra addresses depend on. A change restarts the debounce timer.
    let inputs = Memo::new(move |_| {
        let probe_plan =
            form.plan_for_address_search(AddressSearchTrigger::AddressEntered).map(|p| p.cluster);
        let needed = form
            .draft
            .with(|d| d.to_plan().ok())
            .map(|p| fwit_engine::cluster::addresses::addresses_needed_per_node(&p));
        (probe_plan, needed, form.may_probe.get(), engine.status.with(EngineStatus::is_busy))
    });
    Effect::new(move |_| {
        clear();
        let (_, needed, may_probe, busy) = inputs.get();
        if busy || needed.is_none() {
            return;
        }
        let on_debounced = move || {
            if may_probe && location::has_loopback_host() {
                drop(find_extra_addresses(form, engine, AddressSearchTrigger::AddressEntered));
            } else {
                form.fit_extra_addresses_to_plan();
            }
        };
        timer.set_value(set_timeout_with_handle(on_debounced, PROBE_DEBOUNCE).ok());
    });
    on_cleanup(clear);
}

/// Shows which requests the browser will allow.
#[component]
pub fn NetworkAccessNotes(form: PlanFormState) -> impl IntoView {
    let permissions = RwSignal::new(NetworkPermissions::default());
    leptos::task::spawn_local(async move {
        let granted = query_network_permissions().await;
        permissions.try_set(granted);
    });
    let access =
        Memo::new(move |_| form.draft.with(|d| evaluate_reachability(d, permissions.get())));
    view! {
        <div aria-live="polite">
            {move || {
                let ReachabilityReport { blocked, notes, .. } = access.get();
                view! {
                    {blocked
                        .into_iter()
                        .map(|text| view! { <p class="note note-warn">{text}</p> })
                        .collect_view()}
                    {notes.into_iter().map(|text| view! { <p class="hint">{text}</p> }).collect_view()}
                }
            }}
        </div>
    }
}

fn edit_copy_of_protocol(form: PlanFormState) {
    if form.edit("the copy", |draft, _| copy_built_in_protocol(draft)).is_ok() {
        form.show_nodes_in_box();
    }
}

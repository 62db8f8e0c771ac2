//! The form's cluster section: one row per node, with extra addresses in a collapsible section, and
//! the API key.

use super::http_api_inputs::HttpApiInputs;
use super::protocol::ProtocolJsonEditor;
use super::protocol_import::ProtocolImportForm;
use super::request_rows::RequestRows;
use fwit_plan::protocol::Protocol;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, Login, LoginCredentials, SIMULATED_PROTOCOL};
use leptos::prelude::*;

use super::extra_addresses::{ExtraAddressButtons, ExtraAddressNotes};
use super::field::{TextAreaField, TextField};
use super::network_access::NetworkAccessNotes;
use super::protocol::ProtocolPicker;
use super::{find_addresses_on_user_request, node_status};
use crate::page::blocks::render_plain_blocks;
use crate::page::components::{Icon, ManualLink};
use crate::page::state::NoticeQueue;
use crate::page::state::{EngineClient, PlanFormState};
use fwit_page_forms::extra_addresses::{
    LoopbackAliasKind, add_loopback_addresses, address_count_to_add, can_add_loopback_addresses,
    set_node_address,
};
use fwit_page_forms::node_list::format_node_list;
use fwit_plan::plan::{NodeDraft, PlanDraft, SIM_PRESETS};
use fwit_plan::secret::invalid_api_key_message;
use fwit_view_model::document::Block;
use fwit_view_model::page::plan_form::simulated_cluster_preset_name;

/// The target: the user's cluster, their HTTP API, or a simulated cluster.
#[component]
pub fn ClusterSection(form: PlanFormState) -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let target = Memo::new(move |_| {
        form.draft.with(|d| match d.protocol.as_str() {
            SIMULATED_PROTOCOL => LoadTarget::Simulation,
            CUSTOM_PROTOCOL => LoadTarget::HttpApi,
            _ => LoadTarget::Cluster,
        })
    });
    let choice = move |value: LoadTarget, label: &'static str, about: &'static str| {
        view! {
            <label class="radio">
                <input
                    type="radio"
                    name="cluster"
                    prop:checked=move || target.get() == value
                    on:change=move |_| match value {
                        LoadTarget::Simulation => form.apply_simulation_preset(SIM_PRESETS[0].name, notices),
                        own => form.select_own_target(own == LoadTarget::HttpApi),
                    }
                />
                <span>
                    {label}
                    <small>{about}</small>
                </span>
            </label>
        }
    };
    view! {
        <fieldset class="panel">
            <legend>"Target"</legend>
            <div class="radios">
                {choice(LoadTarget::Cluster, "My cluster", "etcd, Consul, Vault and others")}
                {choice(LoadTarget::HttpApi, "My HTTP API", "from curl commands or OpenAPI")}
                {choice(LoadTarget::Simulation, "Simulated cluster", "nothing is sent")}
            </div>
            {move || match target.get() {
                LoadTarget::Simulation => view! { <SimulatedClusterFields form /> }.into_any(),
                own => view! { <OwnClusterFields form is_http_api=own == LoadTarget::HttpApi /> }.into_any(),
            }}
        </fieldset>
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum LoadTarget {
    Cluster,
    HttpApi,
    Simulation,
}

/// Selects a simulated cluster, and shows its parameters.
#[component]
fn SimulatedClusterFields(form: PlanFormState) -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let preset = Memo::new(move |_| form.draft.with(simulated_cluster_preset_name));
    let about = move || {
        let known = SIM_PRESETS.iter().find(|p| Some(p.name) == preset.get());
        known.map_or("Parameters of its own.", |p| p.description)
    };
    let value = Signal::derive(move || form.draft.with(|d| d.sim.clone()));
    view! {
        <div class="field field-wide">
            <label for="f-sim-preset">"What is simulated"</label>
            <select
                id="f-sim-preset"
                prop:value=move || preset.get().unwrap_or_default()
                on:change:target=move |event| form.apply_simulation_preset(&event.target().value(), notices)
            >
                {SIM_PRESETS.map(|p| view! { <option value=p.name>{p.name}</option> })}
                <option value="" disabled>"parameters of its own"</option>
            </select>
            <p class="hint">{about}</p>
        </div>
        <details class="node-lanes">
            <summary>"Parameters: nodes, round-trip times, service times, outages, drift"</summary>
            <TextAreaField
                form
                field="cluster.sim"
                label="Parameters, JSON"
                value
                set=move |text: String| form.edit_draft(|d| d.sim = text)
                hint="Times are in ms."
            />
            <p class="hint">
                <ManualLink page="simulation.html" text="What each parameter does" />
            </p>
        </details>
    }
}

/// The user's own cluster: its addresses, each node's status, and the details.
#[component]
fn OwnClusterFields(form: PlanFormState, is_http_api: bool) -> impl IntoView {
    let has_node_errors = Memo::new(move |_| {
        let is_shown = |field: &str| {
            field.starts_with("cluster.nodes") && form.validation.should_show_problems(field)
        };
        form.validation.problems.with(|list| list.iter().any(|problem| is_shown(&problem.field)))
    });
    // Opens if a field in it has a problem. Only the user closes it.
    let open = RwSignal::new(false);
    Effect::new(move |_| {
        if has_node_errors.get() {
            open.set(true);
        }
    });
    let typing = RwSignal::new(false);
    view! {
        {is_http_api.then(|| view! { <ProtocolImportForm form /> <RequestRows form /> })}
        <NodeAddressesField form typing label=if is_http_api { "Server URLs" } else { "Node URLs" } />
        <NodeStatusList form typing />
        {move || describe_slow_demo_node(form).map(|text| view! { <p class="note demo-note">{text}</p> })}
        <ApiKeyField form />
        {match is_http_api {
            true => view! { <HttpApiInputs form /> <ProtocolJsonEditor form /> }.into_any(),
            false => view! { <ProtocolPicker form /> }.into_any(),
        }}
        <NetworkAccessNotes form />
        <details
            class="node-details"
            prop:open=move || open.get()
            on:toggle:target=move |event| open.set(event.target().open())
        >
            <summary>"Names and connections"</summary>
            <div id="f-cluster-nodes" tabindex="-1" class="nodes">
                <For each=move || form.row_keys.get() key=|row| *row let:row>
                    <NodeRow form row />
                </For>
            </div>
            <div class="row node-buttons">
                <button type="button" class="button" on:click=move |_| form.add_node()>
                    <Icon name="add" />
                    "Add node"
                </button>
                <Show when=move || !form.is_native()><ExtraAddressButtons form /></Show>
            </div>
            <ExtraAddressNotes form />
            <TrustedOriginsField form />
        </details>
    }
}

fn describe_slow_demo_node(form: PlanFormState) -> Option<String> {
    let (url, rtt_ms) = form.slow_demo_node.get()?;
    let draft = form.draft.read();
    let name = &draft.nodes.iter().find(|node| node.url == url)?.name;
    Some(format!(
        "In this demo, {name} is slow on purpose: its round-trip time is {rtt_ms} ms, like a leader on \
         another continent. Press Start, then run again with stickiness off."
    ))
}

/// A single field for all nodes. It accepts a list of addresses in any format.
#[component]
fn NodeAddressesField(
    form: PlanFormState,
    typing: RwSignal<bool>,
    label: &'static str,
) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let value = Memo::new(move |_| form.draft.with(|draft| format_node_list(&draft.nodes)));
    let apply_addresses = move |text: String| {
        form.set_nodes_from_text(&text);
        drop(node_status::probe_nodes(form, engine, None, |state| state.is_none()));
    };
    let field = NodeRef::<leptos::html::Textarea>::new();
    // Pasted text is in the field only after the next frame.
    let pasted = move |_| {
        request_animation_frame(move || {
            if let Some(Some(field)) = field.try_get_untracked() {
                apply_addresses(field.value());
                typing.set(false);
            }
        });
    };
    view! {
        <div class="field field-wide">
            <label for="f-addresses">{label}</label>
            <textarea
                id="f-addresses"
                class="addresses"
                rows="1"
                spellcheck="false"
                autocapitalize="off"
                placeholder="http://10.0.0.1:7101, http://10.0.0.2:7101, or any other list of addresses"
                node_ref=field
                prop:value=move || value.get()
                on:input=move |_| typing.set(true)
                on:blur=move |_| typing.set(false)
                on:change:target=move |event| apply_addresses(event.target().value())
                on:paste=pasted
                on:keydown:target=move |event| {
                    if event.key() == "Enter" {
                        // Ctrl+Enter starts the run, which must use these nodes.
                        apply_addresses(event.target().value());
                        typing.set(false);
                        event.prevent_default();
                    }
                }
            />
        </div>
    }
}

/// Each node's status. It is hidden while the user edits the addresses.
#[component]
fn NodeStatusList(form: PlanFormState, typing: RwSignal<bool>) -> impl IntoView {
    let lines =
        move || vec![Block::Nodes(form.node_statuses.read().node_status_rows(&form.draft.read()))];
    view! { <div class="node-states" class:outdated=typing aria-live="polite">{render_plain_blocks(lines)}</div> }
}

#[component]
fn ApiKeyField(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let try_key = move |_| {
        drop(node_status::probe_nodes(form, engine, form.entered_api_key(), |_| true));
        drop(find_addresses_on_user_request(form, engine));
    };
    let labels = Memo::new(move |_| {
        let protocol = form.draft.with(PlanDraft::resolve_protocol);
        match protocol.as_ref().and_then(|protocol| protocol.login()).map(Login::credentials) {
            Some(LoginCredentials::UserAndPassword) => ("Credentials", "user:password"),
            Some(LoginCredentials::UserPasswordAndSecret) => {
                ("Credentials", "user:password:client_secret")
            }
            Some(LoginCredentials::Key) => ("Credentials", "the login's secret"),
            Some(LoginCredentials::None) => ("Credentials", "the login needs none"),
            None if protocol.as_deref().is_some_and(Protocol::signs_requests) => {
                ("API key", "ACCESS_KEY:SECRET")
            }
            None if protocol.as_deref().is_some_and(Protocol::has_optional_login) => {
                ("API key", "token or user:password")
            }
            None => ("API key", "none"),
        }
    });
    let key_error =
        Memo::new(move |_| form.api_key.with(|key| invalid_api_key_message(key.trim())));
    view! {
        <div class="field field-key" class:field-wrong=move || key_error.with(Option::is_some)>
            <label for="f-api-key">{move || labels.get().0}</label>
            <span class="field-box">
                <input
                    type="password"
                    id="f-api-key"
                    autocomplete="off"
                    placeholder=move || labels.get().1
                    aria-describedby="f-api-key-hint"
                    aria-invalid=move || key_error.with(Option::is_some).to_string()
                    prop:value=move || form.api_key.get()
                    on:input:target=move |event| form.api_key.set(event.target().value())
                />
                <button
                    type="button"
                    class="button"
                    title="Sends the key to the nodes, and searches for their extra addresses with it"
                    hidden=move || form.api_key.read().is_empty() || labels.get().0 != "API key"
                    on:click=try_key
                >
                    {move || if form.is_native() { "Try" } else { "Try and add connections" }}
                </button>
            </span>
            <p class="hint" id="f-api-key-hint">
                "Kept in this page's memory only: not in plans, links, runs or the browser's \
                 storage."
            </p>
            <div class="problems" role="alert">
                {move || key_error.get().map(|problem| view! { <p>{format!("It {problem}.")}</p> })}
            </div>
        </div>
    }
}

#[component]
fn NodeRow(form: PlanFormState, row: u32) -> impl IntoView {
    let path = move |part: &'static str| {
        Signal::derive(move || {
            format!("cluster.nodes.{}.{part}", form.node_index(row).unwrap_or_default())
        })
    };
    let read = move |get: fn(&NodeDraft) -> &String| {
        Signal::derive(move || {
            let i = form.node_index(row);
            form.draft
                .with(|d| i.and_then(|i| d.nodes.get(i)).map(get).cloned().unwrap_or_default())
        })
    };
    let write = move |change: &dyn Fn(&mut NodeDraft)| {
        let i = form.node_index(row);
        form.edit_draft(|d| {
            if let Some(node) = i.and_then(|i| d.nodes.get_mut(i)) {
                change(node);
            }
        });
    };
    let (name, url) = (read(|n| &n.name), read(|n| &n.url));
    let extra_addresses = read(|n| &n.extra_addresses);
    let address_count = Memo::new(move |_| extra_addresses.with(|l| l.split_whitespace().count()));
    let can_add = Memo::new(move |_| {
        let i = form.node_index(row);
        form.draft.with(|d| i.and_then(|i| d.nodes.get(i)).is_some_and(can_add_loopback_addresses))
    });
    let summary = move || match address_count.get() {
        _ if form.is_native() => "Raft address".to_string(),
        0 | 1 => "Addresses: one".to_string(),
        n => format!("Addresses: {n}"),
    };
    let has_address_errors = Memo::new(move |_| {
        let field = path("lanes").get();
        !form.validation.visible_problem_messages(&field).is_empty()
    });
    let add = move |kind| {
        let count = form.draft.with_untracked(address_count_to_add);
        write(&|n| add_loopback_addresses(n, kind, count));
    };
    // Opens if a field in it has a problem. Only the user closes it, because a field must not
    // disappear while the user types.
    let addresses_open = RwSignal::new(false);
    Effect::new(move |_| {
        if has_address_errors.get() {
            addresses_open.set(true);
        }
    });
    view! {
        <div class="node">
            <TextField
                form
                class="field field-small"
                field=path("name")
                label="Name"
                value=name
                set=move |text: String| write(&|n| n.name.clone_from(&text))
            />
            <TextField
                form
                class="field field-wide"
                field=path("url")
                label="Address"
                keyboard="url"
                placeholder="http://127.0.0.1:7101"
                value=url
                set=move |text: String| {
                    form.may_probe.set(true);
                    write(&|n| set_node_address(n, &text));
                }
            />
            <button
                type="button"
                class="button-icon node-remove"
                aria-label=move || format!("Remove node {}", name.get())
                title="Remove this node"
                on:click=move |_| form.remove_node(row)
            >
                <Icon name="trash" />
            </button>
            <details
                class="node-lanes"
                prop:open=move || addresses_open.get()
                on:toggle:target=move |event| addresses_open.set(event.target().open())
            >
                <summary>{summary}</summary>
                <TextField
                    form
                    field=path("raft")
                    label="Raft address"
                    value=Signal::derive(move || form.node_index(row).and_then(|i| form.draft.read().nodes.get(i)?.raft.clone()).unwrap_or_default())
                    set=move |text: String| write(&|n| n.raft = Some(text.clone()))
                    hint="Only for nodes that share a host and name their leader by it, such as insi and Consul."
                />
                <div hidden=move || form.is_native()>
                    <TextAreaField
                        form
                        field=path("lanes")
                        label="All addresses of this node, one per line"
                        value=extra_addresses
                        set=move |text: String| {
                            form.mark_addresses_user_edited(&url.get_untracked());
                            write(&|n| n.extra_addresses.clone_from(&text));
                        }
                        hint="Addresses of the same node, used instead of the one above: list that one \
                              too. A browser opens six HTTP/1.1 connections to each: with more \
                              addresses, more requests can be in flight at once."
                    />
                    <Show when=move || can_add.get()>
                        <p>
                            <button type="button" class="button" on:click=move |_| add(LoopbackAliasKind::Names)>
                                <Icon name="add" />
                                "Add *.localhost addresses"
                            </button>
                            " "
                            <button
                                type="button"
                                class="button"
                                on:click=move |_| add(LoopbackAliasKind::Addresses)
                            >
                                <Icon name="add" />
                                "Add 127.0.0.2… addresses"
                            </button>
                            <span class="hint">
                                " These addresses are added without a \
                                 check. Safari does not resolve names under \
                                 .localhost: there, use addresses, where the node listens on all of \
                                 127.0.0.x (Linux does by itself on 0.0.0.0)."
                            </span>
                        </p>
                    </Show>
                </div>
            </details>
        </div>
    }
}

/// The origins that the API key may be sent to, besides the nodes' own. The field is shown if there
/// is an API key, or if the plan has trusted origins.
#[component]
fn TrustedOriginsField(form: PlanFormState) -> impl IntoView {
    let value = Signal::derive(move || form.draft.with(|d| d.trusted_origins.clone()));
    // The field stays until the form is opened again, because it must not disappear while the user
    // types.
    let open = RwSignal::new(false);
    Effect::new(move |_| {
        let has_key = form.api_key.with(|key| !key.trim().is_empty());
        if has_key || form.draft.with(|d| !d.trusted_origins.trim().is_empty()) {
            open.set(true);
        }
    });
    view! {
        <Show when=move || open.get()>
            <TextAreaField
                form
                field="cluster.trusted_origins"
                label="Trusted origins, one per line"
                value
                set=move |text: String| form.edit_draft(|d| d.trusted_origins = text)
                hint="Where else a leader may be, such as http://10.0.0.9:7101: the API key goes \
                      there, and to the nodes above, and nowhere else."
            />
        </Show>
    }
}

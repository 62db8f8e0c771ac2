//! The start screen: one box, the load, and Start. Everything else is under More settings.
//!
//! The rules and the messages are in `fwit_page_forms`, with their tests. The screen is tested in
//! tests/e2e.

mod engine_switch;
mod fields;
mod inputs;
mod nodes;
mod requests;
mod routing;
mod start;
mod step_list;
mod step_row;
mod trial;

use fwit_page_forms::load::plan_capacity_search;
use fwit_page_forms::node_list::NodeLabel;
use fwit_page_forms::target::has_requests;
use fwit_page_forms::undo::Direction;
use fwit_plan::plan::{
    CLOSED_MODEL, OPEN_MODEL, PLAN_PRESETS, Plan, PlanDraft, SECTION_KEYS, SECTION_LOAD,
    SECTION_LOAD_MODEL, SIM_PRESETS, preset_plan, serialization,
};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_quantities::units::Micros;
use fwit_view_model::page::plan_form::{
    apply_preset, control_id, has_leader, matches_preset, simulated_cluster_preset_name,
};
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_view_model::page::simulated_example::ExampleSettings;
use fwit_view_model::run::{browser, messages};
use fwit_worker_protocol::{ExportK6Script, TextPurpose};
use leptos::prelude::*;

use self::fields::{PlanTextArea, PlanTextField, render_section_fields};
use self::inputs::KeyStatus;
use self::nodes::{NetworkAccessNotes, NodeSettings};
use self::requests::{OperationChooser, OperationMixFields, OrderChooser, ProtocolMenu};
use self::start::{RunStarter, StartBar};
use self::step_list::{ADD_BOX_ID, AddBox, StepList, YAML_ID, YamlEditor};
use super::actions::{PageActions, RunOptions};
use super::components::{DropdownMenu, FilePicker, MenuItem, render_button};
use super::state::{
    BOX_FIELD, BoxStatus, ConnectionCheckState, EngineClient, NoticeQueue, PlanFormState,
    TrialState, navigate_to,
};
use crate::browser::click_guard::after_click;
use crate::browser::{dialog, files, focus, location};

pub use self::engine_switch::EngineSwitch;
pub use self::inputs::{ApiKeyField, HttpApiInputs};
pub use self::nodes::{check_nodes_then, find_addresses_on_user_request};

#[component]
pub fn PlanFormView(prefill: PlanPrefill) -> impl IntoView {
    let form = expect_context::<PlanFormState>();
    let notices = expect_context::<NoticeQueue>();
    form.apply_url_prefill(&prefill, notices);
    let engine = expect_context::<EngineClient>();
    nodes::auto_find_extra_addresses(form, engine);
    nodes::auto_probe_nodes(form, engine);
    let starter = RunStarter::new();
    // This also works if no field has the focus.
    let key_listener = window_event_listener(leptos::ev::keydown, move |event| {
        let is_enter = event.key() == "Enter" && (event.ctrl_key() || event.meta_key());
        if is_enter && !dialog::has_open_dialog() {
            event.prevent_default();
            starter.submit();
        }
        let is_undo =
            event.key().eq_ignore_ascii_case("z") && (event.ctrl_key() || event.meta_key());
        if is_undo
            && !event.default_prevented()
            && !focus::is_typing()
            && !dialog::has_open_dialog()
        {
            event.prevent_default();
            form.undo_or_redo(if event.shift_key() { Direction::Redo } else { Direction::Undo });
        }
    });
    on_cleanup(move || key_listener.remove());
    let pending = expect_context::<PageActions>().pending_baseline;
    let baseline = Memo::new(move |_| starter.baseline.read().describe());
    let is_demo = Memo::new(move |_| {
        let slow = form.slow_demo_node.get();
        let draft = form.draft.read();
        has_leader(&draft) && draft.nodes().iter().any(|node| Some(&node.url) == slow.as_ref())
    });
    let lead = move || {
        match baseline.get() {
        Some(baseline) => view! {
            {format!("The result will be compared with {baseline}. ")}
            <button type="button" class="button-link" on:click=move |_| pending.set(Some(Vec::new()))>"Don't compare"</button>
        }
        .into_any(),
        None if is_demo.get() => "In this demo, the nodes are slowed on purpose. Should clients stick to the leader, which takes the writes?".into_any(),
        None => "Measure the latency and throughput of an API or a cluster.".into_any(),
    }
    };
    let asks_for_key = RwSignal::new(false);
    let has_list = Memo::new(move |_| form.has_list());
    let edits_yaml = Memo::new(move |_| form.target.yaml.read().is_some());
    let submit = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        starter.submit();
    };
    view! {
        <div class="start" class:has-list=has_list>
            <h1 class:visually-hidden=has_list>"What do you want to test?"</h1>
            <p class="lead" hidden=move || has_list.get() && baseline.read().is_none()>{lead}</p>
            <form class="plan" novalidate autocomplete="off" on:submit=submit on:change=move |_| form.leave_field()>
                <div class="plan-main">
                    <Show when=move || !edits_yaml.get() fallback=move || view! { <YamlEditor form /> }>
                        <TargetFields form asks_for_key />
                        <fields::LoadFields form />
                        <fields::ChangedSettings form />
                    </Show>
                    <nodes::ConnectionShortage form />
                </div>
                <div class="plan-foot">
                    <StartBar sentence=starter.sentence />
                    {move || (!edits_yaml.get()).then(|| view! { <MoreSettings form asks_for_key /> })}
                </div>
            </form>
            <nodes::ConnectionCheckReport />
            <Show when=move || !has_own_requests(form)><trial::TrialSummary in_rows=Vec::new().into() /></Show>
            {move || (!has_list.get() && !is_demo.get()).then(Examples)}
        </div>
    }
}

/// Returns the plan. If the form is invalid, moves the focus to the first problem instead.
fn plan_or_show_problems(form: PlanFormState) -> Option<Plan> {
    let draft = form.draft.get_untracked();
    let id = match draft.to_plan() {
        _ if form.target.status.get_untracked() != BoxStatus::Applied && !draft.is_simulated() => {
            match form.target.purpose.get_untracked() {
                TextPurpose::AddRequests => ADD_BOX_ID.into(),
                TextPurpose::EditYaml => YAML_ID.into(),
                TextPurpose::Replace | TextPurpose::ReplaceAsMix | TextPurpose::ReplaceInOrder => {
                    control_id(BOX_FIELD)
                }
            }
        }
        _ if let Some(field_id) = form.target.refused_row_field() => field_id,
        Ok(plan) => return Some(plan),
        Err(_) if draft.nodes().is_empty() && !draft.is_simulated() => control_id(BOX_FIELD),
        Err(_) => control_id(&form.validation.problems.read_untracked().first()?.field),
    };
    form.validation.submit_attempted.set(true);
    request_animation_frame(move || focus::reveal_and_focus(&id));
    None
}

/// Calls `send` at once, unless the form lacks a key that its requests take.
fn confirm_missing_key(actions: PageActions, send: impl Fn() + Send + Sync + 'static) {
    let form = actions.plan_form;
    let drafts = [form.draft.get_untracked()];
    let Some(question) = form.credentials.read_untracked().ask_for_missing_key(&drafts) else {
        return send();
    };
    let choices = vec![
        ("Enter the key".into(), Callback::new(|()| focus::reveal_and_focus("f-api-key"))),
        ("Send without a key".into(), Callback::new(move |()| send())),
    ];
    actions.notices.show_question(question, choices);
}

/// Tracks the protocol.
fn has_own_requests(form: PlanFormState) -> bool {
    form.draft.read().protocol() == CUSTOM_PROTOCOL
}

/// The form's draft, as the one plan that a key is entered for.
fn own_drafts(form: PlanFormState) -> Signal<Vec<PlanDraft>> {
    Signal::derive(move || vec![form.draft.get()])
}

/// `asks_for_key` is set while the key's field is here, and not under More settings.
#[component]
fn TargetFields(form: PlanFormState, asks_for_key: RwSignal<bool>) -> impl IntoView {
    let target = form.target;
    let is_simulated = Memo::new(move |_| form.draft.with(PlanDraft::is_simulated));
    let is_applied = Memo::new(move |before| match target.status.get() {
        // The rows must not flicker with every key.
        BoxStatus::Reading => before.copied().unwrap_or(true),
        status => status == BoxStatus::Applied || is_simulated.get() || form.has_list(),
    });
    let has_list = Memo::new(move |_| form.has_list());
    let name_field = move || {
        view! { <PlanTextField form path="name" label="Name" /> }
    };
    let pending_baseline = expect_context::<PageActions>().pending_baseline;
    let begin_new_test = move || {
        pending_baseline.set(None);
        form.begin_new_test();
    };
    let has_test = Memo::new(move |_| {
        has_list.get()
            || form.draft.read().to_plan().is_ok_and(|plan| form.continued_test_id(&plan).is_some())
    });
    let key_status = KeyStatus::new(form);
    let has_token = move || key_status.has_pasted_token();
    Effect::new(move |_| {
        let needs_field = key_status.needs_field(asks_for_key.get_untracked());
        // A field that moves loses the focus, and the keys that follow.
        if !crate::browser::focus::has_focus("f-api-key") {
            asks_for_key.set(needs_field);
        }
    });
    let shows_requests = Memo::new(move |_| {
        let has_text = !target.text.read().trim().is_empty() || target.choice.read().is_active();
        has_text && form.draft.read().protocol() == CUSTOM_PROTOCOL
    });
    let node = |NodeLabel { name, status, tone }| view! { <li data-tone=tone.css_name()><b>{name}</b>" "{status}</li> };
    let nodes = move || {
        form.node_statuses
            .read()
            .node_labels(&form.draft.read())
            .into_iter()
            .map(node)
            .collect_view()
    };
    let problem = move || {
        form.node_statuses
            .read()
            .describe_problems(&form.draft.read())
            .filter(|_| !target.is_typing.get())
    };
    view! {
        <Show when=move || !is_simulated.get() fallback=move || view! { <SimulatedClusterField form /> }>
            <div class="test-head">{move || has_list.get().then(name_field)}<TextBox form /></div>
        </Show>
        <div class="found" aria-busy=move || (target.status.get() == BoxStatus::Reading).to_string()>
            <ul class="node-states" aria-label="Nodes" hidden=move || !is_applied.get()>
                {nodes}
                <Show when=has_token><li data-tone="good"><b>"Token"</b>" kept in memory, never saved"</li></Show>
            </ul>
            <Show when=move || !has_list.get()><ProtocolMenu form /></Show>
            {move || has_test.get().then(|| render_button("button-quiet", "New test", begin_new_test))}
            {[Direction::Undo, Direction::Redo].map(|direction| render_undo_button(form, direction))}
        </div>
        <Show when=move || target.status.get() == BoxStatus::Choosing><OperationChooser form /></Show>
        <Show when=move || form.asks_for_order()><OrderChooser form /></Show>
        <div class="target-details" hidden=move || !is_applied.get()>
            <p class="wrong" id="node-problem" role="status">{problem}</p>
            <NetworkAccessNotes form />
            <div id="import-notes">
                {move || target.notes.get().into_iter().map(|note| view! { <p class="hint">{note}</p> }).collect_view()}
            </div>
            <Show when=move || asks_for_key.get()><ApiKeyField drafts=own_drafts(form) /></Show>
            <Show when=move || shows_requests.get()><StepList />{move || has_list.get().then(AddBox)}</Show>
        </div>
    }
}

fn render_undo_button(form: PlanFormState, direction: Direction) -> impl IntoView {
    let verb = if direction == Direction::Undo { "Undo" } else { "Redo" };
    let label =
        Memo::new(move |_| Some(format!("{verb} {}", form.history.read().next_action(direction)?)));
    view! {
        <Show when=move || label.read().is_some()>
            <button type="button" class="button-quiet" title=label aria-label=label on:click=move |_| form.undo_or_redo(direction)>{verb}</button>
        </Show>
    }
}

/// The menu of simulated clusters, which takes the place of the box for URLs.
#[component]
fn SimulatedClusterField(form: PlanFormState) -> impl IntoView {
    let preset = Memo::new(move |_| form.draft.with(simulated_cluster_preset_name));
    let option = move |name: &'static str| view! { <option prop:selected=move || preset.get() == Some(name)>{name}</option> };
    view! {
        <div class="field">
            <label for="f-sim-preset">"Simulated cluster"</label>
            <select id="f-sim-preset" on:change:target=move |event| form.apply_preset(&event.target().value())>
                <option disabled prop:selected=move || preset.get().is_none()>"with its own parameters"</option>
                {SIM_PRESETS.map(|known| option(known.name))}
            </select>
            <p class="hint">{move || SIM_PRESETS.iter().find(|known| Some(known.name) == preset.get()).map(|known| known.description)}</p>
        </div>
    }
}

/// The box for URLs or curl commands.
#[component]
fn TextBox(form: PlanFormState) -> impl IntoView {
    let target = form.target;
    let id = control_id(BOX_FIELD);
    let problems = Memo::new(move |_| match target.status.get() {
        _ if target.is_typing.get() => Vec::new(),
        BoxStatus::Failed(error) if target.purpose.get() != TextPurpose::AddRequests => vec![error],
        _ if form.draft.read().nodes().is_empty() => Vec::new(),
        _ => form.validation.visible_problem_messages(BOX_FIELD),
    });
    let leave = move || {
        // Switching to another window leaves the focus, and maybe half an address, in the box.
        let has_left = !focus::has_focus(&control_id(BOX_FIELD));
        // The native engine contacts only addresses that the user has entered.
        let may_contact_nodes =
            || target.is_typing.get_untracked() || !untrack(|| form.is_native());
        if has_left && may_contact_nodes() {
            after_click(move || form.finish_text());
        }
    };
    // Hiding secrets shortens the text. The box keeps its height until the user edits it again.
    let text_box = NodeRef::<leptos::html::Textarea>::new();
    let min_height = RwSignal::new(String::new());
    let keep_height = move || {
        let height = text_box.try_get_untracked().flatten().map(|element| element.offset_height());
        min_height.try_set(height.map(|height| format!("{height}px")).unwrap_or_default());
    };
    let on_input = move |text: String| {
        min_height.set(String::new());
        form.type_text(text);
    };
    let on_paste = move |event: web_sys::ClipboardEvent| {
        let pasted = event.clipboard_data().and_then(|data| data.get_data("text").ok());
        // Requests can't continue a list of nodes, so they replace it.
        if pasted.is_some_and(|text| has_requests(&text))
            && target.choice.read_untracked().is_active()
            && let Some(element) = text_box.get_untracked()
        {
            element.select();
        }
        // Pasted text is in the box only after the next frame.
        request_animation_frame(move || {
            keep_height();
            form.finish_text();
        });
    };
    view! {
        <div class="field" class:field-wrong=move || !problems.read().is_empty()>
            <label for=id.clone()>{move || if form.has_list() { "Address" } else { "URLs or curl commands" }}</label>
            <textarea
                id=id
                class="target-box"
                node_ref=text_box
                style:min-height=move || if form.has_list() { String::new() } else { min_height.get() }
                rows=move || target.text.read().lines().count().max(1)
                spellcheck="false"
                autocapitalize="off"
                placeholder="https://api.example/items, or drop a HAR, OpenAPI or plan file"
                aria-describedby="box-problems"
                prop:value=target.text
                on:input:target=move |event| on_input(event.target().value())
                on:paste=on_paste
                on:change=move |_| leave()
                on:blur=move |_| {
                    keep_height();
                    leave();
                }
            />
            <div class="problems" id="box-problems" role="alert">
                {move || problems.get().into_iter().map(|text| view! { <p>{text}</p> }).collect_view()}
            </div>
        </div>
    }
}

/// More settings: all fields that are not on the first screen.
#[component]
fn MoreSettings(form: PlanFormState, asks_for_key: RwSignal<bool>) -> impl IntoView {
    view! {
        <details class="menu more">
            <summary>"More settings"</summary>
            <div class="more-body">
                <PlanActions />
                <Show when=move || form.has_list()><ProtocolMenu form /></Show>
                <fieldset><legend>"Run"</legend>{render_section_fields(form, SECTION_LOAD)}</fieldset>
                <NodeSettings form asks_for_key />
                <Show when=move || !has_own_requests(form)><PresetButtons form /></Show>
                <LoadModelFields form />
                <ThresholdAndFaultFields form />
                <Show when=move || !has_own_requests(form)><OperationMixFields form /></Show>
                <fieldset><legend>{move || if has_own_requests(form) { "Generated values" } else { SECTION_KEYS }}</legend>{render_section_fields(form, SECTION_KEYS)}</fieldset>
            </div>
        </details>
    }
}

#[component]
fn PresetButtons(form: PlanFormState) -> impl IntoView {
    view! {
        <fieldset class="presets">
            <legend>"Preset"</legend>
            {PLAN_PRESETS
                .map(|preset| {
                    let on = Memo::new(move |_| form.draft.with(|d| matches_preset(d, preset.name)));
                    view! {
                        <button
                            type="button"
                            class="choice"
                            aria-pressed=move || if on.get() { "true" } else { "false" }
                            disabled=move || form.draft.with(|d| apply_preset(d, preset.name).is_none())
                            on:click=move |_| form.apply_preset(preset.name)
                        >
                            <strong>{preset.name}</strong>
                            <span>{preset.description}</span>
                        </button>
                    }
                })}
        </fieldset>
    }
}

#[component]
fn LoadModelFields(form: PlanFormState) -> impl IntoView {
    let model = move |value: &'static str, label: &'static str, about: &'static str| {
        view! {
            <label class="radio">
                <input
                    type="radio"
                    name="model"
                    prop:checked=move || form.draft.with(|d| d.load_model() == value)
                    on:change=move |_| form.edit("the load model", |draft, _| draft.set_field_text("load.model", value))
                />
                <span>
                    {label}
                    <small>{about}</small>
                </span>
            </label>
        }
    };
    view! {
        <fieldset>
            <legend>{SECTION_LOAD_MODEL}</legend>
            <div class="radios">
                {model(CLOSED_MODEL, "Fixed clients", "Closed model: each client waits for its \
                    response, pauses for the think time, and sends the next request.")}
                {model(OPEN_MODEL, "Fixed rate", "Open model: requests are sent on a schedule, \
                    whether or not earlier ones have completed.")}
            </div>
            {render_section_fields(form, SECTION_LOAD_MODEL)}
            <PlanTextArea
                form
                path="load.stages"
                label="Stages"
                hint="Empty for a load that does not change. “0→50 in 30s, 50 for 2m, 20 for 1m”: \
                      a ramp, then levels; clients, or requests per second with a fixed rate. They \
                      take the place of the clients or the rate, and of the duration; the warm-up is their \
                      beginning."
            />
        </fieldset>
    }
}

#[component]
fn ThresholdAndFaultFields(form: PlanFormState) -> impl IntoView {
    view! {
        <fieldset>
            <legend>"Thresholds and faults"</legend>
            <PlanTextArea
                form
                path="thresholds"
                label="Thresholds, one per line"
                hint="Such as “get.cluster.p95 < 50ms”, “errors < 0.1%”, “rate > 200/s”, “health \
                      = healthy”. With “abort:” in front the run ends as soon as it is \
                      certain to fail."
            />
            <PlanTextArea
                form
                path="chaos"
                label="Faults and notes during the run, one per line"
                hint="Such as “at 5s: pause leader for 5s” or “at 9s: say Unplug n2”. The \
                      protocol decides which faults are available."
            />
        </fieldset>
    }
}

/// The row of buttons that act on the plan, under More settings.
#[component]
fn PlanActions() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    let is_busy = Signal::derive(move || {
        engine.status.read().is_busy()
            || engine.check.get() == ConnectionCheckState::Running
            || engine.trial.get() == TrialState::Running
            || engine.calibration.read().running
    });
    let cannot_send =
        Signal::derive(move || is_busy.get() || form.draft.with(PlanDraft::is_simulated));
    let button = move |label: &'static str, disabled: Signal<bool>, act: Box<dyn Fn(Plan)>| {
        view! { <button type="button" class="button" disabled=disabled on:click=move |_| plan_or_show_problems(form).into_iter().for_each(&act)>{label}</button> }
    };
    let check = move |plan: Plan| {
        engine.check_connections(&plan, form.entered_api_key());
        request_animation_frame(|| focus::reveal_and_focus("check"));
    };
    let calibrate = move |plan: Plan| {
        let is_allowed = browser::check_calibration_allowed(&location::page_host_and_port());
        if notices.ok_or_show_error(is_allowed).is_some() {
            engine.calibrate(&plan, Box::new(|_| {}));
        }
    };
    let speed = move || {
        engine.calibration.with(|c| match (c.running, &c.failure, &c.latest) {
            (true, ..) => Some("Measuring how fast this browser is…".to_string()),
            (_, Some(failure), _) => Some(failure.clone()),
            (_, _, known) => known.as_ref().map(messages::describe_calibration),
        })
    };
    let save = move |plan: Plan| {
        let name = fwit_view_model::library::run_file_name(&plan.name, "plan");
        notices.ok_or_show_error(files::download_text_file(
            &name,
            "application/json",
            &serialization::plan_to_json(&plan),
        ));
    };
    let exported = RwSignal::new(None);
    let export_k6 = move |plan: Plan| export_k6_script(actions, &plan, exported);
    view! {
        <div class="plan-actions">
            <div class="row">
                {button("Check connections", cannot_send, Box::new(check))}
                {button("Send one of each", cannot_send, Box::new(move |_| trial::start_trial(actions)))}
                {button("Measure browser overhead", Signal::derive(move || is_busy.get() || engine.sends_natively()), Box::new(calibrate))}
                {button("Copy link", false.into(), Box::new(move |plan| actions.copy_plan_link(&plan)))}
                {button("Save plan", false.into(), Box::new(save))}
                {button("Export as k6 script", false.into(), Box::new(export_k6))}
            </div>
            <p class="hint" id="speed" aria-live="polite">{speed}</p>
            <K6ExportNote exported />
        </div>
    }
}

#[derive(Clone)]
struct K6Export {
    /// The name of the saved file.
    name: String,
    /// What the plan does, and the script does not.
    omissions: Vec<String>,
}

/// Saves the script as a file, and then sets `exported`.
fn export_k6_script(actions: PageActions, plan: &Plan, exported: RwSignal<Option<K6Export>>) {
    let PageActions { engine, notices, .. } = actions;
    engine.send_request(
        ExportK6Script { plan_json: serialization::plan_to_json(plan) },
        move |reply| {
            let saved = reply.and_then(|(file, omissions)| {
                files::download_text_file(&file.name, &file.mime, &file.text)
                    .map(|()| K6Export { name: file.name, omissions })
            });
            exported.try_set(notices.ok_or_show_error(saved));
        },
    );
}

/// Explains how to run the exported k6 script, and what it omits.
#[component]
fn K6ExportNote(exported: RwSignal<Option<K6Export>>) -> impl IntoView {
    let note = move |K6Export { name, omissions }: K6Export| {
        let command = format!("k6 run --out json=results.json.gz {name}");
        let omissions = omissions.into_iter().map(|text| view! { <li>{text}</li> });
        view! {
            <div class="note">
                <p>"Run it, then open results.json.gz here: " <code>{command}</code></p>
                <p>"k6 does not do all that fwit does:"</p>
                <ul>{omissions.collect_view()}</ul>
                <button type="button" class="button" on:click=move |_| exported.set(None)>
                    "Close"
                </button>
            </div>
        }
    };
    view! { <div aria-live="polite">{move || exported.get().map(note)}</div> }
}

struct Example {
    question: &'static str,
    cluster: &'static str,
    start: fn(PageActions, Plan) -> Result<(), String>,
    /// A sketch of its chart: the CSS class and the points of each line, within 100 × 40.
    lines: [(&'static str, &'static str); 2],
}

impl Example {
    fn run(&self, actions: PageActions) {
        if let Some(plan) = preset_plan(self.cluster) {
            actions.pending_baseline.set(None);
            actions.notices.ok_or_show_error((self.start)(actions, plan));
        }
    }
}

const EXAMPLE_DURATION: Micros = Micros(60_000_000);

static EXAMPLES: [Example; 4] = [
    Example {
        question: "Who gains and who pays for stickiness?",
        cluster: "saturated leader",
        start: start_without_and_with_stickiness,
        lines: [
            ("series-2", "0,10 12,8 25,11 37,9 50,10 62,7 75,10 88,9 100,10"),
            ("series-1", "0,34 12,31 25,35 37,33 50,30 62,35 75,33 88,34 100,32"),
        ],
    },
    Example {
        question: "When does stickiness pay? Explore it with sliders.",
        cluster: "saturated leader",
        start: |_, _| {
            navigate_to(&Route::Simulation(ExampleSettings::default()));
            Ok(())
        },
        lines: [
            ("series-2", "0,36 25,36 50,33 75,24 100,2"),
            ("series-1", "0,38 25,38 50,38 75,37 100,38"),
        ],
    },
    Example {
        question: "One follower stalls. Which routing avoids it?",
        cluster: fwit_plan::plan::STALLING_FOLLOWER_PRESET,
        start: |actions, mut plan| {
            plan.load.duration = EXAMPLE_DURATION;
            actions.start_run(plan, RunOptions::default())
        },
        lines: [
            ("series-1", "0,35 18,35 18,4 26,35 50,35 50,4 58,35 82,35 82,4 90,35 100,35"),
            ("series-2", "0,38 25,38 50,38 75,38 100,38"),
        ],
    },
    Example {
        question: "How much load does a cluster sustain?",
        cluster: "busy leader",
        start: |actions, plan| {
            actions
                .start_load(plan_capacity_search(plan, "p99 < 100ms", "")?, RunOptions::default())
        },
        lines: [("limit", "0,16 100,16"), ("series-1", "0,38 30,37 55,35 72,31 83,23 90,12 94,1")],
    },
];

fn start_without_and_with_stickiness(actions: PageActions, mut sticky: Plan) -> Result<(), String> {
    sticky.load.duration = EXAMPLE_DURATION;
    let sticky = sticky.with_generated_name_if_unnamed();
    actions.run_both_and_compare(sticky.clone().with_stickiness_toggled(), sticky, None)
}

/// Ready-made examples on simulated clusters, for visitors who have no cluster. They do not change
/// the form.
#[component]
pub fn ExampleMenu() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let item = move |example: &'static Example| {
        view! { <MenuItem label=example.question about="Simulated, nothing is sent" on_click=move |_| example.run(actions) /> }
    };
    view! { <DropdownMenu label="Examples">{EXAMPLES.each_ref().map(item)}</DropdownMenu> }
}

#[component]
fn Examples() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let card = move |example: &'static Example| {
        let start = move |_| example.run(actions);
        view! {
            <button type="button" class="example" on:click=start>
                <svg viewBox="0 0 100 40" preserveAspectRatio="none" aria-hidden="true">
                    {example.lines.map(|(class, points)| view! { <polyline class=class points=points /> })}
                </svg>
                {example.question}
            </button>
        }
    };
    view! {
        <div class="examples">
            <h2>"Try an example "<span>"simulated, nothing is sent"</span></h2>
            {EXAMPLES.each_ref().map(card)}
            <h2>"Compare saved results"</h2>
            <FilePicker label="Drop files or a folder" about="fwit, k6, wrk, JMeter…" multiple=true class="example drop-card" on_files=move |files| actions.import_and_show(files) />
        </div>
    }
}

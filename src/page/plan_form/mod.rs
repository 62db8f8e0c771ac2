//! The start screen: one box, the load, and Start. Everything else is under More settings.
//!
//! The rules and the messages are in `fwit_page_forms`, with their tests. The screen is tested in
//! tests/e2e.

mod address_controls;
mod api_key;
mod check_findings;
mod connection_check;
mod data_file;
mod engine_switch;
mod examples;
mod extra_addresses;
mod field;
mod flow_row;
mod http_api_inputs;
mod k6_export;
mod key_status;
mod load_fields;
mod network_access;
mod network_notes;
mod node_check;
mod node_settings;
mod node_status;
mod operation_chooser;
mod operation_mix;
mod plan_actions;
mod protocol;
mod protocol_editor;
mod request_editor;
mod request_rows;
mod section_fields;
mod settings;
mod simulated_cluster;
mod start;
mod start_bar;
mod target;
mod text_box;
mod trial;
mod trial_report;
mod trial_step;
mod weights;

use fwit_plan::plan::{Plan, PlanDraft};
use fwit_view_model::page::plan_form::{control_id, has_leader};
use fwit_view_model::page::route::PlanPrefill;
use leptos::prelude::*;

pub use self::api_key::ApiKeyField;
pub use self::engine_switch::EngineSwitch;
pub use self::examples::ExampleMenu;
pub use self::extra_addresses::find_addresses_on_user_request;
pub use self::http_api_inputs::HttpApiInputs;
pub use self::node_check::check_nodes_then;
use self::start::RunStarter;
use self::start_bar::StartBar;
use super::actions::PageActions;
use super::state::{BOX_FIELD, BoxStatus, EngineClient, NoticeQueue, PlanFormState};
use crate::browser::{dialog, focus};

#[component]
pub fn PlanFormView(prefill: PlanPrefill) -> impl IntoView {
    let form = expect_context::<PlanFormState>();
    let notices = expect_context::<NoticeQueue>();
    form.apply_url_prefill(&prefill, notices);
    let engine = expect_context::<EngineClient>();
    extra_addresses::auto_find_extra_addresses(form, engine);
    node_status::auto_probe_nodes(form, engine);
    let starter = RunStarter::new();
    // This also works if no field has the focus.
    let key_listener = window_event_listener(leptos::ev::keydown, move |event| {
        let is_enter = event.key() == "Enter" && (event.ctrl_key() || event.meta_key());
        if is_enter && !dialog::has_open_dialog() {
            event.prevent_default();
            starter.submit();
        }
    });
    on_cleanup(move || key_listener.remove());
    let pending = expect_context::<PageActions>().pending_baseline;
    let is_demo = move || {
        let slow = form.slow_demo_node.get();
        let draft = form.draft.read();
        has_leader(&draft) && draft.nodes.iter().any(|node| Some(&node.url) == slow.as_ref())
    };
    let lead = move || {
        match pending.get() {
        Some(baseline) => view! {
            {format!("The result will be compared with “{}”. ", baseline.name)}
            <button type="button" class="button-link" on:click=move |_| pending.set(None)>"Don't compare"</button>
        }
        .into_any(),
        None if is_demo() => "In this demo, the leader is far away. Should clients stick to it?".into_any(),
        None => "Measure the latency and throughput of an API or a cluster.".into_any(),
    }
    };
    let asks_for_key = RwSignal::new(false);
    let submit = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        starter.submit();
    };
    view! {
        <div class="start">
            <h1>"What do you want to test?"</h1>
            <p class="lead">{lead}</p>
            <form class="plan" novalidate autocomplete="off" on:submit=submit>
                <div class="plan-main">
                    <target::TargetFields form asks_for_key />
                    <load_fields::LoadFields form />
                </div>
                <div class="plan-foot">
                    <StartBar sentence=starter.sentence />
                    <settings::MoreSettings form asks_for_key />
                </div>
            </form>
            <connection_check::ConnectionCheckReport />
            <trial_report::ProtocolTrialReport />
            <examples::Examples />
        </div>
    }
}

/// Returns the plan. If the form is invalid, moves the focus to the first problem instead.
fn plan_or_show_problems(form: PlanFormState) -> Option<Plan> {
    let draft = form.draft.get_untracked();
    let field = match draft.to_plan() {
        _ if form.target.status.get_untracked() != BoxStatus::Applied && !draft.is_simulated() => {
            BOX_FIELD.into()
        }
        Ok(plan) => return Some(plan),
        Err(_) if draft.nodes.is_empty() && !draft.is_simulated() => BOX_FIELD.into(),
        Err(_) => form.validation.problems.read_untracked().first()?.field.clone(),
    };
    form.validation.submit_attempted.set(true);
    request_animation_frame(move || focus::reveal_and_focus(&control_id(&field)));
    None
}

/// The form's draft, as the one plan that a key is entered for.
fn own_drafts(form: PlanFormState) -> Signal<Vec<PlanDraft>> {
    Signal::derive(move || vec![form.draft.get()])
}

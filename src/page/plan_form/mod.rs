//! The plan form: the essential fields first, and everything else under "More settings".
//!
//! The draft is the form's only state; problems are derived from it. The API key is stored only
//! here. Validation is in `fwit_plan::plan` and the labels are in `fwit_view_model::form`, with their
//! tests. The form is tested in tests/e2e.

mod action_bar;
mod capacity;
mod connection_check;
mod error_summary;
mod examples;
mod extra_addresses;
mod field;
mod load_fields;
mod network_access;
mod node_status;
mod nodes;
mod protocol;
mod start_prompt;
mod trial;

pub use error_summary::FormErrorSummary;
pub use extra_addresses::{
    ExtraAddressButtons, ExtraAddressNotes, find_addresses_before_start, find_addresses_on_request,
};
pub use field::{SelectField, TextAreaField, TextField, ToggleField};

use leptos::prelude::*;

use self::action_bar::{PlanActionBar, check_connections};

use self::connection_check::ConnectionCheckReport;
use self::load_fields::{EssentialLoadFields, MoreSettings};
use self::nodes::ClusterSection;
use self::start_prompt::{StartPrompt, StartPromptChoice, StartPromptState, UnavailableNodes};
use self::trial::TrialReport;
use super::actions::PageActions;
use super::published::SampleResultLinks;
use super::state::{EngineClient, NoticeQueue, PlanFormState};
use crate::browser::document;
use fwit_page_forms::node_list::{NodeProbeState, format_node_list};
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_view_model::page::plan_form::field_label;
use fwit_view_model::page::route::PlanPrefill;

#[component]
pub fn PlanFormView(prefill: PlanPrefill) -> impl IntoView {
    let (form, notices) = (expect_context::<PlanFormState>(), expect_context::<NoticeQueue>());
    let actions = expect_context::<PageActions>();
    form.apply_prefill(&prefill, notices);
    let engine = expect_context::<EngineClient>();
    extra_addresses::auto_find_extra_addresses(form, engine);
    node_status::auto_probe_nodes(form, engine);
    let start = move || {
        let Some(plan) = plan_or_show_problems(form) else { return };
        form.save_as_last_plan(&plan);
        notices.ok_or_show_error(actions.start_run(plan, form.entered_api_key(), None, false));
    };
    let question = StartPromptState::new();
    // Ask for confirmation if a node does not respond, because its errors would affect all metrics.
    let confirm_and_start = move || {
        let draft = form.draft.get_untracked();
        let names = |state| form.node_statuses.read_untracked().node_names_in_state(&draft, state);
        match (names(NodeProbeState::NeedsKey), names(NodeProbeState::Unusable)) {
            (needing_key, _) if !needing_key.is_empty() => {
                question.show_prompt(UnavailableNodes::NeedKey(needing_key))
            }
            (_, unresponsive) if unresponsive.is_empty() => start(),
            (_, unresponsive) if unresponsive.len() == draft.nodes.len() => {
                question.show_prompt(UnavailableNodes::All)
            }
            (_, unresponsive) => question.show_prompt(UnavailableNodes::Some(unresponsive)),
        }
    };
    // Close the prompt when the nodes, the protocol or the key change.
    let prompt_inputs = Memo::new(move |_| {
        (
            format_node_list(&form.draft.read().nodes),
            form.draft.read().protocol.clone(),
            form.api_key.get(),
        )
    });
    Effect::new(move |_| {
        // A memo tracks its sources only after it has been read.
        prompt_inputs.with(|_| ());
        question.dismiss();
    });
    let choose = Callback::new(move |choice| match choice {
        StartPromptChoice::StartWithout(nodes) => {
            if !nodes.is_empty() {
                form.remove_nodes_by_name(&nodes);
            }
            start();
        }
        StartPromptChoice::CheckConnections => check_connections(form, engine),
        StartPromptChoice::EnterKey => document::reveal_and_focus("f-api-key"),
    });
    let is_submitting = StoredValue::new(false);
    let submit = move || {
        if plan_or_show_problems(form).is_none() || is_submitting.get_value() {
            return;
        }
        is_submitting.set_value(true);
        // `try_set_value` returns `None` if the value was set. It returns the value if the user has
        // left the view in the meantime.
        network_access::ensure_network_access(form, notices, move |is_allowed| {
            if !is_allowed {
                is_submitting.try_set_value(false);
                return;
            }
            extra_addresses::find_addresses_before_start(form, engine, notices, move || {
                let probes =
                    node_status::probe_nodes(form, engine, form.entered_api_key(), |state| {
                        state != Some(NodeProbeState::Ready)
                    });
                leptos::task::spawn_local(async move {
                    probes.await;
                    form.may_probe.set(true);
                    if is_submitting.try_set_value(false).is_none() {
                        confirm_and_start();
                    }
                });
            });
        });
    };
    // This also works if no field has the focus.
    let key_listener = window_event_listener(leptos::ev::keydown, move |event| {
        let is_enter = event.key() == "Enter" && (event.ctrl_key() || event.meta_key());
        if is_enter && !document::has_open_dialog() {
            event.prevent_default();
            submit();
        }
    });
    on_cleanup(move || key_listener.remove());
    view! {
        <form
            class="plan"
            novalidate
            autocomplete="off"
            on:submit=move |event| {
                event.prevent_default();
                submit();
            }
        >
            <div class="view-head">
                <h1>"New run"</h1>
                <p class="lead">
                    "Clients in this page send a random mix of operations to a cluster, and \
                     the page measures how long each takes."
                </p>
                <SampleResultLinks />
            </div>
            <FormErrorSummary
                form
                title="The run can't start yet"
                label=field_label
                show=move |field: String| form.focus_field(&field)
            />
            <div class="cluster-choice">
                <ClusterSection form />
                <examples::ExamplesPanel />
            </div>
            <ConnectionCheckReport />
            <TrialReport />
            <EssentialLoadFields form />
            <MoreSettings form />
            <PlanActionBar>
                <StartPrompt question choose />
            </PlanActionBar>
        </form>
    }
}

/// Returns the plan. If the draft is invalid, shows the problems and focuses them instead.
pub fn plan_or_show_problems(form: PlanFormState) -> Option<Plan> {
    let plan = form.draft.with_untracked(PlanDraft::to_plan).ok();
    if plan.is_none() {
        form.validation.submit_attempted.set(true);
        request_animation_frame(|| document::reveal_and_focus("f"));
    }
    plan
}

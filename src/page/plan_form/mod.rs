//! The plan form: the essential fields first, and everything else under "More settings".
//!
//! The draft is the form's only state; problems are derived from it. The API key is stored only
//! here. Validation is in `fwit_plan::plan` and the labels are in `fwit_view_model::form`, with
//! their tests. The form is tested in tests/e2e.

mod action_bar;
mod capacity;
mod connection_check;
mod engine_switch;
mod error_summary;
mod examples;
mod extra_addresses;
mod field;
mod http_api_inputs;
mod load_fields;
mod network_access;
mod node_status;
mod nodes;
mod protocol;
mod protocol_import;
mod request_rows;
mod start;
mod start_prompt;
mod trial;

pub use engine_switch::EngineSwitch;
pub use error_summary::FormErrorSummary;
pub use extra_addresses::{
    ExtraAddressButtons, ExtraAddressNotes, find_addresses_before_start,
    find_addresses_on_user_request,
};
pub use field::{SelectField, TextAreaField, TextField, ToggleField};

use leptos::prelude::*;

use self::action_bar::PlanActionBar;
use self::connection_check::ConnectionCheckReport;
use self::load_fields::{EssentialLoadFields, MoreSettings};
use self::nodes::ClusterSection;
use self::start::RunStarter;
use self::start_prompt::UnavailableNodesPrompt;
use self::trial::ProtocolTrialReport;
use super::actions::PageActions;
use super::components::FilePicker;
use super::published::PublishedRunsSection;
use super::state::{EngineClient, NoticeQueue, PastedText, PlanFormState};
use crate::browser::document;
use fwit_plan::plan::field_labels::field_label;
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_view_model::page::route::PlanPrefill;

#[component]
pub fn PlanFormView(prefill: PlanPrefill) -> impl IntoView {
    let (form, notices) = (expect_context::<PlanFormState>(), expect_context::<NoticeQueue>());
    form.apply_url_prefill(&prefill, notices);
    let engine = expect_context::<EngineClient>();
    extra_addresses::auto_find_extra_addresses(form, engine);
    node_status::auto_probe_nodes(form, engine);
    let (starter, actions) = (RunStarter::new(), expect_context::<PageActions>());
    let choose = Callback::new(move |choice| starter.handle_prompt_choice(choice));
    // This also works if no field has the focus.
    let key_listener = window_event_listener(leptos::ev::keydown, move |event| {
        let is_enter = event.key() == "Enter" && (event.ctrl_key() || event.meta_key());
        if is_enter && !document::has_open_dialog() {
            event.prevent_default();
            starter.submit();
        }
    });
    on_cleanup(move || key_listener.remove());
    // A link to a plan, or “Run again”, is about the form.
    let shows_results = prefill.is_empty()
        && expect_context::<PageActions>().pending_baseline.get_untracked().is_none();
    view! {
        {shows_results.then(|| view! { <PublishedRunsSection has_drop_zone=true /> })}
        <form
            class="plan"
            novalidate
            autocomplete="off"
            on:submit=move |event| {
                event.prevent_default();
                starter.submit();
            }
        >
            <div class="view-head">
                <div class="view-head-row">
                    <h1>"New run"</h1>
                    <div class="row">
                        <span class="hint wide-only">"Or drop results of fwit, k6, JMeter and others here."</span>
                        <FilePicker label="Open files" multiple=true class="button" on_files=move |files| actions.import_and_show(files) />
                    </div>
                </div>
                <p class="lead">
                    "Concurrent clients send requests to a cluster or an API, and \
                     measure latency and throughput."
                </p>
                <PendingComparisonNote />
            </div>
            <FormErrorSummary
                form
                title="The run can't start yet"
                label=field_label
                show=move |field: String| form.focus_field(&field)
            />
            <div class="cluster-choice">
                <ClusterSection form />
                <EssentialLoadFields form />
            </div>
            <ConnectionCheckReport />
            <ProtocolTrialReport />
            <examples::ExamplesPanel />
            <MoreSettings form />
            <PlanActionBar>
                <UnavailableNodesPrompt prompt=starter.prompt choose />
            </PlanActionBar>
        </form>
    }
}

/// Says which run the next one will be compared with, and lets the user cancel that.
#[component]
fn PendingComparisonNote() -> impl IntoView {
    let pending = expect_context::<PageActions>().pending_baseline;
    move || {
        pending.get().map(|baseline| view! {
            <p class="note">
                {format!("Check the nodes and press Start. The result will be compared with “{}”. ", baseline.name)}
                <button type="button" class="button-link" on:click=move |_| pending.set(None)>"Don't compare"</button>
            </p>
        })
    }
}

/// Returns the plan. If the draft is invalid, shows the problems and focuses them instead.
pub fn plan_or_show_problems(form: PlanFormState) -> Option<Plan> {
    if form.pasted_text.get_untracked() != PastedText::Applied {
        document::reveal_and_focus("f-custom-import");
        return None;
    }
    let plan = form.draft.with_untracked(PlanDraft::to_plan).ok();
    if plan.is_none() {
        form.validation.submit_attempted.set(true);
        request_animation_frame(|| document::reveal_and_focus("f"));
    }
    plan
}

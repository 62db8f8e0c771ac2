//! The view for setting up an experiment.

use fwit_analysis::experiment::stickiness_experiment;
use fwit_plan::plan::PlanDraft;
use leptos::prelude::*;

use super::setup::ExperimentSetup;
use crate::page::actions::PageActions;
use crate::page::components::render_error_list;
use crate::page::state::EngineStatus;

#[component]
pub fn ExperimentSetupView() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let PageActions { engine, plan_form, .. } = actions;
    if actions.experiment_text.read_untracked().is_empty()
        && let Ok(plan) = plan_form.draft.with_untracked(PlanDraft::to_plan)
    {
        actions.set_up_experiment(&stickiness_experiment(&plan));
    }
    let failure = move || match engine.status.get() {
        EngineStatus::Failed(messages) if engine.experiment.read_untracked().is_some() => {
            Some(render_error_list(messages))
        }
        _ => None,
    };
    view! {
        <div class="start">
            <h1>"Experiment"</h1>
            <p class="lead">"Runs the variants in turn, so that drift does not look like a difference."</p>
            {failure}
            <ExperimentSetup shows_text=true on_start=Callback::new(|()| {}) />
        </div>
    }
}

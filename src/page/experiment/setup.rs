//! The form that starts an experiment. The text of the experiment's file is its only state.

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::{
    Experiment, min_pairs_for_period_order, read_experiment, stickiness_experiment,
};
use fwit_page_forms::credentials::expects_key;
use fwit_page_forms::sentence::describe_traffic;
use fwit_plan::plan::PlanDraft;
use fwit_run_file::membership::TestMembership;
use fwit_view_model::experiment::describe_experiment_design;
use fwit_view_model::library::run_file_name;
use leptos::prelude::*;

use super::number_fields::{describe_first_problem, render_number_fields};
use crate::browser::{files, focus};
use crate::page::actions::{PageActions, RunOptions};
use crate::page::components::render_error_list;
use crate::page::plan_form::{ApiKeyField, EngineSwitch, HttpApiInputs, check_nodes_then};
use crate::page::state::EngineStatus;

fn describe_experiment(experiment: &Experiment) -> String {
    let needed =
        min_pairs_for_period_order(experiment.variants.len(), experiment.file.design.extendable);
    let pilot = match experiment.pair_count() < needed as usize {
        true => format!(" A verdict needs {needed} pairs."),
        false => String::new(),
    };
    format!(
        "{}{pilot} {}",
        describe_experiment_design(experiment),
        describe_traffic(&experiment.plans())
    )
}

/// The plan form has the data files that the user has picked.
fn with_picked_files(mut experiment: Experiment, form_draft: &PlanDraft) -> Experiment {
    let of_variants = experiment.variants.iter_mut().map(|variant| &mut variant.plan.data);
    for data in of_variants.chain([&mut experiment.file.base.data]) {
        for (name, entry) in data {
            if let Some(picked) = form_draft.file().data.get(name) {
                entry.clone_from(picked);
            }
        }
    }
    experiment
}

#[component]
pub(super) fn ExperimentSetup(shows_text: bool, on_start: Callback<()>) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let PageActions { experiment_text: text, plan_form: form, engine, notices, .. } = actions;
    let experiment = Memo::new(move |_| {
        read_experiment(text.read().as_bytes())
            .map(|(_, experiment)| experiment)
            .map_err(|error| error.to_string())
    });
    let drafts = Signal::derive(move || {
        let native = form.draft.read().native.clone();
        let mut drafts = Vec::from_iter(
            experiment.read().iter().flat_map(Experiment::plans).map(PlanDraft::from_plan),
        );
        drafts.iter_mut().for_each(|draft| draft.native.clone_from(&native));
        drafts
    });
    let is_real = Memo::new(move |_| !drafts.read().iter().all(PlanDraft::is_simulated));
    let needs_key = Memo::new(move |before| {
        let is_asked =
            |draft: &PlanDraft| expects_key(draft) || form.node_statuses.read().asks_for_key(draft);
        before == Some(&true) || drafts.read().iter().any(is_asked)
    });
    let has_data =
        Memo::new(move |_| drafts.read().iter().any(|draft| !draft.file().data.is_empty()));
    let start = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let Ok(experiment) = experiment.get_untracked() else {
            return focus::reveal_and_focus("start-sentence");
        };
        check_and_start(actions, experiment, drafts.get_untracked(), on_start);
    };
    let save = move |_| {
        let name = experiment.get_untracked().map(|experiment| experiment.file.name);
        let name = run_file_name(&name.unwrap_or_default(), "experiment");
        let saved = files::download_text_file(&name, "application/json", &text.get_untracked());
        notices.ok_or_show_error(saved);
    };
    view! {
        <form class="plan" novalidate autocomplete="off" on:submit=start>
            <div class="plan-main">
                <div class="load-fields">{render_number_fields(text)}<EngineSwitch form /></div>
                <details class="fold" hidden=move || !is_real.get() open=move || needs_key.get()>
                    <summary>"Credentials"</summary>
                    <ApiKeyField drafts />
                </details>
                <Show when=move || has_data.get()><HttpApiInputs draft=form.draft /></Show>
                <details class="fold" open=shows_text>
                    <summary>"Edit as text"</summary>
                    <div class="field">
                        <textarea id="x-text" aria-label="Experiment, JSON" rows="10" spellcheck="false" prop:value=text on:input:target=move |event| text.set(event.target().value()) />
                    </div>
                    <button type="button" class="button" on:click=save>"Save experiment"</button>
                </details>
            </div>
            <div class="start-bar">
                <button type="submit" class="button button-main" disabled=move || engine.status.read().is_busy()>"Start"</button>
                <p id="start-sentence" tabindex="-1" class:wrong=move || experiment.read().is_err()>
                    {move || describe_first_problem(&text.read()).unwrap_or_else(|| experiment.read().as_ref().map_or_else(Clone::clone, describe_experiment))}
                    {move || form.credentials.read().describe_missing_key(&drafts.read())}
                </p>
            </div>
        </form>
    }
}

/// `on_start` is called before the check of the nodes, which may ask the user a question.
fn check_and_start(
    actions: PageActions,
    experiment: Experiment,
    drafts: Vec<PlanDraft>,
    on_start: Callback<()>,
) {
    let form = actions.plan_form;
    let experiment = with_picked_files(experiment, &form.draft.read_untracked());
    let key = form.credentials.read_untracked().key_for(&drafts);
    on_start.run(());
    leptos::task::spawn_local(check_nodes_then(actions, Some(drafts), move |_| {
        let options = RunOptions::with_key(key.clone());
        actions.notices.ok_or_show_error(actions.start_experiment(&experiment, options));
    }));
}

/// The view for setting up an experiment.
#[component]
pub fn ExperimentSetupView() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let PageActions { engine, plan_form, .. } = actions;
    if actions.experiment_text.read_untracked().is_empty()
        && let Ok(plan) = plan_form.draft.with_untracked(PlanDraft::to_plan)
    {
        let test = untrack(|| plan_form.continued_test_id(&plan)).map(TestMembership::new);
        actions.set_up_experiment(&ExperimentFile { test, ..stickiness_experiment(&plan) });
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

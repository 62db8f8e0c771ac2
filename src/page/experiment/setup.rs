//! Starts an experiment, from the dialog of “Repeat to confirm” or from its file. The file's text is
//! the only state, and the fields edit it.

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::{
    Experiment, min_pairs_for_period_order, read_experiment, stickiness_experiment,
};
use fwit_page_forms::credentials::expects_key;
use fwit_page_forms::sentence::describe_traffic;
use fwit_plan::json;
use fwit_plan::plan::PlanDraft;
use fwit_quantities::units::parse_decimal;
use fwit_view_model::experiment::describe_experiment_design;
use leptos::prelude::*;
use serde_json::Value;

use crate::browser::{document, files};
use crate::page::actions::{PageActions, RunOptions};
use crate::page::components::render_error_list;
use crate::page::plan_form::{ApiKeyField, EngineSwitch, HttpApiInputs, check_nodes_then};
use crate::page::state::EngineStatus;

/// A number in the experiment's file that has a field of its own.
#[derive(Clone, Copy)]
struct NumberField {
    section: &'static str,
    name: &'static str,
    label: &'static str,
    /// The file has a percentage as a fraction.
    unit: &'static str,
}

const FIELDS: [NumberField; 5] = [
    NumberField { section: "design", name: "pairs", label: "Pairs", unit: "" },
    NumberField { section: "design", name: "period_s", label: "Period", unit: "s" },
    NumberField { section: "margins", name: "throughput", label: "Throughput margin", unit: "%" },
    NumberField { section: "margins", name: "p50", label: "p50 margin", unit: "%" },
    NumberField { section: "margins", name: "p99", label: "p99 margin", unit: "%" },
];
/// The part of a period that is not measured, after the user has changed its length.
const SETTLE_FRACTION: f64 = 0.25;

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

/// `experiment` alternates between the settings of compared runs.
#[component]
pub fn RepeatToConfirmButton(experiment: Callback<(), Option<ExperimentFile>>) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let dialog = NodeRef::<leptos::html::Dialog>::new();
    let is_open = RwSignal::new(false);
    let open = move |_| {
        let Some(file) = experiment.run(()) else { return };
        actions.set_up_experiment(&file);
        is_open.set(true);
        request_animation_frame(|| document::show_modal_dialog("repeat"));
    };
    // Questions before the start appear outside of the dialog.
    let close =
        Callback::new(move |()| dialog.get_untracked().iter().for_each(|dialog| dialog.close()));
    view! {
        <button type="button" class="button" on:click=open>"Repeat to confirm"</button>
        <dialog id="repeat" class="dialog repeat" aria-label="Repeat to confirm" node_ref=dialog on:close=move |_: web_sys::Event| is_open.set(false)>
            <Show when=move || is_open.get()>
                <div class="row">
                    <h2>"Repeat to confirm"</h2>
                    <span class="spacer"></span>
                    <button type="button" class="button-quiet" on:click=move |_| close.run(())>"Close"</button>
                </div>
                <p class="hint">"Runs these settings in turn. Differences within the margins do not matter."</p>
                <ExperimentSetup shows_text=false on_start=close />
            </Show>
        </dialog>
    }
}

fn number_field(text: RwSignal<String>, field: NumberField) -> impl IntoView {
    let NumberField { section, name, label, unit } = field;
    let scale = if unit == "%" { 100.0 } else { 1.0 };
    let file = move || json::parse_json::<Value>(text.read().as_bytes()).ok();
    let shown = Memo::new(move |_| match file().map(|file| file[section][name].clone()) {
        Some(Value::String(typed)) => typed,
        number => number
            .and_then(|number| number.as_f64())
            .map(|number| ((number * scale * 1e6).round() / 1e6).to_string())
            .unwrap_or_default(),
    });
    let set = move |typed: String| {
        let Some(mut file) = untrack(file) else { return };
        let Some(Value::Object(fields)) = file.get_mut(section) else { return };
        let number = parse_decimal(&typed.replace(',', ".")).map(|number| number / scale);
        if let (Some(period_s), "period_s") = (number, name) {
            fields.insert("settle_s".into(), (SETTLE_FRACTION * period_s).into());
        }
        // As text, 10.0 becomes the integer that the file needs.
        let value = number.and_then(|number| json::parse_json(number.to_string().as_bytes()).ok());
        fields.insert(name.into(), value.unwrap_or(typed.into()));
        text.set(json::to_pretty_string(&file));
    };
    view! {
        <label class="field">
            <span>{label}</span>
            <span class="field-box">
                <input type="text" id=format!("x-{name}") inputmode="decimal" prop:value=shown on:input:target=move |event| set(event.target().value()) />
                <span class="field-unit">{unit}</span>
            </span>
        </label>
    }
}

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
            if let Some(picked) = form_draft.data.get(name) {
                entry.clone_from(picked);
            }
        }
    }
    experiment
}

#[component]
fn ExperimentSetup(shows_text: bool, on_start: Callback<()>) -> impl IntoView {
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
    let has_data = Memo::new(move |_| drafts.read().iter().any(|draft| !draft.data.is_empty()));
    let start = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let Ok(experiment) = experiment.get_untracked() else {
            return document::reveal_and_focus("start-sentence");
        };
        let experiment = with_picked_files(experiment, &form.draft.read_untracked());
        let drafts = drafts.get_untracked();
        let key = form.credentials.read_untracked().key_for(&drafts);
        on_start.run(());
        leptos::task::spawn_local(check_nodes_then(actions, Some(drafts), move |_| {
            let options = RunOptions::with_key(key.clone());
            notices.ok_or_show_error(actions.start_experiment(&experiment, options));
        }));
    };
    let save = move |_| {
        let name =
            experiment.get_untracked().map(|experiment| experiment.file.name).unwrap_or_default();
        let name = fwit_view_model::library::run_file_name(&name, "experiment");
        notices.ok_or_show_error(files::download_text_file(
            &name,
            "application/json",
            &text.get_untracked(),
        ));
    };
    view! {
        <form class="plan" novalidate autocomplete="off" on:submit=start>
            <div class="plan-main">
                <div class="load-fields">{FIELDS.map(|field| number_field(text, field))}<EngineSwitch form /></div>
                <details class="fold" hidden=move || !is_real.get() open=move || needs_key.get()>
                    <summary>"Credentials"</summary>
                    <ApiKeyField drafts />
                </details>
                <Show when=move || has_data.get()><HttpApiInputs form /></Show>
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
                    {move || experiment.read().as_ref().map_or_else(Clone::clone, describe_experiment)}
                    {move || form.credentials.read().describe_missing_key(&drafts.read())}
                </p>
            </div>
        </form>
    }
}

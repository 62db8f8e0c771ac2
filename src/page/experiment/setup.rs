//! The experiment setup form: question, variants, pairs and periods, and the expected duration.

use leptos::prelude::*;

use super::design::{ExtendAndEarlyStopSettings, RequiredPairsHint};
use super::variants::VariantsEditor;
use crate::browser::document;
use crate::browser::files;
use crate::page::actions::PageActions;
use crate::page::components::{FilePicker, Icon, render_error_list};
use crate::page::plan_form::{
    EngineSwitch, ExtraAddressButtons, ExtraAddressNotes, FormErrorSummary, TextField,
    find_addresses_before_start,
};
use crate::page::state::{
    EngineClient, EngineStatus, ExperimentFormState, NoticeQueue, PlanFormState,
};
use fwit_analysis::experiment::{
    Experiment, ExperimentDraft, ExperimentTemplate, min_pairs_for_period_order,
};
use fwit_page_forms::address_messages::summarize_connection_count;
use fwit_page_forms::experiment_form;
use fwit_plan::plan::PlanDraft;
use fwit_view_model::experiment as experiment_text;
use fwit_view_model::run::messages;

/// Getter and setter of a text field of the draft.
type DraftFieldAccessors = (fn(&ExperimentDraft) -> String, fn(&mut ExperimentDraft, String));

/// Path, label, unit, hint and accessors of the plain text fields.
const DESIGN_FIELDS: [(&str, &str, &str, &str, DraftFieldAccessors); 4] = [
    (
        "name",
        "Name",
        "",
        "Shown wherever the experiment is shown.",
        (|d| d.name.clone(), |d, t| d.name = t),
    ),
    (
        "design.pairs",
        "Pairs",
        "",
        "A period of each variant. From 6 on a difference can be claimed between two variants; 2 are a pilot, which shows how many pairs are needed.",
        (|d| d.pairs.clone(), |d, t| d.pairs = t),
    ),
    (
        "design.period_s",
        "Period",
        "s",
        "How long each variant runs before switching.",
        (|d| d.period_s.clone(), |d, t| d.period_s = t),
    ),
    (
        "design.settle_s",
        "Settle",
        "s",
        "The start of every period that is not measured.",
        (|d| d.settle_s.clone(), |d, t| d.settle_s = t),
    ),
];

/// Path, label and index of each margin.
const MARGIN_FIELDS: [(&str, &str, usize); 3] =
    [("margins.throughput", "Throughput", 0), ("margins.p50", "p50", 1), ("margins.p99", "p99", 3)];

#[component]
pub fn ExperimentSetupForm() -> impl IntoView {
    let (plan_form, form) =
        (expect_context::<PlanFormState>(), expect_context::<ExperimentFormState>());
    let engine = expect_context::<EngineClient>();
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
    let start = move || {
        if experiment_or_show_problems(form).is_none() {
            return;
        }
        leptos::task::spawn_local(async move {
            find_addresses_before_start(plan_form, engine, notices).await;
            let Some(experiment) = experiment_or_show_problems(form) else { return };
            if let Ok(plan) = plan_form.draft.with_untracked(PlanDraft::to_plan) {
                plan_form.save_as_last_plan(&plan);
            }
            notices.ok_or_show_error(actions.start_experiment(
                &experiment,
                plan_form.entered_api_key(),
                None,
                false,
            ));
        });
    };
    let lacks_connections = Memo::new(move |_| {
        let plan = plan_form.browser_plan()?;
        plan_form
            .address_cache
            .with(|cache| Some(summarize_connection_count(&plan, cache)?.is_insufficient))
    });
    let connections_per_origin = fwit_engine::environment::ConcurrencyLimits::BROWSER.per_address;
    if form.draft.with_untracked(Option::is_none) {
        form.apply_template(plan_form, ExperimentTemplate::Sticky);
    }
    let has_draft = Memo::new(move |_| form.draft.with(Option::is_some));
    let applicable_templates = Memo::new(move |_| {
        plan_form.draft.with(|d| {
            ExperimentTemplate::ALL
                .into_iter()
                .filter(|t| t.is_applicable_to(d))
                .collect::<Vec<_>>()
        })
    });
    let is_selected = move |template: ExperimentTemplate| {
        let plan = plan_form.draft.with(|d| d.to_plan().ok());
        let matches_template = |d: &Option<ExperimentDraft>| {
            d.as_ref()
                .zip(plan.as_ref())
                .is_some_and(|(draft, plan)| template.is_used_by_draft(draft, plan))
        };
        form.draft.with(matches_template).to_string()
    };
    let template_button = move |template: ExperimentTemplate| {
        view! {
            <button
                type="button"
                class="choice"
                aria-pressed=move || is_selected(template)
                on:click=move |_| form.apply_template(plan_form, template)
            >
                <strong>{template.label()}</strong>
            </button>
        }
    };
    let plan = Memo::new(move |_| {
        plan_form.draft.with(|d| {
            d.to_plan().map_or_else(
                |_| "The plan in the form can't start yet: see what it lacks there.".to_string(),
                |plan| messages::describe_plan(&plan),
            )
        })
    });
    let failed = move || match engine.status.get() {
        EngineStatus::Failed(messages) if engine.experiment.with_untracked(Option::is_some) => {
            Some(render_error_list(messages))
        }
        _ => None,
    };
    view! {
        <form
            class="plan"
            novalidate
            autocomplete="off"
            on:submit=move |event| {
                event.prevent_default();
                start();
            }
        >
            <div class="view-head">
                <h1>"Experiment"</h1>
                <p class="lead">
                    "Runs two settings of one plan in short periods, in random order, and \
                     compares them pair by pair. So changes of the cluster or the machine over \
                     time do not look like an effect of the setting."
                </p>
            </div>
            {failed}
            <FormErrorSummary
                form
                title="The experiment can't start yet"
                label=experiment_form::experiment_field_label
                show=move |field: String| {
                    let id = form.validation.field_dom_id(&field);
                    request_animation_frame(move || document::reveal_and_focus(&id));
                }
            />
            <section class="panel" id=form.validation.field_dom_id("base") tabindex="-1">
                <h2>"Plan"</h2>
                <p>{plan}</p>
                <EngineSwitch form=plan_form />
                <p class="hint">
                    "The plan in the form, except for its duration and warm-up. "
                    <a href="#/">"Change it"</a>
                </p>
                <Show when=move || lacks_connections.get() == Some(true)>
                    <ExtraAddressNotes form=plan_form />
                    <p class="row">
                        <ExtraAddressButtons form=plan_form />
                        <button
                            type="button"
                            class="button"
                            on:click=move |_| {
                                plan_form.draft.update(|draft| draft.set_field_text("load.entities", connections_per_origin.to_string()));
                            }
                        >
                            {format!("{connections_per_origin} clients")}
                        </button>
                    </p>
                </Show>
            </section>
            <fieldset class="presets questions">
                <legend>"Question"</legend>
                {move || applicable_templates.get().into_iter().map(template_button).collect_view()}
            </fieldset>
            <Show when=move || has_draft.get()>
                <VariantsEditor form />
                <DesignSettings form />
                <ExperimentActionBar />
            </Show>
        </form>
    }
}

/// Renders a single-line text field.
fn render_text_field(
    form: ExperimentFormState,
    (path, label, unit, hint): (&'static str, &'static str, &'static str, &'static str),
    value: Signal<String>,
    set: Callback<String>,
) -> impl IntoView {
    let keyboard = if path == "name" { "text" } else { "decimal" };
    view! { <TextField form field=path label unit hint keyboard value set /> }
}

#[component]
fn DesignSettings(form: ExperimentFormState) -> impl IntoView {
    let plain = DESIGN_FIELDS.map(|(path, label, unit, hint, (get, set))| {
        render_text_field(
            form,
            (path, label, unit, hint),
            Signal::derive(move || form.draft_text(get)),
            Callback::new(move |text| form.edit_draft(|d| set(d, text))),
        )
    });
    let margins = MARGIN_FIELDS.map(|(path, label, i)| {
        render_text_field(
            form,
            (path, label, "%", ""),
            Signal::derive(move || {
                form.draft_text(|d| d.margins.get(i).cloned().unwrap_or_default())
            }),
            Callback::new(move |text: String| {
                form.edit_draft(|d| {
                    if let Some(margin) = d.margins.get_mut(i) {
                        *margin = text;
                    }
                });
            }),
        )
    });
    view! {
        <details class="panel more">
            <summary>"Pairs, periods, margins"</summary>
            <div class="more-body">
                <fieldset>
                    <legend>"Design"</legend>
                    <div class="fields">{plain}</div>
                    <RequiredPairsHint form />
                    <ExtendAndEarlyStopSettings form />
                </fieldset>
                <fieldset>
                    <legend>"Margins"</legend>
                    <p class="hint">
                        "The smallest difference that matters to you. Set before the start, and \
                         kept in the file."
                    </p>
                    <div class="fields">{margins}</div>
                </fieldset>
            </div>
        </details>
    }
}

#[component]
fn ExperimentActionBar() -> impl IntoView {
    let form = expect_context::<ExperimentFormState>();
    let (engine, notices) = (expect_context::<EngineClient>(), expect_context::<NoticeQueue>());
    let actions = expect_context::<PageActions>();
    let save = move |_| {
        let Some(experiment) = experiment_or_show_problems(form) else { return };
        let name = fwit_view_model::library::run_file_name(&experiment.file.name, "experiment");
        let json = fwit_plan::json::to_pretty_string(&experiment.file);
        notices.ok_or_show_error(files::download_text_file(&name, "application/json", &json));
    };
    let busy = Memo::new(move |_| engine.status.with(EngineStatus::is_busy));
    let summary = Memo::new(move |_| {
        form.experiment.with(|experiment| match experiment {
            Some(Ok(experiment)) => {
                let (pairs, needed) = (
                    experiment.pair_count() as u32,
                    min_pairs_for_period_order(
                        experiment.variants.len(),
                        experiment.file.design.extendable,
                    ),
                );
                let too_few_pairs = (pairs < needed)
                    .then(|| format!(" From {needed} pairs on a difference can be claimed."));
                format!(
                    "{}{}",
                    experiment_text::describe_experiment_design(experiment),
                    too_few_pairs.unwrap_or_default()
                )
            }
            Some(Err(problems)) => match problems.len() {
                1 => "One field needs a correction before it can start.".to_string(),
                n => format!("{n} fields need a correction before it can start."),
            },
            None => String::new(),
        })
    });
    view! {
        <div class="actions">
            <p class="actions-sentence">{summary}</p>
            <div class="row">
                <button type="submit" class="button button-main" disabled=move || busy.get()>
                    <Icon name="play" />
                    "Start"
                </button>
                <span class="spacer"></span>
                <button type="button" class="button-quiet" on:click=save>
                    <Icon name="down" />
                    "Save experiment"
                </button>
                <FilePicker
                    label="Load experiment"
                    accept=".json,.gz,application/json,application/gzip"
                    on_files=move |files| actions.import_and_show(files)
                />
            </div>
            <Show when=move || busy.get()>
                <p class="hint">
                    "A run is in progress: " <a href="#/run">"see it live"</a>
                    " or stop it there first."
                </p>
            </Show>
        </div>
    }
}

/// Returns the experiment. If the form is invalid, shows the problems and focuses them instead.
fn experiment_or_show_problems(form: ExperimentFormState) -> Option<Experiment> {
    let experiment = form.experiment.get_untracked()?;
    experiment
        .map_err(|_| {
            form.validation.submit_attempted.set(true);
            let id = form.validation.field_dom_id("");
            request_animation_frame(move || document::reveal_and_focus(&id));
        })
        .ok()
}

//! The set-up of an experiment: the question, the variants, pairs and periods, and how long it
//! takes.

use leptos::prelude::*;

use super::design::{Extension, PlannedPairs};
use super::variants::Variants;
use crate::browser::document;
use crate::browser::files;
use crate::page::actions::Actions;
use crate::page::parts::{FilePicker, Icon, failures};
use crate::page::plan_form::{AddressButtons, AddressNotes, Field, Summary, find_before_start};
use crate::page::state::{Engine, ExperimentForm, Notices, PlanForm, Status};
use fwit_form::address_words::connections;
use fwit_form::experiment_form;
use fwit_model::plan::PlanDraft;
use fwit_present::{experiment as words, sentence};
use fwit_report::experiment::{Experiment, ExperimentDraft, Template, pairs_for_claim};

/// Functions that read and write a text of the draft.
type Text = (fn(&ExperimentDraft) -> String, fn(&mut ExperimentDraft, String));

/// Path, label, unit, hint and text of the plain fields.
const FIELDS: [(&str, &str, &str, &str, Text); 4] = [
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
        "Load of one variant at a stretch.",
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
const MARGINS: [(&str, &str, usize); 3] =
    [("margins.throughput", "Throughput", 0), ("margins.p50", "p50", 1), ("margins.p99", "p99", 3)];

#[component]
pub fn SetUp() -> impl IntoView {
    let (plan_form, form) = (expect_context::<PlanForm>(), expect_context::<ExperimentForm>());
    let engine = expect_context::<Engine>();
    let (actions, notices) = (expect_context::<Actions>(), expect_context::<Notices>());
    let start = move || {
        if valid(form).is_none() {
            return;
        }
        find_before_start(plan_form, engine, notices, move || {
            let Some(experiment) = valid(form) else { return };
            if let Ok(plan) = plan_form.draft.with_untracked(PlanDraft::plan) {
                plan_form.remember(&plan);
            }
            notices.check(actions.start_experiment(&experiment, plan_form.key(), None, false));
        });
    };
    let tight = Memo::new(move |_| {
        let plan = plan_form.draft.with(PlanDraft::plan).ok()?;
        plan_form.address_book.with(|book| Some(connections(&plan, book)?.tight))
    });
    let few = fwit_engine::environment::Room::BROWSER.address;
    if form.draft.with_untracked(Option::is_none) {
        form.ask(plan_form, Template::Sticky);
    }
    let has_draft = Memo::new(move |_| form.draft.with(Option::is_some));
    let fitting = Memo::new(move |_| {
        plan_form
            .draft
            .with(|d| Template::ALL.into_iter().filter(|t| t.fits(d)).collect::<Vec<_>>())
    });
    let asked = move |template: Template| {
        let plan = plan_form.draft.with(|d| d.plan().ok());
        let asks = |d: &Option<ExperimentDraft>| {
            d.as_ref().zip(plan.as_ref()).is_some_and(|(draft, plan)| template.asks(draft, plan))
        };
        form.draft.with(asks).to_string()
    };
    let question = move |template: Template| {
        view! {
            <button
                type="button"
                class="choice"
                aria-pressed=move || asked(template)
                on:click=move |_| form.ask(plan_form, template)
            >
                <strong>{template.label()}</strong>
            </button>
        }
    };
    let plan = Memo::new(move |_| {
        plan_form.draft.with(|d| {
            d.plan().map_or_else(
                |_| "The plan in the form can't start yet: see what it lacks there.".to_string(),
                |plan| sentence::plan(&plan),
            )
        })
    });
    let failed = move || match engine.status.get() {
        Status::Failed(messages) if engine.experiment.with_untracked(Option::is_some) => {
            Some(failures(messages))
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
            <Summary
                form
                title="The experiment can't start yet"
                label=experiment_form::label
                show=move |field: String| {
                    let id = form.checks.id(&field);
                    request_animation_frame(move || document::focus(&id));
                }
            />
            <section class="panel" id=form.checks.id("base") tabindex="-1">
                <h2>"Plan"</h2>
                <p>{plan}</p>
                <p class="hint">
                    "The plan in the form, but for its duration and warm-up. "
                    <a href="#/">"Change it"</a>
                </p>
                <Show when=move || tight.get() == Some(true)>
                    <AddressNotes form=plan_form />
                    <p class="row">
                        <AddressButtons form=plan_form />
                        <button
                            type="button"
                            class="button"
                            on:click=move |_| {
                                plan_form.draft.update(|draft| draft.set("load.entities", few.to_string()));
                            }
                        >
                            {format!("{few} clients")}
                        </button>
                    </p>
                </Show>
            </section>
            <fieldset class="presets questions">
                <legend>"Question"</legend>
                {move || fitting.get().into_iter().map(question).collect_view()}
            </fieldset>
            <Show when=move || has_draft.get()>
                <Variants form />
                <Design form />
                <ActionBar />
            </Show>
        </form>
    }
}

/// A field of one line.
fn field(
    form: ExperimentForm,
    (path, label, unit, hint): (&'static str, &'static str, &'static str, &'static str),
    value: Signal<String>,
    set: Callback<String>,
) -> impl IntoView {
    let keyboard = if path == "name" { "text" } else { "decimal" };
    view! { <Field form field=path label unit hint keyboard value set /> }
}

#[component]
fn Design(form: ExperimentForm) -> impl IntoView {
    let plain = FIELDS.map(|(path, label, unit, hint, (get, set))| {
        field(
            form,
            (path, label, unit, hint),
            Signal::derive(move || form.text(get)),
            Callback::new(move |text| form.edit(|d| set(d, text))),
        )
    });
    let margins = MARGINS.map(|(path, label, i)| {
        field(
            form,
            (path, label, "%", ""),
            Signal::derive(move || form.text(|d| d.margins.get(i).cloned().unwrap_or_default())),
            Callback::new(move |text: String| {
                form.edit(|d| {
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
                    <PlannedPairs form />
                    <Extension form />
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
fn ActionBar() -> impl IntoView {
    let form = expect_context::<ExperimentForm>();
    let (engine, notices) = (expect_context::<Engine>(), expect_context::<Notices>());
    let actions = expect_context::<Actions>();
    let save = move |_| {
        let Some(experiment) = valid(form) else { return };
        let name = fwit_present::library::file_name(&experiment.file.name, "experiment");
        let json = fwit_model::json::pretty(&experiment.file);
        notices.check(files::save(&name, "application/json", &json));
    };
    let busy = Memo::new(move |_| engine.status.with(Status::is_busy));
    let about = Memo::new(move |_| {
        form.experiment.with(|experiment| match experiment {
            Some(Ok(experiment)) => {
                let (pairs, needed) = (
                    experiment.pairs() as u32,
                    pairs_for_claim(experiment.variants.len(), experiment.file.design.extendable),
                );
                let few = (pairs < needed)
                    .then(|| format!(" From {needed} pairs on a difference can be claimed."));
                format!("{}{}", words::about(experiment), few.unwrap_or_default())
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
            <p class="actions-sentence">{about}</p>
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
                    on_files=move |files| actions.import(files)
                />
            </div>
            <Show when=move || busy.get()>
                <p class="hint">
                    "A run is under way: " <a href="#/run">"see it live"</a>
                    " or stop it there first."
                </p>
            </Show>
        </div>
    }
}

/// Returns the experiment. If the form is not valid, shows the problems and moves the focus there.
fn valid(form: ExperimentForm) -> Option<Experiment> {
    let experiment = form.experiment.get_untracked()?;
    experiment
        .map_err(|_| {
            form.checks.attempted.set(true);
            let id = form.checks.id("");
            request_animation_frame(move || document::focus(&id));
        })
        .ok()
}

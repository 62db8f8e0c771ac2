//! The views of experiments.
//!
//! The rules of experiments are in `fwit_analysis::experiment` and the messages in
//! `fwit_view_model::experiment`, with their tests. The views are tested in tests/e2e.

mod number_fields;
mod progress;
mod setup;

use std::sync::Arc;

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::{ExperimentView, ReportedVerdict};
use fwit_plan::plan::{PlanDraft, validate_plan};
use fwit_quantities::units::parse_decimal;
use fwit_view_model::document::PageControl;
use fwit_view_model::document::experiment::{experiment_document, tested_percentiles};
use fwit_view_model::page::route::Route;
use fwit_view_model::statistical_methods::POWER;
use fwit_worker_protocol::OpenedExperiment;
use leptos::prelude::*;

use self::progress::RunningExperimentView;
use self::setup::{ExperimentSetup, ExperimentSetupView};
use super::actions::{PageActions, RunOptions, to_pair_count};
use super::blocks::DocumentInteraction;
use super::browser_remedy::browser_remedy_button;
use super::components::{DropdownMenu, Icon, IconName, MenuItem, Popover, StatisticalMethodLink};
use super::filter_bar::percentile_switch;
use super::frame::{DocumentSource, FrameParts, render_frame};
use super::labels::TagsAndNoteLine;
use super::plan_form::ApiKeyField;
use super::resource::run_to_completion_resource;
use super::share::{SaveDocumentItems, ShareButton};
use super::state::{
    EngineClient, EngineStatus, LibraryItem, NoticeQueue, ResultFilters, RunLibrary, navigate_to,
};
use crate::browser::dialog;

/// The set-up, or the progress of the current experiment.
#[component]
pub fn ExperimentSetupOrProgress() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let is_running = Memo::new(move |_| {
        engine.status.with(EngineStatus::is_busy) && engine.experiment.with(Option::is_some)
    });
    move || {
        if is_running.get() {
            view! { <RunningExperimentView /> }.into_any()
        } else {
            view! { <ExperimentSetupView /> }.into_any()
        }
    }
}

/// Opens a saved experiment by its id and shows it.
#[component]
pub fn ExperimentResultView(id: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let opened = run_to_completion_resource(move || {
        let id = id.clone();
        async move { library.open_experiment(&id).await }
    });
    move || match opened.get() {
        None => view! { <p class="busy">"Opening the experiment…"</p> }.into_any(),
        Some(Err(message)) => view! {
            <section class="empty">
                <h1>"The experiment can't be shown"</h1>
                <p role="alert">{message}</p>
                <p>
                    <a class="button button-main" href="#/runs">"See your runs"</a>
                </p>
            </section>
        }
        .into_any(),
        Some(Ok(opened)) => view! { <ExperimentResultBody opened /> }.into_any(),
    }
}

#[component]
fn ExperimentResultBody(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let filters = ResultFilters::synced_with_url();
    let stored = opened.clone();
    let id = opened.view.id.clone();
    let source = Callback::new(move |tabs| {
        experiment_document(&stored.view, filters.percentile.get(), tabs)
    });
    let control = Callback::new(move |control| {
        (control == PageControl::Labels)
            .then(|| view! { <TagsAndNoteLine id=id.clone() /> })
            .into_any()
    });
    let interaction =
        DocumentInteraction { control: Some(control), ..DocumentInteraction::default() };
    let switch = percentile_switch(filters.percentile, tested_percentiles(&opened.view));
    let actions = view! { <ExperimentActions opened source /> }.into_any();
    let parts = FrameParts { lead: None, keys: None, actions, filters: switch.into_any() };
    view! { <article class="frame result experiment">{render_frame(source, filters, interaction, parts)}</article> }
}

/// The buttons beside the headline of an experiment's result.
#[component]
fn ExperimentActions(opened: Arc<OpenedExperiment>, source: DocumentSource) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let is_benchmark = opened.view.is_benchmark;
    let stored = StoredValue::new(opened.clone());
    let item = move || LibraryItem::Experiment(stored.get_value());
    let save = move |_| actions.download_item_json(&stored.get_value().view.name, item());
    let delete = move |_| {
        actions.delete_with_undo(vec![item().summary_card()]);
        navigate_to(&Route::LIBRARY);
    };
    let files = Callback::new(move |()| vec![stored.get_value().json.clone()]);
    let open_setup = move || {
        notices.ok_or_show_error(actions.open_experiment_setup(&stored.get_value().json));
    };
    let runs =
        Vec::from_iter(opened.view.variants.iter().filter_map(|variant| variant.run.as_ref()));
    let remedy =
        opened.view.is_limited_by_browser().then(|| browser_remedy_button(&runs, "button"));
    view! {
        <DropdownMenu label="More">
            {(!is_benchmark).then(|| view! { <MenuItem label="Use this set-up" on_click=move |_| open_setup() /> })}
            <MenuItem label="Save JSON" on_click=save />
            <SaveDocumentItems source name="experiment" files />
            <MenuItem label="Delete" on_click=delete />
        </DropdownMenu>
        {remedy}
        {(!is_benchmark).then(|| view! { <AddPairsPanel opened /> })}
        <ShareButton source name="experiment" files is_primary=true />
    }
}

/// Runs more pairs of one saved experiment.
#[derive(Clone, Copy)]
struct PairRunner {
    actions: PageActions,
    id: StoredValue<String>,
    is_busy: Memo<bool>,
}

impl PairRunner {
    fn new(id: String) -> PairRunner {
        let actions = expect_context::<PageActions>();
        let status = actions.engine.status;
        let is_busy = Memo::new(move |_| status.with(EngineStatus::is_busy));
        PairRunner { actions, id: StoredValue::new(id), is_busy }
    }

    fn resume(self) {
        self.extend_by(0);
    }

    fn add_typed_pairs(self, text: &str) {
        match parse_decimal(text).and_then(to_pair_count) {
            Some(pairs @ 1..) => self.extend_by(pairs),
            _ => self.actions.notices.show_error("Pairs to add: give a whole number, 1 or more."),
        }
    }

    fn extend_by(self, extra_pairs: u32) {
        let actions = self.actions;
        let id = self.id.get_value();
        leptos::task::spawn_local(async move {
            let options = RunOptions::with_key(actions.api_key_for_experiment(&id).await);
            let started = actions.extend_experiment(&id, extra_pairs, options).await;
            actions.notices.ok_or_show_error(started);
        });
    }
}

/// The buttons "Resume" (for an interrupted experiment) and "Add pairs".
#[component]
fn AddPairsPanel(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let view = &opened.view;
    let PairsOffer { missing_pairs, is_extendable, suggested_pairs } = PairsOffer::find(view)?;
    let drafts = drafts_of(view);
    let key_field =
        (!view.is_simulated()).then(|| view! { <ApiKeyField drafts=Signal::stored(drafts) /> });
    let runner = PairRunner::new(view.id.clone());
    let has_pairs = view.pairs_used > 0;
    let resume = missing_pairs.map(|missing| render_resume_button(&runner, missing, has_pairs));
    let add_fields = is_extendable.then(|| render_add_fields(&runner, suggested_pairs));
    let summary = if missing_pairs.is_some() { "Resume" } else { "More pairs" };
    Some(view! {
        <Popover class="more-pairs" summary=summary.into_any()>
            <div class="row">{resume} {add_fields}</div>
            {key_field}
            <p class="hint">
                {describe_period_order(is_extendable)}
                <StatisticalMethodLink method=POWER />
            </p>
        </Popover>
    })
}

/// The plans whose origins an API key is entered for.
fn drafts_of(view: &ExperimentView) -> Vec<PlanDraft> {
    let runs = view.variants.iter().filter_map(|variant| variant.run.as_ref());
    let plans = runs.map(|run| &run.file.plan).chain([&view.plan]);
    plans.flat_map(validate_plan).map(|plan| PlanDraft::from_plan(&plan)).collect()
}

fn render_resume_button(
    &runner: &PairRunner,
    missing_pairs: u32,
    is_primary: bool,
) -> impl IntoView + use<> {
    let class = if is_primary { "button button-main" } else { "button" };
    let label = match missing_pairs {
        1 => "Resume: 1 pair is missing".to_string(),
        _ => format!("Resume: {missing_pairs} pairs are missing"),
    };
    view! {
        <button type="button" class=class disabled=move || runner.is_busy.get() on:click=move |_| runner.resume()>
            <Icon name=IconName::Play />
            {label}
        </button>
    }
}

fn render_add_fields(&runner: &PairRunner, suggested_pairs: u64) -> impl IntoView + use<> {
    let pairs = RwSignal::new(suggested_pairs.to_string());
    let add = move |_| runner.add_typed_pairs(&pairs.get_untracked());
    view! {
        <div class="field">
            <label for="pairs-to-add">"Pairs to add"</label>
            <input
                id="pairs-to-add"
                inputmode="numeric"
                prop:value=move || pairs.get()
                on:input:target=move |event| pairs.set(event.target().value())
            />
        </div>
        <button type="button" class="button" disabled=move || runner.is_busy.get() on:click=add>
            <Icon name=IconName::Add />
            "Add pairs"
        </button>
    }
}

fn describe_period_order(is_extendable: bool) -> &'static str {
    if is_extendable {
        "The order of periods was random, so pairs can be added after you have seen \
         the result. From then on the verdicts use e-values, and p-values are not \
         valid."
    } else {
        "This experiment uses a balanced order, so pairs added after seeing the result \
         can't be evaluated. A new experiment can be set up so that it may be extended."
    }
}

/// Maximum number of pairs that are proposed at once.
const MAX_SUGGESTED_PAIRS: u64 = 40;
/// Proposed if the result does not tell how many pairs are needed.
const DEFAULT_EXTRA_PAIRS: u64 = 10;

/// Decides which further pairs the page offers for a finished experiment.
#[derive(Clone, Copy)]
struct PairsOffer {
    /// The planned pairs that an interrupted experiment has not run; `None` if it can't be resumed.
    missing_pairs: Option<u32>,
    /// Whether pairs may be added beyond the planned ones.
    is_extendable: bool,
    /// How many to add.
    suggested_pairs: u64,
}

impl PairsOffer {
    /// An inconclusive result always gets an offer, so that the page can say why it has no pairs to
    /// add.
    fn find(view: &ExperimentView) -> Option<PairsOffer> {
        let primaries = || view.judged.primaries().map(|metric| &metric.tests);
        let is_inconclusive =
            primaries().any(|metric| metric.verdict == ReportedVerdict::Inconclusive);
        let needed = primaries().filter_map(|metric| Some(metric.more_pairs?.expected));
        let suggested = needed.filter(|pairs| *pairs <= MAX_SUGGESTED_PAIRS).max();
        let missing_pairs = view.pairs.saturating_sub(view.pairs_used);
        let was_interrupted = view.ended.is_some() && missing_pairs > 0 && !view.periods.is_empty();
        (is_inconclusive || was_interrupted || view.extendable).then_some(PairsOffer {
            missing_pairs: was_interrupted.then_some(missing_pairs),
            is_extendable: view.extendable,
            suggested_pairs: suggested.unwrap_or(DEFAULT_EXTRA_PAIRS),
        })
    }
}

/// **Repeat to confirm**. Its button is in a menu, so its dialog has another place.
#[derive(Clone, Copy)]
pub struct RepeatDialog {
    /// It alternates between the settings of compared runs. `None` if they can't be repeated so.
    experiment: Option<Callback<(), Option<ExperimentFile>>>,
    is_open: RwSignal<bool>,
}

impl RepeatDialog {
    pub fn new(experiment: Option<Callback<(), Option<ExperimentFile>>>) -> RepeatDialog {
        RepeatDialog { experiment, is_open: RwSignal::new(false) }
    }

    pub fn is_offered(self) -> bool {
        self.experiment.is_some()
    }

    pub fn render_button(self) -> AnyView {
        let Some(experiment) = self.experiment else { return ().into_any() };
        let actions = expect_context::<PageActions>();
        let open = move |_| {
            let Some(file) = experiment.run(()) else { return };
            actions.set_up_experiment(&file);
            self.is_open.set(true);
            request_animation_frame(|| dialog::show_modal_dialog("repeat"));
        };
        view! { <button type="button" class="menu-item remedy" on:click=open>"Repeat to confirm"</button> }.into_any()
    }

    pub fn render_dialog(self) -> AnyView {
        let is_open = self.is_open;
        let dialog = NodeRef::<leptos::html::Dialog>::new();
        // Questions before the start appear outside of the dialog.
        let close = Callback::new(move |()| {
            dialog.get_untracked().iter().for_each(|dialog| dialog.close());
        });
        view! {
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
        .into_any()
    }
}

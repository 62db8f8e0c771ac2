//! The controls that run more pairs of a finished experiment.

use std::sync::Arc;

use fwit_analysis::experiment::view::ExperimentView;
use fwit_plan::plan::{PlanDraft, validate_plan};
use fwit_quantities::units::parse_decimal;
use fwit_view_model::statistical_methods::POWER;
use fwit_worker_protocol::OpenedExperiment;
use leptos::prelude::*;

use super::pairs_offer::PairsOffer;
use crate::page::actions::{PageActions, RunOptions, to_pair_count};
use crate::page::components::{Icon, IconName, Popover, StatisticalMethodLink};
use crate::page::plan_form::ApiKeyField;
use crate::page::state::EngineStatus;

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
pub fn AddPairsPanel(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let view = &opened.view;
    let PairsOffer { missing_pairs, is_extendable, suggested_pairs } = PairsOffer::find(view)?;
    let drafts = drafts_of(view);
    let key_field =
        (!view.is_simulated()).then(|| view! { <ApiKeyField drafts=Signal::stored(drafts) /> });
    let runner = PairRunner::new(view.id.clone());
    let has_pairs = view.pairs_used > 0;
    let resume = missing_pairs.map(|missing| render_resume_button(runner, missing, has_pairs));
    let add_fields = is_extendable.then(|| render_add_fields(runner, suggested_pairs));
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

fn render_resume_button(runner: PairRunner, missing_pairs: u32, is_primary: bool) -> impl IntoView {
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

fn render_add_fields(runner: PairRunner, suggested_pairs: u64) -> impl IntoView {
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

//! Controls for adding pairs to a finished experiment, with a suggestion of how many it needs.

use std::sync::Arc;

use fwit_analysis::experiment::view::ReportedVerdict;
use fwit_plan::plan::{PlanDraft, validate_plan};
use fwit_quantities::units::parse_decimal;
use fwit_view_model::statistical_methods::POWER;
use fwit_worker_protocol::OpenedExperiment;
use leptos::prelude::*;

use crate::page::actions::{PageActions, RunOptions};
use crate::page::components::{Icon, Popover, StatisticalMethodLink};
use crate::page::plan_form::ApiKeyField;
use crate::page::state::{EngineClient, EngineStatus, NoticeQueue};

/// Maximum number of pairs that are proposed at once.
const MAX_SUGGESTED_PAIRS: u64 = 40;
/// Proposed if the result does not tell how many pairs are needed.
const DEFAULT_EXTRA_PAIRS: u64 = 10;
/// Far more pairs than an experiment may have. Smaller numbers convert to `u32` exactly.
const PAIRS_LIMIT: f64 = 1e6;

/// The buttons "Resume" (for an interrupted experiment) and "Add pairs".
#[component]
pub fn AddPairsPanel(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let view = &opened.view;
    let engine = expect_context::<EngineClient>();
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let plans = view
        .variants
        .iter()
        .filter_map(|variant| Some(&variant.run.as_ref()?.file.plan))
        .chain([&view.plan]);
    let drafts =
        Vec::from_iter(plans.flat_map(validate_plan).map(|plan| PlanDraft::from_plan(&plan)));
    let key_field =
        (!view.is_simulated()).then(|| view! { <ApiKeyField drafts=Signal::stored(drafts) /> });
    let primary_metrics = || view.comparisons.iter().flat_map(|c| &c.primaries);
    let is_inconclusive = primary_metrics().any(|m| m.verdict == ReportedVerdict::Inconclusive);
    let needed =
        primary_metrics().filter_map(|m| m.more_pairs).filter(|n| *n <= MAX_SUGGESTED_PAIRS).max();
    let missing_pairs = view.pairs.saturating_sub(view.pairs_used);
    let was_interrupted = view.ended.is_some() && missing_pairs > 0 && !view.periods.is_empty();
    let pairs = RwSignal::new(needed.unwrap_or(DEFAULT_EXTRA_PAIRS).to_string());
    let busy = Memo::new(move |_| engine.status.with(EngineStatus::is_busy));
    let id = StoredValue::new(view.id.clone());
    let extend = move |extra_pairs: u32| {
        let id = id.get_value();
        leptos::task::spawn_local(async move {
            let key = actions.api_key_for_experiment(&id).await;
            let started =
                actions.extend_experiment(&id, extra_pairs, RunOptions::with_key(key)).await;
            notices.ok_or_show_error(started);
        });
    };
    let add = move |_| match parse_decimal(&pairs.get_untracked()) {
        Some(n) if n >= 1.0 && n.fract() == 0.0 && n < PAIRS_LIMIT => extend(n as u32),
        _ => notices.show_error("Pairs to add: give a whole number, 1 or more.".to_string()),
    };
    let is_extendable = view.extendable;
    let has_no_pairs = view.pairs_used == 0;
    if !is_inconclusive && !was_interrupted && !is_extendable {
        return None;
    }
    let resume_button = move || {
        view! {
            <button
                type="button"
                class=if has_no_pairs { "button" } else { "button button-main" }
                disabled=move || busy.get()
                on:click=move |_| extend(0)
            >
                <Icon name="play" />
                {match missing_pairs {
                    1 => "Resume: 1 pair is missing".to_string(),
                    _ => format!("Resume: {missing_pairs} pairs are missing"),
                }}
            </button>
        }
    };
    let add_fields = move || {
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
            <button
                type="button"
                class="button"
                disabled=move || busy.get()
                on:click=add
            >
                <Icon name="add" />
                "Add pairs"
            </button>
        }
    };
    Some(view! {
        <Popover class="more-pairs" summary=if was_interrupted { "Resume" } else { "More pairs" }.into_any()>
            <div class="row">
                {was_interrupted.then(resume_button)}
                {is_extendable.then(add_fields)}
            </div>
            {key_field}
            <p class="hint">
                {describe_period_order(is_extendable)}
                <StatisticalMethodLink method=POWER />
            </p>
        </Popover>
    })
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

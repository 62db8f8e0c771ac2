//! The non-numeric design settings of an experiment: whether it can be extended, and when it stops.
//! Also estimates the pairs it needs from an earlier experiment on the same cluster.

use leptos::prelude::*;

use crate::page::components::StatisticalMethodLink;
use crate::page::plan_form::ToggleField;
use crate::page::resource::run_to_completion_resource;
use crate::page::state::{ExperimentFormState, RunLibrary};
use fwit_analysis::experiment::{Experiment, PRIMARY_METRIC_NAMES, PriorExperiment};
use fwit_view_model::experiment as experiment_text;
use fwit_view_model::library::LibraryCardKind;
use fwit_view_model::statistical_methods::{E_VALUES, POWER};

/// Number of recent experiments that are searched for one on this cluster.
const MAX_EXPERIMENTS_SEARCHED: usize = 5;

/// Whether the experiment can be extended, and whether it stops when a metric is decided.
#[component]
pub fn ExtendAndEarlyStopSettings(form: ExperimentFormState) -> impl IntoView {
    let extendable =
        Memo::new(move |_| form.draft.with(|d| d.as_ref().is_some_and(|d| d.extendable)));
    let stop = Memo::new(move |_| form.draft_text(|d| d.stop_when_decided.clone()));
    let set = move |on: bool| {
        form.edit_draft(|d| {
            d.extendable = on;
            if !on {
                d.stop_when_decided.clear();
            }
        });
    };
    let metrics = move || {
        PRIMARY_METRIC_NAMES.map(|name| {
            view! {
                <option value=name selected=move || stop.get() == name>
                    {name}
                </option>
            }
        })
    };
    view! {
        <ToggleField id="x-extendable" label="Pairs may be added later" on=extendable set=set>
            "The order is then random, and you may look, stop and add pairs at any time "
            <StatisticalMethodLink method=E_VALUES />
            ". Balanced orders find a little more with few pairs, and can't be extended."
        </ToggleField>
        <Show when=move || extendable.get()>
            <div class="field">
                <label for="x-stop">"Stop when decided"</label>
                <select
                    id="x-stop"
                    on:change:target=move |event| {
                        let metric = event.target().value();
                        form.edit_draft(|d| d.stop_when_decided = metric);
                    }
                >
                    <option value="" selected=move || stop.get().is_empty()>
                        "no: all pairs"
                    </option>
                    {metrics()}
                </select>
                <p class="hint">"The number of pairs above is then the maximum."</p>
            </div>
        </Show>
    }
}

/// The number of pairs that the experiment needs, based on the latest one on this cluster with
/// periods of the same length.
#[component]
pub fn RequiredPairsHint(form: ExperimentFormState) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let earlier = run_to_completion_resource(move || async move {
        library.ensure_cards_loaded().await;
        let cards = library.cards.get_untracked().unwrap_or_default();
        let mut ids: Vec<_> = cards
            .into_iter()
            .filter(|card| card.kind == LibraryCardKind::Experiment)
            .map(|card| (card.started_at, card.id))
            .collect();
        ids.sort_by(|a, b| b.cmp(a));
        let mut newest = Vec::new();
        for (_, id) in ids.into_iter().take(MAX_EXPERIMENTS_SEARCHED) {
            if let Ok(opened) = library.open_experiment(&id).await {
                newest.extend(PriorExperiment::from_view(&opened.view));
            }
        }
        newest
    });
    let forecast = move |experiment: &Experiment| {
        earlier.with(|newest| {
            newest.iter().flatten().find_map(|earlier| {
                let lines: Vec<String> = earlier
                    .estimate_required_pairs(experiment)
                    .iter()
                    .map(experiment_text::describe_required_pairs)
                    .collect();
                (!lines.is_empty()).then(|| (earlier.name.clone(), lines))
            })
        })
    };
    let found = Memo::new(move |_| {
        form.experiment.with(|experiment| forecast(experiment.as_ref()?.as_ref().ok()?))
    });
    move || {
        found.get().map(|(name, lines)| {
            view! {
                <p class="hint">
                    {format!("Going by “{name}”, four of five experiments detect: ")}
                    {lines.join("; ")} ". " <StatisticalMethodLink method=POWER />
                </p>
            }
        })
    }
}

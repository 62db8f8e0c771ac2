//! The comparison of opened runs: findings, plans, numbers, charts, and export.

use leptos::prelude::*;

use super::stretch::SameStretch;
use crate::page::blocks::{Interaction, computed};
use crate::page::intervals::State;
use crate::page::intervals::{Intervals, Runs};
use crate::page::parts::MeasureSwitch;
use crate::page::sections::{DocumentView, SaveButtons};
use crate::page::state::CurrentRoute;
use fwit_present::compared_runs::Look;
use fwit_present::document::Control;
use fwit_present::document::comparison::{Compared, document};
use fwit_present::route::{Route, TrendOf};
use fwit_present::selection::of_part;
use fwit_present::table::Column;
use fwit_present::view_state::Tab;
use fwit_report::run::compare::compare;
use fwit_report::run::intervals::apply;
use fwit_report::run::view::{Measure, RunView, measures};

/// The comparison of these runs. The first one is the baseline.
#[component]
pub(super) fn Body(
    runs: Runs,
    looks: Memo<Vec<Look>>,
    measure: RwSignal<Measure>,
) -> impl IntoView {
    // Runs with times from different clocks have only one kind of latency in common.
    let common = compare(&views(&runs), &[], Measure::Cluster).measure;
    if common != Measure::Cluster {
        measure.set(common);
    }
    // Runs of other tools have only one kind of latency.
    let all_by_fwit = runs.iter().all(|run| run.view.source.is_none());
    let labels = Memo::new(move |_| {
        looks.with(|looks| looks.iter().map(|look| look.name.clone()).collect::<Vec<_>>())
    });
    let compared = SameStretch::new(runs.clone());
    let plain = Memo::new(move |_| {
        let (runs, seconds) = (compared.runs.get(), compared.seconds.get_untracked());
        let mut comparison = labels.with(|labels| compare(&views(&runs), labels, measure.get()));
        if seconds.is_some() {
            // Files don't have this metric per second.
            comparison.metrics.retain(|metric| metric.name != Column::Redirected.name());
        }
        comparison
    });
    let own_control = plain.with_untracked(|c| c.control.is_some());
    let is_part = Signal::derive(move || compared.seconds.get().is_some());
    let intervals = Intervals::new(compared.runs, is_part, own_control, measure);
    let comparison = Memo::new(move |_| {
        let mut comparison = plain.get();
        let control = intervals.control(comparison.control.clone());
        match intervals.known.get() {
            Some(intervals) => apply(&mut comparison, &intervals, control),
            None => comparison.control = control,
        }
        comparison
    });
    let measures = measures(&runs.iter().map(|run| &run.view.total).collect::<Vec<_>>());
    let ids = runs.iter().map(|run| run.view.id.clone()).collect();
    let trend = Route::Trend(TrendOf { ids, ..TrendOf::default() }).to_string();
    let (own_names, route) = (runs.clone(), expect_context::<CurrentRoute>());
    let document = computed(move || {
        let mut document = document(Compared {
            comparison: &comparison.read(),
            runs: &views(&compared.runs.read()),
            whole_runs: &views(&runs),
            looks: &looks.read(),
            intervals: intervals.known.read().as_deref(),
        });
        document.facts.extend(compared.seconds.get().map(of_part));
        let pairs = untrack(|| route.compared_runs()).pairs.into_iter();
        document.facts.extend(pairs.map(|(other, first)| format!("“{other}” counts as “{first}”")));
        document
    });
    let control = move |control| match control {
        Control::Measure if common == Measure::Cluster && all_by_fwit => {
            view! { <MeasureSwitch measure measures=measures.clone() /> }.into_any()
        }
        Control::Selection => view! { <Progress compared intervals /> }.into_any(),
        Control::PairOperations => super::pairs::menus(&own_names),
        _ => ().into_any(),
    };
    let (control, cursor) = (Some(Callback::new(control)), Some(RwSignal::new(None)));
    let with = Interaction { control, cursor, stretch: Some(compared.stretch), on_client: None };
    view! {
        <div class="row acts compare-out">
            <SaveButtons document name="comparison" />
            <a class="button" href=trend>"Trend"</a>
        </div>
        <DocumentView document tab=RwSignal::new(Tab::default()) with />
    }
}

/// The compared part of the runs, and the state of the intervals.
#[component]
fn Progress(compared: SameStretch, intervals: Intervals) -> impl IntoView {
    let wrong = |text: String| view! { <p class="wrong" role="alert">{text}</p> }.into_any();
    let busy = |done: f64| {
        let text = format!("Computing intervals: {:.0} %", 100.0 * done);
        view! { <p class="hint busy-line">{text}</p> }.into_any()
    };
    view! {
        <Show when=move || compared.stretch.get().is_some()>
            <p class="row">
                <span>{move || compared.seconds.get().map(of_part)}</span>
                <button type="button" class="button" on:click=move |_| compared.stretch.set(None)>
                    "Compare the whole runs"
                </button>
            </p>
        </Show>
        {move || compared.wrong.get().map(wrong)}
        {move || match intervals.state.get() {
            State::Waiting => busy(0.0),
            State::Working(done) => busy(done),
            State::Failed(error) => wrong(format!("There are no intervals. {error}")),
            State::Done => ().into_any(),
        }}
    }
}

fn views(runs: &Runs) -> Vec<&RunView> {
    runs.iter().map(|run| &run.view).collect()
}

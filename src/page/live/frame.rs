//! Shows the results so far in the frame of a result.

use fwit_analysis::run::view::LiveSnapshot;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::Block;
use fwit_view_model::document::live::{LiveInput, live_document};
use fwit_view_model::page::filter_options::{FilterOptions, MAIN_PERCENTILES};
use fwit_view_model::page::view_state::ResultTab;
use leptos::prelude::*;

use crate::page::actions::PageActions;
use crate::page::blocks::DocumentInteraction;
use crate::page::components::{Icon, IconName};
use crate::page::filter_bar::FilterBar;
use crate::page::frame::{FrameParts, render_frame};
use crate::page::live_controls::LiveControls;
use crate::page::manual_steps::ManualSteps;
use crate::page::state::{EngineClient, ResultFilters};

/// `findings` are those of a sweep or an experiment so far.
pub fn render_live_frame(
    engine: EngineClient,
    style: Signal<RunStyle>,
    findings: Memo<Vec<Block>>,
    progress: AnyView,
) -> AnyView {
    let plan = engine.plan.get_untracked();
    let is_alone = expect_context::<PageActions>().sweep.read_untracked().is_none()
        && engine.experiment.read_untracked().is_none();
    let is_cluster = plan.as_ref().is_some_and(|plan| plan.cluster.nodes.len() > 1);
    let view_state = ResultFilters::unset();
    view_state.tab.set(if is_alone && is_cluster { ResultTab::Nodes } else { ResultTab::Summary });
    let last_two = Memo::new(move |before: Option<&[LiveSnapshot; 2]>| {
        [before.map(|[_, last]| last.clone()).unwrap_or_default(), engine.live.get()]
    });
    let source = Callback::new(move |tabs| {
        let [previous, live] = &*last_two.read();
        let total_s =
            engine.plan.read().as_ref().map_or(0.0, |plan| plan.load.total_duration().as_secs());
        let seconds = engine.history.read();
        let style = style.get();
        let findings = findings.read();
        live_document(
            LiveInput {
                live,
                previous,
                seconds: &seconds,
                total_s,
                style: &style,
                findings: &findings,
            },
            tabs,
        )
    });
    // The filters wait for the result, in the place that they will have there.
    let options = FilterOptions {
        operations: vec!["…".into()],
        percentiles: MAIN_PERCENTILES.into(),
        ..FilterOptions::default()
    };
    let filters = view! {
        <FilterBar filters=ResultFilters::unset() options is_disabled=true>""</FilterBar>
        {(is_alone && !engine.is_simulated()).then(|| view! { <LiveControls engine /> })}
    };
    let interaction =
        DocumentInteraction { cursor: Some(RwSignal::new(None)), ..DocumentInteraction::default() };
    let parts = FrameParts { keys: None, actions: progress, filters: filters.into_any() };
    view! {
        <UnresponsiveWorkerWarning engine />
        <ManualSteps engine />
        <article class="frame live">{render_frame(source, view_state, interaction, parts)}</article>
    }
    .into_any()
}

/// Warns when the worker has stopped responding, and offers to terminate it.
#[component]
fn UnresponsiveWorkerWarning(engine: EngineClient) -> impl IntoView {
    move || {
        engine.unresponsive_s.get().map(|s| {
            view! {
                <div class="note note-warn" role="alert">
                    <p>
                        {format!(
                            "The load generator has not responded for {s} s. What was saved \
                             until then is not lost.",
                        )}
                    </p>
                    <button type="button" class="button" on:click=move |_| engine.force_stop()>
                        <Icon name=IconName::Stop />
                        "End it now"
                    </button>
                </div>
            }
        })
    }
}

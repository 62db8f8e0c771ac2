//! The simulated example. Its sliders rerun the simulator, and the address holds their values.

mod simulator;

use std::sync::Arc;

use futures_util::future::{AbortHandle, Abortable};
use fwit_analysis::grouping::GroupingChoice;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunStyle};
use fwit_view_model::document::{Block, Document, MetricTile, html};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::simulated_example::{ExampleSettings, SLIDERS, Slider};
use fwit_worker_protocol::OpenedRun;
use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use self::simulator::Simulator;
use super::blocks::{DocumentInteraction, render_blocks};
use super::compare::group_runs;
use super::components::RadioSwitch;
use super::state::{CurrentRoute, LibraryItem, NoticeQueue, RunLibrary, navigate_to};
use super::whole_comparison::{compute_intervals, summary_document};
use crate::browser::run_id::new_run_id;

/// A slider that is dragged changes more often than this. Browsers also limit changes of the address.
const SETTLE_MS: u32 = 120;

#[derive(Clone)]
struct Simulated {
    settings: ExampleSettings,
    runs: Vec<Arc<OpenedRun>>,
    document: Document,
}

#[component]
pub fn SimulatedExampleView() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let in_address = Memo::new(move |_| match route.get() {
        Route::Simulation(settings) => Some(settings),
        _ => None,
    });
    let settings = RwSignal::new(in_address.get_untracked().unwrap_or_default());
    Effect::new(move |_| in_address.get().map(|linked| settings.set(linked)));
    let latest = simulate_latest(Memo::new(move |_| settings.get()));

    let is_outdated = move || match &*latest.read() {
        Some(Ok(done)) => done.settings != settings.get(),
        other => other.is_none(),
    };
    let read = move |part: fn(&Document) -> String| {
        move || latest.read().as_ref().and_then(|it| it.as_ref().ok()).map(|it| part(&it.document))
    };
    let headline = move || match &*latest.read() {
        None => "Simulating…".into(),
        Some(Err(problem)) => format!("The simulation failed. {problem}"),
        Some(Ok(done)) => done.document.headline.text.clone(),
    };
    let pictures = Arc::new(move || match &*latest.read() {
        Some(Ok(done)) => vec![Block::Charts(done.document.cluster_panels().to_vec())],
        _ => Vec::new(),
    });
    let tiles = read(|document| {
        let tiles = document.board.iter().flat_map(|column| &column.tiles);
        let alone =
            tiles.map(|tile| html::render_tiles(&[MetricTile { chart_note: "", ..tile.clone() }]));
        alone.map(|tile| format!("<div>{}</div>", tile.into_string())).collect()
    });
    view! {
        <article class="frame simulation" aria-busy=move || is_outdated().to_string()>
            <p class="keys">"Simulated example"</p>
            <p class="context">"A model of 3 nodes runs in this page. Nothing is sent."</p>
            <div class="acts">
                {render_save_button(latest, Signal::derive(is_outdated))}
                <a class="button button-main" href="#/">"Test my cluster"</a>
            </div>
            <h1 class="answer is-long" aria-live="polite">{headline}</h1>
            <p class="outcome">{read(|document| document.headline.reason())}</p>
            {render_controls(settings)}
            <div class="cluster-card">{render_blocks(pictures, DocumentInteraction::default())}</div>
            <div class="board" inner_html=tiles></div>
        </article>
    }
}

/// Keeps the address and the result up to date. A change cancels the runs in progress.
fn simulate_latest(settings: Memo<ExampleSettings>) -> RwSignal<Option<Result<Simulated, String>>> {
    let (route, library) = (expect_context::<CurrentRoute>(), expect_context::<RunLibrary>());
    let latest = RwSignal::new(None);
    let idle = StoredValue::new_local(None::<Simulator>);
    Effect::new(move |_| {
        let settings = settings.get();
        let (handle, registration) = AbortHandle::new_pair();
        on_cleanup(move || handle.abort());
        let work = async move {
            TimeoutFuture::new(SETTLE_MS).await;
            route.replace_route(Route::Simulation(settings));
            let simulator =
                idle.try_update_value(Option::take).flatten().map_or_else(Simulator::start, Ok)?;
            let runs = run_plans(&simulator, settings).await?;
            idle.try_set_value(Some(simulator));
            let document = compare(library, &runs).await?;
            Ok(Simulated { settings, runs, document })
        };
        leptos::task::spawn_local(async move {
            if let Ok(outcome) = Abortable::new(work, registration).await {
                latest.try_set(Some(outcome));
            }
        });
    });
    latest
}

async fn run_plans(
    simulator: &Simulator,
    settings: ExampleSettings,
) -> Result<Vec<Arc<OpenedRun>>, String> {
    let test_id = new_run_id();
    let mut runs = Vec::new();
    for plan in settings.plans().ok_or("The example has no plan.")? {
        runs.push(simulator.run(&plan, &test_id).await?);
    }
    Ok(runs)
}

async fn compare(library: RunLibrary, runs: &[Arc<OpenedRun>]) -> Result<Document, String> {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let grouping = group_runs(runs, &GroupingChoice::default());
    let names = grouping.run_names(&views);
    let (intervals, _) = compute_intervals(library, runs).await?;
    let styles = RunStyle::for_names(&names);
    Ok(summary_document(Some(&intervals), &views, &styles, &grouping))
}

fn render_save_button(
    latest: RwSignal<Option<Result<Simulated, String>>>,
    is_outdated: Signal<bool>,
) -> impl IntoView {
    let (library, notices) = (expect_context::<RunLibrary>(), expect_context::<NoticeQueue>());
    let save = move |_| {
        let Some(Ok(Simulated { runs, .. })) = latest.get_untracked() else { return };
        leptos::task::spawn_local(async move {
            for run in &runs {
                super::state::own_runs::add(&run.view.file);
                let saved = library.save_item(LibraryItem::Run(run.clone())).await;
                if notices.ok_or_show_error(saved).is_none() {
                    return;
                }
            }
            let ids = Vec::from_iter(runs.iter().map(|run| run.view.file.id.clone()));
            navigate_to(&Route::Compare(ComparedRuns::from(ids)));
        });
    };
    view! { <button type="button" class="button" disabled=is_outdated on:click=save>"Save and open"</button> }
}

fn render_controls(settings: RwSignal<ExampleSettings>) -> impl IntoView {
    let slider = move |(index, Slider { parameter, label, unit, min, max, .. }): (
        usize,
        Slider,
    )| {
        let id = format!("example-{parameter}");
        let value = move || settings.get().values[index];
        let text = move || format!("{} {unit}", value()).trim_end().to_owned();
        let set = move |text: String| {
            settings.write().values[index] = text.parse().unwrap_or(min).clamp(min, max);
        };
        view! {
            <div>
                <p><label for=id.clone()>{label}</label><b aria-hidden="true">{text}</b></p>
                <input type="range" id=id min=min max=max prop:value=value aria-valuetext=text on:input:target=move |event| set(event.target().value()) />
            </div>
        }
    };
    view! {
        <div class="sliders">
            {SLIDERS.into_iter().enumerate().map(slider).collect_view()}
            <div>
                <p aria-hidden="true">"Reads at a follower"</p>
                <RadioSwitch
                    name="follower-reads"
                    legend="Reads at a follower"
                    labels=vec!["Served there".into(), "Forwarded to the leader".into()]
                    chosen=Signal::derive(move || Some(usize::from(settings.get().forwards_reads)))
                    on_choice=move |index: usize| settings.write().forwards_reads = index == 1
                />
            </div>
        </div>
    }
}

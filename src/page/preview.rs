//! Previews the first screen of a linked result or comparison while the rest of the WebAssembly
//! module is still loading.
//!
//! Everything it calls becomes part of the first download. So it uses no context, worker or store,
//! and shows only the charts of a comparison or a filtered run. It reserves the space of the rest,
//! so that the charts stay in place when the full page replaces it.

use std::sync::Arc;

use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::summary::build_first_screen_view;
use fwit_analysis::run::time_buckets::{CommonTimeAxis, bucket_width_s, build_time_buckets};
use fwit_analysis::run::view::{RunFile, RunView};
use fwit_view_model::comparison::compared_runs::{ComparedRuns, MAX_COMPARED_RUNS, RunSource};
use fwit_view_model::document::comparison::time_charts_block;
use fwit_view_model::document::run::first_screen_document;
use fwit_view_model::document::{Block, PageControl, RunFilters};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;
use leptos::prelude::*;

use super::blocks::{DocumentInteraction, render_blocks};
use super::sections::metadata_line;
use crate::browser::document;

struct Preview {
    class: &'static str,
    title: String,
    byline: String,
    blocks: Vec<Block>,
}

/// Shows the runs that are encoded in the URL until the returned value is dropped. Errors are left
/// to the full page.
pub fn mount_link_preview() -> Option<impl Sized> {
    let hash = document::location_hash();
    let state = ResultViewState::from_fragment(&hash);
    let Preview { class, title, byline, blocks } = match Route::parse(&hash) {
        Route::Linked(link) => run_preview(&link, &state)?,
        Route::Compare(runs) => comparison_preview(&runs, &state)?,
        _ => return None,
    };
    let main = document::clear_element("#start main")?;
    Some(leptos::mount::mount_to(main, move || {
        let control = |control| {
            let placeholder = || view! { <div class="filter-bar hint">"Loading…"</div> };
            (control == PageControl::Filter).then(placeholder).into_any()
        };
        let range = state.selection.seconds.map(|(from, to)| [from, to].map(f64::from));
        let interaction = DocumentInteraction {
            control: Some(Callback::new(control)),
            time_range: Some(RwSignal::new(range)),
            ..DocumentInteraction::default()
        };
        view! {
            <article class=class>
                <header class="view-head">
                    <div class="view-head-row"><div class="name-line"><h1>{title}</h1></div></div>
                    <div class="row byline"><p class="hint">{byline}</p></div>
                </header>
                <div class="dashboard first-screen">
                    {render_blocks(Arc::new(move || blocks.clone()), interaction)}
                </div>
            </article>
        }
    }))
}

/// The views of whole runs, with the time buckets of the selection.
fn views_with_selected_buckets(files: &[RunFile], state: &ResultViewState) -> Vec<RunView> {
    let axis = CommonTimeAxis::new(files.iter());
    let selection = |file| state.selection.shifted_by(axis.origin_s(file));
    let widths = files.iter().map(|file| bucket_width_s(file, selection(file).seconds));
    let width_s = widths.max().unwrap_or(1);
    let mut views: Vec<RunView> = files.iter().map(build_first_screen_view).collect();
    for (view, file) in views.iter_mut().zip(files) {
        if !state.selection.is_whole_run() || view.buckets.width_s != width_s {
            view.buckets = build_time_buckets(file, &selection(file), width_s);
        }
    }
    views
}

fn run_preview(link: &str, state: &ResultViewState) -> Option<Preview> {
    let view = views_with_selected_buckets(&[decode_run_link(link).ok()?], state).pop()?;
    let is_filtered = !state.selection.is_whole_run();
    if is_filtered && view.seconds.is_empty() {
        return None;
    }
    let (measure, percentile) = (Some(state.measure), Some(state.percentile));
    let document =
        first_screen_document(&view, RunFilters { measure, percentile, ..RunFilters::default() });
    let (byline, mut blocks) = (metadata_line(&document), document.lead);
    blocks.retain(|block| !(is_filtered && matches!(block, Block::Tiles(_))));
    Some(Preview { class: "result preview", title: document.title, byline, blocks })
}

/// Expects the runs' names in the URL, where Share puts them.
fn comparison_preview(compared: &ComparedRuns, state: &ResultViewState) -> Option<Preview> {
    let needs_pairs = !compared.pairs.is_empty() && state.selection.filters_operations();
    if needs_pairs || !compared.grouping.by.is_empty() || compared.runs().len() > MAX_COMPARED_RUNS
    {
        return None;
    }
    let decode = |source: &RunSource| match source {
        RunSource::Embedded(link) => decode_run_link(link).ok(),
        _ => None,
    };
    let files: Vec<_> =
        compared.runs().iter().map(|run| decode(&run.source)).collect::<Option<_>>()?;
    let views = views_with_selected_buckets(&files, state);
    let runs = Vec::from_iter(&views);
    let charts =
        time_charts_block(&runs, &runs, &compared.styles(), state.measure, state.percentile);
    let blocks = vec![Block::Control(PageControl::Filter), charts];
    Some(Preview {
        class: "preview preview-comparison",
        title: "Comparison".into(),
        byline: String::new(),
        blocks,
    })
}

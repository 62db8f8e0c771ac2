//! Previews the first screen of a linked result or comparison while the rest of the WebAssembly
//! module is still loading.
//!
//! Everything it calls becomes part of the first download. So it uses no Leptos, worker or store,
//! and shows only the charts of a pair or a filtered run. It reserves the space of the rest,
//! so that the charts stay in place when the full page replaces it.

use fwit_analysis::run::fault_phases::list_fault_phases;
use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::select::SelectionView;
use fwit_analysis::run::summary::build_first_screen_view;
use fwit_analysis::run::time_buckets::{BucketGrid, CommonTimeAxis, build_time_buckets};
use fwit_analysis::run::view::{RunFile, RunView};
use fwit_chart::viewport::Viewport;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource};
use fwit_view_model::document::comparison::preview_board;
use fwit_view_model::document::run::first_screen_document;
use fwit_view_model::document::{ChartSync, Document, Headline, MetricTile, RunFilters, html};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;

use crate::browser::static_chart::{paint_chart_once, set_height};
use crate::browser::{document, location};

const LOADING_HEADLINE: &str = "Loading…";

/// Shows the runs that are encoded in the URL, until the full page replaces them. Errors are left
/// to the full page.
pub fn show_link_preview() -> Option<()> {
    let hash = location::location_hash();
    let state = ResultViewState::from_fragment(&hash);
    let preview = match Route::parse(&hash) {
        // The code of an enlarged chart is in the second download.
        _ if state.enlarged.is_some() => return None,
        Route::Linked(link) => run_preview(&link, &state)?,
        Route::Compare(runs) => comparison_preview(&runs, &state)?,
        _ => return None,
    };
    let main = document::clear_element("#start main")?;
    main.set_inner_html(&html::render_preview(&preview).into_string());
    let time_range = state.selection.seconds.map(|(from, to)| [from, to].map(f64::from));
    for (index, column) in preview.board.iter().enumerate() {
        let Some(panel) = &column.chart else { continue };
        let selector = format!(".board > :nth-child({}) :is(.chart-plot, .no-chart)", index + 1);
        let host = set_height(&main, &selector, &panel.css_height())?;
        if let Ok(Some(chart)) = &panel.chart {
            let x_range = time_range.filter(|_| panel.link == ChartSync::Time);
            paint_chart_once(&host, chart, &Viewport { x_range, ..Viewport::default() })?;
        }
    }
    Some(())
}

/// The views of whole runs, with the time buckets of the selection.
fn views_with_selected_buckets(files: &[RunFile], state: &ResultViewState) -> Vec<RunView> {
    let axis = CommonTimeAxis::new(files.iter());
    let selection = |file| state.selection.shifted_by(axis.origin_s(file));
    let common_grid = BucketGrid::for_comparison(files.iter(), &axis, &state.selection);
    let mut views: Vec<RunView> =
        files.iter().map(|file| build_first_screen_view(file, state.measure)).collect();
    for (view, file) in views.iter_mut().zip(files) {
        let grid = common_grid.shifted_by(axis.origin_s(file));
        if !state.selection.is_whole_run() || view.buckets.grid != grid {
            view.buckets = build_time_buckets(file, &selection(file), grid);
            view.faults = list_fault_phases(file, &selection(file));
        }
    }
    views
}

fn run_preview(link: &str, state: &ResultViewState) -> Option<Document> {
    let view = views_with_selected_buckets(&[decode_run_link(link).ok()?], state).pop()?;
    let is_filtered = !state.selection.is_whole_run();
    if is_filtered && view.seconds.is_empty() {
        return None;
    }
    let measure = Some(state.measure);
    let percentile = Some(state.percentile);
    let part = is_filtered
        .then(|| SelectionView { selection: state.selection.clone(), run: view.clone() });
    let mut document = first_screen_document(
        &view,
        RunFilters {
            measure,
            percentile,
            selection: part.as_ref(),
            fault: state.fault,
            ..RunFilters::default()
        },
    );
    if is_filtered {
        // Only the charts follow the filter.
        document.headline = Headline::new(LOADING_HEADLINE);
        for tile in document.board.iter_mut().flat_map(|column| &mut column.tiles) {
            *tile = MetricTile::new(&tile.name, &tile.qualifier, "–".into(), "");
        }
    }
    Some(document.shortened_for_page())
}

/// Expects the runs' names in the URL, where Share puts them.
fn comparison_preview(compared: &ComparedRuns, state: &ResultViewState) -> Option<Document> {
    let needs_pairs = !compared.pairs.is_empty() && state.selection.filters_operations();
    if needs_pairs || !compared.grouping.by.is_empty() || compared.runs().len() != 2 {
        return None;
    }
    let decode = |source: &RunSource| match source {
        RunSource::Embedded(link) => decode_run_link(link).ok(),
        _ => None,
    };
    let files: Vec<_> =
        compared.runs().iter().map(|run| decode(&run.source)).collect::<Option<_>>()?;
    let views = views_with_selected_buckets(&files, state);
    if views.iter().any(|view| view.seconds.is_empty() || view.file.capacity.is_some()) {
        return None;
    }
    let keys = compared.styles();
    let board = preview_board(&Vec::from_iter(&views), &keys, state);
    Some(Document { keys, headline: Headline::new(LOADING_HEADLINE), board, ..Document::default() })
}

//! Builds the link to a result or a comparison. It names published runs, and embeds the others.

use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::run::link::{LinkOptions, MAX_COMPARISON_LINK_CHARS, MAX_LINK_CHARS};
use fwit_analysis::run::operation_aliases::applicable_aliases;
use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::Measure;
use fwit_run_file::relabel::set_opened_from_in_json;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource, RunStyle};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use crate::browser::location;
use crate::page::intervals::OpenedComparisonRuns;
use crate::page::state::{CurrentRoute, ResultFilters, RunLibrary, file_path, published_url};

/// Firefox opens no longer URL.
const MAX_SWEEP_LINK_CHARS: usize = 1_000_000;
/// Each repeat gets the room of a single run, up to a total that keeps the page responsive.
const MAX_REPEATS_LINK_CHARS: usize = 200_000;

/// What a link shows.
#[derive(Clone)]
pub struct RunLink {
    /// One run, or the compared runs.
    pub runs: OpenedComparisonRuns,
    pub filters: ResultFilters,
    /// The kind of latency that is shown.
    pub measure: Signal<Measure>,
    /// `None` for a single run.
    pub comparison: Option<LinkedComparison>,
}

/// How the page shows the compared runs.
#[derive(Clone, Copy)]
pub struct LinkedComparison {
    pub styles: Memo<Vec<RunStyle>>,
    pub grouping: Memo<Grouping>,
}

/// The runs' files, with the paths that decide their groups.
pub fn with_file_paths(runs: &OpenedComparisonRuns) -> Vec<String> {
    runs.iter().map(|run| with_file_path(run)).collect()
}

fn with_file_path(run: &OpenedRun) -> String {
    Some(file_path(&run.view.file))
        .filter(|path| !path.is_empty())
        .and_then(|path| set_opened_from_in_json(&run.json, &path))
        .unwrap_or_else(|| run.json.clone())
}

/// A view as it was when the user pressed Share.
pub(super) struct LinkRequest {
    runs: OpenedComparisonRuns,
    state: ResultViewState,
    /// `None` for a single run.
    compared: Option<ComparedRuns>,
    is_grouped: bool,
    /// Whether it is a sweep with several rows.
    has_rows: bool,
}

impl LinkRequest {
    /// Tracks the view's state.
    pub fn new(link: RunLink, route: CurrentRoute) -> LinkRequest {
        let RunLink { runs, filters, measure, comparison } = link;
        let state = ResultViewState { measure: measure.get(), ..filters.view_state() };
        let Some(LinkedComparison { styles, grouping }) = comparison else {
            return LinkRequest { runs, state, compared: None, is_grouped: false, has_rows: false };
        };
        let grouping = grouping.get();
        LinkRequest {
            runs,
            state,
            is_grouped: !grouping.is_by_single_run,
            has_rows: grouping.rows.len() > 1,
            compared: Some(with_explicit_choices(route.compared_runs(), styles, grouping)),
        }
    }

    /// Sets `is_summary` to whether a comparison's link leaves out the details per second.
    pub async fn build_url(
        self,
        library: RunLibrary,
        is_summary: RwSignal<bool>,
    ) -> Result<String, String> {
        let route = match (&self.compared, self.runs.first()) {
            (None, Some(run)) => shareable_run(library, run, &self.state).await?,
            _ => self.comparison_route(library, is_summary).await?,
        };
        Ok(location::url_without_hash() + &self.state.apply_to_fragment(&route.to_string()))
    }

    /// A sweep is always summarized, and other groups only if they don't fit otherwise.
    async fn comparison_route(
        &self,
        library: RunLibrary,
        is_summary: RwSignal<bool>,
    ) -> Result<Route, String> {
        let encode = async |summarizes: bool| {
            is_summary.try_set(summarizes);
            let compared = self.compared.clone().unwrap_or_default();
            shareable_comparison(library, compared, self, summarizes).await
        };
        match encode(self.has_rows).await {
            Err(_) if self.is_grouped && !self.has_rows => encode(true).await,
            result => result,
        }
    }
}

/// Writes the styles or the dimensions that the page has chosen into the address.
fn with_explicit_choices(
    mut compared: ComparedRuns,
    styles: Memo<Vec<RunStyle>>,
    grouping: Grouping,
) -> ComparedRuns {
    let Grouping { by, across, list, apart, is_by_single_run, .. } = grouping;
    // A chosen dimension would include all runs in groups.
    if list.is_some() || !apart.is_empty() {
        return compared;
    }
    if is_by_single_run {
        return compared.with_styles(styles.get());
    }
    compared.grouping =
        GroupingChoice { by, across: across.unwrap_or(NO_DIMENSION.into()), ..compared.grouping };
    compared
}

/// In the seconds of the run that has this origin on the time axis.
fn chart_range_s(state: &ResultViewState, origin_s: u32) -> Option<(u32, u32)> {
    let (from, to) = state.enlarged?.range?;
    Some((from.saturating_add(origin_s), to.saturating_add(origin_s)))
}

async fn shareable_run(
    library: RunLibrary,
    run: &OpenedRun,
    state: &ResultViewState,
) -> Result<Route, String> {
    if let Some(url) = published_url(&run.view.file) {
        return Ok(Route::Open { runs: vec![url], titles: Vec::new() });
    }
    let options = LinkOptions {
        selection: state.selection.clone(),
        measure: state.measure,
        chart_range_s: chart_range_s(state, 0),
        ..LinkOptions::default()
    };
    library.analysis_client().encode_link(run, options).await.map(Route::Linked)
}

/// Gives every run a source that works in another browser. Runs that must be embedded share the
/// available length equally.
async fn shareable_comparison(
    library: RunLibrary,
    compared: ComparedRuns,
    request: &LinkRequest,
    is_summary: bool,
) -> Result<Route, String> {
    let LinkRequest { runs, state, .. } = request;
    let axis = CommonTimeAxis::new(runs.iter().map(|run| &run.view.file));
    let mut sources = Vec::new();
    let mut chars_left = if is_summary {
        MAX_SWEEP_LINK_CHARS
    } else if request.is_grouped {
        (runs.len() * MAX_LINK_CHARS).clamp(MAX_COMPARISON_LINK_CHARS, MAX_REPEATS_LINK_CHARS)
    } else {
        MAX_COMPARISON_LINK_CHARS
    };
    for (entry, run) in compared.runs().iter().zip(runs.iter()) {
        sources.push(match &entry.source {
            RunSource::Library => {
                published_url(&run.view.file).map_or(RunSource::Library, RunSource::Published)
            }
            RunSource::Embedded(text) => {
                chars_left = chars_left.saturating_sub(text.len());
                entry.source.clone()
            }
            RunSource::Published(_) => entry.source.clone(),
        });
    }
    let pending =
        sources.iter_mut().zip(runs.iter()).filter(|(source, _)| **source == RunSource::Library);
    let mut pending: Vec<_> = pending.collect();
    while let Some((source, run)) = pending.pop() {
        let origin_s = axis.origin_s(&run.view.file);
        let mut selection = state.selection.shifted_by(origin_s);
        // The filter has the baseline's names of the operations.
        let aliases = applicable_aliases(&compared.pairs, &run.view.op_names());
        selection.ops.extend(
            aliases
                .into_iter()
                .filter(|(_, to)| state.selection.ops.iter().any(|op| op == to))
                .map(|(from, _)| from.to_string()),
        );
        let options = LinkOptions {
            max_chars: chars_left / (pending.len() + 1),
            selection,
            measure: state.measure,
            chart_range_s: chart_range_s(state, origin_s),
            is_for_comparison: true,
            is_summary,
        };
        let text = library
            .analysis_client()
            .encode_link(&OpenedRun::new(with_file_path(run), run.view.clone()), options)
            .await?;
        chars_left -= text.len();
        *source = RunSource::Embedded(text);
    }
    Ok(Route::Compare(compared.with_sources(sources)))
}

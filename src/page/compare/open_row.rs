//! Opens one row of a sweep's table as a result of its own.

use fwit_analysis::grouping::{GroupRow, Grouping};
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource, RunStyle};
use fwit_view_model::page::route::Route;
use wasm_bindgen::JsCast as _;

use crate::browser::{document, location};
use crate::page::state::with_current_filters;

/// Opens the runs of the table row in which an event happened.
pub(super) fn open_row(
    event: &web_sys::Event,
    compared: &ComparedRuns,
    grouping: &Grouping,
) -> Option<()> {
    let row = grouping.rows.get(row_index_of(event)?)?;
    let runs = runs_of_row(row, compared, grouping);
    let route = match runs.runs() {
        [only] => match &only.source {
            RunSource::Embedded(link) => Route::Linked(link.clone()),
            _ => Route::Result(only.id.clone()),
        },
        _ => Route::Compare(runs),
    };
    location::navigate_to_hash(&with_current_filters(&route));
    document::scroll_to_top();
    Some(())
}

fn row_index_of(event: &web_sys::Event) -> Option<usize> {
    let target = event.target()?.dyn_into::<web_sys::Element>().ok()?;
    let table_row = target.closest("tr").ok()??;
    let marker = table_row.query_selector("[data-row]").ok()??;
    marker.get_attribute("data-row")?.parse().ok()
}

/// With one run per group, the runs keep the styles of their groups. With repeats, the choice of
/// the groups is kept, if the row has runs of the baseline.
fn runs_of_row(row: &GroupRow, compared: &ComparedRuns, grouping: &Grouping) -> ComparedRuns {
    let indexes = Vec::from_iter(row.runs.iter().flatten().map(|run| grouping.selected[*run]));
    let mut runs = compared.with_only(&indexes);
    let groups = RunStyle::for_names(&grouping.names).into_iter().zip(&row.runs);
    let styles =
        Vec::from_iter(groups.filter(|(_, group)| !group.is_empty()).map(|(style, _)| style));
    if styles.len() == runs.runs().len() {
        runs = runs.with_styles(styles);
    } else if row.runs.first().is_some_and(|baseline| !baseline.is_empty()) {
        runs.grouping.baseline.clone_from(&compared.grouping.baseline);
        runs.grouping.repeats.clone_from(&compared.grouping.repeats);
        runs.grouping.pattern.clone_from(&compared.grouping.pattern);
    }
    runs.grouping.row.clone_from(&row.label);
    runs
}

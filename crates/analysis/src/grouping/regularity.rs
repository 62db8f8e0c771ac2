//! Decides whether runs are regular enough for groups. Otherwise they are only listed.

use super::MAX_COMPARED_RUNS;
use super::dimensions::{Dimension, DimensionKind};
use super::layout::Grouping;
use crate::run::view::RunView;

/// A grid is nearly complete if this share of its cells has runs.
const MIN_FILLED_SHARE: f64 = 0.75;

/// Whether the files state different clients or rates.
pub(super) fn have_different_loads(grouping: &Grouping, runs: &[&RunView]) -> bool {
    let mut dimensions = grouping.dimensions.iter().flat_map(Dimension::members);
    let clients = Vec::from_iter(runs.iter().map(|run| run.file.concurrency.clients));
    let mut known = clients.iter().filter(|count| **count > 0);
    let has_other_clients = known.next().is_some_and(|first| known.any(|other| other != first));
    // If all files have their clients and that is no dimension, they are a measured peak.
    let are_clients_a_setting = has_other_clients && clients.contains(&0);
    let has_load_dimension = dimensions.any(|dimension| {
        dimension.kind == DimensionKind::Load && dimension.has_different_known_values()
    });
    has_load_dimension || are_clients_a_setting
}

/// Both lists have one entry per given run.
pub(super) fn is_regular(grouping: &Grouping, all_runs: &[&RunView], all_paths: &[String]) -> bool {
    let runs = grouping.select(all_runs);
    let paths = grouping.select(all_paths);
    let has_names = grouping.dimensions.iter().any(Dimension::is_label);
    // fwit's own sweeps may be incomplete, and its runs state all their differences.
    let are_own = runs.iter().all(|run| run.file.source.is_none());
    let are_many_named = runs.len() > MAX_COMPARED_RUNS && has_names;
    if are_own && !are_many_named {
        return runs.len() > 1 || all_runs.len() == 1;
    }

    let cells = Vec::from_iter(grouping.rows.iter().flat_map(|row| &row.runs));
    if runs.len() < 2 || cells.iter().any(|cell| are_unlikely_repeats(cell, &runs, &paths)) {
        return false;
    }
    if grouping.rows.len() > 1 {
        let filled = cells.iter().filter(|runs| !runs.is_empty()).count();
        return filled as f64 >= MIN_FILLED_SHARE * cells.len() as f64;
    }
    grouping.names.len() <= 2 || can_be_ranked(grouping, &runs)
}

/// Whether the groups of a single row have one load and one tool, and have names or form a series.
fn can_be_ranked(grouping: &Grouping, runs: &[&RunView]) -> bool {
    let stating_clients = runs.iter().filter(|run| run.file.concurrency.clients > 0).count();
    let may_have_other_loads =
        (1..runs.len()).contains(&stating_clients) || have_different_loads(grouping, runs);
    let has_other_tools = grouping.dimensions.iter().any(|dimension| dimension.is_called("tool"));
    let is_unnamed = grouping.dimensions.is_empty() && runs.len() > MAX_COMPARED_RUNS;
    let is_identifiable = !is_unnamed || grouping.may_be_series;
    !may_have_other_loads && !has_other_tools && is_identifiable
}

/// Outputs in one file whose rates differ widely probably differ in a setting that they don't print,
/// unless their headings number them.
fn are_unlikely_repeats(cell: &[usize], runs: &[&RunView], paths: &[String]) -> bool {
    const MAX_RATIO: f64 = 1.5;
    let is_far_above = |a: &usize, b: &usize| {
        runs[*a].file.source.is_some()
            && paths[*a] == paths[*b]
            && runs[*a].file.name == runs[*b].file.name
            && runs[*a].total.rate_per_s > MAX_RATIO * runs[*b].total.rate_per_s
    };
    cell.iter().any(|a| cell.iter().any(|b| is_far_above(a, b)))
}

//! Decides whether runs are regular enough for groups. Otherwise they are only listed.

use std::collections::BTreeMap;

use super::MAX_COMPARED_RUNS;
use super::dimensions::{Dimension, DimensionKind};
use super::layout::Grouping;
use super::paths::{RunPath, common_depth};
use crate::run::view::RunView;

/// A grid is nearly complete if this share of its cells has runs.
const MIN_FILLED_SHARE: f64 = 0.75;
/// At most this share of the runs may stand apart from a grid.
const MAX_SHARE_APART: f64 = 0.25;

/// Whether the files state different clients or rates.
pub(super) fn have_different_loads(grouping: &Grouping, runs: &[&RunView]) -> bool {
    let mut dimensions = grouping.dimensions.iter().flat_map(Dimension::members);
    let clients = Vec::from_iter(runs.iter().map(|run| run.file.concurrency.clients));
    let mut known = clients.iter().filter(|count| **count > 0);
    let has_other_clients = known.next().is_some_and(|first| known.any(|other| other != first));
    // If all files have their clients and that is no dimension, they are a measured peak.
    dimensions.any(|dimension| {
        dimension.kind == DimensionKind::Load && dimension.has_different_known_values()
    }) || has_other_clients && clients.contains(&0)
}

/// Both lists have one entry per given run.
pub(super) fn is_regular(grouping: &Grouping, all_runs: &[&RunView], all_paths: &[String]) -> bool {
    let runs = grouping.select(all_runs);
    let paths = grouping.select(all_paths);
    let has_names = grouping.dimensions.iter().any(Dimension::is_label);
    // fwit's own sweeps may be incomplete, and its runs state all their differences.
    if runs.iter().all(|run| run.file.source.is_none())
        && (runs.len() <= MAX_COMPARED_RUNS || !has_names)
    {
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
    !may_have_other_loads && !has_other_tools && (!is_unnamed || grouping.may_be_series)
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

fn if_few_are_missing(kept: Vec<usize>, total: usize) -> Option<Vec<usize>> {
    let missing = total - kept.len();
    (missing > 0 && missing as f64 <= MAX_SHARE_APART * total as f64).then_some(kept)
}

/// The runs at the usual depth of folders. `None` unless only a few are at another.
pub(super) fn runs_at_usual_depth(selected: &[usize], paths: &[String]) -> Option<Vec<usize>> {
    let mut by_depth = BTreeMap::<usize, Vec<usize>>::new();
    for run in selected {
        by_depth.entry(RunPath::new(&paths[*run]).folders.len()).or_default().push(*run);
    }
    if_few_are_missing(by_depth.into_values().max_by_key(Vec::len)?, selected.len())
}

/// The runs of the groups and rows that are at least half filled. `None` unless only a few of the
/// `total` runs are not among them.
pub(super) fn runs_in_filled_lines(grouping: &Grouping, total: usize) -> Option<Vec<usize>> {
    let rows = &grouping.rows;
    let is_filled_group = |group: &usize| {
        2 * rows.iter().filter(|row| !row.runs[*group].is_empty()).count() >= rows.len()
    };
    let groups = Vec::from_iter((0..grouping.names.len()).filter(is_filled_group));
    let mut kept = Vec::new();
    for row in rows {
        let cells = Vec::from_iter(
            groups.iter().map(|group| &row.runs[*group]).filter(|runs| !runs.is_empty()),
        );
        if cells.len() > 1 && 2 * cells.len() >= groups.len() {
            kept.extend(cells.into_iter().flatten().map(|run| grouping.selected[*run]));
        }
    }
    kept.sort_unstable();
    if_few_are_missing(kept, total)
}

/// Patterns that may describe most of the paths: by their folders, and by the words of their files.
pub(super) fn candidate_patterns(paths: &[String]) -> Vec<String> {
    const NAMES: [&str; 4] = ["{group}", "{row}", "{row2}", "{row3}"];
    let parts = Vec::from_iter(paths.iter().map(|path| RunPath::new(path)));
    let shared = common_depth(&parts);
    let shape = |path: &RunPath| {
        let separators = String::from_iter(path.file.chars().filter(|c| "-_".contains(*c)));
        (path.folders.len() - shared, separators)
    };
    let mut counts = BTreeMap::<_, usize>::new();
    parts.iter().for_each(|path| *counts.entry(shape(path)).or_default() += 1);
    let Some(((depth, separators), _)) = counts.into_iter().max_by_key(|(_, count)| *count) else {
        return Vec::new();
    };

    let pattern = if depth > 0 {
        NAMES.get(..depth).map(|names| names.join("/") + "/*")
    } else if separators.is_empty() {
        None
    } else {
        NAMES.get(..=separators.len()).map(|names| interleave(names, &separators))
    };
    Vec::from_iter(pattern)
}

/// Puts one character of `separators` between each two names.
fn interleave(names: &[&str], separators: &str) -> String {
    let mut separators = separators.chars();
    let mut text = String::new();
    for name in names {
        text.push_str(name);
        text.extend(separators.next());
    }
    text
}

//! Finds the runs that form a grid once a few others are set apart.

use std::collections::BTreeMap;

use super::layout::Grouping;
use super::paths::RunPath;

/// At most this share of the runs may stand apart from a grid.
const MAX_SHARE_APART: f64 = 0.25;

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

fn if_few_are_missing(kept: Vec<usize>, total: usize) -> Option<Vec<usize>> {
    let missing = total - kept.len();
    (missing > 0 && missing as f64 <= MAX_SHARE_APART * total as f64).then_some(kept)
}

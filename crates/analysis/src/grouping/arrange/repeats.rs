//! Decides which runs count as repeats within a group.

use crate::grouping::axes::find_dimension;
use crate::grouping::dimensions::Dimension;
use crate::grouping::layout::GroupRow;
use crate::grouping::names::is_repeat_word;
use crate::run::view::RunView;

/// Removes the dimension that the user has declared as repeats, and returns its name.
pub(super) fn take_repeats(all: &mut Vec<Dimension>, name: &str) -> Result<Option<String>, String> {
    let is_position =
        ["folder", "name", "file"].contains(&name.trim_end_matches(|c: char| c.is_ascii_digit()));
    match find_dimension(all, name) {
        Some(found) if found.is_label() => {
            let found = found.name.clone();
            all.retain(|known| known.name != found);
            Ok(Some(found))
        }
        // They were recognized as repeats without it.
        None if name.is_empty() || is_position || is_repeat_word(name) => Ok(None),
        _ => {
            let labels = Vec::from_iter(
                all.iter().filter(|known| known.is_label()).map(|known| known.name.as_str()),
            );
            let labels = if labels.is_empty() { "there is none".into() } else { labels.join(", ") };
            Err(format!(
                "“{name}” can't number the repeats. Only a tag, folder or name that changes no setting can: {labels}."
            ))
        }
    }
}

/// Keeps only the first of equal runs in each group. Returns how many runs are in no group then.
pub(super) fn remove_copies(rows: &mut [GroupRow], runs: &[&RunView]) -> usize {
    let mut kept = 0;
    for group in rows.iter_mut().flat_map(|row| &mut row.runs) {
        let all = group.clone();
        group.retain(|run| {
            !all.iter().any(|other| other < run && is_copy(runs[*run], runs[*other]))
        });
        kept += group.len();
    }
    runs.len() - kept
}

/// A run is no repeat of itself, nor is a simulation with the same seed.
fn is_copy(later: &RunView, earlier: &RunView) -> bool {
    let is_same_simulation = later.is_simulated() && earlier.file.plan.seed == later.file.plan.seed;
    let has_same_origin = earlier.file.id == later.file.id || is_same_simulation;
    has_same_origin && earlier.total == later.total
}

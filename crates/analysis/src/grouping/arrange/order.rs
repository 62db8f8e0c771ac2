//! Orders the groups, with the default baseline first.

use crate::grouping::dimensions::Dimension;
use crate::grouping::layout::move_successful_group_first;
use crate::grouping::names::order_of_names;
use crate::judgement::failures::has_mostly_failed;
use crate::run::view::RunView;

/// One run of each group, in the order that applies unless the user names a baseline.
pub(super) fn default_order(by: &Dimension, runs: &[&RunView]) -> Vec<usize> {
    let mut first_runs = order_groups(by);
    let is_failed = find_failed_groups(by, &first_runs, runs);
    move_successful_group_first(&mut first_runs, &is_failed);
    first_runs
}

/// For each group, whether most requests failed in all its runs. `first_runs` has one run of each.
pub(super) fn find_failed_groups(
    by: &Dimension,
    first_runs: &[usize],
    runs: &[&RunView],
) -> Vec<bool> {
    let has_failed = |first: &usize| {
        let mut members = (0..runs.len()).filter(|run| by.levels[*run] == by.levels[*first]);
        members.all(|run| has_mostly_failed(runs[run]))
    };
    first_runs.iter().map(has_failed).collect()
}

/// One run of each group, the default baseline first.
fn order_groups(by: &Dimension) -> Vec<usize> {
    let mut first_runs = Vec::from_iter(
        (0..by.level_count())
            .filter_map(|level| by.levels.iter().position(|other| *other == level)),
    );
    if let Some(numbers) = by.numbers.as_ref().filter(|_| !by.kind.is_label()) {
        first_runs.sort_by(|a, b| numbers[*a].total_cmp(&numbers[*b]));
    }
    let names = Vec::from_iter(first_runs.iter().map(|run| by.phrases[*run].clone()));
    order_of_names(&names).into_iter().map(|index| first_runs[index]).collect()
}

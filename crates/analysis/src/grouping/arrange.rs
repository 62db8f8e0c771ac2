//! Arranges the selected runs in rows and groups, each row with its baseline first.

mod order;
mod problems;
mod repeats;
mod rows;

use fwit_plan::plan::settings::short_name_of_path;

use self::order::{default_order, find_failed_groups};
use self::problems::{
    describe_ignored_across, describe_unknown_baseline, describe_unknown_dimension,
};
use self::repeats::{remove_copies, take_repeats};
use self::rows::arrange_rows;
use super::MAX_COMPARED_RUNS;
use super::axes::{Axes, AxisChooser, find_baseline};
use super::dimensions::{CLIENTS, GroupedFiles, PatternMatches, find_dimensions};
use super::labels::{are_counted, shortest_labels};
use super::layout::{GroupRow, Grouping, GroupingChoice, PooledOrigin};
use super::levels::{level_count, levels_of};
use super::origin::{are_from_different_days, are_from_different_sweeps, start_day, start_time_us};
use crate::run::view::RunView;

impl Grouping {
    pub(super) fn of_selected(
        all_runs: &[&RunView],
        all_paths: &[String],
        selected: Vec<usize>,
        matched: Option<PatternMatches<'_>>,
        choice: &GroupingChoice,
    ) -> Grouping {
        let runs = &Vec::from_iter(selected.iter().map(|run| all_runs[*run]));
        let paths = &Vec::from_iter(selected.iter().map(|run| all_paths[*run].clone()));
        let labels = shortest_labels(runs, paths);
        let pattern_names = matched.map(|matched| matched.names).unwrap_or_default();
        let chosen_names = [&choice.across, &choice.by].map(|name| short_name_of_path(name));

        let needs_clients = chosen_names.contains(&CLIENTS);
        let mut dimensions = find_dimensions(&GroupedFiles { runs, paths, matched, needs_clients });
        let repeats = take_repeats(&mut dimensions, &choice.repeats);
        for name in chosen_names {
            if let Some(chosen) = dimensions.iter_mut().find(|known| known.is_called(name)) {
                *chosen = chosen.as_member(name);
            }
        }
        let Axes { by, across } =
            AxisChooser::new(&dimensions, choice, runs, &labels).choose(pattern_names, paths);

        let is_by_single_run = by.level_count() == all_runs.len()
            && across.is_none()
            && runs.len() <= MAX_COMPARED_RUNS
            && choice.baseline.is_empty()
            && runs.iter().any(|run| run.file.capacity.is_none());
        let baseline = find_baseline(&by, paths, &choice.baseline);
        let mut first_runs =
            if is_by_single_run { Vec::from_iter(0..runs.len()) } else { default_order(&by, runs) };
        first_runs.sort_by_key(|run| Some(by.levels[*run]) != baseline);
        let names = Vec::from_iter(first_runs.iter().map(|run| by.phrases[*run].clone()));

        let problem = repeats
            .clone()
            .err()
            .or_else(|| describe_unknown_dimension(&dimensions, choice))
            .or_else(|| describe_unknown_baseline(choice, baseline, &names));
        let mut rows = arrange_rows(&dimensions, &by, across, &first_runs);
        let copies = remove_copies(&mut rows, runs);
        Grouping {
            failed_groups: find_failed_groups(&by, &first_runs, runs),
            may_be_series: are_counted(&labels) || are_mostly_of_different_days(runs),
            note: describe_ignored_across(choice, &by, across),
            pooled: pooled_origin(&rows, runs, paths),
            by: by.name,
            across: across.map(|across| across.name.clone()),
            repeats: repeats.ok().flatten(),
            names,
            rows,
            copies,
            selected,
            problem,
            is_by_single_run,
            dimensions,
            ..Grouping::default()
        }
    }
}

/// See [`Grouping::pooled`].
fn pooled_origin(rows: &[GroupRow], runs: &[&RunView], paths: &[String]) -> Option<PooledOrigin> {
    let groups = || rows.iter().flat_map(|row| &row.runs);
    if groups().any(|group| are_from_different_days(group, runs, paths)) {
        Some(PooledOrigin::Days)
    } else if groups().any(|group| are_from_different_sweeps(group, runs, paths)) {
        Some(PooledOrigin::Sweeps)
    } else {
        None
    }
}

fn are_mostly_of_different_days(runs: &[&RunView]) -> bool {
    let dated = runs.iter().filter(|run| start_time_us(run).is_some());
    2 * level_count(&levels_of(dated.map(|run| start_day(run)))) > runs.len()
}

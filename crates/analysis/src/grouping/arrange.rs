//! Arranges the selected runs in rows and groups, each row with its baseline first.

use fwit_plan::plan::settings::short_name_of_path;

use super::MAX_COMPARED_RUNS;
use super::axes::{Axes, AxisChooser, find_baseline, find_dimension, row_dimensions};
use super::dimensions::{
    Dimension, GroupedFiles, PatternMatches, describe_ignored_loads, find_dimensions, join_phrases,
};
use super::labels::{are_counted, shortest_labels};
use super::layout::{
    BY_ALL, BY_RUN, GroupRow, Grouping, GroupingChoice, NO_DIMENSION, PooledOrigin,
    move_successful_group_first,
};
use super::levels::{level_count, levels_of};
use super::names::{is_repeat_word, order_of_names};
use super::origin::{are_from_different_days, are_from_different_sweeps, start_day, start_time_us};
use crate::judgement::failures::has_mostly_failed;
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
        let chosen_names = chosen_names.each_ref().map(String::as_str);

        let mut dimensions = find_dimensions(&GroupedFiles { runs, paths, matched, chosen_names });
        let repeats = take_repeats(&mut dimensions, &choice.repeats, runs);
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
        let ignored_loads = rows.iter().find_map(|row| {
            describe_ignored_loads(
                &dimensions,
                &Vec::from_iter(row.runs.iter().flatten().map(|run| runs[*run])),
            )
        });
        Grouping {
            failed_groups: find_failed_groups(&by, &first_runs, runs),
            may_be_series: !choice.chooses_groups()
                && (are_counted(&labels) || are_mostly_of_different_days(runs)),
            note: describe_ignored_across(choice, &by, across),
            ignored_loads,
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

/// Removes the dimension that the user has declared as repeats, and returns its name.
fn take_repeats(
    all: &mut Vec<Dimension>,
    name: &str,
    runs: &[&RunView],
) -> Result<Option<String>, String> {
    let is_position =
        ["folder", "name", "file"].contains(&name.trim_end_matches(|c: char| c.is_ascii_digit()));
    // Only imported runs are named after their files. Other names may follow from the settings.
    let is_meant = |found: &&Dimension| {
        found.is_label()
            || found.is_called(name)
            || !is_position
            || runs.iter().any(|run| run.is_imported())
    };
    match find_dimension(all, name).filter(is_meant) {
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
fn remove_copies(rows: &mut [GroupRow], runs: &[&RunView]) -> usize {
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

/// One run of each group, in the order that applies unless the user names a baseline.
fn default_order(by: &Dimension, runs: &[&RunView]) -> Vec<usize> {
    let mut first_runs = order_groups(by);
    let is_failed = find_failed_groups(by, &first_runs, runs);
    move_successful_group_first(&mut first_runs, &is_failed);
    first_runs
}

/// For each group, whether most requests failed in all its runs. `first_runs` has one run of each.
fn find_failed_groups(by: &Dimension, first_runs: &[usize], runs: &[&RunView]) -> Vec<bool> {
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
    if by.numbers_sweeps() {
        first_runs.sort_by_key(|run| &by.values[*run]);
    }
    let names = Vec::from_iter(first_runs.iter().map(|run| by.phrases[*run].clone()));
    order_of_names(&names).into_iter().map(|index| first_runs[index]).collect()
}

fn describe_unknown_dimension(all: &[Dimension], choice: &GroupingChoice) -> Option<String> {
    let describe = |name: &str, keywords: &[&str]| {
        if name.is_empty() || keywords.contains(&name) || find_dimension(all, name).is_some() {
            return None;
        }
        let mut options = Vec::from_iter(all.iter().map(|known| known.name.as_str()));
        options.extend_from_slice(keywords);
        Some(format!("The runs don't differ in “{name}”. Choose one of: {}.", options.join(", ")))
    };
    describe(&choice.by, &[NO_DIMENSION, BY_RUN, BY_ALL])
        .or_else(|| describe(&choice.across, &[NO_DIMENSION]))
}

fn describe_unknown_baseline(
    choice: &GroupingChoice,
    found: Option<usize>,
    names: &[String],
) -> Option<String> {
    if choice.baseline.is_empty() || found.is_some() {
        return None;
    }
    Some(format!("There is no group “{}”. Choose one of: {}.", choice.baseline, names.join(", ")))
}

fn describe_ignored_across(
    choice: &GroupingChoice,
    by: &Dimension,
    across: Option<&Dimension>,
) -> Option<String> {
    let name = &*short_name_of_path(&choice.across);
    let is_followed = [NO_DIMENSION, ""].contains(&name)
        || across
            .is_some_and(|across| find_dimension(std::slice::from_ref(across), name).is_some());
    (!is_followed)
        .then(|| format!("“{name}” makes no rows, because it follows from “{}”.", by.name))
}

/// `first_runs` has one run of each group.
fn arrange_rows(
    all: &[Dimension],
    by: &Dimension,
    across: Option<&Dimension>,
    first_runs: &[usize],
) -> Vec<GroupRow> {
    let keys = row_dimensions(all, by, across);
    let facets = if across.is_some() { &keys[1..] } else { &keys[..] };
    let sort_key =
        |run: usize| Vec::from_iter(facets.iter().chain(&across).map(|key| sort_value(key, run)));
    let mut order = Vec::from_iter(0..by.levels.len());
    order.sort_by_cached_key(|run| sort_key(*run));

    let mut rows = Vec::new();
    for members in order.chunk_by(|a, b| sort_key(*a) == sort_key(*b)) {
        let example = members[0];
        let group_of = |first: &usize| {
            Vec::from_iter(
                members.iter().copied().filter(|run| by.levels[*run] == by.levels[*first]),
            )
        };
        rows.push(GroupRow {
            label: row_label(&keys, example),
            facet: if across.is_some() { row_label(facets, example) } else { String::new() },
            position: across.and_then(|across| Some(across.numbers.as_ref()?[example])),
            runs: first_runs.iter().map(group_of).collect(),
        });
    }
    rows
}

/// Numbers sort by their size, and other values by their first appearance.
fn sort_value(key: &Dimension, run: usize) -> u64 {
    match &key.numbers {
        // The bits of positive numbers sort like the numbers.
        Some(numbers) => numbers[run].to_bits(),
        None => key.levels[run] as u64,
    }
}

fn row_label(keys: &[&Dimension], run: usize) -> String {
    if let [only] = keys {
        return only.phrases[run].clone();
    }
    let phrases = Vec::from_iter(keys.iter().map(|key| key.phrase_among_others(run).to_owned()));
    join_phrases(phrases.iter())
}

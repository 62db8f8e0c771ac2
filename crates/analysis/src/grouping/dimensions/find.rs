//! Collects the dimensions of runs from all their sources.

use super::named::{NameColumn, add_name_column, add_name_dimensions};
use super::stated::{import_dimensions, load_dimensions, plan_dimensions, tag_dimensions};
use super::{Dimension, DimensionKind, add_dimension, joint_levels};
use crate::grouping::names::{level_count, levels_of};
use crate::grouping::pattern::{PathMatch, REPEAT_NAME};
use crate::run::view::RunView;

/// The names of the user's pattern, and what it has matched.
#[derive(Clone, Copy)]
pub(in crate::grouping) struct PatternMatches<'a> {
    pub names: &'a [String],
    pub of_runs: &'a [PathMatch],
}

/// The lists have one entry per run.
pub(in crate::grouping) struct GroupedFiles<'a> {
    pub runs: &'a [&'a RunView],
    pub paths: &'a [String],
    pub matched: Option<PatternMatches<'a>>,
    /// Whether the user compares by or across the clients.
    pub needs_clients: bool,
}

pub(in crate::grouping) fn find_dimensions(files: &GroupedFiles) -> Vec<Dimension> {
    let runs = files.runs;
    if runs.is_empty() {
        return Vec::new();
    }
    if runs.iter().all(|run| run.file.source.is_some()) {
        let others = find_dimensions_except(files, Some("clients"));
        if are_clients_measured(runs, &others)
            || !files.needs_clients && are_clients_incomplete(runs, &others)
        {
            return others;
        }
    }
    find_dimensions_except(files, None)
}

/// At a fixed arrival rate, a file has the peak number of users, which is a result and no setting.
/// It is then no round number. It varies slightly between repeats, or follows no single dimension.
fn are_clients_measured(runs: &[&RunView], others: &[Dimension]) -> bool {
    let clients = Vec::from_iter(runs.iter().map(|run| run.file.concurrency.clients));
    let levels = joint_levels(others, runs.len());
    let follows = |levels: &[usize]| levels_of(levels.iter().zip(&clients)) == levels;
    let is_round = |count: &u32| *count <= 10 || count.is_multiple_of(5) || count.is_multiple_of(4);
    let follows_only_combination =
        follows(&levels) && !others.iter().any(|other| follows(&other.levels));
    vary_slightly_within_level(&clients, &levels)
        || !clients.iter().all(is_round) && follows_only_combination
}

fn vary_slightly_within_level(clients: &[u32], levels: &[usize]) -> bool {
    /// The steps of a sweep are usually larger, or else multiples of five.
    const MAX_RATIO: f64 = 1.2;
    let mut counts = Vec::from_iter(levels.iter().copied().zip(clients.iter().copied()));
    counts.sort_unstable();
    counts.dedup();
    counts.array_windows().any(|&[(level, fewer), (next_level, more)]| {
        let are_round = fewer.is_multiple_of(5) && more.is_multiple_of(5);
        level == next_level && f64::from(more) < MAX_RATIO * f64::from(fewer) && !are_round
    })
}

/// Whether only some files state their clients, and these tell no further runs apart.
fn are_clients_incomplete(runs: &[&RunView], others: &[Dimension]) -> bool {
    let levels = joint_levels(others, runs.len());
    let clients =
        levels.iter().zip(runs).map(|(level, run)| (*level, run.file.concurrency.clients));
    let known = Vec::from_iter(clients.filter(|(_, count)| *count > 0));
    !others.is_empty()
        && known.len() < runs.len()
        && levels_of(&known) == levels_of(known.iter().map(|(level, _)| level))
}

fn find_dimensions_except(files: &GroupedFiles, ignored_load: Option<&str>) -> Vec<Dimension> {
    let runs = files.runs;
    let mut loads = load_dimensions(runs);
    loads.retain(|load| Some(load.name.as_str()) != ignored_load);
    let stated = [tag_dimensions(runs), loads, plan_dimensions(runs), import_dimensions(runs)];

    let mut found = Vec::new();
    for dimension in stated.into_iter().flatten() {
        add_dimension(&mut found, dimension);
    }
    match files.matched {
        None => add_name_dimensions(&mut found, runs, files.paths, files.paths),
        Some(matched) => add_pattern_dimensions(&mut found, files, matched),
    }
    found.sort_by_key(|dimension| dimension.kind);
    found
}

fn add_pattern_dimensions(
    found: &mut Vec<Dimension>,
    files: &GroupedFiles,
    matched: PatternMatches,
) {
    let run_count = files.runs.len();
    let mut repeats = vec![String::new(); run_count];
    for (index, name) in matched.names.iter().enumerate() {
        let values = Vec::from_iter(matched.of_runs.iter().map(|path| path.values[index].clone()));
        if name == REPEAT_NAME {
            repeats = values;
        } else {
            add_dimension(found, Dimension::new(DimensionKind::Tag, name, values));
        }
    }
    let above = Vec::from_iter(matched.of_runs.iter().map(|path| path.above.clone()));
    add_name_column(found, NameColumn::SharedFolders, &above);

    // What the pattern does not name counts only if it is needed to tell runs apart.
    let levels = joint_levels(found.iter(), run_count);
    if level_count(&levels_of(levels.iter().zip(repeats))) < run_count {
        let unnamed = Vec::from_iter(matched.of_runs.iter().map(|path| path.unnamed.clone()));
        add_name_dimensions(found, files.runs, files.paths, &unnamed);
    }
}

//! Collects the dimensions of runs from all their sources.

mod imported_clients;

use self::imported_clients::{are_clients_incomplete, are_clients_measured};
use super::coupling::add_dimension;
use super::named::{NameColumn, add_name_column, add_name_dimensions};
use super::stated::{import_dimensions, load_dimensions, plan_dimensions, tag_dimensions};
use super::{CLIENTS, Dimension, DimensionKind, joint_levels};
use crate::grouping::levels::{level_count, levels_of};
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
    if runs.iter().all(|run| run.is_imported()) {
        let others = find_dimensions_except(files, Some(CLIENTS));
        let are_clients_dispensable = !files.needs_clients && are_clients_incomplete(runs, &others);
        if are_clients_measured(runs, &others) || are_clients_dispensable {
            return others;
        }
    }
    find_dimensions_except(files, None)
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

//! The dimensions in the names of runs, of their files and of their folders.

use fwit_run_file::import_source::path_of_run;

use super::{Dimension, DimensionKind, FILE, add_dimension, joint_levels, phrase_with_key};
use crate::generated_names::looks_generated;
use crate::grouping::labels::{chosen_file_names, own_name};
use crate::grouping::levels::{distinct_count, level_count, levels_of};
use crate::grouping::names::{
    RunPath, folder_columns, independent_parts, remove_job_numbers, remove_repeat_numbers,
    split_quantity, without_timestamps_and_seeds,
};
use crate::run::view::RunView;

/// Bounds the work for a hostile name.
const MAX_ANALYSED_CHARS: usize = 300;

/// What a list with one name per run consists of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NameColumn {
    /// Folders with several runs, whose timestamp or number names them all.
    SharedFolders,
    /// Folders with one run each.
    RunFolders,
    RunNames,
    FileNames,
}

impl NameColumn {
    fn to_dimension(self, values: Vec<String>) -> Dimension {
        match self {
            NameColumn::SharedFolders | NameColumn::RunFolders => {
                Dimension::new(DimensionKind::Folder, "folder", values)
            }
            NameColumn::RunNames => Dimension::new(DimensionKind::Name, "name", values),
            NameColumn::FileNames => Dimension::new(DimensionKind::Name, FILE, values),
        }
    }
}

/// `parts` has the part of each path that may name dimensions.
pub(super) fn add_name_dimensions(
    found: &mut Vec<Dimension>,
    runs: &[&RunView],
    paths: &[String],
    parts: &[String],
) {
    let parts = Vec::from_iter(parts.iter().map(|path| RunPath::new(path)));
    add_folder_dimensions(found, &parts);

    let names = names_of_runs(runs, paths);
    let files = chosen_file_names(runs, &parts);
    let are_all_imported = runs.iter().all(|run| run.is_imported());
    let are_all_generated =
        runs.iter().all(|run| !run.is_imported()) && names.iter().all(|name| looks_generated(name));

    // The earlier column is preferred, and a chosen file name says more than a generated name.
    if are_all_generated {
        add_name_column(found, NameColumn::FileNames, &files);
        add_name_column(found, NameColumn::RunNames, &names);
    } else {
        // Imported runs are named after their files.
        let are_files_the_names = are_all_imported && distinct_count(&names) == 1;
        let file_column =
            if are_files_the_names { NameColumn::RunNames } else { NameColumn::FileNames };
        add_name_column(found, NameColumn::RunNames, &names);
        add_name_column(found, file_column, &files);
    }
}

fn add_folder_dimensions(found: &mut Vec<Dimension>, paths: &[RunPath]) {
    let has_folder_per_run =
        level_count(&levels_of(paths.iter().map(|path| &path.folders))) == paths.len();
    let columns = folder_columns(paths);
    for (depth, names) in columns.iter().enumerate() {
        let is_of_one_run = has_folder_per_run && depth + 1 == columns.len();
        let column = if is_of_one_run { NameColumn::RunFolders } else { NameColumn::SharedFolders };
        add_name_column(found, column, names);
    }
}

/// Beside runs of fwit, an imported run keeps the name of its file. Beside other named runs, it gets
/// that of its folder. A report that only lacks the name that several others share does not differ from them.
fn names_of_runs(runs: &[&RunView], paths: &[String]) -> Vec<String> {
    let has_own_runs = runs.iter().any(|run| !run.is_imported());
    let mut known = Vec::from_iter(runs.iter().zip(paths).map(|(run, path)| own_name(run, path)));
    known.retain(|name| !name.is_empty());
    let is_name_shared = known.len() > 1 && distinct_count(&known) == 1;
    let mut names = Vec::new();
    for (run, path) in runs.iter().zip(paths) {
        let name = own_name(run, path);
        let is_report = path_of_run(path).is_some();
        let path = RunPath::new(path);
        names.push(match path.folders.last() {
            _ if !name.is_empty() || !run.is_imported() => name,
            _ if has_own_runs => path.file.into(),
            _ if is_report && is_name_shared => known[0].clone(),
            _ if is_report && !known.is_empty() => path.file.into(),
            Some(folder) if !known.is_empty() => (*folder).into(),
            _ => name,
        });
    }
    names
}

/// Adds a dimension for each independent part of the names, after removing what numbers repeats.
pub(super) fn add_name_column(found: &mut Vec<Dimension>, column: NameColumn, names: &[String]) {
    let is_shared = column == NameColumn::SharedFolders;
    let mut values = Vec::new();
    for name in names {
        let name = String::from_iter(name.chars().take(MAX_ANALYSED_CHARS));
        values.push(if is_shared { name } else { without_timestamps_and_seeds(&name) });
    }
    let context = joint_levels(found.iter(), values.len());
    remove_job_numbers(&mut values, &context);
    remove_repeat_numbers(&mut values, &context, is_shared);
    for part in independent_parts(&values) {
        add_dimension(found, column.to_dimension(part));
    }
}

impl Dimension {
    /// Gives it a name that no `known` dimension has. Names of files and folders may supply one:
    /// the key of `engine=oak`, or the unit of `8users`.
    pub(super) fn choose_free_name(&mut self, known: &[Dimension]) {
        let is_free = |name: &String| {
            let mut members = known.iter().flat_map(Dimension::members);
            !members.any(|other| other.name == *name || other.replaced_name.as_ref() == Some(name))
        };
        let given = self.name.clone();
        let numbered = (2..).map(|number| format!("{given}{number}"));
        let mut candidates =
            self.unit_in_names().into_iter().chain([given.clone()]).chain(numbered);
        self.name = candidates.find(is_free).unwrap_or_default();

        if self.is_from_names()
            && let Some(key) = common_key(&self.values).map(String::from).filter(is_free)
        {
            let assignments = self.values.iter().filter_map(|value| value.split_once('='));
            self.phrases = assignments.map(|(key, value)| phrase_with_key(key, value)).collect();
            self.replaced_name = Some(std::mem::replace(&mut self.name, key));
        }
    }

    fn unit_in_names(&self) -> Option<String> {
        if !self.is_from_names() || self.numbers.is_none() {
            return None;
        }
        let (unit, _) = split_quantity(self.values.first()?)?;
        (!unit.is_empty()).then_some(unit)
    }
}

/// The key that all values have, as in `engine=oak`.
fn common_key(values: &[String]) -> Option<&str> {
    let key = values.first()?.split_once('=')?.0;
    let has_key = |value: &String| {
        value.split_once('=').is_some_and(|(own, rest)| own == key && !rest.contains('='))
    };
    (!key.is_empty() && values.iter().all(has_key)).then_some(key)
}

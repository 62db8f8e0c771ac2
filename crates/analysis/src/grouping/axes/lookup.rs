//! Finds the dimension or group that the user has named.

use fwit_plan::plan::settings::short_name_of_path;

use crate::grouping::dimensions::Dimension;

/// Imported runs are named after their files, so either word finds that dimension.
pub(in crate::grouping) fn find_dimension<'a>(
    all: &'a [Dimension],
    name: &str,
) -> Option<&'a Dimension> {
    let names = [
        short_name_of_path(name),
        &name.replacen("file", "name", 1),
        &name.replacen("name", "file", 1),
    ];
    names.iter().find_map(|name| all.iter().find(|known| known.is_called(name)))
}

/// The level of the group with this name, or else of the only one that has such a file or folder.
pub(in crate::grouping) fn find_baseline(
    by: &Dimension,
    paths: &[String],
    name: &str,
) -> Option<usize> {
    let run_named = |member: &Dimension| {
        (0..paths.len()).find(|run| member.values[*run] == name || member.phrases[*run] == name)
    };
    if let Some(run) = by.members().find_map(run_named) {
        return Some(by.levels[run]);
    }
    let is_in_path =
        |run: &usize| name.len() > by.phrases[*run].len() && paths[*run].contains(name);
    let mut levels = (0..paths.len()).filter(is_in_path).map(|run| by.levels[run]);
    levels.next().filter(|first| levels.all(|level| level == *first))
}

//! Finds the few files that lie beside the folders of the other runs.

use super::levels::{level_count, levels_of};
use super::names::is_baseline_name;
use super::paths::{GIVEN_FOLDER_END, RunPath, common_depth};

/// For each run, whether it is one of a few files that lie beside the folders of the others.
pub(super) fn find_strays(paths: &[String]) -> Vec<bool> {
    const MAX_STRAY_SHARE: f64 = 0.2;
    let parts = Vec::from_iter(paths.iter().map(|path| RunPath::new(path)));
    let depth = common_depth(&parts);
    let is_beside = |path: &RunPath| path.folders.len() == depth;
    let folder_count =
        level_count(&levels_of(parts.iter().filter_map(|path| path.folders.get(depth))));
    let beside_count = parts.iter().filter(|path| is_beside(path)).count();
    let is_one_folder = depth > 0 || paths.iter().all(|path| path.starts_with("./"));
    let has_strays = is_one_folder
        && folder_count > 1
        && beside_count as f64 <= MAX_STRAY_SHARE * paths.len() as f64
        && !parts.iter().any(|path| is_beside(path) && is_baseline_name(path.file));
    let was_named = |path: &String| {
        paths.iter().any(|other| other.contains(GIVEN_FOLDER_END))
            && !path.contains(GIVEN_FOLDER_END)
    };
    parts
        .iter()
        .zip(paths)
        .map(|(part, path)| has_strays && is_beside(part) && !was_named(path))
        .collect()
}

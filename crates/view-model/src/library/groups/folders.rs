//! Groups opened runs by their folders.

use std::collections::BTreeMap;

use super::RunGroup;

/// One group for each top-level folder, named after the deepest folder that has all its runs.
/// `runs` are IDs with the paths of their folders.
pub fn group_by_folder<'a>(runs: impl Iterator<Item = (String, &'a str)>) -> Vec<RunGroup> {
    let mut by_top_folder = BTreeMap::<&str, Vec<RunInFolder>>::new();
    for (id, path) in runs {
        let path = Vec::from_iter(path.split('/').filter(|part| !["", ".", ".."].contains(part)));
        if let Some(&top) = path.first() {
            by_top_folder.entry(top).or_default().push(RunInFolder { id, path });
        }
    }
    by_top_folder.values().map(|runs| folder_group(runs)).collect()
}

struct RunInFolder<'a> {
    id: String,
    /// The folders from the top down.
    path: Vec<&'a str>,
}

/// There is at least one run, and all have the same top-level folder.
fn folder_group(runs: &[RunInFolder]) -> RunGroup {
    let first = &runs[0].path;
    let is_common =
        |depth: &usize| runs.iter().all(|run| run.path.get(*depth) == first.get(*depth));
    let depth = (0..first.len()).take_while(is_common).count();
    RunGroup {
        folder: Some(first[depth - 1].into()),
        ids: runs.iter().map(|run| run.id.clone()).collect(),
        subfolders: runs.iter().map(|run| (run.id.clone(), run.path[depth..].join("/"))).collect(),
        headline: None,
    }
}

/// The path from its group's folder on; empty for other runs.
pub fn folder_path(groups: &[RunGroup], id: &str) -> String {
    let path = |group: &RunGroup| {
        Some(format!("{}/{}", group.folder.as_ref()?, group.subfolders.get(id)?))
    };
    groups.iter().rev().find_map(path).unwrap_or_default().trim_end_matches('/').into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_opened_folder_is_a_group() {
        let paths = ["/tmp/v1/a", "", "/tmp/v1/b", "./v2", "", "./v2/x"];
        let groups = group_by_folder(paths.into_iter().map(|path| (path.into(), path)));
        let found = groups.iter().map(|group| (group.folder.as_deref().unwrap(), group.ids.len()));
        assert_eq!(Vec::from_iter(found), [("v1", 2), ("v2", 2)]);
        assert_eq!(folder_path(&groups, "/tmp/v1/b"), "v1/b");
    }
}

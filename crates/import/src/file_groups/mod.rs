//! Groups the files that belong to one run of a tool by their names.

mod join;
mod pending;
mod tar_header;

use fwit_run_file::import_source::path_of_run;

pub(crate) use self::join::JoinedRun;
pub(crate) use self::pending::PendingFileGroups;
pub use self::tar_header::tar_header_and_padding;
use crate::draft::RunDraft;
use crate::tools::locust_files::LOCUST_TOOL_NAME;

/// Locust's JSON file has the name of the run.
fn run_prefix(file: &str) -> &str {
    path_of_run(file).or(file.strip_suffix(".json")).unwrap_or(file)
}

/// Groups paths by the run that they may belong to. Returns indexes into `paths`, each exactly
/// once. The separator of folders is `/`.
pub fn group_files_by_run(paths: &[&str]) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut known = std::collections::HashMap::new();
    let joined: std::collections::HashSet<&str> =
        paths.iter().filter_map(|path| path_of_run(path)).collect();
    for (i, path) in paths.iter().enumerate() {
        let run = run_prefix(path);
        let at = *known.entry(run).or_insert(groups.len());
        match groups.get_mut(at) {
            Some(group) if joined.contains(run) => group.push(i),
            _ => groups.push(vec![i]),
        }
    }
    groups
}

/// Whether other files may have more of this file's run.
pub(crate) fn is_part_of_run(file: &str, draft: &RunDraft) -> bool {
    draft.source_info.tool == LOCUST_TOOL_NAME || path_of_run(file).is_some()
}

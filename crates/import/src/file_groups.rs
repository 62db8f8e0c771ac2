//! Groups the files that belong to one run of a tool by their names, and holds them until all are
//! read.
//!
//! Invariant: the number of pending runs is limited, so memory is bounded for any number of files.
//!
//! Tests: tests/together.rs.

use std::collections::VecDeque;

use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::tools::locust_files;

/// The suffixes that Locust appends to a run's name to name its files.
const LOCUST_SUFFIXES: [&str; 6] = [
    "_stats_history.csv",
    "_stats.csv",
    "_failures.csv",
    "_exceptions.csv",
    "_requests.csv",
    "_distribution.csv",
];
/// Maximum number of runs that wait for more files. In a list sorted by name, the files of a run
/// are close together.
const MAX_PENDING_RUNS: usize = 8;
const MAX_FILES_PER_RUN: usize = LOCUST_SUFFIXES.len() + 1;

/// The name prefix that all files of a run share, and whether the file has one of Locust's CSV
/// suffixes.
fn run_prefix_and_is_locust_csv(file_name: &str) -> (&str, bool) {
    let csv = LOCUST_SUFFIXES.iter().find_map(|end| file_name.strip_suffix(end));
    csv.map_or((file_name.strip_suffix(".json").unwrap_or(file_name), false), |run| (run, true))
}

/// Groups file names by the run that they may belong to. Returns indexes into `names`, each exactly
/// once.
pub fn group_files_by_run(names: &[&str]) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut known = std::collections::HashMap::new();
    let has_csv: std::collections::HashSet<&str> = names
        .iter()
        .map(|name| run_prefix_and_is_locust_csv(name))
        .filter(|run| run.1)
        .map(|run| run.0)
        .collect();
    for (i, name) in names.iter().enumerate() {
        let run = run_prefix_and_is_locust_csv(name).0;
        let at = *known.entry(run).or_insert(groups.len());
        match groups.get_mut(at) {
            Some(group) if has_csv.contains(run) => group.push(i),
            _ => groups.push(vec![i]),
        }
    }
    groups
}

/// The tar header for a file of this size, and the number of zero bytes that follow the file. With
/// these, an archive can be assembled without reading its files.
pub fn tar_header_and_padding(file: &str, size: u64) -> (Vec<u8>, usize) {
    let mut header = tar::Header::new_ustar();
    let name = file.rsplit('/').next().unwrap_or(file);
    // A tar header holds a name of at most 100 bytes.
    let cut = (0..=name.len()).find_map(|at| name.get(at..).filter(|end| end.len() <= 100));
    // This can fail only for a longer name.
    let _ = header.set_path(cut.unwrap_or(name));
    header.set_size(size);
    header.set_entry_type(tar::EntryType::Regular);
    header.set_cksum();
    (header.as_bytes().to_vec(), (size.wrapping_neg() % 512) as usize)
}

/// Runs whose remaining files may still follow.
#[derive(Default)]
pub(crate) struct PendingFileGroups(VecDeque<(String, Vec<(String, RunDraft)>)>);

/// A run's name, and its draft or an error.
pub(crate) type JoinedRun = (String, Result<RunDraft, ImportError>);

impl PendingFileGroups {
    /// Adds a file. If too many runs are pending, joins and returns the oldest.
    pub(crate) fn add_file(&mut self, file: &str, drafts: Vec<RunDraft>) -> Option<Vec<JoinedRun>> {
        let run = run_prefix_and_is_locust_csv(file).0;
        let parts = drafts.into_iter().map(|draft| (file.to_string(), draft));
        let accepts_file =
            |(name, known): &&mut (String, Vec<_>)| name == run && known.len() < MAX_FILES_PER_RUN;
        if let Some((_, known)) = self.0.iter_mut().find(accepts_file) {
            known.extend(parts);
            return None;
        }
        self.0.push_back((run.to_string(), parts.collect()));
        if self.0.len() > MAX_PENDING_RUNS { self.join_oldest() } else { None }
    }

    /// Removes the oldest pending run and joins its files.
    pub(crate) fn join_oldest(&mut self) -> Option<Vec<JoinedRun>> {
        self.0.pop_front().map(|(run, parts)| locust_files::join_run_files(&run, parts))
    }
}

//! Groups the files that belong to one run of a tool by their names.

use std::collections::{HashSet, VecDeque};

use fwit_run_file::import_source::{JMETER_STATISTICS_FILE, file_stem, path_of_run};

use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::tools::locust::{self, LOCUST_TOOL_NAME};

/// Locust's JSON file has the name of the run.
fn run_prefix(file: &str) -> &str {
    path_of_run(file).or(file.strip_suffix(".json")).unwrap_or(file)
}

/// Groups paths by the run that they may belong to. Returns indexes into `paths`, each at most
/// once: JMeter's statistics are left out if their samples are there. The separator of folders is `/`.
pub fn group_files_by_run(paths: &[&str]) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut known = std::collections::HashMap::new();
    let joined: HashSet<&str> = paths.iter().filter_map(|path| path_of_run(path)).collect();
    let redundant = find_redundant_statistics(paths);
    for (i, path) in paths.iter().enumerate().filter(|(_, path)| !redundant.contains(path)) {
        let run = run_prefix(path);
        let at = *known.entry(run).or_insert(groups.len());
        match groups.get_mut(at) {
            Some(group) if joined.contains(run) => group.push(i),
            _ => groups.push(vec![i]),
        }
    }
    groups
}

/// The statistics of JMeter's dashboards that have a `.jtl` file in their folder, or beside it.
fn find_redundant_statistics<'a>(paths: &[&'a str]) -> Vec<&'a str> {
    let parent = |path: &'a str| path.rsplit_once('/').map_or("", |(folder, _)| folder);
    let is_jtl =
        |path: &&str| path.rsplit('.').next().is_some_and(|it| it.eq_ignore_ascii_case("jtl"));
    let with_samples = HashSet::<&str>::from_iter(paths.iter().copied().filter(is_jtl).map(parent));
    let is_statistics = |path: &&str| path.rsplit('/').next() == Some(JMETER_STATISTICS_FILE);
    let has_samples = |path: &&'a str| {
        [parent(path), parent(parent(path))].iter().any(|it| with_samples.contains(it))
    };
    paths.iter().copied().filter(is_statistics).filter(has_samples).collect()
}

/// Whether other files may have more of this file's run.
pub(crate) fn is_part_of_run(file: &str, draft: &RunDraft) -> bool {
    draft.source_info.tool == LOCUST_TOOL_NAME || path_of_run(file).is_some()
}

/// Maximum number of runs that wait for more files. In a list sorted by name, the files of a run
/// are close together.
const MAX_PENDING_RUNS: usize = 8;

struct PendingRun {
    /// The start of the path that its files share.
    prefix: String,
    parts: Vec<RunPart>,
}

/// Runs whose remaining files may still follow.
///
/// Invariant: the number of pending runs is limited, so memory is bounded for any number of files.
#[derive(Default)]
pub(crate) struct PendingFileGroups(VecDeque<PendingRun>);

impl PendingFileGroups {
    /// Adds a file. If too many runs are pending, joins and returns the oldest.
    pub(crate) fn add_file(&mut self, file: &str, draft: RunDraft) -> Option<JoinedRun> {
        let run = run_prefix(file);
        let part = RunPart { file: file.into(), draft };
        // An archive may have a name twice.
        let accepts_file = |pending: &&mut PendingRun| {
            pending.prefix == run && pending.parts.iter().all(|part| part.file != file)
        };
        if let Some(pending) = self.0.iter_mut().find(accepts_file) {
            pending.parts.push(part);
            return None;
        }
        self.0.push_back(PendingRun { prefix: run.to_string(), parts: vec![part] });
        if self.0.len() > MAX_PENDING_RUNS { self.join_oldest() } else { None }
    }

    /// Removes the oldest pending run and joins its files.
    pub(crate) fn join_oldest(&mut self) -> Option<JoinedRun> {
        self.0.pop_front().map(|run| join_parts(&run.prefix, run.parts))
    }
}

/// The draft of one of a run's files.
struct RunPart {
    file: String,
    draft: RunDraft,
}

pub(crate) struct JoinedRun {
    /// The file that most of it comes from.
    pub main_file: String,
    /// The names of all files that were used.
    pub files: String,
    pub draft: Result<RunDraft, ImportError>,
}

struct CheckedPart {
    part: RunPart,
    /// Whether it has all requests of the run.
    is_complete: bool,
}

fn check_completeness(parts: Vec<RunPart>) -> Vec<CheckedPart> {
    let fullest = parts.iter().map(|part| &part.draft).max_by_key(|draft| draft.request_count());
    let Some(fullest) = fullest else { return Vec::new() };
    let all = fullest.request_count() as f64;
    let seconds = fullest.duration_s.unwrap_or(1.0).max(1.0);
    let check = |part: RunPart| {
        let tolerance = locust::tolerated_missing_share(&part.draft, seconds);
        let is_complete = part.draft.request_count() as f64 >= all * (1.0 - tolerance);
        CheckedPart { part, is_complete }
    };
    parts.into_iter().map(check).collect()
}

/// The most detailed of the files that have all requests is the run. The other ones add what they
/// can, and those with fewer requests are left out.
fn join_parts(run: &str, parts: Vec<RunPart>) -> JoinedRun {
    let file_count = parts.len();
    let (failures, mut parts): (Vec<_>, Vec<_>) =
        parts.into_iter().partition(|part| locust::has_only_failures(&part.draft));
    parts.sort_by_key(|RunPart { draft, .. }| {
        (
            draft.source_info.carries,
            locust::is_history(draft),
            std::cmp::Reverse(draft.reported_summaries.len()),
        )
    });
    let mut parts = check_completeness(parts);
    let Some(main) = parts.iter().position(|part| part.is_complete) else {
        let file = failures.into_iter().next().map(|part| part.file).unwrap_or_default();
        return JoinedRun {
            main_file: file.clone(),
            files: file,
            draft: Err(locust::missing_main_file_error()),
        };
    };
    let RunPart { file: main_file, mut draft } = parts.remove(main).part;
    let mut files = vec![main_file.clone()];
    for CheckedPart { part: other, is_complete } in parts {
        if !is_complete {
            draft.warn_of_loss(format!(
                "“{}” was left out: it counts {} requests, and “{main_file}” {}.",
                other.file,
                other.draft.request_count(),
                draft.request_count()
            ));
        } else if locust::try_merge(&mut draft, other.draft) {
            files.push(other.file);
        }
    }
    for other in failures {
        files.extend(locust::try_merge(&mut draft, other.draft).then_some(other.file));
    }
    if file_count > 1 && draft.source_info.tool == LOCUST_TOOL_NAME {
        draft.name = format!("{LOCUST_TOOL_NAME}: {}", file_stem(run)).into();
    }
    JoinedRun { main_file, files: files.join(", "), draft: Ok(draft) }
}

const MAX_NAME_BYTES: usize = 100;
const BLOCK_BYTES: u64 = 512;

/// The tar header for a file of this size, and the number of zero bytes that follow the file. With
/// these, an archive can be assembled without reading its files.
pub fn tar_header_and_padding(file: &str, size: u64) -> (Vec<u8>, usize) {
    let mut header = tar::Header::new_ustar();
    let name = &file[run_prefix(file).rfind('/').map_or(0, |at| at + 1)..];
    // The end of a long name is kept, because it shows which of the run's files this is.
    let cut =
        (0..=name.len()).find_map(|at| name.get(at..).filter(|end| end.len() <= MAX_NAME_BYTES));
    // This can fail only for a longer name.
    let _ = header.set_path(cut.unwrap_or(name));
    header.set_size(size);
    header.set_entry_type(tar::EntryType::Regular);
    header.set_cksum();
    (header.as_bytes().to_vec(), (size.wrapping_neg() % BLOCK_BYTES) as usize)
}

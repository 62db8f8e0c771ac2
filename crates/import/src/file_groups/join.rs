//! Joins the files of one run into a single draft.

use fwit_run_file::import_source::file_stem;

use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::tools::locust_files;
use crate::tools::locust_files::LOCUST_TOOL_NAME;

/// The draft of one of a run's files.
pub(crate) struct RunPart {
    pub file: String,
    pub draft: RunDraft,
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
        let tolerance = locust_files::tolerated_missing_share(&part.draft, seconds);
        let is_complete = part.draft.request_count() as f64 >= all * (1.0 - tolerance);
        CheckedPart { part, is_complete }
    };
    parts.into_iter().map(check).collect()
}

/// The most detailed of the files that have all requests is the run. The other ones add what they
/// can, and those with fewer requests are left out.
pub(super) fn join_parts(run: &str, parts: Vec<RunPart>) -> JoinedRun {
    let file_count = parts.len();
    let (failures, mut parts): (Vec<_>, Vec<_>) =
        parts.into_iter().partition(|part| locust_files::has_only_failures(&part.draft));
    parts.sort_by_key(|RunPart { draft, .. }| {
        (
            draft.source_info.carries,
            locust_files::is_history(draft),
            std::cmp::Reverse(draft.reported_summaries.len()),
        )
    });
    let mut parts = check_completeness(parts);
    let Some(main) = parts.iter().position(|part| part.is_complete) else {
        let file = failures.into_iter().next().map(|part| part.file).unwrap_or_default();
        return JoinedRun {
            main_file: file.clone(),
            files: file,
            draft: Err(locust_files::missing_main_file_error()),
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
        } else if locust_files::try_merge(&mut draft, other.draft) {
            files.push(other.file);
        }
    }
    for other in failures {
        files.extend(locust_files::try_merge(&mut draft, other.draft).then_some(other.file));
    }
    if file_count > 1 && draft.source_info.tool == LOCUST_TOOL_NAME {
        draft.name = format!("{LOCUST_TOOL_NAME}: {}", file_stem(run));
    }
    JoinedRun { main_file, files: files.join(", "), draft: Ok(draft) }
}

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

/// Locust writes its CSV files once per second, so the last requests may be missing there.
fn has_all_requests(part: &RunDraft, fullest: &RunDraft) -> bool {
    let all = fullest.request_count() as f64;
    let seconds = fullest.duration_s.unwrap_or(1.0).max(1.0);
    let tolerance =
        if part.source_info.tool == LOCUST_TOOL_NAME { 2.0 / seconds + 0.05 } else { 0.0 };
    part.request_count() as f64 >= all * (1.0 - tolerance)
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
    let fullest = parts.iter().map(|part| &part.draft).max_by_key(|draft| draft.request_count());
    let is_complete = Vec::from_iter(
        parts
            .iter()
            .map(|part| fullest.is_some_and(|fullest| has_all_requests(&part.draft, fullest))),
    );
    let Some(main) = is_complete.iter().position(|is_complete| *is_complete) else {
        let file = failures.into_iter().next().map(|part| part.file).unwrap_or_default();
        return JoinedRun {
            main_file: file.clone(),
            files: file,
            draft: Err(locust_files::missing_main_file_error()),
        };
    };
    let RunPart { file: main_file, mut draft } = parts.remove(main);
    let others_complete = is_complete.iter().enumerate().filter(|(index, _)| *index != main);
    let mut files = vec![main_file.clone()];
    for (other, (_, is_complete)) in parts.into_iter().zip(others_complete) {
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

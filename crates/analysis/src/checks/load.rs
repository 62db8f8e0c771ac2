//! The check that the load ran as planned.

use fwit_run_file::checks::CheckStatus::{Inconclusive, NotChecked, Passed};
use fwit_run_file::format::RunFile;
use fwit_run_file::parts::JoinedParts;
use fwit_run_file::timeline::RunEndReason;

use super::StatusAndDetail;

pub(super) fn evaluate_load_completed(file: &RunFile) -> StatusAndDetail {
    if let Some(problems) = file.joined.as_ref().and_then(JoinedParts::describe_problems) {
        return (NotChecked, problems);
    }
    let lost = file.browsers.iter().filter(|browser| !browser.is_complete()).count();
    let is_aborted = file.thresholds.iter().any(|threshold| threshold.stopped);
    match file.ended {
        _ if lost > 0 => {
            (NotChecked, format!("{lost} of {} browsers did not finish", file.browsers.len()))
        }
        RunEndReason::Recovered => {
            (NotChecked, "fwit was closed, killed or crashed during the run".into())
        }
        RunEndReason::Stopped if is_aborted => (Inconclusive, "a threshold ended it early".into()),
        RunEndReason::Stopped => (Inconclusive, "it was stopped early".into()),
        RunEndReason::Completed => match file.describe_unsent_load() {
            Some(unsent) => (Inconclusive, format!("{unsent}: {}", file.traffic.unsent_cause)),
            None => (Passed, "it ran as planned".into()),
        },
    }
}

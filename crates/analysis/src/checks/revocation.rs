//! The check that the credentials of revoked clients stop working.

use fwit_run_file::checks::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use fwit_run_file::format::RunFile;
use fwit_run_file::text_format::format_count_with_noun;

use super::StatusAndDetail;

/// `None` if no client was revoked.
pub(super) fn evaluate_revocations(file: &RunFile) -> Option<StatusAndDetail> {
    let all = Vec::from_iter(file.faults.iter().flat_map(|fault| &fault.revocations));
    if all.is_empty() {
        return None;
    }
    if let Some((client, operation)) =
        all.iter().find_map(|found| Some((found.client, found.accepted.first()?)))
    {
        let count = all.iter().filter(|found| !found.accepted.is_empty()).count();
        let clients = format_count_with_noun(all.len() as u64, "revoked client");
        return Some((
            Failed,
            format!(
                "{count} of {clients} still had access after five seconds, such as client {client} with “{operation}”"
            ),
        ));
    }
    if let Some(unseen) = all.iter().find(|found| !found.is_refused_late) {
        return Some((
            NotChecked,
            format!(
                "no request of client {} was refused five seconds or more after its revocation",
                unseen.client
            ),
        ));
    }
    if let Some(operation) = all.iter().find_map(|found| found.maybe_public.first()) {
        return Some((
            Inconclusive,
            format!(
                "“{operation}” was never refused, although other operations were. It may need no credentials"
            ),
        ));
    }
    let refusals = all.iter().map(|found| found.refusals).fold(0, u64::saturating_add);
    Some((
        Passed,
        format!(
            "no request of {} succeeded after five seconds; {} refused as expected",
            format_count_with_noun(all.len() as u64, "revoked client"),
            format_count_with_noun(refusals, "request")
        ),
    ))
}

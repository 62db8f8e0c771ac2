//! Handles the requests that failed in a recording: a flow leaves them out, and a mix warns of
//! them.

use std::collections::BTreeSet;

use crate::imported_request::ImportedRequest;
use crate::notes::Notes;

/// A step that fails would end every pass.
pub(crate) fn leave_out_failed_requests(requests: &mut Vec<ImportedRequest>, notes: &mut Notes) {
    requests.retain(|request| {
        let Some(response) = request.response.as_ref().filter(|response| response.has_failed())
        else {
            return true;
        };
        notes.push(format!(
            "Left out, because it got the status {} in the recording: {}.",
            response.status,
            request.label()
        ));
        false
    });
}

/// Notes the requests that never succeeded in the recording.
pub(crate) fn note_failed_requests(requests: &[ImportedRequest], notes: &mut Notes) {
    let failure = |request: &ImportedRequest| {
        Some(request.response.as_ref().filter(|response| response.has_failed())?.status)
    };
    let succeeded = requests.iter().filter(|request| failure(request).is_none());
    let succeeded = BTreeSet::from_iter(succeeded.map(|request| (request.label(), &request.body)));
    for request in
        requests.iter().filter(|request| !succeeded.contains(&(request.label(), &request.body)))
    {
        notes.extend(failure(request).map(|status| {
            format!(
                "{} got the status {status} in the recording, so it will probably fail.",
                request.label()
            )
        }));
    }
}

//! The earlier part of a recording, in which the source of a value is searched.

use std::ops::Range;

use fwit_plan::protocol::file::CaptureSpec;

use crate::flow::fields::{FieldPlace, list_fields};
use crate::imported_request::ImportedRequest;
use crate::recorded_response::RecordedResponse;
use crate::search_endpoints::is_read;

/// Where a value comes from.
pub(super) struct Source {
    /// The index of the request whose response has it.
    pub index: usize,
    pub place: CaptureSpec,
}

/// A request with its recorded response.
pub(super) struct Exchange<'a> {
    pub index: usize,
    pub request: &'a ImportedRequest,
    pub response: &'a RecordedResponse,
}

/// Bounds the time for a long recording: the responses that are searched for a new value.
const MAX_EARLIER_RESPONSES: usize = 100;

/// The requests whose responses are searched, the oldest first.
pub(super) fn recent_responses(earlier: &[ImportedRequest]) -> impl Iterator<Item = Exchange<'_>> {
    let recent: Range<usize> = earlier.len().saturating_sub(MAX_EARLIER_RESPONSES)..earlier.len();
    recent.filter_map(|index| {
        let request = &earlier[index];
        Some(Exchange { index, request, response: request.response.as_deref()? })
    })
}

pub(super) fn sent_values(request: &ImportedRequest) -> Vec<String> {
    let fields = [FieldPlace::Query, FieldPlace::Body].map(|place| list_fields(request, place));
    fields.into_iter().flatten().map(|(_, value)| value).collect()
}

pub(super) fn is_write(request: &ImportedRequest) -> bool {
    !is_read(request.method_or_default(), &request.path)
}

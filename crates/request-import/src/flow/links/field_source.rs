//! Finds the response from which the value of a field comes.

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_csrf_name;

use super::earlier::{Exchange, Source, recent_responses, sent_values};
use crate::flow::fields::{Field, FieldPlace};
use crate::flow::places::hidden_field;
use crate::imported_request::ImportedRequest;

pub(super) fn find_value(value: &str, earlier: &[ImportedRequest]) -> Option<Source> {
    recent_responses(earlier).find_map(|Exchange { index, request, response }| {
        let in_json = response.json.iter().find(|found| found.text == value);
        let in_text = || {
            let text = response.body.contains(value).then_some(response)?;
            text.find_in_text("", value, &sent_values(request))
        };
        let place = in_json.map(|found| CaptureSpec::Pointer(found.pointer.clone()));
        let place = place.or_else(|| response.find_in_headers(value)).or_else(in_text)?;
        Some(Source { index, place })
    })
}

/// Without recorded pages, a form's CSRF token is taken to be a hidden field of the last page.
pub(super) fn guess_form(field: &Field<'_>, earlier: &[ImportedRequest]) -> Option<Source> {
    let Exchange { index, response: page, .. } =
        recent_responses(earlier).filter(|exchange| exchange.response.is_page).last()?;
    let is_guess =
        field.place == FieldPlace::Body && is_csrf_name(field.name) && page.body.is_empty();
    is_guess.then(|| Source { index, place: hidden_field(field.name) })
}

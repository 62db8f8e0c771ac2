//! Sends a search with POST if a browser can't send its body with GET.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::edit::SEARCH_ENDPOINTS;

use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::urls::last_path_segment;

pub(crate) fn method_to_send(raw: &ImportedRequest, notes: &mut Notes) -> HttpMethod {
    let has_body = raw.body.as_ref().is_some_and(|body| !body.is_empty());
    let last = last_path_segment(&raw.path);
    let accepts_both = SEARCH_ENDPOINTS.contains(&last) && last.starts_with('_');
    if raw.method != Some(HttpMethod::Get) || !has_body || !accepts_both {
        return raw.method_or_default();
    }
    notes.push(format!(
        "A browser sends no body with GET: {} is sent with POST instead. With --native, you can set its method to GET.",
        raw.path
    ));
    HttpMethod::Post
}

//! Treats searches as reads, although they have a body.

use fwit_plan::protocol::HttpMethod;

use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::urls::last_path_segment;

/// Final path segments of endpoints that read with POST, because the request has a body. Those that
/// begin with `_` are Elasticsearch's, and accept GET as well.
const SEARCH_ENDPOINTS: [&str; 9] =
    ["_count", "_mget", "_msearch", "_search", "count", "find", "query", "range", "search"];

pub(crate) fn is_read(method: HttpMethod, path: &str) -> bool {
    !method.has_body()
        || method == HttpMethod::Post && SEARCH_ENDPOINTS.contains(&last_path_segment(path))
}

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

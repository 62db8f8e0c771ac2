//! What a recording shows besides its requests: the responses and their times.

use std::rc::Rc;

use fwit_plan::protocol::HttpMethod;

use super::json_values::{JsonValue, list_json_values};
use crate::ImportedRequest;
use crate::notes::Notes;
use crate::urls::split_origin_and_path;

/// A browser follows a redirect at once, so few other requests come in between.
const MAX_REQUESTS_BEFORE_NEXT_HOP: usize = 20;

#[derive(Clone, Debug, Default)]
pub(crate) struct RecordedResponse {
    /// After redirects, that of the last response. 0 if it was not recorded.
    pub status: u64,
    /// Those of all hops, in order.
    pub headers: Vec<(String, String)>,
    /// Empty if it was not recorded.
    pub body: String,
    pub json: Vec<JsonValue>,
    pub is_page: bool,
    /// The path that the redirects have led to.
    pub final_path: Option<String>,
    pub span: Option<TimeSpan>,
}

/// From the start of a request to the end of its response, in Unix milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TimeSpan {
    pub start_ms: f64,
    pub end_ms: f64,
}

impl RecordedResponse {
    pub fn with_body(self, body: String) -> RecordedResponse {
        RecordedResponse { json: list_json_values(&body), body, ..self }
    }

    pub fn has_failed(&self) -> bool {
        self.status >= 400
    }

    pub fn location(&self) -> Option<&str> {
        self.header_values("location").next()
    }

    /// The names and values of the cookies that it sets.
    pub fn cookies(&self) -> impl Iterator<Item = (&str, &str)> {
        let pairs = self.header_values("set-cookie").flat_map(str::lines);
        let pairs = pairs.filter_map(|cookie| cookie.split(';').next()?.split_once('='));
        pairs.map(|(name, value)| (name.trim(), value.trim().trim_matches('"')))
    }

    fn header_values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let named = self.headers.iter().filter(move |(other, _)| other.eq_ignore_ascii_case(name));
        named.map(|(_, value)| value.as_str())
    }

    fn is_redirect(&self) -> bool {
        [301, 302, 303, 307, 308].contains(&self.status)
    }
}

/// Removes the requests that only followed a redirect, which fwit follows itself.
pub(crate) fn merge_redirects(requests: &mut Vec<ImportedRequest>) {
    // From the end, so that the next hop already has the end of its chain.
    for index in (0..requests.len()).rev() {
        let Some(hop) = find_next_hop(&requests[index], &requests[index + 1..]) else { continue };
        let next = requests.remove(index + 1 + hop);
        let (Some(first), Some(last)) = (requests[index].response.take(), next.response) else {
            continue;
        };
        let last = Rc::unwrap_or_clone(last);
        requests[index].response = Some(Rc::new(RecordedResponse {
            headers: [first.headers.clone(), last.headers].concat(),
            final_path: last.final_path.or(Some(next.path)),
            span: first
                .span
                .zip(last.span)
                .map(|(first, last)| TimeSpan { end_ms: last.end_ms, ..first }),
            ..last
        }));
    }
}

fn find_next_hop(request: &ImportedRequest, later: &[ImportedRequest]) -> Option<usize> {
    let response = request.response.as_ref().filter(|response| response.is_redirect())?;
    let location = response.location()?;
    let path = match split_origin_and_path(location).filter(|_| location.contains("://")) {
        Some((origin, path)) => (origin == request.origin).then_some(path)?,
        None if location.starts_with('/') => location.split('#').next()?.into(),
        None => format!("{}/{location}", request.path.split('?').next()?.rsplit_once('/')?.0),
    };
    // Only 307 and 308 keep the method.
    let method = if response.status >= 307 { request.method } else { Some(HttpMethod::Get) };
    let mut candidates = later.iter().take(MAX_REQUESTS_BEFORE_NEXT_HOP);
    candidates.position(|next| {
        next.origin == request.origin && next.path == path && next.method == method
    })
}

/// A step that fails would end every pass.
pub(super) fn leave_out_failed_requests(requests: &mut Vec<ImportedRequest>, notes: &mut Notes) {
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

//! Merges each chain of redirects in a recording into its first request.

use std::rc::Rc;

use fwit_plan::protocol::HttpMethod;

use crate::imported_request::ImportedRequest;
use crate::recorded_response::{RecordedResponse, TimeSpan};
use crate::urls::{OriginAndPath, split_origin_and_path};

/// A browser follows a redirect at once, so few other requests come in between.
const MAX_REQUESTS_BEFORE_NEXT_HOP: usize = 20;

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
        Some(OriginAndPath { origin, path }) => (origin == request.origin).then_some(path)?,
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

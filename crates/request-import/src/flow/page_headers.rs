//! Keeps `Origin` and `Referer`, which frameworks check against the server's own address.

use fwit_plan::protocol::NODE_PLACEHOLDER;
use fwit_plan::protocol::edit::{is_literal_id, strip_query};

use crate::id_names::is_distinctive;
use crate::imported_request::ImportedRequest;
use crate::urls::parse_http_url;

/// Makes them relative to the node. `recorded_path` is the request's path before it got its links.
pub(super) fn derive_from_node(request: &mut ImportedRequest, recorded_path: &str) {
    let links = Vec::from_iter(
        strip_query(recorded_path).split('/').zip(strip_query(&request.path).split('/')),
    );
    for (name, value) in &mut request.headers {
        let Some(page) = parse_http_url(value).filter(|page| page.origin == request.origin) else {
            continue;
        };
        if name.eq_ignore_ascii_case("origin") {
            *value = NODE_PLACEHOLDER.into();
        } else if name.eq_ignore_ascii_case("referer") {
            *value = format!("{NODE_PLACEHOLDER}{}", replace_ids(&page.path, &links));
        }
    }
}

/// The path ends before an ID that the request itself lacks: it is outdated, and may be a secret.
fn replace_ids(path: &str, links: &[(&str, &str)]) -> String {
    let mut segments = Vec::new();
    for (index, segment) in path.split(['?', ';']).next().unwrap_or_default().split('/').enumerate()
    {
        match links.get(index) {
            Some((recorded, linked)) if *recorded == segment => segments.push(*linked),
            _ if is_literal_id(segment) || is_distinctive(segment) || segment.contains("${") => {
                return segments.join("/") + "/";
            }
            _ => segments.push(segment),
        }
    }
    segments.join("/")
}

//! The name of a plan that only requests some URLs.

use crate::plan::Plan;
use crate::protocol::HttpMethod;

/// The first method and URL are cut off at this length.
const MAX_URL_NAME_CHARS: usize = 100;

impl Plan {
    /// `GET http://host/health`, without the secrets in its query.
    pub fn name_from_urls(&self) -> String {
        let nodes = &self.cluster.nodes;
        let operations = &self.cluster.protocol.source_file().operations;
        let label = operations.first().map(|spec| spec.request.label()).unwrap_or_default();
        let origin = nodes.first().map(|node| node.url.to_string()).unwrap_or_default();
        let first: String = label
            .replacen(' ', &format!(" {origin}"), 1)
            .chars()
            .take(MAX_URL_NAME_CHARS)
            .collect();
        match nodes.len() * operations.len() {
            0 | 1 => first,
            count => format!("{first} and {} more", count - 1),
        }
    }

    /// Whether its name has the form of [`Plan::name_from_urls`], perhaps for earlier URLs.
    pub fn has_name_of_urls(&self) -> bool {
        let words = Vec::from_iter(self.name.split(' '));
        let ([method, url] | [method, url, "and", _, "more"]) = words[..] else { return false };
        HttpMethod::ALL.iter().any(|known| known.name() == method)
            && url.contains("://")
            && !self.cluster.protocol.sends_status_requests()
    }
}

//! Decides where a request goes whose path begins with a captured URL.

use std::borrow::Cow;

use fwit_plan::plan::{BaseUrl, ClusterConfig};
use fwit_plan::protocol::{DynamicValues, Operation, ProtocolRequest, RequestHeaders};
use fwit_plan::secret::{ForeignText, Redactor, is_secret_header};
use fwit_plan::url_parts::{UrlParts, resolve_path, split_origin_and_path};

/// The request's path then begins at an origin, and not at the base URL of a node.
#[derive(Debug)]
pub(crate) enum UrlTarget {
    /// `None` for an absolute path, which any node may get.
    Node(Option<u16>),
    /// A trusted origin that is no node.
    Trusted(String),
    Untrusted(ForeignText),
    Invalid,
}

impl UrlTarget {
    /// Also returns the path and the query.
    pub fn resolve(url: &str, cluster: &ClusterConfig) -> (UrlTarget, String) {
        let with_scheme = match (url.starts_with("//"), cluster.nodes.first()) {
            (true, Some(node)) if node.url.is_secure() => Cow::Owned(format!("https:{url}")),
            (true, _) => Cow::Owned(format!("http:{url}")),
            _ if url.starts_with('/') => return (UrlTarget::Node(None), url.into()),
            _ => Cow::Borrowed(url),
        };
        let parts = UrlParts::new(&with_scheme);
        let Some(origin) = BaseUrl::parse(parts.before_path).ok().filter(|_| parts.is_http())
        else {
            return (UrlTarget::Invalid, "/".into());
        };
        let path = format!("/{}", parts.target().strip_prefix('/').unwrap_or(parts.target()));
        let target = match find_node(cluster, &origin, &path) {
            Some(node) => UrlTarget::Node(Some(node)),
            None if cluster.allowed_api_key_origins().contains(&origin) => {
                UrlTarget::Trusted(origin.origin())
            }
            None => UrlTarget::Untrusted(origin.origin().into()),
        };
        (target, path)
    }

    /// Leaves only the path and the query of the URL in the request.
    pub fn take_from(
        http: &mut ProtocolRequest<'_>,
        operation: &Operation,
        values: &dyn DynamicValues,
        cluster: &ClusterConfig,
    ) -> UrlTarget {
        let base = || values.named_value(operation.url_name()?)?.base_url;
        if is_relative_path_or_query(&http.path)
            && let Some(base) = base()
        {
            let (origin, path) = split_origin_and_path(&base)
                .filter(|_| !base.starts_with('/'))
                .unwrap_or(("", &base));
            http.path = format!("{origin}{}", resolve_path(path, &http.path)).into();
        }
        let (target, path) = UrlTarget::resolve(&http.path, cluster);
        http.path = path.into();
        if !target.is_node() {
            let mut list = http.headers.list.clone();
            list.retain(|(name, _)| {
                !is_secret_header(name) && !operation.shared_header_names.contains(name)
            });
            http.headers = Cow::Owned(RequestHeaders {
                captured: http.headers.captured.clone(),
                is_anonymous: true,
                ..RequestHeaders::new(None, list)
            });
        }
        target
    }

    pub fn is_node(&self) -> bool {
        matches!(self, UrlTarget::Node(_))
    }

    /// Whether the URL has chosen the server, and not the client.
    pub fn names_server(&self) -> bool {
        !matches!(self, UrlTarget::Node(None))
    }

    pub fn node(&self) -> Option<u16> {
        match self {
            UrlTarget::Node(node) => *node,
            _ => None,
        }
    }

    /// Where the request goes instead of the base URL of a node. `None` if it is not sent.
    pub fn origin<'a>(&'a self, base: &'a str) -> Option<&'a str> {
        match self {
            UrlTarget::Node(_) => Some(UrlParts::new(base).before_path),
            UrlTarget::Trusted(origin) => Some(origin),
            UrlTarget::Untrusted(_) | UrlTarget::Invalid => None,
        }
    }

    /// Why the request is not sent.
    pub fn describe_refusal(&self, operation: &Operation, redactor: &Redactor) -> String {
        let name = operation.url_name().unwrap_or_default();
        let UrlTarget::Untrusted(origin) = self else {
            return format!("not sent, because ${{{name}}} is neither an HTTP URL nor a path");
        };
        let origin = redactor.redact(origin);
        format!(
            "not sent, because ${{{name}}} leads to {origin}, which is no node. To allow it, add --trust {origin}"
        )
    }
}

/// An empty reference, or a fragment, would be the URL of its own response. It is more likely a missing
/// value, and a delete must not go to the collection for it.
pub(super) fn is_relative_path_or_query(text: &str) -> bool {
    let first_segment = text.split(['/', '?', '#']).next().unwrap_or_default();
    text.starts_with('?') || !first_segment.is_empty() && !first_segment.contains(':')
}

/// Behind a proxy, nodes differ only in a prefix of the path. All names of this machine are one host.
fn find_node(cluster: &ClusterConfig, origin: &BaseUrl, path: &str) -> Option<u16> {
    let is_at_origin = |url: &&BaseUrl| {
        (url.is_secure(), url.port()) == (origin.is_secure(), origin.port())
            && (url.host() == origin.host() || url.is_loopback() && origin.is_loopback())
    };
    let candidates = (0..).zip(&cluster.nodes).flat_map(|(index, node)| {
        let urls = [&node.url].into_iter().chain(&node.extra_addresses).filter(is_at_origin);
        urls.map(move |url| {
            (url.host() != origin.host(), !path.starts_with(&format!("{}/", url.path())), index)
        })
    });
    candidates.min().map(|(_, _, index)| index)
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;

    use super::*;

    #[test]
    fn a_url_leads_to_a_node_or_a_trusted_origin_or_nowhere() {
        let mut cluster = preset_plan("quick").unwrap().cluster;
        let urls = ["http://127.0.0.1:1", "http://proxy/n1", "http://proxy/n10"];
        for (node, url) in cluster.nodes.iter_mut().zip(urls) {
            node.url = BaseUrl::parse(url).unwrap();
        }
        cluster.trusted_origins = vec![BaseUrl::parse("https://files").unwrap()];
        for (url, expected) in [
            ("/a?next=http://b", "None /a?next=http://b"),
            ("http://localhost:1?x", "Some(0) /?x"),
            ("HTTP://PROXY:80/n10/a", "Some(2) /n10/a"),
            ("//proxy/other", "Some(1) /other"),
            ("https://files/a?signature=1", "https://files /a?signature=1"),
            ("http://files/a", "untrusted /a"),
            ("http://127.0.0.1:2/a", "untrusted /a"),
            ("//elsewhere/a", "untrusted /a"),
            ("http://proxy@elsewhere/a", "invalid /"),
            ("file:///etc/hosts", "invalid /"),
            ("proxy/a", "invalid /"),
            ("", "invalid /"),
        ] {
            let (target, path) = UrlTarget::resolve(url, &cluster);
            let target = match target {
                UrlTarget::Node(node) => format!("{node:?}"),
                UrlTarget::Trusted(origin) => origin,
                UrlTarget::Untrusted(_) => "untrusted".into(),
                UrlTarget::Invalid => "invalid".into(),
            };
            assert_eq!(format!("{target} {path}"), expected);
        }
    }
}

//! Builds a protocol that sends exactly the given URLs, as `fwit run URL` does.

use std::collections::BTreeSet;

use fwit_plan::protocol::edit::unique_operation_name;
use fwit_plan::protocol::file::{
    KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, RequestSpec,
};
use fwit_plan::protocol::{OperationKind, percent_decode};

use super::urls::{percent_encode_url, split_before_path, split_origin_and_path};
use super::{escape_unknown_placeholders, is_read};

/// The parts of a URL that a user has typed.
#[derive(Clone, PartialEq, Eq)]
pub struct TypedUrl {
    pub origin: String,
    /// With the query, as a protocol's template.
    pub path: String,
    /// `user:password`, decoded.
    pub credentials: Option<String>,
}

impl std::fmt::Debug for TypedUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TypedUrl").field("origin", &self.origin).finish_non_exhaustive()
    }
}

/// Whether a word is certainly a URL and not a file's name: it has a scheme or a port, or its host
/// is `localhost` or an IP address.
pub fn is_url(word: &str) -> bool {
    let host = split_before_path(word).0.rsplit('@').next().unwrap_or_default();
    word.contains("://")
        || host == "localhost"
        || host.parse::<std::net::Ipv4Addr>().is_ok()
        || host
            .rsplit_once(':')
            .is_some_and(|(name, port)| !name.is_empty() && port.parse::<u16>().is_ok())
}

impl TypedUrl {
    /// `None` unless it is an HTTP URL. The scheme may be left out.
    pub fn parse(url: &str) -> Option<TypedUrl> {
        let (origin, path) = split_origin_and_path(url)?;
        let authority = split_before_path(url).0.rsplit("://").next().unwrap_or_default();
        let credentials = authority.rsplit_once('@').map(|(credentials, _)| {
            percent_decode(credentials) + if credentials.contains(':') { "" } else { ":" }
        });
        Some(TypedUrl {
            origin,
            path: percent_encode_url(&escape_unknown_placeholders(&path)),
            credentials,
        })
    }
}

/// One operation for each path. `request` has the method, the body and its type.
pub fn protocol_for_paths(paths: &[&str], request: &RequestSpec) -> ProtocolFile {
    let mut names = BTreeSet::new();
    let operations = paths.iter().map(|path| {
        let request = RequestSpec { path: path.to_string(), ..request.clone() };
        let kind =
            if is_read(request.method, path) { OperationKind::Read } else { OperationKind::Write };
        let name = unique_operation_name("", &request, &mut names);
        OperationSpec::new(name, kind, KeySelectionSpec::Any, NO_POOL, request)
    });
    ProtocolFile { no_status_requests: true, ..ProtocolFile::new("HTTP", operations.collect()) }
}

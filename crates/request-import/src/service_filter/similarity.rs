//! The signs that two requests go to nodes of the same cluster.

use fwit_plan::protocol::edit::strip_query;

use crate::origins::{origin_host, scheme_and_port};

/// Ports that many unrelated services use, besides the scheme's default.
const COMMON_WEB_PORTS: [&str; 6] = ["3000", "5000", "8000", "8080", "8443", "8888"];

/// Whether two origins look like nodes of a cluster: they have the same port. If many services have
/// that port, their names may differ in numbers and single letters only.
pub(super) fn looks_like_same_cluster(a: &str, b: &str) -> bool {
    let of_a = scheme_and_port(a);
    let has_rare_port = of_a.port.is_some_and(|port| !COMMON_WEB_PORTS.contains(&port));
    of_a == scheme_and_port(b)
        && (has_rare_port || host_name_pattern(origin_host(a)) == host_name_pattern(origin_host(b)))
}

/// Nodes on one machine usually count their ports up.
pub(super) fn have_adjacent_ports(a: &str, b: &str) -> bool {
    const MAX_DISTANCE: u16 = 9;
    let port = |origin| scheme_and_port(origin).port?.parse::<u16>().ok();
    origin_host(a) == origin_host(b)
        && port(a).zip(port(b)).is_some_and(|(a, b)| a.abs_diff(b) <= MAX_DISTANCE)
}

/// A host's name without numbers and single letters: `node-.test` for `node-a.test`.
fn host_name_pattern(host: &str) -> String {
    let mut name = String::new();
    for part in host.split_inclusive(['-', '.', '_']) {
        let word = part.trim_end_matches(['-', '.', '_']);
        let word = word.trim_matches(|c: char| c.is_ascii_digit());
        name += if word.len() == 1 { "" } else { word };
        name += part.get(part.trim_end_matches(['-', '.', '_']).len()..).unwrap_or_default();
    }
    name
}

/// Whether two paths are the same, or in the same folder. Many services have folders such as
/// `/api/v1`, so these are compared on the same host only.
pub(super) fn are_paths_in_same_folder(a: &str, b: &str, same_host: bool) -> bool {
    let a = strip_query(a);
    let b = strip_query(b);
    let [folder_a, folder_b] =
        [a, b].map(|path| path.rsplit_once('/').map_or("", |(folder, _)| folder));
    let is_version =
        |part: &str| part.strip_prefix('v').is_some_and(|n| n.bytes().all(|b| b.is_ascii_digit()));
    let is_common = |part: &str| part.is_empty() || part == "api" || is_version(part);
    let is_distinctive = folder_a.matches('/').count() > 1 && !folder_a.split('/').all(is_common);
    let is_same_path = a == b && a != "/";
    let is_same_folder = folder_a == folder_b && !folder_a.is_empty();
    is_same_path || (is_same_folder && (same_host || is_distinctive))
}

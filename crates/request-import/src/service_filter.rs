//! Finds the requests that belong to the cluster. The text may have requests to other services,
//! which must not be loaded.

use fwit_plan::protocol::edit::strip_query;

use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::origins::{
    SchemeAndPort, is_local_or_private_origin, origin_host, registrable_domain, scheme_and_port,
};
use crate::urls::last_path_segment;

/// Final path segments of login endpoints, which usually belong to another service.
pub(crate) const LOGIN_ENDPOINTS: [&str; 6] =
    ["login", "signin", "token", "oauth", "auth", "session"];

const DOWNLOAD_EXTENSIONS: [&str; 7] = [".sh", ".gz", ".tgz", ".xz", ".zip", ".deb", ".rpm"];
/// Parts of the host names of analytics and monitoring services.
const TRACKER_HOST_KEYWORDS: [&str; 14] = [
    "amplitude",
    "analytics",
    "clarity",
    "datadog",
    "doubleclick",
    "facebook",
    "googletagmanager",
    "hotjar",
    "mixpanel",
    "newrelic",
    "nr-data",
    "posthog",
    "segment",
    "sentry",
];

/// How likely an origin is the service under test, the least likely first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Affinity {
    Tracker,
    Unknown,
    SameSite,
}

/// The requests to one origin.
struct OriginCounts {
    origin: String,
    /// Those that are not for a login or a download.
    relevant: usize,
    total: usize,
}

/// Keeps a recorded page's requests to its own service: the one on the page's site, if any;
/// otherwise the one that received the most. `pages` are the origins of the recorded pages.
pub(crate) fn keep_page_service_requests(
    requests: Vec<ImportedRequest>,
    pages: &[String],
    notes: &mut Notes,
) -> Vec<ImportedRequest> {
    let rank = |origin: &str| {
        let same_site = pages.iter().any(|page| {
            registrable_domain(origin_host(page)) == registrable_domain(origin_host(origin))
        });
        let is_tracker =
            TRACKER_HOST_KEYWORDS.iter().any(|word| origin_host(origin).contains(word));
        if same_site {
            Affinity::SameSite
        } else if is_tracker {
            Affinity::Tracker
        } else {
            Affinity::Unknown
        }
    };
    keep_best_ranked_service(requests, notes, rank, |raw, origin, _| {
        looks_like_same_cluster(&raw.origin, origin)
    })
}

/// Keeps the requests to the service that received the most. Its nodes share an uncommon port, have
/// similar names, or receive requests for paths in the same directories.
pub(crate) fn keep_main_service_requests(
    requests: Vec<ImportedRequest>,
    notes: &mut Notes,
) -> Vec<ImportedRequest> {
    let any = |_: &str| Affinity::Unknown;
    keep_best_ranked_service(requests, notes, any, |raw, origin, paths| {
        raw.origin.is_empty()
            || looks_like_same_cluster(&raw.origin, origin)
            || have_adjacent_ports(&raw.origin, origin)
                && paths.iter().any(|path| path == strip_query(&raw.path))
            || paths.iter().any(|path| {
                are_paths_in_same_folder(
                    path,
                    &raw.path,
                    origin_host(&raw.origin) == origin_host(origin),
                )
            })
    })
}

fn keep_best_ranked_service(
    mut requests: Vec<ImportedRequest>,
    notes: &mut Notes,
    preference: impl Fn(&str) -> Affinity,
    belongs_to_service: impl Fn(&ImportedRequest, &str, &[String]) -> bool,
) -> Vec<ImportedRequest> {
    unify_origin_aliases(&mut requests);
    let counts = count_by_origin(&requests);
    let rank = |counts: &OriginCounts| {
        let is_local = is_local_or_private_origin(&counts.origin);
        (preference(&counts.origin), counts.relevant, is_local, counts.total)
    };
    // Reversed, so that the first origin wins a tie.
    let Some(best) = counts.into_iter().rev().max_by_key(rank) else { return requests };
    let main_origin = best.origin;
    let same_origin = requests.iter().filter(|raw| raw.origin == main_origin);
    let paths: Vec<String> = same_origin.map(|raw| strip_query(&raw.path).to_string()).collect();
    let (kept_requests, others): (Vec<ImportedRequest>, Vec<ImportedRequest>) =
        requests.into_iter().partition(|raw| belongs_to_service(raw, &main_origin, &paths));
    for OriginCounts { origin, total: count, .. } in count_by_origin(&others) {
        let requests = if count == 1 { "1 request" } else { &format!("{count} requests") };
        notes
            .push(format!("Left out: {requests} to {origin}, another service than {main_origin}."));
    }
    kept_requests
}

/// Gives each server one origin: `localhost` and `127.0.0.1` are the same, and so are addresses
/// with and without the scheme's port.
fn unify_origin_aliases(requests: &mut [ImportedRequest]) {
    let mut known: Vec<(String, String)> = Vec::new();
    for raw in requests.iter_mut().filter(|raw| !raw.origin.is_empty()) {
        let SchemeAndPort { scheme, port } = scheme_and_port(&raw.origin);
        let host = origin_host(&raw.origin).to_ascii_lowercase();
        let host =
            if ["localhost", "[::1]"].contains(&host.as_str()) { "127.0.0.1" } else { &host };
        let server = format!("{scheme}://{host}:{}", port.unwrap_or_default());
        match known.iter().find(|(name, _)| *name == server) {
            Some((_, first)) => raw.origin.clone_from(first),
            None => known.push((server, raw.origin.clone())),
        }
    }
}

/// In the order of their first requests. Requests without an origin are not counted.
fn count_by_origin(requests: &[ImportedRequest]) -> Vec<OriginCounts> {
    let mut all: Vec<OriginCounts> = Vec::new();
    for raw in requests.iter().filter(|raw| !raw.origin.is_empty()) {
        let last = last_path_segment(&raw.path);
        let is_download = DOWNLOAD_EXTENSIONS.iter().any(|end| last.ends_with(end));
        let relevant = usize::from(!LOGIN_ENDPOINTS.contains(&last) && !is_download);
        match all.iter_mut().find(|counts| counts.origin == raw.origin) {
            Some(counts) => {
                counts.relevant += relevant;
                counts.total += 1;
            }
            None => all.push(OriginCounts { origin: raw.origin.clone(), relevant, total: 1 }),
        }
    }
    all
}

/// Ports that many unrelated services use, besides the scheme's default.
const COMMON_WEB_PORTS: [&str; 6] = ["3000", "5000", "8000", "8080", "8443", "8888"];

/// Whether two origins look like nodes of a cluster: they have the same port. If many services have
/// that port, their names may differ in numbers and single letters only.
fn looks_like_same_cluster(a: &str, b: &str) -> bool {
    let of_a = scheme_and_port(a);
    let has_rare_port = of_a.port.is_some_and(|port| !COMMON_WEB_PORTS.contains(&port));
    of_a == scheme_and_port(b)
        && (has_rare_port || host_name_pattern(origin_host(a)) == host_name_pattern(origin_host(b)))
}

/// Nodes on one machine usually count their ports up.
fn have_adjacent_ports(a: &str, b: &str) -> bool {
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
fn are_paths_in_same_folder(a: &str, b: &str, same_host: bool) -> bool {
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

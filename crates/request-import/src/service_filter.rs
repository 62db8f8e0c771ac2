//! Finds the requests that belong to the cluster. The text may have requests to other services,
//! which must not be loaded.

mod similarity;

use fwit_plan::protocol::edit::strip_query;

use self::similarity::{are_paths_in_same_folder, have_adjacent_ports, looks_like_same_cluster};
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

//! Decides what becomes of each header of an imported request.

use std::collections::BTreeMap;

use fwit_plan::protocol::file::AuthSpec;
use fwit_plan::protocol::is_forbidden_header;
use fwit_plan::secret::{is_csrf_name, is_secret_name};

use crate::auth::auth_spec_from_header;
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::placeholders::Placeholders;

/// Headers that a browser adds by itself, so they are left out of its recordings. Conditional
/// headers are included, because their responses have no content.
const BROWSER_MANAGED_HEADERS: [&str; 8] = [
    "accept-language",
    "cache-control",
    "if-modified-since",
    "if-none-match",
    "pragma",
    "priority",
    "upgrade-insecure-requests",
    "user-agent",
];

const COOKIES_LEFT_OUT_NOTE: &str = "A page can't set cookies: they were left out. Paste the requests into the page of `fwit serve --native`, or pass the cookies with -H.";

/// What becomes of one header of an imported request.
enum HeaderRole {
    ContentType,
    /// It is kept as it is, and replaces an earlier one of its name.
    Verbatim,
    Cookie,
    /// A CSRF token whose cookie is not sent.
    OrphanedCsrfToken,
    Secret,
    /// `Host`, with another value than the request's address.
    OtherHost,
    /// fwit sends the same by itself.
    Implied,
    SetByBrowser,
    /// It is kept, and joined with an earlier one of its name.
    Ordinary,
}

/// `value` and `name` are trimmed.
fn classify_header(
    name: &str,
    value: &str,
    raw: &ImportedRequest,
    is_from_browser: bool,
) -> HeaderRole {
    let lower = name.to_ascii_lowercase();
    match lower.as_str() {
        "content-type" => HeaderRole::ContentType,
        "cookie" => HeaderRole::Cookie,
        _ if raw.is_step && is_template(value) => HeaderRole::Verbatim,
        _ if raw.has_cookies && is_csrf_name(name) => HeaderRole::Verbatim,
        _ if lower.contains("csrf") || lower.contains("xsrf") => HeaderRole::OrphanedCsrfToken,
        // Jira's `X-Atlassian-Token: no-check` is a constant.
        _ if is_secret_name(name) && value != "no-check" => HeaderRole::Secret,
        "host" if !raw.origin.is_empty() && !raw.origin.ends_with(value) => HeaderRole::OtherHost,
        "host" | "content-length" => HeaderRole::Implied,
        "accept" if value == "*/*" => HeaderRole::Implied,
        _ if is_forbidden_header(&lower) => HeaderRole::SetByBrowser,
        other if is_from_browser && BROWSER_MANAGED_HEADERS.contains(&other) && value != "*" => {
            HeaderRole::SetByBrowser
        }
        _ => HeaderRole::Ordinary,
    }
}

/// Whether a request was recorded by a browser, or copied from one.
fn is_from_browser(raw: &ImportedRequest) -> bool {
    raw.is_recorded
        || raw.headers.iter().any(|(name, _)| {
            name.to_ascii_lowercase().starts_with("sec-fetch-")
                || name.eq_ignore_ascii_case("sec-ch-ua")
        })
}

pub(super) struct SortedHeaders {
    /// Those that the protocol keeps.
    pub headers: BTreeMap<String, String>,
    pub content_type: Option<String>,
    pub secrets: Vec<AuthSpec>,
}

pub(super) fn sort_headers(raw: &ImportedRequest, notes: &mut Notes) -> SortedHeaders {
    let is_from_browser = is_from_browser(raw);
    let mut headers = BTreeMap::<String, String>::new();
    let mut content_type = None;
    let mut secrets: Vec<_> = raw.auth.iter().cloned().collect();
    let mut spellings = BTreeMap::new();
    for (name, value) in &raw.headers {
        let name = name.trim();
        let value = value.trim();
        match classify_header(name, value, raw, is_from_browser) {
            HeaderRole::ContentType => {
                content_type = Some(value.to_string()).filter(|kind| !kind.is_empty());
            }
            HeaderRole::Verbatim => {
                headers.insert(name.into(), value.into());
            }
            HeaderRole::Cookie => notes.push(COOKIES_LEFT_OUT_NOTE.into()),
            HeaderRole::OrphanedCsrfToken => notes.push(format!(
                "{name} was left out: it belongs to a cookie, and a page can't set cookies."
            )),
            HeaderRole::Secret => secrets.push(auth_spec_from_header(name, value)),
            HeaderRole::OtherHost => notes.push(format!(
                "A page can't set the header Host: {value}. The requests go to the site {}.",
                raw.origin
            )),
            HeaderRole::Implied => {}
            HeaderRole::SetByBrowser => notes.record_omitted_header(name),
            HeaderRole::Ordinary => {
                if name.eq_ignore_ascii_case("idempotency-key") && !value.has_placeholder() {
                    notes.push(format!(
                        "{name} is the same in all requests: the server may do only the first."
                    ));
                }
                let first_spelling = spellings.entry(name.to_ascii_lowercase()).or_insert(name);
                match headers.get_mut(*first_spelling) {
                    Some(list) => list.extend([", ", value]),
                    None => drop(headers.insert(name.to_string(), value.to_string())),
                }
            }
        }
    }
    SortedHeaders { headers, content_type, secrets }
}

/// Whether a header has a value of its pass, or the run's key.
fn is_template(value: &str) -> bool {
    value.has_marker() || value.contains("${api_key")
}

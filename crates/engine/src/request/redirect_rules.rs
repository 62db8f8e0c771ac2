//! Whether and how a redirect to another path is followed.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{HttpMethod, ProtocolRequest, RequestHeaders, percent_decode};
use fwit_plan::url_parts::{split_origin_and_path, without_query};

/// The method with which to follow a redirect. `None` if it leads to the same request at another
/// node, or if following it could change another resource or hide that a write was not executed.
pub fn method_after_redirect(
    base: &str,
    request: &ProtocolRequest<'_>,
    status: u16,
    location: &str,
    keeps_cookies: bool,
) -> Option<HttpMethod> {
    let (origin, prefix) = split_origin_and_path(base)?;
    let (new_origin, new_path) = split_origin_and_path(location)?;
    let is_same_path = new_path.strip_prefix(prefix.trim_end_matches('/')).map(without_query)
        == Some(without_query(&request.path));
    // Behind a proxy, nodes differ only in a prefix of the path.
    let names_other_node = match origin == new_origin {
        true => prefix != "/" && !is_same_path && ends_with_path(location, request),
        false => is_same_request(location, request),
    };
    let keeps_query =
        request.path.split_once('?').is_none_or(|(_, query)| new_path.contains(query));
    let is_same_resource = last_segment(new_path) == last_segment(&request.path) && keeps_query;
    let is_loop = origin == new_origin && is_same_path && new_path.ends_with(&*request.path);
    let method = match (request.method, status) {
        _ if names_other_node => return None,
        (method @ (HttpMethod::Get | HttpMethod::Head), _) => method,
        (HttpMethod::Delete, _) if !is_same_resource || status == 303 => return None,
        (HttpMethod::Post, 301) if is_same_resource => return None,
        (HttpMethod::Post, 301 | 302) | (_, 303) => HttpMethod::Get,
        (HttpMethod::Put | HttpMethod::Patch, 302) if !is_same_resource || is_loop => {
            HttpMethod::Get
        }
        (method, _) => method,
    };
    // A site may set a cookie, and have the page requested again.
    let may_repeat = keeps_cookies && method == HttpMethod::Get;
    (method != request.method || !is_loop || may_repeat).then_some(method)
}

/// The request that follows a redirect to this path. It loses its body if its method changes.
pub(crate) fn redirected_request(
    request: &ProtocolRequest<'_>,
    method: HttpMethod,
    path: &str,
) -> ProtocolRequest<'static> {
    let keeps_body = method == request.method;
    let mut headers = request.headers.list.clone();
    headers.retain(|(name, _)| keeps_body || !name.to_ascii_lowercase().starts_with("content-"));
    let mut paths_on_node = request.headers.paths_on_node.clone();
    paths_on_node.retain(|(name, _)| keeps_body || !name.eq_ignore_ascii_case("origin"));
    ProtocolRequest {
        method,
        path: Cow::Owned(path.into()),
        body: Cow::Owned(if keeps_body { request.body.to_string() } else { String::new() }),
        binary_body: request.binary_body.clone().filter(|_| keeps_body),
        headers: Cow::Owned(RequestHeaders {
            captured: request.headers.captured.clone(),
            paths_on_node,
            is_anonymous: request.headers.is_anonymous,
            ..RequestHeaders::new(None, headers)
        }),
        safe: request.safe || !keeps_body,
    }
}

pub(super) fn ends_with_path(location: &str, request: &ProtocolRequest<'_>) -> bool {
    BaseUrl::from_response_url(location, &request.path).is_ok_and(|base| base.is_some())
}

/// Whether a location is the request's path below some base URL, and adds no query of its own.
pub(super) fn is_same_request(location: &str, request: &ProtocolRequest<'_>) -> bool {
    let query = location.split_once('?').map(|(_, query)| query);
    ends_with_path(location, request)
        && query.is_none_or(|query| percent_decode(&request.path).ends_with(&percent_decode(query)))
}

/// Where a redirect leads, for results: without its query, and without the origin if that stays.
pub(super) fn redirect_target_label(location: &str, base: &str) -> String {
    let location = location.split(['?', ';']).next().unwrap_or_default();
    match (split_origin_and_path(location), split_origin_and_path(base)) {
        (Some((origin, path)), Some((own, _))) if origin == own => path.into(),
        _ => location.into(),
    }
}

fn last_segment(path: &str) -> &str {
    without_query(path).trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// Where the redirects of a request have led.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReachedPage {
    /// A trailing slash, a prefix such as `/en` and further parameters leave the page the same.
    Requested,
    /// It may be the result of a write.
    Other,
    /// It is told where to return to, as in `/login?next=/items`, so the request was not carried out.
    Interstitial,
}

impl ReachedPage {
    /// Both arguments are paths with their queries.
    pub fn classify(requested: &str, reached: &str) -> Self {
        let split = |target: &str| {
            let (path, query) = target.split_once('?').unwrap_or((target, ""));
            (percent_decode(path.trim_end_matches('/')), percent_decode(query))
        };
        let (path, query) = split(requested);
        let (reached_path, reached_query) = split(reached);
        let is_same_path =
            if path.is_empty() { reached_path.is_empty() } else { reached_path.ends_with(&path) };
        let mut parameters = query.split('&').filter(|parameter| !parameter.is_empty());
        let has_parameter = |parameter| reached_query.split('&').any(|other| other == parameter);
        if is_same_path && parameters.all(has_parameter) {
            return Self::Requested;
        }
        let names_requested_path = |part: &str| part.trim_end_matches('/').ends_with(&path);
        if !path.is_empty() && reached_query.split(['&', '?']).any(names_requested_path) {
            return Self::Interstitial;
        }
        Self::Other
    }
}

/// By the operation's name. Invariant: once following is forbidden, it stays so.
#[derive(Debug, Default)]
pub(crate) struct FollowedOperations(RefCell<BTreeMap<String, bool>>);

impl FollowedOperations {
    pub fn is_followed(&self, operation: &str) -> bool {
        self.0.borrow().get(operation) == Some(&true)
    }

    /// Returns `false` if it is forbidden.
    pub fn try_follow(&self, operation: &str) -> bool {
        *self.0.borrow_mut().entry(operation.into()).or_insert(true)
    }

    pub fn forbid(&self, operation: &str) {
        self.0.borrow_mut().insert(operation.into(), false);
    }
}

const MAX_REMEMBERED_PAGES: usize = 64;

/// The other pages on which reads have ended most recently.
#[derive(Debug, Default)]
pub(crate) struct RecentPages(VecDeque<String>);

impl RecentPages {
    pub fn add(&mut self, page: &str) {
        if !self.contains(page) {
            self.0.truncate(MAX_REMEMBERED_PAGES - 1);
            self.0.push_front(page.into());
        }
    }

    pub fn contains(&self, page: &str) -> bool {
        self.0.iter().any(|known| known == page)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_harmless_redirects_are_followed() {
        use HttpMethod::{Delete, Get, Post, Put};
        for (method, status, to, expected) in [
            (Post, 308, "a:1/n1/items/k/", Some(Post)),
            (Put, 301, "a:1/n1/items/k/", Some(Put)),
            (Delete, 301, "a:1/n1/items/k/", Some(Delete)),
            (Post, 301, "a:1/n1/items/k/", None),
            (Post, 302, "a:1/n1/items/k", Some(Get)),
            (Put, 303, "a:1/n1/done", Some(Get)),
            (Put, 302, "a:1/n1/items", Some(Get)),
            (Delete, 302, "a:1/n1/items", None),
            (Delete, 307, "a:1/signin?next=/items/k", None),
            (Get, 308, "b:1/n1/items/k", None),
            (Get, 307, "b:1/items/k?signature=1", Some(Get)),
            (Put, 307, "b:1/landing", Some(Put)),
            (Delete, 307, "b:1/landing", None),
            (Get, 307, "a:1/n2/items/k", None),
            (Get, 302, "a:1/n1/items/k", None),
        ] {
            let request = ProtocolRequest { method, ..ProtocolRequest::get("/items/k") };
            assert_eq!(
                method_after_redirect(
                    "http://a:1/n1",
                    &request,
                    status,
                    &format!("http://{to}"),
                    false
                ),
                expected,
                "{method:?} {status} {to}"
            );
        }
    }

    #[test]
    fn only_the_same_resource_is_the_same_page() {
        use ReachedPage::{Interstitial, Other, Requested};
        for (requested, reached, page) in [
            ("/items/5", "/items/5/", Requested),
            ("/items/a%2Cb?x=1", "/en/items/a,b?signature=2&x=1", Requested),
            ("/", "/", Requested),
            ("/", "/login?next=/", Other),
            ("/admin/", "/admin/login/", Other),
            ("/items/5", "/items/15", Other),
            ("/items", "/thanks?item=/items/5", Other),
            ("/index.php?item=5", "/index.php?login", Other),
            ("/items/5/", "/login?next=/items/5/", Interstitial),
            ("/items?a=1", "/login?to=https%3A%2F%2Fa.test%2Fitems%3Fa%3D1", Interstitial),
        ] {
            assert_eq!(ReachedPage::classify(requested, reached), page, "{requested} → {reached}");
        }
    }
}

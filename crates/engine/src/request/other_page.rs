//! Tells whether a redirect has taken a request to another page, such as a login form.

use fwit_plan::protocol::percent_decode;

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

#[cfg(test)]
mod tests {
    use super::*;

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

//! Splits a URL into borrowed parts. It validates nothing, because URLs may have placeholders.

/// `scheme://credentials@host/target#fragment`, as it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UrlParts<'a> {
    pub scheme: Option<&'a str>,
    /// `user:password`.
    pub credentials: Option<&'a str>,
    /// With the port.
    pub host: &'a str,
    /// The scheme, the credentials and the host.
    pub before_path: &'a str,
    /// The path, the query and the fragment. It may be empty.
    pub after_host: &'a str,
}

impl<'a> UrlParts<'a> {
    pub fn new(url: &'a str) -> UrlParts<'a> {
        let (scheme, rest) = split_scheme(url);
        let (authority, after_host) =
            rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        let (credentials, host) = match authority.rsplit_once('@') {
            Some((credentials, host)) => (Some(credentials), host),
            None => (None, authority),
        };
        let before_path = &url[..url.len() - after_host.len()];
        UrlParts { scheme, credentials, host, before_path, after_host }
    }

    /// Whether the scheme is `http` or `https`, in any case.
    pub fn is_http(&self) -> bool {
        let scheme = self.scheme.unwrap_or_default();
        scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https")
    }

    /// The path and the query.
    pub fn target(&self) -> &'a str {
        self.after_host.split('#').next().unwrap_or_default()
    }
}

/// The scheme, and everything after its `://`.
pub fn split_scheme(url: &str) -> (Option<&str>, &str) {
    url.split_once("://").map_or((None, url), |(scheme, rest)| (Some(scheme), rest))
}

pub fn has_scheme(url: &str) -> bool {
    split_scheme(url).0.is_some()
}

pub fn without_scheme(url: &str) -> &str {
    split_scheme(url).1
}

/// A URL or a path without its query and its fragment.
pub fn without_query(url: &str) -> &str {
    url.split(['?', '#']).next().unwrap_or_default()
}

/// An absolute URL's origin, and the rest, which is `/` if there is none.
pub fn split_origin_and_path(url: &str) -> Option<(&str, &str)> {
    let UrlParts { scheme, before_path, after_host, .. } = UrlParts::new(url);
    scheme.map(|_| (before_path, if after_host.is_empty() { "/" } else { after_host }))
}

/// Resolves `.` and `..` in a path, as curl and browsers do.
pub fn remove_dot_segments(path: &str) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    let mut kept = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => drop(kept.pop()),
            name => kept.push(name),
        }
    }
    kept.extend((path.ends_with("/.") || path.ends_with("/..")).then_some(""));
    format!("/{}{query}", kept.join("/"))
}

/// The path and query to which a reference without scheme and host leads from the path `from`
/// (RFC 3986, section 5). The `url` crate would add its Unicode tables to the page.
pub fn resolve_path(from: &str, reference: &str) -> String {
    let reference = reference.split('#').next().unwrap_or_default();
    let base = without_query(from);
    let kept = match reference.as_bytes().first() {
        Some(b'/') => "",
        Some(b'?') | None => base,
        Some(_) => &base[..base.rfind('/').map_or(0, |slash| slash + 1)],
    };
    remove_dot_segments(&format!("{kept}{reference}"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn finds_the_parts_that_a_url_was_built_from(
            scheme in proptest::option::of("[a-zA-Z]{1,5}"),
            credentials in proptest::option::of("[aä:@]{0,5}"),
            host in "[a-zä.${}]{1,8}(:80)?",
            target in "([/?][aä/?@=]{0,6})?",
            fragment in "(#[a/?#@]{0,3})?",
        ) {
            let origin = [
                scheme.as_ref().map(|scheme| format!("{scheme}://")).unwrap_or_default(),
                credentials.as_ref().map(|text| format!("{text}@")).unwrap_or_default(),
                host.clone(),
            ]
            .concat();
            let url = format!("{origin}{target}{fragment}");
            let parts = UrlParts::new(&url);
            prop_assert_eq!(parts.scheme, scheme.as_deref());
            prop_assert_eq!(parts.credentials, credentials.as_deref());
            prop_assert_eq!(parts.host, host);
            prop_assert_eq!(parts.before_path, origin);
            prop_assert_eq!(parts.target(), target);
        }
    }
}

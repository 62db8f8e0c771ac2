//! Keeps secrets in URLs out of the run file.

/// Removes credentials and queries from the URLs in a text, because they may contain keys and
/// tokens.
pub fn redact_urls(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(at) = rest.find("://") {
        let (before, here) = rest.split_at(at + 3);
        let end = here.find(|c: char| c.is_whitespace() || "\"'<>)".contains(c));
        let (url, after) = here.split_at(end.unwrap_or(here.len()));
        let path = url.find(['/', '?', '#']).unwrap_or(url.len());
        let host = url.get(..path).map_or("", |host| host.rsplit('@').next().unwrap_or(host));
        let path = url.get(path..).unwrap_or_default();
        let query = path.find(['?', '#']).unwrap_or(path.len());
        out.push_str(before);
        out.push_str(host);
        out.push_str(path.get(..query).unwrap_or_default());
        // Keeps the colon of `…/get?key=a: what went wrong`, where the address has no quotes.
        out.push_str(if query < path.len() && url.ends_with(':') { ":" } else { "" });
        rest = after;
    }
    out.push_str(rest);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redacts_credentials_and_queries_in_urls() {
        let text = "Get \"https://me:pw@host:443/v1/get?key=k-1\": EOF";
        assert_eq!(redact_urls(text), "Get \"https://host:443/v1/get\": EOF");
        assert_eq!(redact_urls("for GET http://a/b?token=x: no"), "for GET http://a/b: no");
        assert_eq!(redact_urls("http://me:pw@"), "http://");
    }
}

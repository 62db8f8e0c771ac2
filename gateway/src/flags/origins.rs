//! Parses `--allow-origin`.

use anyhow::Context;
use url::Url;

use super::GatewayFlags;

impl GatewayFlags {
    /// The origins of `--allow-origin`, in the form that browsers send.
    ///
    /// # Errors
    /// When one is not an origin.
    pub fn allowed_origins(&self) -> anyhow::Result<Vec<String>> {
        let read = |text: &String| {
            let url = Url::parse(text).ok().filter(is_http_origin);
            url.map(|url| url.origin().ascii_serialization()).with_context(|| {
format!("--allow-origin {text}: write an origin such as https://fwit.example, without a path")
})
        };
        self.allow_origin.iter().map(read).collect()
    }
}

fn is_http_origin(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
        && url.path() == "/"
        && url.query().is_none()
        && url.fragment().is_none()
        && url.username().is_empty()
        && url.password().is_none()
}

#[cfg(test)]
mod tests {
    use crate::flags::parse_flags_with_token;

    #[test]
    fn normalizes_origins_like_browsers() {
        let read = |text: &str| {
            parse_flags_with_token(&["--node=a=http://h", "--allow-origin", text]).allowed_origins()
        };
        assert_eq!(read("https://Fwit.example:443/").unwrap(), ["https://fwit.example"]);
        assert_eq!(read("http://localhost:8080").unwrap(), ["http://localhost:8080"]);
        for text in ["*", "null", "fwit.example", "https://a/b", "file:///x", "https://u@a"] {
            assert!(read(text).unwrap_err().to_string().contains("without a path"), "{text}");
        }
    }
}

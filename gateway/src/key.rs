//! The cluster's API key: adds it to requests, and redacts it from messages and response headers.

use std::fmt;

use anyhow::Context;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use fwit_plan::secret::{Redactor, SecretMask};

/// A key and the header that carries it.
#[derive(Clone)]
pub(crate) struct GatewayApiKey {
    name: HeaderName,
    value: HeaderValue,
    mask: SecretMask,
}

impl fmt::Debug for GatewayApiKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "GatewayApiKey({}: ***)", self.name)
    }
}

impl GatewayApiKey {
    /// Makes a key from its header's name and value, and its text.
    ///
    /// # Errors
    /// When the text is empty, or can't be part of a header. The error does not quote it.
    pub fn new(name: HeaderName, value: &str, text: &str) -> anyhow::Result<Self> {
        anyhow::ensure!(!text.trim().is_empty(), "is empty");
        anyhow::ensure!(text.trim() == text, "has leading or trailing white space: remove it");
        let mut value = HeaderValue::from_bytes(value.as_bytes()).ok().context(
            "contains a character that is not allowed in a header, such as a line break",
        )?;
        value.set_sensitive(true);
        Ok(Self { name, value, mask: SecretMask::new([text]) })
    }

    pub fn header_name(&self) -> &HeaderName {
        &self.name
    }

    /// Sets the key's header in a request, and replaces an existing value.
    pub fn add_to_headers(&self, headers: &mut HeaderMap) {
        headers.insert(&self.name, self.value.clone());
    }

    /// Replaces the key, in any encoding.
    pub fn redact(&self, text: &str) -> String {
        Redactor::default().with_mask(self.mask.clone()).redact(&text.into())
    }

    /// Removes the headers of a response that contain the key.
    pub fn remove_headers_containing_key(&self, headers: &mut HeaderMap) {
        let contains_key = |value: &HeaderValue| self.mask.is_found_in(value.as_bytes());
        if headers.values().any(contains_key) {
            let names: Vec<HeaderName> = headers
                .iter()
                .filter(|(_, v)| contains_key(v))
                .map(|(name, _)| name.clone())
                .collect();
            for name in names {
                headers.remove(name);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::http::header::AUTHORIZATION;

    use super::*;

    fn bearer_key(text: &str) -> anyhow::Result<GatewayApiKey> {
        GatewayApiKey::new(AUTHORIZATION, &format!("Bearer {text}"), text)
    }

    #[test]
    fn key_is_redacted_from_text_debug_output_and_headers() {
        let key = bearer_key("s3cret+/=").unwrap();
        assert_eq!(key.redact("a s3cret+/= b s3cret%2B%2F%3D"), "a … b …");
        assert_eq!(format!("{key:?}"), "GatewayApiKey(authorization: ***)");
        let mut headers = HeaderMap::new();
        key.add_to_headers(&mut headers);
        assert_eq!(headers[AUTHORIZATION], "Bearer s3cret+/=");
        assert!(!format!("{headers:?}").contains("s3cret"));
        headers.insert("x-other", HeaderValue::from_static("1"));
        key.remove_headers_containing_key(&mut headers);
        assert_eq!(headers.keys().map(HeaderName::as_str).collect::<Vec<_>>(), ["x-other"]);
    }

    #[test]
    fn rejects_invalid_key_without_quoting_it() {
        for (text, expected) in
            [("", "empty"), ("  ", "empty"), ("k3y\n", "white"), ("k3\ny", "line")]
        {
            let error = bearer_key(text).unwrap_err().to_string();
            assert!(error.contains(expected) && !error.contains("k3"), "{text:?}: {error}");
        }
    }

    #[test]
    fn headers_with_an_encoded_key_are_removed() {
        let key =
            GatewayApiKey::new(HeaderName::from_static("x-key"), "s3cret+/=", "s3cret+/=").unwrap();
        for value in ["/login?key=s3cret%2b%2f%3d", "czNjcmV0Ky89"] {
            let mut headers = HeaderMap::new();
            headers.insert("x-echo", HeaderValue::from_static(value));
            key.remove_headers_containing_key(&mut headers);
            assert!(headers.is_empty(), "{value}");
        }
    }
}

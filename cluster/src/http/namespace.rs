//! Keeps the data and the events of each API key apart.

use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue};

/// Has the namespace's ID in a request that a node forwards. Only the peer port reads it.
pub const NAMESPACE_HEADER: HeaderName = HeaderName::from_static("x-fwit-namespace");

/// The namespace of a request. That of the root key has no ID, and its keys no prefix.
#[derive(Clone, Debug, Default)]
pub struct Namespace(Option<Arc<str>>);

impl Namespace {
    pub fn with_id(id: &str) -> Namespace {
        Namespace(Some(id.into()))
    }

    pub fn from_forwarded(headers: &HeaderMap) -> Namespace {
        Namespace(headers.get(NAMESPACE_HEADER).and_then(|id| id.to_str().ok()).map(Arc::from))
    }

    pub fn header_value(&self) -> Option<HeaderValue> {
        HeaderValue::from_str(self.0.as_ref()?).ok()
    }

    /// The key under which the state has a key or a topic of this namespace.
    pub fn stored_key(&self, key: &str) -> Arc<str> {
        self.0.as_ref().map_or_else(|| key.into(), |id| format!("\0{id}:{key}").into())
    }

    /// Undoes [`Namespace::stored_key`].
    pub fn own_keys(&self, stored: &[Arc<str>]) -> Vec<Arc<str>> {
        let prefix = self.stored_key("");
        stored.iter().filter_map(|key| key.strip_prefix(&*prefix)).map(Arc::from).collect()
    }
}

impl<S: Sync> FromRequestParts<S> for Namespace {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Namespace, Infallible> {
        Ok(parts.extensions.get().cloned().unwrap_or_default())
    }
}

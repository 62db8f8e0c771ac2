//! Headers with credentials, which the user supplies apart from the plan.

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::json::to_compact_string;
use crate::secret::redact_header;

/// A secret header of this name is for the proxy, and not for the nodes.
pub const PROXY_AUTHORIZATION: &str = "Proxy-Authorization";

/// Names and values of headers with credentials.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretHeaders(pub Vec<(String, String)>);

impl fmt::Debug for SecretHeaders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

impl SecretHeaders {
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }

    /// The JSON of a plan or a result, without the credentials of these headers.
    pub fn redact_in<'a>(&self, json: &'a str) -> Cow<'a, str> {
        self.0.iter().fold(json.into(), |json, (name, value)| {
            let redacted = to_compact_string(&redact_header(name, value));
            json.replace(&to_compact_string(value), &redacted).into()
        })
    }
}

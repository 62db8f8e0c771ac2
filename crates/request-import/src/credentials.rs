//! The secret that a source contained. It is kept apart from the protocol.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::protocol::file::AuthSpec;

use crate::auth::auth_spec_from_header;
use crate::placeholders::Placeholders;
use crate::variable_markers::VARIABLE_START;

/// The API key or `user:password` that the source contained, for the form's Credentials field.
#[derive(Clone, PartialEq, Eq)]
pub struct ImportedCredentials(pub String);

impl std::fmt::Debug for ImportedCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ImportedCredentials")
    }
}

impl ImportedCredentials {
    /// `None` for a variable or a placeholder.
    pub(crate) fn new(text: &str) -> Option<ImportedCredentials> {
        let is_literal = !text.is_empty()
            && !text.has_placeholder()
            && !text.contains(['…', '•', '<', VARIABLE_START]);
        is_literal.then(|| ImportedCredentials(text.into()))
    }

    /// From the header that `auth` describes.
    pub(crate) fn from_headers(
        headers: &[(String, String)],
        auth: &AuthSpec,
    ) -> Option<ImportedCredentials> {
        let (_, value) =
            headers.iter().find(|(name, value)| auth_spec_from_header(name, value) == *auth)?;
        if !auth.basic {
            return Self::new(value.trim().strip_prefix(&auth.prefix)?.trim());
        }
        let encoded = value.split_whitespace().nth(1)?;
        let decoded = String::from_utf8(BASE64.decode(encoded).ok()?).ok()?;
        Self::new(&decoded)
    }
}

//! The inputs of a run as the user supplies them, before they are parsed.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::cookies::SuppliedCookies;
use super::secret_headers::SecretHeaders;

/// A file as the user supplies it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedFile {
    /// Its name in the protocol.
    pub name: String,
    /// The file's own name, without a folder.
    pub file_name: String,
    pub bytes: Vec<u8>,
}

impl fmt::Debug for SuppliedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Rows may contain secrets.
        f.debug_struct("SuppliedFile").field("name", &self.name).finish_non_exhaustive()
    }
}

/// The inputs of a run before they are parsed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedInputs {
    pub files: Vec<SuppliedFile>,
    /// The origins that the user has trusted in person. A plan's own list does not count.
    pub confirmed_origins: Vec<String>,
    /// A native run sends them wherever it sends the API key.
    pub secret_headers: SecretHeaders,
    /// Those that also have placeholders. The running plan contains them, because the engine fills
    /// the placeholders, so files must be [redacted](SecretHeaders::redact_in).
    pub secret_templates: SecretHeaders,
    /// From the page. Only the native engine sends them.
    pub cookies: Option<SuppliedCookies>,
}

//! What fwit knows about Vault, and recognizes in any protocol that is written for it.

use super::file::{CaptureSpec, TokenRejectionSpec};
use super::{Operation, Protocol};

const TOKEN_HEADER: &str = "X-Vault-Token";
/// Where the response to a login has the token.
const TOKEN_POINTER: &str = "/auth/client_token";
/// Precedes the key in those paths of KV 2 that address its newest version.
const VERSIONED_DATA_SEGMENT: &str = "/data/";

/// The response to an expired token, if `token` shows that a login is Vault's. It is not 401.
pub(super) fn vault_token_rejection(token: &CaptureSpec) -> Option<TokenRejectionSpec> {
    let is_vault = matches!(token, CaptureSpec::Pointer(pointer) if pointer == TOKEN_POINTER);
    is_vault.then(|| TokenRejectionSpec { status: "403".into(), when: None })
}

impl Protocol {
    /// Whether a delete only hides the newest version of its key, as in Vault's KV 2.
    pub fn delete_keeps_versions(&self, delete: &Operation) -> bool {
        let is_vault = self
            .file
            .auth
            .as_ref()
            .is_some_and(|auth| auth.header.eq_ignore_ascii_case(TOKEN_HEADER));
        let mut specs = self.file.operations.iter();
        is_vault
            && specs.any(|spec| {
                spec.name == delete.name && spec.request.path.contains(VERSIONED_DATA_SEGMENT)
            })
    }
}

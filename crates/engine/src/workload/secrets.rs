//! The secrets of a session: the supplied credentials, and the tokens that it has obtained.

use std::collections::VecDeque;

use fwit_plan::data::SecretHeaders;
use fwit_plan::secret::{LiteralSecret, SecretMask};

/// A response quotes the token of its request, which may have been renewed since. There is at most
/// one renewal per second.
const MAX_MASKED_TOKENS: usize = 32;

pub(crate) struct SessionSecrets {
    credentials: SecretMask,
    /// The newest comes first.
    tokens: VecDeque<String>,
    pub mask: SecretMask,
}

impl SessionSecrets {
    pub fn new(api_key: Option<&str>, headers: &SecretHeaders) -> SessionSecrets {
        let credentials = SecretMask::for_api_key(api_key)
            .with_secrets(headers.secrets().iter().map(String::as_str));
        SessionSecrets { mask: credentials.clone(), credentials, tokens: VecDeque::new() }
    }

    pub fn add_literals(&mut self, literals: &[LiteralSecret]) {
        // A server may quote a header's value without its scheme, such as `Bearer`.
        let forms = literals.iter().flat_map(|LiteralSecret { value, .. }| {
            [value.as_str(), value.split_once(' ').map_or("", |(_, token)| token)]
        });
        self.credentials = self.credentials.with_secrets(forms);
        self.update_mask();
    }

    pub fn add_token(&mut self, token: &str) {
        self.tokens.push_front(token.into());
        self.tokens.truncate(MAX_MASKED_TOKENS);
        self.update_mask();
    }

    fn update_mask(&mut self) {
        self.mask = self.credentials.with_secrets(self.tokens.iter().map(String::as_str));
    }
}

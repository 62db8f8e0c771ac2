//! The secrets of a session: the supplied credentials, and the tokens that it has obtained.

use std::collections::VecDeque;

use fwit_plan::data::SecretHeaders;
use fwit_plan::secret::{LiteralSecret, SecretMask, quotable_parts};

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
        let parts = Vec::from_iter(headers.0.iter().flat_map(|(_, value)| quotable_parts(value)));
        let credentials =
            SecretMask::for_api_key(api_key).with_secrets(parts.iter().map(String::as_str));
        SessionSecrets { mask: credentials.clone(), credentials, tokens: VecDeque::new() }
    }

    pub fn add_literals(&mut self, literals: &[LiteralSecret]) {
        let forms = Vec::from_iter(literals.iter().flat_map(|found| quotable_parts(&found.value)));
        self.credentials = self.credentials.with_secrets(forms.iter().map(String::as_str));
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

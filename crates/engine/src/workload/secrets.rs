//! The secrets of a session: the supplied credentials, and the tokens that it has obtained.

use std::collections::VecDeque;

use fwit_plan::secret::SecretMask;

/// Shorter user names and passwords would match by chance, so they are masked only as a pair.
const MIN_MASKED_PART_BYTES: usize = 3;
/// A response quotes the token of its request, which may have been renewed since. There is at most
/// one renewal per second.
const MAX_MASKED_TOKENS: usize = 32;

#[derive(Default)]
pub(crate) struct SessionSecrets {
    credentials: Vec<String>,
    /// The newest comes first.
    tokens: VecDeque<String>,
    pub mask: SecretMask,
}

impl SessionSecrets {
    pub fn new(api_key: Option<&str>) -> SessionSecrets {
        let parts =
            api_key.and_then(|key| key.split_once(':')).into_iter().flat_map(|(user, password)| {
                // A key for signatures continues with `SECRET:REGION:SESSION_TOKEN`.
                [user, password].into_iter().chain(password.splitn(3, ':').step_by(2))
            });
        let parts = parts.filter(|part| part.len() >= MIN_MASKED_PART_BYTES);
        let mut secrets = SessionSecrets::default();
        secrets.add_credentials(parts.chain(api_key).map(Into::into).collect());
        secrets
    }

    pub fn add_credentials(&mut self, mut credentials: Vec<String>) {
        credentials.retain(|secret| !self.credentials.contains(secret));
        self.credentials.extend(credentials);
        self.update_mask();
    }

    pub fn add_token(&mut self, token: &str) {
        self.tokens.push_front(token.into());
        self.tokens.truncate(MAX_MASKED_TOKENS);
        self.update_mask();
    }

    fn update_mask(&mut self) {
        self.mask =
            SecretMask::new(self.credentials.iter().chain(&self.tokens).map(String::as_str));
    }
}

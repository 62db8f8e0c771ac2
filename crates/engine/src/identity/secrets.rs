//! The secrets of a session: the supplied credentials, and those that its identities have obtained.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;

use fwit_plan::data::SecretHeaders;
use fwit_plan::secret::{LiteralSecret, Redactor, SecretMask, quotable_parts};

/// A response quotes the token of its request, which may have been renewed since. There is at most
/// one renewal per second.
const MAX_MASKED_TOKENS: usize = 32;
/// A client has few requests in flight, so fewer of its earlier tokens and cookies can be quoted.
const MAX_MASKED_VERSIONS: usize = 4;
/// If an identity has more secrets, such as cookies with changing names, further ones share a name.
const MAX_NAMES: usize = 512;

pub(crate) struct SessionSecrets {
    credentials: SecretMask,
    /// The newest comes first.
    tokens: VecDeque<String>,
    mask: Arc<SecretMask>,
    /// The latest values of each identity's secrets, by their names. The newest comes first.
    owned: HashMap<Option<u32>, BTreeMap<String, VecDeque<String>>>,
    owned_mask: Arc<SecretMask>,
}

impl SessionSecrets {
    pub fn new(api_key: Option<&str>, headers: &SecretHeaders) -> SessionSecrets {
        let parts = Vec::from_iter(headers.0.iter().flat_map(|(_, value)| quotable_parts(value)));
        let credentials =
            SecretMask::for_api_key(api_key).with_secrets(parts.iter().map(String::as_str));
        SessionSecrets {
            mask: Arc::new(credentials.clone()),
            credentials,
            tokens: VecDeque::new(),
            owned: HashMap::new(),
            owned_mask: Arc::default(),
        }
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

    /// Masks the new value of a secret of one identity.
    pub fn add_owned(&mut self, client: Option<u32>, name: &str, value: &str) {
        let secrets = self.owned.entry(client).or_default();
        let has_room = secrets.len() < MAX_NAMES || secrets.contains_key(name);
        let versions = secrets.entry(if has_room { name } else { "" }.into()).or_default();
        if versions.iter().any(|known| known == value) {
            return;
        }
        Arc::make_mut(&mut self.owned_mask).insert(value);
        versions.push_front(value.into());
        for old in versions.drain(MAX_MASKED_VERSIONS.min(versions.len())..) {
            Arc::make_mut(&mut self.owned_mask).remove(&old);
        }
    }

    /// It has the secrets so far. Keeping it makes the next new secret copy them.
    pub fn redactor(&self) -> Redactor {
        Redactor::default().with_mask(self.mask.clone()).with_mask(self.owned_mask.clone())
    }

    fn update_mask(&mut self) {
        self.mask = self.credentials.with_secrets(self.tokens.iter().map(String::as_str)).into();
    }
}

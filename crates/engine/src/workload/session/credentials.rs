//! What a session knows about its credentials.

use fwit_plan::plan::Plan;
use fwit_plan::protocol::{LoginCredentials, Protocol};
use fwit_plan::secret::{LiteralSecret, SecretMask};
use fwit_run_file::workload::LoginResult;

use super::WorkloadSession;
use crate::identity::state::Identity;

impl WorkloadSession {
    /// Whether any request may get a key, a token or a cookie.
    pub(crate) fn has_credentials(&self, protocol: &Protocol) -> bool {
        self.api_key.is_some()
            || protocol.login().is_some()
            || protocol.source_file().has_client_state()
    }

    /// The API key, unless it is only for the login.
    pub(crate) fn key_outside_login(&self, plan: &Plan) -> Option<&str> {
        let key = self.api_key.as_deref()?;
        let Some(login) = plan.cluster.protocol.login_for_key(Some(key)) else { return Some(key) };
        (plan.logs_in_per_client(login) && login.credentials() == LoginCredentials::None)
            .then_some(key)
    }

    pub fn login_result(&self) -> LoginResult {
        let mut sum = LoginResult::default();
        for identity in self.identities.borrow().with_own_token() {
            sum.merge(identity.token.result.borrow().clone());
        }
        sum
    }

    /// Masks the secrets that are written in a protocol from now on.
    pub(crate) fn add_literal_secrets(&self, literals: &[LiteralSecret]) {
        self.secrets.borrow_mut().add_literals(literals);
    }

    /// Masks a token that all clients share from now on.
    pub(crate) fn add_shared_token(&self, token: &str) {
        self.secrets.borrow_mut().add_token(token);
    }

    /// Masks the current value of one of an identity's secrets from now on.
    pub(crate) fn add_secret(&self, identity: &Identity, name: &str, value: &str) {
        self.secrets.borrow_mut().add_owned(identity.client, name, value);
    }

    /// Removes the credentials and tokens. All text from a server passes through here before it is
    /// shown or saved.
    pub fn mask(&self, text: &str) -> String {
        self.mask_with(&SecretMask::default(), text)
    }

    /// Like [`WorkloadSession::mask`], but removes `others` too.
    pub(crate) fn mask_with(&self, others: &SecretMask, text: &str) -> String {
        self.secrets.borrow().apply(others, text)
    }
}

//! Checks before a run that the user has supplied what its requests need.

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::LoginCredentials;

use super::authenticator::Authenticator;
use super::signature::SigningKey;
use crate::environment::{Clock, Transport};
use crate::start_error::RunStartError;

impl<T: Transport, C: Clock> Authenticator<'_, T, C> {
    /// Checks that the user has supplied the data files, the credentials, and the consent to send
    /// them to the login's origin.
    pub(crate) fn check_inputs(&self) -> Result<(), RunStartError> {
        if let Some(message) = self.session.inputs.missing_file_message(self.protocol) {
            return Err(RunStartError::Preparation(message));
        }
        let key = self.session.api_key.as_deref();
        if let Some(key) = key.filter(|_| self.protocol.signs_requests()) {
            SigningKey::parse(key).map_err(RunStartError::Preparation)?;
        }
        let Some(login) = self.protocol.login_for_key(key) else { return Ok(()) };
        let needed = match login.credentials() {
            LoginCredentials::Key if key.is_none() => Some("a secret"),
            LoginCredentials::UserAndPassword if !key.is_some_and(|key| key.contains(':')) => {
                Some("credentials in the form user:password")
            }
            kind @ LoginCredentials::UserPasswordAndSecret
                if key.and_then(|key| kind.split(key)).is_none() =>
            {
                Some("credentials in the form user:password:client_secret")
            }
            _ => None,
        };
        if let Some(needed) = needed {
            return Err(RunStartError::Preparation(format!(
                "The login needs {needed}. Use the form's Credentials field, or --key-env."
            )));
        }
        let Some(origin) = login.origin().and_then(|origin| BaseUrl::parse(origin).ok()) else {
            return Ok(());
        };
        let is_node = self
            .plan
            .cluster
            .nodes
            .iter()
            .any(|node| node.url.without_path() == origin.without_path());
        match is_node || self.session.inputs.is_confirmed(&origin) {
            true => Ok(()),
            false => Err(RunStartError::UntrustedLogin(origin.origin())),
        }
    }
}

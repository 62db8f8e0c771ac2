//! Sends and describes a trial's login.

use super::{Trial, TrialRequestResult, TrialRole};
use crate::diagnostics::response_fields::list_response_fields;
use crate::environment::{Clock, Transport};
use crate::identity::login::LoginAttempt;
use crate::identity::state::Identity;

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    /// Returns whether the trial can continue.
    pub(super) async fn log_in(&mut self, identity: &Identity) -> bool {
        let auth = self.shared.auth_for(identity);
        let Some(login) = auth.login().filter(|_| identity.token.current().is_none()) else {
            return true;
        };
        let sent = self.shared.clock.now();
        let LoginAttempt { base_url, response, error } = auth.attempt_login(login, 0).await;
        let mut step = TrialRequestResult {
            op: "login".into(),
            role: TrialRole::Login,
            request: login.label().replacen(' ', &format!(" {base_url}"), 1),
            took_us: self.shared.clock.now().since(sent).0,
            class: if error.is_some() { "failed" } else { "ok" }.into(),
            is_error: error.is_some(),
            captured: error.is_none().then(|| {
                login.token_place().map_or("cookies".into(), |place| format!("token from {place}"))
            }),
            problem: error.map(|error| error.message),
            ..TrialRequestResult::default()
        };
        match response {
            // The text is not shown, because any part of it may be the token.
            Ok(Some(reply)) => {
                let text = reply.text.filter(|_| reply.status < 300).unwrap_or_default();
                step.status = reply.status;
                step.fields =
                    list_response_fields(&text, &[], true, &|text| self.shared.session.mask(text));
            }
            Ok(None) => {}
            Err(error) => step.failure = Some(self.excerpt(&error.to_string())),
        }
        let is_logged_in = !step.is_error;
        self.results.push(step);
        is_logged_in
    }
}

//! Asks for the secrets that the plans of a result, a link or a reloaded form lack, before their load starts.

use std::sync::Arc;

use fwit_page_forms::supplied_secrets::{NeededSecrets, Secrets};
use fwit_plan::plan::Plan;
use leptos::prelude::*;

use super::PageActions;

type StartWithSecrets = dyn Fn(&Secrets) -> Result<(), String> + Send + Sync;

pub struct SecretsRequest {
    pub needed: NeededSecrets,
    pub start: Box<StartWithSecrets>,
}

impl PageActions {
    /// Calls `send` with the plan, once it has all its secrets.
    pub fn with_secrets_of(self, plan: Plan, send: impl Fn(Plan) + Clone + Send + Sync + 'static) {
        let (masked, send_later) = (plan.clone(), send.clone());
        let start = move |secrets: &_| plan_with_secrets(&masked, secrets).map(&send_later);
        if !self.ask_for_missing_secrets(&[&plan], start) {
            send(plan);
        }
    }

    /// Returns whether a secret is missing. Then `start` is called once the user has entered it.
    pub(super) fn ask_for_missing_secrets(
        self,
        plans: &[&Plan],
        start: impl Fn(&Secrets) -> Result<(), String> + Send + Sync + 'static,
    ) -> bool {
        let needed = NeededSecrets::find(plans);
        if needed.missing.is_empty() {
            return false;
        }
        let request = SecretsRequest { needed, start: Box::new(start) };
        self.secrets_request.set(Some(Arc::new(request)));
        true
    }
}

pub(super) fn plan_with_secrets(plan: &Plan, secrets: &Secrets) -> Result<Plan, String> {
    plan.with_secrets(secrets).ok_or_else(|| INVALID_SECRET.into())
}

/// The problems themselves may quote the secret.
pub(super) const INVALID_SECRET: &str =
    "A secret can't be sent as it was entered. Check it for line breaks and unusual characters.";

//! Asks for the secrets that the plans of a result or a link lack, before their load starts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::{Plan, validate_plan};
use fwit_plan::secret::{MissingSecret, find_missing_secrets, with_secrets};
use leptos::prelude::*;

use super::PageActions;

type Secrets = BTreeMap<MissingSecret, String>;
type StartWithSecrets = dyn Fn(&Secrets) -> Result<(), String> + Send + Sync;

pub struct SecretsRequest {
    pub missing: Vec<MissingSecret>,
    /// Where the secrets will be sent.
    pub origins: BTreeSet<String>,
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
        let protocols = plans.iter().map(|plan| plan.cluster.protocol.source_file());
        let missing = find_missing_secrets(&Vec::from_iter(protocols));
        if missing.is_empty() {
            return false;
        }
        let urls = plans.iter().flat_map(|plan| plan.cluster.allowed_api_key_origins());
        let origins = urls.map(|url| url.origin()).collect();
        let request = SecretsRequest { missing, origins, start: Box::new(start) };
        self.secrets_request.set(Some(Arc::new(request)));
        true
    }
}

pub(super) fn plan_with_secrets(plan: &Plan, secrets: &Secrets) -> Result<Plan, String> {
    validate_plan(&with_secrets(&to_plan_file(plan), secrets)?).map_err(|_| INVALID_SECRET.into())
}

/// The problems themselves may quote the secret.
pub(super) const INVALID_SECRET: &str =
    "A secret can't be sent as it was entered. Check it for line breaks and unusual characters.";

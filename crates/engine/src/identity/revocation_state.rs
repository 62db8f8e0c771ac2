//! What is known about one revoked client.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::{Operation, OperationKind};
use fwit_quantities::units::Micros;
use fwit_run_file::faults::RevocationResult;

/// How long credentials may still work, for example from a cache.
const GRACE_PERIOD: Micros = Micros(5_000_000);

/// What the requests of a revoked client have shown.
#[derive(Debug, Default)]
pub(crate) struct Revocation {
    /// The line of the fault.
    rule_text: String,
    /// When its teardown had succeeded.
    confirmed_at: Option<Micros>,
    refusals: u64,
    /// The operations that were refused.
    refused: BTreeSet<String>,
    /// Whether a request that was sent after the grace period was refused.
    is_refused_late: bool,
    /// The operations that succeeded after the grace period.
    accepted_late: BTreeMap<String, OperationKind>,
}

/// How a server has treated the credentials of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CredentialReaction {
    Accepted,
    Refused,
    /// The request has failed for another reason.
    Unclear,
}

impl Revocation {
    pub(super) fn new(rule_text: &str) -> Revocation {
        Revocation { rule_text: rule_text.into(), ..Revocation::default() }
    }

    pub(super) fn rule_text(&self) -> &str {
        &self.rule_text
    }

    /// Records that the client's teardown has succeeded.
    pub(super) fn confirm(&mut self, now: Micros) {
        self.confirmed_at = Some(now);
    }

    /// `None` until the revocation is confirmed.
    pub(super) fn end_of_grace_period(&self) -> Option<Micros> {
        self.confirmed_at.map(|at| at + GRACE_PERIOD)
    }

    pub fn record(&mut self, operation: &Operation, sent: Micros, reaction: CredentialReaction) {
        let is_late = self.end_of_grace_period().is_some_and(|end| sent >= end);
        if reaction == CredentialReaction::Refused {
            self.refusals += 1;
            self.refused.insert(operation.name.clone());
            self.is_refused_late |= is_late;
        } else if is_late && reaction == CredentialReaction::Accepted {
            self.accepted_late.insert(operation.name.clone(), operation.kind);
        }
    }

    /// `None` unless the teardown has succeeded.
    pub(super) fn to_result(&self, client: u32) -> Option<RevocationResult> {
        self.confirmed_at?;
        // A read that was never refused, while other operations were, may need no credentials.
        let needs_credentials = |name: &String| {
            self.accepted_late[name] != OperationKind::Read
                || self.refused.is_empty()
                || self.refused.contains(name)
        };
        let (accepted, maybe_public) =
            self.accepted_late.keys().cloned().partition(needs_credentials);
        Some(RevocationResult {
            client,
            refusals: self.refusals,
            is_refused_late: self.is_refused_late,
            accepted,
            maybe_public,
        })
    }
}

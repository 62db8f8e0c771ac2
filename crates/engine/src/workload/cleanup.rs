//! Undoes what a run has created: first its keys, then its setup.
//!
//! Invariant: a key is deleted only if it has a name that fwit generated, or if there is
//! [evidence](super::created_items) that this run has created it.

mod deletion;
mod selection;

use fwit_plan::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_quantities::units::Micros;
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason, RemainingData, RemainingReason};

use super::created_keys::KeyToDelete;
use crate::environment::{Clock, Transport, with_timeout};
use crate::run_state::SharedRunState;

/// Keys that are not deleted within this time remain.
const CLEANUP_TIMEOUT: Micros = Micros(600_000_000);

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Prevents the cleanup if the verification has found a violation.
    pub(crate) fn keep_evidence_of_violations(&self) {
        let history = self.recording.history.borrow();
        let has_finding = history.findings.as_slice().iter().any(|finding| !finding.is_allowed);
        let has_contradiction = self.plan.keys.value_bytes >= MIN_UNIQUE_VALUE_BYTES
            && history.linearizability.violating_key_count() > 0;
        let has_lost_events =
            || self.plan.verify && self.recording.ledger.borrow().has_unexcused_missing_events();
        if has_finding || has_contradiction || has_lost_events() {
            self.session.keep_evidence();
        }
    }

    /// Cleans up after the periods of an experiment. `None` if the plan has nothing to clean up.
    pub async fn clean_up_session(&self) -> Option<CleanupResult> {
        if !self.plan.has_cleanup_or_teardown() || !self.session.setup.is_complete() {
            return None;
        }
        self.while_logged_in(self.clean_up(), || ()).await
    }

    /// The deletes and the teardown. `None` if the plan has neither.
    pub(crate) async fn clean_up(&self) -> Option<CleanupResult> {
        if !self.plan.has_cleanup_or_teardown() {
            return None;
        }
        let mut result = self.delete_created_keys().await;
        Box::pin(self.tear_down_clients(&mut result)).await;
        let steps = self.protocol.teardown_requests();
        if steps.is_empty() || result.skipped.is_some() {
            return Some(result);
        }
        if !self.session.setup.is_complete() {
            result
                .errors
                .push("no teardown request was sent, because the setup did not finish".into());
            return Some(result);
        }
        let node = self.find_node_for_writes().await;
        for step in steps {
            match self.send_step(step, self.run_identity(), node).await.error {
                Some(error) => result
                    .errors
                    .push(format!("the teardown request {} failed: {error}", step.name)),
                None => result.teardown_requests += 1,
            }
        }
        Some(result)
    }

    pub(crate) async fn delete_created_keys(&self) -> CleanupResult {
        if self.plan.cleanup && !self.session.keeps_evidence() {
            Box::pin(self.decide_about_created_items()).await;
        }
        let mut result = CleanupResult::default();
        let keys = self.take_deletable_keys(&mut result);
        let mut is_deleted = vec![false; keys.len()];
        if self.session.keeps_evidence() {
            result.skipped = Some(CleanupSkipReason::VerificationFailed);
        } else if !keys.is_empty() {
            let deletes = self.delete_keys(&keys, &mut is_deleted, &mut result);
            if with_timeout(&self.clock, CLEANUP_TIMEOUT, deletes).await.is_none() {
                result.errors.push("the time limit of ten minutes was reached".into());
            }
        }
        for (key, _) in keys.iter().zip(is_deleted).filter(|(_, is_deleted)| !is_deleted) {
            self.add_remaining_key(&mut result, key, RemainingReason::NotDeleted);
        }
        result.remaining.sort_by_key(|remaining| remaining.reason);
        result
    }

    fn add_remaining_key(
        &self,
        result: &mut CleanupResult,
        KeyToDelete { key, created, .. }: &KeyToDelete,
        reason: RemainingReason,
    ) {
        let is_cell = created.item.as_ref().is_some_and(|item| item.borrow().is_cell);
        let examples = Vec::from_iter((!is_cell).then(|| self.session.mask(key)));
        result.add_remaining(RemainingData {
            op: self.protocol.operations()[created.op].name.clone(),
            reason,
            count: 1,
            examples,
        });
    }
}

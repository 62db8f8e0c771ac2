//! Undoes what a run has created: first its keys, then its setup.

use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, CleanupRule, Operation, OperationArgs};
use fwit_plan::secret::ForeignText;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::added_requests::RequestPurpose;
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason, RemainingData, RemainingReason};

use super::remains::Remains;
use super::session::UnmeasuredTask;
use super::steps::StepSender;
use super::tracking::{WriteTracker, update_item};
use super::upsert_check::UpsertCheck;
use crate::cluster::leader_search::LeaderSearch;
use crate::consistency::key_reader::KeyReader;
use crate::environment::{Clock, Transport, with_timeout};
use crate::identity::client_steps::ClientLifecycle;
use crate::identity::renewal::TokenRenewal;
use crate::load::request_generator::UNKNOWN_VERSION;
use crate::records::keys::{CreatedKey, CreatedKeys, KeyToDelete, UndeletableWrite};
use crate::records::ledger::{Authorization, Change, CreatedItem, Deletion, Refusal};
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;
use crate::workload::setup_records::SetupRecords;

/// Keys that are not deleted within this time remain.
const CLEANUP_TIMEOUT: Micros = Micros(600_000_000);

/// How long after the load a write may become visible, as with replication lag.
const VISIBILITY_DELAY: Micros = Micros(3_000_000);
/// S3 sends it if a delete has only hidden the object's versions.
const DELETE_MARKER_HEADER: &str = "x-amz-delete-marker";

#[derive(Debug)]
pub struct Cleanup<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    setup_records: SetupRecords<'a>,
    renewal: TokenRenewal<'a, T, C>,
    clients: ClientLifecycle<'a, T, C>,
    leader_search: LeaderSearch<'a, T, C>,
    steps: StepSender<'a, T, C>,
    upserts: UpsertCheck<'a, T, C>,
    tracker: WriteTracker<'a, T, C>,
    reader: KeyReader<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> Cleanup<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        Cleanup {
            run,
            setup_records: SetupRecords::new(run),
            renewal: TokenRenewal::new(run),
            clients: ClientLifecycle::new(run),
            leader_search: LeaderSearch::new(run),
            steps: StepSender::new(run),
            upserts: UpsertCheck::new(run),
            tracker: WriteTracker::new(run),
            reader: KeyReader::new(run),
        }
    }

    /// Prevents the cleanup if the verification has found a violation.
    pub(crate) fn keep_evidence_of_violations(&self) {
        let history = self.run.recording.history.borrow();
        let has_finding = history.findings.as_slice().iter().any(|finding| !finding.is_allowed);
        let has_contradiction = self.run.plan.keys.value_bytes >= MIN_UNIQUE_VALUE_BYTES
            && !history.has_withdrawn_role
            && history.linearizability.violating_key_count() > 0;
        let has_lost_events = || {
            self.run.plan.switches.verify
                && self.run.recording.ledger.borrow().has_unexcused_missing_events()
        };
        if has_finding || has_contradiction || has_lost_events() {
            self.run.session.keep_evidence();
        }
    }

    /// Cleans up after the periods of an experiment. `None` if nothing was to clean up, and nothing
    /// remains.
    pub async fn clean_up_session(&self) -> Option<CleanupResult> {
        let is_needed =
            self.run.plan.has_cleanup_or_teardown() && self.run.session.setup.has_begun();
        let result = match is_needed {
            true => self.renewal.while_logged_in(self.clean_up(), || ()).await,
            false => None,
        };
        Remains::new(self.run).add_left_behind(result)
    }

    /// The deletes and the teardown. `None` if the plan has neither.
    pub(crate) async fn clean_up(&self) -> Option<CleanupResult> {
        if !self.run.plan.has_cleanup_or_teardown() {
            return None;
        }
        self.run.workload.purpose_after_load.set(Some(RequestPurpose::Cleanup));
        let mut result = self.delete_created_keys().await;
        Box::pin(self.clients.tear_down_clients(&mut result)).await;
        let steps = self.run.protocol.teardown_requests();
        if steps.is_empty() || result.skipped.is_some() {
            return Some(result);
        }
        let identity = self.run.run_identity();
        let due_steps = self.setup_records.due_steps(steps, identity);
        if self.run.session.setup.is_complete() {
            result.errors.extend(self.setup_records.describe_remains_of_run());
        } else if due_steps.len() < steps.len() {
            let unsent =
                format_count_with_noun((steps.len() - due_steps.len()) as u64, "teardown request");
            result.errors.push(format!(
                "fwit left out {unsent}, because the setup did not finish. What the setup created may remain"
            ));
        }
        if due_steps.is_empty() {
            return Some(result);
        }
        let node = self.leader_search.find_node_for_writes().await;
        for due in due_steps {
            let step = due.operation;
            match self.steps.send_step(step, identity, node).await.error {
                Some(error) => result
                    .errors
                    .push(format!("the teardown request {} failed: {error}", step.name)),
                None => result.teardown_requests += 1,
            }
        }
        Some(result)
    }

    pub(crate) async fn delete_created_keys(&self) -> CleanupResult {
        if self.run.plan.asks_for_cleanup() && !self.run.session.keeps_evidence() {
            Box::pin(self.upserts.decide_about_created_items()).await;
        }
        let mut result = CleanupResult::default();
        let keys = self.take_deletable_keys(&mut result);
        let mut is_deleted = vec![false; keys.len()];
        if self.run.session.keeps_evidence() {
            result.skipped = Some(CleanupSkipReason::VerificationFailed);
        } else if !keys.is_empty() {
            let deletes = self.delete_keys(&keys, &mut is_deleted, &mut result);
            if with_timeout(&self.run.clock, CLEANUP_TIMEOUT, deletes).await.is_none() {
                result.errors.push("the time limit of ten minutes was reached".into());
            }
        }
        for ((key, _), _) in keys.iter().zip(is_deleted).filter(|(_, is_deleted)| !is_deleted) {
            self.add_remaining_key(&mut result, key, RemainingReason::NotDeleted);
        }
        result.remaining.sort_by_key(|remaining| remaining.reason);
        if !self.run.plan.asks_for_cleanup() {
            result.own_key_errors = std::mem::take(&mut result.errors);
        }
        result
    }

    fn add_remaining_key(
        &self,
        result: &mut CleanupResult,
        KeyToDelete { key, created, .. }: &KeyToDelete,
        reason: RemainingReason,
    ) {
        let is_private = created.item.as_ref().is_some_and(|item| item.borrow().is_private);
        let examples = Vec::from_iter(
            (!is_private).then(|| self.run.session.redactor().redact(&key.as_str().into())),
        );
        result.add_remaining(RemainingData {
            op: self.run.protocol.operations()[created.op].name.clone(),
            reason,
            count: 1,
            examples,
        });
    }

    /// Adds everything else that the run has written to the result.
    fn take_deletable_keys(&self, result: &mut CleanupResult) -> Vec<(KeyToDelete, Authorization)> {
        let is_covered = |op: usize| self.run.workload.record_policies[op].is_cleaned_up;
        let mut written = self.run.session.created.borrow_mut();
        let mut keys = written.take_keys();
        let items = self.run.session.ledger.borrow_mut().take_items(is_covered);
        keys.extend(items.into_iter().filter_map(|item| self.key_of_item(item)));
        keys.sort_unstable_by(|a, b| (a.delete, &a.key).cmp(&(b.delete, &b.key)));

        let is_revoked = |key: &mut KeyToDelete| {
            !self.run.owner_of(&key.key, key.created.item.as_ref()).is_usable()
        };
        for key in keys.extract_if(.., is_revoked) {
            self.add_remaining_key(result, &key, RemainingReason::Revoked);
        }
        let mut deletable = Vec::new();
        for key in keys {
            match self.authorize(&key, &written) {
                Err(reason) => self.add_remaining_key(result, &key, reason),
                Ok(authorization) => deletable.push((key, authorization)),
            }
        }

        for (UndeletableWrite { op, reason }, count) in written.take_undeletable_writes(is_covered)
        {
            let op = self.run.protocol.operations()[op].name.clone();
            result.add_remaining(RemainingData { op, reason, count, examples: Vec::new() });
        }
        deletable
    }

    /// `None` if the cleanup does not delete it.
    fn key_of_item(&self, item: CreatedItem) -> Option<KeyToDelete> {
        let CreatedItem { item, op, node, deletion } = item;
        let CleanupRule::DeleteWith(delete) = self.run.protocol.operations()[op].cleanup else {
            return None;
        };
        let key = item.borrow().key.unmasked().to_owned();
        let must_exist = deletion != Deletion::Unknown;
        let created =
            CreatedKey { op, node, item: Some(item), writes: 1, pending_writes: 0, must_exist };
        Some(KeyToDelete { delete, key, created })
    }

    fn authorize(
        &self,
        KeyToDelete { key, created, .. }: &KeyToDelete,
        written: &CreatedKeys,
    ) -> Result<Authorization, RemainingReason> {
        let item = created.item.as_ref().map(|item| item.borrow());
        let may_be_old_counter =
            self.run.plan.may_find_old_counter(&self.run.protocol.operations()[created.op]);
        let change = match &item {
            Some(item) => Change::CleanupItem { item, must_exist: created.must_exist },
            None if may_be_old_counter => {
                Change::CleanupCounter { existed: written.counter_existed(key) }
            }
            None => Change::CleanupKey,
        };
        let ledger = self.run.session.ledger.borrow();
        ledger.authorize(change).map_err(|refusal| match refusal {
            Refusal::Undecided | Refusal::NotProvenNew if ledger.has_seen_upsert(created.op) => {
                RemainingReason::FromUpsert
            }
            Refusal::Undecided | Refusal::NotProvenNew | Refusal::Foreign => {
                RemainingReason::NotProvenNew
            }
            Refusal::ExistedBefore => RemainingReason::ExistedBefore,
            Refusal::NamedByUser | Refusal::SetupRefused => RemainingReason::MayBeRealRecord,
            Refusal::MayBeReused => RemainingReason::DeleteUnconfirmed,
        })
    }

    /// Ends early if no delete has succeeded for the plan's timeout.
    async fn delete_keys(
        &self,
        keys: &[(KeyToDelete, Authorization)],
        is_deleted: &mut [bool],
        result: &mut CleanupResult,
    ) {
        if self.run.protocol.supports_leader_discovery() {
            self.leader_search.find_leader(self.run.clock.now()).await;
        }
        let visible_at = self.run.clock.now() + VISIBILITY_DELAY;
        let deletes = stream::iter(keys.iter().enumerate())
            .map(|(index, key)| async move { (index, self.delete_key(key, visible_at).await) });
        let concurrency =
            self.run.unmeasured_concurrency().max(self.run.session.load_concurrency.get());
        let mut deletes = pin!(deletes.buffer_unordered(concurrency));
        let mut last_success = self.run.clock.now();
        while let Some((index, response)) = deletes.next().await {
            let (key, _) = &keys[index];
            let delete = self.run.protocol.delete_operation(key.delete);
            if self.run.protocol.name() == CUSTOM_PROTOCOL {
                result.requests.insert(delete.name.clone());
            }
            match response {
                Ok(DeleteResult::NotFound { has_pending_attempt }) => {
                    result.not_found += 1;
                    let created = &key.created;
                    if (created.must_exist || created.pending_writes > 0) && !has_pending_attempt {
                        self.add_remaining_key(result, key, RemainingReason::NotFound);
                    }
                }
                Ok(DeleteResult::Guessed) => {
                    let (op, reason) = (delete.name.clone(), RemainingReason::GuessedDelete);
                    result.add_remaining(RemainingData {
                        op,
                        reason,
                        count: 1,
                        examples: Vec::new(),
                    });
                }
                Ok(DeleteResult::Deleted) => result.deleted += 1,
                Ok(DeleteResult::Hidden) => {
                    result.deleted += 1;
                    self.add_remaining_key(result, key, RemainingReason::OldVersions);
                }
                Ok(DeleteResult::Unconfirmed) => {
                    self.add_remaining_key(result, key, RemainingReason::DeleteUnconfirmed);
                }
                Err(error) => {
                    result.errors = vec![format!("“{}” failed: {error}", delete.name)];
                    if self.run.clock.now().since(last_success) >= self.run.plan.load.timeout {
                        return;
                    }
                    continue;
                }
            }
            is_deleted[index] = true;
            last_success = self.run.clock.now();
            self.run.session.progress.report(
                UnmeasuredTask::Cleanup,
                result.deleted + result.not_found,
                keys.len() as u64,
            );
        }
    }

    /// Without a leader, the delete goes to the node that created the key. Others may not have it
    /// yet.
    async fn delete_key(
        &self,
        (KeyToDelete { delete, key, created }, _): &(KeyToDelete, Authorization),
        visible_at: Micros,
    ) -> Result<DeleteResult, String> {
        let operation = self.run.protocol.delete_operation(*delete);
        let version = match &created.item {
            Some(item) => Some(item.borrow().version.clone()),
            None => self.run.session.preloaded.blob_version(key).as_deref().cloned(),
        };
        let args = OperationArgs {
            key,
            value: "",
            version: version.as_deref().unwrap_or(UNKNOWN_VERSION),
        };
        self.send_reads_before_delete(&args, created).await;
        let mut request = self.run.build_unmeasured(operation, &args, created.item.clone());
        if self.run.protocol.signs_requests() {
            request.capture_header(DELETE_MARKER_HEADER);
        }
        if created.pending_writes > 0 {
            self.run.clock.sleep_until(visible_at).await;
        }
        let send = || self.run.send_unmeasured(&request, created.node, RetryPolicy::Idempotent);
        let mut exchange = send().await;
        if exchange.outcome == RequestOutcome::NotFound
            && created.must_exist
            && !exchange.has_pending_attempt
            && exchange.sent < visible_at
        {
            self.run.clock.sleep_until(visible_at).await;
            exchange = send().await;
        }
        let mut headers = exchange.reply().into_iter().flat_map(|reply| reply.headers.unmasked());
        let keeps_versions = self.run.protocol.delete_keeps_versions(operation)
            || headers.any(|(name, value)| name == DELETE_MARKER_HEADER && value == "true");
        self.tracker.record_in_journal(&request, key, &exchange, &[]);
        match exchange.proven_outcome() {
            _ if let Some(page) = exchange.other_page().filter(|_| !exchange.is_unproven) => {
                self.confirm_delete(operation, &args, created, page).await
            }
            RequestOutcome::Ok if keeps_versions => Ok(DeleteResult::Hidden),
            RequestOutcome::Ok if operation.is_guessed_delete => Ok(DeleteResult::Guessed),
            RequestOutcome::Ok => Ok(DeleteResult::Deleted),
            RequestOutcome::NotFound => {
                Ok(DeleteResult::NotFound { has_pending_attempt: exchange.has_pending_attempt })
            }
            _ => Err(self.run.error_message(&request, &exchange)),
        }
    }

    /// Captures the values that a flow reads for its delete, such as the token of a confirmation
    /// page. If a read fails, the delete reports the value that it lacks.
    async fn send_reads_before_delete(&self, args: &OperationArgs<'_>, created: &CreatedKey) {
        let (operations, Some(item)) = (self.run.protocol.operations(), &created.item) else {
            return;
        };
        for &op in &operations[created.op].create.reads_before_delete {
            let read = self.run.build_unmeasured(&operations[op], args, Some(item.clone()));
            let exchange =
                self.run.send_unmeasured(&read, created.node, RetryPolicy::Idempotent).await;
            if let (RequestOutcome::Ok, Ok(captured)) = (exchange.outcome, &exchange.captured) {
                update_item(&mut item.borrow_mut(), captured, None);
            }
        }
    }

    /// Reads a record whose delete has ended on another page, which may be its result or a login.
    async fn confirm_delete(
        &self,
        delete: &Operation,
        args: &OperationArgs<'_>,
        created: &CreatedKey,
        page: &ForeignText,
    ) -> Result<DeleteResult, String> {
        let of_pool = delete.key.pool().and_then(|pool| self.reader.read_back_operation(pool));
        let Some(op) = of_pool.or(self.run.protocol.operations()[created.op].create.read) else {
            return Ok(DeleteResult::Unconfirmed);
        };
        let read = self.run.build_unmeasured(
            &self.run.protocol.operations()[op],
            args,
            created.item.clone(),
        );
        let exchange = self.run.send_unmeasured(&read, created.node, RetryPolicy::Idempotent).await;
        let redirected =
            |rest| format!("redirected to {}, {rest}", self.run.redactor_for(&read).redact(page));
        match (exchange.other_page(), exchange.outcome) {
            (Some(of_read), _) if of_read == page => Err(redirected("like a read of the record")),
            (Some(_), _) | (None, RequestOutcome::NotFound) => Ok(DeleteResult::Deleted),
            (None, RequestOutcome::Ok) => Err(redirected("and the record still exists")),
            (None, _) => Ok(DeleteResult::Unconfirmed),
        }
    }
}

enum DeleteResult {
    Deleted,
    /// Only a verb suggests that the request deletes.
    Guessed,
    /// The store keeps its versions.
    Hidden,
    NotFound {
        has_pending_attempt: bool,
    },
    /// The response was from another page.
    Unconfirmed,
}

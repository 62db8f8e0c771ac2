//! Sends the deletes of the cleanup.

use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::{Operation, OperationArgs};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::workload::{CleanupResult, RemainingReason};

use super::KeyToDelete;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::UNKNOWN_VERSION;
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;
use crate::workload::created_keys::CreatedKey;
use crate::workload::progress::UnmeasuredTask;

/// How long after the load a write may become visible, as with replication lag.
const VISIBILITY_DELAY: Micros = Micros(3_000_000);
/// S3 sends it if a delete has only hidden the object's versions.
const DELETE_MARKER_HEADER: &str = "x-amz-delete-marker";

enum DeleteResult {
    Deleted,
    /// The store keeps its versions.
    Hidden,
    NotFound {
        has_pending_attempt: bool,
    },
    /// The response was from another page.
    Unconfirmed,
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Ends early if no delete has succeeded for the plan's timeout.
    pub(super) async fn delete_keys(
        &self,
        keys: &[KeyToDelete],
        is_deleted: &mut [bool],
        result: &mut CleanupResult,
    ) {
        if self.protocol.supports_leader_discovery() {
            self.find_leader(self.clock.now()).await;
        }
        let visible_at = self.clock.now() + VISIBILITY_DELAY;
        let deletes = stream::iter(keys.iter().enumerate())
            .map(|(index, key)| async move { (index, self.delete_key(key, visible_at).await) });
        let mut deletes = pin!(deletes.buffer_unordered(self.unmeasured_concurrency()));
        let mut last_success = self.clock.now();
        while let Some((index, response)) = deletes.next().await {
            match response {
                Ok(DeleteResult::NotFound { has_pending_attempt }) => {
                    result.not_found += 1;
                    let created = &keys[index].created;
                    if (created.must_exist || created.pending_writes > 0) && !has_pending_attempt {
                        self.add_remaining_key(result, &keys[index], RemainingReason::NotFound);
                    }
                }
                Ok(DeleteResult::Deleted) => result.deleted += 1,
                Ok(DeleteResult::Hidden) => {
                    result.deleted += 1;
                    self.add_remaining_key(result, &keys[index], RemainingReason::OldVersions);
                }
                Ok(DeleteResult::Unconfirmed) => {
                    self.add_remaining_key(
                        result,
                        &keys[index],
                        RemainingReason::DeleteUnconfirmed,
                    );
                }
                Err(error) => {
                    let name = &self.protocol.delete_operation(keys[index].delete).name;
                    result.errors = vec![format!("“{name}” failed: {error}")];
                    if self.clock.now().since(last_success) >= self.plan.load.timeout {
                        return;
                    }
                    continue;
                }
            }
            is_deleted[index] = true;
            last_success = self.clock.now();
            self.session.progress.report(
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
        KeyToDelete { delete, key, created }: &KeyToDelete,
        visible_at: Micros,
    ) -> Result<DeleteResult, String> {
        let operation = self.protocol.delete_operation(*delete);
        let version = match &created.item {
            Some(item) => Some(item.borrow().version.clone()),
            None => self.session.preloaded.blob_version(key).as_deref().cloned(),
        };
        let args = OperationArgs {
            key,
            value: "",
            version: version.as_deref().unwrap_or(UNKNOWN_VERSION),
        };
        let mut request = self.build_unmeasured(operation, &args, created.item.clone());
        if self.protocol.signs_requests() {
            request.capture_header(DELETE_MARKER_HEADER);
        }
        if created.pending_writes > 0 {
            self.clock.sleep_until(visible_at).await;
        }
        let send = || self.send_unmeasured(&request, created.node, RetryPolicy::Idempotent);
        let mut exchange = send().await;
        if exchange.outcome == RequestOutcome::NotFound
            && created.must_exist
            && !exchange.has_pending_attempt
            && exchange.sent < visible_at
        {
            self.clock.sleep_until(visible_at).await;
            exchange = send().await;
        }
        let mut headers = exchange.reply().into_iter().flat_map(|reply| &reply.headers);
        let keeps_versions = self.protocol.delete_keeps_versions(operation)
            || headers.any(|(name, value)| name == DELETE_MARKER_HEADER && value == "true");
        self.record_in_journal(&request, key, &exchange, &[]);
        match exchange.proven_outcome() {
            _ if let Some(page) = exchange.other_page().filter(|_| !exchange.is_unproven) => {
                self.confirm_delete(operation, &args, created, page).await
            }
            RequestOutcome::Ok if keeps_versions => Ok(DeleteResult::Hidden),
            RequestOutcome::Ok => Ok(DeleteResult::Deleted),
            RequestOutcome::NotFound => {
                Ok(DeleteResult::NotFound { has_pending_attempt: exchange.has_pending_attempt })
            }
            _ => Err(self.error_message(&request, &exchange)),
        }
    }

    /// Reads a record whose delete has ended on another page, which may be its result or a login.
    async fn confirm_delete(
        &self,
        delete: &Operation,
        args: &OperationArgs<'_>,
        created: &CreatedKey,
        page: &str,
    ) -> Result<DeleteResult, String> {
        let of_pool = delete.key.pool().and_then(|pool| self.read_back_operation(pool));
        let Some(op) = of_pool.or(self.protocol.operations()[created.op].create.read) else {
            return Ok(DeleteResult::Unconfirmed);
        };
        let read =
            self.build_unmeasured(&self.protocol.operations()[op], args, created.item.clone());
        let exchange = self.send_unmeasured(&read, created.node, RetryPolicy::Idempotent).await;
        let redirected =
            |rest| format!("redirected to {}, {rest}", self.mask_for_request(&read, page));
        match (exchange.other_page(), exchange.outcome) {
            (Some(of_read), _) if of_read == page => Err(redirected("like a read of the record")),
            (Some(_), _) | (None, RequestOutcome::NotFound) => Ok(DeleteResult::Deleted),
            (None, RequestOutcome::Ok) => Err(redirected("and the record still exists")),
            // For the step of a flow, a 404 is an error.
            (None, _)
                if of_pool.is_none()
                    && exchange.reply().is_some_and(|reply| reply.status == 404) =>
            {
                Ok(DeleteResult::Deleted)
            }
            (None, _) => Ok(DeleteResult::Unconfirmed),
        }
    }
}

//! Sends the additional, unmeasured creates that show whether an operation is an upsert.

use std::borrow::Cow;
use std::cell::RefCell;

use fwit_plan::protocol::ProtocolRequest;

use super::tracking::WriteTracker;
use crate::cluster::leader_search::LeaderSearch;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::GeneratedRequest;
use crate::records::SharedPoolItem;
use crate::records::ledger::{Change, Ledger, MIN_REFUSALS};
use crate::request::exchange::OperationRequest;
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;

/// Ends an operation's repetition, also if it is cancelled.
struct RepetitionGuard<'a> {
    items: &'a RefCell<Ledger>,
    op: usize,
}

impl<'a> RepetitionGuard<'a> {
    fn begin(items: &'a RefCell<Ledger>, op: usize) -> Self {
        items.borrow_mut().begin_repetition(op);
        RepetitionGuard { items, op }
    }
}

impl Drop for RepetitionGuard<'_> {
    fn drop(&mut self) {
        self.items.borrow_mut().end_repetition(self.op);
    }
}

#[derive(Debug)]
pub(crate) struct UpsertCheck<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    tracker: WriteTracker<'a, T, C>,
    leader_search: LeaderSearch<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> UpsertCheck<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        UpsertCheck { run, tracker: WriteTracker::new(run), leader_search: LeaderSearch::new(run) }
    }

    /// Whether the create that has returned this item must be repeated before any is changed.
    pub fn must_repeat_create(&self, op: usize, item: &SharedPoolItem) -> bool {
        let operation = &self.run.protocol.operations()[op];
        let created = self.run.session.ledger.borrow();
        created.needs_repetition(operation)
            && created.is_undecided(&item.borrow())
            && !created.is_repeating(op)
            && self.tracker.may_repeat_create(op)
    }

    /// Sends the create of an item again, with the same rows and numbers. Returns the new items.
    pub async fn repeat_create(
        &self,
        chosen: &mut GeneratedRequest,
        mut request: OperationRequest<'_>,
        item: &SharedPoolItem,
        node: u16,
    ) -> Vec<SharedPoolItem> {
        let _guard = RepetitionGuard::begin(&self.run.session.ledger, chosen.op);
        request.repeats = Some(item.clone());
        request.is_for_upsert_check = true;
        for _ in 0..MIN_REFUSALS {
            self.renew_unique_values(&mut chosen.key, &mut request);
            let (exchange, items) = self
                .tracker
                .send_unmeasured_operation(chosen, &request, node, RetryPolicy::AtMostOnce)
                .await;
            if !exchange.is_refusal() {
                return items;
            }
        }
        Vec::new()
    }

    /// No existing record has the key or the UUIDs, but a server may recognize the first request by
    /// them, for example in an `Idempotency-Key`.
    fn renew_unique_values(&self, key: &mut String, request: &mut OperationRequest<'_>) {
        // 24 random bits replace the end of each value.
        let suffix =
            format!("{:06x}", self.run.workload.unmeasured_rng.borrow_mut().next_u64() >> 40);
        let mut renew = |value: &str| {
            let kept = value.floor_char_boundary(value.len().saturating_sub(suffix.len()));
            let new = format!("{}{suffix}", &value[..kept]);
            replace_in_request(&mut request.http, value, &new);
            new
        };
        if let Some(values) = &request.values {
            values.renew_unique_values(&mut renew);
        }
        *key = renew(key);
    }

    /// Deletes an item that was created only to detect an upsert, if it has proven to be new.
    pub async fn delete_additional_item(&self, op: usize, item: SharedPoolItem, node: u16) {
        let authorization =
            self.run.session.ledger.borrow().authorize(Change::AdditionalItem(&item.borrow()));
        if authorization.is_err() {
            return;
        }
        let _guard = RepetitionGuard::begin(&self.run.session.ledger, op);
        let mut chosen = self.run.generate_unmeasured(op);
        chosen.key = item.borrow().key.unmasked().into();
        chosen.tracked_key.clone_from(&item.borrow().tracked_key);
        chosen.version.clone_from(&item.borrow().version);
        self.send(&chosen, Some(item), node).await;
    }

    /// Gets the missing evidence for the cleanup if the load has sent only one create. Where only a
    /// repetition is evidence, the load has already sent that.
    pub async fn decide_about_created_items(&self) {
        let undecided = self.run.session.ledger.borrow().undecided_operations();
        for op in undecided {
            let operation = &self.run.protocol.operations()[op];
            let needs_repetition = self.run.session.ledger.borrow().needs_repetition(operation);
            if !needs_repetition && self.tracker.may_repeat_create(op) {
                let node = self.leader_search.find_node_for_writes().await;
                self.send(&self.run.generate_unmeasured(op), None, node).await;
            }
        }
    }

    async fn send(&self, chosen: &GeneratedRequest, item: Option<SharedPoolItem>, node: u16) {
        let operation = &self.run.protocol.operations()[chosen.op];
        let mut request = self.run.build_unmeasured(operation, &chosen.as_operation_args(), item);
        request.is_for_upsert_check = true;
        self.tracker
            .send_unmeasured_operation(chosen, &request, node, RetryPolicy::AtMostOnce)
            .await;
    }
}

fn replace_in_request(http: &mut ProtocolRequest<'_>, old: &str, new: &str) {
    // Borrowed headers are the protocol's constants, so they have no generated values.
    if let Cow::Owned(headers) = &mut http.headers {
        for (_, value) in &mut headers.list {
            *value = value.replace(old, new);
        }
    }
    for text in [http.path.to_mut(), http.body.to_mut()] {
        *text = text.replace(old, new);
    }
}

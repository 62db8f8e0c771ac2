//! Passes the result of a request to the history, for the checks.

use fwit_plan::plan::{MIN_UNIQUE_VALUE_BYTES, Plan};
use fwit_plan::protocol::{KeyPool, KeySelection, OperationKind, Protocol};
use fwit_quantities::sample::{RequestOutcome, RequestSample};

use super::history::{ReadContext, WriteInProgress, observed_value_from_outcome};
use crate::environment::{Clock, Transport};
use crate::identity::state::Identities;
use crate::load::request_generator::GeneratedRequest;
use crate::request::exchange::Exchange;
use crate::run_state::{RecordingState, SharedRunState};

#[derive(Debug)]
pub(crate) struct HistoryRecorder<'a, T> {
    plan: &'a Plan,
    protocol: &'a Protocol,
    transport: &'a T,
    identities: &'a Identities,
    recording: &'a RecordingState,
}

impl<'a, T: Transport> HistoryRecorder<'a, T> {
    pub fn new<C: Clock>(run: &'a SharedRunState<T, C>) -> Self {
        HistoryRecorder {
            plan: &run.plan,
            protocol: &run.protocol,
            transport: &run.transport,
            identities: &run.identities,
            recording: &run.recording,
        }
    }

    /// Records a request that has ended.
    pub fn record_in_history(
        &self,
        sample: &RequestSample,
        request: &GeneratedRequest,
        started_write: Option<WriteInProgress>,
        exchange: &Exchange,
    ) {
        let reply = exchange.reply();
        let outcome = exchange.proven_outcome();
        let node = exchange.node;
        let Some(operation) = self.protocol.operations().get(request.op) else { return };
        // Keys from responses are recorded when they are captured.
        if !self.recording.history.borrow().tracks(operation, operation.kind)
            || operation.key_source().is_some()
        {
            return;
        }
        let value = exchange
            .unmasked_success_text()
            .filter(|_| !exchange.is_unproven)
            .and_then(|text| self.extract_value(request.op, request.history_key(), text));
        let mut history = self.recording.history.borrow_mut();
        if operation.kind == OperationKind::Write && operation.key != KeySelection::Counter {
            match outcome {
                RequestOutcome::Ok => {
                    history.value_locations.record_write(request.history_key(), &request.value);
                }
                _ => history.value_locations.forget_key(request.history_key()),
            }
        }
        // These responses are not real rejections: the write may have happened.
        let is_outcome_unknown = reply.is_some_and(|r| r.too_long || matches!(r.status, 408 | 499));
        // Only one client knows such a key. So if its delete finds nothing, the item was lost,
        // unless a browser has sent the delete twice.
        let may_be_resent = self.transport.may_resend_writes() && history.has_connection_failed();
        let ended = match outcome {
            _ if is_outcome_unknown => RequestOutcome::Timeout,
            RequestOutcome::NotFound if operation.named_pool().is_some() && !may_be_resent => {
                RequestOutcome::Rejected
            }
            outcome => outcome,
        };
        history.record_write_end(
            operation,
            request.history_key(),
            started_write,
            ended,
            node,
            sample.done,
        );
        let found = reply.and_then(|_| observed_value_from_outcome(outcome, value.as_deref()));
        let start = self.recording.windows.get().start;
        let leader = self.recording.leadership.borrow().leader_and_catch_up_deadline();
        let read = ReadContext {
            op: sample.op,
            node,
            is_leader: self.recording.leadership.borrow().current_leader() == Some(node),
            is_new_leader: leader.is_some_and(|(_, established)| sample.issued < established),
            client: sample.client,
            key: request.history_key(),
            began: sample.issued,
            ended: sample.done,
            at_us: sample.issued.since(start).0,
        };
        // A server may delete the records of a revoked client.
        if let Some(found) = found.filter(|_| self.identities.node_of(sample.client).is_usable()) {
            history.check_read(operation, read, found);
        }
    }

    /// Whether the check needs the texts of an operation's responses, because they have the value.
    pub fn needs_response_value(&self, op: usize) -> bool {
        let history = self.recording.history.borrow();
        let is_searching = || {
            self.must_discover_value_location(op) && history.value_locations.needs_response_text(op)
        };
        history.is_enabled() && (self.protocol.response_has_value(op) || is_searching())
    }

    /// Whether an operation reads keys, and the protocol does not say where its responses have the
    /// value.
    pub fn must_discover_value_location(&self, op: usize) -> bool {
        let reads = self.protocol.operations().get(op).is_some_and(|operation| {
            let pool = operation.key.pool().unwrap_or(KeyPool::None);
            operation.kind == OperationKind::Read
                && pool != KeyPool::None
                && self.has_comparable_value(op)
        });
        reads
            && !self.protocol.response_has_value(op)
            && self.plan.keys.value_bytes >= MIN_UNIQUE_VALUE_BYTES
    }

    fn has_comparable_value(&self, op: usize) -> bool {
        let pool = self.protocol.operations().get(op).and_then(|operation| operation.key.pool());
        pool.is_none_or(|pool| self.protocol.has_comparable_values(pool))
    }

    /// The value in a successful response to a read of a key.
    pub fn extract_value(&self, op: usize, key: &str, text: &str) -> Option<String> {
        if self.must_discover_value_location(op) {
            return self
                .recording
                .history
                .borrow_mut()
                .value_locations
                .extract_value(op, key, text);
        }
        self.protocol.extract_value(op, text).filter(|_| self.has_comparable_value(op))
    }
}

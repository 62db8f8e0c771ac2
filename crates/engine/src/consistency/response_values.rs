//! Gets the value of a key out of the response to a read.

use fwit_plan::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_plan::protocol::{KeyPool, OperationKind};

use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Whether the check needs the texts of an operation's responses, because they have the value.
    pub(crate) fn needs_response_value(&self, op: usize) -> bool {
        let history = self.recording.history.borrow();
        let is_searching = || {
            self.must_discover_value_location(op) && history.value_locations.needs_response_text(op)
        };
        history.is_enabled() && (self.protocol.response_has_value(op) || is_searching())
    }

    /// Whether an operation reads keys, and the protocol does not say where its responses have the
    /// value.
    pub(crate) fn must_discover_value_location(&self, op: usize) -> bool {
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
    pub(crate) fn extract_value(&self, op: usize, key: &str, text: &str) -> Option<String> {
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

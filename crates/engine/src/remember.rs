//! Passes the result of a request to the history, for the checks.

use super::choice::{Chosen, pool_of};
use super::environment::{Clock, Reply, Transport};
use super::history::{Begun, Read, found};
use super::shared::Shared;
use fwit_model::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_model::protocol::{KeyUse, Kind, Pool};
use fwit_quantities::sample::{Outcome, Sample};

impl<T: Transport, C: Clock> Shared<T, C> {
    /// Whether the check needs the texts of an operation's responses, because they have the value.
    pub(crate) fn reads_value(&self, op: usize) -> bool {
        let history = self.history.borrow();
        let finds = || self.learns(op) && history.places.wants_text(op);
        history.is_on() && (self.protocol.has_value(op) || finds())
    }

    /// Whether an operation reads keys, and the protocol does not say where its responses have the
    /// value.
    pub(crate) fn learns(&self, op: usize) -> bool {
        let reads = self.protocol.operations().get(op).is_some_and(|operation| {
            let pool = pool_of(operation.key).unwrap_or(Pool::None);
            operation.kind == Kind::Read && pool != Pool::None
        });
        reads
            && !self.protocol.has_value(op)
            && self.plan.keys.value_bytes >= MIN_UNIQUE_VALUE_BYTES
    }

    /// The value in a successful response to a read of a key.
    pub(crate) fn value_of(&self, op: usize, key: &str, text: &str) -> Option<String> {
        if self.learns(op) {
            return self.history.borrow_mut().places.value(op, key, text);
        }
        self.protocol.value(op, text)
    }

    /// Records a request that has ended, with its outcome and the node.
    pub(crate) fn remember(
        &self,
        sample: &Sample,
        chosen: &Chosen,
        begun: Option<Begun>,
        reply: Option<&Reply>,
        (outcome, node): (Outcome, u16),
    ) {
        let Some(operation) = self.protocol.operations().get(chosen.op) else { return };
        if !self.history.borrow().is_on() {
            return;
        }
        let text = reply.and_then(|r| r.text.as_deref()).filter(|_| outcome == Outcome::Ok);
        let value = text.and_then(|text| self.value_of(chosen.op, &chosen.key, text));
        let mut history = self.history.borrow_mut();
        if operation.kind == Kind::Write && operation.key != KeyUse::Counter {
            match outcome {
                Outcome::Ok => history.places.written(&chosen.key, &chosen.value),
                _ => history.places.forget(&chosen.key),
            }
        }
        // These responses are not real refusals: the write may have happened.
        let open = reply.is_some_and(|r| r.too_long || r.status == 408);
        let ended = if open { Outcome::Timeout } else { outcome };
        history.ended(operation, &chosen.key, begun, ended, node, sample.done);
        let found = reply.and_then(|_| found(outcome, value.as_deref()));
        let (start, _, _) = self.windows.get();
        let leader = self.roles.borrow().established_leader();
        let read = Read {
            op: sample.op,
            node,
            leads: self.roles.borrow().leader() == Some(node),
            is_new_leader: leader.is_some_and(|(_, established)| sample.issued < established),
            client: sample.client,
            key: &chosen.key,
            began: sample.issued,
            ended: sample.done,
            at_us: sample.issued.since(start).0,
        };
        if let Some(found) = found {
            history.read(operation, read, found);
        }
    }
}

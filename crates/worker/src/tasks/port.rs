//! The worker's end of the connection to the page.

use fwit_worker_protocol::{FromWorker, WorkerQuery};
use js_sys::{Array, Uint8Array};
use web_sys::{DedicatedWorkerGlobalScope, Performance};

#[derive(Clone, Debug)]
pub(super) struct PagePort {
    pub(super) scope: DedicatedWorkerGlobalScope,
    pub(super) performance: Performance,
}

/// Sent instead of a message that is too large, so that the page does not wait forever.
const TOO_LARGE_MESSAGE: &str =
    "The worker could not hand its result to the page: it is too large.";

impl PagePort {
    pub(super) fn send_message(&self, message: &FromWorker) {
        if !self.try_post_message(message) && !matches!(message, FromWorker::Failed(_)) {
            self.send_failure(vec![TOO_LARGE_MESSAGE.into()]);
        }
    }

    /// Returns whether it could be sent.
    fn try_post_message(&self, message: &FromWorker) -> bool {
        let sent = fwit_worker_protocol::encode_message(message).ok().and_then(|bytes| {
            let buffer = Uint8Array::from(bytes.as_slice()).buffer();
            self.scope.post_message_with_transfer(&buffer, &Array::of1(&buffer)).ok()
        });
        sent.is_some()
    }

    pub(super) fn send_reply<Q: WorkerQuery>(
        &self,
        query_id: u32,
        reply: Result<Q::Reply, String>,
    ) {
        if !self.try_post_message(&FromWorker::QueryResponse {
            number: query_id,
            reply: Q::wrap_reply(reply),
        }) {
            let response = Q::wrap_reply(Err(TOO_LARGE_MESSAGE.into()));
            self.try_post_message(&FromWorker::QueryResponse { number: query_id, reply: response });
        }
    }

    /// Sends the reply when the work is done.
    pub(super) fn spawn_and_reply<Q: WorkerQuery>(
        &self,
        query_id: u32,
        work: impl Future<Output = Result<Q::Reply, String>> + 'static,
    ) {
        let port = self.clone();
        wasm_bindgen_futures::spawn_local(
            async move { port.send_reply::<Q>(query_id, work.await) },
        );
    }

    pub(super) fn send_failure(&self, messages: Vec<String>) {
        self.send_message(&FromWorker::Failed(messages.into()));
    }
}

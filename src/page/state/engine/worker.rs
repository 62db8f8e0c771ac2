//! The link to the engine's worker, which is started when it is needed.

use fwit_worker_protocol::{ToWorker, WorkerQuery};
use leptos::prelude::*;

use super::EngineClient;
use crate::browser::worker_link::{WorkerLink, WorkerLinkError};

impl EngineClient {
    /// Starts the worker in advance, so that a load does not wait for it.
    pub fn prestart_worker(self) {
        // If it can't be started, the next request tries again and reports the error.
        let _ = self.ensure_worker_started();
    }

    fn ensure_worker_started(self) -> Result<(), WorkerLinkError> {
        let has_link = self.inner.with_value(|inner| inner.link.is_some());
        if !has_link {
            let link = WorkerLink::spawn("fwit engine", move |message| {
                if message.is_err() {
                    // The link can't be dropped inside one of its own listeners.
                    leptos::task::spawn_local(async move { self.terminate_worker() });
                }
                if !self.is_native_run() {
                    self.handle_worker_message(message);
                }
            })?;
            self.inner.update_value(|inner| inner.link = Some(link));
        }
        Ok(())
    }

    /// Sends a message to the engine of the current run.
    pub(super) fn send_message(self, message: ToWorker) -> Result<(), WorkerLinkError> {
        if self.is_native_run() {
            return self.native_link().send(message);
        }
        self.ensure_worker_started()?;
        self.inner.with_value(|inner| inner.link.as_ref().map_or(Ok(()), |link| link.send(message)))
    }

    /// Sends a request to the worker. `on_response` is called once, with the response or an error.
    pub fn send_request<Q: WorkerQuery + 'static>(
        self,
        request: Q,
        on_response: impl FnOnce(Result<Q::Reply, String>) + 'static,
    ) {
        let started = self.ensure_worker_started().map_err(|error| error.to_string());
        let response = self
            .inner
            .with_value(|inner| inner.link.as_ref().map(|link| link.send_request(request)));
        leptos::task::spawn_local(async move {
            on_response(match response {
                Some(response) => response.await,
                None => Err(started.err().unwrap_or_default()),
            });
        });
    }

    pub(super) fn terminate_worker(self) {
        self.inner.update_value(|inner| inner.link = None);
    }
}

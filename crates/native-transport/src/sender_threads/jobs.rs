//! What a sender thread does with the requests that it receives.

use std::borrow::Cow;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::{Either, select};
use fwit_engine::environment::{RedirectMode, TransportError, TransportRequest};
use fwit_plan::protocol::{HttpMethod, ProtocolRequest, RequestHeaders};
use tokio::runtime::Builder;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::oneshot;
use tokio::task::{LocalSet, spawn_local};

use crate::http_client::{CompletedResponse, ThreadHttpClient};
use crate::settings::HttpClientSettings;

/// A request on its way to a thread.
#[derive(Debug)]
pub(super) struct RequestJob {
    pub(super) base: String,
    pub(super) method: HttpMethod,
    pub(super) path: String,
    pub(super) body: String,
    pub(super) binary_body: Option<Arc<[u8]>>,
    pub(super) headers: Arc<RequestHeaders>,
    pub(super) safe: bool,
    /// The lowest status whose text may be needed.
    pub(super) min_status_needing_text: u16,
    pub(super) redirects: RedirectMode,
    pub(super) response_sender: oneshot::Sender<Result<Box<CompletedResponse>, TransportError>>,
}

/// Sends the requests that it receives, until the channel is closed.
pub(super) fn run_sender_thread(
    mut jobs: UnboundedReceiver<RequestJob>,
    settings: HttpClientSettings,
) {
    // Without a runtime the jobs are dropped, and their senders get an error.
    let Ok(runtime) = Builder::new_current_thread().enable_all().build() else { return };
    LocalSet::new().block_on(&runtime, async move {
        let inner = Rc::new(ThreadHttpClient::new(settings));
        while let Some(job) = jobs.recv().await {
            spawn_local(execute_request_job(inner.clone(), job));
        }
    });
}

async fn execute_request_job(client: Rc<ThreadHttpClient>, job: RequestJob) {
    let RequestJob {
        base,
        method,
        path,
        body,
        binary_body,
        headers,
        safe,
        min_status_needing_text,
        redirects,
        mut response_sender,
    } = job;
    let request = ProtocolRequest {
        method,
        path: path.into(),
        body: body.into(),
        binary_body,
        headers: Cow::Borrowed(&headers),
        safe,
    };
    let wants_text = &|status| status >= min_status_needing_text;
    let call =
        TransportRequest { address: 0, base: &base, request: &request, wants_text, redirects };
    let reply =
        match select(pin!(client.send_and_handle_redirects(&call)), pin!(response_sender.closed()))
            .await
        {
            Either::Left((reply, _)) => reply,
            // The request timed out, or the load ended.
            Either::Right(_) => return,
        };
    // The engine may have stopped waiting in the meantime.
    drop(response_sender.send(reply));
}

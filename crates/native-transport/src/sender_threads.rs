//! Spreads requests over several threads, so that a load uses more than one core. The engine stays
//! on its own thread: clients, keys, events and thresholds work as with a single thread.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::{io, thread};

use futures_util::future::{Either, select};
use fwit_engine::environment::{
    HeaderDemand, RedirectMode, ResponseProgress, TransportError, TransportRequest,
};
use fwit_plan::protocol::{HttpMethod, HttpStatusSet, ProtocolRequest, RequestHeaders};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use tokio::task::{LocalSet, spawn_local};

use crate::http_client::{CompletedResponse, ThreadHttpClient};
use crate::settings::HttpClientSettings;

#[derive(Debug, thiserror::Error)]
#[error("this machine can't start another thread to send requests: {0}. Use fewer with --threads")]
pub struct ThreadStartError(io::Error);

/// The threads. Each has its own connections.
#[derive(Debug)]
pub(crate) struct SenderThreadPool {
    threads: Vec<SenderThread>,
    /// For each base URL, the number of requests in flight on each thread. There are so few keys in
    /// these two maps that comparing them is faster than hashing.
    in_flight: RefCell<BTreeMap<String, Rc<InFlightCounts>>>,
    /// A protocol's sets of headers, copied once for all threads.
    headers: RefCell<BTreeMap<u16, Arc<RequestHeaders>>>,
}

#[derive(Debug)]
struct SenderThread {
    jobs: UnboundedSender<RequestJob>,
    /// Its share of the connections to an address; 1 without a limit.
    share: u64,
}

#[derive(Debug)]
struct InFlightCounts {
    by_thread: Vec<Cell<u64>>,
    /// It differs between addresses, so that a few clients for each still use all threads.
    preferred_thread: usize,
}

/// Counts a request until it ends or is cancelled.
struct InFlightGuard<'a>(&'a Cell<u64>);

impl<'a> InFlightGuard<'a> {
    fn new(count: &'a Cell<u64>) -> Self {
        count.update(|count| count + 1);
        InFlightGuard(count)
    }
}

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        self.0.update(|count| count - 1);
    }
}

/// Passes on what a thread has received, also if the request is cancelled.
struct ProgressGuard<'a> {
    shared: Arc<ResponseProgress>,
    call: &'a TransportRequest<'a>,
}

impl Drop for ProgressGuard<'_> {
    fn drop(&mut self) {
        if let Some(partial) = self.shared.get() {
            self.call.record_progress(partial);
        }
    }
}

impl SenderThreadPool {
    /// Starts `count` threads. `None` if that is 0.
    pub(crate) fn spawn_threads(
        count: usize,
        settings: &HttpClientSettings,
    ) -> Result<Option<SenderThreadPool>, ThreadStartError> {
        let start = |index: usize| {
            let (jobs, received) = unbounded_channel();
            // The later threads get the remainder, so that the shares add up to the limit.
            let share = |limit: u32| (limit + index as u32) / count as u32;
            let connection_limit = settings.connection_limit.map(share);
            let settings = HttpClientSettings { connection_limit, ..settings.clone() };
            // Built here, so that nothing is left to fail once the thread runs.
            let runtime = Builder::new_current_thread().enable_all().build()?;
            thread::Builder::new()
                .spawn(move || run_sender_thread(&runtime, received, settings))?;
            Ok(SenderThread { jobs, share: connection_limit.map_or(1, u64::from) })
        };
        let threads: Vec<_> =
            (0..count).map(start).collect::<io::Result<_>>().map_err(ThreadStartError)?;
        Ok((!threads.is_empty()).then(|| SenderThreadPool {
            threads,
            in_flight: RefCell::default(),
            headers: RefCell::default(),
        }))
    }

    fn in_flight_counts(&self, base_url: &str) -> Rc<InFlightCounts> {
        let mut known = self.in_flight.borrow_mut();
        if let Some(counts) = known.get(base_url) {
            return counts.clone();
        }
        let by_thread = vec![Cell::new(0); self.threads.len()];
        let counts = Rc::new(InFlightCounts {
            by_thread,
            preferred_thread: known.len() % self.threads.len(),
        });
        known.insert(base_url.to_owned(), counts.clone());
        counts
    }

    /// The thread with the fewest requests per connection. A tie always has the same winner, so
    /// there are no more connections than with one thread.
    fn pick_thread(&self, counts: &InFlightCounts) -> usize {
        let first = counts.preferred_thread;
        // Compares `a / share_a` with `b / share_b` without a division.
        let load_times_share_of = |thread: usize, other: usize| {
            counts.by_thread[thread].get() * self.threads[other].share
        };
        let candidates = (first..self.threads.len()).chain(0..first);
        candidates
            .min_by(|a, b| load_times_share_of(*a, *b).cmp(&load_times_share_of(*b, *a)))
            .unwrap_or(first)
    }

    fn shared_header_set(&self, set: &RequestHeaders) -> Arc<RequestHeaders> {
        let Some(index) = set.index else { return Arc::new(set.clone()) };
        let mut known = self.headers.borrow_mut();
        known.entry(index).or_insert_with(|| Arc::new(set.clone())).clone()
    }

    pub(crate) async fn send_on_pool_thread(
        &self,
        call: &TransportRequest<'_>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        let ended =
            || TransportError::LocalResource("fwit's thread that sends requests has ended".into());
        let (request, base) = (call.request, call.base);
        let (response_sender, response) = oneshot::channel();
        let progress = ProgressGuard { shared: Arc::default(), call };
        let job = RequestJob {
            base: base.to_owned(),
            method: request.method,
            path: String::from(&*request.path),
            body: String::from(&*request.body),
            binary_body: request.binary_body.clone(),
            headers: self.shared_header_set(&request.headers),
            safe: request.safe,
            text_statuses: *call.text_statuses,
            redirects: call.redirects,
            header_demand: call.header_demand,
            progress: progress.shared.clone(),
            response_sender,
        };
        let counts = self.in_flight_counts(base);
        let thread = self.pick_thread(&counts);
        let _in_flight = InFlightGuard::new(&counts.by_thread[thread]);
        self.threads[thread].jobs.send(job).map_err(|_| ended())?;
        response.await.map_err(|_| ended())?
    }
}

/// A request on its way to a thread.
#[derive(Debug)]
struct RequestJob {
    base: String,
    method: HttpMethod,
    path: String,
    body: String,
    binary_body: Option<Arc<[u8]>>,
    headers: Arc<RequestHeaders>,
    safe: bool,
    text_statuses: HttpStatusSet,
    redirects: RedirectMode,
    header_demand: HeaderDemand,
    progress: Arc<ResponseProgress>,
    response_sender: oneshot::Sender<Result<Box<CompletedResponse>, TransportError>>,
}

/// Sends the requests that it receives, until the channel is closed.
fn run_sender_thread(
    runtime: &Runtime,
    mut jobs: UnboundedReceiver<RequestJob>,
    settings: HttpClientSettings,
) {
    LocalSet::new().block_on(runtime, async move {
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
        text_statuses,
        redirects,
        header_demand,
        progress,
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
    let call = TransportRequest {
        address: 0,
        base: &base,
        request: &request,
        text_statuses: &text_statuses,
        redirects,
        progress: Some(&progress),
        header_demand,
    };
    let reply =
        match select(pin!(client.send_and_handle_redirects(&call)), pin!(response_sender.closed()))
            .await
        {
            Either::Left((reply, _)) => reply,
            // The request timed out, or the load ended.
            Either::Right(_) => return,
        };
    // Responses that are passed on in a row wake the engine's thread once.
    tokio::task::yield_now().await;
    // The engine may have stopped waiting in the meantime.
    drop(response_sender.send(reply));
}

//! A connection to a worker that exchanges typed messages.
//!
//! In both directions, a message is postcard bytes in a transferred `ArrayBuffer`. A message to the
//! worker may carry a file. Messages are queued until the worker sends `Ready`. If the worker fails
//! to start or dies, a [`WorkerLinkError`] is reported once and nothing more is sent. Dropping the
//! link terminates the worker.
//!
//! The native engine gets the same messages over a WebSocket. Its load outlives the link.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::{Rc, Weak};

use futures_channel::{mpsc, oneshot};
use fwit_worker_protocol::native::MAX_MESSAGE_BYTES;
use fwit_worker_protocol::{FromWorker, MessageCodecError, QueryReply, ToWorker, WorkerQuery};
use js_sys::{Array, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Blob, ErrorEvent, Event, MessageEvent, Worker, WorkerOptions, WorkerType};

use super::listener::EventListener;
use super::{gateway_tokens, native_socket, worker_module};

/// The worker's loader, in the folder of the page's glue code.
const LOADER_FILE: &str = "worker_loader.js";

/// Called with each message of a worker, or with the error that ends the link.
type MessageCallback = Rc<dyn Fn(Result<FromWorker, WorkerLinkError>)>;

/// A running worker.
#[derive(Debug)]
pub struct WorkerLink {
    shared: Rc<WorkerLinkInner>,
    _listeners: Vec<EventListener>,
}

struct WorkerLinkInner {
    channel: Channel,
    state: RefCell<LinkState>,
    /// The id of the next request.
    next_request_id: Cell<u32>,
    /// Requests that await a response, by id.
    pending_requests: RefCell<HashMap<u32, oneshot::Sender<Result<QueryReply, String>>>>,
}

impl std::fmt::Debug for WorkerLinkInner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("WorkerLinkInner").finish_non_exhaustive()
    }
}

enum LinkState {
    Starting(Vec<(ToWorker, Option<Blob>)>),
    Ready,
    Failed,
}

impl WorkerLink {
    /// Starts a worker. `on_message` is called with all messages except `Ready`. An error is the
    /// last call.
    pub fn spawn(
        name: &str,
        on_message: impl Fn(Result<FromWorker, WorkerLinkError>) + 'static,
    ) -> Result<WorkerLink, WorkerLinkError> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        options.set_name(name);
        let loader = worker_module::asset_url(LOADER_FILE).map_err(|error| spawn_error(&error))?;
        let worker =
            Worker::new_with_options(&loader, &options).map_err(|error| spawn_error(&error))?;
        let shared = WorkerLinkInner::new(Channel::for_worker(&worker));
        let callback: MessageCallback = Rc::new(on_message);
        let start = send_module(worker.clone(), Rc::downgrade(&shared), callback.clone());
        wasm_bindgen_futures::spawn_local(start);
        let listeners = listen_to_worker(&worker, &shared, callback);
        Ok(WorkerLink { shared, _listeners: listeners })
    }

    /// Like [`WorkerLink::spawn`], for the native engine.
    pub fn connect_to_native_engine(
        on_message: impl Fn(Result<FromWorker, WorkerLinkError>) + 'static,
    ) -> WorkerLink {
        #[expect(clippy::disallowed_methods, reason = "only the user's actions add messages")]
        let (sender, outgoing) = mpsc::unbounded();
        let shared = WorkerLinkInner::new(Channel::Socket(sender));
        let link = Rc::downgrade(&shared);
        let callback: MessageCallback = Rc::new(on_message);
        wasm_bindgen_futures::spawn_local(async move {
            let receive = |bytes: &[u8]| {
                link.upgrade().inspect(|link| link.handle_message(bytes, &callback));
            };
            native_socket::exchange_messages(outgoing, receive).await;
            let Some(link) = link.upgrade() else { return };
            let error = match *link.state.borrow() {
                LinkState::Starting(_) => WorkerLinkError::NotConnected,
                _ => WorkerLinkError::Disconnected,
            };
            link.terminate_with_error(error, &callback);
        });
        WorkerLink { shared, _listeners: Vec::new() }
    }

    /// Sends a message as soon as the worker is ready.
    ///
    /// # Errors
    /// If the message cannot be transferred, or the worker has terminated.
    pub fn send(&self, message: ToWorker) -> Result<(), WorkerLinkError> {
        self.send_with_file(message, None)
    }

    /// Sends a request and returns a future of its response. The future does not borrow the link.
    pub fn send_request<Q: WorkerQuery>(
        &self,
        request: Q,
    ) -> impl Future<Output = Result<Q::Reply, String>> + use<Q> {
        let request_id = self.shared.next_request_id.get();
        self.shared.next_request_id.set(request_id.wrapping_add(1));
        let (sender, receiver) = oneshot::channel();
        self.shared.pending_requests.borrow_mut().insert(request_id, sender);
        let sent = self.send(ToWorker::Query { number: request_id, request: request.into() });
        if sent.is_err() {
            self.shared.pending_requests.borrow_mut().remove(&request_id);
        }
        async move {
            sent.map_err(|error| error.to_string())?;
            let response =
                receiver.await.unwrap_or_else(|_| Err("The worker was ended.".into()))?;
            Q::unwrap_reply(response)
                .unwrap_or_else(|| Err("The worker sent an unexpected response.".into()))
        }
    }

    pub fn has_pending_requests(&self) -> bool {
        !self.shared.pending_requests.borrow().is_empty()
    }

    /// Sends a message together with its file. The page does not load the file's content.
    pub fn send_with_file(
        &self,
        message: ToWorker,
        file: Option<Blob>,
    ) -> Result<(), WorkerLinkError> {
        if let LinkState::Starting(queued) = &mut *self.shared.state.borrow_mut() {
            queued.push((message, file));
            return Ok(());
        }
        self.shared.post_message(message, file.as_ref())
    }
}

fn spawn_error(error: &JsValue) -> WorkerLinkError {
    WorkerLinkError::Spawn(super::describe_js_error(error))
}

/// Sends the compiled module to a new worker's loader, unless the link is dropped first.
async fn send_module(worker: Worker, link: Weak<WorkerLinkInner>, callback: MessageCallback) {
    let start = worker_module::load_module_as_start_message().await;
    let Some(link) = link.upgrade() else { return };
    if let Err(error) = start.and_then(|start| worker.post_message(&start)) {
        link.terminate_with_error(spawn_error(&error), &callback);
    }
}

fn listen_to_worker(
    worker: &Worker,
    shared: &Rc<WorkerLinkInner>,
    callback: MessageCallback,
) -> Vec<EventListener> {
    let link = shared.clone();
    let on_message = callback.clone();
    let message = EventListener::new(worker, "message", move |event| {
        if let Some(event) = event.dyn_ref::<MessageEvent>() {
            link.handle_message(&Uint8Array::new(&event.data()).to_vec(), &on_message);
        }
    });

    let link = shared.clone();
    let on_error = callback.clone();
    let error = EventListener::new(worker, "error", move |event| {
        // The worker has already reported the error to the console.
        event.prevent_default();
        link.terminate_with_error(WorkerLinkError::Died(error_event_message(&event)), &on_error);
    });

    let link = shared.clone();
    let message_error = EventListener::new(worker, "messageerror", move |_| {
        link.terminate_with_error(WorkerLinkError::Transfer, &callback);
    });
    vec![message, error, message_error]
}

impl Drop for WorkerLink {
    fn drop(&mut self) {
        self.shared.channel.close();
    }
}

impl WorkerLinkInner {
    fn new(channel: Channel) -> Rc<WorkerLinkInner> {
        Rc::new(WorkerLinkInner {
            channel,
            state: RefCell::new(LinkState::Starting(Vec::new())),
            next_request_id: Cell::new(0),
            pending_requests: RefCell::default(),
        })
    }

    fn post_message(&self, message: ToWorker, file: Option<&Blob>) -> Result<(), WorkerLinkError> {
        if matches!(*self.state.borrow(), LinkState::Failed) {
            return Err(WorkerLinkError::Died("it is gone".into()));
        }
        self.channel.post(message, file)
    }

    fn handle_message(&self, bytes: &[u8], callback: &MessageCallback) {
        if matches!(*self.state.borrow(), LinkState::Failed) {
            return;
        }
        match fwit_worker_protocol::decode_message::<FromWorker>(bytes) {
            Ok(FromWorker::Ready { build }) if build == fwit_worker_protocol::BUILD_ID => {
                self.mark_ready_and_flush(callback);
            }
            Ok(FromWorker::Ready { .. }) => {
                self.terminate_with_error(
                    WorkerLinkError::Spawn("it is of another build than the page".into()),
                    callback,
                );
            }
            Ok(FromWorker::QueryResponse { number, reply }) => {
                let pending = self.pending_requests.borrow_mut().remove(&number);
                // The view that sent the request may no longer exist.
                let _ = pending.map(|send| send.send(Ok(reply)));
            }
            Ok(message) => callback(Ok(message)),
            Err(error) => self.terminate_with_error(error.into(), callback),
        }
    }

    fn mark_ready_and_flush(&self, callback: &MessageCallback) {
        let LinkState::Starting(queued) = self.state.replace(LinkState::Ready) else { return };
        for (message, file) in queued {
            if let Err(error) = self.post_message(message, file.as_ref()) {
                self.terminate_with_error(error, callback);
                return;
            }
        }
    }

    fn terminate_with_error(&self, error: WorkerLinkError, callback: &MessageCallback) {
        if !matches!(self.state.replace(LinkState::Failed), LinkState::Failed) {
            self.channel.close();
            for (_, send) in self.pending_requests.take() {
                // The view that sent the request may no longer exist.
                let _ = send.send(Err(error.to_string()));
            }
            callback(Err(error));
        }
    }
}

fn error_event_message(event: &Event) -> String {
    let text = event.dyn_ref::<ErrorEvent>().map(ErrorEvent::message).unwrap_or_default();
    if text.is_empty() { "its script could not be loaded (worker_loader.js)".into() } else { text }
}

/// A failure to start a worker or to communicate with it.
#[derive(Debug, thiserror::Error)]
pub enum WorkerLinkError {
    /// The browser could not create the worker.
    #[error("The browser could not start fwit's worker: {0}. Reload the page.")]
    Spawn(String),
    /// The worker's module could not be loaded, or it stopped with an error.
    #[error(
        "fwit's worker stopped: {0}. Reload the page. If that does not help, some of its files may \
         be of another build: publish all files of one build again."
    )]
    Died(String),
    /// A message could not be encoded or decoded.
    #[error(transparent)]
    Message(#[from] MessageCodecError),
    /// The browser could not transfer a message.
    #[error("The browser could not hand a message over between page and worker. Reload the page.")]
    Transfer,
    #[error(
        "The page can't connect to fwit on this machine. If fwit was started again, open the \
         address that it has printed."
    )]
    NotConnected,
    #[error(
        "The connection to fwit on this machine was lost. If fwit is still running, so is its \
         load: reload the page to reconnect."
    )]
    Disconnected,
    #[error("The plan is too large for fwit on this machine: move long bodies into data files.")]
    TooLarge,
}

thread_local! {
    /// All workers, so that a panic in the page can stop a running load.
    static LIVE_WORKERS: RefCell<Vec<Worker>> = const { RefCell::new(Vec::new()) };
}

enum Channel {
    Worker(Worker),
    Socket(mpsc::UnboundedSender<Vec<u8>>),
}

impl Channel {
    /// The worker is registered for [`terminate_all_workers`] until the channel is closed.
    fn for_worker(worker: &Worker) -> Channel {
        LIVE_WORKERS.with(|alive| alive.borrow_mut().push(worker.clone()));
        Channel::Worker(worker.clone())
    }

    /// Only a worker gets the file and the tokens of gateways.
    fn post(&self, mut message: ToWorker, file: Option<&Blob>) -> Result<(), WorkerLinkError> {
        match self {
            Channel::Worker(worker) => {
                // The plan of a script or a file has not been in the form, which takes them out.
                if let ToWorker::Start(start) | ToWorker::Experiment(start) = &mut message {
                    gateway_tokens::take_from(&mut start.plan_json);
                }
                let tokens = gateway_tokens::load();
                if !tokens.is_empty() {
                    post_to_worker(worker, &ToWorker::GatewayTokens(tokens), None)?;
                }
                post_to_worker(worker, &message, file)
            }
            Channel::Socket(sender) => message.into_chunks().into_iter().try_for_each(|part| {
                let bytes = fwit_worker_protocol::encode_message(&part)?;
                if bytes.len() > MAX_MESSAGE_BYTES {
                    return Err(WorkerLinkError::TooLarge);
                }
                sender.unbounded_send(bytes).map_err(|_| WorkerLinkError::Disconnected)
            }),
        }
    }

    fn close(&self) {
        match self {
            Channel::Worker(worker) => {
                LIVE_WORKERS.with(|alive| alive.borrow_mut().retain(|other| other != worker));
                worker.terminate();
            }
            Channel::Socket(sender) => sender.close_channel(),
        }
    }
}

fn post_to_worker(
    worker: &Worker,
    message: &ToWorker,
    file: Option<&Blob>,
) -> Result<(), WorkerLinkError> {
    let buffer =
        Uint8Array::from(fwit_worker_protocol::encode_message(message)?.as_slice()).buffer();
    let transferred = Array::of1(&buffer);
    let sent = match file {
        Some(file) => worker.post_message_with_transfer(&Array::of2(&buffer, file), &transferred),
        None => worker.post_message_with_transfer(&buffer, &transferred),
    };
    sent.map_err(|_| WorkerLinkError::Transfer)
}

/// Terminates every worker. Called after a panic in the page.
pub fn terminate_all_workers() {
    LIVE_WORKERS.with(|alive| {
        if let Ok(alive) = alive.try_borrow() {
            alive.iter().for_each(Worker::terminate);
        }
    });
}

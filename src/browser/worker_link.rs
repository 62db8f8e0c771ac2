//! A connection to a worker with typed messages.
//!
//! Messages are postcard bytes in a transferred `ArrayBuffer`, in both directions. A message to the
//! worker may come with a file. Messages that are sent before the worker's `Ready` wait here. If a
//! worker can't start or dies, that is reported once, as a [`LinkError`], and nothing is sent after
//! that. Dropping the link ends the worker.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;

use futures_channel::oneshot;
use js_sys::{Array, Uint8Array};
use wasm_bindgen::JsCast;
use web_sys::{Blob, ErrorEvent, Event, MessageEvent, Worker, WorkerOptions, WorkerType};

use super::listener::Listener;
use super::worker_program;
use fwit_messages::{Answer, Ask, FromWorker, ProtocolError, ToWorker};

/// The worker's loader, in the folder of the page's glue code.
const LOADER: &str = "worker_loader.js";

/// Errors between page and worker.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The browser could not create the worker.
    #[error("The browser could not start fwit's worker: {0}. Reload the page.")]
    Spawn(String),
    /// The worker's program could not be loaded, or it stopped with an error.
    #[error(
        "fwit's worker stopped: {0}. Reload the page. If that does not help, some of its files may \
         be of another build: publish all files of one build again."
    )]
    Died(String),
    /// A message could not be read or written.
    #[error(transparent)]
    Message(#[from] ProtocolError),
    /// The browser could not transfer a message.
    #[error("The browser could not hand a message over between page and worker. Reload the page.")]
    Transfer,
}

/// Called with each message of a worker, or with the error that ends the link.
type Callback = Rc<dyn Fn(Result<FromWorker, LinkError>)>;

/// A running worker.
#[derive(Debug)]
pub struct WorkerLink {
    shared: Rc<Shared>,
    _listeners: [Listener; 3],
}

struct Shared {
    worker: Worker,
    state: RefCell<State>,
    /// The number of the next question.
    next: Cell<u32>,
    /// Questions without an answer yet, by number.
    asked: RefCell<HashMap<u32, oneshot::Sender<Result<Answer, String>>>>,
}

impl std::fmt::Debug for Shared {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Shared").finish_non_exhaustive()
    }
}

enum State {
    Starting(Vec<(ToWorker, Option<Blob>)>),
    Ready,
    Broken,
}

impl WorkerLink {
    /// Starts a worker. `on_message` is called with all messages except `Ready`. An error is the
    /// last call.
    pub fn spawn(
        name: &str,
        on_message: impl Fn(Result<FromWorker, LinkError>) + 'static,
    ) -> Result<WorkerLink, LinkError> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        options.set_name(name);
        let spawn = |error| LinkError::Spawn(super::describe(&error));
        let loader = worker_program::address(LOADER).map_err(spawn)?;
        let worker = Worker::new_with_options(&loader, &options).map_err(spawn)?;
        ALIVE.with(|alive| alive.borrow_mut().push(worker.clone()));
        let shared = Rc::new(Shared {
            worker,
            state: RefCell::new(State::Starting(Vec::new())),
            next: Cell::new(0),
            asked: RefCell::default(),
        });
        let callback: Callback = Rc::new(on_message);
        let (on_failure, link) = (callback.clone(), Rc::downgrade(&shared));
        wasm_bindgen_futures::spawn_local(async move {
            let start = worker_program::load().await;
            let Some(link) = link.upgrade() else { return };
            if let Err(error) = start.and_then(|start| link.worker.post_message(&start)) {
                link.fail(spawn(error), &on_failure);
            }
        });
        let (on_data, data) = (callback.clone(), shared.clone());
        let message =
            Listener::new(&shared.worker, "message", move |event| data.receive(&event, &on_data));
        let (on_error, data) = (callback.clone(), shared.clone());
        let error = Listener::new(&shared.worker, "error", move |event| {
            // The worker has already reported the error to the console.
            event.prevent_default();
            data.fail(LinkError::Died(error_text(&event)), &on_error);
        });
        let data = shared.clone();
        let unreadable = Listener::new(&shared.worker, "messageerror", move |_| {
            data.fail(LinkError::Transfer, &callback);
        });
        Ok(WorkerLink { shared, _listeners: [message, error, unreadable] })
    }

    /// Sends a message, as soon as the worker is ready.
    ///
    /// # Errors
    /// When it can't be transferred, or the worker has ended.
    pub fn send(&self, message: ToWorker) -> Result<(), LinkError> {
        self.send_with(message, None)
    }

    /// Asks a question. The future does not borrow the link.
    pub fn ask<Q: Ask>(
        &self,
        question: Q,
    ) -> impl Future<Output = Result<Q::Reply, String>> + use<Q> {
        let number = self.shared.next.get();
        self.shared.next.set(number.wrapping_add(1));
        let (send, receive) = oneshot::channel();
        self.shared.asked.borrow_mut().insert(number, send);
        let sent = self.send(ToWorker::Ask { number, question: question.into() });
        if sent.is_err() {
            self.shared.asked.borrow_mut().remove(&number);
        }
        async move {
            sent.map_err(|error| error.to_string())?;
            let answer = receive.await.unwrap_or_else(|_| Err("The worker was ended.".into()))?;
            Q::reply(answer).unwrap_or_else(|| Err("The worker answered another question.".into()))
        }
    }

    /// Whether the worker has questions to answer.
    pub fn is_asked(&self) -> bool {
        !self.shared.asked.borrow().is_empty()
    }

    /// Sends a message together with its file. The page does not load the file's content.
    pub fn send_with(&self, message: ToWorker, file: Option<Blob>) -> Result<(), LinkError> {
        if let State::Starting(waiting) = &mut *self.shared.state.borrow_mut() {
            waiting.push((message, file));
            return Ok(());
        }
        self.shared.post(&message, file.as_ref())
    }
}

thread_local! {
    /// All workers, so that a page that has failed can stop a running load.
    static ALIVE: RefCell<Vec<Worker>> = const { RefCell::new(Vec::new()) };
}

/// Ends every worker, after the page has failed.
pub fn terminate_all() {
    ALIVE.with(|alive| {
        if let Ok(alive) = alive.try_borrow() {
            alive.iter().for_each(Worker::terminate);
        }
    });
}

impl Drop for WorkerLink {
    fn drop(&mut self) {
        ALIVE.with(|alive| alive.borrow_mut().retain(|other| *other != self.shared.worker));
        self.shared.worker.terminate();
    }
}

impl Shared {
    fn post(&self, message: &ToWorker, file: Option<&Blob>) -> Result<(), LinkError> {
        if matches!(*self.state.borrow(), State::Broken) {
            return Err(LinkError::Died("it is gone".into()));
        }
        let buffer = Uint8Array::from(fwit_messages::encode(message)?.as_slice()).buffer();
        let transferred = Array::of1(&buffer);
        let sent = match file {
            Some(file) => {
                let both = Array::of2(&buffer, file);
                self.worker.post_message_with_transfer(&both, &transferred)
            }
            None => self.worker.post_message_with_transfer(&buffer, &transferred),
        };
        sent.map_err(|_| LinkError::Transfer)
    }

    fn receive(&self, event: &Event, callback: &Callback) {
        if matches!(*self.state.borrow(), State::Broken) {
            return;
        }
        let Some(event) = event.dyn_ref::<MessageEvent>() else { return };
        let bytes = Uint8Array::new(&event.data()).to_vec();
        match fwit_messages::decode::<FromWorker>(&bytes) {
            Ok(FromWorker::Ready { build }) if build == fwit_messages::BUILD => {
                self.ready(callback);
            }
            Ok(FromWorker::Ready { .. }) => {
                self.fail(
                    LinkError::Spawn("it is of another build than the page".into()),
                    callback,
                );
            }
            Ok(FromWorker::Answer { number, answer }) => {
                let asked = self.asked.borrow_mut().remove(&number);
                // The view that asked may no longer exist.
                let _ = asked.map(|send| send.send(Ok(answer)));
            }
            Ok(message) => callback(Ok(message)),
            Err(error) => self.fail(error.into(), callback),
        }
    }

    fn ready(&self, callback: &Callback) {
        let State::Starting(waiting) = self.state.replace(State::Ready) else { return };
        for (message, file) in waiting {
            if let Err(error) = self.post(&message, file.as_ref()) {
                self.fail(error, callback);
                return;
            }
        }
    }

    fn fail(&self, error: LinkError, callback: &Callback) {
        if !matches!(self.state.replace(State::Broken), State::Broken) {
            self.worker.terminate();
            for (_, send) in self.asked.take() {
                let _ = send.send(Err(error.to_string()));
            }
            callback(Err(error));
        }
    }
}

fn error_text(event: &Event) -> String {
    let text = event.dyn_ref::<ErrorEvent>().map(ErrorEvent::message).unwrap_or_default();
    if text.is_empty() { "its program could not be loaded (worker_loader.js)".into() } else { text }
}

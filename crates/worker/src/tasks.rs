//! The worker's message loop: receives a message, calls the code that does the work, and sends the
//! response. Policy, statistics, parsing and views are in other crates.
//!
//! Invariant: the worker sends the first message ([`FromWorker::Ready`]). It responds to every
//! message, with an error if necessary.
//!
//! Tested in tests/e2e.

mod calibrate;
mod disturbances;
mod environment;
mod files;
mod host;
mod import;
mod load;
mod port;
mod queries;
mod run_comparisons;

use std::cell::RefCell;
use std::rc::Rc;

use fwit_tasks::RunHandle;
use fwit_worker_protocol::{FromWorker, RunFailure, ToWorker};
use js_sys::{Array, Uint8Array};
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::*;
use web_sys::{Blob, DedicatedWorkerGlobalScope, MessageEvent};

use self::disturbances::{DisturbanceChange, DisturbanceQueue};
use self::host::BrowserHost;
use self::port::PagePort;

/// Starts to listen, and reports that to the page.
pub fn start_message_loop() {
    console_error_panic_hook::set_once();
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    let Some(performance) = scope.performance() else {
        wasm_bindgen::throw_str("this browser gives workers no clock")
    };
    let port = PagePort { scope: scope.clone(), performance };
    let running: RefCell<Option<CurrentRun>> = RefCell::new(None);
    let comparisons = run_comparisons::RunComparisonQueue::default();
    let files = files::RunFileCache::default();
    let listener_port = port.clone();
    let listener = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        // Some messages come with a file.
        let (message, file) = match event.data().dyn_into::<Array>() {
            Ok(pair) => (pair.get(0), pair.get(1).dyn_into::<Blob>().ok()),
            Err(message) => (message, None),
        };
        let bytes = Uint8Array::new(&message).to_vec();
        match fwit_worker_protocol::decode_message::<ToWorker>(&bytes) {
            Ok(ToWorker::Import { name, readings }) => {
                import::import_file(&listener_port, &name, &readings, file);
            }
            Ok(message) => {
                handle_page_message(&listener_port, &running, &comparisons, &files, message);
            }
            Err(error) => listener_port.send_failure(vec![error.to_string()]),
        }
    });
    scope.set_onmessage(Some(listener.as_ref().unchecked_ref()));
    // Never removed, because the worker listens until it ends.
    listener.forget();
    port.send_message(&FromWorker::Ready { build: fwit_worker_protocol::BUILD_ID.into() });
}

/// The current or last run, for messages to it.
struct CurrentRun {
    handle: Rc<RunHandle>,
    disturbances: DisturbanceQueue,
}

fn handle_page_message(
    port: &PagePort,
    running: &RefCell<Option<CurrentRun>>,
    comparisons: &run_comparisons::RunComparisonQueue,
    files: &files::RunFileCache,
    message: ToWorker,
) {
    match message {
        ToWorker::Query { number: query_id, request: query } => {
            queries::handle_query(port, comparisons, files, query_id, query);
        }
        ToWorker::Start(start) => spawn_run(port, running, async |host, handle| {
            load::run_plan(host, *start, handle).await
        }),
        ToWorker::Experiment(start) => spawn_run(port, running, async |host, handle| {
            load::run_experiment(host, *start, handle).await
        }),
        ToWorker::Stop | ToWorker::Control(_) | ToWorker::RequestFullCheckpoint => {
            if let Some(run) = &*running.borrow() {
                run.handle.handle_message(message);
            }
        }
        ToWorker::Disturbance { kind, is_active } => {
            if let Some(run) = &*running.borrow() {
                let change = DisturbanceChange { kind, is_active, at_ms: port.performance.now() };
                run.disturbances.push(change);
            }
        }
        ToWorker::GatewayTokens(tokens) => crate::browser::transport::set_gateway_tokens(tokens),
        // Only the native engine gets these.
        ToWorker::Follow { .. } | ToWorker::FileChunk { .. } => {}
        // Handled by the listener, which has the file.
        ToWorker::Import { .. } => {}
        ToWorker::CompareRuns { request, measure, runs } => {
            comparisons.enqueue_comparison(port, request, measure, runs);
        }
        ToWorker::ProvideRun { request, index, json } => {
            comparisons.add_requested_run(port, request, index, &json);
        }
        ToWorker::CancelComparison { request } => comparisons.cancel_comparison(request),
    }
}

/// Starts a run or an experiment, unless one is in progress. `work` returns its last message.
fn spawn_run(
    port: &PagePort,
    running: &RefCell<Option<CurrentRun>>,
    work: impl AsyncFnOnce(&BrowserHost, &RunHandle) -> Result<FromWorker, RunFailure> + 'static,
) {
    if running.borrow().as_ref().is_some_and(|run| !run.handle.stop.is_run_finished()) {
        return port.send_failure(vec![RunHandle::BUSY_MESSAGE.into()]);
    }
    let host = BrowserHost::new(port);
    let handle = Rc::new(RunHandle::default());
    running.replace(Some(CurrentRun {
        handle: handle.clone(),
        disturbances: host.disturbances.clone(),
    }));
    wasm_bindgen_futures::spawn_local(async move {
        host.port.send_message(&work(&host, &handle).await.unwrap_or_else(FromWorker::Failed));
        handle.stop.mark_run_finished();
    });
}

//! The worker's message loop: receives a message, calls the code that does the work, and sends the
//! response. Policy, statistics, parsing and views are in other crates.
//!
//! Invariant: the worker sends the first message ([`FromWorker::Ready`]). It responds to every
//! message, with an error if necessary.
//!
//! Tested in tests/e2e.

mod calibrate;
mod disturbance_watcher;
mod environment;
mod files;
mod form;
mod host;
mod import;
mod load;
mod run_comparisons;

use std::cell::RefCell;
use std::rc::Rc;

use fwit_analysis::experiment::ExperimentReadError;
use fwit_analysis::run::view::DisturbanceKind;
use fwit_analysis::run::{self};
use fwit_run_file::RunFileError;
use fwit_tasks::{RunHandle, check, to_opened_run, trial};
use fwit_worker_protocol::RunFailure;
use fwit_worker_protocol::{
    ApplyText, CalibrateBrowser, CheckConnections, EncodeLink, ExportK6Script, ExportRun,
    ExtractComparedPart, FindAddresses, FromWorker, IdentifyNode, JoinParts, OpenFile,
    OpenedExperiment, OpenedItem, OpenedRun, PackForReport, QueryRequest, RecoverRun,
    SummarizeSelection, ToWorker, TryProtocol, WorkerQuery,
};
use fwit_worker_protocol::{DescribeDataFile, ListOperations};
use js_sys::{Array, Uint8Array};
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::*;
use web_sys::{Blob, DedicatedWorkerGlobalScope, MessageEvent, Performance};

use self::host::BrowserHost;

/// The worker's end of the connection to the page.
#[derive(Clone, Debug)]
struct PagePort {
    scope: DedicatedWorkerGlobalScope,
    performance: Performance,
}

/// Sent instead of a message that is too large, so that the page does not wait forever.
const TOO_LARGE_MESSAGE: &str =
    "The worker could not hand its result to the page: it is too large.";

impl PagePort {
    fn send_message(&self, message: &FromWorker) {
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

    fn send_reply<Q: WorkerQuery>(&self, query_id: u32, reply: Result<Q::Reply, String>) {
        if !self.try_post_message(&FromWorker::QueryResponse {
            number: query_id,
            reply: Q::wrap_reply(reply),
        }) {
            let response = Q::wrap_reply(Err(TOO_LARGE_MESSAGE.into()));
            self.try_post_message(&FromWorker::QueryResponse { number: query_id, reply: response });
        }
    }

    /// Sends the reply when the work is done.
    fn spawn_and_reply<Q: WorkerQuery>(
        &self,
        query_id: u32,
        work: impl Future<Output = Result<Q::Reply, String>> + 'static,
    ) {
        let port = self.clone();
        wasm_bindgen_futures::spawn_local(
            async move { port.send_reply::<Q>(query_id, work.await) },
        );
    }

    fn send_failure(&self, messages: Vec<String>) {
        self.send_message(&FromWorker::Failed(messages.into()));
    }
}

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

/// Disturbances that the page reported since the last snapshot, and when (ms of the worker's
/// clock).
type DisturbanceQueue = Rc<RefCell<Vec<(DisturbanceKind, bool, f64)>>>;

fn handle_page_message(
    port: &PagePort,
    running: &RefCell<Option<CurrentRun>>,
    comparisons: &run_comparisons::RunComparisonQueue,
    files: &files::RunFileCache,
    message: ToWorker,
) {
    match message {
        ToWorker::Query { number: query_id, request: query } => {
            handle_query(port, comparisons, files, query_id, query);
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
                run.disturbances.borrow_mut().push((kind, is_active, port.performance.now()));
            }
        }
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

fn handle_query(
    port: &PagePort,
    comparisons: &run_comparisons::RunComparisonQueue,
    files: &files::RunFileCache,
    query_id: u32,
    query: QueryRequest,
) {
    match query {
        QueryRequest::CalibrateBrowser(CalibrateBrowser { plan_json }) => {
            port.spawn_and_reply::<CalibrateBrowser>(
                query_id,
                calibrate::calibrate_from_plan_json(port.clone(), plan_json),
            );
        }
        QueryRequest::CheckConnections(CheckConnections { plan_json, api_key }) => {
            port.spawn_and_reply::<CheckConnections>(
                query_id,
                check::check_connections(BrowserHost::new(port), plan_json, api_key),
            );
        }
        QueryRequest::FindAddresses(FindAddresses { plan_json, api_key }) => {
            let search = check::probe_extra_addresses(BrowserHost::new(port), plan_json, api_key);
            port.spawn_and_reply::<FindAddresses>(query_id, search);
        }
        QueryRequest::IdentifyNode(IdentifyNode { plan_json, api_key }) => {
            port.spawn_and_reply::<IdentifyNode>(
                query_id,
                check::probe_node_status(BrowserHost::new(port), plan_json, api_key),
            );
        }
        QueryRequest::TryProtocol(request) => {
            port.spawn_and_reply::<TryProtocol>(
                query_id,
                trial::run_trial(BrowserHost::new(port), request),
            );
        }
        QueryRequest::DescribeDataFile(DescribeDataFile { protocol_json, file }) => {
            port.send_reply::<DescribeDataFile>(
                query_id,
                form::describe_data_file(&protocol_json, file),
            );
        }
        QueryRequest::ListOperations(ListOperations { text }) => {
            port.send_reply::<ListOperations>(
                query_id,
                fwit_request_import::list_openapi_operations(&text),
            );
        }
        QueryRequest::ApplyText(request) => {
            port.send_reply::<ApplyText>(query_id, form::apply_text_to_target(&request));
        }
        QueryRequest::ExportK6Script(ExportK6Script { plan_json }) => {
            port.send_reply::<ExportK6Script>(query_id, files::export_k6_script(&plan_json));
        }
        QueryRequest::OpenFile(OpenFile { bytes }) => {
            port.send_reply::<OpenFile>(query_id, open_saved_file(comparisons, &bytes));
        }
        QueryRequest::RecoverRun(RecoverRun { head, parts }) => {
            let file = run::recovery::recover_run(&head, &parts).map_err(|error| error.to_string());
            port.send_reply::<RecoverRun>(
                query_id,
                file.map(|file| Box::new(to_opened_run(&file))),
            );
        }
        QueryRequest::JoinParts(JoinParts { files }) => {
            port.send_reply::<JoinParts>(query_id, import::join_parts(files));
        }
        QueryRequest::SummarizeSelection(SummarizeSelection { run, json, selection }) => {
            port.send_reply::<SummarizeSelection>(
                query_id,
                files.summarize_selection(&run, json, &selection).map(Box::new),
            );
        }
        QueryRequest::ExtractComparedPart(ExtractComparedPart { run, json, part }) => {
            port.send_reply::<ExtractComparedPart>(
                query_id,
                files.extract_compared_part(&run, json, &part).map(Box::new),
            );
        }
        QueryRequest::EncodeLink(EncodeLink { run, json, options }) => {
            port.send_reply::<EncodeLink>(query_id, files.encode_link(&run, json, &options));
        }
        QueryRequest::PackForReport(PackForReport { json }) => {
            port.send_reply::<PackForReport>(
                query_id,
                Ok(fwit_export::pack_file_for_report(&json)),
            );
        }
        QueryRequest::ExportRun(ExportRun { run, json, form }) => {
            port.send_reply::<ExportRun>(
                query_id,
                files.export_run(&run, json, &form).map(Box::new),
            );
        }
    }
}

/// Reads a run's or an experiment's file.
fn open_saved_file(
    comparisons: &run_comparisons::RunComparisonQueue,
    bytes: &[u8],
) -> Result<OpenedItem, String> {
    match run::read_run_with_view(bytes) {
        Ok((file, view)) => {
            let opened = OpenedRun::new(fwit_plan::json::to_compact_string(&file), view);
            comparisons
                .cache_per_second_latencies(fwit_worker_protocol::RunKey::from_run(&opened), &file);
            Ok(OpenedItem::Run(Box::new(opened)))
        }
        Err(RunFileError::NotARun(reason)) => {
            match fwit_analysis::experiment::read_and_analyze_experiment(bytes) {
                Ok((file, view)) => {
                    let json = fwit_plan::json::to_compact_string(&file);
                    Ok(OpenedItem::Experiment(Box::new(OpenedExperiment { json, view })))
                }
                Err(ExperimentReadError::NotAnExperiment(_)) => {
                    Err(RunFileError::NotARun(reason).to_string())
                }
                Err(error) => Err(error.to_string()),
            }
        }
        Err(error) => Err(error.to_string()),
    }
}

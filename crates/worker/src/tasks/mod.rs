//! The worker: receives a message, calls the code that does the work, and sends the answer.
//!
//! Does not contain: policy, statistics, parsing, views.
//! Invariant: the worker sends the first message ([`FromWorker::Ready`]). It answers every message,
//! with an error if necessary.
//! Tests: tests/e2e.

mod calibrate;
mod check;
mod environment;
mod experiment;
mod files;
mod import;
mod load;
mod separate_runs;
mod trial;
mod watch;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use futures_channel::mpsc::{Receiver, Sender, channel};
use js_sys::{Array, Uint8Array};
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::*;
use web_sys::{Blob, DedicatedWorkerGlobalScope, MessageEvent};

use fwit_engine::controls::Control;
use fwit_engine::live_run::Stop;
use fwit_messages::{
    Ask, Calibrate, Check, Export, FindAddresses, FromWorker, Identify, ImportProtocol, K6Script,
    Open, Opened, OpenedExperiment, OpenedItem, Paired, Part, Question, Recover, Select, ToWorker,
    Try,
};
use fwit_model::plan::{Plan, Problem};
use fwit_report::experiment::ExperimentError;
use fwit_report::run::view::Disturbance;
use fwit_report::run::{self};
use fwit_run::RunError;
use fwit_run::wire::RunFile;

/// Capacity of the control channel.
const CONTROLS_MAX: usize = 64;

/// The worker's end of the connection to the page.
#[derive(Clone, Debug)]
struct Port {
    scope: DedicatedWorkerGlobalScope,
}

/// The page must not wait for a message that is too large. A small one can still be sent.
const TOO_LARGE: &str = "The worker could not hand its result to the page: it is too large.";

impl Port {
    fn send(&self, message: &FromWorker) {
        if !self.post(message) && !matches!(message, FromWorker::Failed(_)) {
            self.fail(vec![TOO_LARGE.into()]);
        }
    }

    /// Returns whether it could be sent.
    fn post(&self, message: &FromWorker) -> bool {
        let sent = fwit_messages::encode(message).ok().and_then(|bytes| {
            let buffer = Uint8Array::from(bytes.as_slice()).buffer();
            self.scope.post_message_with_transfer(&buffer, &Array::of1(&buffer)).ok()
        });
        sent.is_some()
    }

    fn answer<Q: Ask>(&self, number: u32, reply: Result<Q::Reply, String>) {
        if !self.post(&FromWorker::Answer { number, answer: Q::answer(reply) }) {
            let answer = Q::answer(Err(TOO_LARGE.into()));
            self.post(&FromWorker::Answer { number, answer });
        }
    }

    /// Answers when the work is done.
    fn answer_after<Q: Ask>(
        &self,
        number: u32,
        work: impl Future<Output = Result<Q::Reply, String>> + 'static,
    ) {
        let port = self.clone();
        wasm_bindgen_futures::spawn_local(async move { port.answer::<Q>(number, work.await) });
    }

    fn fail(&self, messages: Vec<String>) {
        self.send(&FromWorker::Failed(messages.into()));
    }
}

/// Starts to listen, and reports that to the page.
pub fn start() {
    console_error_panic_hook::set_once();
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    let port = Port { scope: scope.clone() };
    let running: RefCell<Option<Running>> = RefCell::new(None);
    let comparisons = separate_runs::Comparisons::default();
    let files = files::Files::default();
    let inside = port.clone();
    let listener = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        // Some messages come with a file.
        let (message, file) = match event.data().dyn_into::<Array>() {
            Ok(both) => (both.get(0), both.get(1).dyn_into::<Blob>().ok()),
            Err(message) => (message, None),
        };
        let bytes = Uint8Array::new(&message).to_vec();
        match fwit_messages::decode::<ToWorker>(&bytes) {
            Ok(ToWorker::Import { name, readings }) => {
                import::read(&inside, &name, &readings, file);
            }
            Ok(message) => receive(&inside, &running, &comparisons, &files, message),
            Err(error) => inside.fail(vec![error.to_string()]),
        }
    });
    scope.set_onmessage(Some(listener.as_ref().unchecked_ref()));
    // Never removed, because the worker listens until it ends.
    listener.forget();
    port.send(&FromWorker::Ready { build: fwit_messages::BUILD.into() });
}

/// The current or last run, for messages to it.
#[derive(Clone, Debug)]
struct Running {
    stop: Stop,
    /// Sends the user's actions to the run.
    controls: Rc<RefCell<Sender<Control>>>,
    notes: Notes,
    /// Whether to send the run's saved state from its first second on.
    keep_whole: Rc<Cell<bool>>,
}

/// Disturbances that the page reported since the last snapshot, and when (ms of the worker's
/// clock).
type Notes = Rc<RefCell<Vec<(Disturbance, bool, f64)>>>;

fn receive(
    port: &Port,
    running: &RefCell<Option<Running>>,
    comparisons: &separate_runs::Comparisons,
    files: &files::Files,
    message: ToWorker,
) {
    match message {
        ToWorker::Ask { number, question } => answer(port, comparisons, files, number, question),
        ToWorker::Start(start) => {
            if let Some((run, controls)) = begin(port, running) {
                let work = load::carry_out(port.clone(), *start, run, controls);
                wasm_bindgen_futures::spawn_local(work);
            }
        }
        ToWorker::Experiment(start) => {
            if let Some((run, _)) = begin(port, running) {
                wasm_bindgen_futures::spawn_local(experiment::carry_out(port.clone(), *start, run));
            }
        }
        ToWorker::Stop => {
            if let Some(run) = &*running.borrow() {
                run.stop.stop();
            }
        }
        ToWorker::Control(control) => {
            if let Some(run) = &*running.borrow() {
                // Fails if the run is over, or if there are more actions at once than a user can
                // cause.
                let _ = run.controls.borrow_mut().try_send(control);
            }
        }
        ToWorker::Note { trouble, begins } => {
            if let Some(run) = &*running.borrow() {
                let now = port.scope.performance().map_or(0.0, |p| p.now());
                run.notes.borrow_mut().push((trouble, begins, now));
            }
        }
        ToWorker::KeepWhole => {
            if let Some(run) = &*running.borrow() {
                run.keep_whole.set(true);
            }
        }
        // Handled by the listener, which has the file.
        ToWorker::Import { .. } => {}
        ToWorker::CompareRuns { request, measure, runs } => {
            comparisons.ask(port, request, measure, runs);
        }
        ToWorker::Add { request, place, json } => comparisons.add(port, request, place, &json),
        ToWorker::Cancel { request } => comparisons.forget(request),
    }
}

/// Registers a run that begins; `None` if another one is in progress.
fn begin(port: &Port, running: &RefCell<Option<Running>>) -> Option<(Running, Receiver<Control>)> {
    if running.borrow().as_ref().is_some_and(|run| !run.stop.is_over()) {
        port.fail(vec!["A run is under way already: stop it first.".into()]);
        return None;
    }
    let (hand, controls) = channel(CONTROLS_MAX);
    let run = Running {
        stop: Stop::default(),
        controls: Rc::new(RefCell::new(hand)),
        notes: Notes::default(),
        keep_whole: Rc::default(),
    };
    running.replace(Some(run.clone()));
    Some((run, controls))
}

fn answer(
    port: &Port,
    comparisons: &separate_runs::Comparisons,
    files: &files::Files,
    number: u32,
    question: Question,
) {
    match question {
        Question::Calibrate(Calibrate { plan_json }) => {
            port.answer_after::<Calibrate>(number, calibrate::measure(port.clone(), plan_json));
        }
        Question::Check(Check { plan_json, api_key }) => {
            port.answer_after::<Check>(number, check::look(port.clone(), plan_json, api_key));
        }
        Question::FindAddresses(FindAddresses { plan_json, api_key }) => {
            let look = check::look_for_addresses(port.clone(), plan_json, api_key);
            port.answer_after::<FindAddresses>(number, look);
        }
        Question::Identify(Identify { plan_json, api_key }) => {
            port.answer_after::<Identify>(
                number,
                check::identify(port.clone(), plan_json, api_key),
            );
        }
        Question::Try(Try { plan_json, api_key }) => {
            port.answer_after::<Try>(number, trial::send(port.clone(), plan_json, api_key));
        }
        Question::ImportProtocol(ImportProtocol { draft_json, text }) => {
            port.answer::<ImportProtocol>(number, import::protocol(&draft_json, &text));
        }
        Question::K6Script(K6Script { plan_json }) => {
            port.answer::<K6Script>(number, files::k6_script(&plan_json));
        }
        Question::Open(Open { bytes }) => port.answer::<Open>(number, open(comparisons, &bytes)),
        Question::Recover(Recover { head, parts }) => {
            let file = run::recovery::recovered(&head, &parts).map_err(|error| error.to_string());
            port.answer::<Recover>(number, file.map(|file| Box::new(opened(&file))));
        }
        Question::Select(Select { run, json, selection }) => {
            port.answer::<Select>(number, files.select(&run, json, &selection).map(Box::new));
        }
        Question::Part(Part { run, json, selection }) => {
            port.answer::<Part>(number, files.part(&run, json, &selection).map(Box::new));
        }
        Question::Paired(Paired { run, json, pairs }) => {
            port.answer::<Paired>(number, files.paired(&run, json, &pairs).map(Box::new));
        }
        Question::Export(Export { run, json, form }) => {
            port.answer::<Export>(number, files.export(&run, json, &form).map(Box::new));
        }
    }
}

/// Reads a plan, or returns all its problems.
fn plan(json: &str) -> Result<Plan, String> {
    let all = |problems: Vec<Problem>| {
        problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
    };
    fwit_model::plan::wire::read(json).map_err(all)
}

fn opened(file: &RunFile) -> Opened {
    Opened::new(fwit_model::json::write(file), run::summary::view(file))
}

/// Reads a run's or an experiment's file.
fn open(comparisons: &separate_runs::Comparisons, bytes: &[u8]) -> Result<OpenedItem, String> {
    match run::open(bytes) {
        Ok((file, view)) => {
            let opened = Opened::new(fwit_model::json::write(&file), view);
            comparisons.remember(fwit_messages::RunKey::of(&opened), &file);
            Ok(OpenedItem::Run(Box::new(opened)))
        }
        Err(RunError::NotARun(what)) => match fwit_report::experiment::open(bytes) {
            Ok((file, view)) => {
                let json = fwit_model::json::write(&file);
                Ok(OpenedItem::Experiment(Box::new(OpenedExperiment { json, view })))
            }
            Err(ExperimentError::NotAnExperiment(_)) => Err(RunError::NotARun(what).to_string()),
            Err(error) => Err(error.to_string()),
        },
        Err(error) => Err(error.to_string()),
    }
}

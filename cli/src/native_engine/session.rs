//! The engine's message loop. It serves all connected pages, and runs one load at a time.

use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use fwit_tasks::{RunHandle, check, trial};
use fwit_worker_protocol::native::NativeStatus;
use fwit_worker_protocol::{
    BUILD_ID, CheckConnections, FromWorker, IdentifyNode, QueryRequest, RunFailure, StartRequest,
    ToWorker, TryProtocol, WorkerQuery,
};
use tokio::sync::mpsc::Receiver;
use tokio::task::{JoinSet, spawn_local};

use super::credentials::EngineCredentials;
use super::frontend::host_for_page;
use super::isolate::isolate;
use super::load::PageLoad;
use super::socket::{PageConnection, SessionEvent};
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::interrupt::STOPPING_MESSAGE;
use crate::terminal;

/// How long the exit waits for the last result to reach the page.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

struct Session {
    credentials: Rc<EngineCredentials>,
    folder: PathBuf,
    /// The current or last load, and its task.
    load: Rc<PageLoad>,
    task: JoinSet<()>,
    pages: Vec<PageConnection>,
}

pub async fn run_session(
    mut events: Receiver<SessionEvent>,
    credentials: EngineCredentials,
    folder: PathBuf,
) -> ExitOutcome {
    let mut session = Session {
        credentials: credentials.into(),
        folder,
        load: Rc::default(),
        task: JoinSet::new(),
        pages: Vec::new(),
    };
    loop {
        match events.recv().await {
            Some(SessionEvent::Connected(page)) => session.greet(page),
            Some(SessionEvent::Message(page, message)) => session.handle_message(page, *message),
            Some(SessionEvent::Shutdown) | None => return session.shut_down().await,
        }
    }
}

impl Session {
    fn greet(&mut self, page: PageConnection) {
        let load = self.load.describe();
        page.send(&FromWorker::Ready { build: BUILD_ID.into() });
        page.send(&FromWorker::NativeStatus(NativeStatus { load, ..self.credentials.to_status() }));
        self.pages.retain(PageConnection::is_open);
        self.pages.push(page);
    }

    fn handle_message(&mut self, page: PageConnection, mut message: ToWorker) {
        if let Some(inputs) = message.inputs_mut() {
            inputs.confirmed_origins.extend(self.credentials.named_origins());
        }
        let is_experiment = matches!(message, ToWorker::Experiment(_));
        match message {
            ToWorker::Start(start) | ToWorker::Experiment(start) => {
                if let Err(failure) = self.start_load(page.clone(), *start, is_experiment) {
                    page.send(&FromWorker::Failed(failure));
                }
            }
            ToWorker::Follow { run_id } => self.load.follow(&page, run_id),
            ToWorker::Query { number, request } => self.handle_query(page, number, request),
            _ if self.load.is_followed_by(&page) => self.load.control(message),
            _ => {}
        }
    }

    fn start_load(
        &mut self,
        page: PageConnection,
        mut start: StartRequest,
        is_experiment: bool,
    ) -> Result<(), RunFailure> {
        if self.load.is_running() {
            return Err(RunHandle::BUSY_MESSAGE.into());
        }
        self.load = PageLoad::new(&mut start, is_experiment, page)?.into();
        self.task = JoinSet::new();
        self.task.spawn_local(self.load.clone().execute(
            start,
            self.credentials.clone(),
            self.folder.clone(),
        ));
        Ok(())
    }

    fn handle_query(&self, page: PageConnection, number: u32, request: QueryRequest) {
        let cookies = match &request {
            QueryRequest::TryProtocol(trial) => trial.inputs.cookies.clone(),
            _ => None,
        };
        let host =
            host_for_page(self.credentials.clone(), cookies, CheckpointFile::default(), drop);
        match request {
            QueryRequest::CheckConnections(CheckConnections { plan_json, api_key }) => {
                reply::<CheckConnections>(
                    page,
                    number,
                    check::check_connections(host, plan_json, api_key),
                );
            }
            QueryRequest::IdentifyNode(IdentifyNode { plan_json, api_key }) => {
                reply::<IdentifyNode>(
                    page,
                    number,
                    check::probe_node_status(host, plan_json, api_key),
                );
            }
            // Its writes could disturb the checks of the load.
            QueryRequest::TryProtocol(_) if self.load.is_running() => {
                reply::<TryProtocol>(page, number, async { Err(RunHandle::BUSY_MESSAGE.into()) });
            }
            QueryRequest::TryProtocol(mut request) => {
                self.credentials.add_masked_headers(&mut request.inputs);
                reply::<TryProtocol>(page, number, trial::run_trial(host, request));
            }
            // The page's own worker responds to all others.
            _ => page.close(),
        }
    }

    async fn shut_down(self) -> ExitOutcome {
        if !self.load.is_running() {
            return ExitOutcome::Success;
        }
        terminal::print_stderr_line(STOPPING_MESSAGE);
        self.load.control(ToWorker::Stop);
        self.task.join_all().await;
        self.pages.iter().for_each(PageConnection::close);
        let deadline = tokio::time::Instant::now() + FLUSH_TIMEOUT;
        for page in &self.pages {
            // The result is saved, so a page that is too slow loses nothing.
            let _ = tokio::time::timeout_at(deadline, page.wait_until_closed()).await;
        }
        ExitOutcome::Interrupted
    }
}

fn reply<Q: WorkerQuery + 'static>(
    page: PageConnection,
    number: u32,
    work: impl Future<Output = Result<Q::Reply, String>> + 'static,
) {
    spawn_local(async move {
        page.send(&FromWorker::QueryResponse { number, reply: Q::wrap_reply(isolate(work).await) });
    });
}

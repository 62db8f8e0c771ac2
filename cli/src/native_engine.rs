//! `serve --native` and `demo --native`: the page controls the engine in this process.
//!
//! The engine has a thread of its own, so that serving the page does not delay requests.
//! docs/reference/security.md lists what a page may and may not do. Tested in tests/cli/native_engine.rs and
//! tests/e2e.

mod credentials;
mod load;

use std::collections::BTreeMap;
use std::mem::discriminant;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use axum::Router;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::IntoResponse as _;
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::data::{MAX_DATA_FILE_BYTES, SuppliedCookies};
use fwit_plan::plan::Plan;
use fwit_tasks::leftover_keys::delete_leftover_keys;
use fwit_tasks::{RunHandle, check, trial};
use fwit_view_model::library::run_file_name;
use fwit_worker_protocol::native::{ENGINE_PATH, MAX_MESSAGE_BYTES, NativeStatus, TOKEN_PARAMETER};
use fwit_worker_protocol::{
    BUILD_ID, CheckConnections, DeleteLeftoverKeys, FromWorker, IdentifyNode, QueryRequest,
    RunFailure, StartRequest, ToWorker, TryProtocol, UndoFault, WorkerQuery, decode_message,
    encode_message,
};
use subtle::ConstantTimeEq as _;
use tokio::sync::mpsc::{self, Receiver, Sender, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use tokio::task::{JoinSet, spawn_local};
use tokio::time::{Instant, interval, timeout};

use self::credentials::EngineCredentials;
use self::load::PageLoad;
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::flags::{NativeEngineFlags, SaveFlags};
use crate::interrupt::{InterruptFlag, STOPPING_MESSAGE};
use crate::native_load::{Frontend, NativeHost};
use crate::runtime::block_on_local;
use crate::{files, run_metadata, save, terminal};

/// A page that sends messages faster than the engine reads them has to wait.
const MAX_QUEUED_EVENTS: usize = 16;
/// As much as a main thread has, on which the engine runs otherwise.
const ENGINE_STACK_BYTES: usize = 8 << 20;

pub struct NativeEngine {
    token: String,
    events: mpsc::Sender<SessionEvent>,
    exit: oneshot::Receiver<Result<ExitOutcome>>,
}

impl NativeEngine {
    /// Starts the engine's thread, which handles Ctrl-C from now on. `None` without `--native`.
    pub fn start(flags: &NativeEngineFlags) -> Result<Option<NativeEngine>> {
        if !flags.native {
            return Ok(None);
        }
        let credentials = EngineCredentials::from_flags(flags)?;
        let folder = flags.output.clone().unwrap_or_default();
        std::fs::create_dir_all(&folder)
            .with_context(|| format!("cannot create {}", folder.display()))?;
        files::check_writable(&folder.join("run.fwit.json"))
            .context("results cannot be saved: name another folder with --output")?;

        let token = format!("{:016x}{:016x}", getrandom::u64()?, getrandom::u64()?);
        let (events, received) = mpsc::channel(MAX_QUEUED_EVENTS);
        let (exited, exit) = oneshot::channel();
        let stop = events.clone();
        let faults = credentials.faults.clone();
        let request_stop = move || {
            let stop = stop.clone();
            tokio::spawn(async move { stop.send(SessionEvent::Shutdown).await });
        };
        InterruptFlag::install_handler(|_| (), request_stop, move || faults.undo_all_detached())?;

        let thread = std::thread::Builder::new().stack_size(ENGINE_STACK_BYTES);
        thread.spawn(move || {
            exited.send(block_on_local(run_session(received, credentials, folder)))
        })?;
        Ok(Some(NativeEngine { token, events, exit }))
    }

    pub fn router(&self) -> Router {
        engine_router(&self.token, self.events.clone())
    }

    /// The last parameter of the page's address.
    pub fn token_parameter(&self) -> String {
        format!("{TOKEN_PARAMETER}{}", self.token)
    }

    /// Waits for Ctrl-C, and until a load in progress has stopped and is saved.
    pub async fn wait_for_exit(self) -> Result<ExitOutcome> {
        self.exit.await.context("the engine has crashed")?
    }
}

/// A page that neither reads nor answers pings for this long is gone, as behind a broken tunnel.
/// This also bounds the messages that queue up for it.
const PAGE_TIMEOUT: Duration = Duration::from_secs(60);
const PING_INTERVAL: Duration = Duration::from_secs(15);

enum SessionEvent {
    Connected(PageConnection),
    Message(PageConnection, Box<ToWorker>),
    Shutdown,
}

/// Sending never waits, so a slow page does not delay the load. Messages to a page that has left
/// are dropped.
#[derive(Clone)]
pub struct PageConnection(UnboundedSender<Message>);

impl PartialEq for PageConnection {
    fn eq(&self, other: &Self) -> bool {
        self.0.same_channel(&other.0)
    }
}

impl PageConnection {
    fn send(&self, message: &FromWorker) {
        let _ = self.0.send(encode_message(message).map_or(Message::Close(None), Message::binary));
    }

    /// Closes the socket after the messages that are queued.
    fn close(&self) {
        let _ = self.0.send(Message::Close(None));
    }

    fn is_open(&self) -> bool {
        !self.0.is_closed()
    }

    async fn wait_until_closed(&self) {
        self.0.closed().await;
    }
}

fn engine_router(token: &str, events: Sender<SessionEvent>) -> Router {
    let token: Arc<str> = token.into();
    let open = async move |headers: HeaderMap, upgrade: WebSocketUpgrade| {
        if let Err(reason) = check_access(&headers, &token) {
            return (StatusCode::FORBIDDEN, reason).into_response();
        }
        upgrade
            .protocols([token.to_string()])
            .max_message_size(MAX_MESSAGE_BYTES)
            .max_frame_size(MAX_MESSAGE_BYTES)
            .on_upgrade(async move |socket| {
                relay_messages(socket, events).await;
            })
    };
    Router::new().route(ENGINE_PATH, axum::routing::get(open))
}

/// Ends with the connection, or with the first message that is invalid or too large.
async fn relay_messages(mut socket: WebSocket, events: Sender<SessionEvent>) -> Option<()> {
    let (sender, mut outgoing) = unbounded_channel();
    let page = PageConnection(sender);
    events.send(SessionEvent::Connected(page.clone())).await.ok()?;
    let mut uploads = Uploads::default();
    let mut pings = interval(PING_INTERVAL);
    let mut last_heard = Instant::now();
    loop {
        tokio::select! {
            biased;
            message = outgoing.recv() => timeout(PAGE_TIMEOUT, socket.send(message?)).await.ok()?.ok()?,
            received = socket.recv() => {
                last_heard = Instant::now();
                let Message::Binary(bytes) = received?.ok()? else { continue };
                match decode_message(&bytes).ok()? {
                    ToWorker::FileChunk { name, bytes } => uploads.append(name, &bytes)?,
                    message => {
                        let message = Box::new(uploads.attach_to(message));
                        events.send(SessionEvent::Message(page.clone(), message)).await.ok()?;
                    }
                }
            }
            _ = pings.tick() => {
                if last_heard.elapsed() > PAGE_TIMEOUT {
                    return None;
                }
                page.0.send(Message::Ping(Vec::new().into())).ok()?;
            }
        }
    }
}

/// The port is not checked, because a tunnel may have another one.
fn check_access(headers: &HeaderMap, token: &str) -> Result<(), &'static str> {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let host = text(header::HOST);
    // Any other name may be that of a site which resolves it to this machine (DNS rebinding).
    if !host
        .parse::<Authority>()
        .is_ok_and(|host| ["127.0.0.1", "localhost", "[::1]"].contains(&host.host()))
    {
        return Err("Host must be 127.0.0.1, localhost or [::1].");
    }
    if text(header::ORIGIN).strip_prefix("http://") != Some(host) {
        return Err("Origin must be that of fwit's own page.");
    }
    if text(header::SEC_WEBSOCKET_PROTOCOL).as_bytes().ct_ne(token.as_bytes()).into() {
        return Err("The token is wrong: open the address that fwit has printed.");
    }
    Ok(())
}

/// Of all data files of one load, with their names.
const MAX_UPLOAD_BYTES: u64 = 4 * MAX_DATA_FILE_BYTES;
const MAX_UPLOADED_FILES: usize = 1_000;

/// The content of data files, by their names in the protocol. It stays in memory.
#[derive(Default)]
struct Uploads {
    files: BTreeMap<String, Vec<u8>>,
    bytes: u64,
}

impl Uploads {
    /// `None` if a limit is exceeded.
    fn append(&mut self, name: String, chunk: &[u8]) -> Option<()> {
        self.bytes += (name.len() + chunk.len()) as u64;
        let fits = self.bytes <= MAX_UPLOAD_BYTES && self.files.len() < MAX_UPLOADED_FILES;
        fits.then(|| self.files.entry(name).or_default().extend_from_slice(chunk))
    }

    fn attach_to(&mut self, mut message: ToWorker) -> ToWorker {
        if let Some(inputs) = message.inputs_mut() {
            let mut files = std::mem::take(self).files;
            for file in &mut inputs.files {
                file.bytes = files.remove(&file.name).unwrap_or_default();
            }
        }
        message
    }
}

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

/// The engine's message loop. It serves all connected pages, and runs one load at a time.
async fn run_session(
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
            QueryRequest::DeleteLeftoverKeys(request) => request.inputs.cookies.clone(),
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
            QueryRequest::UndoFault(request) => {
                reply::<UndoFault>(page, number, fwit_tasks::undo_fault::undo_fault(host, request));
            }
            // That load may be the run which the page has lost sight of.
            QueryRequest::DeleteLeftoverKeys(_) if self.load.is_running() => {
                reply::<DeleteLeftoverKeys>(page, number, async {
                    Err(RunHandle::BUSY_MESSAGE.into())
                });
            }
            QueryRequest::DeleteLeftoverKeys(mut request) => {
                self.credentials.add_masked_headers(&mut request.inputs);
                reply::<DeleteLeftoverKeys>(page, number, delete_leftover_keys(host, request));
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

struct PageFrontend<S> {
    credentials: Rc<EngineCredentials>,
    cookies: Option<SuppliedCookies>,
    send: S,
}

impl<S: Fn(FromWorker)> Frontend for PageFrontend<S> {
    fn is_page(&self) -> bool {
        true
    }

    fn connect(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
    ) -> Result<Vec<NativeTransport>> {
        self.credentials.connect(plans, api_key, self.cookies.as_ref())
    }

    fn receive(&self, message: FromWorker) {
        (self.send)(message);
    }
}

/// A page as the origin of native tasks.
fn host_for_page(
    credentials: Rc<EngineCredentials>,
    cookies: Option<SuppliedCookies>,
    checkpoint: CheckpointFile,
    send: impl Fn(FromWorker) + 'static,
) -> NativeHost<'static> {
    NativeHost::new(credentials.clock(), checkpoint, PageFrontend { credentials, cookies, send })
}

/// Runs work as a task of its own, so that a panic ends only that work.
async fn isolate<T: 'static, E: From<String> + 'static>(
    work: impl Future<Output = Result<T, E>> + 'static,
) -> Result<T, E> {
    let crashed =
        |_| Err("fwit has an internal error. Its terminal shows the details.".to_string().into());
    tokio::task::spawn_local(Box::pin(work)).await.unwrap_or_else(crashed)
}

struct EndedRun {
    last_message: FromWorker,
    /// Why its file is not in the output folder.
    save_error: Option<String>,
}

/// The page that gets the messages of one run.
struct Follower {
    page: PageConnection,
    run_index: usize,
}

/// Delivers a load's messages to the page that follows it, even if that page connects later.
#[derive(Default)]
struct Delivery {
    /// The run after these is the current one.
    results: Vec<EndedRun>,
    /// The current run's latest message of each kind that a page needs to catch up.
    progress: Vec<FromWorker>,
    follower: Option<Follower>,
    /// The number of results up to the last one that a page has got.
    delivered: usize,
}

impl Delivery {
    /// The page follows the first run.
    fn to_page(page: PageConnection) -> Delivery {
        Delivery { follower: Some(Follower { page, run_index: 0 }), ..Delivery::default() }
    }

    fn ended_count(&self) -> usize {
        self.results.len()
    }

    fn has_undelivered_result(&self) -> bool {
        self.delivered < self.results.len()
    }

    fn has_open_page(&self) -> bool {
        self.follower.as_ref().is_some_and(|follower| follower.page.is_open())
    }

    fn is_followed_by(&self, page: &PageConnection) -> bool {
        self.follower.as_ref().is_some_and(|follower| follower.page == *page)
    }

    /// Returns the previous follower, if it is another page.
    fn replace_follower(
        &mut self,
        page: &PageConnection,
        run_index: usize,
    ) -> Option<PageConnection> {
        let previous = self.follower.replace(Follower { page: page.clone(), run_index })?;
        (previous.page != *page).then_some(previous.page)
    }

    /// Sends the follower the result of its run, or else the progress so far.
    fn catch_up(&mut self) {
        let Some(Follower { page, run_index }) = &self.follower else { return };
        let Some(result) = self.results.get(*run_index) else {
            return self.progress.iter().for_each(|message| page.send(message));
        };
        self.delivered = run_index + 1;
        if let Some(error) = &result.save_error {
            page.send(&FromWorker::SaveFailed(error.clone()));
        }
        page.send(&result.last_message);
    }

    /// Sends a message of the current run. Returns whether a page follows that run.
    fn send(&self, message: &FromWorker) -> bool {
        match &self.follower {
            Some(Follower { page, run_index })
                if page.is_open() && *run_index == self.results.len() =>
            {
                page.send(message);
                true
            }
            _ => false,
        }
    }

    /// Keeps a message of the current run, if a page needs it to catch up.
    fn keep_progress(&mut self, message: FromWorker) {
        if !matches!(message, FromWorker::Snapshot(_) | FromWorker::RunCheckpoint(_)) {
            self.progress.retain(|older| discriminant(older) != discriminant(&message));
            self.progress.push(message);
        }
    }

    /// Sends the result to the page, and keeps it for a page that asks later.
    fn end_current_run(&mut self, ended: EndedRun) {
        if let Some(error) = &ended.save_error {
            self.send(&FromWorker::SaveFailed(error.clone()));
        }
        let was_delivered = self.send(&ended.last_message);
        self.results.push(ended);
        if was_delivered {
            self.delivered = self.results.len();
        }
        self.progress.clear();
    }
}

fn checkpoint_in(folder: &Path) -> CheckpointFile {
    CheckpointFile::new(&flags_for(folder.join("fwit.json")))
}

/// Saves the result in a run's last message, and says on the terminal how the run has ended.
fn save_and_announce(
    last_message: &FromWorker,
    folder: &Path,
    checkpoint: &CheckpointFile,
) -> Result<(), String> {
    let (name, id, json) = match last_message {
        FromWorker::Finished(run) => (&run.view.file.name, &run.view.file.id, &run.json),
        FromWorker::ExperimentFinished(experiment) => {
            (&experiment.view.name, &experiment.view.id, &experiment.json)
        }
        FromWorker::Failed(failure) => {
            announce(&format!("A load failed. {}", failure.messages.join(" ")));
            return Ok(());
        }
        // No other message ends a run.
        _ => return Ok(()),
    };
    let saved = save_as_new_file(folder, checkpoint, name, id, json);
    let path = saved.map_err(|error| format!("{error:#}")).inspect_err(|error| announce(error))?;
    announce(&format!("Saved as {}", path.display()));
    Ok(())
}

/// Never replaces a file: the page chooses the ID, and may repeat it.
fn save_as_new_file(
    folder: &Path,
    checkpoint: &CheckpointFile,
    name: &str,
    id: &str,
    json: &str,
) -> anyhow::Result<PathBuf> {
    let unused_name = run_file_name(name, &run_metadata::new_run_id()?);
    let preferred = folder.join(run_file_name(name, id));
    let path = if preferred.exists() { folder.join(&unused_name) } else { preferred };
    save::save_result(&flags_for(path.clone()), checkpoint, &unused_name, json)?;
    Ok(path)
}

fn flags_for(path: PathBuf) -> SaveFlags {
    SaveFlags { output: Some(path), ..SaveFlags::default() }
}

fn announce(line: &str) {
    terminal::print_stderr_line(&terminal::replace_control_chars_with_spaces(line));
}

//! `serve --native` and `demo --native`: the page controls the engine in this process.
//!
//! The engine has a thread of its own, so that serving the page does not delay requests.
//! docs/reference/security.md lists what a page may and may not do. Tested in tests/cli/native_engine.rs and
//! tests/e2e.

mod access;
mod credentials;
mod delivery;
mod frontend;
mod isolate;
mod load;
mod output_folder;
mod session;
mod socket;
mod uploads;

use anyhow::{Context as _, Result};
use axum::Router;
use fwit_worker_protocol::native::TOKEN_PARAMETER;
use tokio::sync::{mpsc, oneshot};

use self::credentials::EngineCredentials;
use self::session::run_session;
use self::socket::SessionEvent;
use crate::exit::ExitOutcome;
use crate::files;
use crate::flags::NativeEngineFlags;
use crate::interrupt::InterruptFlag;
use crate::runtime::block_on_local;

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
        socket::engine_router(&self.token, self.events.clone())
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

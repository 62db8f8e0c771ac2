//! The connection to the native engine.

use std::rc::Rc;

use futures_channel::oneshot;
use fwit_worker_protocol::FromWorker;
use fwit_worker_protocol::native::{NativeLoad, QueuedRun};
use leptos::prelude::*;

use super::EngineClient;
use crate::browser::worker_link::{WorkerLink, WorkerLinkError};
use crate::browser::{native_token, prefs};

const FOLLOWED_RUN_KEY: &str = "native-run";

/// What a start asks of the native engine.
#[derive(Clone, Debug, Default)]
pub enum NativeStart {
    #[default]
    IfSelected,
    /// Start all these runs, and show the first.
    Sweep(Vec<QueuedRun>),
    /// Show the run with this ID, which the engine has already started.
    Follow(String),
}

#[derive(Default)]
pub(super) struct NativeConnection {
    link: Option<Rc<WorkerLink>>,
    on_connected: Option<oneshot::Sender<Result<Option<NativeLoad>, String>>>,
}

/// After a reload, the tab takes this run over, even if its old connection still seems open.
pub(super) fn remember_followed_run(id: &str) {
    prefs::set_session_value(FOLLOWED_RUN_KEY, id);
}

fn forget_followed_run() {
    prefs::set_session_value(FOLLOWED_RUN_KEY, "");
}

impl EngineClient {
    pub fn is_native_run(self) -> bool {
        self.inner.with_value(|inner| inner.is_native_run)
    }

    /// Connects to the native engine, if there is one. Returns the load that this tab should show.
    pub async fn connect_to_native_engine(self) -> Result<Option<NativeLoad>, String> {
        if self.native.read_untracked().is_none() {
            return Ok(None);
        }
        let (on_connected, connected) = oneshot::channel();
        self.inner.update_value(|inner| inner.native.on_connected = Some(on_connected));
        self.native_link();
        let load = connected.await.unwrap_or(Ok(None));
        if load.is_err() && native_token::forget_token_of_earlier_server().await {
            self.native.set(None);
            return Ok(None);
        }
        let followed = prefs::get_session_value(FOLLOWED_RUN_KEY).unwrap_or_default();
        Ok(load?
            .filter(|load| load.is_unattended || load.runs.iter().any(|run| run.id == followed)))
    }

    /// Connects if necessary.
    pub(super) fn native_link(self) -> Rc<WorkerLink> {
        self.inner.with_value(|inner| inner.native.link.clone()).unwrap_or_else(|| {
            let link = Rc::new(WorkerLink::connect_to_native_engine(move |message| {
                self.handle_native_message(message);
            }));
            self.inner.update_value(|inner| inner.native.link = Some(link.clone()));
            link
        })
    }

    pub(super) fn handle_native_message(self, message: Result<FromWorker, WorkerLinkError>) {
        let report = |result| {
            let waiting = self.inner.try_update_value(|inner| inner.native.on_connected.take());
            // The caller may no longer wait.
            let _ = waiting.flatten().map(|on_connected| on_connected.send(result));
        };
        match message {
            Ok(FromWorker::NativeStatus(mut status)) => {
                report(Ok(status.load.take()));
                return self.native.set(Some(status));
            }
            Ok(
                FromWorker::Finished(_) | FromWorker::ExperimentFinished(_) | FromWorker::Failed(_),
            ) => forget_followed_run(),
            Err(ref error) => {
                report(Err(error.to_string()));
                self.inner.update_value(|inner| inner.native.link = None);
            }
            Ok(FromWorker::SaveFailed(error)) => return self.save_error.set(Some(error)),
            Ok(_) => {}
        }
        if self.is_native_run() {
            self.handle_worker_message(message);
        }
    }
}

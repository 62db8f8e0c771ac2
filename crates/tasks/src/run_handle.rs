//! Passes the page's messages to the run or experiment in progress.

use std::cell::{Cell, RefCell};

use futures_channel::mpsc::{Receiver, Sender, channel};
use fwit_engine::live_run::StopHandle;
use fwit_engine::load::controls::RunControl;
use fwit_worker_protocol::ToWorker;

const CONTROL_CHANNEL_CAPACITY: usize = 64;

#[derive(Debug, Default)]
pub struct RunHandle {
    pub stop: StopHandle,
    controls: RefCell<Option<Sender<RunControl>>>,
    /// Whether the next checkpoint must start at the run's first second.
    pub(crate) needs_full_checkpoint: Cell<bool>,
    /// The number of seconds that the page has received in snapshots.
    pub(crate) seconds_sent: Cell<usize>,
}

impl RunHandle {
    pub const BUSY_MESSAGE: &str = "A run is already in progress: stop it first.";

    /// Ignores messages that are not about a run in progress.
    pub fn handle_message(&self, message: ToWorker) {
        match message {
            ToWorker::Stop => self.stop.request_stop(),
            ToWorker::Control(control) => {
                if let Some(controls) = &mut *self.controls.borrow_mut() {
                    // Fails if the run is over, or with more actions than a user can cause at once.
                    let _ = controls.try_send(control);
                }
            }
            ToWorker::RequestFullCheckpoint => self.needs_full_checkpoint.set(true),
            ToWorker::Follow { .. } => {
                self.needs_full_checkpoint.set(true);
                self.seconds_sent.set(0);
            }
            _ => {}
        }
    }

    pub(crate) fn receive_controls(&self) -> Receiver<RunControl> {
        let (sender, receiver) = channel(CONTROL_CHANNEL_CAPACITY);
        self.controls.replace(Some(sender));
        receiver
    }
}

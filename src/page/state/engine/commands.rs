//! Sends commands to the run in progress.

use fwit_engine::load::controls::RunControl;
use fwit_worker_protocol::ToWorker;
use leptos::prelude::*;

use super::EngineClient;
use super::status::EngineStatus;

impl EngineClient {
    /// Ends the run now, and keeps what was measured. Does nothing without a run.
    pub fn stop(self) {
        if self.cancel_pending_start() {
            return;
        }
        if matches!(self.status.get_untracked(), EngineStatus::Starting | EngineStatus::Running) {
            self.status.set(EngineStatus::Stopping);
            self.force_stop_if_unresponsive();
            if let Err(error) = self.send_message(ToWorker::Stop) {
                self.finish_run(Err(error.to_string().into()));
            }
        }
    }

    /// Sends a user's control command to the current run. Does nothing without a run.
    pub fn send_control(self, control: RunControl) {
        if self.status.get_untracked() == EngineStatus::Running {
            // If the worker has ended, the watchdog reports that.
            let _ = self.send_message(ToWorker::Control(control));
        }
    }

    /// Requests that the next checkpoint contain the whole run so far.
    pub fn request_full_checkpoint(self) {
        // If the worker has ended, the run ends with an error.
        let _ = self.send_message(ToWorker::RequestFullCheckpoint);
    }
}

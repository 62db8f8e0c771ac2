//! Applies the messages of the current run's engine to the page's state.

use std::sync::Arc;

use fwit_worker_protocol::{FromWorker, RunFailure};
use leptos::prelude::*;

use super::checkpoint::ProgressCheckpoint;
use super::{EngineClient, EngineStatus};
use crate::browser::worker_link::WorkerLinkError;
use crate::page::state::LibraryItem;

impl EngineClient {
    pub(super) fn handle_worker_message(self, message: Result<FromWorker, WorkerLinkError>) {
        self.record_worker_activity();
        match message {
            Ok(FromWorker::Snapshot(snapshot)) => {
                self.inner.with_value(|inner| inner.snapshots.push(*snapshot));
            }
            Ok(FromWorker::Started { .. }) => {
                if self.status.get_untracked() == EngineStatus::Starting {
                    self.status.set(EngineStatus::Running);
                }
            }
            Ok(FromWorker::PeriodStarted(progress)) => {
                // Each period has its own seconds.
                self.inner.with_value(|inner| inner.snapshots.clear());
                self.history.set(Vec::new());
                self.experiment.update(|e| {
                    if let Some(e) = e {
                        e.progress = Some(progress);
                    }
                });
            }
            Ok(FromWorker::RunCheckpoint(checkpoint)) => {
                self.notify_checkpoint(&ProgressCheckpoint::Run(*checkpoint));
            }
            Ok(FromWorker::Finished(opened)) => {
                self.finish_run(Ok(LibraryItem::Run(Arc::from(opened))));
            }
            Ok(FromWorker::ExperimentCheckpoint(opened)) => {
                self.experiment.update(|e| {
                    if let Some(e) = e {
                        e.interim_result = Some(Arc::new(opened.view.clone()));
                    }
                });
                self.notify_checkpoint(&ProgressCheckpoint::Experiment(LibraryItem::Experiment(
                    Arc::from(opened),
                )));
            }
            Ok(FromWorker::ExperimentFinished(opened)) => {
                self.finish_run(Ok(LibraryItem::Experiment(Arc::from(opened))));
            }
            Ok(FromWorker::Failed(failure)) => self.fail_current_run(failure),
            Ok(_) => {}
            Err(error) => self.fail_current_run(error.to_string().into()),
        }
    }

    /// Ends the run in progress with these errors.
    fn fail_current_run(self, failure: RunFailure) {
        if self.status.get_untracked().is_busy() {
            self.finish_run(Err(failure));
        }
    }

    fn notify_checkpoint(self, checkpoint: &ProgressCheckpoint) {
        self.inner.with_value(|inner| {
            if let Some(on_checkpoint) = &inner.on_checkpoint {
                on_checkpoint(checkpoint);
            }
        });
    }
}

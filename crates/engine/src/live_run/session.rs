//! Runs the phases of a run between its first login and its cleanup.

use std::pin::pin;

use futures_util::future::{Either, select};
use fwit_run_file::timeline::RunEndReason;

use super::{LiveRun, RunStartError};
use crate::cluster::faults::FaultController;
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// The run between its first login and its cleanup.
    pub(super) async fn run_session(
        &self,
        on_snapshot: &dyn Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        let shared = &self.shared;
        self.phase.begin_run();
        if let Some(message) = FaultController::new(shared).unsupported_fault_message() {
            return Err(RunStartError::UnsupportedFault(message));
        }
        shared.auth().check_inputs()?;
        let run = async {
            let ended = self.run_phases(on_snapshot).await;
            shared.keep_evidence_of_violations();
            if self.cleans_up() && (ended.is_ok() || shared.session.setup.is_complete()) {
                self.cleanup.replace(Box::pin(shared.clean_up()).await);
            }
            ended.map_err(|error| self.add_cleanup_errors(error))
        };
        if shared.login().is_none() {
            return run.await;
        }
        // Otherwise the login is a part of each client's setup.
        if shared.plan.steps_before_login() == 0 {
            let auth = shared.auth();
            match select(Box::pin(auth.log_in()), pin!(self.stop.wait_for_stop_request())).await {
                Either::Left((result, _)) => result.map_err(RunStartError::Preparation)?,
                Either::Right((_, login)) => {
                    drop(login);
                    return run.await;
                }
            }
        }
        Box::pin(shared.while_logged_in(run, || self.stop.request_stop())).await
    }

    /// A run that could not start has no result that could report what remains.
    fn add_cleanup_errors(&self, error: RunStartError) -> RunStartError {
        match (error, &*self.cleanup.borrow()) {
            (RunStartError::Preparation(message), Some(cleanup)) if !cleanup.errors.is_empty() => {
                RunStartError::Preparation(format!(
                    "{message} In the cleanup, {}.",
                    cleanup.errors.join("; ").trim_end_matches('.')
                ))
            }
            (error, _) => error,
        }
    }
}

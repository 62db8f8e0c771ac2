//! What follows a run or an experiment: it is saved, and then shown, retried or continued.

use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::trust_origins_prompt;
use fwit_worker_protocol::RunFailure;
use leptos::prelude::*;

use super::{PageActions, RetryWithTrustedOrigins, RunEndCallback};
use crate::page::state::{EngineStatus, LibraryItem, RunOutcome};

struct KeptResult {
    item: LibraryItem,
    /// Otherwise it is only in memory, and the browser warns before the user leaves the page.
    is_stored: bool,
}

impl PageActions {
    /// Saves the result, shows it, and calls `on_end`. Without `on_end`, a user who has not trusted
    /// the origin of the leader or the login is offered `retry`.
    pub(super) fn handle_run_end(
        self,
        outcome: RunOutcome,
        on_end: Option<RunEndCallback>,
        retry: RetryWithTrustedOrigins,
    ) {
        leptos::task::spawn_local(async move {
            let kept = match outcome {
                Ok(item) => Ok(self.keep_result(item).await),
                Err(failure) => self.recover_result(failure).await,
            };
            let was_stopped = self.engine.status.get_untracked() == EngineStatus::Stopping;
            match &kept {
                Ok(kept) => self.engine.mark_run_finished(kept.item.id(), kept.is_stored),
                Err(failure) => self.engine.mark_run_failed(failure.messages.clone()),
            }
            let outcome = kept.map(|kept| kept.item);
            if let Err(failure) = &outcome
                && !failure.untrusted_origins.is_empty()
                && on_end.is_none()
            {
                self.ask_to_trust_origins(failure, retry);
            }
            self.show_result_or_continue(&outcome, was_stopped);
            if let Some(on_end) = on_end {
                on_end(outcome);
            }
        });
    }

    /// A run that can't be stored keeps its checkpoint.
    async fn keep_result(self, item: LibraryItem) -> KeptResult {
        let is_stored = self.add_and_try_to_persist(item.clone()).await;
        if is_stored {
            self.library.delete_checkpoint(item.id()).await;
        }
        KeptResult { item, is_stored }
    }

    /// Adds an item to the library. Returns whether it was saved in the browser's store.
    async fn add_and_try_to_persist(self, item: LibraryItem) -> bool {
        let added = self.library.save_item(item).await;
        if let Err(error) = &added {
            self.notices.show_error(format!("The run is not kept in this browser. {error}"));
        }
        added.is_ok()
    }

    /// The run up to its last checkpoint, if it got that far.
    async fn recover_result(self, failure: RunFailure) -> Result<KeptResult, RunFailure> {
        if !failure.untrusted_origins.is_empty() {
            return Err(failure);
        }
        let recovered = self.recover_after_worker_crash(&failure.messages.join(" ")).await;
        recovered.map(|item| KeptResult { item, is_stored: true }).ok_or(failure)
    }

    fn ask_to_trust_origins(self, failure: &RunFailure, retry: RetryWithTrustedOrigins) {
        let origins = failure.untrusted_origins.clone();
        let [question, label] = trust_origins_prompt(&origins, failure.is_untrusted_login);
        let trust = Callback::new(move |()| {
            self.engine.confirm_origins(&origins);
            retry(&origins);
        });
        let cancel = Callback::new(|()| {});
        self.notices.show_question(question, vec![(label, trust), ("Cancel".into(), cancel)]);
    }

    /// A user who has left the live view stays where they are.
    fn show_result_or_continue(self, outcome: &RunOutcome, was_stopped: bool) {
        let result = match self.sweep.try_update(Option::take).flatten() {
            Some(sweep) => self.continue_sweep(sweep, outcome, was_stopped),
            None => outcome.as_ref().ok().map(|item| self.route_after_run(item)),
        };
        let is_live = matches!(self.route.get_untracked(), Route::Live | Route::Experiment(None));
        if let Some(result) = result
            && is_live
        {
            self.route.replace_route(result);
        }
    }
}

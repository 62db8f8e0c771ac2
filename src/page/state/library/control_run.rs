//! Finds a saved run that can serve as the control of a comparison.

use std::sync::Arc;

use fwit_analysis::run::intervals::{have_same_settings, settings_hash};
use fwit_view_model::library::nearest_run_with_settings_hash;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::RunLibrary;

impl RunLibrary {
    /// Finds another saved run with the same settings as the first of these runs. It shows how much
    /// the results vary when nothing changes.
    pub async fn find_run_with_same_settings(
        self,
        runs: &[Arc<OpenedRun>],
    ) -> Option<Arc<OpenedRun>> {
        let first = &runs.first()?.view;
        self.ensure_cards_loaded().await;
        let key = settings_hash(&first.file.plan);
        let others: Vec<&str> = runs.iter().map(|r| r.view.file.id.as_str()).collect();
        let id = self.cards.with_untracked(|cards| {
            nearest_run_with_settings_hash(cards.as_deref()?, key, &others, &first.file.started_at)
        })?;
        let run = self.open_run(&id).await.ok()?;
        have_same_settings(&first.file.plan, &run.view.file.plan).then_some(run)
    }
}

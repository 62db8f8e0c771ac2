//! Keeps the results of the run in progress, so that an interruption does not lose them.

use fwit_view_model::library::run_file_name;
use fwit_worker_protocol::SerializedRunCheckpoint;
use leptos::prelude::*;

use super::PageActions;
use crate::browser::download;
use crate::page::state::ProgressCheckpoint;

impl PageActions {
    /// Saves a checkpoint of the run or experiment in progress.
    pub(super) fn save_checkpoint(self, checkpoint: &ProgressCheckpoint) {
        match checkpoint {
            ProgressCheckpoint::Experiment(item) => {
                let item = item.clone();
                leptos::task::spawn_local(async move {
                    // Ignore errors: the complete experiment is saved at its end, which reports
                    // them.
                    let _ = self.library.save_item(item).await;
                });
            }
            ProgressCheckpoint::Run(checkpoint) => {
                if checkpoint.starts_at_first_second && self.download_requested.get_value() {
                    self.download_requested.set_value(false);
                    leptos::task::spawn_local(self.download_partial_run(checkpoint.clone()));
                }
                let id = self.engine.run_id();
                leptos::task::spawn_local(self.store_run_checkpoint(id, checkpoint.clone()));
            }
        }
    }

    /// If the store fails, offers the results so far as a download.
    async fn store_run_checkpoint(self, id: String, checkpoint: SerializedRunCheckpoint) {
        let Err(error) = self.library.save_checkpoint(&id, &checkpoint).await else { return };
        let save = Callback::new(move |()| {
            self.download_requested.set_value(true);
            self.engine.request_full_checkpoint();
        });
        self.notices.show_error_with_action(
            format!(
                "The run in progress can't be kept: it is lost if this page closes before its \
                 end. {error}"
            ),
            ("Save partial results".into(), save),
        );
    }

    async fn download_partial_run(self, checkpoint: SerializedRunCheckpoint) {
        let item = self.library.build_run_from_full_checkpoint(checkpoint).await;
        let Some(item) = self.notices.ok_or_show_error(item) else { return };
        let name = run_file_name(&item.summary_card().name, item.id());
        self.notices.ok_or_show_error(download::download_text_file(
            &name,
            "application/json",
            item.file_json(),
        ));
    }
}

//! Recovers interrupted runs: when the page opens, and when the worker of a run stops.

use fwit_view_model::library::{labels, run_file_name};
use fwit_worker_protocol::SerializedRunCheckpoint;
use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use super::PageActions;
use crate::browser::run_store::RunStoreError;
use crate::browser::{files, locks};
use crate::page::state::{LibraryItem, ProgressCheckpoint, navigate_to, run_lock_name};

/// Time after which an interrupted run can be told apart from one in progress.
const RECOVERY_RETRY_DELAY_MS: u32 = 25_000;

impl PageActions {
    /// Adds this browser's interrupted runs to the library, and shows a notice. If another tab has
    /// a run in progress, waits for that run to end, because the tab may be closed first.
    pub fn start_interrupted_run_recovery(self) {
        leptos::task::spawn_local(async move {
            // A native load is not interrupted by a reload.
            self.notices.ok_or_show_error(self.reconnect_to_native_load().await);
            self.recover_checkpointed_runs().await;
            // Without Web Locks, a run that was just interrupted looks like one in another tab.
            if locks::held_lock_names().await.is_none() {
                TimeoutFuture::new(RECOVERY_RETRY_DELAY_MS).await;
                self.recover_checkpointed_runs().await;
            }
        });
    }

    async fn recover_checkpointed_runs(self) {
        for id in self.library.run_ids_with_checkpoint().await {
            leptos::task::spawn_local(async move {
                let _lock = locks::acquire_lock(&run_lock_name(&id)).await;
                self.recover_run(&id).await;
            });
        }
    }

    /// Adds an interrupted run to the library, unless it has ended normally in the meantime.
    async fn recover_run(self, id: &str) {
        let item = match self.library.restore_from_checkpoint(id).await {
            Ok(Some(item)) => item,
            Ok(None) => return,
            Err(error) => {
                let id = id.to_string();
                let forget = Callback::new(move |()| {
                    let id = id.clone();
                    leptos::task::spawn_local(async move {
                        self.library.delete_checkpoint(&id).await;
                    });
                });
                self.notices.show_error_with_action(
                    format!("A run that was cut off can't be read. {error}"),
                    ("Discard it".into(), forget),
                );
                return;
            }
        };
        match self.library.add_recovered_run(item.clone()).await {
            Ok(()) => {
                self.library.delete_checkpoint(id).await;
                let route = item.route();
                let show = Callback::new(move |()| navigate_to(&route));
                self.notices.show_info(
                    labels::recovered_run_message(&item.summary_card()),
                    ("Show".into(), show),
                );
            }
            // A run that is in the library was recovered before, or ended normally.
            Err(RunStoreError::DuplicateId) => self.library.delete_checkpoint(id).await,
            Err(error) => self.notices.show_error(error.to_string()),
        }
    }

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
        self.notices.ok_or_show_error(files::download_text_file(
            &name,
            "application/json",
            item.file_json(),
        ));
    }

    /// After the worker has died, restores its run from the checkpoint and adds it to the library.
    pub(super) async fn recover_after_worker_crash(self, reason: &str) -> Option<LibraryItem> {
        let id = self.engine.run_id();
        let item = match self.library.restore_from_checkpoint(&id).await {
            Ok(Some(item)) => {
                let added = self.library.add_recovered_run(item.clone()).await;
                if self.notices.ok_or_show_error(added).is_some() {
                    self.library.delete_checkpoint(&id).await;
                }
                item
            }
            Ok(None) if self.library.contains_id(&id) => self.library.open_item(&id).await.ok()?,
            Ok(None) => return None,
            Err(error) => {
                self.notices.show_error(error);
                return None;
            }
        };
        self.notices.show_error(format!(
            "{reason} {}",
            labels::recovered_run_message(&item.summary_card())
        ));
        Some(item)
    }
}

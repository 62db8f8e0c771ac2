//! Recovers interrupted runs: when the page opens, and when the worker of a run stops.

use fwit_view_model::library::labels;
use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use super::PageActions;
use crate::browser::locks;
use crate::browser::run_store::RunStoreError;
use crate::page::state::{LibraryItem, navigate_to, run_lock_name};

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

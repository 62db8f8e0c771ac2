//! Warns that a recovered run will be deleted.

use std::sync::Arc;

use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use crate::browser::local_time::format_local_date;
use crate::page::state::{NoticeQueue, RunLibrary};

/// Shows when a recovered run will be deleted, and a button to keep it.
#[component]
pub(super) fn RecoveredRunExpiryNotice(run: Arc<OpenedRun>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let id = run.view.file.id.clone();
    let stored_id = StoredValue::new(id.clone());
    let expiry = Memo::new(move |_| library.recovered_run_expiry(&id));
    let keep = move |_| {
        let id = stored_id.get_value();
        leptos::task::spawn_local(async move {
            notices.ok_or_show_error(library.keep_recovered_item_permanently(&id).await);
        });
    };
    move || {
        expiry.get().map(|expires_at| {
            view! {
                <div class="note note-warn">
                    <p>
                        {format!(
                            "This run was recovered. It will be deleted on {}, or sooner if there is \
                             no room.",
                            format_local_date(&expires_at),
                        )}
                    </p>
                    <button type="button" class="button" on:click=keep>
                        "Keep it"
                    </button>
                </div>
            }
        })
    }
}

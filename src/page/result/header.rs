//! The name of a run, and the notice that a recovered run will be deleted.

use std::sync::Arc;

use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::frame_html::render_keys;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::linked::UnsavedRunMarker;
use crate::browser::environment::format_local_date;
use crate::page::components::{Icon, RenameForm};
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

/// The run's name, with a button to rename it.
#[component]
pub(super) fn EditableRunName(
    run: Arc<OpenedRun>,
    renamed: Callback<Arc<OpenedRun>>,
) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let editing = RwSignal::new(false);
    let is_in_library = use_context::<UnsavedRunMarker>().is_none();
    let key = render_keys(&[RunStyle::for_run(&run.view)]).into_string();
    let old_name = run.view.file.name.clone();
    let id = run.view.file.id.clone();
    let done = Callback::new(move |new: Option<String>| {
        editing.set(false);
        let Some(name) = new else { return };
        let id = id.clone();
        leptos::task::spawn_local(async move {
            if let Some(run) = notices.ok_or_show_error(library.rename_run(&id, &name).await) {
                // The view may no longer exist when the run is saved.
                renamed.try_run(run);
            }
        });
    });
    move || {
        if editing.get() {
            let name = old_name.clone();
            view! { <RenameForm name label="Name of the run" done /> }.into_any()
        } else {
            view! {
                <div class="name-line">
                    <p class="keys" inner_html=key.clone()></p>
                    {is_in_library
                        .then(|| {
                            view! {
                                <button
                                    type="button"
                                    class="button-icon"
                                    aria-label="Rename this run"
                                    title="Rename"
                                    on:click=move |_| editing.set(true)
                                >
                                    <Icon name="pen" />
                                </button>
                            }
                        })}
                </div>
            }
            .into_any()
        }
    }
}

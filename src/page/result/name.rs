//! The name of a run in its result, which the user can change.

use std::sync::Arc;

use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::html::render_keys;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::linked::UnsavedRunMarker;
use crate::page::components::{Icon, IconName, RenameForm};
use crate::page::state::{NoticeQueue, RunLibrary};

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
                                    <Icon name=IconName::Pen />
                                </button>
                            }
                        })}
                </div>
            }
            .into_any()
        }
    }
}

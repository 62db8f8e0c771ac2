//! The menu of export formats for a run.

use std::sync::Arc;

use fwit_export::ExportFormat;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use crate::browser::download;
use crate::page::components::MenuItem;
use crate::page::state::{NoticeQueue, RunLibrary};

/// One menu item per format. Each one saves the run as a file.
#[component]
pub fn ExportItems(run: Arc<OpenedRun>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let item = |format: ExportFormat| {
        let unavailable_reason = format.unavailable_reason(&run.view);
        let is_unavailable = unavailable_reason.is_some();
        let about = unavailable_reason.unwrap_or_else(|| format.description().into());
        let run = run.clone();
        let save = move |_| {
            let run = run.clone();
            leptos::task::spawn_local(async move {
                let file = library.analysis_client().export_run(&run, format.name()).await;
                let saved = file.and_then(|file| {
                    download::download_text_file(&file.name, &file.mime, &file.text)
                });
                notices.ok_or_show_error(saved);
            });
        };
        view! { <MenuItem label=format.label() about disabled=is_unavailable on_click=save /> }
    };
    ExportFormat::ALL.map(item).collect_view()
}

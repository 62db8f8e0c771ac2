//! Import views: the progress bar, and the view that imports files from a link.

use fwit_view_model::number_format::format_bytes;
use leptos::prelude::*;

use super::actions::PageActions;
use super::state::{FileImportProgress, ImportQueue};

/// A progress bar while files are being opened, with a button to cancel.
#[component]
pub fn ImportProgressBar() -> impl IntoView {
    let imports = expect_context::<ImportQueue>();
    let is_importing = move || imports.progress.with(Option::is_some);
    let text = move || {
        imports.progress.with(|progress| {
            let Some(p) = progress else { return String::new() };
            let position = match p.file_count {
                1 => String::new(),
                total => format!(", file {} of {total}", p.file_index + 1),
            };
            format!(
                "Opening “{}”{position}: {} of {}",
                p.name,
                format_bytes(p.bytes_read),
                format_bytes(p.size)
            )
        })
    };
    let value_of = move |get: fn(&FileImportProgress) -> u64| {
        move || imports.progress.with(|p| p.as_ref().map_or(0, get)).to_string()
    };
    let read = value_of(|p| p.bytes_read);
    let size = value_of(|p| p.size);
    view! {
        <Show when=is_importing>
            <div class="importing" role="group" aria-label="Opening files">
                <p>{text}</p>
                <progress max=size value=read aria-label="Read so far"></progress>
                <button type="button" class="button" on:click=move |_| imports.cancel()>
                    "Cancel"
                </button>
            </div>
        </Show>
    }
}

/// Imports and shows the files that the URL names.
#[component]
pub fn ImportFromUrlsView(runs: Vec<String>, titles: Vec<String>) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let lines = runs.clone();
    // Not cancelled with the view, so that downloaded files are kept.
    leptos::task::spawn_local(async move { actions.import_urls(&runs, &titles).await });
    view! {
        <section class="empty">
            <h1 class="busy">"Opening"</h1>
            <ul>{lines.into_iter().map(|run| view! { <li class="wrap">{run}</li> }).collect_view()}</ul>
        </section>
    }
}

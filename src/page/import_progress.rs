//! The progress bar of an import, which every view shows.

use fwit_view_model::number_format::format_bytes;
use leptos::prelude::*;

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

//! Opens files that are dropped or pasted anywhere on the page. Shows an overlay while files are
//! dragged over it.

use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::{ClipboardEvent, DragEvent};

use super::actions::PageActions;
use crate::browser::files::{self, InputFile};
use crate::browser::focus;
use crate::browser::listener::EventListener;

#[component]
pub fn DropZone() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    // The pointer enters a child element before it leaves the parent, so count enter and leave
    // events, and show the overlay while the count is positive.
    let depth = RwSignal::new(0_i32);
    let has_files = |event: &web_sys::Event| {
        let transfer = event.dyn_ref::<DragEvent>().and_then(DragEvent::data_transfer);
        transfer.is_some_and(|t| t.types().iter().any(|kind| kind == "Files"))
    };
    let enter = EventListener::on_window("dragenter", move |event| {
        if has_files(&event) {
            event.prevent_default();
            depth.update(|d| *d += 1);
        }
    });
    let over = EventListener::on_window("dragover", move |event| {
        if has_files(&event) {
            event.prevent_default();
        }
    });
    let leave = EventListener::on_window("dragleave", move |event| {
        if has_files(&event) {
            depth.update(|d| *d = (*d - 1).max(0));
        }
    });
    let drop = EventListener::on_window("drop", move |event| {
        if !has_files(&event) {
            return;
        }
        event.prevent_default();
        depth.set(0);
        let Some(transfer) = event.dyn_ref::<DragEvent>().and_then(DragEvent::data_transfer) else {
            return;
        };
        let files = files::collect_dropped_files(&transfer);
        leptos::task::spawn_local(async move { actions.import_and_show(files.await) });
    });
    let pasted_runs = StoredValue::new(Vec::new());
    let paste = EventListener::on_window("paste", move |event| {
        // Text that is pasted into a field belongs to the field.
        let Some(data) = event.dyn_ref::<ClipboardEvent>().and_then(ClipboardEvent::clipboard_data)
        else {
            return;
        };
        if focus::is_typing() {
            return;
        }
        let files = InputFile::from_file_list(data.files());
        let text = data.get_data("text").unwrap_or_default();
        if !files.is_empty() {
            event.prevent_default();
            actions.import_and_show(files);
        } else if !text.trim().is_empty() {
            event.prevent_default();
            actions.import_pasted_text(&text, pasted_runs);
        }
    });
    StoredValue::new_local([enter, over, leave, drop, paste]);
    view! {
        <Show when=move || { depth.get() > 0 }>
            <div class="drop" aria-hidden="true">
                <p>"Drop results, a folder, or a HAR, OpenAPI or plan file"</p>
            </div>
        </Show>
    }
}

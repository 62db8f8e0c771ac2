//! The URL of the user's trace viewer, which this browser remembers.

use leptos::prelude::*;

use crate::browser::prefs;

/// The preference that stores the trace viewer's URL. It is never written to a file or link.
const TRACE_VIEWER_PREF: &str = "trace-viewer";

/// Returns a signal of the trace viewer's URL, initialised from this browser's preferences.
pub fn trace_viewer_url_signal() -> RwSignal<String> {
    RwSignal::new(prefs::get_preference(TRACE_VIEWER_PREF).unwrap_or_default())
}

/// The field for the trace viewer's URL.
#[component]
pub(super) fn TraceViewerField(viewer: RwSignal<String>) -> impl IntoView {
    let set = move |text: String| {
        prefs::set_preference(TRACE_VIEWER_PREF, Some(text.trim()).filter(|text| !text.is_empty()));
        viewer.set(text);
    };
    view! {
        <div class="field">
            <label for="trace-viewer">"Trace viewer"</label>
            <input
                type="url"
                id="trace-viewer"
                placeholder="https://traces.example/{trace_id}"
                spellcheck="false"
                prop:value=viewer
                on:input:target=move |event| set(event.target().value())
            />
        </div>
    }
}

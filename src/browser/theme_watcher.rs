//! Reports changes of the page's colour scheme.

use wasm_bindgen::prelude::*;

use super::listener::EventListener;
use super::observers::MutationWatcher;

/// Reports when the colours may have changed: on a change of the system's colour scheme or of the
/// root element's attributes.
#[derive(Debug)]
pub struct ThemeWatcher {
    _scheme: EventListener,
    _attributes: MutationWatcher,
}

impl ThemeWatcher {
    /// Calls `on_change` after each change, until dropped.
    pub fn new(on_change: impl Fn() + Clone + 'static) -> Result<Self, JsValue> {
        let window = web_sys::window().ok_or("this thread has no window")?;
        let media =
            window.match_media("(prefers-color-scheme: dark)")?.ok_or("no media queries")?;
        let root = window.document().and_then(|d| d.document_element()).ok_or("no document")?;
        let on_scheme_change = on_change.clone();
        Ok(Self {
            _scheme: EventListener::new(&media, "change", move |_| on_scheme_change()),
            _attributes: MutationWatcher::watch_attributes(
                &root,
                &["class", "style", "data-theme", "data-scheme"],
                on_change,
            )?,
        })
    }
}

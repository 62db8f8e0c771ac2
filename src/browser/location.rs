//! The page's address in the browser's history.
//!
//! Changing it fails only if the browser limits the rate of changes. The page then stays at its
//! address.

use fwit_view_model::page::plan_form::is_loopback_host;
use web_sys::window;

/// Returns the URL fragment, including `#`.
pub fn location_hash() -> String {
    window().and_then(|w| w.location().hash().ok()).unwrap_or_default()
}

/// Navigates to a URL fragment and adds a history entry.
pub fn navigate_to_hash(hash: &str) {
    if let Some(window) = window() {
        let _ = window.location().set_hash(hash);
    }
}

/// Changes the URL fragment without adding a history entry.
pub fn replace_hash(hash: &str) {
    if let Some(history) = window().and_then(|w| w.history().ok()) {
        let _ = history.replace_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(hash));
    }
}

/// Identifies an entry of the history until its URL is replaced.
#[derive(Clone, Copy, PartialEq)]
pub struct EntryMark(f64);

/// Like [`navigate_to_hash`], without a `hashchange` event. Marks the entry that it leaves.
pub fn push_hash(hash: &str) -> EntryMark {
    let mark = js_sys::Math::random();
    if let Some(history) = window().and_then(|w| w.history().ok()) {
        let _ = history.replace_state(&mark.into(), "");
        let _ = history.push_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(hash));
    }
    EntryMark(mark)
}

pub fn mark_of_current_entry() -> Option<EntryMark> {
    window()?.history().ok()?.state().ok()?.as_f64().map(EntryMark)
}

/// False in a tab that a link has opened.
pub fn can_go_back() -> bool {
    window().and_then(|w| w.history().ok()?.length().ok()) > Some(1)
}

pub fn go_back(entries: usize) {
    if let Some(history) = window().and_then(|w| w.history().ok()) {
        let _ = history.go_with_delta(-(entries as i32));
    }
}

pub fn reload() {
    if let Some(window) = window() {
        let _ = window.location().reload();
    }
}

/// Returns the page's URL without its fragment, as the base of shared links.
pub fn url_without_hash() -> String {
    let href = window().and_then(|w| w.location().href().ok()).unwrap_or_default();
    href.split('#').next().unwrap_or_default().to_string()
}

/// Returns the page's host and port. Empty for a `file:` URL.
pub fn page_host_and_port() -> String {
    window().and_then(|w| w.location().host().ok()).unwrap_or_default()
}

/// Returns whether the page is served from this machine.
pub fn has_loopback_host() -> bool {
    is_loopback_host(&page_host_and_port())
}

/// Returns the page's own origin, such as `http://127.0.0.1:8080`.
pub fn page_origin() -> String {
    window().and_then(|w| w.location().origin().ok()).unwrap_or_default()
}

/// Returns whether the page is a secure context: over https, or from this machine.
pub fn is_secure_context() -> bool {
    window().is_some_and(|w| w.is_secure_context())
}

//! Small typed wrappers around browser APIs. They contain no Leptos code, statistics or policy.
//!
//! Every browser resource is held by a handle that releases it on drop. The tests are in tests/e2e
//! and run in a real browser.

pub mod canvas;
pub mod click_guard;
pub mod clipboard;
pub mod clock;
pub mod dialog;
pub mod document;
pub mod environment;
pub mod fetch;
pub mod files;
pub mod focus;
pub mod frame_scheduler;
pub mod gateway_tokens;
pub mod listener;
pub mod location;
pub mod locks;
pub mod native_socket;
pub mod observers;
pub mod page_lifecycle;
pub mod panic_page;
pub mod permissions;
pub mod picture;
pub mod prefs;
pub mod run_id;
pub mod run_store;
#[cfg(feature = "split")]
pub mod static_chart;
pub mod storage_quota;
pub mod tab_channel;
pub mod theme;
pub mod worker_link;
pub mod worker_module;

/// Converts a JavaScript error value to a message: the error's `message`, the string itself, or a
/// placeholder if it has neither.
pub fn describe_js_error(value: &wasm_bindgen::JsValue) -> String {
    use wasm_bindgen::JsCast as _;
    if let Some(error) = value.dyn_ref::<js_sys::Error>() {
        return String::from(error.message());
    }
    let message = js_sys::Reflect::get(value, &"message".into()).ok().and_then(|m| m.as_string());
    message.or_else(|| value.as_string()).unwrap_or_else(|| "it gave no reason".into())
}

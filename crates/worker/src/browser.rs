//! The browser's APIs, as the engine and the worker's tasks need them.
//!
//! Invariant: every browser resource is wrapped in a handle that releases it on drop.
//!
//! Tested in a real browser, in tests/e2e.

pub mod blob;
pub mod clock;
pub mod event_stream;
mod fetch_bridge;
pub mod pressure;
mod resource_timing;
pub mod transport;

fn js_error_message(error: &wasm_bindgen::JsValue) -> String {
    let message = js_sys::Reflect::get(error, &"message".into()).ok().and_then(|m| m.as_string());
    message.unwrap_or_else(|| "it gave no reason".into())
}

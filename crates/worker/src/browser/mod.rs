//! The engine's clock and transport in a browser, and files that are read in pieces.
//!
//! Invariant: every browser resource is a handle that releases it on drop.
//! Tests: tests/e2e, in a real browser.

mod alarms;
pub mod blob;
mod body_events;
pub mod clock;
pub mod event_stream;
mod exchange;
pub mod pressure;
mod resource_timing;
pub mod transport;

/// The message of an exception.
fn js_error_message(error: &wasm_bindgen::JsValue) -> String {
    let message = js_sys::Reflect::get(error, &"message".into()).ok().and_then(|m| m.as_string());
    message.unwrap_or_else(|| "it gave no reason".into())
}

//! The code of the page's workers. It is not in the page's program, so that a result is shown
//! before it has arrived.
//!
//! Owns: clock and transport in a browser, and the answers to the page's messages.
//! May not enter: Leptos, the document. Tests: beside the code; tests/e2e.

#[cfg(target_arch = "wasm32")]
mod browser;
#[cfg(any(test, target_arch = "wasm32"))]
#[cfg_attr(test, allow(dead_code, reason = "its caller exists for wasm32 only"))]
mod entry_matching;
#[cfg(target_arch = "wasm32")]
mod tasks;

pub fn start_worker() {
    #[cfg(target_arch = "wasm32")]
    tasks::start_message_loop();
}

//! The code of the page's workers: clock and transport in a browser, and the handlers for the
//! page's messages. It is a separate WebAssembly module, so that the page can show a result before
//! this one has been downloaded.
//!
//! Leptos and the DOM are out of scope. Browser tests are in tests/e2e.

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

//! The program of the page's workers: load engine, simulator, importers, exports and statistics.
//!
//! It is apart from the page's own program, so that a result is shown before it has arrived.
//! May not enter: Leptos, the document. Tests: beside the code; tests/e2e.

#[cfg(target_arch = "wasm32")]
mod browser;
#[cfg(any(test, target_arch = "wasm32"))]
#[cfg_attr(test, allow(dead_code, reason = "its caller exists for wasm32 only"))]
mod entry_matching;
#[cfg(target_arch = "wasm32")]
mod tasks;

fn main() {
    #[cfg(target_arch = "wasm32")]
    tasks::start();
}

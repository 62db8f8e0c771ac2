//! The page: Leptos views on top of the crates.
//!
//! Does not contain: arithmetic, parsing, statistics (in the crates), web-sys except event types
//! (in `browser`).
//! Invariant: components take signals and callbacks and show them. State that outlives a view is a
//! context in [`state`]. Only these contexts and [`actions`] communicate with the workers and the
//! store.
//! Tests: pure functions in `fwit-present` and `fwit-report`; the whole in tests/e2e.

#![allow(
    clippy::needless_pass_by_value,
    reason = "components own their props; views made of parts own them too"
)]

mod actions;
mod automation;
mod blocks;
pub mod chart;
mod compare;
mod drop_zone;
mod experiment;
mod frame;
mod import;
mod intervals;
mod labels;
mod library;
mod live;
mod live_controls;
mod load;
mod notices;
mod parts;
mod plan_form;
#[cfg(feature = "split")]
mod preview;
mod published;
mod result;
mod sections;
mod selection;
mod state;
mod trend;
mod watch;

/// Shows the page.
#[cfg(not(feature = "split"))]
pub fn start() {
    frame::mount_app();
}

/// Shows the result in a link, if there is one. The whole page follows when its code has arrived.
#[cfg(feature = "split")]
#[allow(unsafe_code, reason = "`wasm_split` imports the function from the second file")]
pub fn start() {
    /// Code that only this function reaches goes into the second file of the program.
    #[wasm_split_helpers::wasm_split(rest)]
    fn whole_page() {
        frame::mount_app();
    }

    let preview = preview::mount_preview();
    wasm_bindgen_futures::spawn_local(async move {
        whole_page().await;
        drop(preview);
    });
}

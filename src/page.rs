//! The page's Leptos views.
//!
//! Arithmetic, parsing and statistics belong in the crates, and web-sys (except event types) in
//! `browser`. Components only display the signals and callbacks that they are given. State that
//! outlives a view is a context in [`state`]. Only these contexts and [`actions`] talk to the
//! workers and the store.
//!
//! The pure functions are tested in `fwit-view-model` and `fwit-analysis`, the page as a whole in
//! tests/e2e.
#![allow(
    clippy::needless_pass_by_value,
    reason = "components own their props; views made of parts own them too"
)]

mod actions;
mod app_shell;
mod automation;
mod blocks;
mod board;
mod browser_remedy;
pub mod chart;
mod compare;
mod components;
mod drop_zone;
mod experiment;
mod filter_bar;
mod frame;
mod import;
mod import_progress;
mod intervals;
mod labels;
mod latest;
mod library;
mod live;
mod live_controls;
mod memo;
mod notices;
mod plan_form;
#[cfg(feature = "split")]
mod preview;
mod printing;
mod published;
mod rerun_dialog;
mod resource;
mod result;
mod row_id;
mod select_menu;
mod share;
mod stage;
mod state;
mod trend;
mod watch;
mod whole_comparison;

/// Mounts the page.
#[cfg(not(feature = "split"))]
pub fn start() {
    app_shell::mount_app();
}

/// Previews the result in the link, if there is one, and mounts the full page once its code has
/// loaded.
#[cfg(feature = "split")]
#[allow(unsafe_code, reason = "`wasm_split` imports the function from the second file")]
pub fn start() {
    /// Code that is reachable only from this function goes into the second WebAssembly file.
    #[wasm_split_helpers::wasm_split(rest)]
    fn whole_page() {
        app_shell::mount_app();
    }

    preview::show_link_preview();
    wasm_bindgen_futures::spawn_local(whole_page());
}

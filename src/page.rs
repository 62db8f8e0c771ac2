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
mod leftover_keys;
mod library;
mod live;
mod live_cluster;
mod live_controls;
mod load_times;
mod memo;
mod notices;
mod plan_form;
#[cfg(feature = "split")]
mod preview;
mod printing;
mod published;
mod request_controls;
mod rerun_dialog;
mod resource;
mod result;
mod result_code;
mod result_views;
mod row_id;
mod secrets_dialog;
mod select_menu;
mod share;
mod simulated_example;
mod stage;
mod state;
mod trend;
mod unproven_create;
mod watch;
mod whole_comparison;

use self::result_code::ResultCodeLoader;

/// Mounts the page.
#[cfg(not(feature = "split"))]
pub fn start() {
    let loader = ResultCodeLoader(|| Box::pin(async { Ok(result_views::entry_points()) }));
    wasm_bindgen_futures::spawn_local(app_shell::mount_app(loader));
}

/// Previews the result in the link, if there is one, and mounts the full page once its code has
/// loaded. Code that is reachable only from a function with `wasm_split` goes into that one's file.
#[cfg(feature = "split")]
#[allow(unsafe_code, reason = "`wasm_split` imports the functions from the further files")]
pub fn start() {
    use wasm_split_helpers::{SplitLoaderError, wasm_split};

    const FAILURE: &str = "fwit's views of results could not be loaded. Check the connection, and reload the page when no run is in progress.";

    #[wasm_split(results, fallible)]
    fn load_result_code() -> Result<result_code::ResultCode, SplitLoaderError> {
        Ok(result_views::entry_points())
    }

    #[wasm_split(rest)]
    fn mount_form(loader: ResultCodeLoader) {
        wasm_bindgen_futures::spawn_local(app_shell::mount_app(loader));
    }

    preview::show_link_preview();
    let loader = ResultCodeLoader(|| {
        Box::pin(async { load_result_code().await.map_err(|_| FAILURE.into()) })
    });
    wasm_bindgen_futures::spawn_local(mount_form(loader));
}

//! End-to-end tests, grouped by the user's journey. `cargo xtask test e2e` builds what they need
//! and runs them in parallel. Modules named `measured` compare latencies or rates, which other load
//! would disturb, so they run one at a time after the others.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod accessibility;
mod accuracy;
mod automate;
mod build_test;
mod check_correctness;
mod connect_nodes;
mod keep_and_share;
mod open_page;
mod read_results;
mod run_load;
mod support;

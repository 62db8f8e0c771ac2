//! The view model: turns analyzed runs and experiments into text, tables and charts.
//!
//! This crate is responsible for the messages, tables and labels of every view, the draft state
//! behind the views' forms, and the page's URLs ([`page::route`]). Browser APIs, Leptos, rendering
//! and statistics are out of its scope.
//!
//! All functions are pure, so everything the page shows can be tested natively with `cargo test -p
//! fwit-view-model`.

pub mod answer;
mod caveat;
mod caveat_lines;
pub mod charts;
pub mod comparison;
pub mod document;
pub mod experiment;
mod filter_names;
pub mod findings;
mod headline;
pub mod latency_format;
pub mod library;
mod name_parts;
pub mod number_format;
pub mod page;
pub mod run;
pub mod statistical_methods;
pub mod tone;
mod wording;

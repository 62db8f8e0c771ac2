//! The view model: turns analyzed runs and experiments into text, tables and charts.
//!
//! This crate is responsible for the messages, tables and labels of every view, the draft state
//! behind the views' forms, and the page's URLs ([`route`]). Browser APIs, Leptos, rendering and
//! statistics are out of its scope.
//!
//! All functions are pure, so everything the page shows can be tested natively with `cargo test -p
//! fwit-present`.

pub mod answer;
pub mod browser_share;
pub mod browsers;
pub mod capacity;
pub mod change;
pub mod charts;
pub mod checks;
pub mod clients;
pub mod compared_runs;
pub mod contradiction;
pub mod document;
pub mod errors;
pub mod experiment;
pub mod figure;
pub mod form;
pub mod happened;
pub mod inbox;
pub mod library;
pub mod library_choice;
pub mod library_edit;
pub mod library_order;
pub mod library_search;
pub mod library_words;
pub mod linked;
pub mod method;
pub mod multiples;
pub mod nodes;
mod over_time;
pub mod parts;
pub mod published;
pub mod route;
pub mod selection;
pub mod sentence;
pub mod shift;
pub mod simulated;
pub mod slowest;
pub mod source;
mod strip;
pub mod subscribers;
pub mod table;

pub mod trend;
pub mod verification;
pub mod view_state;
pub mod vitals;
pub mod watch;

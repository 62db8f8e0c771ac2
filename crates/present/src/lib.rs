//! The texts and charts of the page: words and figures, form fields, routes, and the charts of
//! runs.
//!
//! Owns: the sentences, tables and labels of every view, the draft states behind its forms, and the
//! page's addresses ([`route`]).
//!
//! May not enter: the browser, Leptos, drawing, statistics.
//!
//! Invariant: all functions are pure, so that everything the page shows can be tested natively.
//!
//! Tests: beside the code; `cargo test -p fwit-present`.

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

//! The state and the texts of the forms that start a load.
//!
//! Owns: what is known about a plan's nodes before a start, and the advice that follows from it.
//! May not enter: the browser, Leptos, results.
//! Tests: beside the code.

pub mod address_words;
pub mod addresses;
pub mod experiment_form;
pub mod node_list;
pub mod preflights;
pub mod protocol;
pub mod reach;

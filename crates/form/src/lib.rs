//! The state and messages of the forms that start a load: what is known about a plan's nodes before
//! a start, and the advice that follows from it.
//!
//! The browser, Leptos and results are out of scope.

pub mod address_words;
pub mod addresses;
pub mod experiment_form;
pub mod node_list;
pub mod preflights;
pub mod protocol;
pub mod reach;

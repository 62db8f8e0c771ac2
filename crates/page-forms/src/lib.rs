//! The state and messages of the forms that start a load: what is known about a plan's nodes before
//! a start, and the advice that follows from it.
//!
//! The browser, Leptos and results are out of scope.

pub mod credentials;
pub mod extra_addresses;
mod hosts;
pub mod load;
pub mod node_list;
pub mod protocol;
pub mod reachability;
pub mod request_rows;
pub mod sentence;
pub mod target;

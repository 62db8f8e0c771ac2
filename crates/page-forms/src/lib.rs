//! The state and messages of the forms that start a load: what is known about a plan's nodes before
//! a start, and the advice that follows from it.
//!
//! The browser, Leptos and results are out of scope.

mod appended_requests;
pub mod applicable_fields;
pub mod changed_settings;
pub mod credentials;
mod draft_yaml;
pub mod extra_addresses;
pub mod form_test;
mod hosts;
pub mod list_edits;
pub mod literal_replacement;
pub mod load;
mod named_values;
pub mod node_list;
pub mod protocol;
pub mod reachability;
pub mod request_list;
pub mod request_rows;
pub mod request_text;
pub mod routings;
pub mod row_id;
pub mod sentence;
pub mod supplied_secrets;
pub mod target;
pub mod undo;
mod written_steps;

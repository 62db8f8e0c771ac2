//! What surrounds the load of a real API: keys from responses, data files, setup and
//! cleanup. None of it is measured.

pub(crate) mod captured_values;
pub(crate) mod cleanup;
pub(crate) mod client_keys;
pub(crate) mod created_items;
mod created_keys;
mod data_usage;
pub(crate) mod journal;
mod journal_recording;
mod key_labels;
pub(crate) mod key_owners;
pub(crate) mod pass;
pub(crate) mod pass_state;
pub(crate) mod pool_item;
mod preload;
mod preloaded_keys;
pub(crate) mod progress;
mod repeated_rows;
pub(crate) mod request_values;
pub mod session;
pub(crate) mod setup;
mod setup_state;
pub(crate) mod step_outcome;
pub(crate) mod steps;
mod tracking;
mod unmeasured_operations;
pub(crate) mod upsert_check;
mod withheld_counts;
pub(crate) mod withheld_requests;

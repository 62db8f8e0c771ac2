//! Checks that the cluster returns what was written, during the load and after it.

pub mod history;
pub(crate) mod history_recording;
pub mod key_reader;
pub mod linearizability;
pub(crate) mod read_back;
pub mod register;
pub mod results;
pub mod value_locator;

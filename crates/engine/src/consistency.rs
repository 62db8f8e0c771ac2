//! Checks that the cluster returns what was written, during the load and after it.

pub mod history;
pub(crate) mod history_recording;
pub mod linearizability;
pub(crate) mod read_back;
pub mod register;
mod replicas;
pub mod results;
pub mod value_locator;

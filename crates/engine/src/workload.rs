//! What surrounds the load of a real API: keys from responses, data files, setup and
//! cleanup. None of it is measured.

pub(crate) mod captured_values;
pub mod cleanup;
pub(crate) mod client_keys;
pub mod interrupted;
pub(crate) mod key_owners;
pub mod labels;
pub(crate) mod missing_routes;
pub(crate) mod pass;
pub(crate) mod pass_cursor;
pub mod remains;
pub(crate) mod request_values;
mod returned_ids;
pub mod session;
pub(crate) mod setup;
pub(crate) mod setup_records;
pub(crate) mod steps;
pub(crate) mod tracking;
pub(crate) mod upsert_check;
pub mod value_seeds;

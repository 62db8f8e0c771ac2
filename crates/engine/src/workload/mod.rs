//! What surrounds the load of a real API: logins, keys from responses, data files, setup and
//! cleanup. None of it is measured.

pub(crate) mod cleanup;
pub(crate) mod client_keys;
pub(crate) mod created_items;
mod created_keys;
pub(crate) mod journal;
pub(crate) mod login;
pub(crate) mod request_values;
mod secrets;
pub mod session;
pub(crate) mod setup;
mod signature;
mod token;
mod tracking;
pub(crate) mod upsert_check;

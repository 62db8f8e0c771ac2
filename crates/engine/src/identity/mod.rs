//! Who sends a request. An identity has an API key, a token, cookies, captured values, and a row of
//! each data file that has one per client. By default, all clients share one identity.

pub mod authenticator;
pub(crate) mod client_setup;
mod client_teardown;
mod cookies;
pub(crate) mod header_cache;
pub(crate) mod identities;
mod input_check;
pub(crate) mod login;
pub(crate) mod login_form;
pub(crate) mod revocation;
pub(crate) mod revocation_state;
pub(crate) mod secrets;
mod selection;
mod setup_progress;
mod signature;
pub(crate) mod state;
pub(crate) mod token;

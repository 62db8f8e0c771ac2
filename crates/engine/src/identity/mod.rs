//! Who sends a request. An identity has an API key, a token, cookies, captured values, and a row of
//! each data file that has one per client. By default, all clients share one identity.

pub mod authenticator;
pub(crate) mod client_setup;
mod cookies;
pub(crate) mod login;
pub(crate) mod login_form;
pub(crate) mod revocation;
mod revocation_state;
pub(crate) mod secrets;
mod signature;
pub(crate) mod state;
pub(crate) mod token;

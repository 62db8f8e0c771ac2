//! Who sends a request. An identity has an API key, a token, cookies, captured values, and a row of
//! each data file that has one per client. By default, all clients share one identity.

pub mod authenticator;
pub(crate) mod client_steps;
pub(crate) mod cookies;
pub(crate) mod login;
pub(crate) mod login_pages;
pub(crate) mod renewal;
pub(crate) mod revocation;
pub(crate) mod secrets;
pub(crate) mod state;
pub(crate) mod token;

//! The path of every operation: the load, setup, preloading, read-back, cleanup and the trial all
//! send through [`exchange`].

mod added;
pub(crate) mod captured_url;
pub(crate) mod error_message;
pub(crate) mod exchange;
mod hops;
mod last_response;
pub(crate) mod rate_limit;
pub mod redirect_rules;
mod redirects;
pub(crate) mod sampled_texts;
pub(crate) mod unmeasured;
pub(crate) mod write_effect;

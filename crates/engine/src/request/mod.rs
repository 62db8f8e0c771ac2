//! The path of every operation: the load, setup, preloading, read-back, cleanup and the trial all
//! send through [`exchange`].

pub(crate) mod error_message;
pub(crate) mod exchange;
pub(crate) mod other_page;
pub(crate) mod rate_limit;
pub mod redirect_rules;
mod redirects;
pub mod same_node;
pub(crate) mod unmeasured;

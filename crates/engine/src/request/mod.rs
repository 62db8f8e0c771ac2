//! The path of every operation: the load, setup, preloading, read-back, cleanup and the trial all
//! send through [`exchange`].

mod browser_redirects;
pub(crate) mod error_message;
pub(crate) mod excerpt;
pub(crate) mod exchange;
pub(crate) mod followed_operations;
pub(crate) mod key_placeholder;
pub(crate) mod operation_request;
pub(crate) mod other_page;
pub(crate) mod rate_limit;
pub(crate) mod recent_pages;
pub mod redirect_rules;
mod redirects;
pub mod same_node;
mod unfollowed_redirects;
pub(crate) mod unmeasured;
mod unmeasured_building;
pub(crate) mod write_effect;

//! State and text that only the interactive page needs: routes, the plan form, share links and
//! live updates.

pub mod filter_options;
pub(crate) mod host;
pub mod plan_form;
mod query;
pub mod request_filters;
mod result_tab;
pub mod route;
pub mod share_link_messages;
pub mod simulated_example;
pub mod snapshot_buffer;
pub mod view_state;
pub mod watch;

//! State and text that only the interactive page needs: routes, the plan form, share links and
//! live updates.

pub mod filter_options;
pub mod plan_form;
pub mod route;
pub mod share_link_messages;
pub mod snapshot_buffer;
pub mod view_state;
pub mod watch;

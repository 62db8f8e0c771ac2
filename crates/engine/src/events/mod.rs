//! Subscribers, and the accounting of published and received events.

pub(crate) mod excused_times;
pub mod ledger;
mod node_downtime;
pub mod subscriber;

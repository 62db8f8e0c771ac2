//! Subscribers, and the accounting of published and received events.

pub(crate) mod excused_times;
pub mod ledger;
pub mod subscriber;

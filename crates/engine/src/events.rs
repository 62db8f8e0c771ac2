//! Subscribers, and the accounting of published and received events.

pub mod ledger;
pub mod placement;
pub mod subscriber;

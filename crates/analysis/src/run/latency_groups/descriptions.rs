//! Puts a run's latency groups into words. It runs no statistical tests.

mod evidence;
mod group_names;
mod numbers;
mod requests;
mod summary;

pub(super) use self::evidence::describe_evidence;
pub(super) use self::group_names::assign_group_names;
pub(super) use self::requests::describe_operation_grouping;
pub(super) use self::summary::{describe_detail, describe_finding};

//! Decides whether the clients of a run form groups of fast and slow ones.

use fwit_analysis::run::latency_groups::view::LatencyGroup;
use fwit_analysis::run::view::{OperationKind, RunView};

use crate::filter_names::OPERATION_KINDS;

/// Groups that differ by less are left to the tab Clients.
const MIN_GROUP_RATIO: f64 = 1.5;
pub(super) const MAX_DESCRIBED_GROUPS: usize = 3;
/// From this share of errors on, the means of successful requests are not representative.
const MAX_STEADY_ERROR_SHARE: f64 = 0.01;

pub fn mean_of_kind_us(group: &LatencyGroup, kind: OperationKind) -> Option<f64> {
    if kind == OperationKind::Read { group.read_us } else { group.write_us }
}

/// The means of clients are for the whole run, and leave out failures.
pub(super) fn is_steady(run: &RunView) -> bool {
    run.outages.is_empty()
        && run.total.error_share() < MAX_STEADY_ERROR_SHARE
        && run.file.capacity.is_none()
        && run.file.plan.load.stages.is_empty()
        && run.file.leadership.iter().all(|history| history.elections().is_empty())
}

/// The kind of operations in which groups of clients differ clearly.
pub fn dividing_kind(run: &RunView) -> Option<OperationKind> {
    let by = run.latency_groups.by.as_deref()?;
    let (kind, _) = OPERATION_KINDS.into_iter().find(|(_, name)| *name == by)?;
    let groups = &run.latency_groups.groups;
    if !is_steady(run) || groups.len() > MAX_DESCRIBED_GROUPS {
        return None;
    }
    let fastest_us = mean_of_kind_us(groups.first()?, kind)?;
    let slowest_us = mean_of_kind_us(groups.last()?, kind)?;
    (slowest_us >= MIN_GROUP_RATIO * fastest_us).then_some(kind)
}

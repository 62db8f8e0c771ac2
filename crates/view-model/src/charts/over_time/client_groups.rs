//! Decides when a latency line is split into one for fast clients and one for slow clients.

use fwit_analysis::run::time_buckets::ClientGap;
use fwit_analysis::run::view::OperationKind;

use super::{ChartedRun, TimeCharts};
use crate::run::stickiness::{dividing_kind, mean_of_kind_us};

/// The kind of operations whose requests the buckets split between the run's two groups of clients.
fn group_cut(run: &ChartedRun) -> Option<OperationKind> {
    let buckets = &run.selected.buckets;
    let ClientGap { kind, cut_us } = buckets.client_gap?;
    let [fast, slow] = &run.whole.latency_groups.groups[..] else { return None };
    let is_selected = buckets.list.iter().any(|bucket| bucket.group_medians_us != [None; 2]);
    // With stages, the clients ran at different times.
    let has_stages = !run.whole.file.plan.load.stages.is_empty();
    if !is_selected || has_stages || dividing_kind(run.whole)? != kind {
        return None;
    }
    let between_groups_us = mean_of_kind_us(fast, kind)?..mean_of_kind_us(slow, kind)?;
    between_groups_us.contains(&(cut_us as f64)).then_some(kind)
}

impl TimeCharts<'_> {
    /// More than two runs or groups would have too many lines. All repeats must agree.
    pub(super) fn shows_client_groups(
        &self,
        run: &ChartedRun,
        kind: Option<OperationKind>,
    ) -> bool {
        let mut repeats = self.runs.iter().filter(|other| other.style == run.style);
        self.groups().count() <= 2
            && kind.is_some()
            && repeats.all(|repeat| group_cut(repeat) == kind)
    }
}

//! Chooses the findings for a run whose latency is not its main result.

use fwit_analysis::judgement::failures;
use fwit_analysis::judgement::single_run::{FailingNodes, Medians};
use fwit_analysis::run::view::RunView;

use super::sentences::{
    describe_common_page, describe_error_share, describe_failing_nodes, describe_inconclusive,
    describe_medians,
};
use crate::run::fault_effects::describe_faults;
use crate::run::{capacity, rolling};

/// The most important comes first. `None` for a usual run.
pub(super) fn unusual_findings(run: &RunView) -> Option<Vec<String>> {
    if let Some(sentences) = rolling::describe_rolling_fault(run).and(describe_faults(run)) {
        return Some(sentences);
    }
    if failures::has_mostly_failed(run) {
        // The latency of the few successful requests is not representative.
        let nodes = FailingNodes::find(run).map(describe_failing_nodes);
        return Some([describe_error_share(run)].into_iter().chain(nodes).collect());
    }
    if let Some(redirects) = &run.common_page {
        // The latencies are those of the redirects and of that page.
        let medians = Medians::find(run).map(describe_medians);
        return Some([describe_common_page(redirects)].into_iter().chain(medians).collect());
    }
    if let Some(reason) = &run.inconclusive_reason {
        return Some(vec![describe_inconclusive(reason)]);
    }
    if run.total.successes() == 0 {
        return Some(Vec::new());
    }
    let found = run.file.capacity.as_ref()?;
    Some(vec![capacity::capacity_headline(found), capacity::capacity_reason(found)])
}

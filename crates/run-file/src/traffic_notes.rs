//! Finds the redirects that may have kept runs from measuring the planned page.

use fwit_plan::protocol::file::ExpectationSpec;

use crate::format::RunFile;
use crate::traffic::{RedirectChain, TrafficCounts};

/// The most frequent chain. Such runs may have measured another page than the planned one.
/// Redirects to a leader are normal.
pub fn find_unusual_redirects(runs: &[&RunFile]) -> Option<RedirectChain> {
    let mut sum = TrafficCounts::default();
    let is_usual = |run: &RunFile| {
        run.plan.has_leader()
            || run
                .plan
                .cluster
                .custom
                .iter()
                .flat_map(|protocol| &protocol.operations)
                .any(|spec| spec.expect.0.iter().any(ExpectationSpec::is_redirect))
    };
    runs.iter().filter(|run| !is_usual(run)).for_each(|run| sum.merge(run.traffic.clone()));
    sum.redirect_chains.into_iter().max_by_key(|chain| chain.count)
}

//! Describes the redirects that may have kept runs from measuring the planned page.

use fwit_plan::protocol::file::ExpectationSpec;

use crate::format::RunFile;
use crate::text_format::format_integer;
use crate::traffic::TrafficCounts;

/// `“B” was redirected: 302 → /login → 200 × 30.` Such runs may have measured another page than the
/// planned one. Redirects to a leader are normal.
pub fn describe_redirects(name: &str, runs: &[&RunFile]) -> Option<String> {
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
    let chain = sum.redirect_chains.iter().max_by_key(|chain| chain.count)?;
    Some(format!("“{name}” was redirected: {chain} × {}.", format_integer(chain.count)))
}

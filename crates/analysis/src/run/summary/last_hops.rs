//! Infers at which nodes the requests of an older file ended.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::RunFile;

use crate::run::view::StatsRow;

/// Older files have only the hops of each node. Those that it did not redirect ended there. This is
/// used if it explains all requests, apart from those that were in flight at the start.
pub(super) fn with_last_hops_of_older_file(
    file: &RunFile,
    mut rows: Vec<StatsRow>,
) -> Vec<StatsRow> {
    let hops = file.nodes.iter().map(|node| node.hops).fold(0, u64::saturating_add);
    let explained =
        rows.iter().flat_map(|row| [row.issued, row.redirected]).fold(0, u64::saturating_add);
    let is_older =
        file.source.is_none() && file.counts.iter().all(|entry| entry.last_hop.is_none());
    if is_older
        && rows.iter().any(|row| row.redirected > 0)
        && hops.abs_diff(explained) <= file.concurrency.clients.into()
    {
        for (row, node) in rows.iter_mut().zip(&file.nodes) {
            let mut outcomes = RequestOutcome::ALL
                .map(|outcome| if outcome.is_success() { 0 } else { row.outcome_count(outcome) });
            outcomes[RequestOutcome::Ok.index()] = outcomes
                .into_iter()
                .fold(node.hops.saturating_sub(row.redirected), u64::saturating_sub);
            row.last_hop_outcomes = Some(outcomes);
        }
    }
    rows
}

//! Caveats about compared runs that did different work.

use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::{ResponseClass, Statistic};
use fwit_analysis::run::view::{OperationKind, RunView};

use super::NOTABLE_ERROR_SHARE;
use crate::comparison::input::HeadlineInput;
use crate::number_format::format_percent;

pub(super) fn add_differences_of_work(caveats: &mut Caveats, input: HeadlineInput) {
    let cells = || input.table.cells.iter().flatten();
    if cells().any(|cell| cell.judgement.work.mix_differs) {
        caveats.add(Cause::Mix, "Only single operations are comparable.".to_string());
    }
    let miss = cells()
        .flat_map(|cell| &cell.judgement.responses)
        .find(|judged| judged.estimate.metric.statistic != Statistic::Share(ResponseClass::Errors));
    if let Some(miss) = miss {
        if leave_keys_to_each_other(input.whole_runs) {
            let line = "Each run finds the keys of the earlier ones, which changes “not \
                        found” and conflicts. Use --cleanup.";
            caveats.add(Cause::LeftoverKeys, line.to_string());
        } else {
            caveats.add(
                Cause::OtherResponses,
                format!("Such responses are usually cheaper: {}.", miss.describe("")),
            );
        }
    }
    let errors = cells().filter_map(|cell| cell.error_share).fold(0.0, f64::max);
    if errors > NOTABLE_ERROR_SHARE && caveats.line(Cause::FailuresInLatency).is_none() {
        caveats.add(
            Cause::Errors,
            format!("Up to {} of the requests failed.", format_percent(errors)),
        );
    }
}

/// Whether a run has written to the nodes of a later one, and has not deleted its keys.
fn leave_keys_to_each_other(runs: &[&RunView]) -> bool {
    let urls = |run: &RunView| {
        Vec::from_iter(run.file.plan.cluster.nodes.iter().map(|node| node.url.clone()))
    };
    runs.iter().any(|earlier| {
        let is_later = |run: &&RunView| {
            run.file.started_at > earlier.file.started_at && urls(run) == urls(earlier)
        };
        earlier.file.source.is_none()
            && !earlier.is_simulated()
            && !earlier.file.plan.cleanup
            && earlier.ops.iter().any(|(_, kind)| *kind == OperationKind::Write)
            && runs.iter().any(is_later)
    })
}

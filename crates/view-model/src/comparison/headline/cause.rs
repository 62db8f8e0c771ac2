//! Why one routing is faster than another, if the runs have evidence for a cause.

use fwit_analysis::judgement::Subject;
use fwit_analysis::judgement::single_run::saturated_leader_rate;
use fwit_analysis::run::view::{OperationKind, Percentile, RunView};
use fwit_quantities::sides::Sides;
use fwit_quantities::units::format_three_significant_digits;

use super::{ComparisonAnswer, is_unfiltered};
use crate::comparison::caveats::has_unplanned_fault;
use crate::comparison::input::HeadlineInput;
use crate::run::routing::{NodeHandOvers, differ_in_routing};
use crate::run::stickiness::describe_cause_besides_leader;

/// It is about the load that the answer names. Differences within the noise have no cause.
pub(super) fn describe_routing_cause(
    input: HeadlineInput,
    answer: &ComparisonAnswer,
) -> Option<String> {
    let groups = &input.table.grouping.rows.get(answer.row)?.runs;
    let runs =
        Vec::from_iter(groups.iter().filter_map(|runs| Some(input.whole_runs[*runs.first()?])));
    let has_change = answer.findings.iter().any(|finding| finding.verdict.is_change());
    let is_about_routing = differ_in_routing(&runs)
        && Subject::of(input.runs) != Subject::Outage
        && !runs.iter().any(|run| has_unplanned_fault(run));
    if !has_change || !is_about_routing || !is_unfiltered(input) {
        return None;
    }
    // Clients don't see the requests that followers pass on, so the leader's load is unknown then.
    let forwarded = Vec::from_iter(runs.iter().map(|run| NodeHandOvers::find(run).forwarded));
    let visible = Vec::from_iter(
        runs.iter().zip(&forwarded).filter(|(_, it)| it.is_empty()).map(|(run, _)| *run),
    );
    let mut pairs = visible.iter().enumerate().flat_map(|(index, first)| {
        visible[index + 1..].iter().map(move |second| Sides::new(*first, *second))
    });
    let pays_for_forwarding = runs.iter().zip(&forwarded).any(|(run, forwarded)| {
        forwarded.contains(&OperationKind::Read) && has_fastest_reads_at_leader(run)
    });
    if pays_for_forwarding {
        return Some(
            "Followers forward reads to the leader, so going straight there saves a hop.".into(),
        );
    }
    pairs
        .find_map(|pair| {
            describe_saturated_leader(pair, "the fewer reads it serves, the shorter its queue")
        })
        .or_else(|| runs.iter().find_map(|run| describe_cause_besides_leader(run)))
}

fn has_fastest_reads_at_leader(run: &RunView) -> bool {
    let medians = run.file.nodes.iter().zip(&run.reads_by_node).filter_map(|(node, reads)| {
        Some((reads.percentile_us_if_enough_samples(Percentile::P50)?, node.leads == Some(true)))
    });
    medians.clone().count() > 1 && medians.min().is_some_and(|(_, leads)| leads)
}

pub(super) fn describe_saturated_leader(
    runs: Sides<&RunView>,
    consequence: &str,
) -> Option<String> {
    let rate = format_three_significant_digits(saturated_leader_rate(runs)?);
    Some(format!("The leader is saturated at {rate} requests/s, so {consequence}."))
}

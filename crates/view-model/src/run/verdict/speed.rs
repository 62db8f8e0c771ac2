//! Chooses the findings for a run whose main result is its latency.

use fwit_analysis::judgement::single_run::{FailingNodes, LatencyExplanation, LatencyShift};
use fwit_analysis::judgement::{failures, single_run};
use fwit_analysis::run::view::RunView;

use super::RunVerdict;
use super::sentences::{
    describe_added_delay, describe_error_share, describe_explanation, describe_failing_nodes,
    describe_group_means, describe_last_election, describe_slow_node, describe_speed,
};
use crate::run::fault_effects::describe_faults;
use crate::run::stickiness::{describe_cause, dividing_kind};

pub(super) fn verdict_on_speed(run: &RunView) -> RunVerdict {
    let shift = LatencyShift::find(run);
    let delay = single_run::large_client_delay(run)
        .map(|(generator, delay_us)| describe_added_delay(generator, delay_us));
    let speed = describe_speed(run, shift, delay.as_deref());
    let failing_nodes = FailingNodes::find(run).map(describe_failing_nodes);
    if let Some(faults) = describe_faults(run) {
        // A new leader explains why the medians before and after differ.
        let sentences = faults.into_iter().chain(describe_last_election(run));
        return RunVerdict::from_sentences(sentences.chain(failing_nodes).chain([speed]));
    }
    let has_notable_errors = failures::are_notable(run.total.error_share());
    let errors = failing_nodes.or_else(|| has_notable_errors.then(|| describe_error_share(run)));
    let mut followers = run.file.nodes.iter().filter(|node| node.leads != Some(true));
    let slow_node = followers.find_map(|node| describe_slow_node(run, node));
    // The final leader does not explain the latency before an event.
    let explanation =
        LatencyExplanation::find(run).filter(|_| slow_node.is_none() && shift.is_none());
    let cause = slow_node.or_else(|| Some(describe_explanation(run, explanation.as_ref()?)));
    let states_only_medians = shift.is_none() && errors.is_none() && delay.is_none();

    if let Some(kind) = dividing_kind(run).filter(|_| errors.is_none())
        && let Some(groups) = describe_group_means(run, kind)
    {
        let cause = describe_cause(run, kind).or(cause);
        let sentences = [speed, groups].into_iter().chain(cause);
        return RunVerdict { states_only_medians, ..RunVerdict::from_sentences(sentences) };
    }
    RunVerdict {
        has_distant_leader: explanation.as_ref().is_some_and(has_nearer_nodes) && run.is_sticky(),
        states_only_medians,
        ..RunVerdict::from_sentences(errors.into_iter().chain([speed]).chain(cause))
    }
}

fn has_nearer_nodes(explanation: &LatencyExplanation) -> bool {
    matches!(explanation, LatencyExplanation::DistantLeader(leader) if !leader.nearer_nodes.is_empty())
}

//! Why one side is faster than another, or its clients fall into groups, if the runs have evidence.

use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::single_run::saturated_leader_rate;
use fwit_analysis::judgement::{Conclusion, Subject};
use fwit_analysis::run::explain::group_changes::GroupChanges;
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;

use super::{BASELINE, CANDIDATE, ONLY_ROW, RankedFindings};
use crate::caveat::CaveatSet;
use crate::comparison::caveats::has_unplanned_fault;
use crate::comparison::finding::ComparisonFinding;
use crate::comparison::input::HeadlineInput;
use crate::run::routing::{NodeHandOvers, differ_in_routing};
use crate::run::slowness_cause::SlownessCause;
use crate::run::stickiness::{GroupFigures, clients_leave_home, dividing_kind, nothing_redirects};

/// It is about the load of the verdict. Differences within the noise have no cause.
pub(super) fn find_cause_of_change<'a>(
    input: HeadlineInput<'a>,
    ranked: &RankedFindings,
) -> Option<ComparisonFinding<'a>> {
    let groups = 0..input.table.grouping.rows.get(ranked.focus.row)?.runs.len();
    let runs =
        Vec::from_iter(groups.filter_map(|group| input.runs_of(ranked.focus.row, group).next()));
    let has_change = ranked.focus.figures.iter().any(|figure| figure.verdict.is_change());
    let is_about_routing = differ_in_routing(&runs)
        && Subject::of(input.runs) != Subject::Outage
        && !runs.iter().any(|run| has_unplanned_fault(run));
    if !has_change || !is_about_routing || !input.is_unfiltered() {
        return None;
    }
    if let Some(difference) = find_other_requests(input, ranked, &runs) {
        return Some(difference);
    }
    // Only a run that goes straight to the leader shows that this saves a hop.
    let has_evidence = |cause: &SlownessCause| {
        let SlownessCause::Forwarding(kind) = cause else { return true };
        runs.iter()
            .map(|run| run.file.plan.routing())
            .any(|routing| routing.target_of(*kind).is_leader())
    };
    let causes = Vec::from_iter(runs.iter().filter_map(|run| {
        let cause = SlownessCause::find(run).filter(has_evidence);
        Some((*run, cause.filter(|cause| !cause.only_names_leader(run))?))
    }));
    let forwarding = causes.iter().find(|(_, cause)| matches!(cause, SlownessCause::Forwarding(_)));
    if let Some((run, cause)) = forwarding {
        return Some(ComparisonFinding::SlowClients(run, *cause));
    }
    // Clients don't see the requests that followers pass on, so the leader's load is unknown then.
    let visible = Vec::from_iter(
        runs.iter().copied().filter(|run| NodeHandOvers::find(run).forwarded.is_empty()),
    );
    let mut pairs = visible.iter().enumerate().flat_map(|(index, first)| {
        visible[index + 1..].iter().map(move |second| Sides::new(*first, *second))
    });
    if let Some(rate_per_s) = pairs.find_map(saturated_leader_rate) {
        return Some(ComparisonFinding::SaturatedLeader { rate_per_s, is_routing_compared: true });
    }
    causes.first().map(|(run, cause)| ComparisonFinding::SlowClients(run, *cause))
}

/// The caveat that leaves it open, or the groups of clients behind it.
pub(super) fn explain_conclusion<'a>(
    input: HeadlineInput<'a>,
    conclusion: Conclusion,
    caveats: &CaveatSet,
) -> Vec<ComparisonFinding<'a>> {
    let caveat = |cause: Option<Cause>| {
        Vec::from_iter(cause.filter(|it| caveats.has(*it)).map(ComparisonFinding::Caveat))
    };
    if let Conclusion::NotComparable(reason, _) = conclusion {
        return caveat(Cause::explaining(reason));
    }
    // The medians of groups of clients explain no change of a tail.
    if conclusion.claims().next().is_some_and(|it| it.estimate.metric.is_tail()) {
        return Vec::new();
    }
    let of_groups = find_client_groups(input);
    match conclusion {
        Conclusion::Masked(..) if of_groups.is_empty() => caveat(Some(Cause::ClientDelay)),
        _ => of_groups,
    }
}

/// For a changed latency of two sides. Groups of clients have their own findings.
pub(super) fn find_request_groups<'a>(
    input: HeadlineInput,
    ranked: &RankedFindings,
) -> Option<ComparisonFinding<'a>> {
    ranked
        .focus
        .figures
        .iter()
        .find(|it| it.verdict.is_change() && it.estimate.metric.is_latency())?;
    input.request_groups().filter(GroupChanges::has_change).map(ComparisonFinding::RequestGroups)
}

/// Then the routing is not all that has changed, and gets no credit.
fn find_other_requests<'a>(
    input: HeadlineInput,
    ranked: &RankedFindings,
    runs: &[&RunView],
) -> Option<ComparisonFinding<'a>> {
    let is_sent = |op: &str| runs.iter().any(|run| run.file.plan.sends(op));
    let mut replaced = runs.iter().flat_map(|run| run.file.plan.replaced_reads());
    if let Some((planned, sent)) =
        replaced.find(|(planned, sent)| is_sent(planned) && is_sent(sent))
    {
        return Some(ComparisonFinding::ReplacedRead(planned.into(), sent.into()));
    }
    let judgement = &input.table.cells[ranked.focus.row].get(ranked.focus.group)?.judgement;
    judgement.work.mix_differs.then_some(ComparisonFinding::OtherMix)
}

/// The groups of clients on one of two sides with their cause, or that stickiness had no effect.
pub(super) fn find_client_groups(input: HeadlineInput<'_>) -> Vec<ComparisonFinding<'_>> {
    let Some(pair) = whole_pair(input) else { return Vec::new() };
    if input.whole_runs.iter().any(|run| run.lacks_leader_to_stick_to()) {
        return vec![ComparisonFinding::LeaderNotAmongNodes];
    }
    if pair.baseline.is_sticky() != pair.candidate.is_sticky()
        && input.whole_runs.iter().all(|run| nothing_redirects(run))
    {
        return vec![ComparisonFinding::NothingRedirected];
    }
    let groups = find_groups_in(input, CANDIDATE).or_else(|| find_groups_in(input, BASELINE));
    groups.map_or(Vec::new(), |groups| {
        [groups].into_iter().chain(find_cause_of_groups(input)).collect()
    })
}

/// The groups of clients on the first of three or more sides that has some.
pub(super) fn find_groups_in_ranking<'a>(
    input: HeadlineInput<'a>,
    ranked: &RankedFindings,
) -> Option<ComparisonFinding<'a>> {
    let [cells] = &input.table.cells[..] else { return None };
    let is_ranking = cells.len() > 2
        && input.is_unfiltered()
        && matches!(ranked.findings.first(), Some(ComparisonFinding::Best(_)));
    (0..cells.len()).filter(|_| is_ranking).find_map(|group| find_groups_in(input, group))
}

fn find_groups_in(input: HeadlineInput<'_>, group: usize) -> Option<ComparisonFinding<'_>> {
    let repeats = Vec::from_iter(input.runs_of(ONLY_ROW, group));
    let have_left = repeats.iter().any(|run| clients_leave_home(run));
    let clients = &input.table.cells[ONLY_ROW][group].clients;
    if let Some(figures) = GroupFigures::from_homes(clients, have_left) {
        return Some(ComparisonFinding::ClientGroups { group, is_of_one_repeat: false, figures });
    }
    let run = repeats.first()?;
    let are_alike = repeats.iter().all(|repeat| dividing_kind(repeat) == dividing_kind(run));
    let figures = GroupFigures::from_run(run).filter(|_| are_alike)?;
    Some(ComparisonFinding::ClientGroups { group, is_of_one_repeat: repeats.len() > 1, figures })
}

/// `None` for different routings, which have [`find_cause_of_change`].
pub(super) fn find_cause_of_groups(input: HeadlineInput<'_>) -> Option<ComparisonFinding<'_>> {
    let pair = whole_pair(input).filter(|it| !differ_in_routing(&[it.baseline, it.candidate]))?;
    if let Some(rate_per_s) = saturated_leader_rate(pair) {
        return Some(ComparisonFinding::SaturatedLeader { rate_per_s, is_routing_compared: false });
    }
    [pair.candidate, pair.baseline]
        .into_iter()
        .find_map(|run| Some(ComparisonFinding::SlowClients(run, SlownessCause::find(run)?)))
}

/// The first run of each side, if two are compared without a filter.
fn whole_pair(input: HeadlineInput<'_>) -> Option<Sides<&RunView>> {
    let [row] = &input.table.grouping.rows[..] else { return None };
    if row.runs.len() != 2 || !input.is_unfiltered() {
        return None;
    }
    Sides::new(BASELINE, CANDIDATE).map(|group| input.runs_of(ONLY_ROW, group).next()).transpose()
}

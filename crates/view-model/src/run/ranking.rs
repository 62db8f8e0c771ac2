//! Finds what a run shows, and puts the most important first.

mod faults;
mod passes;
#[cfg(test)]
mod tests;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::judgement::failures;
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::{
    FailingNode, LatencyExplanation, LatencyShift, Medians, large_client_delay,
};
use fwit_analysis::run::client_groups::Requests;
use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::stages::LatencyRecovery;
use fwit_analysis::run::view::{OperationKind, Percentile, RunProblem, RunView};
use fwit_quantities::units::Micros;
use fwit_run_file::explanation::Attribute;

use super::checks::{CheckProblem, SeriousFailure};
use super::cors::{find_likely_cors_errors, find_preflights};
use super::finding::{KindMedians, RunFinding, Speed};
use super::nodes::find_slowness;
use super::slowness_cause::SlownessCause;
use super::stickiness::{GroupFigures, clients_leave_home};

/// Besides those on CORS.
const MAX_CAUSES: usize = 2;

/// The load generator, and what it has added to a request, µs.
pub(crate) type ClientDelay = Option<(LoadGenerator, f64)>;

#[derive(Default)]
pub(crate) struct RankedRun<'a> {
    /// `None` if no request succeeded.
    pub verdict: Option<RunFinding<'a>>,
    pub causes: Vec<RunFinding<'a>>,
    /// Whether clients stick to a leader that is much further away than another node.
    pub has_distant_leader: bool,
    /// Whether the verdict says nothing that a table of the latencies lacks.
    pub states_only_medians: bool,
}

impl<'a> FromIterator<RunFinding<'a>> for RankedRun<'a> {
    /// The most important comes first.
    fn from_iter<I: IntoIterator<Item = RunFinding<'a>>>(findings: I) -> RankedRun<'a> {
        let mut findings = findings.into_iter();
        let verdict = findings.next();
        RankedRun { verdict, causes: findings.take(MAX_CAUSES).collect(), ..RankedRun::default() }
    }
}

pub(crate) fn rank_run_findings(run: &RunView, delay: ClientDelay) -> RankedRun<'_> {
    let mut ranked =
        find_unusual(run).map_or_else(|| rank_by_speed(run, delay), RankedRun::from_iter);
    ranked.causes.splice(..0, find_likely_cors_errors(run));
    ranked.causes.extend(find_preflights(run));
    ranked
}

/// Whether the verdict's cause is that clients stick to a leader that is much further away than
/// another node.
pub(crate) fn has_distant_leader(run: &RunView) -> bool {
    rank_run_findings(run, large_client_delay(run)).has_distant_leader
}

pub(crate) fn leads_with_slow_requests(run: &RunView) -> bool {
    run.file.explanations.slow.is_some()
        && matches!(
            rank_run_findings(run, large_client_delay(run)).verdict,
            Some(RunFinding::SlowGroup(..))
        )
}

/// Whether the verdict or one of its causes is about the slow requests.
pub(crate) fn names_slow_requests(run: &RunView) -> bool {
    let is_named = || {
        let RankedRun { verdict, causes, .. } = rank_run_findings(run, large_client_delay(run));
        verdict
            .iter()
            .chain(&causes)
            .any(|it| matches!(it, RunFinding::SlowGroup(..) | RunFinding::ExplainedSlowGroup(..)))
    };
    run.file.explanations.slow.is_some() && is_named()
}

/// Without the outages that the verdict on a fault already reports.
pub(crate) fn problems_beside_verdict(run: &RunView) -> impl Iterator<Item = &RunProblem> {
    let has_faults = !faults::find(run).is_empty();
    run.problems.iter().filter(move |it| !(has_faults && matches!(it, RunProblem::Outage(_))))
}

/// A failed check that comes before the verdict, and its evidence. The verdict itself names a
/// rolling fault's check, and that most requests have failed.
pub(crate) fn find_failed_check(run: &RunView) -> Option<(RunFinding<'_>, Vec<RunFinding<'_>>)> {
    if faults::find_rolling(run).is_some() {
        return None;
    }
    let is_news = |check: &&Check| {
        check.status == CheckStatus::Failed
            && !matches!(check.kind, CheckKind::Requests | CheckKind::CapacityLimit)
            && (check.kind != CheckKind::Flow || run.flows.len() > 1 || !run.faults.is_empty())
            && (check.kind == CheckKind::Threshold || run.total.successes() > 0)
    };
    let (failure, evidence) = match SeriousFailure::find(&run.file.checks) {
        Some(failure) => {
            let history = run.file.verification.as_ref().and_then(|it| it.linearizable.as_ref());
            let first = history.and_then(|history| history.contradictions.first());
            (RunFinding::Serious(failure), first.map(RunFinding::Contradiction))
        }
        None => {
            let check = run.file.checks.iter().find(is_news)?;
            let problem = CheckProblem { check: check.clone(), count: 1 };
            (RunFinding::Check(problem), Some(RunFinding::DetailOfCheck(check)))
        }
    };
    let groups = GroupFigures::from_homes(&run.client_groups, clients_leave_home(run))
        .map(RunFinding::ClientGroups);
    Some((failure, evidence.into_iter().chain(groups).collect()))
}

/// `None` for a run whose main result is its latency.
fn find_unusual(run: &RunView) -> Option<Vec<RunFinding<'_>>> {
    let of_faults = faults::find(run);
    if faults::find_rolling(run).is_some() {
        return Some(of_faults);
    }
    if let Some(passes) = passes::find_failures(run).filter(|_| of_faults.is_empty()) {
        let has_other_errors =
            !has_only_flows(run) && failures::are_notable(run.total.error_share());
        let errors = find_failing_nodes(run).or(has_other_errors.then_some(RunFinding::ErrorShare));
        return Some(passes.into_iter().chain(errors).collect());
    }
    if failures::has_mostly_failed(run) {
        // The latency of the few successful requests is not representative.
        return Some([RunFinding::ErrorShare].into_iter().chain(find_failing_nodes(run)).collect());
    }
    if let Some(redirects) = &run.common_page {
        // The latencies are those of the redirects and of that page.
        let medians = Medians::find(run).map(|it| RunFinding::Speed(Speed::Medians(it), None));
        return Some([RunFinding::CommonPage(redirects)].into_iter().chain(medians).collect());
    }
    if let Some(reason) = &run.inconclusive_reason {
        return Some(vec![RunFinding::UselessResponses(reason)]);
    }
    if run.total.successes() == 0 {
        return Some(Vec::new());
    }
    let found = run.file.capacity.as_ref()?;
    Some(vec![RunFinding::Capacity(found), RunFinding::LimitOfCapacity(found)])
}

fn rank_by_speed(run: &RunView, delay: ClientDelay) -> RankedRun<'_> {
    let shift = LatencyShift::find(run);
    let speed = find_speed(run, shift, delay);
    let failing_nodes = find_failing_nodes(run);
    let lost_nodes = run.silent_nodes.has_lost().then_some(RunFinding::LostNodes);
    let of_faults = faults::find(run);
    if !of_faults.is_empty() {
        // A new leader explains why the medians before and after differ.
        let elections = run.file.leadership.iter().flat_map(|leadership| leadership.elections());
        let findings = of_faults.into_iter().chain(elections.last().map(RunFinding::Election));
        return findings.chain(failing_nodes.or(lost_nodes)).chain([speed]).collect();
    }
    let has_notable_errors = failures::are_notable(run.total.error_share());
    let errors = failing_nodes.or(has_notable_errors.then_some(RunFinding::ErrorShare));
    let cause_of_errors = errors.as_ref().and_then(|errors| find_cause_of_errors(run, errors));
    let problems = Vec::from_iter(errors.into_iter().chain(cause_of_errors).chain(lost_nodes));
    if let Some(slowdown) = find_slow_stage(run).filter(|_| delay.is_none()) {
        return problems.into_iter().chain(slowdown).collect();
    }
    let mut followers = run.file.nodes.iter().filter(|node| node.leads != Some(true));
    let slow_node =
        followers.find_map(|node| Some(RunFinding::SlowNode(node, find_slowness(run, node)?)));
    // The final leader does not explain the latency before an event.
    let explanation =
        LatencyExplanation::find(run).filter(|_| slow_node.is_none() && shift.is_none());
    let has_distant_leader = explanation.as_ref().is_some_and(has_nearer_nodes)
        && run.is_sticky()
        && !run.file.plan.routing().routes_reads();
    let cause = slow_node
        .or_else(|| passes::find_slowest_step(run))
        .or(explanation.map(RunFinding::Latency));
    let states_only_medians =
        shift.is_none() && problems.is_empty() && delay.is_none() && !has_only_flows(run);

    if let Some(groups) = GroupFigures::from_run(run).filter(|_| problems.is_empty()) {
        let cause = SlownessCause::find(run).map(RunFinding::SlowClients).or(cause);
        let findings = [speed, RunFinding::ClientGroups(groups)].into_iter().chain(cause);
        return RankedRun { states_only_medians, ..findings.collect() };
    }
    if let Some((group, explanation)) = &run.file.explanations.slow
        && shift.is_none()
        && !run.client_groups.has_groups()
    {
        // The slow group has the median too, and a caveat has the load generator's delay.
        let speed = (!matches!(speed, RunFinding::Speed(Speed::Medians(_), _))).then_some(speed);
        let slow = match problems.is_empty() && speed.is_none() {
            true => vec![
                RunFinding::SlowGroup(group, &explanation.op),
                RunFinding::SlowRequests(explanation),
            ],
            false => vec![RunFinding::ExplainedSlowGroup(group, explanation)],
        };
        return problems.into_iter().chain(speed).chain(slow).collect();
    }
    let findings = problems.into_iter().chain([speed]).chain(cause);
    RankedRun { has_distant_leader, states_only_medians, ..findings.collect() }
}

/// `None` if `errors` are at a node, and it adds nothing to that.
fn find_cause_of_errors<'a>(run: &'a RunView, errors: &RunFinding) -> Option<RunFinding<'a>> {
    let explanation = run.file.explanations.failed.as_ref()?;
    let names_node = explanation.condition.iter().any(|term| term.attribute == Attribute::Node);
    (matches!(errors, RunFinding::ErrorShare) || !names_node && !explanation.condition.is_empty())
        .then_some(RunFinding::FailedRequests(explanation))
}

fn has_nearer_nodes(explanation: &LatencyExplanation) -> bool {
    matches!(explanation, LatencyExplanation::DistantLeader(leader) if !leader.nearer_nodes.is_empty())
}

fn find_speed<'a>(
    run: &'a RunView,
    shift: Option<LatencyShift<'a>>,
    delay: ClientDelay,
) -> RunFinding<'a> {
    if let Some(speed) = shift.map(Speed::Shift).or_else(|| find_medians_of_groups(run)) {
        return RunFinding::Speed(speed, delay);
    }
    if let Some(speed) = passes::find_speed(run) {
        let per_pass = |(generator, us)| Some((generator, passes::delay_per_pass_us(run, us)?));
        return RunFinding::Speed(speed, delay.and_then(per_pass));
    }
    RunFinding::Speed(Medians::find(run).map_or(Speed::Successes, Speed::Medians), delay)
}

fn find_medians_of_groups(run: &RunView) -> Option<Speed<'_>> {
    let clients = &run.client_groups;
    if !clients.has_groups() && clients.peaks_us(Requests::READS).is_none() {
        return None;
    }
    let medians = [OperationKind::Read, OperationKind::Write].map(|kind| {
        let of_groups = clients.medians_us(Requests::Kind(kind));
        let of_all = || run.summary_of_kind(kind)?.percentile_us_if_enough_samples(Percentile::P50);
        match of_groups.is_empty() {
            true => of_all().map_or(KindMedians::Unknown, |us| KindMedians::OfAll(Micros(us))),
            false => KindMedians::OfGroups(of_groups),
        }
    });
    let is_known = medians.iter().any(|it| !matches!(it, KindMedians::Unknown));
    is_known.then_some(Speed::OfGroups(medians))
}

fn find_slow_stage(run: &RunView) -> Option<Vec<RunFinding<'_>>> {
    let results = run.stages.as_ref()?;
    let is_recovery_known = results.main_series()?.slowdown?.recovery != LatencyRecovery::Unknown;
    let recovery = is_recovery_known.then_some(RunFinding::Recovery(results));
    Some([RunFinding::SlowStage(results)].into_iter().chain(recovery).collect())
}

fn find_failing_nodes(run: &RunView) -> Option<RunFinding<'_>> {
    let unresponsive = run.silent_nodes.has_unresponsive().then_some(RunFinding::UnresponsiveNodes);
    unresponsive.or_else(|| FailingNode::find(run).map(RunFinding::FailingNode))
}

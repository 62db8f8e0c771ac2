//! What a run in progress has shown so far.

use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::{Scope, Subject};
use fwit_analysis::run::api::is_api;
use fwit_analysis::run::client_groups::Requests;
use fwit_analysis::run::view::{
    CapacityResult, ErrorGroup, LiveRunPhase, LiveSnapshot, OperationKind, Outage, PerSecondView,
    Percentile, RunFile, RunView,
};

use super::run::find_caveats;
use super::{Finding, Findings};
use crate::caveat::CaveatSet;
use crate::filter_names::OPERATION_KINDS;
use crate::run::finding::RunFinding;
use crate::run::routing::ClientRouting;

#[derive(Clone, Copy, Debug)]
pub struct LiveRun<'a> {
    pub live: &'a LiveSnapshot,
    pub name: &'a str,
    pub last_second: Option<&'a PerSecondView>,
    /// The run that it will be compared with.
    pub previous: Option<&'a RunView>,
}

pub(crate) enum LiveFinding<'a> {
    /// With the run's name.
    Starting(&'a str),
    Finishing,
    /// With the rate that it tries, per second.
    Searching(&'a CapacityResult, f64),
    Running {
        is_warmup: bool,
        state: Option<LiveState<'a>>,
    },
    /// Their number, and the most frequent.
    Errors(u64, &'a ErrorGroup),
    Routing(ClientRouting),
    PreviousRun(LiveFigures<'a>),
}

pub(crate) enum LiveState<'a> {
    Outage(&'a Outage),
    MostRequestsFail,
    SoFar(LiveFigures<'a>),
}

/// Times are medians, µs. A list has one for each group of clients.
pub(crate) enum LiveFigures<'a> {
    /// Of two groups, each with its place.
    ReadsOfGroups([(f64, &'a str); 2]),
    Outage(&'a Outage),
    /// Their share.
    FailedPasses(f64),
    Passes(f64),
    ByKind {
        reads: Vec<f64>,
        writes: Vec<f64>,
    },
    Requests(Vec<f64>),
}

pub(super) fn rank(input: LiveRun<'_>) -> Findings<'_> {
    let run = &input.live.view;
    let mut leading = vec![Finding::OfLiveRun(find_progress(input))];
    leading.extend(run.problems.iter().map(|it| Finding::OfRun(run, RunFinding::Problem(it))));
    if run.problems.is_empty() {
        leading.extend(find_context(input).map(Finding::OfLiveRun));
    }
    let mut caveats = match input.live.phase {
        LiveRunPhase::Measuring | LiveRunPhase::Draining => find_caveats(run),
        LiveRunPhase::Starting | LiveRunPhase::Warmup => CaveatSet::default(),
    };
    // Checks are decided when the run ends.
    caveats.take(Cause::UndecidedChecks);
    Findings { leading, caveats, ..Findings::default() }
}

fn find_progress(input: LiveRun<'_>) -> LiveFinding<'_> {
    let live = input.live;
    match (live.phase, &live.view.file.capacity) {
        (LiveRunPhase::Starting, _) => LiveFinding::Starting(input.name),
        (LiveRunPhase::Draining, _) => LiveFinding::Finishing,
        (_, Some(search)) => LiveFinding::Searching(search, live.target_load),
        (phase, None) => LiveFinding::Running {
            is_warmup: phase == LiveRunPhase::Warmup,
            state: find_state(input),
        },
    }
}

fn find_state(input: LiveRun<'_>) -> Option<LiveState<'_>> {
    let run = &input.live.view;
    let mut outages = run.outages.iter();
    if let Some(outage) = outages.find(|it| it.is_ongoing && it.duration().as_secs() >= 1.0) {
        return Some(LiveState::Outage(outage));
    }
    let now = input.last_second?;
    if now.errors > now.successes {
        return Some(LiveState::MostRequestsFail);
    }
    find_reads_of_groups(run).or_else(|| find_figures(run, input)).map(LiveState::SoFar)
}

fn find_context(input: LiveRun<'_>) -> Option<LiveFinding<'_>> {
    let run = &input.live.view;
    let count = run.total.errors();
    let error = ErrorGroup::most_frequent(&run.file.errors).filter(|_| count > 0);
    error
        .map(|error| LiveFinding::Errors(count, error))
        .or_else(|| ClientRouting::find(run).map(LiveFinding::Routing))
        .or_else(|| find_figures(input.previous?, input).map(LiveFinding::PreviousRun))
}

/// `None` unless there are two groups.
fn find_reads_of_groups(run: &RunView) -> Option<LiveFigures<'_>> {
    let clients = &run.client_groups;
    let [fast, slow] = clients.groups_of(Requests::READS) else { return None };
    let [fast, slow] = [fast, slow].map(|group| {
        Some((clients.sample_of(group, Requests::READS).quantile_us(0.5)?, group.place.as_str()))
    });
    (Subject::of_live_run(run) == Subject::ClientGroups)
        .then_some(LiveFigures::ReadsOfGroups([fast?, slow?]))
}

/// Those of `run` on the subject of the run in progress.
fn find_figures<'a>(run: &'a RunView, input: LiveRun) -> Option<LiveFigures<'a>> {
    match Subject::of_live_run(&input.live.view) {
        Subject::Outage => longest_outage(run).map(LiveFigures::Outage),
        Subject::Passes(flow) => {
            let passes = run.row(Some(&flow))?;
            if passes.errors() > 0 {
                return Some(LiveFigures::FailedPasses(passes.error_share()));
            }
            let median_us = passes.cluster.percentile_us_if_enough_samples(Percentile::P50)?;
            Some(LiveFigures::Passes(median_us as f64))
        }
        Subject::ClientGroups | Subject::Operations => {
            if let [reads, writes] = input.shown_kinds()[..]
                && let Some((reads, writes)) = medians_us(run, reads).zip(medians_us(run, writes))
            {
                return Some(LiveFigures::ByKind { reads, writes });
            }
            medians_us(run, None).map(LiveFigures::Requests)
        }
    }
}

pub(crate) fn longest_outage(run: &RunView) -> Option<&Outage> {
    run.outages.iter().max_by_key(|outage| outage.duration())
}

/// One for each group of clients, or that of all. `None` with too few samples.
pub(crate) fn medians_us(run: &RunView, kind: Option<OperationKind>) -> Option<Vec<f64>> {
    let of_groups = run.client_groups.medians_us(kind.map_or(Scope::All, Scope::Kind).requests());
    if of_groups.len() > 1 {
        return Some(of_groups);
    }
    let summary = kind.map_or(Some(&run.total.cluster), |kind| run.summary_of_kind(kind))?;
    summary.percentile_us_if_enough_samples(Percentile::P50).map(|us| vec![us as f64])
}

impl LiveRun<'_> {
    /// Reads and writes, or `None` for all requests.
    pub(crate) fn shown_kinds(self) -> Vec<Option<OperationKind>> {
        // Before the first snapshot, only the previous run shows what will be sent.
        let is_unknown = self.live.view.file.operations.is_empty();
        let run = self.previous.filter(|_| is_unknown).unwrap_or(&self.live.view);
        if is_api(run) || !sends_reads_and_writes(&run.file) {
            return vec![None];
        }
        OPERATION_KINDS.map(|(kind, _)| Some(kind)).into()
    }
}

/// Whether the plan sends both reads and writes. Early in a run, its figures may lack either.
fn sends_reads_and_writes(file: &RunFile) -> bool {
    OPERATION_KINDS.iter().all(|(kind, _)| {
        file.operations.iter().any(|op| op.kind == *kind && file.plan.sends(&op.name))
    })
}

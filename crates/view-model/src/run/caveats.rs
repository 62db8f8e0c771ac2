//! Finds the caveats that qualify the figures of one run.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::file_caveat::FileCaveat;
use fwit_analysis::run::view::{Outage, RunProblem, RunView};
use fwit_run_file::added_requests::RequestPurpose;
use fwit_run_file::workload::CleanupResult;

use super::facts::count_late_responses;
use super::messages::TimingProblem;
use super::stickiness::StickinessProblem;
use super::subscribers::event_delivery_summary;

#[derive(Debug)]
pub(crate) enum RunCaveat<'a> {
    OfFile(FileCaveat),
    /// Those that the headline has no room for.
    OtherProblems(Vec<&'a RunProblem>),
    /// Whether those that never responded are meant, and those that were lost.
    SilentNodes {
        unresponsive: bool,
        lost: bool,
    },
    Outage(Outage),
    Timing(TimingProblem),
    /// From reading its file.
    ReadingWarnings(Vec<&'a String>),
    /// With the names of those that a capacity search skips.
    Unchecked {
        checks: Vec<&'a Check>,
        skipped: &'a [String],
    },
    Inconclusive(Vec<&'a Check>),
    /// So many, where the protocol allows that.
    StaleReads(u64),
    UndeliveredEvents,
    Stickiness(StickinessProblem),
    /// So many arrived after the measured time.
    LateResponses(u64),
    RemainingData(&'a CleanupResult),
    AddedRequests,
    FromLink,
}

impl RunCaveat<'_> {
    pub fn cause(&self) -> Cause {
        match self {
            Self::OfFile(caveat) => caveat.cause(),
            Self::OtherProblems(_) => Cause::OtherProblems,
            Self::SilentNodes { .. } => Cause::SilentNodes,
            Self::Outage(_) => Cause::Outages,
            Self::Timing(_) => Cause::Timing,
            Self::ReadingWarnings(_) => Cause::IncompleteFiles,
            Self::Unchecked { .. } => Cause::UndecidedChecks,
            Self::Inconclusive(_) => Cause::InconclusiveChecks,
            Self::StaleReads(_) => Cause::StaleReads,
            Self::UndeliveredEvents => Cause::Events,
            Self::Stickiness(_) => Cause::Stickiness,
            Self::LateResponses(_) => Cause::LateResponses,
            Self::RemainingData(_) => Cause::RemainingData,
            Self::AddedRequests => Cause::AddedRequests,
            Self::FromLink => Cause::Link,
        }
    }
}

/// For the run's own result.
pub(crate) fn find_own(run: &RunView) -> Vec<RunCaveat<'_>> {
    let file = &run.file;
    let of_import = file.source.iter().flat_map(|source| &source.warnings);
    let warnings = Vec::from_iter(of_import.chain(&run.warnings));
    let skipped = file.capacity.as_ref().map_or(&[][..], |search| &search.skipped_checks);
    // A cleanup that has worked is no caveat.
    let has_added = file.traffic.added.iter().any(|it| it.purpose != RequestPurpose::Cleanup);
    let found = [
        TimingProblem::find(run).map(RunCaveat::Timing),
        (!warnings.is_empty()).then_some(RunCaveat::ReadingWarnings(warnings)),
        find_unchecked(file.checks.iter(), skipped),
        find_allowed_stale_reads(run),
        has_undelivered_events(run).then_some(RunCaveat::UndeliveredEvents),
        file.cleanup.as_ref().filter(|it| it.has_remains()).map(RunCaveat::RemainingData),
        has_added.then_some(RunCaveat::AddedRequests),
        (!file.left_out.is_empty()).then_some(RunCaveat::FromLink),
    ];
    let of_file = FileCaveat::from_warnings(file).into_iter().map(RunCaveat::OfFile);
    of_file.chain(found.into_iter().flatten()).chain(find_remarks(run)).collect()
}

/// The warnings that a comparison repeats, because it does not show the run's own result.
pub(crate) fn find_warnings(run: &RunView) -> Vec<RunCaveat<'_>> {
    // The outage of a fault is a result, and no caveat.
    let outages = run.outages.iter().filter(|_| run.event_impacts.is_empty());
    // A comparison has its own caveats for what the default checks find.
    let planned = || run.file.checks.iter().filter(|check| !check.kind.applies_to_every_run());
    let inconclusive =
        Vec::from_iter(planned().filter(|it| it.status == CheckStatus::Inconclusive));
    let found = [
        TimingProblem::find(run).filter(|_| !run.is_simulated()).map(RunCaveat::Timing),
        outages.max_by_key(|it| it.duration()).copied().map(RunCaveat::Outage),
        find_unchecked(planned(), &[]),
        (!inconclusive.is_empty()).then_some(RunCaveat::Inconclusive(inconclusive)),
    ];
    let of_file = FileCaveat::from_compared_run(&run.file, &run.silent_nodes);
    of_file.into_iter().map(RunCaveat::OfFile).chain(found.into_iter().flatten()).collect()
}

/// For its own result and for comparisons.
pub(crate) fn find_remarks<'a>(run: &RunView) -> impl Iterator<Item = RunCaveat<'a>> + use<'a> {
    let stickiness = StickinessProblem::find(run).map(RunCaveat::Stickiness);
    stickiness.into_iter().chain(count_late_responses(run).map(RunCaveat::LateResponses))
}

fn find_unchecked<'a>(
    checks: impl Iterator<Item = &'a Check>,
    skipped: &'a [String],
) -> Option<RunCaveat<'a>> {
    let checks = Vec::from_iter(checks.filter(|check| check.status == CheckStatus::NotChecked));
    (!checks.is_empty() || !skipped.is_empty()).then_some(RunCaveat::Unchecked { checks, skipped })
}

fn find_allowed_stale_reads(run: &RunView) -> Option<RunCaveat<'_>> {
    let results = run.file.verification.as_ref()?;
    let allowed = results.stale_read_count().saturating_sub(results.forbidden_stale_read_count());
    (allowed > 0).then_some(RunCaveat::StaleReads(allowed))
}

fn has_undelivered_events(run: &RunView) -> bool {
    // With `verify`, the list of checks has the events.
    run.file.checks.iter().all(|check| check.kind != CheckKind::EventsDelivered)
        && event_delivery_summary(run).is_some_and(|delivery| delivery.has_problem)
}

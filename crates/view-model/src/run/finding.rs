//! What a run has shown. A finding is data: [`super::ranking`] finds and orders them, and
//! [`crate::wording`] turns one into a sentence.

use fwit_analysis::checks::{Check, CheckStatus};
use fwit_analysis::judgement::JudgedMetric;
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::{
    FailingNode, LatencyExplanation, LatencyShift, Medians,
};
use fwit_analysis::run::stages::StageResults;
use fwit_analysis::run::view::{
    CapacityResult, ErrorGroup, EventImpact, LeaderElection, Measure, NodeRecord, RunProblem,
    ThroughputRecovery, WriteGap,
};
use fwit_quantities::units::Micros;
use fwit_run_file::explanation::Explanation;
use fwit_run_file::faults::{FaultResult, RollingStep};
use fwit_run_file::flows::FlowStepResult;
use fwit_run_file::verification::NonLinearizableHistory;
use fwit_stats::slow_group::SlowGroup;

use super::checks::{CheckProblem, SeriousFailure};
use super::nodes::Slowness;
use super::slowness_cause::SlownessCause;
use super::stickiness::GroupFigures;

/// `flow` is an index into the run's flows.
pub(crate) enum RunFinding<'a> {
    // Checks.
    Serious(SeriousFailure<'a>),
    /// The first one that shows a history not to be linearizable.
    Contradiction(&'a NonLinearizableHistory),
    Check(CheckProblem),
    DetailOfCheck(&'a Check),

    // Faults.
    /// `deciding` is the check with that status, unless it is the fault's `own`.
    RollingFault {
        fault: &'a FaultResult,
        status: CheckStatus,
        own: &'a Check,
        deciding: Option<&'a Check>,
    },
    RollingEffects {
        longest_outage: Micros,
        errors: u64,
    },
    /// `from_s` is set if the effect began well before the fault was seen.
    Fault {
        fault: &'a EventImpact,
        effect: FaultEffect,
        from_s: Option<f64>,
    },
    FurtherEffect(FaultEffect),
    WorstOfFaults(usize),
    /// The fault began while this node still had one.
    OverlappingFaults(&'a FaultResult, &'a str),
    FurtherNodesDown(&'a RollingStep),
    Election(LeaderElection),
    /// Of a latency, from before a fault to after it.
    LastingChange(JudgedMetric),

    // Failures.
    Problem(&'a RunProblem),
    NothingSent,
    NothingSucceeded,
    FailedPasses {
        flow: usize,
        step: &'a FlowStepResult,
    },
    /// All failures of the step had this HTTP status.
    StatusOfStep {
        step: &'a FlowStepResult,
        status: u16,
        is_only_failure: bool,
    },
    ErrorOfStep(&'a ErrorGroup),
    ErrorShare,
    UnresponsiveNodes,
    LostNodes,
    FailingNode(FailingNode),
    LikelyCorsErrors(&'a ErrorGroup),
    CommonPage(&'a str),
    UselessResponses(&'a str),

    // Speed.
    Capacity(&'a CapacityResult),
    LimitOfCapacity(&'a CapacityResult),
    SlowStage(&'a StageResults),
    Recovery(&'a StageResults),
    /// With the most that the load generator has added to it, µs, if that is much.
    Speed(Speed<'a>, Option<(LoadGenerator, f64)>),

    /// With its operation.
    SlowGroup(&'a SlowGroup, &'a str),
    /// Of another time than the latency at the cluster.
    MedianOf(Measure),

    // What explains it.
    SlowRequests(&'a Explanation),
    /// Both, below another headline, where the page has room for one finding.
    ExplainedSlowGroup(&'a SlowGroup, &'a Explanation),
    FailedRequests(&'a Explanation),
    ClientGroups(GroupFigures),
    SlowClients(SlownessCause),
    SlowNode(&'a NodeRecord, Slowness),
    SlowestStep(&'a FlowStepResult, Micros),
    Latency(LatencyExplanation<'a>),
    /// Their share of the requests.
    Preflights(f64),
}

impl RunFinding<'_> {
    pub fn is_failed_check(&self) -> bool {
        match self {
            RunFinding::Serious(failure) => matches!(failure, SeriousFailure::IncorrectData(_)),
            RunFinding::Check(problem) => problem.has_failed(),
            _ => false,
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum FaultEffect {
    NoWrites { gap: WriteGap, lasts_to_end: bool },
    Throughput(ThroughputRecovery),
}

pub(crate) enum Speed<'a> {
    Shift(LatencyShift<'a>),
    /// Of the reads and of the writes. At least one is known.
    OfGroups([KindMedians; 2]),
    NoPassEnded,
    Passes {
        flow: usize,
        count: u64,
        median: Option<Micros>,
    },
    Medians(Medians),
    /// The medians are unknown.
    Successes,
}

pub(crate) enum KindMedians {
    Unknown,
    OfAll(Micros),
    /// Ascending, µs.
    OfGroups(Vec<f64>),
}

//! What a comparison has found. A finding is data: [`super::ranking`] finds and orders them, and
//! [`crate::wording`] turns one into a sentence.

use fwit_analysis::experiment::OverallVerdict;
use fwit_analysis::grouping::ListReason;
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::open_figures::OpenFigures;
use fwit_analysis::judgement::series::JudgedStep;
use fwit_analysis::judgement::standings::Advantage;
use fwit_analysis::judgement::trade_off::{Clause, TradeOff};
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Metric, Scope};
use fwit_analysis::run::explain::group_changes::GroupChanges;
use fwit_analysis::run::view::{Outage, RunView};
use fwit_quantities::sides::Sides;

use super::changes::{ChangedSide, SideEffect};
use crate::library::trend::PlanChange;
use crate::run::checks::CheckProblem;
use crate::run::slowness_cause::SlownessCause;
use crate::run::stickiness::GroupFigures;

/// `group` and `row` are indexes into the grouping, and `run` into the compared runs. Changes are
/// against the baseline, which is the first group.
#[derive(Clone, Debug)]
pub enum ComparisonFinding<'a> {
    // Problems, which come before any verdict.
    /// With the error that has ended an experiment.
    EndedEarly(&'a str),
    EmptyRun {
        run: usize,
    },
    Check(CheckProblem),
    Outage {
        run: usize,
        outage: Outage,
        /// Whether no other run had one.
        is_only: bool,
    },
    /// In so many runs of a series.
    FailedChecks {
        failed: usize,
        runs: usize,
        in_latest: bool,
    },
    RequestsFailed {
        row: usize,
        share: f64,
    },

    // Verdicts. Each comparison has one.
    /// `row` is that of the change in a sweep.
    Change {
        group: usize,
        row: Option<usize>,
        conclusion: Conclusion<'a>,
    },
    NoDifference(Conclusion<'a>),
    NeverAtSameLoad {
        group: usize,
    },
    ChangeInSweep {
        group: usize,
        change: ChangeInRows<'a>,
        contrary: Option<Contrary<'a>>,
    },
    Best(Winners),
    NoneBest([Advantage; 2]),
    GroupsOfClients {
        group: usize,
        trade_off: TradeOff<'a>,
    },
    OutageChange {
        outage: &'a JudgedMetric,
        other: Option<&'a JudgedMetric>,
    },
    FailedPasses(JudgedMetric),
    PassTime(PassTime<'a>),
    /// `run` names the first run at the new level, which `lasts` if the latest run still has it.
    Step {
        step: JudgedStep,
        run: String,
        lasts: bool,
    },
    /// With its value of the metric that had stepped.
    LatestRunIsBack(Metric, f64),
    NoStep {
        examined: usize,
        runs: usize,
    },
    /// The baseline has failed, so nothing is compared with it.
    HighestRate {
        group: usize,
        rate: Level<'a>,
    },
    Peak {
        rate: Level<'a>,
        latency: Option<Level<'a>>,
        may_rise: bool,
    },
    Range([Level<'a>; 2]),
    NoValues,
    Listed(Option<ListReason>),
    TooFewPairs {
        finished: u32,
        needed: u32,
    },
    /// A benchmark fails with the candidate alone, with the detail of that check.
    CandidateFails(&'a str),
    UselessNumbers,
    /// Of one experiment for each of the compared values.
    VerdictsByValue(&'a [OverallVerdict]),

    // What the second line adds.
    /// The routing has replaced the first read by the second.
    ReplacedRead(String, String),
    OtherMix,
    RequestGroups(GroupChanges),
    SaturatedLeader {
        rate_per_s: f64,
        is_routing_compared: bool,
    },
    SlowClients(&'a RunView, SlownessCause),
    PlanChange(PlanChange),
    LeaderNotAmongNodes,
    NothingRedirected,
    ClientGroups {
        group: usize,
        is_of_one_repeat: bool,
        figures: GroupFigures,
    },
    FurtherClauses(Vec<Clause<'a>>),
    NobodyIsFaster(Scope),
    AlsoInSweep(ChangeInRows<'a>),
    ChangesInRow {
        row: usize,
        group: usize,
        changes: Vec<JudgedMetric>,
    },
    WinnerVaries,
    Tie,
    Next(Advantage),
    Worst {
        group: usize,
        cost: &'a JudgedMetric,
    },
    Advantage {
        advantage: Advantage,
        stale: Option<StaleShare>,
    },
    WorseGroups {
        worse: usize,
        compared: usize,
    },
    FailingStep {
        op: &'a str,
        is_only: bool,
    },
    FurtherChanges(Vec<&'a JudgedMetric>),
    NoOtherStep,
    FailingOperations(Vec<&'a str>),
    OpenFigures(OpenFigures<'a>),
    ChangesOfSetup(Sides<ChangedSide<'a>>),
    OtherLoad(SideEffect<'a>),
    AtHighestLoad(Level<'a>),
    BaselineFailed,
    FailedRuns(usize),
    SuggestedPattern(&'a str),
    /// The caveat with this cause moves here.
    Caveat(Cause),
}

impl ComparisonFinding<'_> {
    /// Whether it is a cost, may be one, or says which requests have changed.
    pub fn precedes_changes_of_setup(&self) -> bool {
        matches!(
            self,
            ComparisonFinding::Check(_)
                | ComparisonFinding::RequestGroups(_)
                | ComparisonFinding::FurtherChanges(_)
                | ComparisonFinding::OpenFigures(
                    OpenFigures::Unproven(_) | OpenFigures::ThinTails(_)
                )
        )
    }

    /// The judged figures that it names, so that tiles can show them.
    pub fn figures(&self) -> Vec<JudgedMetric> {
        let named = match self {
            ComparisonFinding::Change { conclusion, .. }
            | ComparisonFinding::NoDifference(conclusion) => conclusion.findings().collect(),
            ComparisonFinding::ChangeInSweep { change, .. } => vec![change.judged],
            ComparisonFinding::Best(Winners { gains, behind, .. }) => {
                gains.iter().chain(behind.iter().map(|(_, cost)| cost)).collect()
            }
            ComparisonFinding::GroupsOfClients { trade_off, .. } => trade_off.figures().collect(),
            ComparisonFinding::OutageChange { outage, other } => {
                outage.verdict.is_change().then_some(*outage).into_iter().chain(*other).collect()
            }
            ComparisonFinding::FailedPasses(passes) => vec![passes],
            ComparisonFinding::PassTime(time) => {
                time.step.into_iter().chain([time.pass]).chain(time.cost).collect()
            }
            _ => Vec::new(),
        };
        named.into_iter().cloned().collect()
    }

    /// The changes that it states as facts. It is unconfirmed if one of them is.
    pub fn claims(&self) -> Vec<JudgedMetric> {
        match self {
            ComparisonFinding::Change { conclusion, .. }
            | ComparisonFinding::NoDifference(conclusion) => conclusion.claims().cloned().collect(),
            ComparisonFinding::Best(_) => {
                self.figures().into_iter().filter(|it| it.verdict.is_change()).collect()
            }
            ComparisonFinding::NoneBest(advantages) => {
                advantages.iter().map(|it| (*it.cost).clone()).collect()
            }
            ComparisonFinding::AlsoInSweep(change) => vec![change.judged.clone()],
            _ => self.figures(),
        }
    }

    pub fn is_failed_check(&self) -> bool {
        match self {
            ComparisonFinding::Check(problem) => problem.has_failed(),
            ComparisonFinding::FailedChecks { in_latest, .. } => *in_latest,
            _ => false,
        }
    }
}

/// Groups that are behind no other.
#[derive(Clone, Debug)]
pub struct Winners {
    /// Empty for the rows of a sweep in which nobody leads.
    pub groups: Vec<usize>,
    /// For a sweep, ascending.
    pub rows: Option<Vec<usize>>,
    /// Whether each group is behind another in something.
    pub is_trade_off: bool,
    /// Of the first of them, with a cost that may be real.
    pub gains: Vec<JudgedMetric>,
    /// If the baseline is best, another group with its largest cost.
    pub behind: Option<(usize, JudgedMetric)>,
    pub stale: Option<StaleShare>,
}

#[derive(Clone, Copy, Debug)]
pub struct StaleShare {
    pub group: usize,
    /// Of its reads, above 0.
    pub share: f64,
}

#[derive(Clone, Debug)]
pub struct ChangeInRows<'a> {
    pub judged: &'a JudgedMetric,
    pub extent: Extent,
}

/// The rows of a sweep that have a change.
#[derive(Clone, Debug)]
pub enum Extent {
    /// The row of the figure, if the table has it.
    OneRow(Option<usize>),
    AllRows,
    /// This row and those with a higher load.
    FromRow(usize),
    /// Exactly the rows with the facet of this one.
    FacetOfRow(usize),
    /// Some of the rows in which both groups have runs, without a pattern.
    Scattered(Vec<usize>),
}

/// A second change that points the other way.
#[derive(Clone, Debug)]
pub struct Contrary<'a> {
    pub judged: &'a JudgedMetric,
    pub is_in_other_rows: bool,
}

#[derive(Clone, Debug)]
pub struct PassTime<'a> {
    pub pass: &'a JudgedMetric,
    /// The step whose time has changed most.
    pub step: Option<&'a JudgedMetric>,
    pub is_only_changed_step: bool,
    pub has_other_flows: bool,
    /// A tail that is worse although the pass is faster.
    pub cost: Option<&'a JudgedMetric>,
}

/// The value of a metric in a row.
#[derive(Clone, Debug)]
pub struct Level<'a> {
    pub metric: &'a Metric,
    pub row: usize,
    /// Several for the medians of groups of clients.
    pub values: Vec<f64>,
    pub is_lower_bound: bool,
}

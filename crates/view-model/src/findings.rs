//! What any result shows, as data, with the most important first. [`crate::wording`] words it.

mod comparison;
pub(crate) mod live;
pub(crate) mod run;

use fwit_analysis::experiment::OverallVerdict;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::series::JudgedStep;
use fwit_analysis::run::view::RunView;

use self::live::LiveFinding;
pub use self::live::LiveRun;
pub use self::run::{FilteredRun, HeadlinePlace};
use crate::caveat::{Caveat, CaveatSet};
use crate::comparison::caveats::find_caveats_of_list;
use crate::comparison::finding::ComparisonFinding;
use crate::comparison::focus::Focus;
use crate::comparison::input::{HeadlineInput, ShownFigures};
use crate::comparison::ranking::rank_listed;
use crate::library::trend::{PlanChange, RunTrend};
use crate::run::finding::RunFinding;

/// Whatever has a headline, besides a [`FilteredRun`].
#[derive(Clone, Copy, Debug)]
pub enum Results<'a> {
    Live(LiveRun<'a>),
    Comparison(HeadlineInput<'a>, ShownFigures),
    /// The runs of the input are the variants' periods together.
    Experiment(HeadlineInput<'a>, &'a ExperimentView),
    /// Runs that form no groups.
    List {
        grouping: &'a Grouping,
        runs: &'a [&'a RunView],
        names: &'a [String],
    },
    Trend(&'a RunTrend),
    /// `run` names the first run at the new level, which `lasts` if the latest run still has it.
    Step {
        step: &'a JudgedStep,
        run: &'a str,
        lasts: bool,
        plan_change: Option<&'a PlanChange>,
    },
    /// One experiment at each of these values.
    ByValue {
        values: &'a [String],
        verdicts: &'a [OverallVerdict],
    },
}

pub(crate) enum Finding<'a> {
    OfRun(&'a RunView, RunFinding<'a>),
    OfLiveRun(LiveFinding<'a>),
    OfComparison(ComparisonFinding<'a>),
    Caveat(Caveat<'a>),
}

impl Finding<'_> {
    pub fn is_failed_check(&self) -> bool {
        match self {
            Finding::OfRun(_, finding) => finding.is_failed_check(),
            Finding::OfComparison(finding) => finding.is_failed_check(),
            Finding::OfLiveRun(_) | Finding::Caveat(_) => false,
        }
    }
}

#[derive(Default)]
pub(crate) struct Findings<'a> {
    /// The headline, and then its second line.
    pub leading: Vec<Finding<'a>>,
    /// Without those among `leading`.
    pub caveats: CaveatSet<'a>,
    /// The index in `leading` of the finding that is about the reader's selection.
    pub of_selection: Option<usize>,
    pub focus: Focus,
}

pub(crate) fn rank_findings(results: Results<'_>) -> Findings<'_> {
    match results {
        Results::Live(run) => live::rank(run),
        Results::Comparison(input, shown) => comparison::rank_runs(input, shown),
        Results::Experiment(input, view) => comparison::rank_variants(input, view),
        Results::List { grouping, runs, .. } => {
            comparison::combine(rank_listed(grouping, runs), find_caveats_of_list(grouping, runs))
        }
        Results::Trend(trend) => comparison::rank_series(trend),
        Results::Step { step, run, lasts, plan_change } => {
            let mut findings =
                vec![ComparisonFinding::Step { step: step.clone(), run: run.into(), lasts }];
            findings.extend(plan_change.cloned().map(ComparisonFinding::PlanChange));
            comparison::combine(findings, CaveatSet::default())
        }
        Results::ByValue { verdicts, .. } => {
            let findings = vec![ComparisonFinding::VerdictsByValue(verdicts)];
            comparison::combine(findings, CaveatSet::default())
        }
    }
}

//! Turns any finding into its sentence. Nothing is decided here.

mod caveats;
mod comparison;
mod conclusion;
mod experiment_caveats;
pub(crate) mod explanation;
pub(crate) mod live;
mod run;
mod run_caveats;

use fwit_analysis::grouping::GroupRow;
use fwit_analysis::run::view::RunView;

use crate::caveat::{Caveat, CaveatSet};
use crate::caveat_lines::Caveats;
use crate::findings::{Finding, Results};

const MISSING_LEADER_NOTE: &str =
    "The leader is not among these nodes, so clients used only followers. Add its address.";

/// What the indexes in findings stand for.
#[derive(Clone, Copy, Default)]
pub(crate) struct Names<'a> {
    pub groups: &'a [String],
    pub rows: &'a [GroupRow],
    pub runs: &'a [String],
    pub whole_runs: &'a [&'a RunView],
    /// Whether a caveat beside the sentences takes the place of “(unconfirmed)”.
    pub omits_mark: bool,
}

impl<'a> Names<'a> {
    pub fn new(results: Results<'a>) -> Names<'a> {
        let (grouping, runs, whole_runs) = match results {
            Results::Comparison(input, _) | Results::Experiment(input, _) => {
                (input.table.grouping, input.names, input.whole_runs)
            }
            Results::List { grouping, runs, names } => (grouping, names, runs),
            Results::ByValue { values, .. } => return Names { runs: values, ..Names::default() },
            _ => return Names::default(),
        };
        Names { groups: &grouping.names, rows: &grouping.rows, runs, whole_runs, omits_mark: false }
    }
}

pub(crate) type Describe<'a> = &'a dyn Fn(&Finding) -> Option<String>;

/// `None` if it adds nothing.
pub(crate) fn describe_finding(finding: &Finding, names: Names) -> Option<String> {
    match finding {
        Finding::OfRun(..) => describe_finding_of_run(finding),
        Finding::OfLiveRun(finding) => Some(live::describe(finding)),
        Finding::OfComparison(finding) => comparison::describe(finding, names),
        Finding::Caveat(caveat) => caveats::describe(caveat, names),
    }
}

/// The part of [`describe_finding`] that one finished run needs. `None` for other findings.
pub(crate) fn describe_finding_of_run(finding: &Finding) -> Option<String> {
    match finding {
        Finding::OfRun(run, finding) => run::describe(run, finding),
        Finding::Caveat(caveat) => caveats::describe_of_run(caveat),
        Finding::OfLiveRun(_) | Finding::OfComparison(_) => None,
    }
}

pub(crate) fn describe_caveats(caveats: CaveatSet, describe: Describe) -> Caveats {
    let line_of = |caveat: Caveat| Some((caveat.cause(), describe(&Finding::Caveat(caveat))?));
    caveats.into_caveats().filter_map(line_of).collect()
}

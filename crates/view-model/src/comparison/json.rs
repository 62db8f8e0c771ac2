//! The JSON of `fwit compare --json` and `window.fwit.compare`. docs/reference/automation.md describes it.

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::compare::{ControlRun, compared_measure};
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::single_runs_json::single_runs_json;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use serde::Serialize;

use super::input::{HeadlineInput, ShownFigures};
use crate::answer::Answer;
use crate::findings::Results;

#[derive(Serialize)]
struct ComparisonJson<'a, R> {
    answer: &'a str,
    #[serde(flatten)]
    single_runs: R,
    notes: Vec<String>,
    groups: &'a Comparison<'a>,
}

/// `intervals` are those of the runs, followed by the `control` if that is another run.
pub fn comparison_json(
    runs: &[&RunView],
    intervals: &ComparisonIntervals,
    control: Option<&ControlRun>,
    grouping: &Grouping,
) -> String {
    let measure = compared_measure(runs, Measure::Cluster);
    let names = &grouping.run_names(runs);
    let table_of =
        |grouping| Comparison::new(grouping, runs, measure, Percentile::P50, Some(intervals));
    let groups = &table_of(grouping);
    // Headlines call single runs by their own names.
    let single_runs = grouping.with_run_names(names.clone());
    let renamed = grouping.is_by_single_run.then(|| table_of(&single_runs));
    let table = renamed.as_ref().unwrap_or(groups);
    let input = HeadlineInput { table, runs, whole_runs: runs, names, measure };
    let Answer { headline, caveats, caveats_in_headline: mut notes, .. } =
        Answer::new(match grouping.list {
            Some(_) => Results::List { grouping, runs, names },
            None => Results::Comparison(input, ShownFigures::UNFILTERED),
        });
    notes.extend(caveats.lines());
    notes.extend(intervals.describe_problems(&[]));
    let answer = &headline.text;
    let single_runs = single_runs_json(runs, intervals, control);
    fwit_plan::json::to_compact_string(&ComparisonJson { answer, single_runs, notes, groups })
}

//! The headline of a series of runs that steps to a new level.

use fwit_analysis::judgement::sentence::Headline;
use fwit_analysis::judgement::series::{
    JudgedStep, RunFigures, find_series, judge_steps, main_step,
};
use fwit_analysis::judgement::{Conclusion, Reason};

use super::ComparisonAnswer;
use crate::comparison::input::HeadlineInput;
use crate::library::trend::RunTrend;

/// The main step with the change of the plan at it, and the latest other step. `name_of` names a
/// run of the trend.
pub fn steps_headline(
    trend: &RunTrend,
    steps: &[JudgedStep],
    name_of: impl Fn(usize) -> String,
) -> Option<Headline> {
    let main = main_step(steps)?;
    let other = steps.iter().rfind(|step| step.run_after != main.run_after);
    let describe = |step: &JudgedStep| {
        describe_step(step, &name_of(step.run_after), steps.last() == Some(step))
    };
    let mut headline = Headline::new(describe(main));
    headline.add_reason(trend.describe_plan_change_at(main));
    headline.add_reason(other.map(describe));
    headline.add_reason(other.and_then(|other| trend.describe_plan_change_at(other)));
    Some(headline)
}

/// `Since “night 10”: p50 40 % slower.` Only the last step's level lasts to the end.
pub fn describe_step(step: &JudgedStep, run_name: &str, is_last: bool) -> String {
    let changes = match step.conclusion() {
        Conclusion::Masked(_, judged) => {
            let reason = judged.verdict.masked_by().map(Reason::describe).unwrap_or_default();
            format!("{} changed, but {reason}", judged.estimate.metric.name)
        }
        Conclusion::NotComparable(reason, judged) if !judged.estimate.metric.counts_failures() => {
            reason.describe()
        }
        conclusion => {
            Vec::from_iter(conclusion.findings().map(|judged| judged.describe(""))).join(", ")
        }
    };
    format!("{} “{run_name}”: {changes}.", if is_last { "Since" } else { "At" })
}

/// For the single runs of one series, if they step to a new level in the order of their times.
pub(super) fn step_answer(input: HeadlineInput) -> Option<ComparisonAnswer> {
    let HeadlineInput { table, runs, names, measure, .. } = input;
    let order = find_series(table.grouping, runs)?;
    let figures = Vec::from_iter(order.iter().map(|run| RunFigures::new(runs[*run], measure)));
    let steps = judge_steps(&Vec::from_iter(&figures), measure);
    let step = main_step(&steps)?;
    let in_order = Vec::from_iter(order.iter().map(|run| runs[*run]));
    let trend = RunTrend::from_compared_runs(&in_order, names);
    Some(ComparisonAnswer {
        headline: steps_headline(&trend, &steps, |run| names[order[run]].clone())?,
        findings: step.conclusion().findings().cloned().collect(),
        is_of_step: true,
        row: 0,
        group: 0,
    })
}

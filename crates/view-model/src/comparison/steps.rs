//! The sentences on the steps of a series.

use fwit_analysis::judgement::sentence::Headline;
use fwit_analysis::judgement::series::{JudgedStep, main_step};
use fwit_analysis::judgement::{Conclusion, Reason};

use crate::library::trend::RunTrend;

/// The main step with the change of the plan at it, and the latest other step. `name_of` names a
/// run of the trend.
pub(crate) fn steps_headline(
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
pub(crate) fn describe_step(step: &JudgedStep, run_name: &str, is_last: bool) -> String {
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

//! The metrics of two variants' errors and other cheap responses.

use fwit_quantities::sides::Sides;
use fwit_run_file::format::RunFile;
use fwit_stats::error::StatsError;

use super::paired::{PairTests, PairedValues};
use super::view::{MetricComparison, MetricUnit};
use crate::judgement::ResponseClass;
use crate::judgement::work::{OutcomeShift, ResponseCounts, RunResponses};
use crate::judgement::{Conclusion, Judgement, Metric, Scope, Statistic, Verdict};
use crate::run::columns::BetterDirection;

/// The metrics of the shift that the headline names, or else of the first. Their verdict is that
/// of the shift, and does not rest on their own tests.
pub(super) fn report_main_shift(
    tests: &PairTests,
    judgement: &Judgement,
    periods: Sides<&[&RunFile]>,
) -> Result<Vec<(MetricComparison, Verdict)>, StatsError> {
    let named = Conclusion::new(&[judgement]).findings().next();
    let index = judgement.responses.iter().position(|judged| Some(judged) == named).unwrap_or(0);
    let Some((shift, judged)) = judgement.work.all_shifts().zip(&judgement.responses).nth(index)
    else {
        return Ok(Vec::new());
    };
    let mut tested = tests.test_family(percentages(shift, periods))?;
    // The headline has the shares of all periods together.
    if let Some(of_shift) = tested.first_mut() {
        of_shift.estimate.values = shift.shares.map(|share| 100.0 * share);
        of_shift.estimate.ratio = judged.estimate.ratio;
    }
    let text = format!("with {}, {}", tests.variants.b, judged.describe(""));
    let report =
        |metric| MetricComparison { text: text.clone(), ..tests.report(metric, judged.verdict) };
    Ok(tested.iter().map(|metric| (report(metric), judged.verdict)).collect())
}

/// The percentage of a shift's responses in each period, followed by that of the useful responses
/// if most of them are lost.
fn percentages(shift: &OutcomeShift, periods: Sides<&[&RunFile]>) -> Vec<PairedValues> {
    let paired = |id: &str, name: String, statistic, share: &dyn Fn(ResponseCounts) -> f64| {
        let percent = |run: &&RunFile| {
            let responses = RunResponses::of_period(run);
            100.0 * share(responses.of(shift.op.as_deref()).copied().unwrap_or_default())
        };
        PairedValues {
            id: id.into(),
            metric: Metric { name, ..Metric::new(statistic, Scope::All) },
            unit: MetricUnit::Plain,
            values: periods.map(|runs| runs.iter().map(percent).collect()),
        }
    };
    let id = match shift.class {
        ResponseClass::Errors => "errors",
        ResponseClass::NotFound => "not_found",
        ResponseClass::Conflicts => "conflicts",
    };
    let op = shift.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
    let name = format!("{op}{} (%)", shift.class.label());
    let mut list = vec![paired(id, name, Statistic::Failures, &|counts| counts.share(shift.class))];
    if shift.has_lost_most {
        // Half a response stands for none, because 0 has no ratio.
        let useful =
            |counts: ResponseCounts| (counts.ok as f64).max(0.5) / counts.issued.max(1) as f64;
        let statistic = Statistic::Other(BetterDirection::Higher);
        list.push(paired("useful_responses", "useful responses (%)".into(), statistic, &useful));
    }
    list
}

//! The checks that a benchmark has measured something that can be compared.

use fwit_quantities::sides::Sides;

use crate::checks::CheckStatus::{NotChecked, Passed};
use crate::checks::{Check, CheckKind, check_with_default_name};
use crate::experiment::format::PeriodCounts;
use crate::experiment::metric_text::VariantNames;
use crate::experiment::paired::{PairTests, PairedValues};
use crate::judgement::failures::judge_failed_periods;

/// The check that the command does not fail with B alone.
pub(super) fn only_b_fails_check(tests: &PairTests, periods: Sides<PeriodCounts>) -> Check {
    let a = periods.baseline.excluded;
    let b = periods.candidate.excluded;
    let all = periods.candidate.total;
    let VariantNames { a: a_name, b: b_name } = tests.variants;
    let detail = format!("{b} of {all} periods of {b_name} failed, and {a} of {a_name}");
    tests.new_check("failed periods").with_result(judge_failed_periods(a, b), detail)
}

/// Checks that the metrics could have revealed a difference between the builds.
pub(super) fn metrics_vary_check(family: &[PairedValues]) -> Check {
    let names: Vec<&str> = family.iter().map(|number| number.metric.name.as_str()).collect();
    let check = check_with_default_name(CheckKind::BenchmarkNumbers);
    let names = names.join(", ");
    let advice = "Choose the number that matters with --number";
    let mut rates = family.iter().filter(|number| number.metric.is_higher_better()).peekable();
    let is_zero = |rate: &PairedValues| rate.values.iter().flatten().all(|value| *value == 0.0);
    let is_constant = |PairedValues { values, .. }: &PairedValues| {
        values.iter().flatten().all(|value| Some(value) == values.baseline.first())
    };
    if family.is_empty() {
        check.with_result(NotChecked, format!("no number is in all periods. {advice}"))
    } else if family.iter().all(is_constant) {
        check.with_result(NotChecked, format!("identical in all periods: {names}. {advice}"))
    } else if rates.peek().is_some() && rates.all(is_zero) {
        check
            .with_result(NotChecked, "every rate is zero with both builds, so no work was measured")
    } else {
        check.with_result(Passed, names)
    }
}

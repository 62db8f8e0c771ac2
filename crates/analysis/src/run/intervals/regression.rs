//! Rules against a baseline, such as `get.service.p95 +5 %`. A rule decides whether a run is worse
//! than the baseline by more than the allowed change, and not only because of noise.
//!
//! A change is a regression only if noise can't explain why it is beyond the limit. All rules of
//! one run together have a false-alarm rate of at most 5 %, as far as noise within the two runs is
//! concerned. The confidence intervals do not cover what changed between the runs (time of day,
//! other load). If client-side delay could explain the whole regression, the rule is not checked.

mod change;
mod parse;

use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_run_file::format::RunFile;
use fwit_stats::sections::{MIN_SECONDS_FOR_INTERVAL, RunEstimates};

use self::change::{BaselineChange, change_from_baseline};
pub use self::parse::parse_baseline_rule;
use super::missing::missing_interval_message;
use super::per_second::PerSecondLatencies;
use crate::checks::{Check, CheckKind, CheckStatus};
use crate::judgement::{
    Estimate, EvidenceBuilder, Metric, Outcome, RuleEvidence, RunProfile, Scope, Statistic,
    judge_rule,
};
use crate::run::view::RunView;

/// Of all rules together. Each gets an equal share of it.
const FALSE_ALARM_RATE: f64 = 0.05;

/// The metric that a rule applies to.
#[derive(Clone, Copy, Debug, PartialEq)]
enum RuleMetric {
    /// Successful requests per second.
    Rate,
    /// A percentile, 0 to 1, of one of the latencies.
    Percentile(Measure, f64),
}

/// How much worse than the baseline a metric may be.
#[derive(Clone, Debug, PartialEq)]
pub struct BaselineRule {
    /// The rule's text, trimmed.
    pub text: String,
    op: Option<String>,
    metric: RuleMetric,
    /// The largest allowed ratio, or, if below 1, the smallest.
    limit: f64,
}

impl BaselineRule {
    fn operation_name(&self) -> &str {
        self.op.as_deref().unwrap_or("all operations")
    }

    fn is_exceeded_by(&self, ratio: f64) -> bool {
        if self.metric == RuleMetric::Rate { ratio < self.limit } else { ratio > self.limit }
    }
}

/// A run's file and its view.
#[derive(Clone, Copy, Debug)]
pub struct RunWithView<'a> {
    pub file: &'a RunFile,
    pub view: &'a RunView,
}

/// Why a run can't serve as a baseline; `None` if it can.
pub fn unusable_as_baseline_reason(run: RunWithView<'_>) -> Option<String> {
    let seconds = PerSecondLatencies::from_run(run.file, Measure::Cluster);
    if seconds.len() < MIN_SECONDS_FOR_INTERVAL {
        return Some(format!("rules need {MIN_SECONDS_FOR_INTERVAL} s of measured time"));
    }
    let found = RunEstimates::new(&seconds.histograms_per_second(&Scope::All), &[0.5]);
    missing_interval_message("It", seconds.len(), found.as_ref())
}

/// One check for each rule.
pub fn evaluate_baseline_rules(
    rules: &[BaselineRule],
    baseline: RunWithView<'_>,
    run: RunWithView<'_>,
) -> Vec<Check> {
    let level = 1.0 - FALSE_ALARM_RATE / rules.len().max(1) as f64;
    let evaluate = |rule: &BaselineRule| {
        let (status, detail) = match change_from_baseline(rule, baseline, run, level) {
            Ok(change) => change.evaluate(rule, Sides::new(baseline.view, run.view)),
            Err(reason) => (CheckStatus::NotChecked, reason),
        };
        Check::new(CheckKind::BaselineRule, &rule.text).with_result(status, detail)
    };
    rules.iter().map(evaluate).collect()
}

impl BaselineChange {
    fn evaluate(&self, rule: &BaselineRule, runs: Sides<&RunView>) -> (CheckStatus, String) {
        let op = rule.op.as_deref();
        let (statistic, measure) = match rule.metric {
            RuleMetric::Rate => (Statistic::Throughput, Measure::Cluster),
            RuleMetric::Percentile(measure, p) => (Statistic::Percentile(p), measure),
        };
        let metric = Metric::new(statistic, Scope::of_operation(op));
        let measured = Estimate {
            interval: self.interval.clone().ok(),
            ..Estimate::new(metric.clone(), Sides::new(self.value, self.value * self.ratio))
        };
        let Sides { baseline, candidate: run } = runs.map(|run| RunProfile::from_run(run, measure));
        let evidence = EvidenceBuilder::new([&baseline], [&run], measure)
            .build(&[metric.into()], |_| Some(measured.clone()));
        let estimate = evidence.estimates.first().unwrap_or(&measured);
        let sections = RuleEvidence { limit: rule.limit, section_ratios: self.section_ratio_range };
        let verdict = judge_rule(estimate, &evidence.work, sections);
        let [low, high] = estimate.interval.unwrap_or(self.section_ratio_range);
        let change =
            format!("{} ({})", format_ratio_short(self.ratio), format_ratio_range(low, high));
        let detail = match (verdict.outcome(), &self.interval) {
            (Outcome::NotComparable(reason), _) => {
                // The figures are within the limit, but the load generator's error might hide a change.
                let is_only_unproven =
                    reason.is_generator_error() && !rule.is_exceeded_by(self.ratio);
                let status = if is_only_unproven {
                    CheckStatus::Inconclusive
                } else {
                    CheckStatus::NotChecked
                };
                return (status, format!("{change}, but {}", reason.describe()));
            }
            (Outcome::Undecided, Err(reason)) => format!("{change}, inconclusive: {reason}"),
            (Outcome::Undecided, Ok(_)) => format!(
                "{change}, inconclusive: the confidence interval is too wide to exclude the limit: \
                 a longer run, or `fwit experiment`, can decide"
            ),
            _ => change,
        };
        (verdict.check_status(), detail)
    }
}

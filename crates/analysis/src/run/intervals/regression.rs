//! Rules against a baseline, such as `get.service.p95 +5 %`. A rule decides whether a run is worse
//! than the baseline by more than the allowed change, and not only because of noise.
//!
//! A change is a regression only if noise can't explain why it is beyond the limit. All rules of
//! one run together have a false-alarm rate of at most 5 %, as far as noise within the two runs is
//! concerned. The confidence intervals do not cover what changed between the runs (time of day,
//! other load). If client-side delay could explain the whole regression, the rule is not checked.

use fwit_plan::plan::threshold::{NamedMetric, parse_operation_and_metric};
use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::parse_decimal;
use fwit_run_file::format::RunFile;
use fwit_stats::bounds::Bounds;
use fwit_stats::sections::{
    MIN_SECONDS_FOR_INTERVAL, RatioWithInterval, RunEstimates, SectionEstimate,
    bounds_across_sections, section_percentiles_or_rates,
};

use super::other_load::describe_other_load;
use super::{PerSecondLatencies, find_interval_problem, relative_bucket_width};
use crate::checks::{Check, CheckKind, CheckStatus};
use crate::judgement::{
    Estimate, Metric, Outcome, Policy, RuleEvidence, RunProfile, Samples, Scope, Statistic,
    compare, judge_rule,
};
use crate::run::view::{RunView, StatsRow};

/// Of all rules together. Each gets an equal share of it.
const FALSE_ALARM_RATE: f64 = 0.05;

/// How much worse than the baseline a metric may be.
#[derive(Clone, Debug, PartialEq)]
pub struct BaselineRule {
    /// The rule's text, trimmed.
    pub text: String,
    /// The throughput, or a percentile.
    metric: Metric,
    measure: Measure,
    /// The largest allowed ratio, or, if below 1, the smallest.
    limit: f64,
}

impl BaselineRule {
    fn operation_name(&self) -> &str {
        self.metric.operation().unwrap_or("all operations")
    }

    fn quantile(&self) -> Option<f64> {
        if let Statistic::Percentile(p) = self.metric.statistic { Some(p) } else { None }
    }

    fn is_exceeded_by(&self, ratio: f64) -> bool {
        if self.metric.is_higher_better() { ratio < self.limit } else { ratio > self.limit }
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
    find_interval_problem(seconds.len(), found.as_ref()).map(|problem| problem.describe("It"))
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
        let (metric, measure) = (&rule.metric, rule.measure);
        let measured = Estimate {
            interval: self.interval.clone().ok(),
            ..Estimate::new(metric.clone(), Sides::new(self.value, self.value * self.ratio))
        };
        let Sides { baseline, candidate: run } = runs.map(|run| RunProfile::from_run(run, measure));
        let samples = Samples::new([&baseline], [&run], measure);
        let compared = compare(&samples, &measured, &[metric.clone().into()], Policy::Gate);
        let estimate = compared.metrics.first().map_or(&measured, |judged| &judged.estimate);
        let sections = RuleEvidence { limit: rule.limit, section_ratios: self.section_ratio_range };
        let verdict = judge_rule(estimate, samples.work(), sections);
        let [low, high] = estimate.interval.unwrap_or(self.section_ratio_range);
        let change = match high.is_finite() {
            true => {
                let scope = if estimate.interval.is_some() { "" } else { " across the run" };
                let range = format_ratio_range(low, high);
                format!("{} ({range}{scope})", format_ratio_short(self.ratio))
            }
            false => format!("at least {}", format_ratio_short(low)),
        };
        let detail = match (verdict.outcome(), &self.interval) {
            (outcome, Err(reason)) if self.is_rough && outcome != Outcome::Worse => {
                return (CheckStatus::NotChecked, reason.clone());
            }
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

/// Percentiles of service times are evaluated using cluster latencies, as long as the redirected
/// requests are at most this fraction of the requests above the percentile.
const MAX_REDIRECTED_SHARE: f64 = 0.1;

/// A change from the baseline.
struct BaselineChange {
    /// Of the baseline.
    value: f64,
    ratio: f64,
    /// The interval of the ratio, or why there is none.
    interval: Result<[f64; 2], String>,
    /// The smallest and the largest ratio of a section of the run to one of the baseline.
    section_ratio_range: [f64; 2],
    /// Whether the sections of a run have too few samples. The rule can then fail, but not pass.
    is_rough: bool,
}

/// How a metric changed from the baseline, or why it can't be compared.
fn change_from_baseline(
    rule: &BaselineRule,
    baseline: RunWithView<'_>,
    run: RunWithView<'_>,
    confidence_level: f64,
) -> Result<BaselineChange, String> {
    if let Some(reason) = describe_other_load(baseline.file, run.file) {
        return Err(reason);
    }
    let measure = per_second_measure(rule, Sides::new(baseline.view, run.view))?;
    let first = MetricPerSection::new(rule, measure, baseline, "The baseline")?;
    let second = MetricPerSection::new(rule, measure, run, "The run")?;

    let Sides { baseline: before, candidate: after } = Sides::new(first.range, second.range);
    let resolution = match rule.quantile() {
        None => 0.0,
        Some(_) => relative_bucket_width(before.low).max(relative_bucket_width(after.low)),
    };
    let wider = |[low, high]: [f64; 2]| [low / (1.0 + resolution), high * (1.0 + resolution)];
    let section_ratio_range = wider([after.low / before.high, after.high / before.low]);
    let is_rough = first.is_rough || second.is_rough;
    let displayed = displayed_ratio(rule, Sides::new(baseline.view, run.view));
    let (ratio, interval) = match (first.estimate, second.estimate) {
        (Ok(first), Ok(second)) => {
            let RatioWithInterval { ratio, interval } = second.ratio_to(&first, confidence_level);
            // The histograms of whole runs have a higher resolution than those of seconds, so the
            // interval is moved to the ratio that is shown.
            let displayed = displayed.unwrap_or(ratio);
            let [low, high] = wider(interval).map(|end| end * displayed / ratio);
            (displayed, Ok([low.min(displayed), high.max(displayed)]))
        }
        (Err(reason), _) | (_, Err(reason)) => {
            let least = Some(section_ratio_range[0]).filter(|low| is_rough && *low > 0.0);
            (displayed.or(least).ok_or_else(|| reason.clone())?, Err(reason))
        }
    };
    Ok(BaselineChange { value: first.value, ratio, interval, section_ratio_range, is_rough })
}

/// The latency whose values per second stand for that of the rule, or why there is none.
fn per_second_measure(rule: &BaselineRule, runs: Sides<&RunView>) -> Result<Measure, String> {
    let Some(p) = rule.quantile().filter(|_| rule.measure == Measure::Service) else {
        return Ok(rule.measure);
    };
    // For requests without a redirect, both measures are equal. So the percentile's rank moves at
    // most by the number of redirected requests.
    let max_share = MAX_REDIRECTED_SHARE * (1.0 - p);
    let has_too_many = |row: &StatsRow| row.redirected as f64 > max_share * row.issued as f64;
    if runs.iter().any(|run| run.row(rule.metric.operation()).is_some_and(has_too_many)) {
        return Err(format!(
            "Too many requests of {} were redirected, and per-second latencies include \
             redirects, not only the last hop: write cluster instead of service.",
            rule.operation_name()
        ));
    }
    Ok(Measure::Cluster)
}

/// A metric in the sections of a run.
struct MetricPerSection {
    /// A typical one.
    value: f64,
    /// From the lowest to the highest section, or the bounds of a rough percentile.
    range: Bounds,
    is_rough: bool,
    /// The estimate for the whole run, or why it has no confidence interval.
    estimate: Result<SectionEstimate, String>,
}

impl MetricPerSection {
    /// The error is a sentence that begins with `label`.
    fn new(
        rule: &BaselineRule,
        measure: Measure,
        run: RunWithView<'_>,
        label: &str,
    ) -> Result<MetricPerSection, String> {
        let name = rule.operation_name();
        if run.view.row(rule.metric.operation()).is_none_or(|row| row.successes() == 0) {
            return Err(format!("{label} has no successful requests for {name}."));
        }
        let percentile = rule.quantile();
        let seconds = PerSecondLatencies::from_run(run.file, measure);
        let histograms = seconds.histograms_per_second(&rule.metric.scope);
        let found = RunEstimates::new(&histograms, percentile.as_slice());
        let problem =
            find_interval_problem(seconds.len(), found.as_ref()).map(|it| it.describe(label));

        let Some(values) = section_percentiles_or_rates(&histograms, percentile) else {
            let reason = problem.unwrap_or_else(|| {
                format!(
                    "{label} has too few successful requests for {name} above this percentile in a \
                     sixth of its time: choose a lower percentile, or measure longer."
                )
            });
            let Some(range) = percentile.and_then(|p| bounds_across_sections(&histograms, p))
            else {
                return Err(reason);
            };
            let estimate = Err(reason);
            return Ok(MetricPerSection { value: range.low, range, is_rough: true, estimate });
        };
        let estimate = found.and_then(|found| match percentile {
            None => found.rate,
            Some(_) => found.percentiles.first().copied().flatten(),
        });
        let (low, high) = values
            .iter()
            .fold((f64::MAX, 0.0), |(low, high), value| (value.min(low), value.max(high)));
        Ok(MetricPerSection {
            value: values.iter().sum::<f64>() / values.len().max(1) as f64,
            range: Bounds { low, high },
            is_rough: false,
            estimate: estimate.ok_or(problem.unwrap_or_default()),
        })
    }
}

/// The ratio that tables and comparisons show.
fn displayed_ratio(rule: &BaselineRule, runs: Sides<&RunView>) -> Option<f64> {
    let value = |run: &RunView| {
        run.row(rule.metric.operation())?.value(rule.metric.statistic, rule.measure)
    };
    let Sides { baseline, candidate } = runs.map(value).transpose()?;
    (baseline > 0.0 && candidate > 0.0).then_some(candidate / baseline)
}

const SIGNS: [char; 3] = ['+', '-', '−'];

/// Parses a rule for these operations: `[OPERATION.]MEASURE.PERCENTILE +N %`, or `rate -N %`.
pub fn parse_baseline_rule(text: &str, ops: &[&str]) -> Result<BaselineRule, String> {
    let text = text.trim();
    let error = |reason: &str| format!("“{text}”: {reason}");
    // An operation's name may have hyphens, but a metric has none.
    let metric_start = text.rfind(".p").or(text.rfind("rate")).unwrap_or_default();
    let Some(sign_offset) = text[metric_start..].find(SIGNS) else {
        return Err(error("write how much worse it may be, such as “get.cluster.p95 +5 %”"));
    };
    let (subject, change) = text.split_at(metric_start + sign_offset);
    let subject = subject.trim();
    let NamedMetric { op, statistic, measure } =
        parse_operation_and_metric(subject, ops).map_err(|(_, reason)| error(&reason))?;
    check_rule_metric(statistic, measure).map_err(error)?;
    let metric = Metric::new(statistic, Scope::of_operation(op.as_deref()));
    let limit = parse_limit(subject, &metric, change).map_err(|reason| error(&reason))?;
    Ok(BaselineRule { text: text.into(), metric, measure, limit })
}

/// The error says why no rule can apply to the metric, and what to write instead.
fn check_rule_metric(statistic: Statistic, measure: Measure) -> Result<(), &'static str> {
    match statistic {
        _ if measure == Measure::Wait => {
            Err("wait times are not recorded per second: choose cluster or response")
        }
        Statistic::Throughput | Statistic::Percentile(_) => Ok(()),
        Statistic::ERRORS => {
            Err("errors need no baseline: write a threshold into the plan, such as “errors < 1%”")
        }
        Statistic::LostEvents => Err("write a threshold into the plan, such as “events.lost = 0”"),
        Statistic::Spread => Err("write a threshold into the plan, such as “spread < 1.5”"),
        Statistic::OUTAGE => Err("write a threshold into the plan, such as “outage < 2s”"),
        Statistic::Health => Err("health has no confidence interval: write a threshold"),
        _ => Err("a mean and a maximum have no confidence interval: choose a percentile"),
    }
}

/// Converts a `change` such as `+5 %` to a ratio. `subject` is the text before it.
fn parse_limit(subject: &str, metric: &Metric, change: &str) -> Result<f64, String> {
    let falls = !change.starts_with('+');
    let number = change.trim_start_matches(SIGNS).trim();
    if metric.is_higher_better() && !falls {
        return Err(format!("more is better: write “{subject} -{number}”"));
    }
    if !metric.is_higher_better() && falls {
        return Err(format!("less is better: write “{subject} +{number}”"));
    }
    let percent = number.strip_suffix('%').and_then(|digits| parse_decimal(digits.trim()));
    match percent.map(|percent| percent / 100.0) {
        Some(share) if falls && (0.0..1.0).contains(&share) => Ok(1.0 - share),
        Some(share) if !falls && share >= 0.0 => Ok(1.0 + share),
        _ => Err("the change is not a number of %, such as +5 %".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OPS: [&str; 2] = ["get", "set"];

    #[test]
    fn parses_rules_and_rejects_invalid_ones_with_advice() {
        let rule = parse_baseline_rule(" get.service.p95 +5 % ", &OPS).unwrap();
        assert_eq!((rule.text.as_str(), rule.measure), ("get.service.p95 +5 %", Measure::Service));
        assert_eq!((rule.metric.operation(), rule.quantile()), (Some("get"), Some(0.95)));
        assert!((rule.limit - 1.05).abs() < 1e-9);
        assert!((parse_baseline_rule("rate −10%", &OPS).unwrap().limit - 0.9).abs() < 1e-9);
        for (text, expected) in [
            ("get.service.p95", "+5 %"),
            ("get.service.p95 +5", "+5 %"),
            ("rate -100 %", "+5 %"),
            ("rate +5 %", "write “rate -5 %”"),
            ("get.cluster.p95 -5 %", "write “get.cluster.p95 +5 %”"),
            ("fly.cluster.p50 +1 %", "“fly” is not an operation"),
            ("wait.p50 +1 %", "choose cluster"),
            ("cluster.max +1 %", "choose a percentile"),
            ("errors +1 %", "threshold"),
        ] {
            let error = parse_baseline_rule(text, &OPS).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn a_rule_can_name_an_operation_with_a_hyphen() {
        for (text, limit) in [("get-user.p95 +5%", 1.05), ("get-user.rate -50%", 0.5)] {
            let rule = parse_baseline_rule(text, &["get-user"]).unwrap();
            assert_eq!((rule.metric.operation(), rule.limit), (Some("get-user"), limit));
        }
    }
}

//! Rules against a baseline, such as `get.service.p95 +5 %`. A rule decides whether a run is worse
//! than the baseline by more than the allowed change, and not only because of noise.
//!
//! A change is a regression only if noise can't explain why it is beyond the limit. All rules of
//! one run together have a false-alarm rate of at most 5 %, as far as noise within the two runs is
//! concerned. The confidence intervals do not cover what changed between the runs (time of day,
//! other load). If client-side delay could explain the whole regression, the rule is not checked.

use fwit_plan::plan::threshold::{LatencyStatistic, ThresholdMetric, parse_operation_and_metric};
use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::parse_decimal;
use fwit_run_file::format::RunFile;
use fwit_stats::sections::{
    MIN_SECONDS_FOR_INTERVAL, RatioWithInterval, RunEstimates, SectionEstimate,
    section_percentiles_or_rates,
};

use super::other_load::describe_other_load;
use super::{PerSecondLatencies, find_interval_problem, relative_bucket_width};
use crate::checks::{Check, CheckKind, CheckStatus};
use crate::judgement::{
    Estimate, EvidenceBuilder, Metric, Outcome, RuleEvidence, RunProfile, Scope, Statistic,
    judge_rule,
};
use crate::run::columns::StatColumn;
use crate::run::view::{Percentile, RunView, StatsRow};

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

    let resolution = match rule.metric {
        RuleMetric::Rate => 0.0,
        RuleMetric::Percentile(..) => {
            relative_bucket_width(first.min()).max(relative_bucket_width(second.min()))
        }
    };
    let wider = |[low, high]: [f64; 2]| [low / (1.0 + resolution), high * (1.0 + resolution)];
    let ratio_range_of_sections = wider([second.min() / first.max(), second.max() / first.min()]);
    let value = first.values.iter().sum::<f64>() / first.values.len().max(1) as f64;
    let displayed = displayed_ratio(rule, baseline, run);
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
            (displayed.ok_or_else(|| reason.clone())?, Err(reason))
        }
    };
    Ok(BaselineChange { value, ratio, interval, section_ratio_range: ratio_range_of_sections })
}

/// The latency whose values per second stand for that of the rule, or why there is none.
fn per_second_measure(rule: &BaselineRule, runs: Sides<&RunView>) -> Result<Measure, String> {
    let RuleMetric::Percentile(measure, p) = rule.metric else { return Ok(Measure::Cluster) };
    if measure != Measure::Service {
        return Ok(measure);
    }
    // For requests without a redirect, both measures are equal. So the percentile's rank moves at
    // most by the number of redirected requests.
    let max_share = MAX_REDIRECTED_SHARE * (1.0 - p);
    let has_too_many = |row: &StatsRow| row.redirected as f64 > max_share * row.issued as f64;
    if runs.iter().any(|run| run.row(rule.op.as_deref()).is_some_and(has_too_many)) {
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
    values: Vec<f64>,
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
        let op = rule.op.as_deref();
        let name = rule.operation_name();
        if run.view.row(op).is_none_or(|row| row.successes() == 0) {
            return Err(format!("{label} has no successful requests for {name}."));
        }
        let percentile = match rule.metric {
            RuleMetric::Rate => None,
            RuleMetric::Percentile(_, p) => Some(p),
        };
        let seconds = PerSecondLatencies::from_run(run.file, measure);
        let histograms = seconds.histograms_per_second(&Scope::of_operation(op));
        let found = RunEstimates::new(&histograms, percentile.as_slice());
        let problem =
            find_interval_problem(seconds.len(), found.as_ref()).map(|it| it.describe(label));

        let Some(values) = section_percentiles_or_rates(&histograms, percentile) else {
            return Err(problem.unwrap_or_else(|| {
                format!(
                    "{label} has too few successful requests for {name} above this percentile in a \
                     sixth of its time: choose a lower percentile, or measure longer."
                )
            }));
        };
        let estimate = found.and_then(|found| match percentile {
            None => found.rate,
            Some(_) => found.percentiles.first().copied().flatten(),
        });
        Ok(MetricPerSection { values, estimate: estimate.ok_or(problem.unwrap_or_default()) })
    }

    fn min(&self) -> f64 {
        self.values.iter().copied().fold(f64::MAX, f64::min)
    }

    fn max(&self) -> f64 {
        self.values.iter().copied().fold(f64::MIN, f64::max)
    }
}

/// The ratio that tables and comparisons show.
fn displayed_ratio(
    rule: &BaselineRule,
    baseline: RunWithView<'_>,
    run: RunWithView<'_>,
) -> Option<f64> {
    let value = |side: RunWithView<'_>| {
        let row = side.view.row(rule.op.as_deref())?;
        match rule.metric {
            RuleMetric::Rate => Some(row.rate_per_s),
            RuleMetric::Percentile(measure, p) => {
                let percentile = Percentile::from_quantile(p)?;
                StatColumn::Percentile(percentile).table_value(row, measure)
            }
        }
    };
    let first = value(baseline)?;
    let second = value(run)?;
    (first > 0.0 && second > 0.0).then_some(second / first)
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
    let (op, metric) =
        parse_operation_and_metric(subject, ops).map_err(|(_, reason)| error(&reason))?;
    let metric = to_rule_metric(metric).map_err(error)?;
    let limit = parse_limit(subject, metric, change).map_err(|reason| error(&reason))?;
    Ok(BaselineRule { text: text.into(), op, metric, limit })
}

/// The error says why no rule can apply to the metric, and what to write instead.
fn to_rule_metric(metric: ThresholdMetric) -> Result<RuleMetric, &'static str> {
    match metric {
        ThresholdMetric::Rate => Ok(RuleMetric::Rate),
        ThresholdMetric::Latency(Measure::Wait, _) => {
            Err("wait times are not recorded per second: choose cluster or response")
        }
        ThresholdMetric::Latency(measure, LatencyStatistic::Percentile(p)) => {
            Ok(RuleMetric::Percentile(measure, p))
        }
        ThresholdMetric::Latency(..) => {
            Err("a mean and a maximum have no confidence interval: choose a percentile")
        }
        ThresholdMetric::Errors => {
            Err("errors need no baseline: write a threshold into the plan, such as “errors < 1%”")
        }
        ThresholdMetric::LostEvents | ThresholdMetric::LostEventShare => {
            Err("write a threshold into the plan, such as “events.lost = 0”")
        }
        ThresholdMetric::Spread => Err("write a threshold into the plan, such as “spread < 1.5”"),
        ThresholdMetric::Outage => Err("write a threshold into the plan, such as “outage < 2s”"),
        ThresholdMetric::Health => Err("health has no confidence interval: write a threshold"),
    }
}

/// Converts a `change` such as `+5 %` to a ratio. `subject` is the text before it.
fn parse_limit(subject: &str, metric: RuleMetric, change: &str) -> Result<f64, String> {
    let falls = !change.starts_with('+');
    let number = change.trim_start_matches(SIGNS).trim();
    if metric == RuleMetric::Rate && !falls {
        return Err(format!("more is better: write “{subject} -{number}”"));
    }
    if metric != RuleMetric::Rate && falls {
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
        assert_eq!((rule.text.as_str(), rule.op.as_deref()), ("get.service.p95 +5 %", Some("get")));
        assert_eq!(rule.metric, RuleMetric::Percentile(Measure::Service, 0.95));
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
            assert_eq!((rule.op.as_deref(), rule.limit), (Some("get-user"), limit));
        }
    }
}

//! Extracts the metrics that are compared from a period's run.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::ratio::{describe_ratio, format_ratio_range, format_ratio_short};
use fwit_quantities::sample::{Measure, are_all_refused};
use fwit_quantities::statistic::percentile_name;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_stats::buckets::{BucketedSample, PercentileVisibility, percentile_visibility};
use fwit_stats::histogram::new_latency_histogram;
use fwit_stats::metric_family::SampleSizeAdvice;
use fwit_stats::survival;
use hdrhistogram::Histogram;

use super::format::MetricMargins;
use super::test_results::ReportedVerdict;
use super::view::MetricUnit;
use crate::judgement::{Estimate, Metric, Scope, Statistic};
use crate::run::node_costs::{NodeCosts, NodeFigure};

/// One period's metrics. Latencies are in microseconds. They are cluster latencies (redirects and
/// service), or response times if the variants' clocks differ.
#[derive(Clone, Debug)]
pub(super) struct PeriodMetrics {
    /// Successful requests per second.
    pub throughput: f64,
    /// In the order of [`OperationGroup::IN_ORDER`].
    pub groups: [LatencyDistribution; 3],
    /// One entry per operation and per flow.
    pub by_op: BTreeMap<String, LatencyDistribution>,
    /// Fraction of requests that failed.
    pub error_share: f64,
    pub client_delay: ClientDelay,
    pub node_figures: Vec<NodeFigure>,
}

/// How late the load generator's timers were.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClientDelay {
    pub mean_us: f64,
    pub p99_us: f64,
}

impl PeriodMetrics {
    pub(super) fn group_latencies(&self, group: OperationGroup) -> &LatencyDistribution {
        &self.groups[group as usize]
    }
}

pub(super) fn count_outcomes(run: &RunFile, group: OperationGroup) -> OutcomeCounts {
    let included = run.totals.iter().filter(|(op, _)| group.includes(kind_of(run, op)));
    included.map(|(_, counts)| counts).sum()
}

fn kind_of(run: &RunFile, op: &str) -> Option<OperationKind> {
    run.operations.iter().find(|known| known.name == op).map(|known| known.kind)
}

/// Extracts the metrics of a period, using the given latency measure.
pub(super) fn extract_period_metrics(run: &RunFile, measure: Measure) -> PeriodMetrics {
    let [mean_us, p99_us] = run.health.own_delay_us.unwrap_or_default().map(|us| us as f64);
    PeriodMetrics {
        throughput: throughput_of(run),
        groups: OperationGroup::IN_ORDER.map(|group| latencies_of_group(run, measure, group)),
        by_op: latencies_by_operation(run, measure),
        error_share: count_outcomes(run, OperationGroup::All).error_share(),
        client_delay: ClientDelay { mean_us, p99_us },
        node_figures: NodeCosts::figures_of_file(run),
    }
}

fn throughput_of(run: &RunFile) -> f64 {
    /// Stands for no successful request, because a rate of 0 has no ratio.
    const HALF_A_REQUEST: f64 = 0.5;
    let completed =
        run.counts.iter().map(|counts| counts.successes_for_rate()).fold(0, u64::saturating_add);
    let seconds = run.window.measured_s;
    if seconds > 0.0 { (completed as f64).max(HALF_A_REQUEST) / seconds } else { 0.0 }
}

fn latencies_of_group(
    run: &RunFile,
    measure: Measure,
    group: OperationGroup,
) -> LatencyDistribution {
    let latencies = sum_latencies(run, measure, |op| group.includes(kind_of(run, op)));
    let ended = count_outcomes(run, group);
    // Other errors may have come at once.
    if 2 * ended.timeout > ended.errors() + ended.successes() {
        return latencies.with_timeout_as_fallback(run.plan.load.timeout_ms * 1e3);
    }
    latencies
}

/// The durations of flows are among them.
fn latencies_by_operation(
    run: &RunFile,
    measure: Measure,
) -> BTreeMap<String, LatencyDistribution> {
    let exact = run.latency.iter().filter(|entry| entry.measure == measure).map(|entry| &entry.op);
    let censored =
        run.censored.iter().filter(|entry| entry.measure == measure).map(|entry| &entry.op);
    let mut by_op = BTreeMap::new();
    for op in exact.chain(censored) {
        by_op
            .entry(op.clone())
            .or_insert_with(|| sum_latencies(run, measure, |name| name == op.as_str()));
    }
    for flow in &run.flows {
        let durations = LatencyDistribution::from_histograms(
            &flow.durations.to_histogram(),
            &flow.censored_histogram(),
        );
        by_op.insert(flow.name.clone(), durations);
    }
    by_op
}

fn sum_latencies(
    run: &RunFile,
    measure: Measure,
    includes_op: impl Fn(&str) -> bool,
) -> LatencyDistribution {
    let mut successes = new_latency_histogram();
    for entry in
        run.latency.iter().filter(|entry| entry.measure == measure && includes_op(&entry.op))
    {
        entry.hist.add_to(&mut successes);
    }
    let ended: OutcomeCounts =
        run.totals.iter().filter(|(op, _)| includes_op(op)).map(|(_, counts)| counts).sum();
    let mut lower_bounds = new_latency_histogram();
    if !are_all_refused(&ended.counts_by_outcome()) {
        let entries = run.censored.iter().filter(|it| it.measure == measure && includes_op(&it.op));
        entries.for_each(|entry| entry.hist.add_to(&mut lower_bounds));
    }
    LatencyDistribution::from_histograms(&successes, &lower_bounds)
}

/// Latencies of some operations, µs.
#[derive(Clone, Debug)]
pub(super) struct LatencyDistribution {
    /// Latencies of successful requests.
    pub successes: BucketedSample,
    censored: Option<Box<CensoredHistograms>>,
    /// The timeout, µs, if most requests timed out.
    timeout_if_mostly_failed: Option<f64>,
}

impl LatencyDistribution {
    pub(super) fn from_histograms(
        successes: &Histogram<u64>,
        bounds: &Histogram<u64>,
    ) -> LatencyDistribution {
        let censored = || {
            Box::new(CensoredHistograms {
                successes: successes.clone(),
                lower_bounds: bounds.clone(),
            })
        };
        let censored = (survival::count_slow_censored(successes, bounds) > 0).then(censored);
        LatencyDistribution {
            successes: BucketedSample::from_histogram(successes),
            censored,
            timeout_if_mostly_failed: None,
        }
    }

    /// A percentile, interpolated so that periods with different counts are comparable. With too
    /// few samples, it is the timeout if most requests timed out, otherwise `None`.
    pub(super) fn quantile(&self, p: f64) -> Option<f64> {
        if percentile_visibility(p, self.sample_count()) == PercentileVisibility::Hidden {
            return self.timeout_if_mostly_failed;
        }
        let Some(censored) = &self.censored else { return self.successes.interpolated_quantile(p) };
        // A lower bound is used too. Excluding the period would exclude the worst failures.
        censored.quantile(p).map(|(us, _)| us)
    }

    /// For operations of which most requests timed out.
    fn with_timeout_as_fallback(self, timeout_us: f64) -> LatencyDistribution {
        LatencyDistribution { timeout_if_mostly_failed: Some(timeout_us), ..self }
    }

    fn has_requests(&self) -> bool {
        self.successes.sample_count() > 0
            || self.censored.is_some()
            || self.timeout_if_mostly_failed.is_some()
    }

    /// Includes the slow ones with only a lower bound.
    pub(super) fn sample_count(&self) -> u64 {
        let bounds = self.censored.as_ref().map_or(0, |censored| {
            survival::count_slow_censored(&censored.successes, &censored.lower_bounds)
        });
        self.successes.sample_count().saturating_add(bounds)
    }

    /// The share of requests that took longer, or were slow and did not succeed.
    pub(super) fn share_above(&self, us: f64) -> f64 {
        let successes = self.successes.sample_count() as f64;
        let faster = if successes > 0.0 { successes * self.successes.cdf(us) } else { 0.0 };
        ((self.sample_count() as f64 - faster) / self.sample_count().max(1) as f64).max(0.0)
    }

    /// Whether the percentile is only a lower bound.
    fn is_lower_bound(&self, p: f64) -> bool {
        let bound = |censored: &CensoredHistograms| {
            censored.quantile(p).is_some_and(|(_, is_bound)| is_bound)
        };
        let is_timeout = |timeout_us: f64| self.quantile(p) == Some(timeout_us);
        self.censored.as_deref().is_some_and(bound)
            || self.timeout_if_mostly_failed.is_some_and(is_timeout)
    }
}

/// Exact latencies and lower bounds, if some latencies are censored (only a lower bound is known).
#[derive(Clone, Debug)]
struct CensoredHistograms {
    successes: Histogram<u64>,
    lower_bounds: Histogram<u64>,
}

impl CensoredHistograms {
    /// Also whether it is a lower bound.
    fn quantile(&self, p: f64) -> Option<(f64, bool)> {
        survival::interpolated_censored_quantile(&self.successes, &self.lower_bounds, p)
    }
}

/// The operations whose latencies a metric combines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OperationGroup {
    Reads,
    Writes,
    All,
}

impl OperationGroup {
    pub(super) const IN_ORDER: [OperationGroup; 3] = [Self::Reads, Self::Writes, Self::All];

    /// Its name in charts.
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Reads => "reads",
            Self::Writes => "writes",
            Self::All => "all operations",
        }
    }

    /// `kind` is `None` for an operation that the run does not list.
    fn includes(self, kind: Option<OperationKind>) -> bool {
        match self {
            Self::Reads => kind == Some(OperationKind::Read),
            Self::Writes => kind == Some(OperationKind::Write),
            Self::All => true,
        }
    }

    pub(super) fn scope(self) -> Scope {
        match self {
            Self::Reads => Scope::Kind(OperationKind::Read),
            Self::Writes => Scope::Kind(OperationKind::Write),
            Self::All => Scope::All,
        }
    }

    pub(super) fn of_scope(scope: &Scope) -> Option<OperationGroup> {
        Self::IN_ORDER.into_iter().find(|group| group.scope() == *scope)
    }
}

const PRIMARY_METRIC_COUNT: usize = 5;

impl PeriodMetrics {
    /// The latencies that a percentile is of, and its quantile.
    fn latencies_for(&self, metric: &Metric) -> Option<(&LatencyDistribution, f64)> {
        let Statistic::Percentile(quantile) = metric.statistic else { return None };
        let latencies = match &metric.scope {
            Scope::Operation(op) => self.by_op.get(op)?,
            scope => self.group_latencies(OperationGroup::of_scope(scope)?),
        };
        Some((latencies, quantile))
    }

    /// `None` if the period has too few successful requests.
    pub(super) fn value_of(&self, metric: &Metric) -> Option<f64> {
        let value = if metric.statistic == Statistic::Throughput {
            self.throughput
        } else if matches!(metric.statistic, Statistic::OfNodes(_)) {
            metric.value_among(&self.node_figures)?
        } else {
            let (latencies, quantile) = self.latencies_for(metric)?;
            // A clock with coarse steps can measure a latency of 0, which has no ratio.
            latencies.quantile(quantile)?.max(1.0)
        };
        (value.is_finite() && value > 0.0).then_some(value)
    }

    /// Whether it has any request that the metric is about.
    pub(super) fn has_requests_for(&self, metric: &Metric) -> bool {
        !metric.is_latency()
            || self.latencies_for(metric).is_some_and(|(latencies, _)| latencies.has_requests())
    }

    pub(super) fn has_only_lower_bound(&self, metric: &Metric) -> bool {
        self.latencies_for(metric)
            .is_some_and(|(latencies, quantile)| latencies.is_lower_bound(quantile))
    }
}

/// The part of a metric's name and identifier that says which requests it is about.
fn name_of_scope(scope: &Scope) -> &str {
    match scope {
        Scope::All => "all",
        Scope::Kind(OperationKind::Read) => "read",
        Scope::Kind(_) => "write",
        Scope::Operation(op) => op,
    }
}

/// With the name that it has in an experiment's file, and the experiment's margin.
pub(super) fn period_metric(statistic: Statistic, scope: Scope, margins: &MetricMargins) -> Metric {
    let name = match statistic {
        Statistic::Percentile(p) => format!("{} {}", name_of_scope(&scope), percentile_name(p)),
        _ => Metric::new(statistic, Scope::All).name,
    };
    Metric { name, margin: margins.margin_of(statistic), ..Metric::new(statistic, scope) }
}

/// Its identifier in JSON, which never changes.
pub(super) fn id_of(metric: &Metric) -> String {
    let Statistic::Percentile(p) = metric.statistic else { return metric.name.clone() };
    let prefix = if metric.operation().is_some() { "op." } else { "" };
    format!("{prefix}{}.{}", name_of_scope(&metric.scope), percentile_name(p))
}

pub(super) fn unit_of(metric: &Metric) -> MetricUnit {
    match metric.statistic {
        Statistic::OfNodes(_) => MetricUnit::Plain,
        _ if metric.is_latency() => MetricUnit::Micros,
        _ => MetricUnit::PerSecond,
    }
}

/// The names of the primary metrics, in the order of tables.
pub const PRIMARY_METRIC_NAMES: [&str; PRIMARY_METRIC_COUNT] =
    ["throughput", "read p50", "read p99", "write p50", "write p99"];

/// The primary metrics, in the order of tables.
pub(super) fn primary_metrics(margins: &MetricMargins) -> [Metric; PRIMARY_METRIC_COUNT] {
    use OperationGroup::{All, Reads, Writes};
    use Statistic::{Percentile, Throughput};
    [
        (Throughput, All),
        (Percentile(0.5), Reads),
        (Percentile(0.99), Reads),
        (Percentile(0.5), Writes),
        (Percentile(0.99), Writes),
    ]
    .map(|(statistic, group)| period_metric(statistic, group.scope(), margins))
}

/// Further, exploratory metrics. Their p-values are not corrected.
pub(super) fn exploratory_metrics(
    periods: &[PeriodMetrics],
    margins: &MetricMargins,
) -> Vec<Metric> {
    use OperationGroup::{All, Reads, Writes};
    let of_groups = [(0.9, Reads), (0.9, Writes), (0.5, All), (0.99, All)];
    let mut list = Vec::from(of_groups.map(|(p, group)| (p, group.scope())));
    let mut names: Vec<&String> = Vec::new();
    for name in periods.iter().flat_map(|p| p.by_op.keys()) {
        if !names.contains(&name) {
            names.push(name);
            list.extend([0.5, 0.99].map(|p| (p, Scope::Operation(name.clone()))));
        }
    }
    let metric = |(p, scope)| period_metric(Statistic::Percentile(p), scope, margins);
    let of_nodes = Metric::list_for_nodes(periods.iter().flat_map(|it| it.node_figures.clone()));
    list.into_iter().map(metric).chain(of_nodes).collect()
}

/// The names of the two variants. Ratios are `b` / `a`.
#[derive(Debug, Clone, Copy)]
pub(super) struct VariantNames<'a> {
    pub a: &'a str,
    pub b: &'a str,
}

/// For a latency or a rate. It has no full stop.
pub(super) fn describe_verdict(
    estimate: &Estimate,
    verdict: ReportedVerdict,
    VariantNames { a, b }: VariantNames,
    advice: Option<SampleSizeAdvice>,
) -> String {
    let name = &estimate.metric.name;
    let margin = format_percent(estimate.metric.margin);
    let range = match estimate.interval {
        Some([low, high]) => format!("95 % confidence interval {}", format_ratio_range(low, high)),
        None => "no 95 % confidence interval yet".into(),
    };
    let size = describe_ratio(estimate.ratio, estimate.metric.unit.ratio_wording());
    let change = format!("{name}: {b} is {size} than {a} ({range})");
    match verdict {
        ReportedVerdict::Different => change,
        ReportedVerdict::DifferentMarginOpen => {
            format!("{change}; whether by more than your margin of {margin} is inconclusive")
        }
        ReportedVerdict::SmallerThanMargin => {
            format!("{change}; that is less than your margin of {margin}")
        }
        ReportedVerdict::NoRelevantDifference => {
            format!("{name}: no relevant difference (within ±{margin}; {range})")
        }
        ReportedVerdict::Inconclusive => {
            let so_far = format_ratio_short(estimate.ratio);
            let outlook = describe_outlook(estimate, advice);
            format!("{name}: inconclusive ({b} against {a} so far {so_far}, {range}); {outlook}")
        }
    }
}

/// A planned effect is relative to the smaller value. A decrease cannot exceed 100 %, so a large one
/// is shown relative to the larger value.
pub fn displayed_effect(effect: f64, measured_ratio: f64) -> f64 {
    let is_large_decrease = measured_ratio < 1.0 && effect > 0.25;
    if is_large_decrease { 1.0 - 1.0 / (1.0 + effect) } else { effect }
}

/// `about 12 more pairs would show a difference of 7.6 %`.
fn describe_outlook(estimate: &Estimate, advice: Option<SampleSizeAdvice>) -> String {
    if let Some(SampleSizeAdvice { effect, additional }) = advice {
        let pairs = more_pairs_label(additional.pairs);
        let effect = format_percent(displayed_effect(effect, estimate.ratio));
        return format!("about {pairs} would show a difference of {effect}");
    }
    match estimate.interval {
        Some([low, high]) => {
            format!("no more than {} apart", format_percent(high.max(1.0 / low) - 1.0))
        }
        None => "more pairs are needed".into(),
    }
}

/// `1 more pair`, `33 more pairs`.
pub fn more_pairs_label(pairs: u64) -> String {
    format!("{pairs} more {}", if pairs == 1 { "pair" } else { "pairs" })
}

fn format_percent(share: f64) -> String {
    let percent = share * 100.0;
    let is_whole = (percent - percent.round()).abs() < 1e-9;
    if is_whole { format!("{percent:.0} %") } else { format!("{percent:.1} %") }
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sides::Sides;

    use super::*;
    use crate::judgement::{Metric, Scope, Statistic};

    #[test]
    fn each_verdict_has_its_sentence() {
        use ReportedVerdict::*;
        let metric = Metric::new(Statistic::Percentile(0.5), Scope::All);
        let estimate =
            Estimate { interval: Some([1.1, 1.3]), ..Estimate::new(metric, Sides::new(1.0, 1.2)) };
        let change = "p50: B is 20 % slower than A (95 % confidence interval +10 % to +30 %)";
        for (verdict, start, end) in [
            (Different, change, "%)"),
            (DifferentMarginOpen, change, "by more than your margin of 5 % is inconclusive"),
            (SmallerThanMargin, change, "that is less than your margin of 5 %"),
            (NoRelevantDifference, "p50: no relevant difference (within ±5 %; 95 %", "%)"),
            (
                Inconclusive,
                "p50: inconclusive (B against A so far +20 %",
                "no more than 30 % apart",
            ),
        ] {
            let text = describe_verdict(&estimate, verdict, VariantNames { a: "A", b: "B" }, None);
            assert!(text.starts_with(start) && text.ends_with(end), "{text}");
        }
    }
}

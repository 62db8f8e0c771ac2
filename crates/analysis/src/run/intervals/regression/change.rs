//! Estimates how the metric of a rule has changed from the baseline.

use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_stats::sections::{
    RatioWithInterval, RunEstimates, SectionEstimate, section_percentiles_or_rates,
};

use super::{BaselineRule, RuleMetric, RunWithView};
use crate::judgement::Scope;
use crate::run::columns::StatColumn;
use crate::run::intervals::missing::missing_interval_message;
use crate::run::intervals::per_second::PerSecondLatencies;
use crate::run::intervals::widening::relative_bucket_width;
use crate::run::view::{Percentile, RunView, StatsRow};

/// Percentiles of service times are evaluated using cluster latencies, as long as the redirected
/// requests are at most this fraction of the requests above the percentile.
const MAX_REDIRECTED_SHARE: f64 = 0.1;

/// A change from the baseline.
pub(super) struct BaselineChange {
    /// Of the baseline.
    pub value: f64,
    pub ratio: f64,
    /// The interval of the ratio, or why there is none.
    pub interval: Result<[f64; 2], String>,
    /// The smallest and the largest ratio of a section of the run to one of the baseline.
    pub section_ratio_range: [f64; 2],
}

/// How a metric changed from the baseline, or why it can't be compared.
pub(super) fn change_from_baseline(
    rule: &BaselineRule,
    baseline: RunWithView<'_>,
    run: RunWithView<'_>,
    confidence_level: f64,
) -> Result<BaselineChange, String> {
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
        let problem = missing_interval_message(label, seconds.len(), found.as_ref());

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

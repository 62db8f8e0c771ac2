//! The five verdicts of a comparison, and their text.
//!
//! | difference shown | 95 % interval | equivalence shown | verdict |
//! | --- | --- | --- | --- |
//! | yes | outside the margin | no | different, larger than the margin |
//! | yes | partly outside the margin | no | different, margin open |
//! | yes | | yes | different, smaller than the margin |
//! | no | | yes | no relevant difference |
//! | no | | no | inconclusive, with the approximate number of pairs needed |
//!
//! A difference is shown if its p is at most 0.05, corrected for all primary metrics and all
//! comparisons with the first variant. Equivalence is shown if the p of equivalence, with the same
//! correction, is at most 0.05. A large p-value alone never leads to "no relevant difference",
//! because equivalence has to be shown (two one-sided tests; Schuirmann 1987). Margins are set
//! before the run.
//!
//! If pairs were added after an interim analysis, or the experiment stopped as soon as it was
//! decided, the e-process replaces both p-values: see [`super::e_process`].

use super::e_process;
use super::error::StatsError;
use super::paired::LogRatioInterval;
use super::power::{PLANNED_EFFECT_IN_MARGINS, RequiredPairs, pairs_needed};
use super::randomization::{PairedComparison, RandomizationTest};
use fwit_quantities::ratio::{
    ChangeWording, describe_ratio, format_ratio_range, format_ratio_short,
};

/// Whether lower or higher values are better.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BetterDirection {
    /// For latencies.
    Lower,
    /// For throughput.
    Higher,
}

/// A metric to compare, and the smallest difference that matters.
#[derive(Debug, Clone, PartialEq)]
pub struct ComparedMetric {
    /// The name in text, such as "read p50".
    pub name: String,
    /// Whether lower or higher values are better.
    pub better: BetterDirection,
    /// The smallest ratio that matters, minus 1: 0.05 is 5 %.
    pub margin: f64,
}

impl ComparedMetric {
    /// Throughput, with a margin of 5 %.
    pub fn throughput() -> Self {
        Self { name: "throughput".to_owned(), better: BetterDirection::Higher, margin: 0.05 }
    }

    /// A latency percentile such as ("read", 0.5). The margin is 5 % up to the median, 10 % up to
    /// p90, and 20 % for higher percentiles.
    pub fn latency(op: &str, p: f64) -> Self {
        let margin = if p <= 0.5 {
            0.05
        } else if p <= 0.9 {
            0.10
        } else {
            0.20
        };
        let percent = (p * 1e6).round() / 1e4;
        Self { name: format!("{op} p{percent}"), better: BetterDirection::Lower, margin }
    }

    /// The margin as a log ratio, ln(1 + margin).
    pub fn log_margin(&self) -> f64 {
        libm::log1p(self.margin)
    }
}

/// The names of the two variants. Ratios are `b` / `a`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VariantNames<'a> {
    /// The reference.
    pub a: &'a str,
    /// The variant compared with the reference.
    pub b: &'a str,
}

/// One of the five verdicts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MarginVerdict {
    /// B differs from A by more than the margin.
    LargerThanMargin,
    /// B differs from A, but it is undecided whether by more than the margin.
    MarginUndecided,
    /// B differs from A by less than the margin.
    SmallerThanMargin,
    /// No relevant difference: equivalent within the margin.
    Equivalent,
    /// There are too few pairs for a verdict.
    Inconclusive,
}

impl MarginVerdict {
    /// Whether the verdict is a difference of any size.
    pub fn is_difference(self) -> bool {
        matches!(
            self,
            MarginVerdict::LargerThanMargin
                | MarginVerdict::MarginUndecided
                | MarginVerdict::SmallerThanMargin
        )
    }
}

/// The number of additional pairs needed to show a true difference of a given size.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SampleSizeAdvice {
    /// The difference as a ratio, minus 1. Always above 0.
    pub effect: f64,
    /// Pairs needed in addition to the existing ones.
    pub additional: RequiredPairs,
}

/// A verdict with its statistics and text.
#[derive(Debug, Clone, PartialEq)]
pub struct MetricVerdict {
    pub verdict: MarginVerdict,
    /// p of the difference, corrected for the other metrics and comparisons.
    pub p: f64,
    /// p of equivalence, with the same correction.
    pub p_equivalence: f64,
    /// ln of the largest e-value so far, if all orders were random.
    pub log_e: Option<f64>,
    /// The 95 % confidence interval that matches the verdict. After an interim analysis, it is the
    /// anytime-valid one.
    pub interval: Option<LogRatioInterval>,
    /// The number of additional pairs that would show a difference which this experiment is too
    /// small for, based on the spread of its pairs. `None` if there are too few pairs to calculate
    /// it.
    pub sample_size_advice: Option<SampleSizeAdvice>,
    /// One sentence for the user, without a full stop.
    pub text: String,
}

/// The significance level of all tests.
pub const SIGNIFICANCE_LEVEL: f64 = 0.05;

/// The design of an experiment, as far as its verdicts depend on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InferenceDesign {
    /// The number of comparisons with the first variant.
    pub comparisons: usize,
    /// Whether the order of each pair was random, as by a fair coin. Only then are there e-values.
    pub random_order: bool,
    /// Whether pairs were added after an interim analysis, or the experiment stopped as soon as it
    /// was decided. If so, only e-values are used.
    pub is_sequential: bool,
    /// The minimum number of pairs that can show a difference.
    pub min_pairs: u64,
}

impl InferenceDesign {
    /// One comparison with a fixed number of pairs, and no interim analysis.
    pub const FIXED_SAMPLE: InferenceDesign =
        InferenceDesign { comparisons: 1, random_order: false, is_sequential: false, min_pairs: 6 };
}

/// ln of the smallest e-value that shows a difference at any time, for this number of metrics and
/// comparisons.
pub fn log_e_threshold(metrics: usize, comparisons: usize) -> f64 {
    libm::log((metrics * comparisons).max(1) as f64 / SIGNIFICANCE_LEVEL)
}

/// Calculates the verdicts for all metrics of one comparison. A difference is reported only if its
/// p is at most 0.05. This p is corrected for the other metrics by testing them with the same
/// random orders, and multiplied by the number of comparisons. If only e-values are used (see
/// [`InferenceDesign::is_sequential`]), the e-value has to be large enough instead. Without a
/// correction, about every fifth experiment with five metrics would report a difference where there
/// is none.
pub fn evaluate_metric_family(
    test: &RandomizationTest,
    family: &[(&ComparedMetric, &PairedComparison)],
    design: InferenceDesign,
    variants: VariantNames<'_>,
) -> Result<Vec<MetricVerdict>, StatsError> {
    let ratios: Vec<&[f64]> = family.iter().map(|(_, c)| c.log_ratios.as_slice()).collect();
    let margins: Vec<f64> = family.iter().map(|(m, _)| m.log_margin()).collect();
    let with_margins: Vec<(&[f64], f64)> =
        ratios.iter().copied().zip(margins.iter().copied()).collect();
    let times = design.comparisons.max(1) as f64;
    let p = test.adjusted_p_values(&ratios)?;
    let p_equivalence = test.adjusted_equivalence_p_values(&with_margins)?;
    let threshold = log_e_threshold(family.len(), design.comparisons);
    let mut list = Vec::with_capacity(family.len());
    for (i, (metric, comparison)) in family.iter().enumerate() {
        // The corrected p is never smaller than the metric's own, so that the verdict can't
        // contradict the interval.
        let p = (p[i] * times).min(1.0).max(comparison.p);
        let p_equivalence = (p_equivalence[i] * times).min(1.0);
        let log_e = design
            .random_order
            .then(|| e_process::log_e_values_for_difference(&comparison.log_ratios, margins[i]))
            .transpose()?
            .map(|path| e_process::max_log_e_value(&path));
        let (is_different, is_equivalent, interval) = if design.is_sequential {
            let is_equivalent =
                e_process::log_e_values_for_equivalence(&comparison.log_ratios, margins[i])?;
            let interval = e_process::anytime_valid_interval(
                &comparison.log_ratios,
                margins[i],
                SIGNIFICANCE_LEVEL,
            )?;
            let enough = |log: f64| design.random_order && log >= threshold;
            let interval = interval.filter(|_| design.random_order);
            (
                log_e.is_some_and(enough),
                enough(e_process::max_log_e_value(&is_equivalent)),
                interval,
            )
        } else {
            (p <= SIGNIFICANCE_LEVEL, p_equivalence <= SIGNIFICANCE_LEVEL, comparison.ci95)
        };
        let verdict = select_verdict(is_different, is_equivalent, interval, margins[i]);
        let advice = advise_sample_size(
            metric,
            comparison,
            family.len() * design.comparisons.max(1),
            design.min_pairs,
        );
        let text = describe_verdict(metric, comparison, interval, variants, verdict, advice);
        list.push(MetricVerdict {
            verdict,
            p,
            p_equivalence,
            log_e,
            interval,
            sample_size_advice: advice,
            text,
        });
    }
    Ok(list)
}

fn select_verdict(
    is_different: bool,
    is_equivalent: bool,
    interval: Option<LogRatioInterval>,
    margin: f64,
) -> MarginVerdict {
    let beyond = interval.is_some_and(|i| i.low > margin || i.high < -margin);
    match (is_different, is_equivalent) {
        (true, true) => MarginVerdict::SmallerThanMargin,
        (true, false) if beyond => MarginVerdict::LargerThanMargin,
        (true, false) => MarginVerdict::MarginUndecided,
        (false, true) => MarginVerdict::Equivalent,
        (false, false) => MarginVerdict::Inconclusive,
    }
}

/// Advice to add more pairs than this is not shown.
const MAX_ADVISED_PAIRS: u64 = 50;

/// The additional pairs needed to show a difference of 1.5 margins, or the observed difference if
/// that is larger. If there are enough pairs for this already, the advice is for 1 margin, then for
/// half a margin. `None` if more than [`MAX_ADVISED_PAIRS`] pairs are needed.
fn advise_sample_size(
    metric: &ComparedMetric,
    comparison: &PairedComparison,
    tests: usize,
    min_pairs: u64,
) -> Option<SampleSizeAdvice> {
    let existing_pairs = comparison.log_ratios.len() as u64;
    let plan_for = |margins: f64| {
        let effect = (margins * metric.log_margin()).max(comparison.estimate.abs());
        let needed = pairs_needed(
            comparison.sd,
            comparison.degrees_of_freedom,
            effect,
            SIGNIFICANCE_LEVEL / tests as f64,
            min_pairs,
        )
        .ok()?;
        let pairs = needed.pairs.checked_sub(existing_pairs).filter(|more| *more > 0)?;
        let more = RequiredPairs { pairs, upper_bound: needed.upper_bound - existing_pairs };
        Some(SampleSizeAdvice { effect: libm::expm1(effect), additional: more })
    };
    let advice = [PLANNED_EFFECT_IN_MARGINS, 1.0, 0.5].into_iter().find_map(plan_for);
    advice.filter(|advice| advice.additional.pairs <= MAX_ADVISED_PAIRS)
}

fn describe_verdict(
    metric: &ComparedMetric,
    comparison: &PairedComparison,
    interval: Option<LogRatioInterval>,
    variants: VariantNames<'_>,
    verdict: MarginVerdict,
    advice: Option<SampleSizeAdvice>,
) -> String {
    let (name, margin) = (&metric.name, format_percent(metric.margin));
    let range = interval.map_or_else(
        || "no 95 % confidence interval yet".to_owned(),
        |i| {
            format!(
                "95 % confidence interval {}",
                format_ratio_range(libm::exp(i.low), libm::exp(i.high))
            )
        },
    );
    let change = describe_change(metric.better, comparison.estimate, variants);
    match verdict {
        MarginVerdict::LargerThanMargin => format!("{name}: {change} ({range})"),
        MarginVerdict::MarginUndecided => {
            format!(
                "{name}: {change} ({range}); whether by more than your margin of {margin} is \
                 inconclusive"
            )
        }
        MarginVerdict::SmallerThanMargin => {
            format!("{name}: {change} ({range}); that is less than your margin of {margin}")
        }
        MarginVerdict::Equivalent => {
            format!("{name}: no relevant difference (within \u{b1}{margin}; {range})")
        }
        MarginVerdict::Inconclusive => {
            let so_far = format_ratio_short(comparison.ratio());
            let largest = interval.map(|i| libm::expm1(i.low.abs().max(i.high.abs())));
            let needed = match (advice, largest) {
                (Some(advice), _) => describe_sample_size_advice(advice),
                (None, Some(largest)) => format!("no more than {} apart", format_percent(largest)),
                (None, None) => "more pairs are needed".to_owned(),
            };
            format!(
                "{name}: inconclusive ({} against {} so far {so_far}, {range}); {needed}",
                variants.b, variants.a
            )
        }
    }
}

/// For example, "about 12 more pairs would show a difference of 7.6 %".
fn describe_sample_size_advice(advice: SampleSizeAdvice) -> String {
    format!(
        "about {} would show a difference of {}",
        more_pairs_label(advice.additional.pairs),
        format_percent(advice.effect)
    )
}

/// For example, "1 more pair" or "33 more pairs".
pub fn more_pairs_label(pairs: u64) -> String {
    format!("{pairs} more {}", if pairs == 1 { "pair" } else { "pairs" })
}

/// For example, "sticky is 12.3 % faster than random".
fn describe_change(better: BetterDirection, log_ratio: f64, variants: VariantNames<'_>) -> String {
    let kind = match better {
        BetterDirection::Lower => ChangeWording::Latency,
        BetterDirection::Higher => ChangeWording::Magnitude,
    };
    let change = describe_ratio(libm::exp(log_ratio), kind);
    format!("{} is {change} than {}", variants.b, variants.a)
}

fn format_percent(share: f64) -> String {
    let p = share * 100.0;
    if (p - p.round()).abs() < 1e-9 { format!("{p:.0} %") } else { format!("{p:.1} %") }
}

#[cfg(test)]
#[path = "verdict_tests.rs"]
mod tests;

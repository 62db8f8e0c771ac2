//! Tests the metrics of one comparison together, for a difference and for equivalence.
//!
//! A difference is shown if its p is at most 0.05, corrected for all primary metrics and all
//! comparisons with the first variant. Equivalence is shown if the p of equivalence, with the same
//! correction, is at most 0.05. A large p-value alone never leads to "no relevant difference",
//! because equivalence has to be shown (two one-sided tests; Schuirmann 1987). Margins are set
//! before the run.
//!
//! If pairs were added after an interim analysis, or the experiment stopped as soon as it was
//! decided, the e-process replaces both p-values: see [`super::e_process`].

mod advice;

pub use advice::SampleSizeAdvice;

use self::advice::advise_sample_size;
use crate::e_process;
use crate::error::StatsError;
use crate::paired::LogRatioInterval;
use crate::randomization::{PairedComparison, RandomizationTest};

/// The results of one metric's tests.
#[derive(Debug, Clone, PartialEq)]
pub struct MetricTests {
    pub is_different: bool,
    pub is_equivalent: bool,
    /// Whether the whole confidence interval is outside the margin.
    pub is_beyond_margin: bool,
    /// p of the difference, corrected for the other metrics and comparisons.
    pub p: f64,
    /// p of equivalence, with the same correction.
    pub p_equivalence: f64,
    /// ln of the largest e-value so far, if all orders were random.
    pub log_e: Option<f64>,
    /// The 95 % confidence interval that matches the tests. After an interim analysis, it is the
    /// anytime-valid one.
    pub interval: Option<LogRatioInterval>,
    /// The number of additional pairs that would show a difference which this experiment is too
    /// small for, based on the spread of its pairs. `None` if there are too few pairs to calculate
    /// it.
    pub sample_size_advice: Option<SampleSizeAdvice>,
}

/// The significance level of all tests.
pub const SIGNIFICANCE_LEVEL: f64 = 0.05;

/// The design of an experiment, as far as its tests depend on it.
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

/// Tests all metrics of one comparison. Each has its margin as a log ratio. A difference is
/// reported only if its p is significant. This p is corrected for the other metrics by testing them
/// with the same random orders, and multiplied by the number of comparisons. If only e-values are
/// used (see [`InferenceDesign::is_sequential`]), the e-value has to be large enough instead.
/// Without a correction, about every fifth experiment with five metrics would report a difference
/// where there is none.
pub fn evaluate_metric_family(
    test: &RandomizationTest,
    family: &[(f64, &PairedComparison)],
    design: InferenceDesign,
) -> Result<Vec<MetricTests>, StatsError> {
    let ratios: Vec<&[f64]> = family.iter().map(|(_, c)| c.log_ratios.as_slice()).collect();
    let with_margins: Vec<(&[f64], f64)> =
        family.iter().map(|(margin, c)| (c.log_ratios.as_slice(), *margin)).collect();
    let p_values = test.adjusted_p_values(&ratios)?;
    let equivalence_p_values = test.adjusted_equivalence_p_values(&with_margins)?;
    let comparisons = design.comparisons.max(1);
    let correct_for_comparisons = |p: f64| (p * comparisons as f64).min(1.0);
    let threshold = log_e_threshold(family.len(), design.comparisons);

    let mut results = Vec::with_capacity(family.len());
    for (index, &(margin, comparison)) in family.iter().enumerate() {
        // The corrected p is never smaller than the metric's own, so that the test can't
        // contradict the interval.
        let p = correct_for_comparisons(p_values[index]).max(comparison.p);
        let p_equivalence = correct_for_comparisons(equivalence_p_values[index]);
        let log_e = if design.random_order {
            let path = e_process::log_e_values_for_difference(&comparison.log_ratios, margin)?;
            Some(e_process::max_log_e_value(&path))
        } else {
            None
        };
        let Decision { is_different, is_equivalent, interval } = if design.is_sequential {
            decide_by_e_values(&comparison.log_ratios, margin, log_e, threshold)?
        } else {
            Decision {
                is_different: p <= SIGNIFICANCE_LEVEL,
                is_equivalent: p_equivalence <= SIGNIFICANCE_LEVEL,
                interval: comparison.ci95,
            }
        };
        let tests = family.len() * comparisons;
        results.push(MetricTests {
            is_different,
            is_equivalent,
            is_beyond_margin: interval.is_some_and(|ends| ends.low > margin || ends.high < -margin),
            p,
            p_equivalence,
            log_e,
            interval,
            sample_size_advice: advise_sample_size(margin, comparison, tests, design.min_pairs),
        });
    }
    Ok(results)
}

/// What one metric's data show, and the confidence interval of the same method.
#[derive(Default)]
struct Decision {
    is_different: bool,
    is_equivalent: bool,
    interval: Option<LogRatioInterval>,
}

/// `log_e` is the evidence for a difference. It is `None` if the orders were not random, and
/// nothing is shown then.
fn decide_by_e_values(
    log_ratios: &[f64],
    margin: f64,
    log_e: Option<f64>,
    threshold: f64,
) -> Result<Decision, StatsError> {
    let equivalence_path = e_process::log_e_values_for_equivalence(log_ratios, margin)?;
    let Some(log_e) = log_e else { return Ok(Decision::default()) };
    Ok(Decision {
        is_different: log_e >= threshold,
        is_equivalent: e_process::max_log_e_value(&equivalence_path) >= threshold,
        interval: e_process::anytime_valid_interval(log_ratios, margin, SIGNIFICANCE_LEVEL)?,
    })
}

#[cfg(test)]
#[path = "metric_family_tests.rs"]
mod tests;

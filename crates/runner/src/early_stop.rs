//! Thresholds that abort a run once it is statistically certain that they are violated.
//!
//! A metric varies a lot in the first seconds, and it is checked every second. If its estimate were
//! compared with the limit each time, a run with a true p95 of 48 ms would exceed 50 ms at least
//! once in half of all cases. Its confidence bound from [`fwit_stats::sequential`] is therefore
//! compared instead.

use fwit_analysis::run::threshold::format_threshold_value;
use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, StatsRow};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::{LiveRun, ViolatedThreshold};
use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::Threshold;
use fwit_plan::plan::threshold::{ComparisonOperator, threshold_name};
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::Micros;
use fwit_run_file::health::ThresholdResult;
use fwit_stats::histogram::{histogram_mean, recorded_buckets};
use fwit_stats::sequential::{self, BatchedRatioEstimator, ConfidenceBounds};
use fwit_stats::survival::times_compared_with_limit;
use hdrhistogram::Histogram;

/// Measured time between checks, and before the first one.
const CHECK_INTERVAL: Micros = Micros(1_000_000);

/// State that is carried from one threshold check to the next.
#[derive(Debug, Default)]
pub struct ThresholdCheckHistory {
    /// Whole seconds of the measured window at the last check.
    last_checked_second: u64,
    /// One entry per threshold of the plan.
    batches: Vec<BatchedRatioEstimator>,
    /// Whether a request of the measured window had ended at the last check.
    had_finished_request: bool,
}

impl ThresholdCheckHistory {
    /// Stops the run if an aborting threshold is certainly violated. Checks at most once per second
    /// of the measured window, however often it is called.
    pub fn enforce_abort_thresholds<T: Transport, C: Clock>(
        &mut self,
        run: &LiveRun<T, C>,
        live: &LiveSnapshot,
    ) {
        let recorder = run.shared.recording.recorder.borrow();
        let RunWindows { start, measured_from: from, measured_to: to } = recorder.window_bounds();
        let measured = Micros(live.elapsed_us).since(from.since(start));
        let seconds = measured.0 / CHECK_INTERVAL.0;
        let is_stopped = run.stopping_threshold().is_some();
        if live.phase != LiveRunPhase::Measuring
            || seconds <= self.last_checked_second
            || is_stopped
        {
            return;
        }

        self.last_checked_second = seconds;
        let thresholds = &run.shared.plan.thresholds;
        let aborting_count = thresholds.iter().filter(|t| t.abort).count();
        let planned = to.since(from).0.div_ceil(CHECK_INTERVAL.0);
        let alpha = sequential::bonferroni_alpha_per_look(planned, aborting_count);
        let has_finished_request = live.view.total.successes() + live.view.total.errors() > 0;
        let is_first_with_data = has_finished_request && !self.had_finished_request;
        self.had_finished_request = has_finished_request;
        self.batches.resize(thresholds.len(), BatchedRatioEstimator::default());

        let check = ThresholdCheckInput {
            recorder: &recorder,
            live,
            measured,
            has_finished_request,
            is_first_with_data,
            alpha,
        };
        let list = thresholds.iter().zip(&live.view.file.thresholds).zip(&mut self.batches);
        let mut failed = None;
        for ((threshold, result), batches) in list.filter(|((t, _), _)| t.abort) {
            let bounds = check.update_confidence_bounds(threshold, result, batches);
            if failed.is_none()
                && let Some(bounds) = bounds
                && is_certainly_violated(threshold.operator, threshold.limit, bounds)
            {
                failed = Some(ViolatedThreshold {
                    text: threshold.text.clone(),
                    reason: describe_violated_bound(threshold, bounds),
                });
            }
        }
        drop(recorder);
        if let Some(threshold) = failed {
            run.stop_for_threshold(threshold);
        }
    }
}

/// The inputs of one check of the thresholds.
struct ThresholdCheckInput<'a> {
    recorder: &'a Recorder,
    live: &'a LiveSnapshot,
    measured: Micros,
    /// Whether a request of the measured window has ended.
    has_finished_request: bool,
    /// Whether this is the first check at which one had.
    is_first_with_data: bool,
    alpha: f64,
}

/// Whether all values between the bounds violate the threshold.
fn is_certainly_violated(
    operator: ComparisonOperator,
    limit: f64,
    ConfidenceBounds { low, high }: ConfidenceBounds,
) -> bool {
    match operator {
        ComparisonOperator::Less => low >= limit,
        ComparisonOperator::AtMost => low > limit,
        ComparisonOperator::More => high <= limit,
        ComparisonOperator::AtLeast => high < limit,
        ComparisonOperator::Equal => low > limit || high < limit,
    }
}

impl ThresholdCheckInput<'_> {
    /// Adds the current data to `batches` and returns confidence bounds for the metric; `None` if
    /// there are none yet.
    fn update_confidence_bounds(
        &self,
        threshold: &Threshold,
        result: &ThresholdResult,
        batches: &mut BatchedRatioEstimator,
    ) -> Option<ConfidenceBounds> {
        let empty_row = StatsRow::default();
        let row = self.live.view.row(threshold.op.as_deref()).unwrap_or(&empty_row);
        match threshold.statistic {
            statistic if statistic.is_latency() => self.update_latency_bounds(threshold, batches),
            Statistic::ERRORS => {
                let errors = row.errors() as f64;
                let successes = row.successes() as f64;
                batches.record_cumulative_sums(errors, errors + successes);
                sequential::proportion_bounds(batches, self.alpha)
            }
            // The rate is measured from the end of the window's first request on: the time before
            // that depends on how long requests take, not on the rate.
            Statistic::Throughput => {
                let successes = row.successes() as f64;
                let seconds = self.measured.as_secs();
                if self.is_first_with_data || !self.has_finished_request {
                    batches.set_initial_sums(successes, seconds);
                } else {
                    batches.record_cumulative_sums(successes, seconds);
                }
                sequential::rate_bounds(batches, self.alpha)
            }
            Statistic::Health => result.value.map(|v| ConfidenceBounds { low: v, high: v }),
            // The longest outage can only grow.
            Statistic::OUTAGE => {
                result.value.map(|ms| ConfidenceBounds { low: ms * 1e3, high: f64::INFINITY })
            }
            _ => None,
        }
    }

    fn update_latency_bounds(
        &self,
        threshold: &Threshold,
        batches: &mut BatchedRatioEstimator,
    ) -> Option<ConfidenceBounds> {
        let Threshold { statistic, measure, .. } = *threshold;
        let matches_op = |op: &str, _: &str| threshold.op.as_ref().is_none_or(|name| name == op);
        let mut flows = self.live.view.file.flows.iter();
        let of_flow = flows.find(|flow| threshold.op.as_ref() == Some(&flow.name));
        let measured = self.recorder.measurements();
        let histogram = match of_flow {
            Some(flow) => times_compared_with_limit(
                &flow.durations.to_histogram(),
                &flow.censored_histogram(),
                threshold.limit,
            ),
            None => times_compared_with_limit(
                &measured.success_latency_histogram(measure, &matches_op),
                &measured.censored_histogram(measure, &matches_op),
                threshold.limit,
            ),
        };
        let n = histogram.len() as f64;
        match statistic {
            // The maximum can only grow.
            Statistic::Max => (n > 0.0)
                .then(|| ConfidenceBounds { low: histogram.max() as f64, high: f64::INFINITY }),
            Statistic::Mean => {
                batches.record_cumulative_sums(histogram_mean(&histogram) * n, n);
                sequential::mean_bounds(&histogram, batches, self.alpha)
            }
            Statistic::Percentile(p) => {
                batches.record_cumulative_sums(count_at_or_above(&histogram, threshold.limit), n);
                sequential::quantile_bounds(&histogram, p, batches, self.alpha)
            }
            _ => None,
        }
    }
}

fn count_at_or_above(histogram: &Histogram<u64>, limit: f64) -> f64 {
    let buckets = recorded_buckets(histogram).into_iter();
    let counts = buckets.filter(|(lowest, _)| *lowest as f64 >= limit).map(|(_, count)| count);
    counts.sum::<u64>() as f64
}

/// The bound that ended the run, as text: “p95 at least 51.2 ms, with the limit 50.0 ms”.
fn describe_violated_bound(
    threshold: &Threshold,
    ConfidenceBounds { low, high }: ConfidenceBounds,
) -> Option<String> {
    let below = match threshold.operator {
        ComparisonOperator::Less | ComparisonOperator::AtMost => false,
        ComparisonOperator::More | ComparisonOperator::AtLeast => true,
        ComparisonOperator::Equal => high < threshold.limit,
    };
    let (bound, side) = if below { (high, "at most") } else { (low, "at least") };
    let statistic = threshold.statistic;
    // These have no confidence bound, and the threshold's own text is enough.
    if matches!(statistic, Statistic::Health | Statistic::OUTAGE) {
        return None;
    }
    let [bound, limit] = [bound, threshold.limit].map(|it| format_threshold_value(statistic, it));
    Some(format!("{} {side} {bound}, with the limit {limit}", threshold_name(statistic)))
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::threshold::parse_threshold;
    use fwit_stats::histogram::new_latency_histogram;

    use super::*;

    #[test]
    fn compares_confidence_bound_with_limit() {
        let message_if_violated = |text: &str, low: f64, high: f64| {
            let t = parse_threshold(text, &["get"]).unwrap();
            let bounds = ConfidenceBounds { low, high };
            is_certainly_violated(t.operator, t.limit, bounds)
                .then(|| describe_violated_bound(&t, bounds).unwrap_or_default())
        };
        assert_eq!(message_if_violated("service.p95 < 50ms", 49e3, 70e3), None);
        let text = message_if_violated("get.service.p95 < 50ms", 51_234.0, 70e3).unwrap();
        assert_eq!(text, "p95 at least 51.2 ms, with the limit 50.0 ms");
        assert_eq!(message_if_violated("service.mean <= 50ms", 50e3, 70e3), None);
        // For a minimum, the upper bound is compared.
        assert_eq!(message_if_violated("rate > 200/s", 150.0, 210.0), None);
        let text = message_if_violated("rate > 200/s", 150.0, 180.0).unwrap();
        assert_eq!(text, "rate at most 180/s, with the limit 200/s");
        // The maximum may still grow.
        assert_eq!(message_if_violated("service.max >= 50ms", 20e3, f64::INFINITY), None);
        let text = message_if_violated("errors = 0", 0.012, 0.03).unwrap();
        assert_eq!(text, "errors at least 1.20%, with the limit 0%");
        assert_eq!(message_if_violated("health = healthy", 1.0, 1.0), Some(String::new()));
    }

    #[test]
    fn values_at_the_limit_count_as_above() {
        let mut histogram = new_latency_histogram();
        [10, 50, 51, 90].into_iter().for_each(|v| histogram.record(v).unwrap());
        assert_eq!(count_at_or_above(&histogram, 50.0), 3.0);
    }
}

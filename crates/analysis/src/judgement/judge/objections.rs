//! Finds the differences in the work of two sides that make a metric's outcome unreliable.

use super::Certainty;
use crate::judgement::evidence::{Estimate, Reason};
use crate::judgement::metric::Metric;
use crate::judgement::statistic::{ResponseClass, Statistic};
use crate::judgement::work::{MIN_ERROR_RISE, WorkDifference};

/// In a closed load, the rate of one operation depends on all others.
fn judged_operation(metric: &Metric) -> Option<&str> {
    metric.operation().filter(|_| metric.is_latency())
}

/// What distorts a metric in both directions.
fn what_distorts(metric: &Metric, work: &WorkDifference) -> Option<Reason> {
    if work.mix_differs && judged_operation(metric).is_none() {
        return Some(Reason::Mix);
    }
    if work.rate_differs && metric.statistic == Statistic::Throughput {
        return Some(Reason::OtherRate);
    }
    (work.latencies_include_failures && metric.is_latency()).then_some(Reason::FailuresInLatency)
}

/// What else than the system could have caused the measured change.
pub(super) fn what_could_explain(estimate: &Estimate, work: &WorkDifference) -> Option<Reason> {
    let Estimate { metric, flaw, .. } = estimate;
    let looks_better = estimate.looks_better();
    // Failed requests are in neither latency nor throughput, so fewer of them excuse nothing.
    let shift = work.shifts_of(judged_operation(metric)).find(|shift| {
        (shift.rise() > 0.0) == looks_better
            && (looks_better || shift.class != ResponseClass::Errors)
    });
    let unsent = work.has_unsent_load;
    let better_side_sent_less = if looks_better { unsent.candidate } else { unsent.baseline };
    let has_less_load = metric.is_latency() && better_side_sent_less;
    (shift.map(|shift| Reason::Responses(shift.class)))
        .or(what_distorts(metric, work))
        .or(has_less_load.then_some(Reason::UnsentLoad))
        .or(*flaw)
}

/// A rise of cheap responses that is too small to explain a gain, but forbids calling it one.
pub(super) fn what_prevents_better(
    metric: &Metric,
    certainty: Certainty,
    work: &WorkDifference,
) -> Option<Reason> {
    // Few requests prove neither the gain nor the errors.
    let is_doubtful =
        certainty == Certainty::Unconfirmed && work.error_rise(metric) > MIN_ERROR_RISE;
    let class = work.lesser_rise(judged_operation(metric)).map(|rise| rise.class);
    class.or(is_doubtful.then_some(ResponseClass::Errors)).map(Reason::Responses)
}

pub(super) fn what_could_hide_a_regression(
    metric: &Metric,
    work: &WorkDifference,
) -> Option<Reason> {
    // Errors lower the throughput, and so hide nothing there.
    let rise = work.shifts_of(judged_operation(metric)).find(|shift| {
        shift.rise() > 0.0
            && (metric.is_latency() || shift.class != ResponseClass::Errors || shift.has_lost_most)
    });
    (rise.map(|shift| Reason::Responses(shift.class)))
        .or(what_distorts(metric, work))
        .or((metric.is_latency() && work.has_unsent_load.candidate).then_some(Reason::UnsentLoad))
}

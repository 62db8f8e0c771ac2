//! Thresholds that end a run. They do so only when it is certain that the figure exceeds its limit.
//!
//! In the first seconds a figure varies a lot, and it is checked every second. If the figure itself
//! were compared with the limit each time, a run with a true p95 of 48 ms would exceed 50 ms at
//! least once in half of all cases. Therefore its confidence bound is compared with the limit,
//! using [`fwit_stats::sequential`].

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::recorder::Recorder;
use fwit_model::plan::Threshold;
use fwit_model::plan::threshold::{Metric, Sign, Stat};
use fwit_quantities::units::{Micros, three_digits};
use fwit_stats::sequential::{self, Batches, Bounds};
use hdrhistogram::Histogram;

use crate::report::RunReport;
use fwit_report::run::compare::percentile_name;
use fwit_report::run::view::{Live, Phase, Row};
use fwit_run::verdict::ThresholdResult;

/// A threshold can't end a run before this much was measured.
const GRACE: Micros = Micros(1_000_000);

/// State of the checks of a run, kept between them.
#[derive(Debug, Default)]
pub struct Looks {
    /// Whole seconds of the measured window at the last check.
    seconds: u64,
    /// One entry per threshold of the plan.
    batches: Vec<Batches>,
    /// Whether a request of the measured window had ended at the last check.
    ended: bool,
}

impl<T: Transport, C: Clock> RunReport<'_, T, C> {
    /// Ends the run if a threshold that may end it is certainly exceeded. Checks at most once per
    /// second of the measured window, however often it is called.
    pub fn enforce(&self, live: &Live, looks: &mut Looks) {
        let run: &LiveRun<T, C> = self.run;
        let recorder = run.shared.recorder.borrow();
        let (start, from, to) = recorder.windows();
        let measured = Micros(live.elapsed_us).since(from.since(start));
        let seconds = measured.0 / GRACE.0;
        let over = run.stopped_by.borrow().is_some();
        if live.phase != Phase::Measuring || seconds <= looks.seconds || over {
            return;
        }
        looks.seconds = seconds;
        let thresholds = &run.shared.plan.thresholds;
        let may_end = thresholds.iter().filter(|t| t.abort).count();
        let planned = to.since(from).0.div_ceil(GRACE.0);
        let alpha = sequential::alpha_of_a_look(planned, may_end);
        let ended = live.total.answers() + live.total.errors() > 0;
        let begins = ended && !looks.ended;
        looks.ended = ended;
        looks.batches.resize(thresholds.len(), Batches::default());
        let list = thresholds.iter().zip(&live.thresholds).zip(&mut looks.batches);
        let mut failed = None;
        for ((threshold, result), batches) in list.filter(|((t, _), _)| t.abort) {
            let look = Look { recorder: &recorder, live, measured, ended, begins, alpha };
            let bounds = look.bounds(threshold, result, batches);
            if let (None, Some(bounds)) = (&failed, bounds)
                && past(threshold.sign, threshold.limit, bounds)
            {
                failed = Some((threshold.text.clone(), words(threshold, bounds)));
            }
        }
        drop(recorder);
        if failed.is_some() {
            run.stopped_by.replace(failed);
            run.stop();
        }
    }
}

/// One check of a run.
struct Look<'a> {
    recorder: &'a Recorder,
    live: &'a Live,
    measured: Micros,
    /// Whether a request of the measured window has ended.
    ended: bool,
    /// Whether this is the first check at which one had.
    begins: bool,
    alpha: f64,
}

impl Look<'_> {
    /// Adds the current data, and returns confidence bounds for the figure; `None` if there are
    /// none yet.
    fn bounds(
        &self,
        threshold: &Threshold,
        result: &ThresholdResult,
        batches: &mut Batches,
    ) -> Option<Bounds> {
        let none = Row::default();
        let row = match &threshold.op {
            None => &self.live.total,
            Some(op) => self.live.by_op.iter().find(|r| r.op.as_ref() == Some(op)).unwrap_or(&none),
        };
        match threshold.metric {
            Metric::Latency(measure, stat) => {
                let wanted =
                    |op: &str, _: &str| threshold.op.as_ref().is_none_or(|name| name == op);
                let histogram = self.recorder.measurements().answers(measure, &wanted);
                let n = histogram.len() as f64;
                match stat {
                    // The maximum can only grow.
                    Stat::Max => (n > 0.0)
                        .then(|| Bounds { low: histogram.max() as f64, high: f64::INFINITY }),
                    Stat::Mean => {
                        batches.look(histogram.mean() * n, n);
                        sequential::mean(&histogram, batches, self.alpha)
                    }
                    Stat::Percentile(p) => {
                        batches.look(above(&histogram, threshold.limit), n);
                        sequential::quantile(&histogram, p, batches, self.alpha)
                    }
                }
            }
            Metric::Errors => {
                let (errors, answers) = (row.errors() as f64, row.answers() as f64);
                batches.look(errors, errors + answers);
                sequential::share(batches, self.alpha)
            }
            // The rate is measured from the end of the window's first request on: the time before
            // that depends on how long requests take, not on the rate.
            Metric::Rate => {
                let (answers, seconds) = (row.answers() as f64, self.measured.as_secs());
                if self.begins || !self.ended {
                    batches.begin(answers, seconds);
                } else {
                    batches.look(answers, seconds);
                }
                sequential::rate(batches, self.alpha)
            }
            Metric::Health => result.value.map(|v| Bounds { low: v, high: v }),
            Metric::LostEvents | Metric::LostEventShare => None,
        }
    }
}

/// Number of values that are at the limit or above.
fn above(histogram: &Histogram<u64>, limit: f64) -> f64 {
    let at_least = |value: u64| histogram.lowest_equivalent(value) as f64 >= limit;
    let cells = histogram.iter_recorded();
    let counts = cells.filter(|c| at_least(c.value_iterated_to())).map(|c| c.count_at_value());
    counts.sum::<u64>() as f64
}

/// Whether all values between the bounds violate the threshold.
fn past(sign: Sign, limit: f64, Bounds { low, high }: Bounds) -> bool {
    match sign {
        Sign::Less => low >= limit,
        Sign::AtMost => low > limit,
        Sign::More => high <= limit,
        Sign::AtLeast => high < limit,
        Sign::Equal => low > limit || high < limit,
    }
}

/// The bound that ended the run, as text: “p95 at least 51.2 ms, with the limit 50.0 ms”.
fn words(threshold: &Threshold, Bounds { low, high }: Bounds) -> String {
    let below = match threshold.sign {
        Sign::Less | Sign::AtMost => false,
        Sign::More | Sign::AtLeast => true,
        Sign::Equal => high < threshold.limit,
    };
    let (bound, side) = if below { (high, "at most") } else { (low, "at least") };
    let figure = |value: f64| match threshold.metric {
        Metric::Latency(..) => Micros(value.round() as u64).to_string(),
        Metric::Errors => format!("{}%", three_digits(100.0 * value)),
        _ => format!("{}/s", three_digits(value)),
    };
    let name = match threshold.metric {
        Metric::Latency(_, Stat::Percentile(p)) => percentile_name(p),
        Metric::Latency(_, Stat::Mean) => "mean".into(),
        Metric::Latency(_, Stat::Max) => "max".into(),
        Metric::Errors => "errors".into(),
        Metric::Rate => "rate".into(),
        // These have no bound, and the threshold's own text is enough.
        Metric::Health | Metric::LostEvents | Metric::LostEventShare => return String::new(),
    };
    format!("{name} {side} {}, with the limit {}", figure(bound), figure(threshold.limit))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::plan::threshold::parse;
    use fwit_stats::histogram::new_histogram;

    #[test]
    fn a_bound_and_not_the_value_is_held_against_the_limit() {
        let words_if_past = |text: &str, low: f64, high: f64| {
            let t = parse(text, &["get"]).unwrap();
            let bounds = Bounds { low, high };
            past(t.sign, t.limit, bounds).then(|| words(&t, bounds))
        };
        assert_eq!(words_if_past("service.p95 < 50ms", 49e3, 70e3), None);
        let text = words_if_past("get.service.p95 < 50ms", 51_234.0, 70e3).unwrap();
        assert_eq!(text, "p95 at least 51.2 ms, with the limit 50.0 ms");
        assert_eq!(words_if_past("service.mean <= 50ms", 50e3, 70e3), None);
        // For a minimum, the upper bound is compared.
        assert_eq!(words_if_past("rate > 200/s", 150.0, 210.0), None);
        let text = words_if_past("rate > 200/s", 150.0, 180.0).unwrap();
        assert_eq!(text, "rate at most 180/s, with the limit 200/s");
        // The maximum may still grow.
        assert_eq!(words_if_past("service.max >= 50ms", 20e3, f64::INFINITY), None);
        let text = words_if_past("errors = 0", 0.012, 0.03).unwrap();
        assert_eq!(text, "errors at least 1.20%, with the limit 0%");
        assert_eq!(words_if_past("health = healthy", 1.0, 1.0), Some(String::new()));
    }

    #[test]
    fn values_at_the_limit_count_as_above() {
        let mut histogram = new_histogram();
        [10, 50, 51, 90].into_iter().for_each(|v| histogram.record(v).unwrap());
        assert_eq!(above(&histogram, 50.0), 3.0);
    }
}

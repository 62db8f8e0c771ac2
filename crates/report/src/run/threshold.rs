//! Checks thresholds against the numbers so far.

use super::view::{Measure, PERCENTILES, Row, RunView, Shown, SubscribersFile, Summary, shown};
use fwit_model::plan::Threshold;
use fwit_model::plan::threshold::{Metric, Stat};
use fwit_quantities::units::{Micros, three_digits};
use fwit_run::counted::thousands;
use fwit_run::verdict::{HealthVerdict, ThresholdResult};

/// Shortest measured time for a rate, s.
const RATE_FROM_S: f64 = 2.0;
/// Fewest requests for a share of errors.
const ERRORS_FROM: u64 = 20;

/// The numbers that thresholds are evaluated on.
#[derive(Clone, Copy, Debug)]
pub struct ThresholdInput<'a> {
    pub total: &'a Row,
    pub by_op: &'a [Row],
    pub events: &'a SubscribersFile,
    pub health: HealthVerdict,
    /// The time that was measured so far, s.
    pub measured_s: f64,
}

impl<'a> From<&'a RunView> for ThresholdInput<'a> {
    fn from(run: &'a RunView) -> ThresholdInput<'a> {
        ThresholdInput {
            total: &run.total,
            by_op: &run.by_op,
            events: &run.subscribers,
            health: run.health.verdict,
            measured_s: run.window.measured_s,
        }
    }
}

/// Evaluates a threshold.
pub fn check(threshold: &Threshold, input: ThresholdInput<'_>) -> ThresholdResult {
    let ThresholdInput { total, by_op, events, health: verdict, measured_s } = input;
    let lost = events.lost() as f64;
    let expected_events = Some(events.delivered() as f64 + lost).filter(|count| *count > 0.0);
    let row = match &threshold.op {
        None => Some(total),
        Some(op) => by_op.iter().find(|row| row.op.as_ref() == Some(op)),
    };
    let value = row.and_then(|row| match threshold.metric {
        Metric::Latency(measure, stat) => latency(row.measure(measure), stat),
        Metric::Errors => (row.answers() + row.errors() >= ERRORS_FROM).then(|| row.error_share()),
        Metric::Rate => (measured_s >= RATE_FROM_S).then_some(row.rate_per_s),
        Metric::Health => (verdict != HealthVerdict::NotJudged).then(|| f64::from(verdict as u8)),
        Metric::LostEvents => expected_events.map(|_| lost),
        Metric::LostEventShare => expected_events.map(|expected| lost / expected),
    });
    let passes = |value: f64| threshold.sign.holds(value, threshold.limit);
    let shown_value = |value: f64| match threshold.metric {
        Metric::Latency(..) => Micros(value.round() as u64).to_string(),
        Metric::LostEvents => thousands(value as u64),
        Metric::Errors | Metric::LostEventShare => format!("{}%", three_digits(100.0 * value)),
        Metric::Rate => format!("{}/s", three_digits(value)),
        Metric::Health => verdict.name().to_string(),
    };
    // Earlier versions called the latency at the cluster, with redirects, “service”.
    let with_redirects = match threshold.metric {
        Metric::Latency(Measure::Service, stat) if value.is_some_and(passes) => {
            row.and_then(|row| latency(row.measure(Measure::Cluster), stat))
        }
        _ => None,
    };
    let but = with_redirects.filter(|with| !passes(*with)).map_or_else(String::new, |with| {
        format!(" without redirects; “cluster” includes them: {}, which fails", shown_value(with))
    });
    let without_value = match threshold.metric.is_about_events() {
        true => "no result yet, or no event was published while a subscriber listened",
        false => "too few requests to say",
    };
    ThresholdResult {
        text: threshold.text.clone(),
        value: value.map(|v| match threshold.metric {
            Metric::Latency(..) => v / 1e3,
            _ => v,
        }),
        words: value.map_or_else(|| without_value.into(), shown_value) + &but,
        pass: value.map(passes),
        stopped: false,
    }
}

/// The value in µs; `None` if tables would not show it either.
fn latency(summary: &Summary, stat: Stat) -> Option<f64> {
    match stat {
        _ if summary.samples() == 0 => None,
        Stat::Mean if summary.count == 0 => None,
        Stat::Mean => Some(summary.mean_us),
        Stat::Max => Some(summary.max_us as f64),
        Stat::Percentile(p) => {
            let i = PERCENTILES.iter().position(|q| *q == p)?;
            (shown(p, summary.samples()) != Shown::Hidden).then(|| summary.at_us[i] as f64)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::plan::threshold::parse;
    use fwit_run::subscribers::SubscriberFile;

    #[test]
    fn thresholds_are_held_against_the_rows() {
        let service = Summary {
            count: 1_000,
            mean_us: 6e3,
            max_us: 90_000,
            at_us: [5_000, 6_000, 47_000, 60_000, 0],
            ..Summary::default()
        };
        let mut total = Row { rate_per_s: 210.0, service, ..Row::default() };
        (total.outcomes[0], total.outcomes[7]) = (990, 10);
        let get = Row { op: Some("get".into()), rate_per_s: 20.0, ..Row::default() };
        let subscriber = SubscriberFile { received: 97, lost: 3, ..SubscriberFile::default() };
        let events = SubscribersFile { list: vec![subscriber], ..SubscribersFile::default() };
        let checked = |text: &str| {
            let t = parse(text, &["get", "set"]).unwrap();
            let r = check(
                &t,
                ThresholdInput {
                    total: &total,
                    by_op: std::slice::from_ref(&get),
                    events: &events,
                    health: HealthVerdict::Doubtful,
                    measured_s: 5.0,
                },
            );
            (r.value, r.words, r.pass)
        };
        assert_eq!(checked("service.p95 < 50ms"), (Some(47.0), "47.0 ms".into(), Some(true)));
        assert_eq!(checked("errors < 0.1%"), (Some(0.01), "1.00%".into(), Some(false)));
        assert_eq!(checked("rate > 200/s").2, Some(true));
        assert_eq!(checked("get.rate > 200/s").2, Some(false));
        assert_eq!(checked("health = healthy"), (Some(1.0), "doubtful".into(), Some(false)));
        assert_eq!(checked("health <= doubtful").2, Some(true));
        assert_eq!(checked("events.lost = 0"), (Some(3.0), "3".into(), Some(false)));
        assert_eq!(checked("events.lost < 5%"), (Some(0.03), "3.00%".into(), Some(true)));
        // Figures with too few samples are not judged.
        assert_eq!(checked("service.p99.9 < 1ms").2, None);
        assert_eq!(checked("get.service.p50 < 1ms").2, None);
        assert_eq!(checked("set.errors < 1%").2, None);
    }

    #[test]
    fn a_service_time_that_hides_redirects_says_so() {
        let summary = |us| Summary { count: 1_000, at_us: [us; 5], ..Summary::default() };
        let row = Row { service: summary(47_000), cluster: summary(90_000), ..Row::default() };
        let words = |text: &str| {
            let t = parse(text, &[]).unwrap();
            let found = check(
                &t,
                ThresholdInput {
                    total: &row,
                    by_op: &[],
                    events: &SubscribersFile::default(),
                    health: HealthVerdict::Healthy,
                    measured_s: 20.0,
                },
            );
            assert_eq!(found.pass, Some(true));
            found.words
        };
        let expected = "47.0 ms without redirects; “cluster” includes them: 90.0 ms, which fails";
        assert_eq!(words("service.p95 < 50ms"), expected);
        assert_eq!(words("service.p95 < 100ms"), "47.0 ms");
    }
}

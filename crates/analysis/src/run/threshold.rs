//! Evaluates thresholds against the measurements so far.

mod reading;
mod reservation;

use fwit_plan::plan::Threshold;
use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_quantities::units::Micros;
use fwit_run_file::health::{HealthVerdict, ThresholdResult};

use self::reading::read_metric;
use self::reservation::{Reservation, find_reservation};
use super::view::{RunView, StatsRow, SubscriberResults};

/// The numbers that thresholds are evaluated on.
#[derive(Clone, Copy, Debug)]
pub struct ThresholdInput<'a> {
    pub total: &'a StatsRow,
    pub by_op: &'a [StatsRow],
    pub flows: &'a [StatsRow],
    pub events: &'a SubscriberResults,
    pub health: HealthVerdict,
    /// The time that was measured so far, s.
    pub measured_s: f64,
    /// `None` if no write was attempted, or the run did not record it.
    pub longest_outage: Option<Micros>,
    /// The same if the times count in which fwit itself did not run.
    pub longest_outage_with_pauses: Option<Micros>,
    /// Whether the latencies are those of a lighter load than the planned one.
    pub has_unsent_load: bool,
    /// Whether no further requests will come, so that even a few decide a threshold.
    pub is_final: bool,
}

impl<'a> From<&'a RunView> for ThresholdInput<'a> {
    fn from(run: &'a RunView) -> ThresholdInput<'a> {
        ThresholdInput {
            total: &run.total,
            by_op: &run.by_op,
            flows: &run.flows,
            events: &run.file.subscribers,
            health: run.file.health.verdict,
            measured_s: run.file.window.measured_s,
            longest_outage: run.file.longest_outage_us.map(Micros),
            longest_outage_with_pauses: run.file.longest_outage_with_pauses_us.map(Micros),
            has_unsent_load: run.file.describe_unsent_load().is_some(),
            is_final: true,
        }
    }
}

pub fn evaluate_threshold(threshold: &Threshold, input: ThresholdInput<'_>) -> ThresholdResult {
    let metric = threshold.metric;
    let row = match &threshold.op {
        None => Some(input.total),
        Some(op) => input.by_op.iter().chain(input.flows).find(|row| row.op.as_ref() == Some(op)),
    };
    let reading = row.and_then(|row| read_metric(threshold, row, &input));
    let (Some(row), Some(reading)) = (row, reading) else {
        return ThresholdResult {
            text: threshold.text.clone(),
            value: None,
            value_text: describe_missing_value(metric).into(),
            pass: None,
            stopped: false,
        };
    };

    let value = reading.value();
    let reservation = find_reservation(threshold, row, reading, &input);
    let is_unknown = would_fail_if_higher(threshold, value)
        && reservation.is_some_and(Reservation::understates_value);
    let is_time = matches!(metric, ThresholdMetric::Latency(..) | ThresholdMetric::Outage);
    ThresholdResult {
        text: threshold.text.clone(),
        // Files have times in milliseconds.
        value: Some(if is_time { value / 1e3 } else { value }),
        value_text: reading.describe(metric, input.health)
            + &reservation.map(Reservation::describe).unwrap_or_default(),
        pass: if is_unknown { None } else { Some(passes(threshold, value)) },
        stopped: false,
    }
}

fn passes(threshold: &Threshold, value: f64) -> bool {
    threshold.operator.is_satisfied(value, threshold.limit)
}

fn would_fail_if_higher(threshold: &Threshold, value: f64) -> bool {
    passes(threshold, value) && !passes(threshold, f64::MAX)
}

fn describe_missing_value(metric: ThresholdMetric) -> &'static str {
    if metric.is_event_metric() {
        "no result yet, or no event was published while a subscriber listened"
    } else if metric == ThresholdMetric::Outage {
        "no write was attempted"
    } else {
        "too few requests to say"
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::threshold::parse_threshold;
    use fwit_quantities::sample::RequestOutcome;
    use fwit_run_file::subscribers::SubscriberStats;

    use super::*;
    use crate::run::view::LatencySummary;

    #[test]
    fn evaluates_thresholds_against_rows() {
        let service = LatencySummary {
            count: 1_000,
            mean_us: 6e3,
            max_us: 90_000,
            at_us: [5_000, 6_000, 47_000, 60_000, 0],
            ..LatencySummary::default()
        };
        let mut total = StatsRow { rate_per_s: 210.0, service, ..StatsRow::default() };
        (total.outcomes[0], total.outcomes[7]) = (990, 10);
        let get = StatsRow { op: Some("get".into()), rate_per_s: 20.0, ..StatsRow::default() };
        let subscriber = SubscriberStats { received: 97, lost: 3, ..SubscriberStats::default() };
        let events = SubscriberResults { list: vec![subscriber], ..SubscriberResults::default() };
        let checked = |text: &str| {
            let t = parse_threshold(text, &["get", "set"]).unwrap();
            let r = evaluate_threshold(
                &t,
                ThresholdInput {
                    has_unsent_load: false,
                    is_final: false,
                    longest_outage: None,
                    longest_outage_with_pauses: None,
                    total: &total,
                    by_op: std::slice::from_ref(&get),
                    flows: &[],
                    events: &events,
                    health: HealthVerdict::Doubtful,
                    measured_s: 5.0,
                },
            );
            (r.value, r.value_text, r.pass)
        };
        assert_eq!(checked("service.p95 < 50ms"), (Some(47.0), "47.0 ms".into(), Some(true)));
        assert_eq!(checked("errors < 0.1%"), (Some(0.01), "1.00%".into(), Some(false)));
        assert_eq!(checked("rate > 200/s").2, Some(true));
        assert_eq!(checked("get.rate > 200/s").2, Some(false));
        assert_eq!(checked("health = healthy"), (Some(1.0), "doubtful".into(), Some(false)));
        assert_eq!(checked("health <= doubtful").2, Some(true));
        assert_eq!(checked("events.lost = 0"), (Some(3.0), "3".into(), Some(false)));
        assert_eq!(checked("events.lost < 5%"), (Some(0.03), "3.00%".into(), Some(true)));
        // Figures with too few samples are not evaluated.
        assert_eq!(checked("service.p99.9 < 1ms").2, None);
        assert_eq!(checked("get.service.p50 < 1ms").2, None);
        assert_eq!(checked("set.errors < 1%").2, None);
    }

    #[test]
    fn warns_if_service_threshold_passes_only_without_redirects() {
        let summary =
            |us| LatencySummary { count: 1_000, at_us: [us; 5], ..LatencySummary::default() };
        let row =
            StatsRow { service: summary(47_000), cluster: summary(90_000), ..StatsRow::default() };
        let description = |text: &str| {
            let t = parse_threshold(text, &[]).unwrap();
            let found = evaluate_threshold(
                &t,
                ThresholdInput {
                    has_unsent_load: false,
                    is_final: false,
                    longest_outage: None,
                    longest_outage_with_pauses: None,
                    total: &row,
                    by_op: &[],
                    flows: &[],
                    events: &SubscriberResults::default(),
                    health: HealthVerdict::Healthy,
                    measured_s: 20.0,
                },
            );
            assert_eq!(found.pass, Some(true));
            found.value_text
        };
        let expected = "47.0 ms without redirects; “cluster” includes them: 90.0 ms, which fails";
        assert_eq!(description("service.p95 < 50ms"), expected);
        assert_eq!(description("service.p95 < 100ms"), "47.0 ms");
    }

    #[test]
    fn an_outage_that_passes_only_without_the_pauses_of_fwit_is_not_checked() {
        let mut run = RunView::default();
        run.file.longest_outage_us = Some(80_000);
        run.file.longest_outage_with_pauses_us = Some(510_000);
        let passes =
            |text| evaluate_threshold(&parse_threshold(text, &[]).unwrap(), (&run).into()).pass;
        assert_eq!(
            ["outage < 50ms", "outage < 300ms", "outage < 1s"].map(passes),
            [Some(false), None, Some(true)]
        );
    }

    #[test]
    fn a_small_sample_decides_what_it_can() {
        let cluster = LatencySummary {
            count: 200,
            max_us: 90_000,
            at_us: [5_000, 6_000, 7_000, 80_000, 90_000],
            ..LatencySummary::default()
        };
        let mut run = RunView::new(fwit_run_file::format::RunFile::new(Default::default()));
        (run.total.cluster, run.total.outcomes[RequestOutcome::Ok.index()]) = (cluster, 10);
        let evaluate = |run: &RunView, text: &str| {
            let result = evaluate_threshold(&parse_threshold(text, &[]).unwrap(), run.into());
            (result.pass, result.value_text)
        };
        assert_eq!(evaluate(&run, "p99 < 1ms"), (Some(false), "at least 7.00 ms".into()));
        assert_eq!(evaluate(&run, "p99 < 1s"), (Some(true), "at most 90.0 ms".into()));
        assert_eq!(evaluate(&run, "p99 < 50ms").0, None);
        assert_eq!(evaluate(&run, "errors = 0").0, Some(true));
        run.total.outcomes[RequestOutcome::Timeout.index()] = 1;
        assert_eq!(
            (evaluate(&run, "errors = 0").0, evaluate(&run, "p99 < 1s").0),
            (Some(false), None)
        );
    }
}

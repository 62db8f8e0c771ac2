//! Evaluates thresholds against the measurements so far.

use fwit_plan::plan::Threshold;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::statistic::{Statistic, ValueUnit};
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::client_pauses::ClientPauses;
use fwit_run_file::flows::{FlowResult, FlowStepResult};
use fwit_run_file::format::HomeRecord;
use fwit_run_file::health::{HealthVerdict, ThresholdResult};
use fwit_run_file::text_format::{format_count_with_noun, format_integer, format_percent};

use super::client_groups::{MissingSpread, Requests, Spread};
use super::flows::build_step_row;
use super::row_figures;
use super::view::{Measure, Percentile, RunView, StatsRow, SubscriberResults};

/// The numbers that thresholds are evaluated on.
#[derive(Clone, Copy, Debug)]
pub struct ThresholdInput<'a> {
    pub total: &'a StatsRow,
    pub by_op: &'a [StatsRow],
    pub flows: &'a [StatsRow],
    pub flow_results: &'a [FlowResult],
    pub homes: &'a [HomeRecord],
    pub events: &'a SubscriberResults,
    pub health: HealthVerdict,
    /// The time that was measured so far, s.
    pub measured_s: f64,
    /// `None` if no write was attempted, or the run did not record it.
    pub longest_outage: Option<Micros>,
    /// The same if the times count in which fwit itself did not run.
    pub longest_outage_with_pauses: Option<Micros>,
    /// The same without the time from its last failed write to the next one that was sent.
    pub longest_observed_outage: Option<Micros>,
    pub pauses: ClientPauses,
    /// Whether the latencies are those of a lighter load than the planned one.
    pub has_unsent_load: bool,
    pub has_fixed_rate: bool,
    /// Whether no further requests will come, so that even a few decide a threshold.
    pub is_final: bool,
}

impl<'a> From<&'a RunView> for ThresholdInput<'a> {
    fn from(run: &'a RunView) -> ThresholdInput<'a> {
        ThresholdInput {
            total: &run.total,
            by_op: &run.by_op,
            flows: &run.flows,
            flow_results: &run.file.flows,
            homes: run.client_groups.homes(),
            events: &run.file.subscribers,
            health: run.file.health.verdict,
            measured_s: run.file.window.measured_s,
            longest_outage: run.file.longest_outage_us.map(Micros),
            longest_outage_with_pauses: run.file.longest_outage_with_pauses_us.map(Micros),
            longest_observed_outage: run.file.longest_observed_outage_us.map(Micros),
            pauses: run.file.traffic.pauses,
            has_unsent_load: run.file.unsent_load().is_some(),
            has_fixed_rate: run.file.plan.load.is_open(),
            is_final: true,
        }
    }
}

pub fn evaluate_threshold(threshold: &Threshold, input: ThresholdInput<'_>) -> ThresholdResult {
    let of_step = find_whole_waits(threshold, input.flow_results);
    let row = match &threshold.op {
        None => Some(input.total),
        Some(_) if of_step.is_some() => of_step.as_ref(),
        Some(op) => input.by_op.iter().chain(input.flows).find(|row| row.op.as_ref() == Some(op)),
    };
    let reading = row.and_then(|row| read_metric(threshold, row, &input));
    let (Some(row), Some(reading)) = (row, reading) else {
        return ThresholdResult {
            text: threshold.text.clone(),
            value: None,
            value_text: describe_missing_value(threshold, &input),
            pass: None,
            stopped: false,
        };
    };

    let cut_off = find_rate_with_cut_off_passes(threshold, reading.value(), &input);
    // At a fixed rate, they would have ended as they began. A closed load begins with a wave.
    let value = cut_off.filter(|_| input.has_fixed_rate).map_or(reading.value(), |(rate, _)| rate);
    let reservation = find_reservation(threshold, row, reading, &input);
    let is_unknown = would_fail_if_higher(threshold, value)
        && reservation.is_some_and(|it| it != Reservation::AmongUnsuccessful);
    let schedule = find_effect_of_schedule(threshold, value, &input).filter(|_| !is_unknown);
    let is_undecided = schedule.is_some() || cut_off.is_some() && !input.has_fixed_rate;
    let of_cut_off = cut_off.map(|(rate, count)| {
        let advice = if input.has_fixed_rate { "" } else { ". Run longer to decide" };
        let passes = format_count_with_noun(count, "pass");
        let rate = format_three_significant_digits(rate);
        format!(", or {rate}/s with {passes} that the end cut off{advice}")
    });
    let is_time = threshold.statistic.unit() == ValueUnit::Micros;
    ThresholdResult {
        text: threshold.text.clone(),
        // Files have times in milliseconds.
        value: Some(if is_time { value / 1e3 } else { value }),
        value_text: reading.describe(threshold.statistic, input.health)
            + &reservation.map(Reservation::describe).unwrap_or_default()
            + of_cut_off.or(schedule).as_deref().unwrap_or_default(),
        pass: (!is_unknown && !is_undecided).then(|| passes(threshold, value)),
        stopped: false,
    }
}

/// For a threshold on the latency of a step whose operation counts each try.
fn find_whole_waits(threshold: &Threshold, flows: &[FlowResult]) -> Option<StatsRow> {
    let is_latency =
        matches!(threshold.latency_measure(), Some(Measure::Cluster | Measure::Response));
    let op = threshold.op.as_deref().filter(|_| is_latency)?;
    let steps = flows.iter().flat_map(|flow| &flow.steps);
    let polled = steps.filter(|step| step.op == op && step.counts_each_try);
    let failures = polled.clone().map(FlowStepResult::failures).fold(0, u64::saturating_add);
    let times = polled.filter_map(|step| step.times.clone()).reduce(|a, b| a.sum(&b))?;
    Some(build_step_row(&times, failures))
}

/// If a flow's rate is too low only because of the edges of the run: the rate at which its passes
/// began, unless they failed or hung, and how many passes that adds.
fn find_rate_with_cut_off_passes(
    threshold: &Threshold,
    rate: f64,
    input: &ThresholdInput,
) -> Option<(f64, u64)> {
    let name = threshold.op.as_ref().filter(|_| threshold.statistic == Statistic::Throughput)?;
    let flow = input.flow_results.iter().find(|flow| flow.name == *name)?;
    let added = flow.begun_on_time.checked_sub(flow.completed_in_measured_time())?;
    let of_begun = flow.begun_on_time as f64 / input.measured_s;
    (!passes(threshold, rate) && passes(threshold, of_begun)).then_some((of_begun, added))
}

/// Says why the verdict might be the other one if the clients had not paused. It follows the value.
fn find_effect_of_schedule(
    threshold: &Threshold,
    value: f64,
    input: &ThresholdInput,
) -> Option<String> {
    let backed_off = |share: f64, consequence: &str| {
        let share = format_percent(share);
        format!(", but the clients backed off for {share} of the time, in which {consequence}")
    };
    let (other_value, reason) = match threshold.statistic {
        Statistic::ERRORS => {
            let share = input.pauses.share_hiding_errors();
            (value + (1.0 - value) * share, backed_off(share, "more requests may have failed"))
        }
        Statistic::Throughput => {
            let share = input.pauses.share_hiding_successes();
            let rate = value / (1.0 - share).max(f64::EPSILON);
            (rate, backed_off(share, "more requests may have succeeded"))
        }
        Statistic::OUTAGE => {
            let observed = input.longest_observed_outage?;
            let reason =
                format!(", but it may have ended after {observed}, when the clients paused");
            (observed.0 as f64, reason)
        }
        _ => return None,
    };
    (passes(threshold, value) != passes(threshold, other_value)).then_some(reason)
}

fn passes(threshold: &Threshold, value: f64) -> bool {
    threshold.operator.is_satisfied(value, threshold.limit)
}

fn would_fail_if_higher(threshold: &Threshold, value: f64) -> bool {
    passes(threshold, value) && !passes(threshold, f64::MAX)
}

fn describe_missing_value(threshold: &Threshold, input: &ThresholdInput) -> String {
    let text = match threshold.statistic {
        statistic if statistic.is_of_events() => {
            "no result yet, or no event was published while a subscriber listened"
        }
        Statistic::OUTAGE => "no write was attempted",
        Statistic::Spread => match read_spread(threshold, input) {
            Err(MissingSpread::OneNode) => "it needs clients on two or more nodes",
            Err(MissingSpread::TooFewAt(node)) => {
                return format!("the clients of {node} had too few responses");
            }
            Err(MissingSpread::UnstableMedians) => {
                "the latencies of each node's clients vary too much to compare their medians"
            }
            _ if threshold.op.is_none() => "no read succeeded. For a write, use OPERATION.spread",
            _ => "too few requests to say",
        },
        _ => "too few requests to say",
    };
    text.into()
}

fn read_spread<'a>(
    threshold: &Threshold,
    input: &ThresholdInput<'a>,
) -> Result<f64, MissingSpread<'a>> {
    let requests = threshold.op.as_deref().map_or(Requests::READS, Requests::Operation);
    Spread::find(input.homes, requests)?.reliable_ratio()
}

/// Minimum measured time to evaluate a rate, s.
const MIN_S_FOR_RATE: f64 = 2.0;
/// Minimum number of requests to evaluate an error fraction during a run.
const MIN_REQUESTS_FOR_ERROR_SHARE: u64 = 20;

/// A metric's value, in the unit of [`Threshold::limit`].
#[derive(Clone, Copy, Debug)]
enum Reading {
    Exact(f64),
    AtLeast(f64),
    AtMost(f64),
}

impl Reading {
    fn value(self) -> f64 {
        match self {
            Reading::Exact(value) | Reading::AtLeast(value) | Reading::AtMost(value) => value,
        }
    }

    fn describe(self, statistic: Statistic, health: HealthVerdict) -> String {
        let text = match statistic {
            Statistic::Health => health.name().to_string(),
            _ => format_threshold_value(statistic, self.value()),
        };
        match self {
            Reading::Exact(_) => text,
            Reading::AtLeast(_) => format!("at least {text}"),
            Reading::AtMost(_) => format!("at most {text}"),
        }
    }
}

/// With its unit, in the spelling of thresholds.
pub fn format_threshold_value(statistic: Statistic, value: f64) -> String {
    match statistic.unit() {
        _ if statistic == Statistic::Spread => {
            format!("{}×", format_three_significant_digits(value))
        }
        ValueUnit::Micros => Micros(value.round() as u64).to_string(),
        ValueUnit::Count => format_integer(value as u64),
        ValueUnit::Share => format!("{}%", format_three_significant_digits(100.0 * value)),
        ValueUnit::PerSecond => format!("{}/s", format_three_significant_digits(value)),
    }
}

/// `None` if there is too little data.
fn read_metric(threshold: &Threshold, row: &StatsRow, input: &ThresholdInput) -> Option<Reading> {
    let min_requests = if input.is_final { 1 } else { MIN_REQUESTS_FOR_ERROR_SHARE };
    let lost = input.events.total_lost() as f64;
    let expected_events = input.events.total_delivered() as f64 + lost;
    let value = match threshold.statistic {
        Statistic::ERRORS if !row.error_count().is_exact() => {
            return Some(Reading::AtLeast(row.error_share()));
        }
        Statistic::ERRORS => {
            (row.successes() + row.errors() >= min_requests).then(|| row.error_share())
        }
        Statistic::Throughput => (input.measured_s >= MIN_S_FOR_RATE).then_some(row.rate_per_s),
        Statistic::Health => {
            (input.health != HealthVerdict::NotJudged).then(|| f64::from(input.health as u8))
        }
        Statistic::LostEvents => (expected_events > 0.0).then_some(lost),
        Statistic::LostEventShare => (expected_events > 0.0).then(|| lost / expected_events),
        Statistic::Spread => read_spread(threshold, input).ok(),
        Statistic::OUTAGE if input.longest_outage < input.longest_outage_with_pauses => {
            return input.longest_outage.map(|outage| Reading::AtLeast(outage.0 as f64));
        }
        Statistic::OUTAGE => input.longest_outage.map(|outage| outage.0 as f64),
        statistic => row.value(statistic, threshold.measure),
    };
    match value {
        Some(value) => Some(Reading::Exact(value)),
        None if input.is_final => deciding_bound_us(row, threshold),
        None => None,
    }
}

/// A percentile with too few samples lies between a lower one and the maximum. If the limit does
/// not, this is the bound nearer to it.
fn deciding_bound_us(row: &StatsRow, threshold: &Threshold) -> Option<Reading> {
    Percentile::from_statistic(threshold.statistic)?;
    let measure = threshold.measure;
    let summary = Some(row.latency(measure)).filter(|summary| summary.count > 0)?;
    let shown = Percentile::ALL
        .into_iter()
        .filter_map(|lower| summary.percentile_us_if_enough_samples(lower));
    let low = shown.max().unwrap_or(summary.at_us[Percentile::P50]) as f64;
    let high = summary.max_us as f64;
    if low > threshold.limit {
        return Some(Reading::AtLeast(low));
    }
    let has_timeouts = row.outcome_count(RequestOutcome::Timeout) > 0;
    (high < threshold.limit && !has_timeouts).then_some(Reading::AtMost(high))
}

/// Why the true value may be higher than the measured one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reservation {
    AmongTimeouts,
    NoSuccess,
    /// It does not keep a threshold from passing.
    AmongUnsuccessful,
    MissingFailures,
    UnsentLoad,
    /// The outage passes only without fwit's own pauses.
    OwnPauses,
}

impl Reservation {
    /// It follows the value.
    fn describe(self) -> String {
        match self {
            Reservation::AmongTimeouts => " or more, because these requests timed out".into(),
            Reservation::NoSuccess => " or more, because none succeeded".into(),
            Reservation::AmongUnsuccessful => ", counting those that failed or were cut off".into(),
            Reservation::MissingFailures => ", because the file does not count all failures".into(),
            Reservation::UnsentLoad => ", but a part of the load was never sent".into(),
            Reservation::OwnPauses => {
                ", but only after subtracting the time in which fwit itself did not run".into()
            }
        }
    }
}

fn find_reservation(
    threshold: &Threshold,
    row: &StatsRow,
    reading: Reading,
    input: &ThresholdInput,
) -> Option<Reservation> {
    if matches!(reading, Reading::Exact(_)) && is_among_timeouts(row, threshold) {
        return Some(Reservation::AmongTimeouts);
    }
    let could_fail = would_fail_if_higher(threshold, reading.value());
    let Threshold { statistic, measure, .. } = *threshold;
    let depends_on_load = statistic.is_latency() || statistic == Statistic::Spread;
    match statistic {
        _ if depends_on_load && could_fail && input.has_unsent_load => {
            Some(Reservation::UnsentLoad)
        }
        _ if statistic.is_latency() && row.latency(measure).count == 0 => {
            Some(Reservation::NoSuccess)
        }
        Statistic::Mean if row.latency(measure).censored.is_some_and(|it| it.above_mean.0 > 0) => {
            Some(Reservation::AmongUnsuccessful)
        }
        _ if row.is_lower_bound(statistic, measure) => Some(Reservation::AmongUnsuccessful),
        Statistic::ERRORS => row.missing_failures.map(|_| Reservation::MissingFailures),
        Statistic::OUTAGE if could_fail => {
            let with_pauses = input.longest_outage_with_pauses?;
            (!passes(threshold, with_pauses.0 as f64)).then_some(Reservation::OwnPauses)
        }
        _ => None,
    }
}

fn is_among_timeouts(row: &StatsRow, threshold: &Threshold) -> bool {
    let measure = threshold.measure;
    let quantile = match threshold.statistic {
        Statistic::Percentile(p) => p,
        Statistic::Max => 1.0,
        _ => return false,
    };
    row_figures::is_among_timeouts(quantile, row.successes(), row.timeouts_in(measure))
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
                    homes: &[],
                    has_unsent_load: false,
                    has_fixed_rate: false,
                    is_final: false,
                    longest_outage: None,
                    longest_outage_with_pauses: None,
                    longest_observed_outage: None,
                    pauses: ClientPauses::default(),
                    total: &total,
                    by_op: std::slice::from_ref(&get),
                    flows: &[],
                    flow_results: &[],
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

    #[test]
    fn errors_that_are_not_all_counted_can_only_fail() {
        for (errors, pass) in [(0, None), (1, None), (50, Some(false))] {
            let mut run = RunView::default();
            run.total.missing_failures = Some(crate::run::view::MissingFailures::WithoutResponse);
            run.total.outcomes[RequestOutcome::Ok.index()] = 100;
            run.total.outcomes[RequestOutcome::Rejected.index()] = errors;
            assert_eq!(
                evaluate_threshold(&parse_threshold("errors < 5%", &[]).unwrap(), (&run).into())
                    .pass,
                pass
            );
        }
    }
}

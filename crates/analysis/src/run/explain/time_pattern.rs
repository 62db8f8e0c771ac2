//! Finds when the marked requests of a sample were sent: in one part of the run, or in stalls.

use fwit_run_file::explanation::{Explanation, TimePattern};
use fwit_run_file::format::RunFile;
use fwit_run_file::sampled_requests::SampledRequest;
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::condition_search::Shares;

use super::attributes::meets;
use super::groups::weight_of;
use crate::run::stages::MeasuredStage;

/// A pattern has at least this share of the marked requests.
const MIN_COVERAGE: f64 = 0.8;
/// A part of the run has at most this share of all requests.
const MAX_SHARE_OF_PART: f64 = 0.4;
/// The start is this share of the measured time.
const SHARE_OF_START: f64 = 0.1;
/// During a stall, fast requests are sent at no more than this share of their usual rate.
const MAX_RATE_IN_STALL: f64 = 0.1;
/// Without them, a sample would have at least so many fast requests in those times.
const MIN_MISSING_REQUESTS: f64 = 5.0;
/// The requests of a stall end within this share of its length.
const MAX_SPREAD_OF_ENDS: f64 = 0.25;
/// Stalls are periodic if their distances differ by at most this share.
const MAX_PERIOD_DEVIATION: f64 = 0.2;

fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}

/// A fault, a stage or the start.
pub(super) fn find_period(
    file: &RunFile,
    requests: &[&SampledRequest],
    marked: &[&SampledRequest],
) -> Option<TimePattern> {
    let faults = file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault);
    let faults =
        faults.map(|it| ([it.at_s, it.until_s], TimePattern::Fault(it.description.clone())));
    let stages = MeasuredStage::list(file)
        .into_iter()
        .map(|it| ([it.from_s, it.to_s], TimePattern::Stage(it.number)));
    let (start_s, length_s) = (file.window.warmup_s, SHARE_OF_START * file.window.measured_s);
    let start = ([start_s, start_s + length_s], TimePattern::AtStart { length_s });
    let share_in = |requests: &[&SampledRequest], [from_s, to_s]: [f64; 2]| {
        let within = requests
            .iter()
            .filter(|it| seconds(it.at_us) <= to_s && seconds(it.end_us()) >= from_s);
        weight_of(within.copied()) / weight_of(requests.iter().copied())
    };
    let mut periods = faults.chain(stages).chain([start]);
    let found = periods.find(|(range, _)| {
        share_in(marked, *range) >= MIN_COVERAGE && share_in(requests, *range) <= MAX_SHARE_OF_PART
    });
    found.map(|(_, pattern)| pattern)
}

/// A stall is a time in which hardly any request is fast, and whose slow requests end together.
pub(super) fn find_stalls(
    requests: &[&SampledRequest],
    is_slow: &dyn Fn(&SampledRequest) -> bool,
) -> Option<TimePattern> {
    let (slow, fast): (Vec<&SampledRequest>, Vec<_>) = requests.iter().partition(|it| is_slow(it));
    let length_us = (requests.last()?.at_us - requests.first()?.at_us).max(1) as f64;
    let expected_in = |[from, to]: [u64; 2]| fast.len() as f64 * (to - from) as f64 / length_us;
    let sent_before = |us: u64| fast.partition_point(|request| request.at_us < us);
    let (mut times_s, mut covered, mut missing) = (Vec::new(), 0.0, 0.0);
    for burst in split_into_bursts(&slow).into_iter().filter(|burst| burst.len() > 1) {
        let mut ends_us = Vec::from_iter(burst.iter().map(|request| request.end_us()));
        ends_us.sort_unstable();
        let [early, middle, late] = [1, 2, 3].map(|quarter| ends_us[quarter * ends_us.len() / 4]);
        let start = burst[0].at_us;
        // Requests near its end are fast, because they wait only for the rest of it.
        let inner = [start + (middle - start) / 4, middle - (middle - start) / 4];
        let sent = sent_before(inner[1]) - sent_before(inner[0]);
        let early = if ends_us.len() < 4 { ends_us[0] } else { early };
        if sent as f64 <= MAX_RATE_IN_STALL * expected_in(inner)
            && (late - early) as f64 <= MAX_SPREAD_OF_ENDS * (middle - start) as f64
        {
            times_s.push([start, middle].map(seconds));
            covered += weight_of(burst.iter().copied());
            missing += expected_in(inner);
        }
    }
    (covered >= MIN_COVERAGE * weight_of(slow) && missing >= MIN_MISSING_REQUESTS)
        .then(|| TimePattern::Stalls { period_s: find_repeat_s(&times_s), times_s })
}

/// How many of the marked requests, and of the others, were sent during the explanation's stalls and
/// meet its condition. `None` unless that sets the marked ones apart.
pub fn shares_in_stalls(
    explanation: &Explanation,
    requests: &[&SampledRequest],
    is_marked: &dyn Fn(&SampledRequest) -> bool,
) -> Option<Shares> {
    let Some(TimePattern::Stalls { times_s, .. }) = &explanation.when else { return None };
    let is_in_stall = |request: &&SampledRequest| {
        meets(request, &explanation.condition)
            && times_s
                .iter()
                .any(|[from_s, to_s]| (*from_s..*to_s).contains(&seconds(request.at_us)))
    };
    let [of_marked, of_others] = [true, false].map(|mark| {
        let members = requests.iter().copied().filter(|request| is_marked(request) == mark);
        weight_of(members.clone().filter(is_in_stall)) / weight_of(members)
    });
    (of_marked >= MIN_COVERAGE && of_others <= MAX_SHARE_OF_PART)
        .then_some(Shares { of_marked, of_others })
}

/// Each is a time in which at least one of the requests is in flight.
fn split_into_bursts<'a, 'r>(requests: &'a [&'r SampledRequest]) -> Vec<&'a [&'r SampledRequest]> {
    let mut end_us = 0;
    let continues = |earlier: &&SampledRequest, later: &&SampledRequest| {
        end_us = end_us.max(earlier.end_us());
        later.at_us < end_us
    };
    requests.chunk_by(continues).collect()
}

/// By their ends, because the run may have begun during the first one.
fn find_repeat_s(times_s: &[[f64; 2]]) -> Option<f64> {
    let mut gaps_s = Vec::from_iter(times_s.windows(2).map(|pair| pair[1][1] - pair[0][1]));
    gaps_s.sort_by(f64::total_cmp);
    let median_s = *gaps_s.get(gaps_s.len() / 2).filter(|_| gaps_s.len() >= 2)?;
    let regular = gaps_s.iter().filter(|s| (*s / median_s - 1.0).abs() <= MAX_PERIOD_DEVIATION);
    (regular.count() as f64 >= MIN_COVERAGE * gaps_s.len() as f64).then_some(median_s)
}

//! Checks Little's law, `L = λ W` (Little, 1961), with two independent measurements: the number of
//! requests in the system, integrated over time, and the recorded time that each request spent
//! there.
//!
//! Both are cut at the edges of the interval, so the law holds in any interval, whatever the
//! cluster does. It is violated only if time or requests were lost: if latencies are recorded
//! incorrectly, or if responses waited while the page was not running (a suspended tab).

use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_quantities::units::Micros;

/// Length of the intervals in which the law is checked.
pub const INTERVAL_S: usize = 5;
/// Tolerance per interval, because clocks are rounded.
const TOLERANCE: f64 = 0.1;
/// Intervals with less load than this are not checked.
const MIN_REQUEST_SECONDS: f64 = 0.05;

/// The ratio of recorded to counted time over the [`INTERVAL_S`] seconds that end with `second`;
/// `None` if there were almost no requests in the system.
pub fn ratio_ending_at_second(recorder: &Recorder, second: usize) -> Option<f64> {
    recorded_to_counted_ratio(recorder, (second + 1).saturating_sub(INTERVAL_S)..second + 1)
}

fn recorded_to_counted_ratio(recorder: &Recorder, seconds: std::ops::Range<usize>) -> Option<f64> {
    let (mut recorded, mut area) = (0.0, 0.0);
    for time in seconds.map(|second| recorder.time_in_system_in_second(second)) {
        recorded += time.recorded;
        area += time.counted;
    }
    (area > MIN_REQUEST_SECONDS).then(|| recorded / area)
}

/// [`INTERVAL_S`] seconds in which the law does not hold.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ViolatingInterval {
    pub first_second: usize,
    /// Of recorded to counted time.
    pub ratio: f64,
}

/// The intervals up to `now` in which the law does not hold. All requests of
/// the run must have ended.
pub fn violating_intervals(recorder: &Recorder, now: Micros) -> Vec<ViolatingInterval> {
    let RunWindows { start, measured_to: to, .. } = recorder.window_bounds();
    let complete_intervals = (now.min(to).since(start).0 / 1_000_000) as usize / INTERVAL_S;
    let interval_ratio = |i: usize| {
        let first_second = i * INTERVAL_S;
        let ratio = recorded_to_counted_ratio(recorder, first_second..first_second + INTERVAL_S)?;
        Some(ViolatingInterval { first_second, ratio })
    };
    (0..complete_intervals)
        .filter_map(interval_ratio)
        .filter(|interval| (interval.ratio - 1.0).abs() > TOLERANCE)
        .collect()
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::{
        BodyByteCounts, HttpVersion, NetworkTiming, RequestOutcome, RequestSample,
    };

    use super::*;

    const SECOND_US: u64 = 1_000_000;

    /// Records consecutive requests of 100 ms. The cluster hangs during `hang_s`, and the page does
    /// not run during `suspended_s`. `to_recorded_time` converts a request's true time to the
    /// recorded one.
    fn record_sequential_requests(
        hang_s: std::ops::Range<u64>,
        suspended_s: std::ops::Range<u64>,
        to_recorded_time: impl Fn(u64) -> u64,
    ) -> Recorder {
        let within = |at: u64, span: &std::ops::Range<u64>| span.contains(&(at / SECOND_US));
        let mut r = Recorder::new(
            vec!["get".into()],
            vec!["n1".into()],
            1,
            RunWindows {
                start: Micros(0),
                measured_from: Micros(0),
                measured_to: Micros(60 * SECOND_US),
            },
        );
        let mut at = 0;
        while at < 60 * SECOND_US {
            let responded = if within(at, &hang_s) { hang_s.end * SECOND_US } else { at } + 100_000;
            let done = if within(responded, &suspended_s) {
                suspended_s.end * SECOND_US
            } else {
                responded
            };
            r.record_request_arrival(Micros(at), Micros(at));
            r.record_request_issued(0, 0, Micros(at));
            r.record_request_departure(Micros(done));
            let sample = RequestSample {
                client: 0,
                op: 0,
                first_node: 0,
                is_expected_refusal: false,
                responding_node: Some(0),
                redirected: false,
                due: Micros(at),
                issued: Micros(at),
                sent: Micros(at),
                redirect: Micros(0),
                redirect_overhead: Micros::ZERO,
                earlier_tries: Micros::ZERO,
                done: Micros(at + to_recorded_time(done - at)),
                outcome: RequestOutcome::Ok,
                bytes: BodyByteCounts::default(),
            };
            let wire = NetworkTiming {
                request_start: Micros(at),
                response_start: Some(Micros(responded)),
                response_end: Micros(responded),
                connect: Micros(0),
                queue: Micros::ZERO,
                new_connection: false,
                from_cache: false,
                server: None,
                http_version: HttpVersion::Http1,
            };
            r.record_request_outcome(sample, Some(0), Some(wire), None);
            at = done;
        }
        r.advance_gauges(Micros(60 * SECOND_US));
        r
    }

    fn overall_ratio(r: &Recorder) -> f64 {
        r.littles_law_ratio(Micros(60 * SECOND_US)).unwrap()
    }

    #[test]
    fn cluster_hang_does_not_violate_law() {
        let r = record_sequential_requests(20..29, 0..0, |t| t);
        assert!((overall_ratio(&r) - 1.0).abs() < 1e-6, "{}", overall_ratio(&r));
        assert_eq!(violating_intervals(&r, Micros(60 * SECOND_US)), []);
        assert!(
            (0..60)
                .all(|s| ratio_ending_at_second(&r, s)
                    .is_none_or(|ratio| (ratio - 1.0).abs() < 1e-6))
        );
    }

    #[test]
    fn halved_latencies_violate_law() {
        let r = record_sequential_requests(0..0, 0..0, |t| t / 2);
        assert!((overall_ratio(&r) - 0.5).abs() < 1e-3, "{}", overall_ratio(&r));
        assert_eq!(violating_intervals(&r, Micros(60 * SECOND_US)).len(), 12);
    }

    #[test]
    fn suspended_tab_violates_law() {
        let r = record_sequential_requests(0..0, 20..26, |t| t);
        assert!((overall_ratio(&r) - 54.0 / 60.0).abs() < 0.01, "{}", overall_ratio(&r));
        let seconds: Vec<_> = violating_intervals(&r, Micros(60 * SECOND_US))
            .into_iter()
            .map(|interval| interval.first_second)
            .collect();
        assert_eq!(seconds, [20, 25]);
    }
}

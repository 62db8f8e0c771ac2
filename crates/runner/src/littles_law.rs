//! Checks Little's law, `L = λ W` (Little, 1961), with two independent measurements: the number of
//! requests in the system, integrated over time, and the recorded time that each request was there.
//!
//! Both are cut at the edges of the interval, so the law holds in any interval, whatever the
//! cluster does. It is violated only if time or requests were lost: if latencies are recorded
//! wrongly, or if answers waited while the page did not run (a suspended tab).

use fwit_engine::recorder::Recorder;
use fwit_quantities::units::Micros;

/// Length of an interval, s.
pub const INTERVAL: usize = 5;
/// Tolerance per interval, because clocks are rounded.
const TOLERANCE: f64 = 0.1;
/// Intervals with less load than this, in request-seconds, are not judged.
const LEAST: f64 = 0.05;

/// The ratio of recorded to counted time over the [`INTERVAL`] seconds that end with this one;
/// `None` if there were almost no requests in the system.
pub fn at(recorder: &Recorder, second: usize) -> Option<f64> {
    ratio(recorder, (second + 1).saturating_sub(INTERVAL)..second + 1)
}

fn ratio(recorder: &Recorder, seconds: std::ops::Range<usize>) -> Option<f64> {
    let (recorded, area) = seconds
        .map(|s| recorder.second_in_system(s))
        .fold((0.0, 0.0), |a, b| (a.0 + b.0, a.1 + b.1));
    (area > LEAST).then(|| recorded / area)
}

/// The intervals (first second, ratio) up to `now` in which the law does not hold. All requests of
/// the run must have ended.
pub fn failing(recorder: &Recorder, now: Micros) -> Vec<(usize, f64)> {
    let (start, _, to) = recorder.windows();
    let over = (now.min(to).since(start).0 / 1_000_000) as usize / INTERVAL;
    let interval_ratio =
        |i: usize| Some((i * INTERVAL, ratio(recorder, i * INTERVAL..(i + 1) * INTERVAL)?));
    (0..over)
        .filter_map(interval_ratio)
        .filter(|(_, ratio)| (ratio - 1.0).abs() > TOLERANCE)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_quantities::sample::{Bytes, HttpVersion, Outcome, Sample, WireTiming};

    const S: u64 = 1_000_000;

    /// Consecutive requests of 100 ms. The cluster hangs during `hang`, and the page does not run
    /// during `away`. `recorded` converts a request's true time to the recorded one.
    fn run(
        hang: std::ops::Range<u64>,
        away: std::ops::Range<u64>,
        recorded: impl Fn(u64) -> u64,
    ) -> Recorder {
        let within = |at: u64, span: &std::ops::Range<u64>| span.contains(&(at / S));
        let mut r = Recorder::new(
            vec!["get".into()],
            vec!["n1".into()],
            1,
            Micros(0),
            (Micros(0), Micros(60 * S)),
        );
        let mut at = 0;
        while at < 60 * S {
            let answered = if within(at, &hang) { hang.end * S } else { at } + 100_000;
            let done = if within(answered, &away) { away.end * S } else { answered };
            r.enters_system(Micros(at), Micros(at));
            r.issued(0, 0, Micros(at));
            r.leaves_system(Micros(done));
            let sample = Sample {
                client: 0,
                op: 0,
                asked: 0,
                answered: Some(0),
                redirected: false,
                due: Micros(at),
                issued: Micros(at),
                sent: Micros(at),
                redirect: Micros(0),
                done: Micros(at + recorded(done - at)),
                outcome: Outcome::Ok,
                bytes: Bytes::default(),
            };
            let wire = WireTiming {
                request_start: Micros(at),
                response_start: Some(Micros(answered)),
                response_end: Micros(answered),
                connect: Micros(0),
                new_connection: false,
                from_cache: false,
                server: None,
                http_version: HttpVersion::Http1,
            };
            r.ended(sample, Some(0), Some(wire), None);
            at = done;
        }
        r.advance(Micros(60 * S));
        r
    }

    fn whole(r: &Recorder) -> f64 {
        r.littles_law_ratio(Micros(60 * S)).unwrap()
    }

    #[test]
    fn a_hang_of_the_cluster_does_not_break_it() {
        let r = run(20..29, 0..0, |t| t);
        assert!((whole(&r) - 1.0).abs() < 1e-6, "{}", whole(&r));
        assert_eq!(failing(&r, Micros(60 * S)), []);
        assert!((0..60).all(|s| at(&r, s).is_none_or(|ratio| (ratio - 1.0).abs() < 1e-6)));
    }

    #[test]
    fn latencies_recorded_at_half_break_it() {
        let r = run(0..0, 0..0, |t| t / 2);
        assert!((whole(&r) - 0.5).abs() < 1e-3, "{}", whole(&r));
        assert_eq!(failing(&r, Micros(60 * S)).len(), 12);
    }

    #[test]
    fn a_tab_that_was_suspended_for_six_seconds_breaks_it() {
        let r = run(0..0, 20..26, |t| t);
        assert!((whole(&r) - 54.0 / 60.0).abs() < 0.01, "{}", whole(&r));
        let seconds: Vec<_> = failing(&r, Micros(60 * S)).into_iter().map(|(s, _)| s).collect();
        assert_eq!(seconds, [20, 25]);
    }
}

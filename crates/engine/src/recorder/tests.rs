//! Tests of the recorder: it counts every request, in any order.

use proptest::prelude::*;

use super::*;
use fwit_quantities::sample::{Bytes, Measure, Outcome};
use fwit_run::parts::PartSums;

fn sample(op: u8, outcome: Outcome, issued: u64, took: u64) -> Sample {
    Sample {
        client: 0,
        op,
        asked: 0,
        answered: Some(0),
        redirected: false,
        due: Micros(issued.saturating_sub(5)),
        issued: Micros(issued),
        sent: Micros(issued),
        redirect: Micros::ZERO,
        done: Micros(issued + took),
        outcome,
        bytes: Bytes { sent: 10, received: 20 },
    }
}

/// Times from the network stack. The request starts 3 µs after it was sent, and takes `service` µs;
/// the first byte arrives after a quarter of that.
fn wire(sample: &Sample, service: u64) -> WireTiming {
    let request_start = sample.sent + Micros(3);
    WireTiming {
        request_start,
        response_start: Some(request_start + Micros(service / 4)),
        response_end: request_start + Micros(service),
        connect: Micros(1),
        new_connection: false,
        from_cache: false,
        server: Some(Micros(service / 2)),
        http_version: HttpVersion::Http1,
    }
}

/// Turns a sample into a redirected one: `redirect` µs at the first node, then `wait` µs for a
/// connection to the second.
fn sent_on(sample: Sample, redirect: u64, wait: u64) -> Sample {
    let later = Micros(redirect + wait);
    Sample {
        redirected: true,
        answered: Some(1),
        redirect: Micros(redirect),
        sent: sample.sent + later,
        done: sample.done + later,
        ..sample
    }
}

/// Two operations and two nodes, named by their numbers.
fn recorder_for(clients: usize) -> Recorder {
    let names = || vec!["0".to_string(), "1".to_string()];
    Recorder::new(names(), names(), clients, Micros(0), (Micros(1_000_000), Micros(10_000_000)))
}

fn recorder() -> Recorder {
    recorder_for(1)
}

/// The latencies of all answers.
fn all(r: &Recorder, measure: Measure) -> Histogram<u64> {
    r.measurements().answers(measure, &|_, _| true).into_owned()
}

/// The counts of an operation.
fn counts(r: &Recorder, window: Window, op: &str) -> Counts {
    r.measurements().counts(window, &|name, _| name == op)
}

fn run(recorder: &mut Recorder, s: Sample, late: Option<u64>) {
    recorder.issued(s.op, s.asked, s.issued);
    let mut at = s.asked;
    if let (true, Some(next)) = (s.redirected, s.answered) {
        recorder.left(s.asked, s.issued + s.redirect);
        recorder.sent_on(next, s.sent);
        at = next;
    }
    recorder.ended(s, Some(at), None, late);
}

#[test]
fn a_late_wire_time_replaces_the_pages_clock() {
    let mut r = recorder();
    let timed = sample(0, Outcome::Ok, 2_000_000, 50_000);
    run(&mut r, timed, Some(7));
    run(&mut r, sample(0, Outcome::Ok, 2_000_000, 60_000), Some(8));
    assert_eq!(r.pending(), 2);
    r.wire(7, Some(&wire(&timed, 20_000)));
    r.settle(Micros(3_000_000));
    assert_eq!(
        (r.pending(), r.measurements().time_sources),
        (0, TimeSources { wire: 1, page_clock: 1 })
    );
    let service = all(&r, Measure::Service);
    assert!(service.equivalent(service.min(), 20_000) && service.equivalent(service.max(), 60_000));
    let first_byte = all(&r, Measure::FirstByte);
    assert!(first_byte.len() == 1 && first_byte.equivalent(first_byte.max(), 5_000));
    assert_eq!(r.clients()[0].ops[0].mean(), 40_000.0);
    r.wire(7, Some(&wire(&timed, 1)));
    assert_eq!(all(&r, Measure::Service).len(), 2, "a ticket counts once");
}

#[test]
fn a_redirected_answers_parts_are_kept_apart_and_sum_up() {
    let mut r = recorder();
    let asked = sample(0, Outcome::Ok, 2_000_000, 50_000);
    let redirected = sent_on(asked, 7_000, 11_000);
    run(&mut r, redirected, Some(7));
    r.wire(7, Some(&wire(&redirected, 40_000)));
    let sums = PartSums {
        answers: 1,
        not_split: 0,
        wait_us: 11_005,
        redirect_us: 7_000,
        browser_us: 3,
        service_us: 40_000,
        page_us: 9_997,
        server_answers: 1,
        server_us: 20_000,
    };
    assert_eq!(r.measurements().parts(&|op, node| (op, node) == ("0", "0")), sums);
    let value = |measure| all(&r, measure).max();
    let near = |measure, us: u64| assert!(value(measure).abs_diff(us) <= us / 1_000, "{measure:?}");
    near(Measure::Service, 40_000);
    near(Measure::Cluster, 47_000);
    near(Measure::Wait, 11_005);
    near(Measure::Response, redirected.response().0);
    assert_eq!(r.clients()[0].ops[0].mean(), 47_000.0);
    // The second node sent the answer, and each node had one hop.
    assert!(!r.nodes()[0].timing_header && r.nodes()[1].timing_header);
    assert_eq!((r.nodes()[0].hops, r.nodes()[1].hops), (1, 1));
    assert_eq!((r.gauges().0.value(), r.nodes()[0].sources.wire), (0, 0));
}

#[test]
fn what_the_cluster_took_is_kept_apart_from_the_first_answer_on_that_cost_more() {
    let mut r = recorder();
    run(&mut r, sample(0, Outcome::Ok, 2_000_000, 50_000), None);
    assert_eq!(all(&r, Measure::Cluster), all(&r, Measure::Service));
    let looked = Sample { redirect: Micros(2), ..sample(0, Outcome::Ok, 3_000_000, 60_000) };
    run(&mut r, looked, None);
    assert_eq!(all(&r, Measure::Cluster).len(), 2);
    assert_eq!(all(&r, Measure::Service).len(), 2);
}

#[test]
fn warm_up_counts_apart_and_makes_no_latency() {
    let mut r = recorder();
    run(&mut r, sample(1, Outcome::Ok, 999_980, 10), None);
    run(&mut r, sample(1, Outcome::NotFound, 1_000_000, 10), None);
    run(&mut r, sample(1, Outcome::Timeout, 1_000_001, 10), None);
    assert_eq!(counts(&r, Window::Warmup, "1").issued, 1);
    assert_eq!(counts(&r, Window::Measured, "1").issued, 2);
    assert_eq!(all(&r, Measure::Service).len(), 1, "errors have no latency");
    assert_eq!(r.clients()[0].errors, 1);
    assert_eq!(r.seconds()[0].ops[1].answers, 1);
    assert_eq!(r.seconds()[1].ops[1].kinds[&Outcome::Timeout], 1);
}

#[test]
fn effective_concurrency_is_the_integral() {
    let mut r = recorder();
    run(&mut r, sample(0, Outcome::Ok, 500_000, 1_500_000), None);
    run(&mut r, sample(0, Outcome::Ok, 2_000_000, 2_000_000), None);
    assert_eq!(r.concurrency(Micros(5_000_000)).0, 3.0 / 4.0);
    assert_eq!(r.gauges().0.second(0), 0.5);
}

proptest! {
    /// For all outcomes and in each window, the number of issued requests equals the sum of the
    /// outcomes, and the number of answers equals the number of latencies.
    #[test]
    fn nothing_is_lost(requests in proptest::collection::vec((0..2_u8, 0..10_usize, 0..9_000_000_u64, 0..2_000_000_u64, any::<bool>()), 0..200)) {
        let mut r = recorder_for(9);
        let (mut responses, mut due_answers, mut cut) = (0, 0, 0);
        for (i, (op, outcome, issued, took, late)) in requests.iter().enumerate() {
            let mut sample = sample(*op, Outcome::ALL[*outcome], *issued, *took);
            // Includes all clients and nodes, and requests with and without redirects.
            (sample.client, sample.asked) = (i as u32 % 9, i as u16 % 2);
            if i % 3 == 0 {
                sample = sent_on(sample, 10, 20);
            }
            run(&mut r, sample, late.then_some(i as u64));
            let due = (1_000_000..10_000_000).contains(&sample.due.0);
            if sample.outcome.is_answer() && due {
                responses += sample.response().0;
                due_answers += 1;
            }
            cut += u64::from(due && matches!(sample.outcome, Outcome::Timeout | Outcome::Aborted));
        }
        r.settle(Micros::MAX);
        for window in [Window::Warmup, Window::Measured] {
            for op in ["0", "1"] {
                let counts = counts(&r, window, op);
                prop_assert_eq!(counts.issued, counts.outcomes.iter().sum::<u64>());
            }
        }
        let answers = r.counts_of(Window::Measured).answers();
        // Service times count by time of issue; waits and response times count by due time. For
        // requests without an answer, the wait is known exactly, and the response time has a lower
        // bound.
        for (measure, expected) in [
            (Measure::Service, answers),
            (Measure::Cluster, answers),
            (Measure::Wait, due_answers + cut),
            (Measure::Response, due_answers),
        ] {
            prop_assert_eq!(all(&r, measure).len(), expected, "{:?}", measure);
        }
        prop_assert_eq!(r.measurements().censored(Measure::Response, &|_, _| true).len(), cut);
        let parts = r.measurements().parts(&|_, _| true);
        prop_assert_eq!(parts.answers, due_answers);
        let sum = parts.wait_us + parts.redirect_us + parts.browser_us + parts.service_us + parts.page_us;
        prop_assert_eq!(sum, responses);
        prop_assert_eq!(r.gauges().0.value(), 0);
        let of_clients: u64 = r.clients().iter().flat_map(|e| &e.ops).map(|o| o.count()).sum();
        prop_assert_eq!(of_clients, answers);
        let seconds: u64 = r.seconds().iter().flat_map(|s| &s.ops).map(|o| u64::from(o.answers + o.errors + o.aborted)).sum();
        prop_assert_eq!(seconds, requests.len() as u64);
    }

    /// The sums do not depend on the order in which requests end.
    #[test]
    fn any_order_gives_the_same(mut requests in proptest::collection::vec((0..2_u8, 0..3_usize, 1_000_000..9_000_000_u64, 0..100_000_u64), 1..60), seed in any::<u64>()) {
        let sum = |requests: &[(u8, usize, u64, u64)]| {
            let mut r = recorder();
            for (op, outcome, issued, took) in requests {
                run(&mut r, sample(*op, Outcome::ALL[*outcome], *issued, *took), None);
            }
            let moments = r.clients()[0].ops[0];
            let histogram = |h: Histogram<u64>| h.iter_recorded().map(|v| (v.value_iterated_to(), v.count_at_value())).collect::<Vec<_>>();
            let histograms = Measure::ALL.map(|measure| histogram(all(&r, measure)));
            (histograms, ["0", "1"].map(|op| counts(&r, Window::Measured, op)), moments)
        };
        let first = sum(&requests);
        fwit_stats::random::Stream::new(seed, "order", 0).shuffle(&mut requests);
        prop_assert_eq!(first, sum(&requests));
    }
}

//! Tests of the recorder: it counts every request, in any order.

use fwit_quantities::sample::{BodyByteCounts, Measure, NetworkTiming, RequestOutcome};
use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use proptest::prelude::*;

use super::*;

fn request_sample(op: u8, outcome: RequestOutcome, issued: u64, latency_us: u64) -> RequestSample {
    RequestSample {
        client: 0,
        op,
        first_node: 0,
        is_expected_refusal: false,
        responding_node: Some(0),
        redirected: false,
        due: Micros(issued.saturating_sub(5)),
        issued: Micros(issued),
        sent: Micros(issued),
        redirect: Micros::ZERO,
        redirect_overhead: Micros::ZERO,
        earlier_tries: Micros::ZERO,
        done: Micros(issued + latency_us),
        outcome,
        bytes: BodyByteCounts { sent: 10, received: Some(20), transferred: None },
    }
}

/// Times from the network stack. The request starts 3 µs after it was sent, and takes `service` µs;
/// the first byte arrives after a quarter of that.
fn network_timing_for(sample: &RequestSample, service: u64) -> NetworkTiming {
    let request_start = sample.sent + Micros(3);
    NetworkTiming {
        request_start,
        response_start: Some(request_start + Micros(service / 4)),
        response_end: request_start + Micros(service),
        connect: Micros(1),
        queue: Micros::ZERO,
        new_connection: false,
        from_cache: false,
        server: Some(Micros(service / 2)),
        http_version: HttpVersion::Http1,
    }
}

/// Turns a sample into a redirected one: `redirect` µs at the first node, then `wait` µs for a
/// connection to the second.
fn redirected_sample(sample: RequestSample, redirect: u64, wait: u64) -> RequestSample {
    let later = Micros(redirect + wait);
    RequestSample {
        redirected: true,
        is_expected_refusal: false,
        responding_node: Some(1),
        redirect: Micros(redirect),
        sent: sample.sent + later,
        done: sample.done + later,
        ..sample
    }
}

/// Two operations and two nodes, named by their numbers.
fn recorder_with_clients(clients: usize) -> Recorder {
    let names = || vec!["0".to_string(), "1".to_string()];
    Recorder::new(
        names(),
        names(),
        clients,
        RunWindows {
            start: Micros(0),
            measured_from: Micros(1_000_000),
            measured_to: Micros(10_000_000),
        },
    )
}

fn single_client_recorder() -> Recorder {
    recorder_with_clients(1)
}

/// The latencies of all successful requests.
fn latency_histogram(r: &Recorder, measure: Measure) -> Histogram<u64> {
    r.measurements().success_latency_histogram(measure, &|_, _| true).into_owned()
}

/// The counts of an operation.
fn operation_counts(r: &Recorder, window: RunPhase, op: &str) -> RequestCounts {
    r.measurements().total_counts(window, &|name, _| name == op)
}

fn record_request(recorder: &mut Recorder, s: RequestSample, timing_ticket: Option<u64>) {
    recorder.record_request_issued(s.op, s.first_node, s.issued);
    let mut at = s.first_node;
    if let (true, Some(next)) = (s.redirected, s.responding_node) {
        recorder.record_hop_end(s.first_node, s.issued + s.redirect);
        recorder.record_next_hop(next, s.sent);
        at = next;
    }
    recorder.record_request_outcome(s, Some(at), None, timing_ticket);
}

#[test]
fn each_try_of_a_step_that_was_cut_off_has_ended_once() {
    const TRIES: u64 = 3;
    for outcome in [RequestOutcome::Aborted, RequestOutcome::Timeout] {
        let mut r = single_client_recorder();
        for second in 2..2 + TRIES {
            let poll = request_sample(0, RequestOutcome::Ok, second * 1_000_000, 100);
            r.record_request_issued(poll.op, poll.first_node, poll.issued);
            r.record_poll(&poll, Some(poll.first_node), None);
        }
        let earlier_tries = Micros(3_000_000);
        let step = StepPlace { flow: 0, index: 0, retry_until: None, earlier_tries };
        let end = RequestSample { earlier_tries, ..request_sample(0, outcome, 5_000_000, 0) };
        r.record_step_cut_off(step, &end);

        let counts = r.counts_in_window(RunPhase::Measured);
        assert_eq!((counts.issued, r.issued_count()), (1, TRIES));
        assert_eq!(counts.errors() + r.measured_polls, TRIES, "{outcome:?}");
    }
}

#[test]
fn a_server_time_beyond_its_own_request_is_ignored() {
    let mut r = single_client_recorder();
    for (service, server) in [(201_000, 200_000), (600, 1_000), (600, 200_000)] {
        let sample = request_sample(0, RequestOutcome::Ok, 2_000_000, service + 10);
        let wire =
            NetworkTiming { server: Some(Micros(server)), ..network_timing_for(&sample, service) };
        r.record_request_issued(sample.op, sample.first_node, sample.issued);
        r.record_request_outcome(sample, Some(sample.first_node), Some(wire), None);
    }
    let sums = r.measurements().total_latency_breakdown(&|_, _| true);
    assert_eq!((sums.successes, sums.server_timed_successes, sums.server_us), (3, 2, 201_000));
    assert_eq!(r.server_time_histogram().len(), 2);
}

#[test]
fn late_network_timing_replaces_page_clock() {
    let mut r = single_client_recorder();
    let timed = request_sample(0, RequestOutcome::Ok, 2_000_000, 50_000);
    record_request(&mut r, timed, Some(7));
    record_request(&mut r, request_sample(0, RequestOutcome::Ok, 2_000_000, 60_000), Some(8));
    assert_eq!(r.pending_timing_count(), 2);
    r.record_network_timing(7, Some(&network_timing_for(&timed, 20_000)));
    r.expire_pending_timings(Micros(3_000_000));
    assert_eq!(
        (r.pending_timing_count(), r.measurements().time_sources),
        (0, TimeSourceCounts { wire: 1, page_clock: 1 })
    );
    let service = latency_histogram(&r, Measure::Service);
    assert!(service.equivalent(service.min(), 20_000) && service.equivalent(service.max(), 60_000));
    let first_byte = latency_histogram(&r, Measure::FirstByte);
    assert!(first_byte.len() == 1 && first_byte.equivalent(first_byte.max(), 5_000));
    assert_eq!(r.client_tallies()[0].ops[0].mean(), 40_000.0);
    r.record_network_timing(7, Some(&network_timing_for(&timed, 1)));
    assert_eq!(latency_histogram(&r, Measure::Service).len(), 2, "a ticket counts once");
}

#[test]
fn earlier_hops_are_timed_like_the_last_one() {
    let sample =
        redirected_sample(request_sample(0, RequestOutcome::Ok, 2_000_000, 50_000), 7_000, 0);
    let detailed = network_timing_for(&sample, 40_000);
    let opaque = NetworkTiming {
        request_start: sample.issued,
        response_end: sample.issued + Micros(1_000),
        ..NetworkTiming::default()
    };
    let without_details = NetworkTiming {
        request_start: sample.sent,
        response_end: sample.sent + Micros(1),
        ..NetworkTiming::default()
    };
    for (last_hop, redirect_us) in [(detailed, 1_000), (without_details, 7_000)] {
        let mut r = single_client_recorder();
        let overhead = HopOverhead::default();
        r.time_earlier_hop(
            (sample.issued, sample.sent),
            crate::environment::TimingAvailability::Pending(6),
            &overhead,
        );
        record_request(&mut r, sample, Some(7));
        r.attach_hop_overhead(7, overhead);
        r.record_network_timing(6, Some(&opaque));
        r.record_network_timing(7, Some(&last_hop));
        let sums = r.measurements().total_latency_breakdown(&|_, _| true);
        assert_eq!(
            (sums.redirect_us, sums.not_split),
            (redirect_us, u64::from(last_hop != detailed))
        );
        assert_eq!(
            sums.wait_us + sums.redirect_us + sums.browser_us + sums.service_us + sums.page_us,
            sample.response_time().0
        );
    }
}

#[test]
fn redirected_request_parts_sum_to_response_time() {
    let mut r = single_client_recorder();
    let original = request_sample(0, RequestOutcome::Ok, 2_000_000, 50_000);
    let redirected = redirected_sample(original, 7_000, 11_000);
    record_request(&mut r, redirected, Some(7));
    r.record_network_timing(7, Some(&network_timing_for(&redirected, 40_000)));
    let sums = LatencyBreakdownSums {
        successes: 1,
        not_split: 0,
        wait_us: 11_005,
        redirect_us: 7_000,
        browser_us: 3,
        service_us: 40_000,
        page_us: 9_997,
        server_timed_successes: 1,
        server_us: 20_000,
    };
    assert_eq!(
        r.measurements().total_latency_breakdown(&|op, node| (op, node) == ("0", "0")),
        sums
    );
    let value = |measure| latency_histogram(&r, measure).max();
    let near = |measure, us: u64| assert!(value(measure).abs_diff(us) <= us / 1_000, "{measure:?}");
    near(Measure::Service, 40_000);
    near(Measure::Cluster, 47_000);
    near(Measure::Wait, 11_005);
    near(Measure::Response, redirected.response_time().0);
    assert_eq!(r.client_tallies()[0].ops[0].mean(), 47_000.0);
    // The second node sent the response, and each node had one hop.
    assert!(!r.node_tallies()[0].timing_header && r.node_tallies()[1].timing_header);
    assert_eq!((r.node_tallies()[0].hops, r.node_tallies()[1].hops), (1, 1));
    assert_eq!((r.in_flight_gauge().value(), r.node_tallies()[0].sources.wire), (0, 0));
}

#[test]
fn cluster_histogram_splits_from_service_at_first_redirect() {
    let mut r = single_client_recorder();
    record_request(&mut r, request_sample(0, RequestOutcome::Ok, 2_000_000, 50_000), None);
    assert_eq!(latency_histogram(&r, Measure::Cluster), latency_histogram(&r, Measure::Service));
    let looked = RequestSample {
        redirect: Micros(2),
        ..request_sample(0, RequestOutcome::Ok, 3_000_000, 60_000)
    };
    record_request(&mut r, looked, None);
    assert_eq!(latency_histogram(&r, Measure::Cluster).len(), 2);
    assert_eq!(latency_histogram(&r, Measure::Service).len(), 2);
}

#[test]
fn warm_up_is_counted_separately_without_latencies() {
    let mut r = single_client_recorder();
    record_request(&mut r, request_sample(1, RequestOutcome::Ok, 999_980, 10), None);
    record_request(&mut r, request_sample(1, RequestOutcome::NotFound, 1_000_000, 10), None);
    record_request(&mut r, request_sample(1, RequestOutcome::Timeout, 1_000_001, 10), None);
    assert_eq!(operation_counts(&r, RunPhase::Warmup, "1").issued, 1);
    assert_eq!(operation_counts(&r, RunPhase::Measured, "1").issued, 2);
    assert_eq!(latency_histogram(&r, Measure::Service).len(), 1, "errors have no latency");
    assert_eq!(r.client_tallies()[0].errors, 1);
    assert_eq!(r.second_tallies()[0].ops[1].successes, 1);
    assert_eq!(r.second_tallies()[1].ops[1].kinds[&RequestOutcome::Timeout], 1);
}

#[test]
fn effective_concurrency_is_the_integral() {
    let mut r = single_client_recorder();
    record_request(&mut r, request_sample(0, RequestOutcome::Ok, 500_000, 1_500_000), None);
    record_request(&mut r, request_sample(0, RequestOutcome::Ok, 2_000_000, 2_000_000), None);
    assert_eq!(r.mean_in_flight(Micros(5_000_000)), 3.0 / 4.0);
    assert_eq!(r.in_flight_gauge().mean_in_second(0), 0.5);
}

proptest! {
    /// For all outcomes and in each window, the number of issued requests equals the sum of the
    /// outcomes, and the number of successes equals the number of latencies.
    #[test]
    fn every_request_is_counted_exactly_once(requests in proptest::collection::vec((0..2_u8, 0..10_usize, 0..9_000_000_u64, 0..2_000_000_u64, any::<bool>()), 0..200)) {
        let mut r = recorder_with_clients(9);
let mut responses = 0;
let mut due_answers = 0;
let mut cut = 0;
        for (i, (op, outcome, issued, latency_us, late)) in requests.iter().enumerate() {
            let mut sample = request_sample(*op, RequestOutcome::ALL[*outcome], *issued, *latency_us);
            // Includes all clients and nodes, and requests with and without redirects.
sample.client = i as u32 % 9;
sample.first_node = i as u16 % 2;
            if i % 3 == 0 {
                sample = redirected_sample(sample, 10, 20);
            }
            record_request(&mut r, sample, late.then_some(i as u64));
            let due = (1_000_000..10_000_000).contains(&sample.due.0);
            if sample.outcome.is_success() && due {
                responses += sample.response_time().0;
                due_answers += 1;
            }
            cut += u64::from(due && !sample.outcome.is_success());
        }
        r.expire_pending_timings(Micros::MAX);
        for window in [RunPhase::Warmup, RunPhase::Measured] {
            for op in ["0", "1"] {
                let counts = operation_counts(&r, window, op);
                prop_assert_eq!(counts.issued, counts.outcomes.iter().sum::<u64>());
            }
        }
        let successes = r.counts_in_window(RunPhase::Measured).successes();
        // Service times count by time of issue; waits and response times count by due time. Requests
        // that did not succeed have only lower bounds.
        for (measure, expected) in [
            (Measure::Service, successes),
            (Measure::Cluster, successes),
            (Measure::Wait, due_answers),
            (Measure::Response, due_answers),
        ] {
            prop_assert_eq!(latency_histogram(&r, measure).len(), expected, "{:?}", measure);
        }
        if successes > 0 {
            prop_assert_eq!(r.measurements().censored_histogram(Measure::Response, &|_, _| true).len(), cut);
        }
        let parts = r.measurements().total_latency_breakdown(&|_, _| true);
        prop_assert_eq!(parts.successes, due_answers);
        let sum = parts.wait_us + parts.redirect_us + parts.browser_us + parts.service_us + parts.page_us;
        prop_assert_eq!(sum, responses);
        prop_assert_eq!(r.in_flight_gauge().value(), 0);
        let of_clients: u64 = r.client_tallies().iter().flat_map(|e| &e.ops).map(|o| o.count()).sum();
        prop_assert_eq!(of_clients, successes);
        let seconds: u64 = r.second_tallies().iter().flat_map(|s| &s.ops).map(|o| u64::from(o.successes + o.errors + o.aborted)).sum();
        prop_assert_eq!(seconds, requests.len() as u64);
    }

    /// The sums do not depend on the order in which requests end.
    #[test]
    fn totals_do_not_depend_on_completion_order(mut requests in proptest::collection::vec((0..2_u8, 0..3_usize, 1_000_000..9_000_000_u64, 0..100_000_u64), 1..60), seed in any::<u64>()) {
        let sum = |requests: &[(u8, usize, u64, u64)]| {
            let mut r = single_client_recorder();
            for (op, outcome, issued, latency_us) in requests {
                record_request(&mut r, request_sample(*op, RequestOutcome::ALL[*outcome], *issued, *latency_us), None);
            }
            let moments = r.client_tallies()[0].ops[0];
            let histogram = |h: Histogram<u64>| h.iter_recorded().map(|v| (v.value_iterated_to(), v.count_at_value())).collect::<Vec<_>>();
            let histograms = Measure::ALL.map(|measure| histogram(latency_histogram(&r, measure)));
            (histograms, ["0", "1"].map(|op| operation_counts(&r, RunPhase::Measured, op)), moments)
        };
        let first = sum(&requests);
        fwit_stats::random::RandomStream::new(seed, "order", 0).shuffle(&mut requests);
        prop_assert_eq!(first, sum(&requests));
    }
}

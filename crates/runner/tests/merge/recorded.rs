//! Compares a single recorder with one recorder per browser, for the same requests.

use std::collections::BTreeMap;

use fwit_analysis::run::merge::RunMerger;
use fwit_engine::live_run::StopHandle;
use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::plan::{Plan, preset_plan, split::split_plan};
use fwit_quantities::sample::{
    BodyByteCounts, HttpVersion, NetworkTiming, RequestOutcome, RequestSample,
};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{CensoredLatencyRecord, LatencyRecord, PerSecondRecord, RunFile};
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::timeline::RunEndReason;
use fwit_runner::report::RunMetadata;
use fwit_stats::error_groups::{ErrorGroupKey, ErrorSample};
use fwit_stats::random::RandomStream;
use fwit_test_support::test_run::TestRun;

use super::browser_part;

const BROWSER_COUNT: u32 = 4;
const SECOND_US: u64 = 1_000_000;
const WARMUP_AND_TOTAL_US: (u64, u64) = (2 * SECOND_US, 12 * SECOND_US);

#[derive(Clone, Copy)]
enum RecorderCall {
    Issued(RequestSample),
    Ended(RequestSample, Option<NetworkTiming>),
}

/// Consecutive requests of some clients, with all possible properties of requests.
fn random_recorder_calls(clients: u32, ops: u32, nodes: u32) -> Vec<(u64, RecorderCall)> {
    let mut events = Vec::new();
    for client in 0..clients {
        let mut random = RandomStream::new(5, "requests", u64::from(client));
        let mut at = u64::from(random.uniform_below(50_000));
        while at < WARMUP_AND_TOTAL_US.1 {
            let issued = at + u64::from(random.uniform_below(3_000));
            let took = random.lognormal(20_000.0, 0.9) as u64 + 10;
            let outcome = match random.uniform_below(40) {
                0 => RequestOutcome::Network,
                1 => RequestOutcome::Timeout,
                2 => RequestOutcome::NotFound,
                _ => RequestOutcome::Ok,
            };
            let sample = RequestSample {
                client,
                op: random.uniform_below(ops) as u8,
                first_node: random.uniform_below(nodes) as u16,
                is_expected_refusal: false,
                responding_node: Some(0),
                redirected: random.bernoulli(0.2),
                due: Micros(at),
                issued: Micros(issued),
                sent: Micros(issued),
                redirect: Micros(0),
                redirect_overhead: Micros::ZERO,
                earlier_tries: Micros::ZERO,
                done: Micros(issued + took),
                outcome,
                bytes: BodyByteCounts {
                    sent: u64::from(random.uniform_below(200)),
                    received: Some(u64::from(random.uniform_below(5_000))),
                    transferred: None,
                },
            };
            let wire = NetworkTiming {
                request_start: Micros(issued + 2),
                response_start: Some(Micros(issued + took - 4)),
                response_end: Micros(issued + took - 3),
                connect: Micros(0),
                queue: Micros::ZERO,
                new_connection: false,
                from_cache: false,
                server: None,
                http_version: HttpVersion::Http1,
            };
            events.push((issued, RecorderCall::Issued(sample)));
            events.push((
                issued + took,
                RecorderCall::Ended(sample, Some(wire).filter(|_| !random.bernoulli(0.1))),
            ));
            at = issued + took + 10_000;
        }
    }
    events.sort_by_key(|(at, event)| (*at, matches!(event, RecorderCall::Issued(_))));
    events
}

/// The file of a run from these events. `client_number_in_run` selects its clients, and returns
/// their numbers in that run.
fn replay_into_run_file(
    plan: &Plan,
    events: &[(u64, RecorderCall)],
    client_number_in_run: impl Fn(u32) -> Option<u32>,
) -> RunFile {
    let clock = VirtualClock::default();
    let transport = SimTransport::new(plan.cluster.sim.as_ref().unwrap(), 1, clock);
    let run = TestRun::new(
        plan.clone(),
        transport.clone(),
        transport.clock().clone(),
        "part".into(),
        None,
        StopHandle::default(),
    );
    let from = Micros(WARMUP_AND_TOTAL_US.0);
    let to = Micros(WARMUP_AND_TOTAL_US.1);
    run.shared.recording.windows.set(RunWindows {
        start: Micros(0),
        measured_from: from,
        measured_to: to,
    });
    let ops = plan.mix.iter().map(|(op, _)| op.clone()).collect();
    let nodes = plan.cluster.nodes.iter().map(|node| node.name.clone()).collect();
    let mut r = Recorder::new(
        ops,
        nodes,
        run.clients.len(),
        RunWindows { start: Micros(0), measured_from: from, measured_to: to },
    );
    for (at, event) in events {
        let sample = |sample: &RequestSample| {
            Some(RequestSample { client: client_number_in_run(sample.client)?, ..*sample })
        };
        match event {
            RecorderCall::Issued(s) => {
                let Some(s) = sample(s) else { continue };
                r.record_request_arrival(s.due, s.issued);
                r.record_request_issued(s.op, s.first_node, s.issued);
            }
            RecorderCall::Ended(s, wire) => {
                let Some(s) = sample(s) else { continue };
                r.record_request_departure(Micros(*at));
                r.record_request_outcome(s, Some(s.first_node), *wire, None);
                if s.outcome.is_error() {
                    let text = format!("failed with {}", s.outcome.label());
                    let key = ErrorGroupKey {
                        last_node: None,
                        outcome: s.outcome,
                        op: s.op,
                        node: s.first_node,
                        text,
                    };
                    let took_us = s.done.since(s.issued).0;
                    r.errors.record(
                        key,
                        ErrorSample {
                            at_us: *at,
                            client: s.client,
                            status: 0,
                            took_us,
                            data_lines: Vec::new(),
                        },
                    );
                }
            }
        }
    }
    r.advance_gauges(Micros(WARMUP_AND_TOTAL_US.1 + 60 * SECOND_US));
    *run.shared.recording.recorder.borrow_mut() = r;
    run.phase.end_measurement();
    transport
        .clock()
        .block_on(fwit_engine::environment::Clock::sleep_until(transport.clock(), to))
        .unwrap();
    let about =
        RunMetadata { started_at: "2026-11-21T10:00:00.000Z".into(), ..RunMetadata::default() };
    run.to_run_file(RunEndReason::Completed, &about)
}

#[test]
fn merged_parts_equal_single_recorder() {
    let mut plan = preset_plan("three regions").unwrap();
    plan.load.clients = 18;
    plan.load.warmup = Micros(WARMUP_AND_TOTAL_US.0);
    plan.load.duration = Micros(WARMUP_AND_TOTAL_US.1 - WARMUP_AND_TOTAL_US.0);
    plan.subscribers = 0;
    let events = random_recorder_calls(18, plan.mix.len() as u32, plan.cluster.nodes.len() as u32);
    let whole = replay_into_run_file(&plan, &events, Some);

    let parts = split_plan(&plan, BROWSER_COUNT).unwrap().parts;
    let mut merge = RunMerger::new(&plan, BROWSER_COUNT).unwrap();
    let mut first = 0;
    for (number, part_plan) in (0..).zip(&parts) {
        let clients = first..first + part_plan.load.clients;
        let run = replay_into_run_file(part_plan, &events, |e| {
            clients.contains(&e).then(|| e - clients.start)
        });
        merge.add_part(browser_part(number, run)).unwrap();
        first = clients.end;
    }
    let merged = merge.into_merged_run("merged").unwrap();

    assert_eq!(merged.totals, whole.totals);
    assert_eq!(merged.warmup_totals, whole.warmup_totals);
    assert!(
        merged.totals.values().all(|counts| counts.outcomes_sum_to_issued() && counts.issued > 0)
    );
    assert_eq!(merged.time_sources, whole.time_sources);
    // Only the order of lists differs. Everything else is equal, including each sample of the
    // histograms.
    let counts = |f: &RunFile| sorted_by_key(&f.counts, |c| (c.op.clone(), c.node.clone()));
    assert_eq!(counts(&merged), counts(&whole));
    let key = |op: &str, node: &str, redirected| (op.to_string(), node.to_string(), redirected);
    let latency = |f: &RunFile| {
        let entry = |l: &LatencyRecord| {
            let place = (key(&l.op, &l.node, l.redirected), l.measure);
            (place, l.count, l.max_us, l.mean_us.to_string(), histogram_buckets(&l.hist))
        };
        sorted_by_key(&f.latency.iter().map(entry).collect::<Vec<_>>(), |l| l.0.clone())
    };
    assert_eq!(latency(&merged), latency(&whole));
    let censored = |f: &RunFile| {
        let entry = |l: &CensoredLatencyRecord| {
            ((key(&l.op, &l.node, l.redirected), l.measure), l.count, histogram_buckets(&l.hist))
        };
        sorted_by_key(&f.censored.iter().map(entry).collect::<Vec<_>>(), |l| l.0.clone())
    };
    assert!(!whole.censored.is_empty());
    assert_eq!(censored(&merged), censored(&whole));
    let parts = |f: &RunFile| sorted_by_key(&f.parts, |p| key(&p.op, &p.node, p.redirected));
    assert_eq!(parts(&merged), parts(&whole));
    let errors =
        |f: &RunFile| sorted_by_key(&f.errors, |e| (e.outcome, e.op.clone(), e.node.clone()));
    assert_eq!(errors(&merged), errors(&whole));
    let ops = |f: &RunFile| {
        BTreeMap::from_iter(f.clients.iter().map(|e| (e.name.clone(), (e.errors, e.ops.clone()))))
    };
    assert_eq!(ops(&merged), ops(&whole));
    assert_eq!(merged.clients.len(), 18);

    assert_eq!(merged.series.seconds.len(), whole.series.seconds.len());
    for (a, b) in merged.series.seconds.iter().zip(&whole.series.seconds) {
        assert_eq!((a.t_s, &a.ops), (b.t_s, &b.ops));
        // Each browser's mean is rounded to a thousandth.
        assert!((a.in_flight - b.in_flight).abs() < 0.003, "{a:?} {b:?}");
        assert_littles_law_ratios_match(a, b);
    }
    assert!((merged.concurrency.effective - whole.concurrency.effective).abs() < 0.003);
    let ratio = |f: &RunFile| f.concurrency.littles_law_ratio.unwrap();
    assert!((ratio(&merged) - ratio(&whole)).abs() < 0.003);
    let hops = |f: &RunFile| f.nodes.iter().map(|n| (n.name.clone(), n.hops)).collect::<Vec<_>>();
    assert_eq!(hops(&merged), hops(&whole));
}

/// The values of a histogram, with their counts.
fn histogram_buckets(latencies: &EncodedHistogram) -> Vec<(u64, u64)> {
    let histogram = latencies.to_histogram();
    histogram.iter_recorded().map(|c| (c.value_iterated_to(), c.count_at_value())).collect()
}

/// The merged ratio is weighted by the time in the system, which is rounded in the file.
fn assert_littles_law_ratios_match(a: &PerSecondRecord, b: &PerSecondRecord) {
    if let (Some(x), Some(y)) = (a.littles_law_ratio, b.littles_law_ratio) {
        assert!((x - y).abs() < 0.01, "{a:?} {b:?}");
    }
}

fn sorted_by_key<T: Clone, K: Ord>(list: &[T], key: impl Fn(&T) -> K) -> Vec<T> {
    let mut list = list.to_vec();
    list.sort_by_key(key);
    list
}

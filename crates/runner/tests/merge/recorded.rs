//! Compares a single recorder with one recorder per browser, for the same requests.

use std::collections::BTreeMap;

use fwit_engine::live_run::{LiveRun, Phase, Stop};
use fwit_engine::recorder::Recorder;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_model::plan::{Plan, preset, split::split};
use fwit_quantities::sample::{Bytes, HttpVersion, Outcome, Sample, WireTiming};
use fwit_quantities::units::Micros;
use fwit_report::run::merge::Merge;
use fwit_run::latencies::Latencies;
use fwit_run::wire::Ended;
use fwit_run::wire::{CensoredFile, LatencyFile, RunFile, SecondFile};
use fwit_runner::report::{About, RunReport};
use fwit_stats::errors::{ErrorKey, ErrorSample};
use fwit_stats::random::Stream;

use super::part;

const BROWSERS: u32 = 4;
const S: u64 = 1_000_000;
/// Warm-up and whole length.
const WINDOWS: (u64, u64) = (2 * S, 12 * S);

/// A call to a recorder.
#[derive(Clone, Copy)]
enum Event {
    Issued(Sample),
    Ended(Sample, Option<WireTiming>),
}

/// Consecutive requests of some clients, with all possible properties of requests.
fn events(clients: u32, ops: u32, nodes: u32) -> Vec<(u64, Event)> {
    let mut events = Vec::new();
    for client in 0..clients {
        let mut random = Stream::new(5, "requests", u64::from(client));
        let mut at = u64::from(random.below(50_000));
        while at < WINDOWS.1 {
            let issued = at + u64::from(random.below(3_000));
            let took = random.lognormal(20_000.0, 0.9) as u64 + 10;
            let outcome = match random.below(40) {
                0 => Outcome::Network,
                1 => Outcome::Timeout,
                2 => Outcome::NotFound,
                _ => Outcome::Ok,
            };
            let sample = Sample {
                client,
                op: random.below(ops) as u8,
                asked: random.below(nodes) as u16,
                answered: Some(0),
                redirected: random.chance(0.2),
                due: Micros(at),
                issued: Micros(issued),
                sent: Micros(issued),
                redirect: Micros(0),
                done: Micros(issued + took),
                outcome,
                bytes: Bytes {
                    sent: u64::from(random.below(200)),
                    received: u64::from(random.below(5_000)),
                },
            };
            let wire = WireTiming {
                request_start: Micros(issued + 2),
                response_start: Some(Micros(issued + took - 4)),
                response_end: Micros(issued + took - 3),
                connect: Micros(0),
                new_connection: false,
                from_cache: false,
                server: None,
                http_version: HttpVersion::Http1,
            };
            events.push((issued, Event::Issued(sample)));
            events.push((
                issued + took,
                Event::Ended(sample, Some(wire).filter(|_| !random.chance(0.1))),
            ));
            at = issued + took + 10_000;
        }
    }
    events.sort_by_key(|(at, event)| (*at, matches!(event, Event::Issued(_))));
    events
}

/// The file of a run from these events. `number_of` selects its clients, and returns their numbers
/// in that run.
fn file(plan: &Plan, events: &[(u64, Event)], number_of: impl Fn(u32) -> Option<u32>) -> RunFile {
    let clock = VirtualClock::default();
    let way = SimTransport::new(plan.cluster.sim.as_ref().unwrap(), 1, clock);
    let run = LiveRun::new(
        plan.clone(),
        way.clone(),
        way.clock().clone(),
        "part".into(),
        None,
        Stop::default(),
    );
    let (from, to) = (Micros(WINDOWS.0), Micros(WINDOWS.1));
    run.shared.windows.set((Micros(0), from, to));
    let ops = plan.mix.iter().map(|(op, _)| op.clone()).collect();
    let nodes = plan.cluster.nodes.iter().map(|node| node.name.clone()).collect();
    let mut r = Recorder::new(ops, nodes, run.clients.len(), Micros(0), (from, to));
    for (at, event) in events {
        let sample =
            |sample: &Sample| Some(Sample { client: number_of(sample.client)?, ..*sample });
        match event {
            Event::Issued(s) => {
                let Some(s) = sample(s) else { continue };
                r.enters_system(s.due, s.issued);
                r.issued(s.op, s.asked, s.issued);
            }
            Event::Ended(s, wire) => {
                let Some(s) = sample(s) else { continue };
                r.leaves_system(Micros(*at));
                r.ended(s, Some(s.asked), *wire, None);
                if s.outcome.is_error() {
                    let text = format!("failed with {}", s.outcome.label());
                    let key = ErrorKey { outcome: s.outcome, op: s.op, node: s.asked, text };
                    let took_us = s.done.since(s.issued).0;
                    r.errors
                        .add(key, ErrorSample { at_us: *at, client: s.client, status: 0, took_us });
                }
            }
        }
    }
    r.advance(Micros(WINDOWS.1 + 60 * S));
    *run.shared.recorder.borrow_mut() = r;
    run.phase.set(Phase::Draining);
    way.clock().run(fwit_engine::environment::Clock::sleep_until(way.clock(), to)).unwrap();
    let about = About { started_at: "2026-11-21T10:00:00.000Z".into(), ..About::default() };
    RunReport::of(&run).file(Ended::Completed, &about)
}

#[test]
fn parts_merged_are_what_one_recorder_saw() {
    let mut plan = preset("three regions").unwrap();
    plan.load.clients = 18;
    (plan.load.warmup, plan.load.duration) = (Micros(WINDOWS.0), Micros(WINDOWS.1 - WINDOWS.0));
    plan.subscribers = 0;
    let events = events(18, plan.mix.len() as u32, plan.cluster.nodes.len() as u32);
    let whole = file(&plan, &events, Some);

    let parts = split(&plan, BROWSERS).unwrap().parts;
    let mut merge = Merge::new(&plan, BROWSERS).unwrap();
    let mut first = 0;
    for (number, part_plan) in (0..).zip(&parts) {
        let clients = first..first + part_plan.load.clients;
        let run = file(part_plan, &events, |e| clients.contains(&e).then(|| e - clients.start));
        merge.add(part(number, run)).unwrap();
        first = clients.end;
    }
    let merged = merge.finish("merged").unwrap();

    assert_eq!(merged.totals, whole.totals);
    assert_eq!(merged.warmup_totals, whole.warmup_totals);
    assert!(merged.totals.values().all(|counts| counts.is_conserved() && counts.issued > 0));
    assert_eq!(merged.time_sources, whole.time_sources);
    // Only the order of lists differs. Everything else is equal, including each sample of the
    // histograms.
    let counts = |f: &RunFile| sorted(&f.counts, |c| (c.op.clone(), c.node.clone()));
    assert_eq!(counts(&merged), counts(&whole));
    let key = |op: &str, node: &str, redirected| (op.to_string(), node.to_string(), redirected);
    let latency = |f: &RunFile| {
        let entry = |l: &LatencyFile| {
            let place = (key(&l.op, &l.node, l.redirected), l.measure);
            (place, l.count, l.max_us, l.mean_us.to_string(), cells(&l.hist))
        };
        sorted(&f.latency.iter().map(entry).collect::<Vec<_>>(), |l| l.0.clone())
    };
    assert_eq!(latency(&merged), latency(&whole));
    let censored = |f: &RunFile| {
        let entry = |l: &CensoredFile| {
            ((key(&l.op, &l.node, l.redirected), l.measure), l.count, cells(&l.hist))
        };
        sorted(&f.censored.iter().map(entry).collect::<Vec<_>>(), |l| l.0.clone())
    };
    assert!(!whole.censored.is_empty());
    assert_eq!(censored(&merged), censored(&whole));
    let parts = |f: &RunFile| sorted(&f.parts, |p| key(&p.op, &p.node, p.redirected));
    assert_eq!(parts(&merged), parts(&whole));
    let errors = |f: &RunFile| sorted(&f.errors, |e| (e.outcome, e.op.clone(), e.node.clone()));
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
        assert_law(a, b);
    }
    assert!((merged.concurrency.effective - whole.concurrency.effective).abs() < 0.003);
    let ratio = |f: &RunFile| f.concurrency.littles_law_ratio.unwrap();
    assert!((ratio(&merged) - ratio(&whole)).abs() < 0.003);
    let hops = |f: &RunFile| f.nodes.iter().map(|n| (n.name.clone(), n.hops)).collect::<Vec<_>>();
    assert_eq!(hops(&merged), hops(&whole));
}

/// The values of a histogram, with their counts.
fn cells(latencies: &Latencies) -> Vec<(u64, u64)> {
    let histogram = latencies.histogram();
    histogram.iter_recorded().map(|c| (c.value_iterated_to(), c.count_at_value())).collect()
}

/// The merged ratio is weighted by the time in the system, which is rounded in the file.
fn assert_law(a: &SecondFile, b: &SecondFile) {
    if let (Some(x), Some(y)) = (a.littles_law_ratio, b.littles_law_ratio) {
        assert!((x - y).abs() < 0.01, "{a:?} {b:?}");
    }
}

fn sorted<T: Clone, K: Ord>(list: &[T], key: impl Fn(&T) -> K) -> Vec<T> {
    let mut list = list.to_vec();
    list.sort_by_key(key);
    list
}

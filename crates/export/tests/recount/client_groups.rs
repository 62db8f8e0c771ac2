//! Groups of clients on random simulated clusters, against a recount of the logged requests.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use fwit_analysis::run::client_groups::{Requests, Spread};
use fwit_analysis::run::link::{LinkOptions, decode_run_link, encode_run_link};
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{OperationKind, RunFile, RunView};
use fwit_engine::load::request_log::{LoggedRequest, RequestLog, RequestOrigin};
use fwit_plan::plan::serialization::parse_plan;
use fwit_stats::random::RandomStream;
use fwit_test_support::simulated::simulate_with_log;
use fwit_view_model::answer::Answer;
use serde_json::{Value, json};

use super::comparisons::compare;

const OPERATIONS: [(&str, OperationKind); 2] =
    [("get", OperationKind::Read), ("set", OperationKind::Write)];

/// The client, operation and latency in µs of each measured success.
#[derive(Debug, Default)]
struct Log(RefCell<Vec<(usize, String, u64)>>);

impl RequestLog for Log {
    fn record(&self, request: &LoggedRequest<'_>) {
        if let RequestOrigin::Load { client, is_warmup: false } = request.origin
            && request.outcome.is_success()
        {
            self.0.borrow_mut().push((
                client as usize,
                request.operation.into(),
                request.latency.0,
            ));
        }
    }
}

struct LoggedRun {
    run: (RunFile, RunView),
    log: Rc<Log>,
}

impl LoggedRun {
    fn simulate(plan: &Value, is_sticky: bool) -> LoggedRun {
        let mut plan = parse_plan(&plan.to_string()).unwrap();
        plan.routing = if is_sticky {
            fwit_plan::plan::Routing::STICKY_NODE
        } else {
            fwit_plan::plan::Routing::HOME
        };
        let log = Rc::new(Log::default());
        LoggedRun {
            run: with_view(simulate_with_log(plan, &is_sticky.to_string(), log.clone())),
            log,
        }
    }

    fn homes(&self) -> Vec<String> {
        Vec::from_iter(BTreeSet::from_iter(
            self.run.0.clients.iter().map(|client| client.home.clone()),
        ))
    }

    fn median_us(&self, op: &str, homes: &[String]) -> f64 {
        let log = self.log.0.borrow();
        let own = log.iter().filter(|(client, name, _)| {
            name == op && homes.contains(&self.run.0.clients[*client].home)
        });
        let mut latencies = Vec::from_iter(own.map(|(.., us)| *us));
        latencies.sort_unstable();
        latencies[(latencies.len() - 1) / 2] as f64
    }

    fn spread(&self, op: &str) -> f64 {
        let medians = Vec::from_iter(self.homes().chunks(1).map(|home| self.median_us(op, home)));
        medians.iter().copied().fold(0.0, f64::max)
            / medians.iter().copied().fold(f64::MAX, f64::min)
    }

    fn assert_figures_match(&self) {
        let (file, view) = &self.run;
        let clients = &view.client_groups;
        let assert_close = |found: f64, expected: f64| {
            assert!((found / expected - 1.0).abs() < 0.01, "{found} for {expected}");
        };
        for (op, kind) in OPERATIONS {
            let requests = Requests::Kind(kind);
            assert_close(Spread::find(clients.homes(), requests).unwrap().ratio, self.spread(op));
            for group in clients.groups_of(requests) {
                assert_close(
                    clients.sample_of(group, requests).quantile_us(0.5).unwrap(),
                    self.median_us(op, &group.homes),
                );
                let members =
                    file.clients.iter().filter(|client| group.homes.contains(&client.home));
                assert_eq!(clients.clients_in(group), members.count() as u64);
            }
        }
    }
}

fn with_view(file: RunFile) -> (RunFile, RunView) {
    let view = build_run_view(&file);
    (file, view)
}

fn plan_with(
    round_trips_ms: &[f64],
    service_ms: f64,
    reads: &str,
    clients: u32,
    seed: u64,
) -> Value {
    let service = json!({ "mean_ms": service_ms });
    let nodes = round_trips_ms.iter().map(|ms| json!({ "distance": { "mean_ms": ms, "jitter_ms": ms / 10.0 }, "read": service, "write": service }));
    let sim =
        json!({ "nodes": Vec::from_iter(nodes), "reads": reads, "between": { "mean_ms": 20 } });
    json!({
        "cluster": { "protocol": "sim", "sim": sim },
        "load": { "clients": clients, "warmup_s": 2, "duration_s": 20, "think_ms": 200 },
        "mix": { "get": 1, "set": 1 },
        "seed": seed,
    })
}

fn random_plan(seed: u64) -> Value {
    let mut random = RandomStream::new(seed, "cluster", 0);
    let mut below = |limit: u32| random.uniform_below(limit) as usize;
    let nodes = 3 + below(3);
    let round_trips_ms =
        Vec::from_iter((0..nodes).map(|_| [5.0, 5.0, 12.0, 40.0, 95.0, 400.0][below(6)]));
    let reads = ["local", "forward", "leader"][below(3)];
    plan_with(&round_trips_ms, [1.0, 5.0, 15.0][below(3)], reads, 12 + below(39) as u32, seed)
}

#[test]
fn groups_that_differ_twofold_are_named_and_the_headline_covers_each_that_doubled() {
    let [mut twofold, mut named, mut false_alarms, mut doubled] = [0; 4];
    for seed in 1..=100 {
        let [apart, sticky] =
            [false, true].map(|is_sticky| LoggedRun::simulate(&random_plan(seed), is_sticky));
        apart.assert_figures_match();
        sticky.assert_figures_match();
        // Sticky clients all use the leader.
        false_alarms += u32::from(sticky.run.1.latency_groups.has_multiple_groups());
        if apart.spread("get") >= 2.0 {
            twofold += 1;
            let cause = Answer::from_run(&apart.run.1).headline.reason();
            named += u32::from(cause.contains(" read in ") || cause.contains(" reads in "));
        }

        for (before, after) in [(&apart, &sticky), (&sticky, &apart)] {
            let compared = compare(&[&before.run, &after.run]);
            for (op, kind) in OPERATIONS {
                for group in apart.run.1.client_groups.groups_of(Requests::Kind(kind)) {
                    // The histograms round each median by up to 0.4 %.
                    if after.median_us(op, &group.homes) < 2.02 * before.median_us(op, &group.homes)
                    {
                        continue;
                    }
                    doubled += 1;
                    let is_covered =
                        compared.findings.iter().map(|finding| &finding.estimate).any(|estimate| {
                            let has_group = estimate
                                .metric
                                .clients
                                .as_ref()
                                .is_none_or(|own| group.homes.contains(&own.homes[0]));
                            has_group
                                && estimate.metric.scope.requests() == Requests::Kind(kind)
                                && estimate.ratio >= 2.0
                        });
                    assert!(
                        is_covered,
                        "seed {seed}, {op} on {}: {}",
                        group.place, compared.headline
                    );
                }
            }
        }
    }
    println!(
        "named: {named} of {twofold}; false alarms: {false_alarms} of 100; doubled groups: {doubled}"
    );
    assert!(twofold >= 50 && 100 * named >= 95 * twofold && false_alarms <= 5 && doubled >= 50);
}

#[test]
fn a_lone_near_follower_pays_also_in_links_and_in_older_files() {
    let plan = plan_with(&[400.0, 400.0, 5.0], 0.4, "local", 12, 1);
    let files = [false, true].map(|is_sticky| LoggedRun::simulate(&plan, is_sticky).run.0);
    let headline_of = |convert: &dyn Fn(&RunFile) -> RunFile| {
        compare(&files.each_ref().map(convert).map(with_view).each_ref()).headline
    };
    let near = files[0].clients.iter().filter(|client| client.home == "n3").count();
    let price = format!("× slower for {near} of 12 clients");

    let headline = headline_of(&RunFile::clone);
    assert!(
        headline.starts_with("B: reads even out at") && headline.contains(&price),
        "{headline}"
    );
    for is_summary in [false, true] {
        let options = LinkOptions { is_for_comparison: true, is_summary, ..LinkOptions::default() };
        assert_eq!(
            headline_of(&|file| decode_run_link(&encode_run_link(file, &options).unwrap()).unwrap()),
            headline
        );
    }
    let older = headline_of(&|file| {
        let mut file = RunFile { version: 4, homes: Vec::new(), ..file.clone() };
        fwit_run_file::upgrade_run(&mut file);
        file
    });
    assert!(older.contains('≈') && older.contains(&price), "{older}");
}

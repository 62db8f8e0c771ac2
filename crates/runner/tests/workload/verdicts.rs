//! Crosses plans, loads and servers: a threshold judges the figure that is shown, no broken server
//! passes, and a healthy one does.

use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{OutageScope, Percentile};
use fwit_run_file::checks::overall_status;
use fwit_test_support::rest_api::CONNECTION_REFUSED;

use super::*;

const NODES: [&str; 3] = ["http://a:1", "http://b:1", "http://c:1"];
const THRESHOLDS: [&str; 4] = ["errors < 1%", "first.errors < 1%", "first.p50 < 1s", "rate > 10"];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Shape {
    Urls,
    /// Its clients fail over.
    Mix,
    Flow,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Server {
    Healthy,
    /// Every third request gets this status.
    Refusing(u16),
    /// From 4 to 8 s, all requests get this status, and `Retry-After` if it is true.
    Down(u16, bool),
    /// This node gives all requests that status.
    Without(usize, u16),
}

fn start(server: Server) -> RestApi {
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |request, _| {
        count += 1;
        Some(match server {
            Server::Refusing(status) if count % 3 == 0 => (status, json!({})),
            Server::Down(status, asks_to_wait) if (4.0..8.0).contains(&request.at.as_secs()) => {
                (status, json!({ "retry_after": asks_to_wait.then_some(4) }))
            }
            Server::Without(node, status) if request.headers["host"] == NODES[node] => {
                (status, json!({}))
            }
            _ => (200, json!({})),
        })
    });
    api
}

fn scenario(shape: Shape, load: &Value) -> Scenario {
    let mut scenario = match shape {
        // A 404 for fwit's own key is no error outside a flow.
        Shape::Flow => Scenario::from_short_form(
            "steps: [{get: '/first/${key}', name: first}, {post: /second}]\ncleanup: false",
        ),
        _ => Scenario::with_operations(&json!([
            operation("first", "any", "GET /first", &json!({})),
            operation("second", "any", "POST /second", &json!({})),
        ])),
    };
    match shape {
        Shape::Urls => scenario.protocol()["no_status_requests"] = true.into(),
        Shape::Mix => {}
        Shape::Flow => scenario.plan["url"] = json!(NODES),
    }
    scenario.plan["cleanup"] = false.into();
    scenario.plan["load"] = load.clone();
    scenario.plan["thresholds"] = json!(THRESHOLDS);
    scenario
}

fn loads() -> [Value; 3] {
    let stages = [("6s", 4), ("6s", 8)].map(
        |(duration, clients)| json!({ "duration": duration, "clients": clients, "ramp": "step" }),
    );
    [
        json!({ "clients": 4, "think": "20ms", "warmup": 0, "duration": 12 }),
        json!({ "think": "20ms", "stages": stages }),
        json!({ "clients": 4, "rate": 100, "warmup": 0, "duration": 12 }),
    ]
}

fn servers() -> Vec<Server> {
    let mut servers = vec![Server::Healthy, Server::Down(CONNECTION_REFUSED, false)];
    servers.extend([404, 409, 500].map(Server::Refusing));
    servers.extend([false, true].map(|asks_to_wait| Server::Down(503, asks_to_wait)));
    for node in 0..NODES.len() {
        servers.extend([CONNECTION_REFUSED, 500].map(|status| Server::Without(node, status)));
    }
    servers
}

#[test]
fn only_a_healthy_server_passes_and_thresholds_judge_the_figures_shown() {
    for shape in [Shape::Urls, Shape::Mix, Shape::Flow] {
        for load in loads() {
            for server in servers() {
                let api = start(server);
                let file = scenario(shape, &load).run(&api).unwrap();
                let view = build_run_view(&file);
                let case = format!("{shape:?}, {load}, {server:?}: {:#?}", view.file.checks);

                let is_passed = overall_status(&view.file.checks) == CheckStatus::Passed;
                assert_eq!(is_passed, server == Server::Healthy, "{case}");

                let first = view.row(Some("first")).unwrap();
                let latency = view.flow_steps.first().map_or(first, |steps| &steps[0]).cluster;
                let shown = [
                    view.total.error_share(),
                    first.error_share(),
                    latency.at_us[Percentile::P50] as f64 / 1e3,
                    view.total.rate_per_s,
                ];
                for (threshold, shown) in file.thresholds.iter().zip(shown) {
                    assert!((threshold.value.unwrap() - shown).abs() < 1e-9, "{case}");
                }

                let state = api.state();
                let requests = state.requests_to("GET", "/first");
                let refused =
                    requests.iter().filter(|request| request.status != 200).count() as u64;
                assert_eq!(first.errors(), refused, "{case}");
                for flow in &file.flows {
                    assert_eq!(flow.steps[0].failed, refused, "{case}");
                }

                let outages = view.outages.iter().filter(|outage| outage.scope == OutageScope::All);
                let is_whole =
                    |from_s, until_s| (3.9..5.1).contains(&from_s) && (6.9..9.1).contains(&until_s);
                let found = Vec::from_iter(outages.map(|it| is_whole(it.from_s, it.until_s)));
                let expected = Vec::from_iter(matches!(server, Server::Down(..)).then_some(true));
                assert_eq!(found, expected, "{:?} in {case}", view.outages);
            }
        }
    }
}

#[test]
fn a_threshold_that_the_back_off_decides_is_not_checked() {
    let [closed, ..] = loads();
    let mut scenario = scenario(Shape::Urls, &closed);
    let healthy = scenario.run(&start(Server::Healthy)).unwrap().thresholds[3].value.unwrap();
    let rates = [0.9, 1.1].map(|factor| format!("rate > {:.0}", factor * healthy));
    scenario.plan["thresholds"] = json!(["errors < 1%", "errors < 50%", rates[0], rates[1]]);

    let file = scenario.run(&start(Server::Down(503, true))).unwrap();
    let results = Vec::from_iter(file.thresholds.iter().map(|threshold| threshold.pass));
    assert_eq!(results, [None, Some(true), None, Some(false)], "{:?}", file.thresholds);
    assert!(file.thresholds[0].value_text.contains("backed off for 33."), "{:?}", file.thresholds);
}

#[test]
fn a_think_time_after_a_failure_is_no_outage() {
    let mut scenario = Scenario::from_short_form(
        "steps: [{post: /page, think: 30s}]\nload: {clients: 21, duration: 8s}\nthresholds: [outage < 2s]",
    );
    scenario.plan["cleanup"] = false.into();
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |_, _| {
        count += 1;
        Some((if count == 21 { 500 } else { 200 }, json!({})))
    });
    let file = scenario.run(&api).unwrap();
    assert_eq!(build_run_view(&file).outages, []);
    assert_check(&file, CheckKind::Requests, CheckStatus::Passed, "1 of 21");
    assert_ne!(file.thresholds[0].pass, Some(false), "{:?}", file.thresholds);
}

#[test]
fn a_node_without_a_client_is_not_passed() {
    let load = json!({ "clients": 2, "warmup": 0, "duration": 3 });
    let file = scenario(Shape::Urls, &load).run(&start(Server::Healthy)).unwrap();
    assert_check(&file, CheckKind::Nodes, CheckStatus::Inconclusive, "had no client");
}

#[test]
fn the_live_view_has_the_outage_and_the_figures_of_the_present() {
    let [closed, ..] = loads();
    let (plan, session) = scenario(Shape::Urls, &closed).prepare();
    let api = start(Server::Down(500, false));
    let (transport, clock) = (AnyTransport::new(api.clone()), AnyClock::new(api.clock.clone()));
    let run =
        TestRun::in_session(session, plan, transport, clock, "r".into(), StopHandle::default());
    let seen = std::cell::RefCell::new(Vec::new());
    let observe = |run: &TestRun| seen.borrow_mut().push(run.live_snapshot(0));
    api.clock.block_on(run.execute(observe)).unwrap().unwrap();

    for (at_s, is_down) in [(3, false), (7, true), (11, false)] {
        let seen = seen.borrow();
        let live = seen.iter().find(|live| live.elapsed_us >= at_s * 1_000_000).unwrap();
        assert_eq!(live.view.outages.iter().any(|outage| outage.is_ongoing), is_down, "{at_s}");
        assert_eq!(live.recent.errors > 0, is_down, "{at_s}");
        assert_eq!(live.recent.p50_us.is_none(), is_down, "{at_s}");
    }
}

//! Compares the sessions, the order and the counts of passes with the server's log.

use std::collections::BTreeMap;

use fwit_analysis::run::problem::RunProblem;
use fwit_analysis::run::select::{RunSelection, build_selection_view};
use fwit_analysis::run::summary::build_run_view;
use fwit_run_file::health::HealthVerdict;
use fwit_run_file::warning::WarningKind;
use fwit_test_support::rest_api::ApiRequest;

use super::*;

const STEPS: &str = "
cookies: true
steps:
  - {get: '/first?${pass}', set: {pass: '${unique(10)}'}, think: 4s..6s}
  - {post: '/second?${pass}', think: 7s}
  - {post: '/third?${pass}', name: third}
";

/// A request without a session opens one. Every fourth request to `/third` fails.
fn start_site() -> RestApi {
    let api = RestApi::default();
    let (mut sessions, mut thirds) = (0, 0);
    api.respond_instead(move |request, _| {
        if !request.headers.contains_key("cookie") {
            sessions += 1;
            return Some((200, json!({ "cookies": [format!("id=session-{sessions}")] })));
        }
        thirds += u32::from(is_step(request, "/third"));
        Some((if is_step(request, "/third") && thirds % 4 == 0 { 502 } else { 200 }, json!({})))
    });
    api
}

fn is_step(request: &ApiRequest, path: &str) -> bool {
    request.path.starts_with(path)
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Jars {
    NewPerPass,
    FromSetup,
}

fn scenario(jars: Jars, load: &str) -> Scenario {
    let setup = if jars == Jars::FromSetup {
        "client_setup: [{request: {method: GET, path: /enter}}]"
    } else {
        ""
    };
    Scenario::from_short_form(&format!("{STEPS}load: {{{load}, duration: 60s}}\n{setup}"))
}

/// Each pass has its steps in order and in one session, which no other pass uses meanwhile.
fn assert_sessions(requests: &[&ApiRequest], jars: Jars) {
    let mut passes = BTreeMap::<_, Vec<&ApiRequest>>::new();
    for request in requests {
        passes.entry(request.path.split_once('?').unwrap().1).or_default().push(request);
    }
    let mut sessions = BTreeMap::<_, Vec<_>>::new();
    for pass in passes.values() {
        assert!(
            pass.len() <= 3
                && pass
                    .iter()
                    .zip(["/first", "/second", "/third"])
                    .all(|(request, path)| is_step(request, path))
        );
        let [first, second, ..] = pass[..] else { continue };
        assert!((4.0..6.1).contains(&second.at.since(first.at).as_secs()));
        let session = &second.headers["cookie"];
        assert!(
            pass.iter()
                .filter_map(|request| request.headers.get("cookie"))
                .all(|sent| sent == session)
        );
        sessions.entry(session).or_default().push((first.at, pass.last().unwrap().at));
    }
    for times in sessions.values_mut() {
        times.sort_unstable();
        assert!(times.windows(2).all(|pair| pair[0].1 <= pair[1].0), "{times:?}");
    }
    assert_eq!(sessions.values().all(|times| times.len() == 1), jars == Jars::NewPerPass);
}

#[test]
fn sessions_order_and_counts_match_the_servers_log() {
    let loads = [
        "clients: 5",
        "clients: 3, rate: 2",
        "clients: 40, rate: 2",
        "clients: 3, rate: 3, arrivals: poisson",
    ];
    for jars in [Jars::NewPerPass, Jars::FromSetup] {
        for (load, warmup_s) in loads.into_iter().flat_map(|load| [(load, 0.0), (load, 15.0)]) {
            println!("{jars:?}, {load}, warm-up {warmup_s}");
            let api = start_site();
            let file = scenario(jars, &format!("{load}, warmup: {warmup_s}")).run(&api).unwrap();
            let server = api.state();
            let mut requests =
                [server.requests_to("GET", "/first"), server.requests_to("POST", "/")].concat();
            requests.sort_by_key(|request| request.at);
            let finishing: u64 = file.traffic.added.iter().map(|added| added.sent).sum();
            let later = requests.split_off(requests.len() - finishing as usize);
            assert!(later.iter().all(|it| it.at.since(requests[0].at).as_secs() > warmup_s + 57.0));
            assert_sessions(&requests, jars);

            // With random arrivals, the load begins a moment before its first request.
            let tolerance = u64::from(load.contains("poisson") && warmup_s > 0.0) * 2;
            let measured = requests.iter().filter(|request| {
                is_step(request, "/third") && request.at.since(requests[0].at).as_secs() >= warmup_s
            });
            let count =
                |status| measured.clone().filter(|request| request.status == status).count() as u64;
            let failed_later = later.iter().filter(|request| request.status == 502).count() as u64;
            let flow = &file.flows[0];
            assert!(
                flow.completed.abs_diff(count(200))
                    + flow.steps[2].failed.abs_diff(count(502) + failed_later)
                    <= tolerance,
                "{flow:?}"
            );

            let is_short_of_clients = jars == Jars::FromSetup && load.starts_with("clients: 3,");
            assert_eq!(
                file.health.warning(WarningKind::TooFewClients).is_some(),
                is_short_of_clients
            );
            assert_eq!(file.unsent_load().is_some(), is_short_of_clients);
            // Neither pauses nor the wait for a client are the server's time.
            let view = build_run_view(&file);
            assert!(
                view.flows[0].response.max_us.max(view.flow_steps[0][0].cluster.max_us) < 1_000_000
            );
        }
    }
}

#[test]
fn a_lack_of_clients_makes_a_run_client_limited() {
    // The mock causes one timing warning, which alone does not make a run client-limited.
    for (clients, verdict) in [(24, HealthVerdict::ClientLimited), (40, HealthVerdict::Doubtful)] {
        let load = format!("clients: {clients}, rate: 2");
        let health = scenario(Jars::FromSetup, &load).run(&start_site()).unwrap().health;
        assert_eq!((health.verdict, health.timing_warnings().len()), (verdict, 1), "{load}");
    }
}

#[test]
fn the_stated_number_of_clients_is_about_enough() {
    let file = scenario(Jars::FromSetup, "clients: 3, rate: 2").run(&start_site()).unwrap();
    let text = &file.health.warning(WarningKind::TooFewClients).unwrap().text;
    let needed: u32 = text.split(' ').find_map(|word| word.parse().ok()).unwrap();
    // Two passes of 11 to 13 s begin each second.
    assert!((22..=27).contains(&needed), "{text}");
}

#[test]
fn clients_begin_evenly_within_the_warmup() {
    let api = start_site();
    scenario(Jars::NewPerPass, "clients: 20, warmup: 10s").run(&api).unwrap();
    let starts = Vec::from_iter(
        api.state()
            .requests_to("GET", "/first")
            .iter()
            .take(20)
            .map(|request| request.at.as_secs()),
    );
    assert!(starts.windows(2).all(|pair| (0.25..1.0).contains(&(pair[1] - pair[0]))), "{starts:?}");
}

#[test]
fn time_ranges_share_out_the_passes() {
    let file = scenario(Jars::NewPerPass, "clients: 20").run(&start_site()).unwrap();
    let halves = [(0, 30), (30, 60)].map(|seconds| {
        build_selection_view(
            &file,
            &RunSelection { seconds: Some(seconds), ..RunSelection::default() },
        )
        .run
        .file
        .flows
        .remove(0)
    });
    // Each client ends a pass after about 12 and 24 s.
    assert_eq!((halves[0].completed, halves[0].steps[2].failed), (30, 10));
    assert_eq!(halves[0].ended() + halves[1].ended(), file.flows[0].ended());
}

#[test]
fn a_time_range_keeps_the_passes_that_timed_out() {
    let api = RestApi::default();
    api.respond_instead(|_, _| Some((0, json!({}))));
    let yaml = "steps: [{get: /a, think: 2s}]\nload: {clients: 1, duration: 30s, timeout: 1s}";
    let file = Scenario::from_short_form(yaml).run(&api).unwrap();
    let selection = RunSelection { seconds: Some((0, 9)), ..RunSelection::default() };
    // Passes time out after 1, 4 and 7 s.
    assert_eq!(
        build_selection_view(&file, &selection).run.flows[0].response.censored.unwrap().count,
        3
    );
}

#[test]
fn pauses_are_no_outage() {
    let api = RestApi::default();
    api.respond_instead(|_, _| Some((200, json!({}))));
    let yaml = "steps: [{post: /a, think: 11s}]\nload: {clients: 50, duration: 40s}";
    let view = build_run_view(&Scenario::from_short_form(yaml).run(&api).unwrap());
    assert_eq!((view.total.issued, view.outages, view.warnings), (200, vec![], vec![]));
}

#[test]
fn pauses_between_failures_belong_to_the_outage() {
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |_, _| {
        count += 1;
        Some((if (101..=180).contains(&count) { 500 } else { 200 }, json!({})))
    });
    let yaml = "steps: [{get: /a, think: 3s}]\nload: {clients: 20, duration: 40s}";
    let view = build_run_view(&Scenario::from_short_form(yaml).run(&api).unwrap());
    // All clients fail after 15, 18, 21 and 24 s.
    assert_eq!(view.problems, [RunProblem::Outage(view.outages[0])]);
    assert_eq!(
        view.problems[0].to_string(),
        "No request succeeded for at least 10 s, from 0:15 on."
    );
    assert_eq!(
        Vec::from_iter(view.outages.iter().map(|outage| (outage.from_s, outage.until_s))),
        [(15.0, 25.0)]
    );
}

#[test]
fn a_step_has_only_its_own_requests() {
    let yaml = "steps: [{get: /a, name: a}, {post: /third}, {get: /a, name: a}]\ncookies: true\nload: {clients: 1, requests: 11}";
    let view = build_run_view(&Scenario::from_short_form(yaml).run(&start_site()).unwrap());
    assert_eq!(Vec::from_iter(view.flow_steps[0].iter().map(|row| row.cluster.count)), [4, 3, 3]);
}

#[test]
fn cleanup_uses_the_session_of_the_pass_that_created_a_record() {
    let api = RestApi::default();
    let mut created = 100;
    api.respond_instead(move |request, _| {
        Some(match request.path.strip_prefix("/carts/") {
            Some(id) => (
                if request.headers.get("cookie") == Some(&format!("cart={id}")) {
                    204
                } else {
                    403
                },
                json!({}),
            ),
            None => {
                created += 1;
                (201, json!({ "id": created, "cookies": [format!("cart={created}")] }))
            }
        })
    });
    let yaml = "cookies: true\ncleanup: true\nload: {clients: 3, requests: 3}\nsteps: [{post: /carts, always_creates: true, capture: {cart: /id}, think: 1m}, {delete: '/carts/${cart}'}]";
    assert_check(
        &Scenario::from_short_form(yaml).run(&api).unwrap(),
        CheckKind::Cleanup,
        CheckStatus::Passed,
        "3 keys deleted",
    );
}

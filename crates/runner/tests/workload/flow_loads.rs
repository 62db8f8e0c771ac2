//! Several flows in one plan: their shares, their own clients and rates, and their setups.

use std::collections::BTreeSet;

use fwit_engine::load::capacity::CapacityOptions;
use fwit_test_support::generated_flows::{GeneratedPlan, start_server};

use super::*;

#[test]
fn generated_plans_send_and_report_what_they_say() {
    for seed in 0..200 {
        let (api, plan) = (start_server(), GeneratedPlan::new(seed));
        let scenario =
            Scenario { plan: plan.to_json("http://a:1"), ..Scenario::with_protocol(&Value::Null) };
        let file = scenario.run(&api).unwrap();
        plan.assert_matches(&file, &api.state().requests);
    }
}

#[test]
fn a_slow_flow_does_not_change_the_pace_of_one_with_its_own_load() {
    for (load, own, expected) in
        [("clients: 9", "clients: 2", 2 * 100), ("clients: 9, rate: 50", "rate: 30", 300)]
    {
        let times_with_delay = |delay_s| {
            let api = RestApi::default();
            api.state().delays.insert("/slow".into(), Micros::from_secs(delay_s));
            let scenario = Scenario::from_short_form(&format!(
                "load: {{{load}, duration: 10s}}\ncookies: true\nclient_setup: [get: /hello]\nflows:
  slow: {{steps: [get: /slow]}}
  quick: {{{own}, steps: [{{get: /quick, think: 98ms}}]}}"
            ));
            scenario.run(&api).unwrap();
            Vec::from_iter(api.state().requests_to("GET", "/quick").iter().map(|it| it.at))
        };
        let times = times_with_delay(0.0);
        assert_eq!(times.len(), expected, "{load}");
        assert_eq!(times, times_with_delay(3.0), "{load}");
    }
}

#[test]
fn flows_share_the_load_by_their_weights() {
    let api = RestApi::default();
    let flows = "flows: {a: {weight: 9, steps: [get: /a]}, b: {steps: [get: /b]}}";
    Scenario::from_short_form(&format!("load: {{passes: 5000}}\n{flows}")).run(&api).unwrap();
    let [a, b] = ["/a", "/b"].map(|path| api.state().requests_to("GET", path).len());
    assert!(a + b == 5_000 && (430..570).contains(&b), "{a} {b}");
}

#[test]
fn the_clients_of_a_flow_send_its_setup_instead_of_the_plans() {
    let scenario = Scenario::from_short_form(
        "load: {clients: 3, think: 100ms, duration: 2s}
cookies: true
headers: {Api-Version: '1.0'}
client_setup: [{post: /enter/member, capture: {id: /id}}]
flows:
  read: {steps: ['get': '/read/${id}']}
  manage:
    clients: 2
    client_setup: [{post: /enter/admin, capture: {id: /id}}]
    steps: ['get': '/manage/${id}']",
    );
    for (is_trial, expected) in [(false, [3, 2]), (true, [1, 1])] {
        let (api, mut count) = (RestApi::default(), 0);
        api.respond_instead(move |request, _| {
            count += 1;
            let id = format!("{}-{count}", request.path.strip_prefix("/enter/")?);
            Some((200, json!({ "id": id, "cookies": [format!("id={id}; Path=/")] })))
        });
        match is_trial {
            true => assert!(scenario.trial(&api).steps.iter().all(|step| !step.is_error)),
            false => drop(scenario.run(&api).unwrap()),
        }

        let server = api.state();
        assert!(server.requests.iter().all(|request| request.headers["api-version"] == "1.0"));
        let clients = [("/read/", "member"), ("/manage/", "admin")].map(|(path, role)| {
            let ids = server.requests_to("GET", path).into_iter().map(|request| {
                let id = request.path.strip_prefix(path).unwrap();
                assert!(id.starts_with(role) && request.headers["cookie"] == format!("id={id}"));
                id
            });
            let count = BTreeSet::from_iter(ids).len();
            assert_eq!(server.requests_to("POST", &format!("/enter/{role}")).len(), count);
            count
        });
        assert_eq!(clients, expected);
    }
}

#[test]
fn a_capacity_search_counts_passes_and_leaves_the_load_of_a_flow_as_it_is() {
    // The server refuses a pass once 200 have begun in the last second.
    let (api, mut begun) = (RestApi::default(), Vec::new());
    api.respond_instead(move |request, _| {
        (request.path == "/first").then_some(())?;
        begun.retain(|at| request.at.since(*at) < Micros(1_000_000));
        let is_full = begun.len() >= 200;
        begun.extend((!is_full).then_some(request.at));
        is_full.then(|| (400, json!({})))
    });
    let (plan, session) = Scenario::from_short_form(
        "load: {rate: 50}\nflows:
  buy: {steps: [{get: /first, think: 500ms}, get: /second, get: /third]}
  watch: {rate: 10, steps: [get: /watch]}",
    )
    .prepare();
    let (limit, length) = ("buy.errors < 1%".into(), Micros::from_secs(120.0));
    let (plan, search) =
        CapacityOptions { limit, at_most: None, length }.prepare_search(plan).unwrap();
    let (transport, clock) = (AnyTransport::new(api.clone()), AnyClock::new(api.clock.clone()));
    let run =
        TestRun::in_session(session, plan, transport, clock, "r1".into(), StopHandle::default());
    run.set_capacity_search(Some(Rc::new(search)));
    let ended = api.clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    let file = run.to_run_file(ended, &RunMetadata::default());

    let found = file.capacity.unwrap();
    assert!(
        found.unit() == "passes/s" && (190.0..=201.0).contains(&found.passed_per_s.unwrap()),
        "{found:?}"
    );
    let watched = api.state().requests_to("GET", "/watch").len() as f64;
    assert!((watched - 10.0 * file.window.measured_s).abs() <= 1.0, "{watched}");
}

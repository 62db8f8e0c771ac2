//! Steps that wait for a job, expect values of their pass, or let it continue after a failure.

use std::collections::BTreeMap;

use fwit_analysis::run::summary::build_run_view;

use super::*;

const EXPORT: &str = "steps:
  - {post: /jobs, capture: {job: /id}}
  - name: wait
    get: /jobs/${job}
    expect: {pointer: /state, is: done}
    retry: {every: 100ms, for: 3s}
    capture: {file: /url}
  - get: ${file}
";

/// A job is done after `duration_ms`. Until then, reading it gets `status`.
fn start_job_server(duration_ms: u64, status: u16) -> RestApi {
    let (api, mut started) = (RestApi::default(), BTreeMap::new());
    api.respond_instead(move |request, _| {
        if request.method == "POST" {
            let id = format!("job-{}", started.len());
            started.insert(id.clone(), request.at);
            return Some((202, json!({ "id": id })));
        }
        let id = request.path.strip_prefix("/jobs/")?;
        Some(match request.at.since(started[id]) >= Micros(1_000 * duration_ms) {
            true => (200, json!({ "state": "done", "url": format!("/files/{id}") })),
            false => (status, json!({ "state": "running" })),
        })
    });
    api
}

fn first_error(file: &RunFile) -> String {
    json!(file.errors.first()).to_string()
}

#[test]
fn a_job_takes_as_long_as_the_server_worked_on_it() {
    for load in ["clients: 2, passes: 40", "rate: 20, passes: 40"] {
        let api = start_job_server(750, 200);
        let limits =
            "thresholds: [wait.p50 > 750ms, main.p50 > 750ms, main.p50 < 850ms, errors < 0.1%]";
        let scenario = Scenario::from_short_form(&format!("load: {{{load}}}\n{limits}\n{EXPORT}"));
        let file = scenario.run(&api).unwrap();
        assert!(file.thresholds.iter().all(|it| it.pass == Some(true)), "{:?}", file.thresholds);

        // The ninth try is the first after 750 ms, and its response takes 2 ms.
        let (flow, server) = (&file.flows[0], api.state());
        assert_eq!(server.requests_to("GET", "/jobs/").len(), 40 * 9);
        assert_eq!((flow.completed, flow.steps[1].tries), (40, Some(40 * 9)));
        let step = build_run_view(&file).row(Some("wait")).unwrap().cluster;
        assert!([step.min_us, step.max_us].iter().all(|us| us.abs_diff(802_000) < 1_000));
        assert_eq!((file.totals["wait"].issued, file.traffic.polls), (40, 40 * 8));
        let passes = flow.durations.to_histogram();
        assert!(passes.equivalent(passes.max(), 806_000), "{}", passes.max());
        assert_eq!(server.requests_to("GET", "/files/job-").len(), 40);
    }
}

#[test]
fn a_job_that_never_ends_fails_at_the_deadline() {
    let scenario = Scenario::from_short_form(&format!("load: {{clients: 2, passes: 4}}\n{EXPORT}"));
    let api = start_job_server(u32::MAX.into(), 200);
    let file = scenario.run(&api).unwrap();
    assert_check(&file, CheckKind::Flow, CheckStatus::Failed, "wait");
    assert_eq!((file.flows[0].steps[1].failed, build_run_view(&file).total.errors()), (4, 4));
    assert_eq!(api.state().requests_to("GET", "/").len(), 4 * 31);
    let expected = "at the deadline of “retry”, still expected /state to be";
    assert!(first_error(&file).contains(expected), "{:?}", file.errors);

    let trial = scenario.trial(&start_job_server(u32::MAX.into(), 200));
    assert!(trial.steps[1].is_error && json!(trial).to_string().contains(expected), "{trial:?}");
    let trial = scenario.trial(&start_job_server(750, 200));
    assert!(trial.steps.len() == 3 && trial.steps.iter().all(|it| !it.is_error), "{trial:?}");
}

#[test]
fn a_failed_request_is_not_repeated_unless_its_status_is_expected() {
    let accepts_404 = "[{status: [200, 404]}, {pointer: /state, is: done}]";
    for (status, expect, completed, tries) in [
        (404, "{pointer: /state, is: done}", 0, 1),
        (404, accepts_404, 1, 4),
        (500, accepts_404, 0, 1),
    ] {
        let steps = EXPORT.replace("{pointer: /state, is: done}", expect);
        let scenario = Scenario::from_short_form(&format!("load: {{passes: 1}}\n{steps}"));
        let api = start_job_server(250, status);
        let flow = scenario.run(&api).unwrap().flows.remove(0);
        assert_eq!((flow.completed, flow.steps[1].tries), (completed, Some(tries)), "{expect}");
        assert_eq!(api.state().requests_to("GET", "/jobs/").len() as u64, tries);
    }
}

#[test]
fn an_expectation_has_the_values_of_its_pass_and_shows_no_secret() {
    for (expect, error) in [
        ("[{pointer: /id, is: '${id}'}, {contains: '${title}'}, {contains: '${users.name}'}]", ""),
        ("{pointer: /id, is: '1${id}'}", "expected /id to be"),
        ("[{contains: '${title}'}, {contains: 'x${token}'}]", "to contain “x${token}”"),
        ("{pointer: /text, is: '${users.password}'}", "${users.password}"),
    ] {
        let mut scenario = Scenario::from_short_form(&format!(
            "load: {{clients: 3, passes: 9}}\nsteps:
  - {{get: /token, capture: {{token: /token}}}}
  - {{post: /items, set: {{title: '${{uuid}}'}}, json: {{text: '${{title}} ${{users.name}}'}}, capture: {{id: /id}}}}
  - {{get: '/items/${{id}}', expect: {expect}}}"
        ));
        scenario.add_file("users", b"name,password\nann,hunter-one\nbob,hunter-two\n");
        let api = RestApi::default();
        api.respond_instead(|request, _| {
            (request.path == "/token").then(|| (200, json!({ "token": "hunter-token" })))
        });
        let (file, trial) = (scenario.run(&api).unwrap(), scenario.trial(&api));
        assert_eq!(file.flows[0].completed, if error.is_empty() { 9 } else { 0 }, "{expect}");
        assert!(first_error(&file).contains(error), "{:?}", file.errors);
        assert_eq!(trial.steps[2].is_error, !error.is_empty(), "{trial:?}");
        assert!(!json!([json!(file), json!(trial)]).to_string().contains("hunter"), "{trial:?}");
    }
}

#[test]
fn a_pass_that_continues_after_a_failure_removes_its_record_and_still_fails() {
    let scenario = Scenario::from_short_form(
        "load: {clients: 2, passes: 6}\ncleanup: false\nsteps:
  - {post: /items, capture: {id: /id}}
  - {get: '/items/${id}', expect: {contains: absent}, capture: {lease: /lease}, on_failure: continue}
  - get: /leases/${lease}
  - delete: /items/${id}",
    );
    let api = RestApi::default();
    let flow = scenario.run(&api).unwrap().flows.remove(0);
    let reached = Vec::from_iter(flow.steps.iter().filter_map(|step| step.reached));
    assert_eq!((flow.completed, flow.steps[1].failed, reached), (0, 6, vec![6, 6, 0, 6]));

    let trial = scenario.trial(&api);
    let classes = Vec::from_iter(trial.steps.iter().map(|step| (step.is_error, step.status)));
    assert_eq!(classes, [(false, 201), (true, 200), (true, 0), (false, 200)]);
    let server = api.state();
    assert!(server.items.is_empty() && server.requests_to("GET", "/leases").is_empty());
}

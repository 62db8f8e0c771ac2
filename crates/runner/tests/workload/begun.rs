//! A check covers all that was begun: what failed, what the end cut off, and each polled step once.

use std::collections::BTreeMap;

use fwit_analysis::run::select::{RunSelection, build_selection_view};
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::threshold::evaluate_threshold;
use fwit_plan::plan::threshold::parse_threshold;
use fwit_test_support::rest_api::ApiRequest;

use super::*;

const JOB_MS: u64 = 250;
const SLOW_ERROR_MS: u64 = 1_000;
/// Of every response of [`RestApi`].
const RESPONSE_MS: u64 = 2;
/// No time of a step or a pass is near one of them.
const LIMITS_MS: [u64; 4] = [100, 700, 1_700, 20_000];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    None,
    /// Every fourth job never ends.
    StuckJobs,
    /// No job after the twelfth ends.
    DeadWorker,
    /// Every third payment fails, late or at once.
    SlowErrors,
    FastErrors,
}

fn start_server(fault: Fault) -> RestApi {
    let (api, mut started, mut payments) = (RestApi::default(), Vec::new(), 0);
    api.state().has_unlimited_connections = true;
    api.respond_instead(move |request, _| {
        if request.path == "/jobs" {
            started.push(request.at);
            return Some((202, json!({ "id": started.len() - 1 })));
        }
        let job = job_of(request)?;
        if request.path.starts_with("/jobs/") {
            let is_stuck = fault == Fault::StuckJobs && job % 4 == 3
                || fault == Fault::DeadWorker && job >= 12;
            let is_done = !is_stuck && request.at.since(started[job]) >= Micros(1_000 * JOB_MS);
            return Some((200, json!({ "done": is_done })));
        }
        payments += 1;
        match fault {
            Fault::SlowErrors if payments % 3 == 0 => {
                Some((504, json!({ "delay_ms": SLOW_ERROR_MS })))
            }
            Fault::FastErrors if payments % 3 == 0 => Some((500, json!({}))),
            _ => None,
        }
    });
    api
}

fn job_of(request: &ApiRequest) -> Option<usize> {
    request.path.split('/').nth(2)?.parse().ok()
}

fn flow(last_method: &str, deadline: &str) -> String {
    format!(
        "steps:
  - {{name: start, post: /jobs, capture: {{job: /id}}}}
  - name: wait
    get: /jobs/${{job}}
    expect: {{pointer: /done, is: true}}
    retry: {{every: 100ms, for: {deadline}}}
    think: 200ms
  - {{name: pay, {last_method}: '/payments/${{job}}'}}"
    )
}

/// A step or a pass, as the server has seen it.
#[derive(Clone, Copy, Default)]
struct Begun {
    ms: f64,
    has_failed: bool,
}

/// By the name of each step and of the flow. `end` is that of the load.
fn recount(log: &[ApiRequest], end: Micros) -> BTreeMap<&'static str, Vec<Begun>> {
    let ms = |from: Micros, to: Micros| to.since(from).0 as f64 / 1e3;
    let mut all = BTreeMap::<_, Vec<Begun>>::new();
    let starts = log.iter().filter(|request| request.path == "/jobs");
    for job in 0..starts.count() {
        let own = log.iter().filter(|request| job_of(request) == Some(job));
        let (tries, payments): (Vec<_>, Vec<_>) = own.partition(|it| it.path.starts_with("/jobs/"));
        let mut pass = Begun::default();
        if let Some(first) = tries.first().filter(|first| first.at < end) {
            let last = tries.iter().rfind(|request| request.at < end).unwrap();
            let wait = Begun { ms: ms(first.at, last.at), has_failed: false };
            all.entry("wait").or_default().push(wait);
            pass.ms += wait.ms;
        }
        if let Some(payment) = payments.first() {
            pass.has_failed = payment.status != 200;
            if payment.at < end {
                let own_ms = if payment.status == 504 { SLOW_ERROR_MS } else { RESPONSE_MS };
                let ms = ms(payment.at, end).min(own_ms as f64);
                all.entry("pay").or_default().push(Begun { ms, has_failed: pass.has_failed });
                pass.ms += ms;
            }
        }
        all.entry("main").or_default().push(pass);
    }
    all
}

fn naive_statistic(name: &str, all: &[Begun]) -> f64 {
    let mut times = Vec::from_iter(all.iter().map(|begun| begun.ms));
    times.sort_by(f64::total_cmp);
    let at = |quantile: f64| times[(quantile * times.len() as f64).ceil() as usize - 1];
    match name {
        "p50" => at(0.5),
        "p95" => at(0.95),
        "max" => at(1.0),
        "mean" => times.iter().sum::<f64>() / times.len() as f64,
        _ => all.iter().filter(|begun| begun.has_failed).count() as f64,
    }
}

fn assert_recount_agrees(load: &str, stop_at: Option<Micros>, fault: Fault, steps: &str) {
    let mut thresholds = Vec::new();
    for subject in ["wait", "pay", "main"] {
        thresholds.push((subject, "errors", 0, format!("{subject}.errors = 0")));
        for statistic in ["p50", "p95", "max", "mean"] {
            let of_limit = |ms| (subject, statistic, ms, format!("{subject}.{statistic} < {ms}ms"));
            thresholds.extend(LIMITS_MS.map(of_limit));
        }
    }
    let context = format!("{load}, {stop_at:?}, {fault:?}\n{steps}");
    let api = start_server(fault);
    let scenario = Scenario::from_short_form(&format!("load: {{{load}}}\n{steps}"));
    let file = Scenario { stop_at, ..scenario }.run(&api).unwrap();
    let view = build_run_view(&file);

    let log = api.state().requests.clone();
    let of_flow = Vec::from_iter(log.iter().filter(|request| request.path != "/"));
    let added: u64 = file.traffic.added.iter().map(|added| added.sent).sum();
    assert_eq!(view.total.issued + file.traffic.polls + added, of_flow.len() as u64, "{context}");
    let failed_later: u64 = file.traffic.added.iter().map(|added| added.failed).sum();
    let refused = of_flow.iter().filter(|request| request.status >= 500).count() as u64;
    let pay = view.row(Some("pay")).unwrap();
    let cut_off = pay.issued - pay.successes() - pay.errors();
    let failed_after_wait =
        file.traffic.added.iter().find(|it| it.op == "wait").map_or(0, |it| it.failed);
    let reported = pay.errors() + failed_later - failed_after_wait;
    assert!((reported..=reported + cut_off).contains(&refused), "{context}");

    let end = of_flow[0].at + Micros::from_secs(file.window.measured_s);
    let begun = recount(&log, end);
    assert_eq!(view.row(Some("wait")).unwrap().issued, begun["wait"].len() as u64, "{context}");
    for (subject, statistic, limit, text) in thresholds {
        let threshold = parse_threshold(&text, &["wait", "pay", "main"]).unwrap();
        let result = evaluate_threshold(&threshold, (&view).into());
        let naive = naive_statistic(statistic, &begun[subject]);
        // Stop leaves no time to see an error that the server has already decided on.
        let is_unseen = statistic == "errors" && stop_at.is_some() && fault == Fault::SlowErrors;
        if naive > limit as f64 && !is_unseen {
            assert_ne!(result.pass, Some(true), "{result:?} against {naive}: {context}");
        } else if fault == Fault::None && limit != 100 {
            assert_eq!(result.pass, Some(true), "{result:?}: {context}");
        }
    }
}

#[test]
fn the_result_has_every_request_and_no_threshold_passes_that_a_recount_would_fail() {
    use Fault::{DeadWorker, FastErrors, SlowErrors, StuckJobs};
    let stop = Some(Micros(4_950_000));
    let ends = [
        ("duration: 4950ms", None),
        ("passes: 60", None),
        ("requests: 301", None),
        ("duration: 60s", stop),
    ];
    for fault in [Fault::None, StuckJobs, DeadWorker, SlowErrors, FastErrors] {
        for model in ["clients: 6", "rate: 10"] {
            for (end, stop_at) in ends {
                for steps in [flow("post", "3s"), flow("get", "15s")] {
                    assert_recount_agrees(&format!("{model}, {end}"), stop_at, fault, &steps);
                }
            }
        }
    }
}

fn run(load: &str, thresholds: &str, steps: &str, api: &RestApi) -> RunFile {
    let yaml = format!("load: {{{load}}}\nthresholds: [{thresholds}]\n{steps}");
    Scenario::from_short_form(&yaml).run(api).unwrap()
}

fn results(file: &RunFile) -> Vec<Option<bool>> {
    file.thresholds.iter().map(|threshold| threshold.pass).collect()
}

fn status(file: &RunFile, kind: CheckKind) -> CheckStatus {
    file.checks.iter().find(|check| check.kind == kind).unwrap().status
}

#[test]
fn an_error_fails_a_latency_threshold_only_if_it_was_slower_than_the_limit() {
    let limits =
        "pay.p95 < 200ms, pay.max < 500ms, pay.mean < 200ms, pay.p50 < 200ms, pay.max < 2s";
    let of = |fault| {
        results(&run("rate: 40, duration: 9s", limits, &flow("get", "9s"), &start_server(fault)))
    };
    assert_eq!(of(Fault::SlowErrors), [false, false, false, true, true].map(Some));
    assert_eq!(of(Fault::FastErrors), [Some(true); 5]);
}

#[test]
fn a_time_range_has_the_slow_errors_of_its_seconds() {
    let file =
        run("rate: 40, duration: 9s", "", &flow("get", "9s"), &start_server(Fault::SlowErrors));
    let selection = RunSelection { seconds: Some((3, 6)), ..RunSelection::default() };
    let part = build_selection_view(&file, &selection).run;
    for name in ["pay", "main"] {
        assert!(part.row(Some(name)).unwrap().cluster.max_us >= 990 * SLOW_ERROR_MS, "{name}");
    }
}

#[test]
fn an_operation_that_is_always_refused_has_no_latency() {
    let api = RestApi::default();
    api.respond_instead(|request, _| (request.path == "/b").then(|| (500, json!({}))));
    let steps = "steps: [{get: /a}, {name: b, get: /b}]";
    let file = run("rate: 50, duration: 3s", "b.p50 < 1s, main.max < 1s", steps, &api);
    assert_eq!(results(&file), [None, None]);
}

#[test]
fn a_step_that_fails_while_its_pass_is_finished_counts_with_its_whole_wait() {
    let limits = "main.errors = 0, wait.errors = 0, wait.max < 8s, main.max < 8s";
    let file = run(
        "clients: 3, duration: 4s",
        limits,
        &flow("post", "9s"),
        &start_server(Fault::DeadWorker),
    );
    assert_eq!(results(&file), [Some(false); 4]);
    assert_eq!([file.flows[0].failed(), file.totals["wait"].timeout, file.errors[0].count], [3; 3]);
}

#[test]
fn the_edges_of_a_short_run_do_not_fail_a_rate_but_stuck_jobs_do() {
    let steps = flow("get", "60s").replace("200ms", "2s");
    let of = |load: &str, limits, fault| results(&run(load, limits, &steps, &start_server(fault)));
    let limits = "main.rate > 9, main.rate > 11";
    for warmup in ["0s", "1s", "5s"] {
        let load = format!("rate: 10, duration: 5s, warmup: {warmup}");
        assert_eq!(of(&load, limits, Fault::None), [Some(true), Some(false)], "{warmup}");
        assert_eq!(of(&load, limits, Fault::StuckJobs), [Some(false); 2], "{warmup}");
    }
    // Ten clients complete 4.3 passes per second in the long run.
    let limits = "main.rate > 3, main.rate > 4.2, main.rate > 7";
    assert_eq!(
        of("clients: 10, duration: 5s", limits, Fault::None),
        [Some(true), None, Some(false)]
    );
}

#[test]
fn most_passes_failing_fails_a_run_unless_a_threshold_expects_it() {
    let steps = "steps: [{get: /a}, {get: /b}, {get: /c}, {name: pay, post: /pay}]";
    for (failing_of_ten, thresholds, expected) in [
        (4, "", CheckStatus::Passed),
        (6, "", CheckStatus::Failed),
        (6, "errors < 30%", CheckStatus::Failed),
        (6, "main.errors < 70%", CheckStatus::Passed),
        (6, "pay.errors < 70%", CheckStatus::Passed),
    ] {
        let (api, mut count) = (RestApi::default(), 0);
        api.respond_instead(move |request, _| {
            count += u32::from(request.path == "/pay");
            (request.path == "/pay" && count % 10 < failing_of_ten).then(|| (500, json!({})))
        });
        let file = run("clients: 2, passes: 100", thresholds, steps, &api);
        assert_eq!(status(&file, CheckKind::Flow), expected, "{failing_of_ten}, {thresholds}");
    }
}

#[test]
fn a_load_that_finds_nothing_is_not_checked_unless_it_expects_that() {
    for (expect, expected) in
        [(Value::Null, CheckStatus::NotChecked), (json!({ "status": 404 }), CheckStatus::Passed)]
    {
        let request = json!({ "method": "GET", "path": "/items/${key}" });
        let mut get = json!({ "name": "get", "kind": "read", "request": request });
        if !expect.is_null() {
            get["expect"] = expect;
        }
        let file = Scenario::with_operations(&json!([get])).run(&RestApi::default()).unwrap();
        assert_eq!(status(&file, CheckKind::Requests), expected);
    }
}

#[test]
fn a_rate_whose_passes_mostly_never_began_is_not_checked() {
    let steps = format!("steps: [{{get: /a, think: 1s}}{}]", ", {get: /b}".repeat(9));
    for (clients, expected) in [(10, CheckStatus::NotChecked), (40, CheckStatus::Inconclusive)] {
        let api = RestApi::default();
        api.respond_instead(|_, _| Some((200, json!({ "cookies": ["session=abcdef123456"] }))));
        let login = format!("cookies: true\nclient_setup: [{{post: /session}}]\n{steps}");
        let file = run(&format!("rate: 50, clients: {clients}, duration: 4s"), "", &login, &api);
        assert_eq!(status(&file, CheckKind::LoadCompleted), expected, "{clients}");
    }
}

#[test]
fn clients_that_all_wait_for_their_jobs_are_no_outage() {
    let api = start_server(Fault::DeadWorker);
    let file = run("clients: 200, duration: 8s", "", &flow("get", "60s"), &api);
    assert_eq!(build_run_view(&file).outages, []);
}

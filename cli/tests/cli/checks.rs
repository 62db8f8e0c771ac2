//! Every command that evaluates checks, against every kind of broken server and healthy controls.
//!
//! A new kind of server is a line in [`CASES`]. A new command is a line in [`IN_PROCESS`] or
//! [`COMMANDS`].

use std::fs;
use std::rc::Rc;
use std::thread;

use fwit_engine::capacity::Question;
use fwit_engine::live_run::{LiveRun, Stop};
use fwit_engine::sim::clock::VirtualClock;
use fwit_model::plan::{Plan, wire};
use fwit_quantities::units::Micros;
use fwit_report::checks::CheckKind::{
    EventsDelivered, Fault, Operations, ReadsAreFresh, ReadsReturnValues, Requests, Threshold,
    ValuesMatch, WritesKept,
};
use fwit_report::checks::CheckStatus::{Failed, NotChecked, Passed};
use fwit_report::checks::{Check, CheckKind, CheckStatus, verdict};
use fwit_report::experiment::{self, Experiment};
use fwit_report::run::{self, link, summary};
use fwit_run::wire::RunFile;
use fwit_runner::experiment::{ExperimentEnvironment, carry_out};
use fwit_runner::report::{About, RunReport};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::broken_server::{Defect, Server, VirtualServer, protocol};

/// A server, fields that replace those of the plan, the check that shows the defect with its
/// status, and the verdict.
type Case = (Defect, &'static str, CheckKind, CheckStatus, CheckStatus);

const CUT: &str = r#""chaos": ["at 0.3s: cut n1 for 0.3s"]"#;
const GET_ERRORS: &str =
    r#""thresholds": ["get.errors < 1%"], "mix": {"put": 4, "get": 1}, "verify": false"#;
const ANY_ERRORS: &str = r#""thresholds": ["errors < 90%"], "verify": false"#;
const PUBLISH_ERRORS: &str = r#""thresholds": ["publish.errors <= 100%"], "verify": false"#;
const ONLY_READS: &str = r#""mix": {"get": 1}"#;
const NO_LOST_EVENTS: &str = r#""thresholds": ["events.lost < 1"], "verify": false"#;

#[rustfmt::skip]
const CASES: &[Case] = &[
    (Defect::None, "", EventsDelivered, Passed, Passed),
    (Defect::None, CUT, Fault, Passed, Passed),
    (Defect::None, NO_LOST_EVENTS, Threshold, Passed, Passed),
    (Defect::Small, "", WritesKept, Passed, Passed),
    (Defect::ClosesStreams, "", EventsDelivered, Passed, Passed),
    (Defect::WritesFail(1), "", WritesKept, Passed, Passed),
    (Defect::PublishFails, PUBLISH_ERRORS, Operations, Passed, Passed),
    (Defect::Slow, r#""thresholds": ["cluster.p50 < 40ms"]"#, Threshold, Failed, Failed),
    (Defect::WritesFail(9), GET_ERRORS, Requests, Failed, Failed),
    (Defect::PublishFails, ANY_ERRORS, Operations, Failed, Failed),
    (Defect::LosesWrites, "", WritesKept, Failed, Failed),
    (Defect::WrongValues, "", ValuesMatch, Failed, Failed),
    (Defect::ReadsFindNothing, "", ValuesMatch, NotChecked, Failed),
    (Defect::ReadsFindNothing, ONLY_READS, ReadsReturnValues, NotChecked, NotChecked),
    (Defect::UnreadableKeys, "", WritesKept, NotChecked, NotChecked),
    (Defect::DropsEvents(1), "", EventsDelivered, Failed, Failed),
    (Defect::DropsEvents(10), "", EventsDelivered, Failed, Failed),
    (Defect::DropsEvents(10), NO_LOST_EVENTS, Threshold, Failed, Failed),
    (Defect::IgnoresResume, "", EventsDelivered, Failed, Failed),
    (Defect::RefusesSubscribers, "", EventsDelivered, NotChecked, NotChecked),
    (Defect::RefusesSubscribers, NO_LOST_EVENTS, Threshold, NotChecked, NotChecked),
    (Defect::FaultFails, CUT, Fault, NotChecked, NotChecked),
    (Defect::UndoFails, CUT, Fault, NotChecked, NotChecked),
];

/// Returns the checks of a plan on a server.
type InProcess = fn(&Value, Defect) -> Vec<Check>;

const IN_PROCESS: &[(&str, InProcess)] = &[
    ("run", |plan, defect| summary::view(&run_plan(read(plan), defect, None)).run.checks),
    ("saved run", saved_run),
    ("link", linked_run),
    ("experiment", |plan, defect| run_experiment(plan, [Defect::None, defect])),
    ("capacity", capacity),
];

/// Command lines, in which `HEALTHY` and `BROKEN` are URLs. `check` reads the result of `run`.
const COMMANDS: &[&[&str]] = &[
    &["run plan.json --native -o run.json", "check run.json"],
    &["experiment experiment.json --native --no-save --fail-if-worse"],
    &[
        "ab plan.json --a-nodes HEALTHY --b-nodes BROKEN --pairs 2 --period 2 --no-save --fail-if-worse",
    ],
];

fn plan(url: &str, fields: &str) -> Value {
    let mut plan = json!({
        "format": "fwit-plan", "name": "checks",
        "cluster": { "dialect": "custom", "custom": protocol(), "nodes": [{ "name": "n1", "url": url }] },
        "load": { "entities": 3, "think_ms": 20, "think_jitter_ms": 0, "warmup_s": 0, "duration_s": 3,
                  "timeout_ms": 3000 },
        "keys": { "space": 30 }, "mix": { "put": 1, "get": 1, "publish": 1 },
        "subscribers": 1, "verify": true,
    });
    let fields: Value = serde_json::from_str(&format!("{{{fields}}}")).unwrap();
    plan.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    plan
}

fn read(plan: &Value) -> Plan {
    wire::read(&plan.to_string()).unwrap()
}

fn run_plan(plan: Plan, defect: Defect, question: Option<Question>) -> RunFile {
    let clock = VirtualClock::default();
    let (plan, search) = match question {
        Some(question) => question.set_up(plan).map(|(plan, s)| (plan, Some(Rc::new(s)))).unwrap(),
        None => (plan, None),
    };
    let server = VirtualServer(Server::new(defect), clock.clone());
    let run = LiveRun::new(plan, server, clock.clone(), "r1".into(), None, Stop::default());
    run.capacity.replace(search);
    let ended = clock.run(run.carry_out(|_| ())).unwrap().unwrap();
    RunReport::of(&run).file(ended, &About::default())
}

fn saved_run(plan: &Value, defect: Defect) -> Vec<Check> {
    run::open(&serde_json::to_vec(&run_plan(read(plan), defect, None)).unwrap())
        .unwrap()
        .1
        .run
        .checks
}

fn linked_run(plan: &Value, defect: Defect) -> Vec<Check> {
    let link = link::to_link(&run_plan(read(plan), defect, None)).unwrap();
    summary::view(&link::from_link(&link).unwrap()).run.checks
}

/// A check that the search skips has to be named. Its limit replaces the default check of errors.
fn capacity(plan: &Value, defect: Defect) -> Vec<Check> {
    let length = Micros::from_secs(30.0);
    let question = Question { limit: "cluster.p99 < 1s".into(), at_most: Some(100.0), length };
    let file = run_plan(read(plan), defect, Some(question));
    let (checks, skipped) =
        (summary::view(&file).run.checks, file.capacity.unwrap().skipped_checks);
    let planned = fwit_report::checks::planned_checks(&read(plan)).into_iter();
    let missing = planned.filter(|check| checks.iter().all(|known| known.name != check.name));
    let missing: Vec<Check> = missing.collect();
    assert!(
        missing.iter().all(|c| c.kind == Requests || skipped.contains(&c.name)),
        "{missing:?} {skipped:?}"
    );
    let as_skipped = |check: Check| check.with_result(CheckStatus::Inconclusive, SKIPPED);
    let checks = checks.into_iter().filter(|check| check.kind != CheckKind::CapacityLimit);
    checks.chain(missing.into_iter().map(as_skipped)).collect()
}

const SKIPPED: &str = "skipped by this command";

fn experiment_file(plan: &Value, second_url: &str) -> Value {
    let second = json!({ "cluster.nodes": [{ "name": "n1", "url": second_url }] });
    json!({
        "format": "fwit-experiment", "version": 3, "name": "checks", "seed": 1, "base": plan,
        "arms": [{ "name": "A", "changes": {} }, { "name": "B", "changes": second }],
        "design": { "pairs": 2, "period_s": 2, "settle_s": 0 },
    })
}

fn run_experiment(plan: &Value, defects: [Defect; 2]) -> Vec<Check> {
    let text = experiment_file(plan, "http://b.test:80").to_string();
    let (mut file, _) = experiment::read(text.as_bytes()).unwrap();
    let (clock, servers) = (VirtualClock::default(), defects.map(Server::new));
    let environment = ExperimentEnvironment {
        transport: &|variant| VirtualServer(servers[variant].clone(), clock.clone()),
        clock: clock.clone(),
        api_key: None,
        stop: Stop::default(),
        id: "x1".into(),
        calibration: None,
        watch: &|_, _| {},
        before: Vec::new(),
        since_start: Micros::ZERO,
    };
    let experiment = Experiment::from_file(&file).unwrap();
    let result = clock.run(carry_out(&experiment, environment, &|_| ())).unwrap().unwrap();
    (file.periods, file.ended, file.trouble) = (result.periods, Some(result.ended), result.trouble);
    without_comparisons(experiment::open(&serde_json::to_vec(&file).unwrap()).unwrap().1.checks)
}

/// Two pairs are enough for the plan's checks, but not for comparing speed.
fn without_comparisons(checks: Vec<Check>) -> Vec<Check> {
    checks.into_iter().filter(|check| check.kind != CheckKind::Comparison).collect()
}

/// Describes how the checks differ from what the case expects.
fn mismatch(command: &str, case: &Case, checks: &[Check]) -> Option<String> {
    let (_, _, kind, status, overall) = *case;
    let check = checks.iter().find(|c| c.kind == kind && c.variant.as_deref() != Some("A"));
    if check.is_some_and(|check| check.detail == SKIPPED) {
        return None;
    }
    let counted = checks.iter().filter(|check| check.detail != SKIPPED);
    let is_right = check.map(|check| check.status) == Some(status) && verdict(counted) == overall;
    let lines =
        checks.iter().map(|c| format!("\n  {} {:?}: {}", c.full_name(), c.status, c.detail));
    (!is_right).then(|| format!("{command}, {case:?}{}", lines.collect::<String>()))
}

#[test]
fn each_defect_is_found_in_process() {
    let mut wrong = Vec::new();
    for (name, command) in IN_PROCESS {
        for case in CASES {
            wrong.extend(mismatch(name, case, &command(&plan("http://a.test:80", case.1), case.0)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Runs command lines in a new folder, and compares all their outputs with the case.
fn mismatches_of_program(lines: &[&str], case: &Case) -> Vec<String> {
    let folder = TempDir::new().unwrap();
    let [healthy, broken] = [Defect::None, case.0].map(|defect| Server::new(defect).listen());
    let experiment = experiment_file(&plan(&healthy, case.1), &broken);
    fs::write(folder.path().join("plan.json"), plan(&broken, case.1).to_string()).unwrap();
    fs::write(folder.path().join("experiment.json"), experiment.to_string()).unwrap();
    let run_line = |line: &&str| {
        let words = line.replace("HEALTHY", &healthy).replace("BROKEN", &broken);
        let mut command = crate::fwit(&folder, &words.split(' ').collect::<Vec<_>>());
        let output = command
            .args(["--json", "--junit", "junit.xml", "--markdown", "result.md"])
            .output()
            .unwrap();
        let json: Value =
            serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        let checks: Vec<Check> = serde_json::from_value(json["checks"].clone()).unwrap();
        let code = match verdict(&checks) {
            Failed => 99,
            NotChecked => 4,
            _ => 0,
        };
        assert_eq!(
            (output.status.code(), &json["exit_code"]),
            (Some(code), &json!(code)),
            "{line}"
        );
        let [junit, markdown] = ["junit.xml", "result.md"]
            .map(|name| fs::read_to_string(folder.path().join(name)).unwrap());
        assert_eq!(junit.contains("<failure"), code == 99, "{line}: {junit}");
        assert_eq!(junit.matches("<testcase").count(), checks.len(), "{line}: {junit}");
        let letters =
            |text: &str| text.chars().filter(char::is_ascii_alphabetic).collect::<String>();
        let terminal = String::from_utf8_lossy(&output.stderr);
        let checks = without_comparisons(checks);
        let answer = json["answer"].as_str().unwrap();
        let names_problem = answer.starts_with("Failed: ") || answer.starts_with("Not checked: ");
        assert_eq!(names_problem, checks.iter().any(Check::is_problem), "{line}: {answer}");
        for problem in checks.iter().filter(|check| check.is_problem()) {
            for text in [&*terminal, &markdown] {
                assert!(letters(text).contains(&letters(&problem.detail)), "{problem:?} in {text}");
            }
        }
        mismatch(line, case, &checks)
    };
    lines.iter().filter_map(run_line).collect()
}

/// Only the first case of each check and status runs in real time.
#[test]
fn each_command_reports_a_defect_in_all_its_outputs() {
    let is_first =
        |case: &&Case| CASES.iter().find(|c| (c.2, c.3) == (case.2, case.3)) == Some(*case);
    let mut wrong = Vec::new();
    for lines in COMMANDS {
        thread::scope(|scope| {
            let start = |case| scope.spawn(move || mismatches_of_program(lines, case));
            let threads: Vec<_> = CASES.iter().filter(is_first).map(start).collect();
            wrong.extend(threads.into_iter().flat_map(|thread| thread.join().unwrap()));
        });
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn allow_findings_waives_correctness_and_events_but_not_faults() {
    for (defect, fields, code) in [
        (Defect::LosesWrites, "", 0),
        (Defect::DropsEvents(1), "", 0),
        (Defect::FaultFails, CUT, 4),
    ] {
        let folder = TempDir::new().unwrap();
        let file = run_plan(read(&plan("http://a.test:80", fields)), defect, None);
        fs::write(folder.path().join("run.json"), serde_json::to_vec(&file).unwrap()).unwrap();
        let output = crate::fwit(&folder, &["check", "run.json", "--allow-findings"]).output();
        assert_eq!(output.unwrap().status.code(), Some(code), "{defect:?}");
    }
}

#[test]
fn a_failure_of_the_first_variant_is_reported_but_does_not_count() {
    let checks = run_experiment(&plan("http://a.test:80", ""), [Defect::LosesWrites, Defect::None]);
    assert!(checks.iter().any(|check| check.kind == WritesKept && check.status == Failed));
    assert_eq!(verdict(&checks), Passed);
}

#[test]
fn responses_that_may_be_legitimate_are_inconclusive() {
    for (defect, kind) in
        [(Defect::WrongValuesAtFirst, ValuesMatch), (Defect::WritesConflict, Operations)]
    {
        let checks = saved_run(&plan("http://a.test:80", ""), defect);
        let check = checks.iter().find(|check| check.kind == kind).unwrap();
        assert_eq!(check.status, CheckStatus::Inconclusive, "{check:?}");
    }
}

#[test]
fn the_read_back_does_not_overload_a_small_server() {
    let mut plan = plan("http://a.test:80", r#""keys": {"space": 2000}, "mix": {"put": 1}"#);
    plan["load"]["duration_s"] = json!(30);
    let verification = run_plan(read(&plan), Defect::Small, None).verification.unwrap();
    assert!(verification.present > 1_000 && verification.unchecked == 0, "{verification:?}");
}

#[test]
fn a_stale_read_at_a_new_leader_fails_only_linearizable_operations() {
    for (from, is_linearizable, status) in
        [(12, false, Passed), (12, true, Failed), (17, false, Failed)]
    {
        let mut plan = plan("http://a.test:80", r#""mix": {"put": 1, "get": 1}"#);
        plan["load"]["duration_s"] = json!(22);
        let cluster = &mut plan["cluster"];
        cluster["nodes"]
            .as_array_mut()
            .unwrap()
            .push(json!({ "name": "n2", "url": "http://a.test:81" }));
        cluster["custom"]["operations"][1]["linearizable"] = json!(is_linearizable);
        cluster["custom"]["leader"] = json!({
            "request": { "method": "GET", "path": "/status" }, "leads": { "pointer": "/leads", "is": true },
        });
        let file = run_plan(read(&plan), Defect::StaleAtSecondLeader(from, from + 1), None);
        assert!(file.verification.as_ref().unwrap().stale() > 0);
        let checks = summary::view(&file).run.checks;
        let fresh = checks.iter().find(|check| check.kind == ReadsAreFresh).unwrap();
        assert_eq!((fresh.status, verdict(&checks)), (status, status), "{checks:#?}");
    }
}

#[test]
fn a_finding_names_the_key_the_write_the_node_and_the_time() {
    let checks = saved_run(&plan("http://a.test:80", ""), Defect::LosesWrites);
    let detail = &checks.iter().find(|check| check.kind == WritesKept).unwrap().detail;
    let parts = ["For example ", "read from n1 at ", "put", "acknowledged"];
    assert!(parts.iter().all(|part| detail.contains(part)), "{detail}");
}

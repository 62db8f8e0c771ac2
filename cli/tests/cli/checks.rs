//! Runs every command that evaluates checks against every kind of broken server, and against
//! healthy controls.
//!
//! To add a kind of server, add a line to [`CASES`]. To add a command, add a line to
//! [`IN_PROCESS_COMMANDS`] or [`CLI_COMMANDS`].

use std::fs;
use std::rc::Rc;
use std::thread;

use fwit_analysis::checks::CheckKind::{
    EventsDelivered, Fault, Operations, ReadsAreFresh, ReadsReturnValues, Requests, Threshold,
    ValuesMatch, WritesKept,
};
use fwit_analysis::checks::CheckStatus::{Failed, NotChecked, Passed};
use fwit_analysis::checks::{Check, CheckKind, CheckStatus, overall_status};
use fwit_analysis::experiment::{self, Experiment};
use fwit_analysis::run::{self, link, summary};
use fwit_engine::live_run::StopHandle;
use fwit_engine::load::capacity::CapacityOptions;
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::{Plan, serialization};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_runner::report::RunMetadata;
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::test_run::{TestRun, run_experiment};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::broken_server::{BrokenServer, ServerDefect, VirtualTimeServer, server_protocol_json};

/// The server's defect, fields that override the plan's, the check that detects the defect, its
/// expected status, and the expected verdict.
type DefectCase = (ServerDefect, &'static str, CheckKind, CheckStatus, CheckStatus);

const CUT_FAULT_FIELDS: &str = r#""chaos": ["at 0.3s: cut n1 for 0.3s"]"#;
const GET_ERRORS: &str =
    r#""thresholds": ["get.errors < 1%"], "mix": {"put": 4, "get": 1}, "verify": false"#;
const ANY_ERRORS: &str = r#""thresholds": ["errors < 90%"], "verify": false"#;
const PUBLISH_ERRORS: &str = r#""thresholds": ["publish.errors <= 100%"], "verify": false"#;
const ONLY_READS: &str = r#""mix": {"get": 1}"#;
const NO_LOST_EVENTS: &str = r#""thresholds": ["events.lost < 1"], "verify": false"#;

#[rustfmt::skip]
const CASES: &[DefectCase] = &[
    (ServerDefect::None, "", EventsDelivered, Passed, Passed),
    (ServerDefect::None, CUT_FAULT_FIELDS, Fault, Passed, Passed),
    (ServerDefect::None, NO_LOST_EVENTS, Threshold, Passed, Passed),
    (ServerDefect::LowCapacity, "", WritesKept, Passed, Passed),
    (ServerDefect::ClosesStreams, "", EventsDelivered, Passed, Passed),
    (ServerDefect::WritesFail(1), "", WritesKept, Passed, Passed),
    (ServerDefect::PublishFails, PUBLISH_ERRORS, Operations, Passed, Passed),
    (ServerDefect::Slow, r#""thresholds": ["cluster.p50 < 40ms"]"#, Threshold, Failed, Failed),
    (ServerDefect::WritesFail(9), GET_ERRORS, Requests, Failed, Failed),
    (ServerDefect::PublishFails, ANY_ERRORS, Operations, Failed, Failed),
    (ServerDefect::LosesWrites, "", WritesKept, Failed, Failed),
    (ServerDefect::WrongValues, "", ValuesMatch, Failed, Failed),
    (ServerDefect::ReadsFindNothing, "", ValuesMatch, NotChecked, Failed),
    (ServerDefect::ReadsFindNothing, ONLY_READS, ReadsReturnValues, NotChecked, NotChecked),
    (ServerDefect::UnreadableKeys, "", WritesKept, NotChecked, NotChecked),
    (ServerDefect::DropsEvents(1), "", EventsDelivered, Failed, Failed),
    (ServerDefect::DropsEvents(10), "", EventsDelivered, Failed, Failed),
    (ServerDefect::DropsEvents(10), NO_LOST_EVENTS, Threshold, Failed, Failed),
    (ServerDefect::IgnoresResume, "", EventsDelivered, Failed, Failed),
    (ServerDefect::RefusesSubscribers, "", EventsDelivered, NotChecked, NotChecked),
    (ServerDefect::RefusesSubscribers, NO_LOST_EVENTS, Threshold, NotChecked, NotChecked),
    (ServerDefect::FaultFails, CUT_FAULT_FIELDS, Fault, NotChecked, NotChecked),
    (ServerDefect::UndoFails, CUT_FAULT_FIELDS, Fault, NotChecked, NotChecked),
];

/// Returns the checks of a plan on a server.
type PlanChecksRunner = fn(&Value, ServerDefect) -> Vec<Check>;

const IN_PROCESS_COMMANDS: &[(&str, PlanChecksRunner)] = &[
    ("run", |plan, defect| {
        summary::build_run_view(&run_plan(parse_plan(plan), defect, None)).file.checks
    }),
    ("saved run", checks_of_saved_run),
    ("link", checks_after_link_round_trip),
    ("experiment", |plan, defect| checks_of_experiment(plan, [ServerDefect::None, defect])),
    ("capacity", checks_of_capacity_search),
];

/// Command lines, in which `HEALTHY` and `BROKEN` are URLs. `check` reads the result of `run`.
const CLI_COMMANDS: &[&[&str]] = &[
    &["run plan.json --native -o run.json", "check run.json"],
    &["experiment experiment.json --native --no-save"],
    &[
        "ab plan.json --a-nodes HEALTHY --b-nodes BROKEN --pairs 2 --period 2 --no-save --fail-if-worse",
    ],
];

fn plan_json(url: &str, field_overrides: &str) -> Value {
    let mut plan = json!({
        "format": "fwit-plan", "name": "checks",
        "cluster": { "dialect": "custom", "custom": server_protocol_json(), "nodes": [{ "name": "n1", "url": url }] },
        "load": { "entities": 3, "think_ms": 20, "think_jitter_ms": 0, "warmup_s": 0, "duration_s": 3,
                  "timeout_ms": 3000 },
        "keys": { "space": 30 }, "mix": { "put": 1, "get": 1, "publish": 1 },
        "subscribers": 1, "verify": true,
    });
    let field_overrides: Value = serde_json::from_str(&format!("{{{field_overrides}}}")).unwrap();
    plan.as_object_mut().unwrap().extend(field_overrides.as_object().unwrap().clone());
    plan
}

fn parse_plan(plan: &Value) -> Plan {
    serialization::parse_plan(&plan.to_string()).unwrap()
}

fn run_plan(
    plan: Plan,
    defect: ServerDefect,
    capacity_request: Option<CapacityOptions>,
) -> RunFile {
    let clock = VirtualClock::default();
    let (plan, search) = match capacity_request {
        Some(capacity_request) => {
            capacity_request.prepare_search(plan).map(|(plan, s)| (plan, Some(Rc::new(s)))).unwrap()
        }
        None => (plan, None),
    };
    let server = VirtualTimeServer(BrokenServer::new(defect), clock.clone());
    let run = TestRun::new(plan, server, clock.clone(), "r1".into(), None, StopHandle::default());
    run.set_capacity_search(search);
    let ended = clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    run.to_run_file(ended, &RunMetadata::default())
}

fn checks_of_saved_run(plan: &Value, defect: ServerDefect) -> Vec<Check> {
    run::read_run_with_view(&serde_json::to_vec(&run_plan(parse_plan(plan), defect, None)).unwrap())
        .unwrap()
        .1
        .file
        .checks
}

fn checks_after_link_round_trip(plan: &Value, defect: ServerDefect) -> Vec<Check> {
    let link = link::encode_run_link(
        &run_plan(parse_plan(plan), defect, None),
        &link::LinkOptions::default(),
    )
    .unwrap();
    summary::build_run_view(&link::decode_run_link(&link).unwrap()).file.checks
}

/// The search must name every check that it skips. Its limit replaces the default error check.
fn checks_of_capacity_search(plan: &Value, defect: ServerDefect) -> Vec<Check> {
    let length = Micros::from_secs(30.0);
    let capacity_request =
        CapacityOptions { limit: "cluster.p99 < 1s".into(), at_most: Some(100.0), length };
    let file = run_plan(parse_plan(plan), defect, Some(capacity_request));
    let checks = summary::build_run_view(&file).file.checks;
    let skipped = file.capacity.unwrap().skipped_checks;
    let planned = fwit_analysis::checks::planned_checks(&parse_plan(plan)).into_iter();
    let missing = planned.filter(|check| checks.iter().all(|known| known.name != check.name));
    let missing: Vec<Check> = missing.collect();
    assert!(
        missing.iter().all(|c| c.kind == Requests || skipped.contains(&c.name)),
        "{missing:?} {skipped:?}"
    );
    let as_skipped = |check: Check| check.with_result(CheckStatus::Inconclusive, SKIPPED_DETAIL);
    let checks = checks.into_iter().filter(|check| check.kind != CheckKind::CapacityLimit);
    checks.chain(missing.into_iter().map(as_skipped)).collect()
}

const SKIPPED_DETAIL: &str = "skipped by this command";

fn experiment_json(plan: &Value, second_url: &str) -> Value {
    let second = json!({ "cluster.nodes": [{ "name": "n1", "url": second_url }] });
    json!({
        "format": "fwit-experiment", "version": 3, "name": "checks", "seed": 1, "base": plan,
        "arms": [{ "name": "A", "changes": {} }, { "name": "B", "changes": second }],
        "design": { "pairs": 2, "period_s": 2, "settle_s": 0 },
    })
}

fn checks_of_experiment(plan: &Value, defects: [ServerDefect; 2]) -> Vec<Check> {
    let text = experiment_json(plan, "http://b.test:80").to_string();
    let (mut file, _) = experiment::read_experiment(text.as_bytes()).unwrap();
    let clock = VirtualClock::default();
    let servers = defects.map(BrokenServer::new);
    let environment = ExperimentEnvironment {
        inputs: Default::default(),
        transport: &|variant| {
            AnyTransport::new(VirtualTimeServer(servers[variant].clone(), clock.clone()))
        },
        clock: AnyClock::new(clock.clone()),
        api_key: None,
        stop: StopHandle::default(),
        id: "x1".into(),
        calibration: None,
        on_tick: &|_, _| {},
        finished_periods: Vec::new(),
        since_start: Micros::ZERO,
    };
    let experiment = Experiment::from_file(&file).unwrap();
    let result =
        clock.block_on(run_experiment(&experiment, environment, &|_| ())).unwrap().unwrap();
    file.periods = result.periods;
    file.ended = Some(result.ended);
    file.problem = result.error;
    without_comparison_checks(
        experiment::read_and_analyze_experiment(&serde_json::to_vec(&file).unwrap())
            .unwrap()
            .1
            .checks,
    )
}

/// Two pairs are enough for the plan's checks, but not for comparing speed.
fn without_comparison_checks(checks: Vec<Check>) -> Vec<Check> {
    checks.into_iter().filter(|check| check.kind != CheckKind::Comparison).collect()
}

/// Describes how the checks differ from what the case expects.
fn describe_mismatch(command: &str, case: &DefectCase, checks: &[Check]) -> Option<String> {
    let (_, _, kind, status, overall) = *case;
    let check = checks.iter().find(|c| c.kind == kind && c.variant.as_deref() != Some("A"));
    if check.is_some_and(|check| check.detail == SKIPPED_DETAIL) {
        return None;
    }
    let counted = checks.iter().filter(|check| check.detail != SKIPPED_DETAIL);
    let is_right =
        check.map(|check| check.status) == Some(status) && overall_status(counted) == overall;
    let lines = checks
        .iter()
        .map(|c| format!("\n  {} {:?}: {}", c.name_with_variant(), c.status, c.detail));
    (!is_right).then(|| format!("{command}, {case:?}{}", lines.collect::<String>()))
}

#[test]
fn each_defect_is_found_in_process() {
    let mut mismatches = Vec::new();
    for (name, command) in IN_PROCESS_COMMANDS {
        for case in CASES {
            mismatches.extend(describe_mismatch(
                name,
                case,
                &command(&plan_json("http://a.test:80", case.1), case.0),
            ));
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

/// Runs command lines in a new folder, and compares all their outputs with the case.
fn run_cli_and_collect_mismatches(command_lines: &[&str], case: &DefectCase) -> Vec<String> {
    let folder = TempDir::new().unwrap();
    let [healthy, broken] =
        [ServerDefect::None, case.0].map(|defect| BrokenServer::new(defect).listen());
    let experiment = experiment_json(&plan_json(&healthy, case.1), &broken);
    fs::write(folder.path().join("plan.json"), plan_json(&broken, case.1).to_string()).unwrap();
    fs::write(folder.path().join("experiment.json"), experiment.to_string()).unwrap();
    let run_line = |line: &&str| {
        let args = line.replace("HEALTHY", &healthy).replace("BROKEN", &broken);
        let mut command = crate::fwit_command(&folder, &args.split(' ').collect::<Vec<_>>());
        let output = command
            .args(["--json", "--junit", "junit.xml", "--markdown", "result.md"])
            .output()
            .unwrap();
        let json: Value =
            serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        let checks: Vec<Check> = serde_json::from_value(json["checks"].clone()).unwrap();
        let counts = |check: &&Check| {
            check.kind != CheckKind::Comparison || line.contains("--fail-if-worse")
        };
        let code = match overall_status(checks.iter().filter(counts)) {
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
        let checks = without_comparison_checks(checks);
        let summary = json["answer"].as_str().unwrap();
        let names_problem = summary.starts_with("Failed: ") || summary.starts_with("Not checked: ");
        assert_eq!(
            names_problem,
            checks.iter().any(Check::is_failed_or_unchecked),
            "{line}: {summary}"
        );
        for problem in checks.iter().filter(|check| check.is_failed_or_unchecked()) {
            for text in [&*terminal, &markdown] {
                assert!(letters(text).contains(&letters(&problem.detail)), "{problem:?} in {text}");
            }
        }
        describe_mismatch(line, case, &checks)
    };
    command_lines.iter().filter_map(run_line).collect()
}

/// Only the first case of each check and status runs in real time.
#[test]
fn each_command_reports_a_defect_in_all_its_outputs() {
    let is_first =
        |case: &&DefectCase| CASES.iter().find(|c| (c.2, c.3) == (case.2, case.3)) == Some(*case);
    let mut mismatches = Vec::new();
    for lines in CLI_COMMANDS {
        thread::scope(|scope| {
            let start = |case| scope.spawn(move || run_cli_and_collect_mismatches(lines, case));
            let threads: Vec<_> = CASES.iter().filter(is_first).map(start).collect();
            mismatches.extend(threads.into_iter().flat_map(|thread| thread.join().unwrap()));
        });
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

#[test]
fn allow_findings_waives_correctness_and_events_but_not_faults() {
    for (defect, fields, code) in [
        (ServerDefect::LosesWrites, "", 0),
        (ServerDefect::DropsEvents(1), "", 0),
        (ServerDefect::FaultFails, CUT_FAULT_FIELDS, 4),
    ] {
        let folder = TempDir::new().unwrap();
        let file = run_plan(parse_plan(&plan_json("http://a.test:80", fields)), defect, None);
        fs::write(folder.path().join("run.json"), serde_json::to_vec(&file).unwrap()).unwrap();
        let output =
            crate::fwit_command(&folder, &["check", "run.json", "--allow-findings"]).output();
        assert_eq!(output.unwrap().status.code(), Some(code), "{defect:?}");
    }
}

#[test]
fn a_failure_of_the_first_variant_is_reported_but_does_not_count() {
    let checks = checks_of_experiment(
        &plan_json("http://a.test:80", ""),
        [ServerDefect::LosesWrites, ServerDefect::None],
    );
    assert!(checks.iter().any(|check| check.kind == WritesKept && check.status == Failed));
    assert_eq!(overall_status(&checks), Passed);
}

#[test]
fn responses_that_may_be_legitimate_are_inconclusive() {
    for (defect, kind) in [
        (ServerDefect::WrongValuesAtFirst, ValuesMatch),
        (ServerDefect::WritesConflict, Operations),
    ] {
        let checks = checks_of_saved_run(&plan_json("http://a.test:80", ""), defect);
        let check = checks.iter().find(|check| check.kind == kind).unwrap();
        assert_eq!(check.status, CheckStatus::Inconclusive, "{check:?}");
    }
}

#[test]
fn the_read_back_does_not_overload_a_small_server() {
    let mut plan = plan_json("http://a.test:80", r#""keys": {"space": 2000}, "mix": {"put": 1}"#);
    plan["load"]["duration_s"] = json!(30);
    let verification =
        run_plan(parse_plan(&plan), ServerDefect::LowCapacity, None).verification.unwrap();
    assert!(verification.present > 1_000 && verification.unchecked == 0, "{verification:?}");
}

#[test]
fn a_stale_read_at_a_new_leader_fails_only_linearizable_operations() {
    for (from, is_linearizable, status) in
        [(12, false, Passed), (12, true, Failed), (17, false, Failed)]
    {
        let mut plan = plan_json("http://a.test:80", r#""mix": {"put": 1, "get": 1}"#);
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
        let file =
            run_plan(parse_plan(&plan), ServerDefect::StaleAtSecondLeader(from, from + 1), None);
        assert!(file.verification.as_ref().unwrap().stale_read_count() > 0);
        let checks = summary::build_run_view(&file).file.checks;
        let fresh = checks.iter().find(|check| check.kind == ReadsAreFresh).unwrap();
        assert_eq!((fresh.status, overall_status(&checks)), (status, status), "{checks:#?}");
    }
}

#[test]
fn a_finding_names_the_key_the_write_the_node_and_the_time() {
    let checks = checks_of_saved_run(&plan_json("http://a.test:80", ""), ServerDefect::LosesWrites);
    let detail = &checks.iter().find(|check| check.kind == WritesKept).unwrap().detail;
    let parts = ["For example ", "read from n1 at ", "put", "acknowledged"];
    assert!(parts.iter().all(|part| detail.contains(part)), "{detail}");
}

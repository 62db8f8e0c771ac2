//! `fwit run --part`: several processes load one server, and their files are joined.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::thread;

use fwit_test_support::rest_api::{ApiRequest, RestApi, read_plan};
use jiff::Timestamp;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{Printed, run_line};

fn folder_with_plan(plan: &Value) -> TempDir {
    let folder = TempDir::new().unwrap();
    fs::create_dir(folder.path().join("out")).unwrap();
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    folder
}

/// Runs all parts at once. They are late, so that no test waits.
fn run_parts(folder: &TempDir, count: u32, flags: &str) -> Vec<Printed> {
    let start = Timestamp::now().as_second() - 60;
    let run = |number| {
        let part = format!("--part {number}/{count} --start-at {start} --run-id nightly");
        let files = format!("-o out/{number}.json --log {number}.csv");
        run_line(folder.path(), &format!("run plan.json {part} {files} {flags}"))
    };
    thread::scope(|scope| {
        let parts = Vec::from_iter((1..=count).map(|number| scope.spawn(move || run(number))));
        parts.into_iter().map(|part| part.join().unwrap()).collect()
    })
}

fn read_json(path: &Path) -> Value {
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

fn edit_json(path: &Path, edit: impl FnOnce(&mut Value)) {
    let mut value = read_json(path);
    edit(&mut value);
    fs::write(path, value.to_string()).unwrap();
}

fn edit_part(folder: &TempDir, number: u32, edit: impl FnOnce(&mut Value)) {
    edit_json(&folder.path().join(format!("out/{number}.json")), edit);
}

/// A busy machine starts the processes far apart.
pub(crate) fn align_starts(folder: &TempDir, count: u32) {
    for number in 1..=count {
        edit_part(folder, number, |part| part["started_at"] = part["part_of"]["start_at"].clone());
    }
}

pub(crate) fn joined_run(folder: &TempDir) -> Value {
    let printed = run_line(folder.path(), "convert out -o joined.json");
    assert_eq!(printed.code, 0, "{printed:?}");
    read_json(&folder.path().join("joined.json"))
}

fn request(method: &str, path: &str) -> Value {
    json!({ "method": method, "path": path })
}

#[test]
fn parts_have_their_own_clients_rows_and_records_and_add_up_to_the_servers_log() {
    let api = RestApi::default();
    let create =
        json!({ "method": "POST", "path": "/items", "body": { "text": "${uuid} ${words.word}" } });
    let protocol = json!({
        "version": 3, "title": "Shop", "no_status_requests": true,
        "setup": [{ "request": request("PUT", "/spaces/${run}") }],
        "teardown": [{ "request": request("DELETE", "/spaces/${run}") }],
        "client_setup": [{ "request": request("POST", "/hello/${client}/${users.name}") }],
        "operations": [
            { "name": "create", "kind": "write", "key": "fresh", "pool": "items", "key_from": { "pointer": "/id" }, "always_creates": true, "request": create },
            { "name": "delete", "kind": "write", "key": "forget", "pool": "items", "request": request("DELETE", "/items/${key}") },
            { "name": "look", "kind": "read", "key": "any", "request": request("GET", "/look/${key}/${run}") },
        ],
        "flows": { "visit": ["look", "create"] },
    });
    let folder = folder_with_plan(&json!({
        "cluster": { "protocol": "custom", "nodes": [api.serve()], "custom": protocol },
        "data": { "users": { "order": "per_client" } }, "keys": { "space": 12 },
        "mix": { "visit": 1 }, "cleanup": true, "thresholds": ["errors = 0"],
    }));
    let rows = |head: &str, count| {
        (0..count).fold(head.to_owned(), |text, row| format!("{text}\n{head}{row}"))
    };
    fs::write(folder.path().join("users.csv"), rows("name", 20)).unwrap();
    fs::write(folder.path().join("words.csv"), rows("word", 300)).unwrap();
    let flags = "-c 7 -n 200 --set think=0 --data users=users.csv --data words=words.csv";
    for part in run_parts(&folder, 3, flags) {
        assert!(part.code == 0 && part.text.contains("s late"), "{part:?}");
    }
    align_starts(&folder, 3);
    let checked = run_line(folder.path(), "check out/1.json out/2.json out/3.json");
    assert!(checked.code == 0 && checked.text.contains("errors = 0"), "{checked:?}");
    assert!(checked.text.contains("part 3 "), "{checked:?}");

    let run = joined_run(&folder);
    let server = api.state();
    let looks = server.requests_to("GET", "/look/");
    let creates = server.requests_to("POST", "/items");
    // Each row is used once.
    let word = |create: &&ApiRequest| create.json()["text"].as_str().unwrap()[37..].to_owned();
    let words = BTreeSet::from_iter(creates.iter().map(word));
    assert_eq!((looks.len() + words.len(), creates.len()), (200, words.len()));
    assert_eq!(run["totals"]["look"]["issued"], looks.len());
    assert_eq!(run["totals"]["create"]["issued"], words.len());
    assert!(server.items.is_empty() && run["cleanup"]["deleted"] == creates.len());

    let paths = |method, start| {
        BTreeSet::from_iter(
            server.requests_to(method, start).iter().map(|request| request.path.clone()),
        )
    };
    assert_eq!(paths("POST", "/hello/"), (0..7).map(|n| format!("/hello/{n}/name{n}")).collect());
    assert_eq!(paths("PUT", "/spaces/").len(), 3);
    assert_eq!(paths("PUT", "/spaces/"), paths("DELETE", "/spaces/"));
    let keys_and_runs = paths("GET", "/look/");
    let keys = BTreeSet::from_iter(keys_and_runs.iter().map(|path| path.split('/').nth(2)));
    assert!(keys.len() == keys_and_runs.len() && keys.len() > 4, "{keys_and_runs:?}");
    let log = fs::read_to_string(folder.path().join("3.csv")).unwrap();
    let of_load = log.lines().filter(|row| row.contains(",load,"));
    let clients = BTreeSet::from_iter(of_load.map(|row| row.split(',').nth(1).unwrap()));
    assert!(clients.is_subset(&["5", "6"].into()), "{clients:?}");
}

#[test]
fn a_joined_run_says_that_its_parts_reused_rows() {
    let api = RestApi::default();
    let step = json!({ "post": "/items", "body": { "code": "${codes.code}" } });
    let folder = folder_with_plan(&json!({ "url": api.serve(), "steps": [step] }));
    fs::write(folder.path().join("codes.csv"), "code\na\nb\nc\nd").unwrap();
    for part in run_parts(&folder, 2, "-c 2 -n 20 --data codes=codes.csv") {
        assert!(part.code == 0 && part.text.contains("more than once"), "{part:?}");
    }
    align_starts(&folder, 2);
    let shown = run_line(folder.path(), "show out");
    assert!(shown.text.contains("more than once"), "{shown:?}");
}

#[test]
fn the_needed_clients_are_stated_for_each_part() {
    let api = RestApi::default();
    api.respond_instead(|_, _| Some((200, json!({ "cookies": ["session=1"] }))));
    let steps = json!([{ "get": "/items", "think": "500ms" }, { "get": "/items?page=2" }]);
    let plan = json!({ "url": api.serve(), "cookies": true, "client_setup": [{ "get": "/items" }], "steps": steps });
    let folder = folder_with_plan(&plan);
    run_parts(&folder, 2, "-c 2 --rate 20 -z 2s");
    align_starts(&folder, 2);
    let shown = run_line(folder.path(), "show out").text;
    let shown = Vec::from_iter(shown.split_whitespace()).join(" ");
    assert!(shown.contains("but has 1. Give the plan that many for each part."), "{shown}");
}

#[test]
fn each_part_loads_all_urls_of_a_list() {
    let api = RestApi::default();
    let folder = TempDir::new().unwrap();
    let url = api.serve();
    fs::write(folder.path().join("urls.txt"), format!("{url}/a\n{url}/b\n")).unwrap();
    let now = Timestamp::now().as_second();
    let line = format!("run urls.txt -c 3 -n 60 --part 3/3 --start-at {now} --run-id x --no-save");
    assert_eq!(run_line(folder.path(), &line).code, 0);
    let count = |path| api.state().requests_to("GET", path).len();
    assert!(count("/a") > 0 && count("/b") > 0 && count("/a") + count("/b") == 20);
}

#[test]
fn the_load_waits_for_its_start_but_the_setup_does_not() {
    let api = RestApi::default();
    let mut plan = read_plan(&api.serve(), "/items", 1);
    plan["cluster"]["custom"]["version"] = json!(3);
    plan["cluster"]["custom"]["client_setup"] = json!([{ "request": request("POST", "/hello") }]);
    let folder = folder_with_plan(&plan);
    let start = Timestamp::from_second(Timestamp::now().as_second() + 4).unwrap();
    let line = format!("run plan.json --part 1/2 --start-at {start} --run-id x -o out/1.json");
    assert_eq!(run_line(folder.path(), &line).code, 0);
    let part = read_json(&folder.path().join("out/1.json"));
    let started: Timestamp = part["started_at"].as_str().unwrap().parse().unwrap();
    assert!(started.as_millisecond() >= start.as_millisecond() - 5, "{started} {start}");
    assert_eq!(api.state().requests_to("POST", "/hello").len(), 1);
}

#[test]
fn only_the_planned_parts_can_pass_and_only_together() {
    let api = RestApi::default();
    let folder = folder_with_plan(&read_plan(&api.serve(), "/items", 1));
    run_parts(&folder, 2, "--threshold 'errors = 0'");
    align_starts(&folder, 2);
    let check = |files: &str| run_line(folder.path(), &format!("check {files}"));
    assert_eq!(check("out").code, 0);
    let expect_unchecked = |files: &str, reason: &str| {
        let printed = check(files);
        assert!(printed.code == 4 && printed.text.contains(reason), "{reason}: {printed:?}");
        assert!(printed.text.contains("? errors = 0"), "{printed:?}");
    };
    expect_unchecked("out/2.json", "part 1 of 2 is missing");
    expect_unchecked("out out/2.json", "part 2 is there twice");

    let original = read_json(&folder.path().join("out/2.json"));
    let start: Timestamp = original["started_at"].as_str().unwrap().parse().unwrap();
    let later = Timestamp::from_millisecond(start.as_millisecond() + 700).unwrap();
    for (pointer, value, reason) in [
        ("/part_of/plan/thresholds", json!([]), "another plan"),
        ("/part_of/count", json!(3), "not one of 2 parts"),
        ("/started_at", json!(later.to_string()), "overlap too little"),
        ("/ended", json!("recovered"), "part 2 did not finish"),
        ("/ended", json!("stopped"), "part 2 did not finish"),
    ] {
        edit_part(&folder, 2, |part| {
            *part = original.clone();
            *part.pointer_mut(pointer).unwrap() = value;
        });
        expect_unchecked("out", reason);
    }
    edit_part(&folder, 2, |part| part["part_of"]["run_id"] = json!("other"));
    assert!(check("out").text.contains("same --run-id"));
}

#[test]
fn thresholds_are_decided_for_the_joined_run_and_comparisons_join_each_folder() {
    let api = RestApi::default();
    let folder = folder_with_plan(&read_plan(&api.serve(), "/items", 1));
    for name in ["before", "after"] {
        let parts = run_parts(&folder, 2, "--duration 3 --threshold 'rate > 9000000/s'");
        assert!(parts.iter().all(|part| part.code == 0), "{parts:?}");
        align_starts(&folder, 2);
        fs::rename(folder.path().join("out"), folder.path().join(name)).unwrap();
        fs::create_dir(folder.path().join("out")).unwrap();
    }
    assert_eq!(run_line(folder.path(), "check before").code, 99);
    // The missing part may explain the rate.
    let incomplete = run_line(folder.path(), "check before/1.json");
    assert_eq!(incomplete.code, 4);
    assert!(incomplete.text.contains("Only 1 of 2 parts gave a result"), "{incomplete:?}");
    let compared = run_line(folder.path(), "compare before after");
    assert!(
        compared.text.starts_with("before → after")
            || compared.text.starts_with("before vs. after"),
        "{compared:?}"
    );
    let shown = run_line(folder.path(), "show before after");
    assert_eq!(shown.text.matches("2 parts shared the load").count(), 2, "{shown:?}");

    assert!(!compared.text.contains("did not finish"), "{compared:?}");
    edit_json(&folder.path().join("after/2.json"), |part| part["ended"] = json!("recovered"));
    let compared = run_line(folder.path(), "compare before after");
    let warning = "In “after”: This is not the planned load: part 2 did not finish.";
    assert!(compared.text.contains(warning), "{compared:?}");
}

#[test]
fn the_note_of_a_part_is_not_cut() {
    let api = RestApi::default();
    let folder = folder_with_plan(&read_plan(&api.serve(), "/items", 1));
    // With fewer requests, the table has no column for p99, and so more room.
    run_parts(&folder, 2, "--duration 3 --rate 400");
    align_starts(&folder, 2);
    edit_part(&folder, 2, |part| part["ended"] = json!("recovered"));
    let checked = run_line(folder.path(), "check out");
    assert!(checked.text.contains(" 0.00 unfinished "), "{checked:?}");
}

#[test]
fn a_check_gives_the_reason_for_the_timing_warning_of_a_part() {
    let api = RestApi::default();
    let folder = folder_with_plan(&read_plan(&api.serve(), "/items", 1));
    run_parts(&folder, 2, "--threshold 'errors = 0'");
    align_starts(&folder, 2);
    edit_part(&folder, 2, |part| {
        let text = "A cache responded.";
        part["health"]["warnings"] =
            json!([{ "kind": "cached_responses", "level": "warning", "text": text }]);
    });
    let checked = run_line(folder.path(), "check out");
    assert!(checked.code == 0 && checked.text.contains("A cache responded."), "{checked:?}");
}

#[test]
fn a_split_that_can_not_work_is_refused_before_any_request() {
    let api = RestApi::default();
    let mut plan = read_plan(&api.serve(), "/items/${key}", 1);
    plan["cluster"]["custom"]["version"] = json!(3);
    let folder = folder_with_plan(&plan);
    fs::write(folder.path().join("one.csv"), "name\nx").unwrap();
    let step = |list: &str, method: &str, path: &str| {
        format!("--set 'cluster.custom.{list}={}'", json!([{ "request": request(method, path) }]))
    };
    for (flags, reason) in [
        ("-c 1".into(), "can't share 1 clients"),
        ("--rate 1".into(), "requests per second"),
        ("--set keys.space=1".into(), "can't share 1 keys"),
        (step("teardown", "DELETE", "/indexes/test"), "DELETE /indexes/test"),
        (step("setup", "PUT", "/indexes/test"), "can't be kept apart"),
        (step("client_setup", "PUT", "/indexes/test"), "can't be kept apart"),
        (step("setup", "GET", "/${one.name}") + " --data one=one.csv", "data file “one”"),
    ] {
        let printed = run_parts(&folder, 2, &flags).remove(1);
        assert!(printed.code == 1 && printed.text.contains(reason), "{flags}: {printed:?}");
    }
    for flags in
        ["0/2 --start-at 1", "3/2 --start-at 1", "1/2 --start-at 12:00", "1/2 --start-at 1", "1/2"]
    {
        let printed = run_line(folder.path(), &format!("run plan.json --run-id x --part {flags}"));
        assert!([1, 2].contains(&printed.code), "{flags}: {printed:?}");
    }
    assert!(api.state().requests.is_empty());
}

#[test]
fn parts_with_the_same_flags_keep_all_their_files() {
    let api = RestApi::default();
    let folder = folder_with_plan(&read_plan(&api.serve(), "/items", 2));
    let start = Timestamp::now().as_second() - 60;
    let run = |number: u32, id: &str| {
        let line = format!(
            "run plan.json -c 2 -n 21 --part {number}/2 --start-at {start} --run-id {id} -o new/run.fwit.json --log new/log.csv --junit new/junit.xml"
        );
        let printed = run_line(folder.path(), &line);
        assert_eq!(printed.code, 0, "{printed:?}");
    };
    let path = |name: &str| folder.path().join("new").join(name);
    for number in [2, 1, 2] {
        run(number, "monday");
    }
    assert_eq!(
        ["log.csv", "log-part1.csv"].map(|name| crate::read_request_log(&path(name)).len()),
        [10, 11]
    );
    assert!(path("junit-part1.xml").exists() && !path("junit-part2.xml").exists());
    assert_eq!(read_json(&path("run-part1.fwit.json"))["part_of"]["number"], 1);
    let file_count = || fs::read_dir(path("")).unwrap().count();
    let before = file_count();
    run(1, "tuesday");
    assert_eq!(read_json(&path("run.fwit.json"))["part_of"]["run_id"], "tuesday");
    assert_eq!(file_count(), before);
}

#[test]
fn the_limit_on_the_rate_applies_to_each_part() {
    let api = RestApi::default();
    let folder = folder_with_plan(&read_plan(&api.serve(), "/items", 4));
    let flags = "-c 4 --rate 250000 -n 30";
    assert!(
        run_parts(&folder, 2, flags)
            .iter()
            .all(|part| part.code == 1 && part.text.contains("3 or more parts"))
    );
    assert!(api.state().requests.is_empty());
    for part in run_parts(&folder, 3, flags) {
        assert_eq!(part.code, 0, "{part:?}");
    }
    let plan = &joined_run(&folder)["plan"];
    assert!(plan["load"]["rate_per_s"] == 250_000.0, "{plan}");
    assert_eq!(
        read_json(&folder.path().join("out/1.json"))["version"],
        fwit_run_file::format::RUN_FORMAT_VERSION
    );
}

#[test]
fn a_part_aborts_on_its_own_requests_and_leaves_other_verdicts_to_the_joined_run() {
    let api = RestApi::default();
    api.respond_instead(|request, _| (request.path == "/broken").then_some((500, Value::Null)));
    let url = api.serve();
    let folder = folder_with_plan(&read_plan(&url, "/broken", 600));
    for part in run_parts(&folder, 2, "--rate 200 --threshold 'abort: errors < 5%'") {
        assert!(part.code == 99 && part.text.contains("ended when it was certain"), "{part:?}");
    }
    align_starts(&folder, 2);
    assert_eq!(run_line(folder.path(), "check out/1.json out/2.json").code, 99);

    // It ends before the first check.
    let folder = folder_with_plan(&read_plan(&url, "/works", 1));
    for part in run_parts(&folder, 2, "--rate 2 -n 2 --threshold 'abort: max < 1us'") {
        assert_eq!(part.code, 0, "{part:?}");
    }
}

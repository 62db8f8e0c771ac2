//! The program as a shell sees it: exit codes, files, what it prints into a pipe.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Output, Stdio};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fwit;

fn result_of(output: &Output) -> (Option<i32>, String, String) {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    (output.status.code(), text(&output.stdout), text(&output.stderr))
}

fn done(folder: &Path, words: &[&str]) -> (Option<i32>, String, String) {
    result_of(&fwit(folder, words).output().unwrap())
}

/// A plan of the simulated cluster without followers, whose reads take `factor` times as long.
fn plan(folder: &Path, name: &str, seconds: f64, factor: f64, thresholds: &[&str]) -> PathBuf {
    let (code, text, wrong) = done(folder, &["plan", "no difference"]);
    assert_eq!(code, Some(0), "{wrong}");
    let mut plan: Value = serde_json::from_str(&text).unwrap();
    let mean_ms = &mut plan["cluster"]["sim"]["nodes"][0]["read"]["mean_ms"];
    *mean_ms = json!(mean_ms.as_f64().unwrap() * factor);
    plan["load"]["duration_s"] = json!(seconds);
    plan["load"]["warmup_s"] = json!(2);
    plan["load"]["entities"] = json!(12);
    plan["thresholds"] = json!(thresholds);
    plan["name"] = json!(name);
    let path = folder.join(format!("{name}.json"));
    fs::write(&path, plan.to_string()).unwrap();
    path
}

#[test]
fn thresholds_decide_the_exit_code() {
    let folder = TempDir::new().unwrap();
    let run = |name: &str, threshold: &str| {
        plan(folder.path(), name, 5.0, 1.0, &[threshold]);
        done(folder.path(), &["run", &format!("{name}.json"), "-o", &format!("{name}.fwit.json")])
    };
    let (code, out, wrong) = run("pass", "errors < 5%");
    assert_eq!(code, Some(0), "{wrong}");
    assert!(out.contains("✓ errors < 5%") && out.contains("Saved as pass.fwit.json"), "{out}");
    assert_eq!(run("fail", "cluster.p50 < 1us").0, Some(99));
    let (code, out, _) = run("few", "get.cluster.p99.9 < 1s");
    assert_eq!(code, Some(4), "{out}");
    // `check` judges the saved runs in the same way.
    for (name, code) in [("pass", 0), ("fail", 99), ("few", 4)] {
        let (again, out, _) = done(folder.path(), &["check", &format!("{name}.fwit.json")]);
        assert_eq!(again, Some(code), "{out}");
    }
}

#[test]
fn what_can_not_be_done_says_why() {
    let folder = TempDir::new().unwrap();
    let path = plan(folder.path(), "bad", 5.0, 1.0, &["errors < 5"]);
    let text = fs::read_to_string(&path).unwrap().replace("\"entities\":12", "\"entities\":0");
    fs::write(&path, text).unwrap();
    let (code, _, wrong) = done(folder.path(), &["run", "bad.json"]);
    assert_eq!(code, Some(1));
    // Both mistakes at once, each at its field.
    assert!(wrong.contains("load.entities") && wrong.contains("thresholds"), "{wrong}");
    let (code, _, wrong) = done(folder.path(), &["show", "nothing.json"]);
    assert!(code == Some(1) && wrong.contains("cannot open nothing.json"), "{wrong}");
    fs::write(folder.path().join("other"), "what is this?").unwrap();
    let (code, _, wrong) = done(folder.path(), &["show", "other"]);
    assert!(code == Some(1) && wrong.contains("does not know this kind of file"), "{wrong}");
    let (code, _, wrong) = done(folder.path(), &["run", "quick", "--sim=mars"]);
    assert!(code == Some(1) && wrong.contains("three regions"), "{wrong}");
    assert_eq!(done(folder.path(), &["run", "--wrong"]).0, Some(2));
    // These errors come before anything is measured.
    plan(folder.path(), "long", 36_000.0, 1.0, &[]);
    for words in [["-o", "missing/run.json"], ["-o", "."], ["--junit", "missing/checks.xml"]] {
        let (code, _, wrong) = done(folder.path(), &[&["run", "long.json"][..], &words].concat());
        assert!(code == Some(1) && wrong.contains("no place for what comes of it"), "{wrong}");
    }
}

#[test]
fn a_baseline_fails_a_run_that_got_worse_and_no_other() {
    let folder = TempDir::new().unwrap();
    let here = folder.path();
    for (name, seconds, factor) in
        [("before", 64.0, 1.0), ("slower", 64.0, 8.0), ("short", 10.0, 1.0)]
    {
        plan(here, name, seconds, factor, &[]);
        let words = ["run", &format!("{name}.json"), "-o", &format!("{name}.fwit.json")];
        assert_eq!(done(here, &words).0, Some(0));
    }
    let check = |run: &str, baseline: &str, rule: &str| {
        let words = ["check", run, "--baseline", baseline, "--fail-on", rule, "--junit", "j.xml"];
        done(here, &words)
    };
    let p50 = "get.service.p50 +5 %";
    let (code, out, wrong) = check("slower.fwit.json", "before.fwit.json", p50);
    assert_eq!(code, Some(99), "{out}{wrong}");
    assert!(out.contains("✗ get.service.p50 +5 %: "), "{out}");
    let junit = fs::read_to_string(here.join("j.xml")).unwrap();
    assert!(junit.contains("failures=\"1\"") && junit.contains("<failure"), "{junit}");
    assert_eq!(check("before.fwit.json", "slower.fwit.json", p50).0, Some(0));
    assert_eq!(check("slower.fwit.json", "before.fwit.json", "get.service.p50 +900 %").0, Some(0));
    // If the interval contains the limit, noise could explain the change.
    let (code, out, _) = check("before.fwit.json", "before.fwit.json", "get.service.p50 +0.01 %");
    assert!(code == Some(0) && out.contains("too wide"), "{out}");
    let (code, out, _) = check("short.fwit.json", "before.fwit.json", p50);
    assert!(code == Some(4) && out.contains("it measured 10 s"), "{out}");
    let (code, _, wrong) = check("slower.fwit.json", "before.fwit.json", "fly.cluster.p50 +5 %");
    assert!(code == Some(1) && wrong.contains("“fly” is not an operation"), "{wrong}");

    let summary = here.join("summary.md");
    let words = ["check", "slower.fwit.json", "--baseline", "before.fwit.json", "--fail-on", p50];
    let output = fwit(here, &words).env("GITHUB_STEP_SUMMARY", &summary).output().unwrap();
    assert_eq!(output.status.code(), Some(99));
    let summary = fs::read_to_string(summary).unwrap();
    assert!(summary.contains("### slower") && summary.contains("**failed**"), "{summary}");

    let (code, out, _) = done(here, &["compare", "before.fwit.json", "slower.fwit.json"]);
    assert!(code == Some(0) && out.contains("95 % interval") && out.contains("get p50"), "{out}");
    let json = done(here, &["compare", "before.fwit.json", "slower.fwit.json", "--json"]).1;
    let json: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["runs"].as_array().unwrap().len(), 2);

    // An operation with another name gives the same comparison once it is paired.
    let slower = fs::read_to_string(here.join("slower.fwit.json")).unwrap();
    fs::write(here.join("other.json"), slower.replace("\"get\"", "\"GET /\"")).unwrap();
    let other = |more: &[&str]| {
        done(here, &[&["compare", "before.fwit.json", "other.json"], more].concat())
    };
    let unpaired = other(&[]).1;
    assert!(unpaired.contains("--pair") && unpaired.contains("GET / p50"), "{unpaired}");
    let paired: Value =
        serde_json::from_str(&other(&["--json", "--pair", "GET /", "get"]).1).unwrap();
    assert_eq!(paired["metrics"], json["metrics"]);
    let (code, _, error) = other(&["--pair", "GET", "get"]);
    assert!(code == Some(1) && error.contains("“GET /” with “get”"), "{error}");
}

#[test]
fn a_cluster_that_broke_its_word_is_no_success_unless_that_is_allowed() {
    let folder = TempDir::new().unwrap();
    let here = folder.path();
    let path = plan(here, "kept", 5.0, 1.0, &["errors < 5%"]);
    let mut checked: Value = serde_json::from_str(&fs::read_to_string(&path).unwrap()).unwrap();
    checked["verify"] = json!(true);
    fs::write(&path, checked.to_string()).unwrap();
    let (code, out, wrong) = done(here, &["run", "kept.json", "-o", "run.json"]);
    assert!(code == Some(0) && out.contains("✓ acknowledged writes are kept"), "{out}{wrong}");
    let mut run: Value =
        serde_json::from_str(&fs::read_to_string(here.join("run.json")).unwrap()).unwrap();
    run["verification"]["missing"] = json!(80);
    fs::write(here.join("run.json"), run.to_string()).unwrap();
    let (code, out, _) = done(here, &["check", "run.json", "--junit", "j.xml"]);
    assert!(code == Some(99) && out.contains("80 keys are absent"), "{out}");
    let junit = fs::read_to_string(here.join("j.xml")).unwrap();
    assert!(junit.contains("failures=\"1\""), "{junit}");
    assert_eq!(done(here, &["check", "run.json", "--allow-findings"]).0, Some(0));
}

#[test]
fn files_of_other_tools_are_shown_within_80_columns_and_without_colours() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/import/tests/fixtures");
    for (file, words) in [
        ("k6/points.json", "k6"),
        ("jmeter/mix.csv.jtl", "JMeter"),
        ("oha/get.json", "1500 answers"),
        ("wrk/latency.txt", "wrk"),
        ("locust/run_stats.csv", "Locust"),
        ("hdrhistogram/ms.hgrm", "HdrHistogram"),
    ] {
        let (code, out, wrong) = done(&fixtures, &["show", file]);
        assert_eq!(code, Some(0), "{file}: {wrong}");
        assert!(out.contains(words) && !out.contains('\u{1b}'), "{out}");
        let wide: Vec<&str> = out.lines().filter(|line| line.chars().count() > 80).collect();
        assert!(wide.is_empty(), "{file}: {wide:#?}");
    }
    // A reader that goes away is not an error.
    let mut child =
        fwit(&fixtures, &["show", "k6/points.json"]).stdout(Stdio::piped()).spawn().unwrap();
    drop(child.stdout.take());
    assert!(child.wait().unwrap().success());
}

#[test]
fn runs_take_other_forms() {
    let folder = TempDir::new().unwrap();
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/import/tests/fixtures");
    let here = folder.path();
    let file = fixtures.join("jmeter/mix.csv.jtl");
    let file = file.to_str().unwrap();
    assert_eq!(done(here, &["convert", file, "-o", "run.fwit.json"]).0, Some(0));
    let (code, out, _) = done(here, &["convert", "run.fwit.json", "--to", "summary-csv"]);
    assert!(code == Some(0) && out.starts_with("run_id,"), "{out}");
    assert_eq!(done(here, &["report", "run.fwit.json", "-o", "report.html"]).0, Some(0));
    assert!(fs::read_to_string(here.join("report.html")).unwrap().starts_with("<!doctype html>"));
    let (code, _, wrong) = done(&fixtures, &["convert", "oha/get.json", "--to", "hgrm"]);
    assert!(code == Some(1) && wrong.contains("no distribution"), "{wrong}");
}

#[test]
fn a_plan_becomes_a_k6_script_that_says_what_it_leaves_out() {
    let folder = TempDir::new().unwrap();
    let (code, out, wrong) = done(folder.path(), &["export", "k6", "quick"]);
    assert!(code == Some(0) && out.contains("export const options"), "{wrong}");
    assert!(wrong.contains("k6 does not do"), "{wrong}");
    let (code, _, wrong) = done(folder.path(), &["export", "k6", "three regions"]);
    assert!(code == Some(1) && wrong.contains("simulated"), "{wrong}");
}

#[test]
fn experiments_are_carried_out_on_simulated_clusters() {
    let folder = TempDir::new().unwrap();
    let mut plan: Value =
        serde_json::from_str(&done(folder.path(), &["plan", "three regions"]).1).unwrap();
    plan["load"]["entities"] = json!(10);
    let variant = |name: &str, off: bool| json!({"name": name, "changes": {"disable_leader_stickiness": off}});
    let file = json!({
        "format": "fwit-experiment", "name": "short", "base": plan,
        "arms": [variant("not sticky", true), variant("sticky", false)],
        "design": {"pairs": 6, "period_s": 5, "settle_s": 1},
    });
    fs::write(folder.path().join("e.json"), file.to_string()).unwrap();
    let (code, out, wrong) = done(folder.path(), &["experiment", "e.json", "-o", "done.json"]);
    assert_eq!(code, Some(0), "{wrong}");
    assert!(out.contains("6 of 6 pairs") && out.contains("read p50"), "{out}");
    let (code, again, _) = done(folder.path(), &["show", "done.json"]);
    assert!(code == Some(0) && out.starts_with(again.trim_end()), "{again}");

    // For CI: a worse variant fails, and too few pairs are not a success.
    let judged = |variants: [Value; 2], pairs: u32| {
        let mut file = file.clone();
        (file["arms"], file["design"]["pairs"]) = (json!(variants), json!(pairs));
        fs::write(folder.path().join("e.json"), file.to_string()).unwrap();
        let words = ["experiment", "e.json", "--no-save", "--fail-if-worse", "--markdown", "e.md"];
        done(folder.path(), &words).0
    };
    // Sticking to the leader makes reads of distant clients slower, and saves writes a redirect.
    assert_eq!(judged([variant("sticky", false), variant("not sticky", true)], 6), Some(99));
    let markdown = fs::read_to_string(folder.path().join("e.md")).unwrap();
    assert!(markdown.contains("| read p50 |") && markdown.contains("worse"), "{markdown}");
    let same = || [variant("a", false), variant("b", false)];
    assert_eq!((judged(same(), 6), judged(same(), 2)), (Some(0), Some(4)));
}

/// Ends the program as Ctrl-C does.
#[cfg(unix)]
fn interrupt(child: &Child) {
    let id = rustix::process::Pid::from_child(child);
    rustix::process::kill_process(id, rustix::process::Signal::INT).unwrap();
}

#[cfg(unix)]
#[test]
fn ctrl_c_ends_a_run_and_saves_it() {
    let folder = TempDir::new().unwrap();
    plan(folder.path(), "long", 2_000.0, 1.0, &[]);
    let mut child = fwit(folder.path(), &["run", "long.json", "-o", "long.fwit.json"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // The first progress line comes when a tenth is done.
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(lines.next().unwrap().unwrap().contains(" of 33:22 · "));
    interrupt(&child);
    assert!(lines.any(|line| line.unwrap().contains("Stopping")));
    assert_eq!(child.wait().unwrap().code(), Some(130));
    let (code, out, _) = done(folder.path(), &["show", "long.fwit.json"]);
    assert!(code == Some(0) && out.contains("stopped early"), "{out}");
}

#[cfg(unix)]
#[test]
fn the_page_is_served_with_the_headers_that_it_needs_and_files_beside_it() {
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("index.html"), "the page").unwrap();
    fs::write(folder.path().join("a b.json"), "the run").unwrap();
    let words = ["open", "a b.json", "--page", ".", "--no-open"];
    let mut child = fwit(folder.path(), &words).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let line = lines.next().unwrap().unwrap();
    let (origin, link) = line.strip_prefix("open: http://").unwrap().split_once('/').unwrap();
    assert_eq!(link, "#/open?run=.%2Ffiles%2F0%2Fa%20b.json");
    let get = |path: &str| {
        let mut stream = TcpStream::connect(origin).unwrap();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: {origin}\r\nConnection: close\r\n\r\n")
            .unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer
    };
    let page = get("/");
    assert!(page.ends_with("the page") && page.contains("cross-origin-opener-policy"), "{page}");
    assert!(get("/files/0/a%20b.json").ends_with("the run"));
    assert!(get("/files/1/x").starts_with("HTTP/1.1 404"));
    interrupt(&child);
    assert_eq!(child.wait().unwrap().code(), Some(0));
}

#[test]
fn samples_without_an_address_are_not_compared_as_a_node() {
    let folder = tempfile::TempDir::new().unwrap();
    let rows = (0..100_u64).map(|i| {
        let at = 1_700_000_000_000 + 300 * i;
        format!("{at},200,home,200,true,http://shop.test/\n{at},1,script,200,true,null\n")
    });
    let header = "timeStamp,elapsed,label,responseCode,success,URL\n";
    std::fs::write(folder.path().join("a.jtl"), header.to_owned() + &rows.collect::<String>())
        .unwrap();
    let output = crate::fwit(&folder, &["show", "a.jtl"]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(
        text.contains("shop.test") && !text.contains("fastest") && !text.contains("slow:"),
        "{text}"
    );
}

#[test]
fn a_protocol_is_recognized_as_such() {
    let protocol = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fixtures/formats/dialect-1.json");
    let output = crate::fwit(".", &["show", protocol]).output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stderr).contains("is a protocol of fwit"),
        "{output:?}"
    );
}

//! Tests of the CLI as a shell sees it: exit codes, files, and output to a pipe.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Output, Stdio};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fwit_command;

fn exit_code_and_output(output: &Output) -> (Option<i32>, String, String) {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    (output.status.code(), text(&output.stdout), text(&output.stderr))
}

pub fn run_fwit(folder: &Path, args: &[&str]) -> (Option<i32>, String, String) {
    exit_code_and_output(&fwit_command(folder, args).output().unwrap())
}

/// A plan of the simulated cluster without followers, whose reads take `read_latency_factor` times
/// as long.
pub fn write_simulated_plan(
    folder: &Path,
    name: &str,
    seconds: f64,
    read_latency_factor: f64,
    thresholds: &[&str],
) -> PathBuf {
    let (code, text, stderr) = run_fwit(folder, &["plan", "no difference"]);
    assert_eq!(code, Some(0), "{stderr}");
    let mut plan: Value = serde_json::from_str(&text).unwrap();
    let mean_ms = &mut plan["cluster"]["sim"]["nodes"][0]["read"]["mean_ms"];
    *mean_ms = json!(mean_ms.as_f64().unwrap() * read_latency_factor);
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
        write_simulated_plan(folder.path(), name, 5.0, 1.0, &[threshold]);
        run_fwit(
            folder.path(),
            &["run", &format!("{name}.json"), "-o", &format!("{name}.fwit.json")],
        )
    };
    let (code, out, stderr) = run("pass", "errors < 5%");
    assert_eq!(code, Some(0), "{stderr}");
    assert!(out.contains("✓ errors < 5%") && out.contains("Saved as pass.fwit.json"), "{out}");
    assert_eq!(run("fail", "cluster.p50 < 1us").0, Some(99));
    // A simulation has no first byte.
    let (code, out, _) = run("few", "first_byte.p50 < 1s");
    assert_eq!(code, Some(4), "{out}");
    // `check` evaluates the saved runs in the same way.
    for (name, code) in [("pass", 0), ("fail", 99), ("few", 4)] {
        let (again, out, _) = run_fwit(folder.path(), &["check", &format!("{name}.fwit.json")]);
        assert_eq!(again, Some(code), "{out}");
    }
}

#[test]
fn errors_explain_their_cause() {
    let folder = TempDir::new().unwrap();
    let path = write_simulated_plan(folder.path(), "bad", 5.0, 1.0, &["errors < 5"]);
    let text = fs::read_to_string(&path).unwrap().replace("\"entities\":12", "\"entities\":0");
    fs::write(&path, text).unwrap();
    let (code, _, stderr) = run_fwit(folder.path(), &["run", "bad.json"]);
    assert_eq!(code, Some(1));
    // Both problems are reported together, each with its field.
    assert!(stderr.contains("load.entities") && stderr.contains("thresholds"), "{stderr}");
    let (code, _, stderr) = run_fwit(folder.path(), &["show", "nothing.json"]);
    assert!(code == Some(1) && stderr.contains("cannot open nothing.json"), "{stderr}");
    fs::write(folder.path().join("other"), "what is this?").unwrap();
    let (code, _, stderr) = run_fwit(folder.path(), &["show", "other"]);
    assert!(code == Some(1) && stderr.contains("does not know this kind of file"), "{stderr}");
    let (code, _, stderr) = run_fwit(folder.path(), &["run", "quick", "--sim=mars"]);
    assert!(code == Some(1) && stderr.contains("three regions"), "{stderr}");
    assert_eq!(run_fwit(folder.path(), &["run", "--wrong"]).0, Some(2));
    // These errors come before anything is measured.
    write_simulated_plan(folder.path(), "long", 36_000.0, 1.0, &[]);
    for args in [["-o", "long.json/run.json"], ["-o", "."], ["--junit", "long.json/checks.xml"]] {
        let (code, _, stderr) =
            run_fwit(folder.path(), &[&["run", "long.json"][..], &args].concat());
        assert!(code == Some(1) && stderr.contains("the result cannot be saved"), "{stderr}");
    }
}

#[test]
fn baseline_rule_fails_only_a_worse_run() {
    let folder = TempDir::new().unwrap();
    let dir = folder.path();
    for (name, seconds, factor) in
        [("before", 64.0, 1.0), ("slower", 64.0, 8.0), ("short", 10.0, 1.0)]
    {
        write_simulated_plan(dir, name, seconds, factor, &[]);
        let args = ["run", &format!("{name}.json"), "-o", &format!("{name}.fwit.json")];
        assert_eq!(run_fwit(dir, &args).0, Some(0));
    }
    let check = |run: &str, baseline: &str, rule: &str| {
        let args = ["check", run, "--baseline", baseline, "--fail-on", rule, "--junit", "j.xml"];
        run_fwit(dir, &args)
    };
    let p50 = "get.service.p50 +5 %";
    let (code, out, stderr) = check("slower.fwit.json", "before.fwit.json", p50);
    assert_eq!(code, Some(99), "{out}{stderr}");
    assert!(out.contains("✗ get.service.p50 +5 %: "), "{out}");
    let junit = fs::read_to_string(dir.join("j.xml")).unwrap();
    assert!(junit.contains("failures=\"1\"") && junit.contains("<failure"), "{junit}");
    assert_eq!(check("before.fwit.json", "slower.fwit.json", p50).0, Some(0));
    assert_eq!(check("slower.fwit.json", "before.fwit.json", "get.service.p50 +900 %").0, Some(0));
    // If the interval contains the limit, noise could explain the change.
    let (code, out, _) = check("before.fwit.json", "before.fwit.json", "get.service.p50 +0.01 %");
    assert!(code == Some(0) && out.contains("too wide"), "{out}");
    let (code, out, _) = check("short.fwit.json", "before.fwit.json", p50);
    assert!(code == Some(4) && out.contains("it measured 10 s"), "{out}");
    let (code, _, stderr) = check("slower.fwit.json", "before.fwit.json", "fly.cluster.p50 +5 %");
    assert!(code == Some(1) && stderr.contains("“fly” is not an operation"), "{stderr}");

    // A threshold does not change the load.
    for (plan, has_warning) in [("before.json", false), ("slower.json", true)] {
        let args = ["run", plan, "--baseline", "before.fwit.json", "--fail-on", p50];
        let more = ["--threshold", "p50 < 9s", "--markdown", "m.md", "--junit", "j.xml"];
        let (_, out, _) = run_fwit(dir, &[&args[..], &more].concat());
        let [markdown, junit] =
            ["m.md", "j.xml"].map(|it| fs::read_to_string(dir.join(it)).unwrap());
        assert!(markdown.contains("baseline"), "{markdown}");
        for text in [out, markdown, junit] {
            assert_eq!(text.contains("used a different plan"), has_warning, "{text}");
        }
    }

    let summary = dir.join("summary.md");
    let args = ["check", "slower.fwit.json", "--baseline", "before.fwit.json", "--fail-on", p50];
    let output = fwit_command(dir, &args).env("GITHUB_STEP_SUMMARY", &summary).output().unwrap();
    assert_eq!(output.status.code(), Some(99));
    let summary = fs::read_to_string(summary).unwrap();
    assert!(summary.contains("### slower") && summary.contains("**failed**"), "{summary}");

    let (code, out, _) = run_fwit(dir, &["compare", "before.fwit.json", "slower.fwit.json"]);
    assert!(
        code == Some(0)
            && out.contains("95 % CI")
            && out.contains("slower: reads ")
            && !out.contains("(unconfirmed)"),
        "{out}"
    );
    let json = run_fwit(dir, &["compare", "before.fwit.json", "slower.fwit.json", "--json"]).1;
    let json: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["runs"].as_array().unwrap().len(), 2);

    // An operation with another name gives the same comparison once it is paired.
    let slower = fs::read_to_string(dir.join("slower.fwit.json")).unwrap();
    fs::write(dir.join("other.json"), slower.replace("\"get\"", "\"GET /\"")).unwrap();
    let other = |extra_args: &[&str]| {
        run_fwit(dir, &[&["compare", "before.fwit.json", "other.json"], extra_args].concat())
    };
    let unpaired = other(&["--details"]).1;
    assert!(unpaired.contains("--pair") && unpaired.contains("· GET / "), "{unpaired}");
    let paired: Value =
        serde_json::from_str(&other(&["--json", "--pair", "GET /", "get"]).1).unwrap();
    assert_eq!(paired["metrics"], json["metrics"]);
    let (code, _, error) = other(&["--pair", "GET", "get"]);
    assert!(code == Some(1) && error.contains("“GET /” with “get”"), "{error}");
}

#[test]
fn lost_writes_fail_unless_findings_are_allowed() {
    let folder = TempDir::new().unwrap();
    let dir = folder.path();
    let path = write_simulated_plan(dir, "kept", 5.0, 1.0, &["errors < 5%"]);
    let mut checked: Value = serde_json::from_str(&fs::read_to_string(&path).unwrap()).unwrap();
    checked["verify"] = json!(true);
    fs::write(&path, checked.to_string()).unwrap();
    let (code, out, stderr) = run_fwit(dir, &["run", "kept.json", "-o", "run.json", "--details"]);
    assert!(code == Some(0) && out.contains("✓ no acknowledged write is lost"), "{out}{stderr}");
    let mut run: Value =
        serde_json::from_str(&fs::read_to_string(dir.join("run.json")).unwrap()).unwrap();
    run["verification"]["missing"] = json!(80);
    fs::write(dir.join("run.json"), run.to_string()).unwrap();
    let (code, out, _) = run_fwit(dir, &["check", "run.json", "--junit", "j.xml"]);
    assert!(code == Some(99) && out.contains("80 keys are absent"), "{out}");
    let junit = fs::read_to_string(dir.join("j.xml")).unwrap();
    assert!(junit.contains("failures=\"1\""), "{junit}");
    assert_eq!(run_fwit(dir, &["check", "run.json", "--allow-findings"]).0, Some(0));
}

#[test]
fn files_of_other_tools_are_shown_within_80_columns_and_without_colors() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/import/tests/fixtures");
    for (file, expected) in [
        ("k6/points.json", "k6"),
        ("jmeter/mix.csv.jtl", "JMeter"),
        ("oha/get.json", "Requests take 8.94 ms"),
        ("wrk/latency.txt", "wrk"),
        ("locust/run_stats.csv", "Locust"),
        ("hdrhistogram/ms.hgrm", "HdrHistogram"),
    ] {
        let (code, out, stderr) = run_fwit(&fixtures, &["show", file]);
        assert_eq!(code, Some(0), "{file}: {stderr}");
        assert!(out.contains(expected) && !out.contains('\u{1b}'), "{out}");
        let wide: Vec<&str> = out.lines().filter(|line| line.chars().count() > 80).collect();
        assert!(wide.is_empty(), "{file}: {wide:#?}");
    }
    // A broken pipe is not an error.
    let mut child = fwit_command(&fixtures, &["show", "k6/points.json"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    drop(child.stdout.take());
    assert!(child.wait().unwrap().success());
}

#[test]
fn converts_runs_to_other_formats() {
    let folder = TempDir::new().unwrap();
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/import/tests/fixtures");
    let dir = folder.path();
    let file = fixtures.join("jmeter/mix.csv.jtl");
    let file = file.to_str().unwrap();
    assert_eq!(run_fwit(dir, &["convert", file, "-o", "run.fwit.json"]).0, Some(0));
    let (code, out, _) = run_fwit(dir, &["convert", "run.fwit.json", "--to", "summary-csv"]);
    assert!(code == Some(0) && out.starts_with("run_id,"), "{out}");
    assert_eq!(run_fwit(dir, &["report", "run.fwit.json", "-o", "report.html"]).0, Some(0));
    assert!(fs::read_to_string(dir.join("report.html")).unwrap().starts_with("<!doctype html>"));
    let (code, _, stderr) = run_fwit(&fixtures, &["convert", "oha/get.json", "--to", "hgrm"]);
    assert!(code == Some(1) && stderr.contains("no latency distribution"), "{stderr}");
}

#[test]
fn k6_export_lists_unsupported_features() {
    let folder = TempDir::new().unwrap();
    let (code, out, stderr) = run_fwit(folder.path(), &["export", "k6", "quick"]);
    assert!(code == Some(0) && out.contains("export const options"), "{stderr}");
    assert!(stderr.contains("k6 script does not support"), "{stderr}");
    let (code, _, stderr) = run_fwit(folder.path(), &["export", "k6", "three regions"]);
    assert!(code == Some(1) && stderr.contains("simulated"), "{stderr}");
}

#[test]
fn runs_experiments_on_simulated_clusters() {
    let folder = TempDir::new().unwrap();
    let mut plan: Value =
        serde_json::from_str(&run_fwit(folder.path(), &["plan", "three regions"]).1).unwrap();
    plan["load"]["entities"] = json!(10);
    let variant = |name: &str, off: bool| json!({"name": name, "changes": {"disable_leader_stickiness": off}});
    let file = json!({
        "format": "fwit-experiment", "name": "short", "base": plan,
        "arms": [variant("not sticky", true), variant("sticky", false)],
        "design": {"pairs": 6, "period_s": 5, "settle_s": 1},
    });
    fs::write(folder.path().join("e.json"), file.to_string()).unwrap();
    let (code, out, stderr) = run_fwit(folder.path(), &["experiment", "e.json", "-o", "done.json"]);
    assert_eq!(code, Some(0), "{stderr}");
    assert!(out.contains("6 pairs · ") && out.contains("read p50"), "{out}");
    let (code, again, _) = run_fwit(folder.path(), &["show", "done.json"]);
    assert!(code == Some(0) && out.starts_with(again.trim_end()), "{again}");

    // For CI: a worse variant fails, and too few pairs are not a success.
    let gate_exit_code = |variants: [Value; 2], pairs: u32| {
        let mut file = file.clone();
        (file["arms"], file["design"]["pairs"]) = (json!(variants), json!(pairs));
        fs::write(folder.path().join("e.json"), file.to_string()).unwrap();
        let args = ["experiment", "e.json", "--no-save", "--fail-if-worse", "--markdown", "e.md"];
        run_fwit(folder.path(), &args).0
    };
    // Sticking to the leader makes reads of distant clients slower, and saves writes a redirect.
    assert_eq!(
        gate_exit_code([variant("sticky", false), variant("not sticky", true)], 6),
        Some(99)
    );
    let markdown = fs::read_to_string(folder.path().join("e.md")).unwrap();
    assert!(markdown.contains("| read p50 |") && markdown.contains("worse"), "{markdown}");
    let same = || [variant("a", false), variant("b", false)];
    assert_eq!((gate_exit_code(same(), 6), gate_exit_code(same(), 2)), (Some(0), Some(4)));
}

#[cfg(unix)]
pub fn send_sigint(child: &Child) {
    let id = rustix::process::Pid::from_child(child);
    rustix::process::kill_process(id, rustix::process::Signal::INT).unwrap();
}

#[cfg(unix)]
#[test]
fn ctrl_c_ends_a_run_and_saves_it() {
    let folder = TempDir::new().unwrap();
    write_simulated_plan(folder.path(), "long", 2_000.0, 1.0, &[]);
    let mut child = fwit_command(folder.path(), &["run", "long.json", "-o", "long.fwit.json"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // The first progress line comes when a tenth is done.
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(lines.next().unwrap().unwrap().contains(" of 33:22 · "));
    send_sigint(&child);
    assert!(lines.any(|line| line.unwrap().contains("Stopping")));
    assert_eq!(child.wait().unwrap().code(), Some(130));
    let (code, out, _) = run_fwit(folder.path(), &["show", "long.fwit.json"]);
    assert!(code == Some(0) && out.contains("stopped early"), "{out}");
}

#[cfg(unix)]
#[test]
fn open_serves_page_with_required_headers_and_files() {
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("index.html"), "the page").unwrap();
    fs::write(folder.path().join("a b.json"), "the run").unwrap();
    let args = ["open", "a b.json", "--page", ".", "--no-open"];
    let is_usual_port_free = std::net::TcpListener::bind("127.0.0.1:8737").is_ok();
    let mut child = fwit_command(folder.path(), &args).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let line = lines.next().unwrap().unwrap();
    let (origin, link) = line.strip_prefix("open: http://").unwrap().split_once('/').unwrap();
    assert_eq!(link, "#/open?run=.%2Ffiles%2F0%2Fa%20b.json");
    assert_eq!(origin.ends_with(":8737"), is_usual_port_free, "{origin}");
    let get = |path: &str| {
        let mut stream = TcpStream::connect(origin).unwrap();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: {origin}\r\nConnection: close\r\n\r\n")
            .unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    };
    let page = get("/");
    assert!(page.ends_with("the page") && page.contains("cross-origin-opener-policy"), "{page}");
    assert!(get("/files/0/a%20b.json").ends_with("the run"));
    assert!(get("/files/1/x").starts_with("HTTP/1.1 404"));
    send_sigint(&child);
    assert_eq!(child.wait().unwrap().code(), Some(0));
}

#[test]
fn samples_without_an_address_are_not_compared_as_a_node() {
    let folder = tempfile::TempDir::new().unwrap();
    let rows = (0..100_u64).map(|i| {
        let timestamp_ms = 1_700_000_000_000 + 300 * i;
        format!("{timestamp_ms},200,home,200,true,http://shop.test/\n{timestamp_ms},1,script,200,true,null\n")
    });
    let header = "timeStamp,elapsed,label,responseCode,success,URL\n";
    std::fs::write(folder.path().join("a.jtl"), header.to_owned() + &rows.collect::<String>())
        .unwrap();
    let output = crate::fwit_command(&folder, &["show", "a.jtl"]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(
        text.contains("shop.test") && !text.contains("fastest") && !text.contains("slow:"),
        "{text}"
    );
}

#[test]
fn show_recognizes_a_protocol_file() {
    let protocol = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fixtures/formats/dialect-1.json");
    let output = crate::fwit_command(".", &["show", protocol]).output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stderr).contains("is a protocol of fwit"),
        "{output:?}"
    );
}

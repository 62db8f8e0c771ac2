//! `fwit ab --load` with commands that print known numbers; `--json`; `--metrics`.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;

use serde_json::Value;
use tempfile::TempDir;

use crate::fwit_command;
use crate::shell::run_fwit;

/// Compares two running clusters. In `load`, `$n` is the number of the period, from 1. Returns the
/// exit code, the JSON and standard error.
fn run_ab_benchmark(folder: &TempDir, load: &str, extra_args: &[&str]) -> (i32, Value, String) {
    let ports = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [a, b] = ports.each_ref().map(|port| format!("redis://{}", port.local_addr().unwrap()));
    let load = format!("echo $FWIT_SIDE >> calls; n=$(wc -l < calls); {load}");
    let args = [
        "ab",
        "--a-nodes",
        &a,
        "--b-nodes",
        &b,
        "--load",
        &load,
        "--pairs",
        "8",
        "--json",
        "-o",
        "ab.json",
    ];
    let output = fwit_command(folder, &args).args(extra_args).output().unwrap();
    let json = serde_json::from_slice(&output.stdout).unwrap_or_default();
    (output.status.code().unwrap(), json, String::from_utf8(output.stderr).unwrap())
}

#[test]
fn a_lower_rate_fails_the_gate_and_the_file_opens() {
    let folder = TempDir::new().unwrap();
    let prepare = "[ $FWIT_SIDE = a ] && echo 1000 > $FWIT_PORT || echo 800 > $FWIT_PORT";
    let load = "echo put: $(($(cat $FWIT_PORT) + n)) ops/s # secret";
    let (code, json, text) =
        run_ab_benchmark(&folder, load, &["--prepare", prepare, "--fail-if-worse"]);
    assert_eq!((code, json["verdict"].as_str()), (99, Some("worse")), "{text}");
    assert!((json["metrics"][0]["ratio"].as_f64().unwrap() - 0.8).abs() < 0.01);
    assert!(!fs::read_to_string(folder.path().join("ab.json")).unwrap().contains("secret"));
    let show_output = fwit_command(&folder, &["show", "ab.json"]).output().unwrap().stdout;
    let text = String::from_utf8(show_output).unwrap();
    assert!(["19", "20"].iter().any(|n| text.contains(&format!("B: put {n} % lower."))), "{text}");
    assert_eq!(
        fwit_command(&folder, &["experiment", "ab.json", "--sim"]).output().unwrap().status.code(),
        Some(1)
    );
}

#[test]
fn period_without_metrics_is_not_counted_as_zero() {
    let load = "[ $n -eq 5 ] && echo no leader || echo p99: $((1000 + n)) ms > $FWIT_RESULT";
    let (code, json, text) = run_ab_benchmark(&TempDir::new().unwrap(), load, &[]);
    assert_eq!((code, json["pairs"].as_u64()), (4, Some(7)), "{text}");
    assert!(text.contains("Its output ends with:\nno leader"), "{text}");
    assert!(["a", "b"].iter().all(|build| json["metrics"][0][build].as_f64().unwrap() > 1e6));
}

/// A `--load` command that runs `a` for build A and `b` for build B. `$v` is 1000 to 1006,
/// depending on the pair.
fn load_command_per_build(a: &str, b: &str) -> String {
    format!("v=$((1000 + (n - 1) / 2 % 7)); if [ $FWIT_SIDE = a ]; then {a}; else {b}; fi")
}

#[test]
fn exit_code_follows_relevant_benchmark_metrics() {
    let fixture = |name| {
        format!("cat {}/../crates/import/tests/benchmarks/{name}.txt", env!("CARGO_MANIFEST_DIR"))
    };
    let pgbench =
        |tps| format!("{} | sed \"s/^tps = [0-9.]*/tps = {tps}/\"", fixture("pgbench-ok"));
    let both = "echo put: $v ops/s; echo get: $v ops/s";
    let idle = "echo put: 0 ops/s; echo elapsed: $v ms";
    let cases: &[(&str, &str, i32, &str)] = &[
        (both, both, 0, "put"),
        (&pgbench("3$v"), &pgbench("1$v"), 99, "tps"),
        (&fixture("hey-ok"), &fixture("hey-half-500"), 99, "B is worse"),
        (both, "exit 3", 99, "B is worse"),
        ("exit 3", both, 4, "A"),
        (both, "echo put: 0 ops/s; echo get: $v ops/s", 99, "put"),
        (both, "echo get: $v ops/s", 99, "put"),
        ("echo errors: $v/s", "echo errors: 5$v/s", 99, "errors"),
        ("echo errors: 5$v/s", "echo errors: $v/s", 0, "errors"),
        (both, &format!("{both}; echo timeouts: $v"), 99, "timeouts"),
        (&format!("{both}; echo timeouts: $v"), both, 0, "timeouts"),
        ("echo HTTP 5xx: $v/s", "echo HTTP 5xx: 15$v/s", 99, "5xx"),
        (
            "echo evictions: $v/s",
            "echo evictions: 5$v/s",
            0,
            "Assumed to be better: a higher “evictions”. --better",
        ),
        (
            &format!("{}; echo lag: $v ms", fixture("redis-quiet")),
            &format!("{}; echo lag: 5$v ms", fixture("redis-quiet")),
            99,
            "lag",
        ),
        (idle, idle, 4, "zero"),
        ("echo duration: 10 s", "echo duration: 10 s", 4, "--number"),
    ];
    for (a, b, code, named) in cases {
        let compare = || {
            let (exit_code, json, text) = run_ab_benchmark(
                &TempDir::new().unwrap(),
                &load_command_per_build(a, b),
                &["--fail-if-worse"],
            );
            assert_eq!(exit_code, *code, "{a} | {b}: {text}");
            // A headline names only a change. The checks and warnings have the rest.
            let place = if *code == 99 { &json["answer"] } else { &json };
            assert!(place.to_string().contains(named), "{a} | {b}: {json}");
        };
        // The order of the builds is random, so a repetition often starts with the other one. Both
        // mostly wait, so they run concurrently.
        std::thread::scope(|scope| (0..2).for_each(|_| drop(scope.spawn(compare))));
    }
}

#[test]
fn the_compared_and_the_ignored_lines_are_printed_once() {
    let load = "echo put: $((100 + n)) ms; echo keys: 9";
    let (_, _, text) = run_ab_benchmark(&TempDir::new().unwrap(), load, &[]);
    assert_eq!(text.matches("put (lower is better)").count(), 1, "{text}");
    assert!(text.contains("Ignoring these lines") && text.contains("keys: 9"), "{text}");
}

#[test]
fn strict_turns_an_inconclusive_comparison_into_exit_code_4() {
    // The pairs have the ratios 2, 1/2, 4 and 1/4. With only two different ratios, the random order
    // of the builds would sometimes explain all of the variation.
    let load = load_command_per_build(
        "set -- 100 200 100 400; shift $(((n - 1) / 2 % 4)); echo put: $1 ms",
        "set -- 200 100 400 100; shift $(((n - 1) / 2 % 4)); echo put: $1 ms",
    );
    for (flags, code) in [(&["--fail-if-worse"][..], 0), (&["--fail-if-worse", "--strict"], 4)] {
        let (exit_code, json, text) = run_ab_benchmark(&TempDir::new().unwrap(), &load, flags);
        assert_eq!((exit_code, json["status"].as_str()), (code, Some("inconclusive")), "{text}");
    }
}

#[test]
fn a_command_that_fails_or_hangs_at_once_is_an_error() {
    for (load, timeout, expected) in [
        ("echo refused >&2; exit 3", "60", "3\nIts output ends with:\nrefused"),
        ("sleep 600", "1", "(--timeout)"),
    ] {
        let (code, _, text) =
            run_ab_benchmark(&TempDir::new().unwrap(), load, &["--timeout", timeout]);
        assert!(code == 1 && text.contains(expected), "{text}");
    }
}

#[test]
fn final_scrape_matches_saved_run() {
    let folder = TempDir::new().unwrap();
    let mut run =
        fwit_command(&folder, &["run", "quick", "--sim", "--metrics", "0", "-o", "run.json"]);
    let mut run = run.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(run.stderr.take().unwrap()).lines().map(Result::unwrap);
    let address = lines.next().unwrap().split('/').nth(2).unwrap().to_owned();
    lines.find(|line| line.starts_with("Waiting")).unwrap();
    let mut stream = TcpStream::connect(address).unwrap();
    let mut scraped = String::new();
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
    stream.read_to_string(&mut scraped).unwrap();
    assert!(run.wait().unwrap().success());
    let saved =
        fwit_command(&folder, &["convert", "run.json", "--to", "openmetrics"]).output().unwrap();
    let saved = String::from_utf8(saved.stdout).unwrap();
    let is_sample = |line: &&str| line.starts_with("fwit_");
    let without_times =
        saved.lines().filter(is_sample).map(|line| line.rsplit_once(' ').unwrap().0);
    let is_gauge = |line: &&str| line.starts_with("fwit_requests_in") || line.contains("waiting");
    for line in without_times.filter(|line| !is_gauge(line)) {
        assert!(scraped.lines().any(|other| other == line), "{line}");
    }
    // Counters exist before their first increase, and gauges describe the present.
    for end in [r#"outcome="timeout"} 0"#, "fwit_requests_in_flight 0", "fwit_clients 0"] {
        assert!(scraped.lines().any(|line| line.ends_with(end)), "{end}");
    }
}

#[test]
fn folders_of_terminal_output_are_compared_by_test_despite_other_files() {
    let folder = TempDir::new().unwrap();
    for (build, rate) in [("new", 500), ("old", 1000)] {
        fs::create_dir(folder.path().join(build)).unwrap();
        fs::write(folder.path().join(build).join("README.md"), "# Results of 2 builds").unwrap();
        for repeat in 1..=3 {
            let line = |test, rate| {
                format!("{test}: {}.00 requests per second, p50=0.255 msec\n", rate + repeat)
            };
            let path = folder.path().join(format!("{build}/{repeat}.txt"));
            fs::write(path, line("SET", rate) + &line("GET", 2000)).unwrap();
        }
    }
    let (code, out, log) = run_fwit(folder.path(), &["compare", "new", "old", "--markdown"]);
    assert!(code == Some(0) && log.contains("Skipped 2 files"), "{log}");
    assert!(out.contains("new: throughput 50 % lower at SET."), "{out}");
    assert_eq!(run_fwit(folder.path(), &["compare", "new", "old/README.md"]).0, Some(1));
}

#[test]
fn a_comparison_gives_each_output_its_own_caveats() {
    let folder = TempDir::new().unwrap();
    let fixture = |name: &str| {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/import/tests/benchmarks");
        fs::read_to_string(format!("{folder}/{name}.txt")).unwrap()
    };
    let caveats = |a: &str, b: &str| {
        fs::write(folder.path().join("a.txt"), a).unwrap();
        fs::write(folder.path().join("b.txt"), b).unwrap();
        run_fwit(folder.path(), &["compare", "a.txt", "b.txt", "--markdown"]).1.to_lowercase()
    };
    let line = |rate: u32| format!("SET: {rate}.00 requests per second, p50=0.200 msec\n");
    let text = caveats(&line(1000), &line(2000));
    assert!(text.contains("the count and the duration are assumed in"), "{text}");

    let dropped = "\n    dropped_iterations.............: 193    9.6/s\n    http_reqs...";
    let k6 = fixture("k6-ok").replace("\n    http_reqs...", dropped);
    let aborted = fixture("pgbench-ok")
        + "pgbench: error: Run was aborted; the above results are incomplete.\n";
    let text = caveats(&k6, &aborted);
    let of_k6 = "iterations are not counted as errors in “a”";
    let of_pgbench = "clients are not counted as errors in “b”";
    assert!(text.contains(of_k6) && text.contains(of_pgbench), "{text}");
}

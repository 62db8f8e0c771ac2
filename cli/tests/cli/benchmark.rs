//! `fwit ab --load` with commands that print known numbers; `--json`; `--metrics`.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;

use serde_json::Value;
use tempfile::TempDir;

use crate::fwit;

/// Compares two running clusters. In `load`, `$n` is the number of the period, from 1. Returns the
/// exit code, the JSON and standard error.
fn ab(folder: &TempDir, load: &str, more: &[&str]) -> (i32, Value, String) {
    let ports = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [a, b] = ports.each_ref().map(|port| format!("redis://{}", port.local_addr().unwrap()));
    let load = format!("echo $FWIT_SIDE >> calls; n=$(wc -l < calls); {load}");
    let words = [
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
    let output = fwit(folder, &words).args(more).output().unwrap();
    let json = serde_json::from_slice(&output.stdout).unwrap_or_default();
    (output.status.code().unwrap(), json, String::from_utf8(output.stderr).unwrap())
}

#[test]
fn a_lower_rate_fails_the_gate_and_the_file_opens() {
    let folder = TempDir::new().unwrap();
    let prepare = "[ $FWIT_SIDE = a ] && echo 1000 > $FWIT_PORT || echo 800 > $FWIT_PORT";
    let load = "echo put: $(($(cat $FWIT_PORT) + n)) ops/s # secret";
    let (code, json, text) = ab(&folder, load, &["--prepare", prepare, "--fail-if-worse"]);
    assert_eq!((code, json["verdict"].as_str()), (99, Some("worse")), "{text}");
    assert!((json["metrics"][0]["ratio"].as_f64().unwrap() - 0.8).abs() < 0.01);
    assert!(!fs::read_to_string(folder.path().join("ab.json")).unwrap().contains("secret"));
    let shown = fwit(&folder, &["show", "ab.json"]).output().unwrap().stdout;
    assert!(String::from_utf8(shown).unwrap().contains("B is worse: put is 19."));
    assert_eq!(
        fwit(&folder, &["experiment", "ab.json", "--sim"]).output().unwrap().status.code(),
        Some(1)
    );
}

#[test]
fn a_period_without_a_number_is_not_a_zero() {
    let load = "[ $n -eq 5 ] && echo no leader || echo p99: $((1000 + n)) ms > $FWIT_RESULT";
    let (code, json, text) = ab(&TempDir::new().unwrap(), load, &[]);
    assert_eq!((code, json["pairs"].as_u64()), (4, Some(7)), "{text}");
    assert!(text.contains("Its output ends with:\nno leader"), "{text}");
    assert!(["a", "b"].iter().all(|build| json["metrics"][0][build].as_f64().unwrap() > 1e6));
}

#[test]
fn a_command_that_fails_or_hangs_at_once_is_an_error() {
    for (load, timeout, wanted) in [
        ("echo refused >&2; exit 3", "60", "3\nIts output ends with:\nrefused"),
        ("sleep 600", "1", "(--timeout)"),
    ] {
        let (code, _, text) = ab(&TempDir::new().unwrap(), load, &["--timeout", timeout]);
        assert!(code == 1 && text.contains(wanted), "{text}");
    }
}

#[test]
fn the_last_scrape_has_the_numbers_of_the_file() {
    let folder = TempDir::new().unwrap();
    let mut run = fwit(&folder, &["run", "quick", "--sim", "--metrics", "0", "-o", "run.json"]);
    let mut run = run.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(run.stderr.take().unwrap()).lines().map(Result::unwrap);
    let address = lines.next().unwrap().split('/').nth(2).unwrap().to_owned();
    lines.find(|line| line.starts_with("Waiting")).unwrap();
    let (mut stream, mut scraped) = (TcpStream::connect(address).unwrap(), String::new());
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
    stream.read_to_string(&mut scraped).unwrap();
    assert!(run.wait().unwrap().success());
    let saved = fwit(&folder, &["convert", "run.json", "--to", "openmetrics"]).output().unwrap();
    let saved = String::from_utf8(saved.stdout).unwrap();
    let is_sample = |line: &&str| line.starts_with("fwit_");
    let without_times =
        saved.lines().filter(is_sample).map(|line| line.rsplit_once(' ').unwrap().0);
    assert!(
        scraped.contains("fwit_requests_total")
            && scraped.lines().filter(is_sample).eq(without_times)
    );
}

//! Each command's help, and its examples.
#![cfg(unix)]

use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{env, fs, thread};

use fwit_test_support::rest_api::RestApi;
use tempfile::TempDir;

use crate::shell::{run_fwit, send_sigint};

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/import/tests/fixtures");

/// Makes the files and programs that the examples name.
const SETUP: &str = r#"
echo '{}' > item.json; touch index.html
echo "curl $API/items" > requests.sh
echo '{"openapi": "3.0.0", "servers": [{"url": "'$API'"}], "paths": {"/items": {"get": {}}}}' > openapi.yaml
cp $FIXTURES/jmeter/mix.csv.jtl results.jtl; cp $FIXTURES/k6/points.json k6.json
$FWIT plan $API/items -c 2 --threshold 'errors < 1%' > plan.json
mkdir before after
for run in run main before after; do $FWIT run quick --sim -c 2 -z 5s --threshold 'errors < 1%' -o $run.fwit.json; done
cp before.fwit.json before; cp after.fwit.json after
for build in v1 v2; do $FWIT run quick --sim -z 3s --vary clients=1,2 -o $build; done
git init -q -b main .; git add server bench.sh
for tag in v1.2 v1.3; do git -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m $tag; git tag $tag; done
"#;

fn help_of(command: &str, flag: &str) -> String {
    run_fwit(&env::temp_dir(), &Vec::from_iter(command.split_whitespace().chain([flag]))).1
}

/// `fwit` itself is the empty name.
fn commands() -> Vec<String> {
    let help = help_of("", "-h");
    let list = help
        .lines()
        .skip_while(|line| *line != "Commands:")
        .skip(1)
        .take_while(|line| !line.is_empty());
    let names =
        list.filter_map(|line| line.split_whitespace().next()).filter(|name| *name != "help");
    names.chain([""]).map(String::from).collect()
}

#[test]
fn short_help_fits_a_screen_and_no_help_has_a_refused_flag() {
    let commands = commands();
    assert_eq!(commands[..2], ["run", "compare"]);
    for help in commands.iter().map(|command| help_of(command, "-h")) {
        assert!(help.lines().count() <= 40, "{help}");
    }
    assert!(
        !help_of("run", "-h").contains("--fault") && help_of("run", "--help").contains("--fault")
    );
    assert!(
        ["capacity", "experiment"]
            .iter()
            .all(|command| !help_of(command, "--help").contains("--duration <"))
    );
}

/// Stops the command as soon as it serves or reports progress. Returns its exit code and output.
fn run_until_it_works(mut command: Command) -> (Option<i32>, String) {
    const SIGNS: [&str; 5] = ["page: ", "open: ", " · ", "air 1 of ", "Builds are kept"];
    let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
    let output = BufReader::new(child.stdout.take().unwrap());
    let (sender, lines) = mpsc::channel();
    thread::spawn(move || output.lines().try_for_each(|line| sender.send(line.unwrap())));
    let mut text = String::new();
    let mut is_stopped = false;
    loop {
        match lines.recv_timeout(Duration::from_secs(60)) {
            Ok(line) => text += &(line + "\n"),
            Err(RecvTimeoutError::Disconnected) => return (child.wait().unwrap().code(), text),
            Err(RecvTimeoutError::Timeout) => {
                child.kill().unwrap();
                child.wait().unwrap();
                panic!("{command:?} is silent after:\n{text}");
            }
        }
        if !is_stopped && SIGNS.iter().any(|sign| text.contains(sign)) {
            send_sigint(&child);
            is_stopped = true;
        }
    }
}

#[test]
fn every_example_runs() {
    let folder = TempDir::new().unwrap();
    let apis = [(); 2].map(|()| RestApi::default());
    let [api, other] = apis.each_ref().map(RestApi::serve);
    let server = format!("exec $FWIT serve --page {} --port $1", folder.path().display());
    for (name, script) in [
        ("server", &*server),
        ("make", ""),
        ("k6", "echo p50: 1 ms"),
        ("bench.sh", "echo p50: 1 ms"),
    ] {
        fs::write(folder.path().join(name), format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(folder.path().join(name), fs::Permissions::from_mode(0o755)).unwrap();
    }
    let certificate = rcgen::generate_simple_self_signed(["localhost".into()]).unwrap();
    fs::write(folder.path().join("ca.der"), certificate.cert.der()).unwrap();
    let shell = |script: &str| {
        let mut command = Command::new("sh");
        command.args(["-ec", script]).current_dir(&folder).stdin(Stdio::null());
        command.env("PATH", format!("{}:{}", folder.path().display(), env::var("PATH").unwrap()));
        command.env("FWIT", env!("CARGO_BIN_EXE_fwit")).env("API", &api).env("FIXTURES", FIXTURES);
        command
            .env("HOME", folder.path())
            .env_remove("XDG_CACHE_HOME")
            .env_remove("GITHUB_STEP_SUMMARY");
        command
    };
    let pem = "(echo -----BEGIN CERTIFICATE-----; base64 < ca.der; echo -----END CERTIFICATE-----) > ca.pem";
    let setup = shell(&format!("{pem}{SETUP}")).output().unwrap();
    assert!(setup.status.success(), "{}", String::from_utf8_lossy(&setup.stderr));
    for command in commands() {
        let help = help_of(&command, "-h");
        for example in help.split_once("Examples:\n  ").unwrap().1.split("\n  ").take(2) {
            let example = example.lines().next().unwrap().strip_prefix("fwit ").unwrap();
            // Everything stays short, on loopback, and on free ports.
            let line = [
                ("http://127.0.0.1:8080", &*api),
                ("http://127.0.0.1:2379", &api),
                ("http://old:8080", &api),
                ("http://new:8080", &other),
                // A simulation stands in for this cluster, and has insi's operations.
                ("n2:2379 --protocol etcd", "n2:2379 --protocol insi"),
                ("n3:2379 --protocol etcd", "n3:2379 --protocol insi"),
                ("--at-most 5000 --time 300", "--at-most 50 --time 20"),
                ("'p99 < 100ms'", "'p99 < 100ms' --at-most 50 --time 20"),
                ("vault.example:8200", "127.0.0.1:1"),
                ("--port 9000 --address 0.0.0.0", "--address 127.0.0.1"),
            ]
            .iter()
            .fold(example.to_string(), |line, (from, to)| line.replace(from, to));
            let extra = match line.split(' ').next().unwrap() {
                "serve" => "--page . --port 0",
                "gateway" => "--page . --port 0 --page-port 0",
                "open" => "--page . --no-open --port 0",
                "demo" => "--page . --no-open --port 0 --cluster-port 27400 -- --peer-port 27420",
                "run" | "experiment" if line.contains("n1:2379") => "--sim",
                "experiment" | "ab" => "--pairs 2 --period 2",
                "bisect" => "--period 2",
                _ => "",
            };
            let (code, text) =
                run_until_it_works(shell(&format!("exec $FWIT {line} {extra} 2>&1")));
            assert!(matches!(code, Some(0 | 4 | 99 | 130) | None), "{example}: {code:?}\n{text}");
        }
    }
}

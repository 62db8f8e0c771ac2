//! Runs the shell examples of the guides, with shortened durations.
//!
//! The blocks of a page run in order, in one folder. A block with `file=NAME` is saved as that
//! file. An `sh` block must exit with 0, or with the code of its `exit=CODE`, unless it has
//! `ignore`. That marks commands that compile, run until Ctrl-C, or need the user's systems.
#![cfg(unix)]

use std::io::{BufRead as _, BufReader};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use tempfile::TempDir;

use crate::fwit_command;

const ETCD_PORT: &str = "2379";
const LOCAL_CLUSTER_PORT: u16 = 7101;

/// Replaces `fwit` in the examples. It shortens the plans in the folder, presets and searches.
const FWIT_FUNCTION: &str = r#"
fwit() {
  for file in plan.json clients.json; do
    [ ! -s $file ] || sed -i.bak -E 's/"duration(_s)?": [^,} ]+/"duration": 6/; s/"warmup(_s)?": [^,} ]+/"warmup": 0/
      s/"(entities|clients)": [0-9]+/"clients": 5/; s/"pairs": 10, "period": "8s", "settle": "2s"/"pairs": 2, "period": 2, "settle": 0.5/' $file
  done
  case "$1 $3" in
    "ab "*) set -- "$@" --pairs 2 --period 2 ;;
    "capacity "*) set -- "$@" --time 20 ;;
    "run --sim")
      "$FWIT" plan "$2" | sed -E 's/"duration_s": [0-9.]+/"duration_s": 60/' > preset.json
      shift 2
      set -- run preset.json "$@" ;;
  esac
  "$FWIT" "$@"
}
"#;

/// A server that is stopped when this is dropped.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The first of six free ports, below the ephemeral range. `slot` differs between tests.
fn free_ports(slot: u16) -> u16 {
    let is_free = |port: u16| TcpListener::bind(("127.0.0.1", port)).is_ok();
    let mut candidates = (26_000 + slot * 100..).step_by(10);
    candidates.find(|first| (*first..first + 6).all(is_free)).unwrap()
}

fn start_local_cluster(folder: &Path, port: u16) -> Server {
    fs::write(folder.join("index.html"), "").unwrap();
    let mut command = fwit_command(folder, &["demo", "--no-open", "--page", ".", "--port", "0"]);
    command.args([
        format!("--cluster-port={port}"),
        "--".into(),
        format!("--peer-port={}", port + 3),
    ]);
    command.args(["--client-ms", "5,5,5", "--data", "cluster"]);
    let mut server = Server(command.stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(server.0.stdout.as_mut().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().starts_with("Ctrl-C")), "the demo did not start");
    server
}

fn start_etcd(folder: &Path, port: u16) -> Server {
    let [client, peer] = [port, port + 1].map(|port| format!("http://127.0.0.1:{port}"));
    let mut command = Command::new("etcd");
    command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
    command.args(["--listen-peer-urls", &peer, "--data-dir", "etcd"]).current_dir(folder);
    let server = Server(command.stderr(Stdio::null()).spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(60);
    while TcpStream::connect(("127.0.0.1", port)).is_err() {
        assert!(Instant::now() < deadline, "etcd did not start");
        thread::sleep(Duration::from_millis(50));
    }
    server
}

fn run_examples(slot: u16, pages: &[&str]) {
    for page in pages {
        let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(page))
            .unwrap();
        let blocks =
            text.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').unwrap());
        // Blocks with `example=` are run by `own_api`.
        let is_used = |(info, _): &(&str, &str)| {
            info.contains(" file=")
                || info.split(' ').next() == Some("sh")
                    && !info.contains(" example=")
                    && !info.contains(" ignore")
        };
        let blocks: Vec<_> = blocks.filter(is_used).collect();
        let mentions = |word: &str| blocks.iter().any(|(_, code)| code.contains(word));
        if mentions("etcd") && Command::new("etcd").arg("--version").output().is_err() {
            assert!(env::var_os("CI").is_none(), "{page} needs etcd");
            eprintln!("SKIPPED: the examples of {page}, because etcd is not installed");
            continue;
        }
        let folder = TempDir::new().unwrap();
        let port = free_ports(slot);
        let _server = match (mentions(ETCD_PORT), mentions(&LOCAL_CLUSTER_PORT.to_string())) {
            (true, _) => Some(start_etcd(folder.path(), port)),
            (_, true) => Some(start_local_cluster(folder.path(), port)),
            _ => None,
        };
        for (info, code) in blocks {
            let code = (0..3).fold(
                code.replace(&format!(":{ETCD_PORT}"), &format!(":{port}")),
                |code, node| {
                    code.replace(
                        &format!(":{}", LOCAL_CLUSTER_PORT + node),
                        &format!(":{}", port + node),
                    )
                },
            );
            if let Some((_, name)) = info.split_once(" file=") {
                fs::write(folder.path().join(name), code).unwrap();
                continue;
            }
            let mut shell = Command::new("sh");
            shell.args(["-ec", &format!("{FWIT_FUNCTION}{code}")]).current_dir(&folder);
            shell.env("FWIT", env!("CARGO_BIN_EXE_fwit")).env_remove("GITHUB_STEP_SUMMARY");
            let output = shell.stdin(Stdio::null()).output().unwrap();
            let expected = info.split_once(" exit=").map_or(0, |(_, code)| code.parse().unwrap());
            let [stdout, stderr] =
                [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
            assert_eq!(output.status.code(), Some(expected), "{page}:\n{code}{stdout}{stderr}");
        }
    }
}

#[test]
fn examples_with_etcd_work() {
    run_examples(
        0,
        &["docs/your-cluster.md", "docs/ci.md", "docs/compare.md", "docs/reference/ab.md"],
    );
}

#[test]
fn examples_with_the_local_cluster_work() {
    run_examples(
        1,
        &["docs/faults.md", "docs/reference/experiments.md", "docs/reference/fault-commands.md"],
    );
}

#[test]
fn examples_without_a_cluster_work() {
    let guides = [
        "capacity",
        "concepts",
        "hosting",
        "install",
        "results",
        "troubleshooting",
        "tutorial",
        "urls",
        "your-api",
        "reference/browser-access",
        "reference/checks",
        "reference/correctness",
        "reference/requests",
        "reference/scale",
        "reference/simulation",
    ];
    let pages = guides.map(|guide| format!("docs/{guide}.md"));
    run_examples(2, &pages.each_ref().map(String::as_str));
}

//! Runs the shell examples of the README and the manual, with shortened durations.
//!
//! The blocks of a page run in order, in one folder. A block with `file=NAME` is saved as that
//! file. An `sh` block must exit with 0, or with the code of its `exit=CODE`, unless it has
//! `ignore`. That marks commands that compile, or need other programs or the user's systems.
#![cfg(unix)]

mod example_api;
mod example_etcd;

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::{env, fs};

use tempfile::TempDir;

use self::example_api::ExampleApi;
use self::example_etcd::{ExampleEtcd, ROOT_LOGIN};
use crate::fwit_command;

const LOCAL_CLUSTER_PORT: u16 = 7101;

const FWIT_FUNCTION: &str = include_str!("manual_examples/fwit.sh");

/// Shorter loads, thresholds that any machine meets, and one etcd member in place of several.
const REPLACEMENTS: [(&str, &str); 13] = [
    (" --key-env ETCD_KEY", " --key-env ETCD_KEY -c 2 -z 2s"),
    (" --ca ca.crt", " --ca ca.crt -c 2 -z 2s"),
    (" -n 10000", " -n 100"),
    (" -n 5000", " -n 130"),
    ("clients=2,8,32,128", "clients=2,8"),
    ("--repeat 3 -o etcd", "-o etcd"),
    ("--stage 1m:500/s --stage 2m:500/s", "--stage 1s:500/s --stage 1s:500/s"),
    (
        "--stage 30s:20/s --stage 1m:20/s --stage 10s:400/s --stage 10s:20/s --stage 2m:20/s",
        "--stage 1s:20/s --stage 1s:100/s --stage 1s:20/s",
    ),
    ("--limit 'p95 < 200ms' --at-most 5000", "--limit 'p95 < 9s' --at-most 100"),
    ("1s..3s", "10ms..30ms"),
    ("p95 < 50ms", "p95 < 9s"),
    ("p95 < 300ms", "p95 < 9s"),
    (" http://127.0.0.1:22379 http://127.0.0.1:32379", ""),
];

/// A server that is stopped when this is dropped.
pub struct Server(pub Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The first of eight free ports, below the ephemeral range. `slot` differs between tests.
fn free_ports(slot: u16) -> u16 {
    let is_free = |port: u16| TcpListener::bind(("127.0.0.1", port)).is_ok();
    let mut candidates = (26_000 + slot * 100..).step_by(10);
    candidates.find(|first| (*first..first + 8).all(is_free)).unwrap()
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

/// A fenced block that is saved or run.
struct Block {
    /// The words after the fence.
    info: Vec<String>,
    code: String,
}

impl Block {
    fn parse(text: &str) -> Option<Block> {
        let (info, code) = text.split_once('\n')?;
        let code =
            REPLACEMENTS.iter().fold(code.to_owned(), |code, (old, new)| code.replace(old, new));
        let block = Block { info: info.split(' ').map(String::from).collect(), code };
        let is_command = block.info[0] == "sh" && !info.contains(" ignore");
        (is_command || block.attribute("file=").is_some()).then_some(block)
    }

    fn attribute(&self, prefix: &str) -> Option<&str> {
        self.info.iter().find_map(|word| word.strip_prefix(prefix))
    }
}

fn join_code(blocks: &[Block]) -> String {
    blocks.iter().map(|block| block.code.as_str()).collect()
}

/// The server that the examples of a page need.
#[derive(Clone, Copy, PartialEq)]
enum Target {
    Etcd,
    LocalCluster,
    Api,
    None,
}

impl Target {
    fn for_blocks(blocks: &[Block]) -> Target {
        let code = join_code(blocks);
        if ExampleEtcd::is_used_by(&code) {
            Target::Etcd
        } else if code.contains(&LOCAL_CLUSTER_PORT.to_string()) {
            Target::LocalCluster
        } else if ExampleApi::is_used_by(&code) {
            Target::Api
        } else {
            Target::None
        }
    }
}

fn list_pages() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let folders = ["docs", "docs/reference"].map(|name| fs::read_dir(root.join(name)).unwrap());
    let files = folders.into_iter().flatten().map(|entry| entry.unwrap().path());
    let pages = files.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages.chain([root.join("README.md")]).collect()
}

/// Moves the manual's ports of the local cluster to those from `port`.
fn move_ports(code: &str, port: u16) -> String {
    (0..3).fold(code.to_owned(), |code, node| {
        code.replace(&format!(":{}", LOCAL_CLUSTER_PORT + node), &format!(":{}", port + node))
    })
}

/// The error describes the first block with an unexpected exit code.
fn run_page(blocks: &[Block], target: Target) -> Result<(), String> {
    let folder = TempDir::new().unwrap();
    let port = free_ports(target as u16);
    let _cluster =
        (target == Target::LocalCluster).then(|| start_local_cluster(folder.path(), port));
    let etcd = (target == Target::Etcd)
        .then(|| ExampleEtcd::start(folder.path(), port, &join_code(blocks)));
    let api = (target == Target::Api).then(|| ExampleApi::start(folder.path()));
    for block in blocks {
        let code = match (&api, &etcd) {
            (Some(api), _) => api.localize(&block.code),
            (_, Some(etcd)) => etcd.localize(&block.code),
            (None, None) => move_ports(&block.code, port),
        };
        if let Some(name) = block.attribute("file=") {
            fs::write(folder.path().join(name), code).unwrap();
            continue;
        }
        let mut shell = Command::new("sh");
        shell.args(["-ec", &format!("{FWIT_FUNCTION}{code}")]).current_dir(&folder);
        shell.env("FWIT", env!("CARGO_BIN_EXE_fwit")).env_remove("GITHUB_STEP_SUMMARY");
        shell.env("GATEWAY_PORT", (port + 6).to_string());
        shell.env("LOAD_DURATION", if api.is_some() { "2s" } else { "" });
        shell.envs(["TOKEN", "ROOT_KEY"].map(|name| (name, "key-of-the-examples")));
        shell.env("ETCD_KEY", ROOT_LOGIN);
        let output = shell.stdin(Stdio::null()).output().unwrap();
        let expected = block.attribute("exit=").map_or(0, |code| code.parse().unwrap());
        if output.status.code() != Some(expected) {
            let printed = [output.stdout, output.stderr].concat();
            return Err(format!("{}\n{code}{}", output.status, String::from_utf8_lossy(&printed)));
        }
    }
    Ok(())
}

fn run_examples(target: Target) {
    let mut block_count = 0;
    let mut failures = Vec::new();
    for page in list_pages() {
        let text = fs::read_to_string(&page).unwrap();
        let blocks = Vec::from_iter(text.split("```").skip(1).step_by(2).filter_map(Block::parse));
        if Target::for_blocks(&blocks) != target {
            continue;
        }
        block_count += blocks.len();
        if let Err(failure) = run_page(&blocks, target) {
            failures.push(format!("{}: {failure}", page.display()));
        }
    }
    assert!(block_count > 0 && failures.is_empty(), "{}", failures.join("\n"));
}

/// Only CI requires the program.
pub fn is_installed(program: &str) -> bool {
    if Command::new(program).arg("--version").output().is_ok() {
        return true;
    }
    assert!(env::var_os("CI").is_none(), "the examples need {program}");
    eprintln!("SKIPPED: examples of the manual, because {program} is not installed");
    false
}

#[test]
fn examples_with_etcd_work() {
    if is_installed("etcd") && is_installed("etcdctl") {
        run_examples(Target::Etcd);
    }
}

#[test]
fn examples_with_the_local_cluster_work() {
    run_examples(Target::LocalCluster);
}

#[test]
fn examples_with_a_web_application_work() {
    if is_installed("jq") {
        run_examples(Target::Api);
    }
}

#[test]
fn examples_without_a_server_work() {
    run_examples(Target::None);
}

//! `fwit run` with real browsers, as a shell script uses it: what its exit code means, what is
//! saved, and what the page shows meanwhile.

use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Output, Stdio};

use fwit_analysis::run::view::RunEndReason;
use fwit_e2e::{Browser, PageServer, TestCluster, fwit_binary_path};
use serde_json::json;
use tempfile::TempDir;

use crate::run_load::load::assert_counts_match_cluster;
use crate::support::runs::RUN_TIMEOUT;

/// Writes a plan for the cluster to `plan.json`.
fn write_plan_file(folder: &Path, cluster: &TestCluster, seconds: u32, threshold: &str) {
    let plan = json!({
        "format": "fwit-plan", "name": "script",
        "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes_json() },
        "load": { "entities": 6, "think_ms": 160, "warmup_s": 1, "duration_s": seconds },
        "mix": { "get": 3, "set": 1 },
        "subscribers": 0,
        "thresholds": [threshold],
    });
    fs::write(folder.join("plan.json"), plan.to_string()).unwrap();
}

/// `fwit run plan.json`, with this machine's browser.
pub fn fwit_run_command(folder: &Path, args: &[&str]) -> Command {
    let env_var = |name: &str| std::env::var_os(name).unwrap_or_default();
    browser_run_command([&env_var("CHROMEDRIVER"), &env_var("CHROME")], folder, args)
}

fn browser_run_command([driver, browser]: [&OsStr; 2], folder: &Path, args: &[&str]) -> Command {
    let mut command = Command::new(fwit_binary_path().unwrap());
    command
        .args(["run", "plan.json", "-o", "run.fwit.json", "--page"])
        .arg(PageServer::dist_folder().unwrap());
    command.arg("--driver").arg(driver).arg("--browser").arg(browser);
    command.args(args).current_dir(folder).env_remove("GITHUB_STEP_SUMMARY").stdin(Stdio::null());
    command
}

/// `fwit run plan.json`, without a browser.
fn native_run_command(folder: &Path) -> Command {
    let mut command = Command::new(fwit_binary_path().unwrap());
    command.args(["run", "plan.json", "-o", "run.fwit.json", "--native"]);
    command.current_dir(folder).env_remove("GITHUB_STEP_SUMMARY").stdin(Stdio::null());
    command
}

/// The exit code, and stdout followed by stderr.
pub fn exit_code_and_output(output: &Output) -> (Option<i32>, String) {
    let text = [&output.stdout[..], &output.stderr[..]].concat();
    (output.status.code(), String::from_utf8(text).unwrap())
}

#[test]
fn exit_code_reflects_the_outcome() {
    let folder = TempDir::new().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let folder = folder.path();
    // The same plan with and without a browser: each run matches the nodes' counts.
    for command in [fwit_run_command(folder, &[]), native_run_command(folder)] {
        let mut command = command;
        let before = cluster.request_counts_by_op();
        write_plan_file(folder, &cluster, 3, "errors < 50%");
        let (code, text) = exit_code_and_output(&command.output().unwrap());
        assert!(code == Some(0) && text.contains("✓ errors < 50%"), "{code:?} {text}");
        assert!(!text.contains('\u{1b}'), "no colours in a pipe: {text}");
        let saved = fs::read(folder.join("run.fwit.json")).unwrap();
        let (file, view) = fwit_analysis::run::read_run_with_view(&saved).unwrap();
        assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
        assert_counts_match_cluster(&file, &before, &cluster.request_counts_by_op());
    }

    write_plan_file(folder, &cluster, 3, "get.service.p50 < 0.001ms");
    let (code, text) = exit_code_and_output(&native_run_command(folder).output().unwrap());
    assert!(code == Some(99) && text.contains("✗ get.service.p50"), "{code:?} {text}");

    let missing = OsStr::new("/no/such/program");
    let output = browser_run_command([missing, missing], folder, &[]).output().unwrap();
    let (code, text) = exit_code_and_output(&output);
    assert!(code == Some(1) && text.contains("/no/such/program"), "{code:?} {text}");
    let driver = std::env::var_os("CHROMEDRIVER").unwrap_or_default();
    let output = browser_run_command([&driver, missing], folder, &[]).output().unwrap();
    let (code, text) = exit_code_and_output(&output);
    assert!(code == Some(1) && text.contains("apt install chromium"), "{code:?} {text}");

    cluster.stop().unwrap();
    let (code, text) = exit_code_and_output(&native_run_command(folder).output().unwrap());
    assert!(code == Some(1) && text.contains("None of the plan's nodes"), "{code:?} {text}");
}

/// Needs Linux's /proc to find the browser.
#[cfg(target_os = "linux")]
#[test]
fn browser_crash_fails_the_command_and_saves_partial_run() {
    use crate::automate::drive::{kill_one_browser, symlink_chromedriver};
    let folder = TempDir::new().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    write_plan_file(folder.path(), &cluster, 60, "errors < 50%");
    let driver = symlink_chromedriver(folder.path());
    let browser = std::env::var_os("CHROME").unwrap();
    let mut command = browser_run_command([driver.as_os_str(), &browser], folder.path(), &[]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    // A progress line is printed after each tenth of the run. By the third, partial results were
    // saved three times.
    lines.find(|line| line.starts_with("Watch it at ")).expect("it begins");
    lines.nth(2).expect("it goes on");
    kill_one_browser(&driver);
    lines.for_each(drop);
    assert_eq!(child.wait().unwrap().code(), Some(4));
    let saved = fs::read(folder.path().join("run.fwit.json")).unwrap();
    assert!(fwit_analysis::run::read_run_with_view(&saved).unwrap().1.total.successes() > 0);
    cluster.stop().unwrap();
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_two_firefoxes_share_a_plan() {
    let (Some(driver), Some(firefox)) =
        (std::env::var_os("GECKODRIVER"), std::env::var_os("FIREFOX"))
    else {
        return println!("left out: GECKODRIVER and FIREFOX name no programs");
    };
    let folder = TempDir::new().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    write_plan_file(folder.path(), &cluster, 3, "errors < 50%");
    let args = ["--firefox", "--browsers", "2"];
    let output = browser_run_command([&driver, &firefox], folder.path(), &args).output().unwrap();
    let (code, text) = exit_code_and_output(&output);
    assert!(code == Some(0) && text.contains("2 browsers, 2 of them finished"), "{code:?} {text}");
    cluster.stop().unwrap();
}

/// Needs Unix signals to simulate Ctrl-C.
#[cfg(unix)]
#[test]
fn a_run_of_two_browsers_is_watched_in_the_page_and_ended_by_ctrl_c() {
    use nix::sys::signal::{Signal, kill};
    use nix::unistd::Pid;
    let folder = TempDir::new().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    write_plan_file(folder.path(), &cluster, 600, "errors < 50%");
    let mut command = fwit_run_command(folder.path(), &["--browsers", "2"]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let address = lines.find_map(|line| line.strip_prefix("Watch it at ").map(ToString::to_string));

    let browser = Browser::from_pool().unwrap();
    browser.open(&address.expect("it says where to watch")).unwrap();
    // Both browsers send requests, and the tile shows their sum.
    let both = "(() => {
        const number = (cell) => Number(cell.textContent.replace(/\\D/g, ''));
        const rows = [...document.querySelectorAll('[aria-label=Browsers] tbody tr')];
        const own = rows.map((row) => number(row.cells[2])).filter((answers) => answers > 0);
        const sum = [...document.querySelectorAll('.tile-unit')].map(number).at(-1);
        return own.length === 2 && sum === own[0] + own[1];
    })()";
    browser.wait_for(both, RUN_TIMEOUT).unwrap();
    browser.wait_for("document.querySelector('canvas, .plot')", RUN_TIMEOUT).unwrap();
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());

    kill(Pid::from_raw(i32::try_from(child.id()).unwrap()), Signal::SIGINT).unwrap();
    // Drain stderr, so that further output does not block the process.
    lines.for_each(drop);
    assert_eq!(child.wait().unwrap().code(), Some(130));
    let saved = fs::read(folder.path().join("run.fwit.json")).unwrap();
    let (_, view) = fwit_analysis::run::read_run_with_view(&saved).unwrap();
    assert_eq!((view.file.ended, view.file.browsers.len()), (RunEndReason::Stopped, 2));
    let over = "document.body.innerText.includes('The run is over')";
    browser.wait_for(over, RUN_TIMEOUT).unwrap();
    cluster.stop().unwrap();
}

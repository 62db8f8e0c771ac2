//! `fwit run` with real browsers, as a shell script uses it: what its exit code means, what is
//! saved, and what the page shows meanwhile.

use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Output, Stdio};

use fwit_e2e::{Browser, Cluster, Page, program};
use fwit_report::run::view::Ended;
use serde_json::json;
use tempfile::TempDir;

use crate::load::assert_counted_exactly;
use crate::runs::PATIENCE;

/// A plan for the cluster as a file.
fn plan(folder: &Path, cluster: &Cluster, seconds: u32, threshold: &str) {
    let plan = json!({
        "format": "fwit-plan", "name": "script",
        "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes() },
        "load": { "entities": 6, "think_ms": 80, "warmup_s": 1, "duration_s": seconds },
        "mix": { "get": 3, "set": 1 },
        "subscribers": 0,
        "thresholds": [threshold],
    });
    fs::write(folder.join("plan.json"), plan.to_string()).unwrap();
}

/// `fwit run plan.json`, with this machine's browser.
pub fn fwit(folder: &Path, words: &[&str]) -> Command {
    let of = |name: &str| std::env::var_os(name).unwrap_or_default();
    in_browser([&of("CHROMEDRIVER"), &of("CHROME")], folder, words)
}

fn in_browser([driver, browser]: [&OsStr; 2], folder: &Path, words: &[&str]) -> Command {
    let mut command = Command::new(program().unwrap());
    command.args(["run", "plan.json", "-o", "run.fwit.json", "--page"]).arg(Page::built().unwrap());
    command.arg("--driver").arg(driver).arg("--browser").arg(browser);
    command.args(words).current_dir(folder).env_remove("GITHUB_STEP_SUMMARY").stdin(Stdio::null());
    command
}

/// `fwit run plan.json`, without a browser.
fn native(folder: &Path) -> Command {
    let mut command = Command::new(program().unwrap());
    command.args(["run", "plan.json", "-o", "run.fwit.json", "--native"]);
    command.current_dir(folder).env_remove("GITHUB_STEP_SUMMARY").stdin(Stdio::null());
    command
}

/// Exit code, and all that was said.
pub fn said(output: &Output) -> (Option<i32>, String) {
    let text = [&output.stdout[..], &output.stderr[..]].concat();
    (output.status.code(), String::from_utf8(text).unwrap())
}

#[test]
fn a_script_learns_from_the_exit_code() {
    let (folder, cluster) = (TempDir::new().unwrap(), Cluster::start(3, &[]).unwrap());
    let folder = folder.path();
    // The same plan in a page and without: each run has the nodes' own counts.
    for way in [fwit(folder, &[]), native(folder)] {
        let (mut way, before) = (way, cluster.asked());
        plan(folder, &cluster, 3, "errors < 50%");
        let (code, text) = said(&way.output().unwrap());
        assert!(code == Some(0) && text.contains("✓ errors < 50%"), "{code:?} {text}");
        assert!(!text.contains('\u{1b}'), "no colours in a pipe: {text}");
        let saved = fs::read(folder.join("run.fwit.json")).unwrap();
        let (file, view) = fwit_report::run::open(&saved).unwrap();
        assert_eq!(view.total.errors(), 0, "{:?}", view.errors);
        assert_counted_exactly(&file, &before, &cluster.asked());
    }

    plan(folder, &cluster, 3, "get.service.p50 < 0.001ms");
    let (code, text) = said(&native(folder).output().unwrap());
    assert!(code == Some(99) && text.contains("✗ get.service.p50"), "{code:?} {text}");

    let missing = OsStr::new("/no/such/program");
    let output = in_browser([missing, missing], folder, &[]).output().unwrap();
    let (code, text) = said(&output);
    assert!(code == Some(1) && text.contains("/no/such/program"), "{code:?} {text}");
    let driver = std::env::var_os("CHROMEDRIVER").unwrap_or_default();
    let output = in_browser([&driver, missing], folder, &[]).output().unwrap();
    let (code, text) = said(&output);
    assert!(code == Some(1) && text.contains("apt install chromium"), "{code:?} {text}");

    cluster.stop().unwrap();
    let (code, text) = said(&native(folder).output().unwrap());
    assert!(code == Some(1) && text.contains("None of the plan's nodes"), "{code:?} {text}");
}

/// Needs Linux's /proc to find the browser.
#[cfg(target_os = "linux")]
#[test]
fn a_browser_that_dies_is_no_success_and_its_part_is_saved() {
    use crate::drive::{kill_one, own_driver};
    let (folder, cluster) = (TempDir::new().unwrap(), Cluster::start(3, &[]).unwrap());
    plan(folder.path(), &cluster, 60, "errors < 50%");
    let driver = own_driver(folder.path());
    let browser = std::env::var_os("CHROME").unwrap();
    let mut command = in_browser([driver.as_os_str(), &browser], folder.path(), &[]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    // A line a tenth: by the third, a part was kept three times.
    lines.find(|line| line.starts_with("Watch it at ")).expect("it begins");
    lines.nth(2).expect("it goes on");
    kill_one(&driver);
    lines.for_each(drop);
    assert_eq!(child.wait().unwrap().code(), Some(4));
    let saved = fs::read(folder.path().join("run.fwit.json")).unwrap();
    assert!(fwit_report::run::open(&saved).unwrap().1.total.answers() > 0);
    cluster.stop().unwrap();
}

#[test]
fn two_firefoxes_share_a_plan() {
    let (Some(driver), Some(firefox)) =
        (std::env::var_os("GECKODRIVER"), std::env::var_os("FIREFOX"))
    else {
        return println!("left out: GECKODRIVER and FIREFOX name no programs");
    };
    let (folder, cluster) = (TempDir::new().unwrap(), Cluster::start(3, &[]).unwrap());
    plan(folder.path(), &cluster, 3, "errors < 50%");
    let words = ["--firefox", "--browsers", "2"];
    let output = in_browser([&driver, &firefox], folder.path(), &words).output().unwrap();
    let (code, text) = said(&output);
    assert!(
        code == Some(0) && text.contains("2 browsers, 2 of them to the end"),
        "{code:?} {text}"
    );
    cluster.stop().unwrap();
}

/// Needs a signal as a terminal sends it.
#[cfg(unix)]
#[test]
fn a_run_of_two_browsers_is_watched_in_the_page_and_ended_by_ctrl_c() {
    use nix::sys::signal::{Signal, kill};
    use nix::unistd::Pid;
    let (folder, cluster) = (TempDir::new().unwrap(), Cluster::start(3, &[]).unwrap());
    plan(folder.path(), &cluster, 600, "errors < 50%");
    let mut command = fwit(folder.path(), &["--browsers", "2"]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let address = lines.find_map(|line| line.strip_prefix("Watch it at ").map(ToString::to_string));

    let browser = Browser::shared().unwrap();
    browser.open(&address.expect("it says where to watch")).unwrap();
    // Both send, and their sum is in the tile.
    let both = "(() => {
        const number = (cell) => Number(cell.textContent.replace(/\\D/g, ''));
        const rows = [...document.querySelectorAll('[aria-label=Browsers] tbody tr')];
        const own = rows.map((row) => number(row.cells[2])).filter((answers) => answers > 0);
        const sum = [...document.querySelectorAll('.tile-note')].map(number)[0];
        return own.length === 2 && sum === own[0] + own[1];
    })()";
    browser.wait(both, PATIENCE).unwrap();
    browser.wait("document.querySelector('canvas, .plot')", PATIENCE).unwrap();
    assert_eq!(browser.console_errors().unwrap(), Vec::<String>::new());

    kill(Pid::from_raw(i32::try_from(child.id()).unwrap()), Signal::SIGINT).unwrap();
    // Whatever else it says must find a reader.
    lines.for_each(drop);
    assert_eq!(child.wait().unwrap().code(), Some(130));
    let saved = fs::read(folder.path().join("run.fwit.json")).unwrap();
    let (_, view) = fwit_report::run::open(&saved).unwrap();
    assert_eq!((view.ended, view.browsers.len()), (Ended::Stopped, 2));
    let over = "document.body.innerText.includes('fwit no longer sends updates')";
    browser.wait(over, PATIENCE).unwrap();
    cluster.stop().unwrap();
}

//! The page as built by `cargo xtask dist`, served below a path by a host with a strict policy, and
//! without a network.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_e2e::host::{Host, Site};
use fwit_e2e::server::{Options, Pace, Server};
use fwit_e2e::{Browser, Page};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::runs::PATIENCE;

/// A strict policy, without inline scripts and inline styles.
const STRICT: &str =
    "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; connect-src * data:";

/// A worker script that reports the browser's timing entries for its requests.
const PROBE: &str = "onmessage = async ({ data: urls }) => {
    for (const url of urls) await (await fetch(url, { cache: 'no-store' })).text();
    const seen = urls.map((url) => performance.getEntriesByName(url)[0]?.workerStart);
    postMessage(seen);
};";

/// Runs a simulated cluster, and returns the number of successful requests, the run's id, and its
/// file.
const SIMULATED: &str = "const plan = fwit.preset('three regions');
    plan.load.duration_s = 10;
    const run = await fwit.start(plan);
    return [Object.values(run.totals).reduce((sum, counts) => sum + counts.ok, 0), run.id,
        JSON.stringify(run)];";

fn made(built: &Path, at: &str) -> (TempDir, String) {
    let folder = TempDir::new().unwrap();
    let build = fwit_builder::host(built, folder.path(), at).unwrap();
    (folder, build)
}

fn site(folder: &TempDir, build: &str) -> Site {
    let answers = BTreeMap::from([
        ("/api/get/key".to_owned(), ("application/json", "{}")),
        (format!("/tools/fwit/{build}/probe.js"), ("text/javascript", PROBE)),
    ]);
    let folder = folder.path().to_owned();
    Site { folder, path: "/tools/fwit", policy: Some(STRICT), isolated: false, answers }
}

/// Copies a folder.
fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// Makes the page look like another build, by changing the build's name.
fn rename_build(page: &Path, name: &str) {
    let build = fwit_builder::build_of(page).unwrap();
    fs::rename(page.join(&build), page.join(name)).unwrap();
    let index = page.join("index.html");
    fs::write(&index, fs::read_to_string(&index).unwrap().replace(&build, name)).unwrap();
}

fn simulate(browser: &Browser) -> (String, String) {
    let answer = browser.eval(SIMULATED, &[]).unwrap();
    assert!(answer[0].as_u64().unwrap() > 1_000, "{}", answer[0]);
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    (text(&answer[1]), text(&answer[2]))
}

#[test]
fn the_hosted_page_works_below_a_strict_policy_and_without_a_network() {
    let built = Page::built().unwrap();
    let (folder, build) = made(&built, "fwit");
    let host = Host::serve(site(&folder, &build), 0).unwrap();
    let (port, url) = (host.port(), host.url("/tools/fwit/#/?preset=quick"));
    let browser = Browser::start().unwrap();
    let quiet = || assert_eq!(browser.console_errors().unwrap(), Vec::<String>::new());
    let ready = || {
        browser.wait("window.fwit && !document.getElementById('start')", PATIENCE).unwrap();
    };
    let go = |hash: &str, there: &str| {
        browser.eval(&format!("location.hash = '{hash}';"), &[]).unwrap();
        browser.wait(there, PATIENCE).unwrap();
    };

    // The page starts, its workers run, and every view works under the policies.
    browser.open(&url).unwrap();
    ready();
    let (id, run) = simulate(&browser);
    browser.wait("document.querySelector('.parts-bar rect')?.getBBox().width", PATIENCE).unwrap();
    go("#/experiment", "document.querySelector('main form')");
    go("#/runs", "document.querySelector('.table-runs tbody tr')");
    browser
        .wait("document.querySelectorAll('.published tbody tr').length === 3", PATIENCE)
        .unwrap();
    quiet();

    // A gzipped run that is published in place of the samples is listed, and opens.
    let mut gzip = GzEncoder::new(Vec::new(), Compression::best());
    gzip.write_all(run.as_bytes()).unwrap();
    fs::write(folder.path().join("runs/a.json.gz"), gzip.finish().unwrap()).unwrap();
    let entry = json!({ "name": "Of yesterday", "file": "a.json.gz", "bytes": 5,
        "started_at": "2026-11-21T10:00:00Z", "about": "three regions" });
    let list = json!({ "version": 1, "runs": [entry] });
    fs::write(folder.path().join("runs/index.json"), list.to_string()).unwrap();
    browser.wait("navigator.serviceWorker.ready.then(() => true)", PATIENCE).unwrap();
    browser.eval("location.reload();", &[]).unwrap();
    browser.wait("window.fwit && document.querySelector('.published tbody a')", PATIENCE).unwrap();
    browser.eval("document.querySelector('.published tbody a').click();", &[]).unwrap();
    browser.wait(&format!("location.hash.startsWith('#/run/{id}')"), PATIENCE).unwrap();
    quiet();

    // Load requests do not go through a service worker, not even those to a cluster at the page's
    // own origin.
    browser.wait("!!navigator.serviceWorker.controller", PATIENCE).unwrap();
    let node = Server::start(Options::paced(Pace::AtOnce)).unwrap();
    let urls =
        json!([host.url("/api/get/key"), format!("{}/db/api/v1/get?key=a", node.url("127.0.0.1"))]);
    let workers = format!("!!(await navigator.serviceWorker.getRegistration('{build}/'))?.active");
    browser.wait(&workers, PATIENCE).unwrap();
    let probe = "const worker = new Worker(`./${args[1]}/probe.js`, { type: 'module' });
        worker.postMessage(args[0]);
        const seen = await new Promise((done, fail) => {
            worker.onmessage = ({ data }) => done(data);
            worker.onerror = ({ message }) => fail(message);
        });
        // The page itself did come through one: its entry tells.
        seen.push(performance.getEntriesByType('navigation')[0].workerStart > 0);
        return seen;";
    let seen = browser.eval(probe, &[urls, json!(build)]).unwrap();
    assert_eq!(seen, json!([0, 0, true]));

    // The host is down.
    drop(host);
    browser.open("about:blank").unwrap();
    browser.console_errors().unwrap();
    browser.open(&url).unwrap();
    ready();
    simulate(&browser);
    quiet();

    // The host is back with a new build, which replaces the old one completely.
    let other = TempDir::new().unwrap();
    copy(&built, other.path());
    rename_build(other.path(), "fwit-0000000000000000");
    let (second, second_build) = made(other.path(), "fwit");
    assert_ne!(build, second_build);
    let host = Host::serve(site(&second, &second_build), port).unwrap();
    browser.open("about:blank").unwrap();
    browser.open(&url).unwrap();
    ready();
    let of_first = host.asked().into_iter().filter(|path| path.contains(&build)).count();
    assert_eq!(of_first, 0, "the page is wholly of the new build");
    let waiting = "!!(await navigator.serviceWorker.getRegistration()).waiting
        || (await caches.keys()).every((name) => name.endsWith(args[0]))";
    browser.wait(&waiting.replace("args[0]", &format!("'{second_build}'")), PATIENCE).unwrap();
    // The new build takes over when no tab has the page. This address is outside of it.
    browser.open(&host.url("/api/get/key")).unwrap();
    let keys = format!(
        "(await caches.keys()).join() === 'fwit {} {second_build}'",
        host.url("/tools/fwit/")
    );
    browser.wait(&keys, PATIENCE).unwrap();
    browser.open(&url).unwrap();
    let scopes = format!(
        "(await navigator.serviceWorker.getRegistrations()).map(({{ scope }}) => scope).sort()
            .join() === '{0},{0}{second_build}/'",
        host.url("/tools/fwit/")
    );
    browser.wait(&scopes, PATIENCE).unwrap();
    drop(host);
    browser.open("about:blank").unwrap();
    browser.open(&url).unwrap();
    ready();
}

/// In Chromium with isolation and in Firefox without: simulated questions are offered, and
/// sample runs can be opened with one click.
#[test]
fn a_visitor_without_a_cluster_has_runs_to_look_at() {
    let (folder, build) = made(&Page::built().unwrap(), "fwit");
    for isolated in [true, false] {
        let browser = if isolated { Browser::start().map(Some) } else { Browser::firefox() };
        let Some(browser) = browser.unwrap() else { continue };
        let host = Host::serve(Site { isolated, ..site(&folder, &build) }, 0).unwrap();
        browser.open(&host.url("/tools/fwit/")).unwrap();
        let ready = "window.fwit && document.querySelector('.examples button')";
        browser.wait(ready, PATIENCE).unwrap();
        assert_eq!(browser.eval("return crossOriginIsolated;", &[]).unwrap(), json!(isolated));
        let link = "[...document.querySelectorAll('.see-first a')]
                .find((a) => a.textContent.trim() === 'Side by side')";
        browser.wait(link, PATIENCE).unwrap();
        browser.eval(&format!("({link}).click();"), &[]).unwrap();
        browser.wait("location.hash.startsWith('#/compare/')", PATIENCE).unwrap();
        browser.wait("document.querySelectorAll('main table').length > 1", PATIENCE).unwrap();
        // The experiment can be opened too.
        browser.eval("location.hash = '#/runs';", &[]).unwrap();
        let experiment = "[...document.querySelectorAll('.published tbody tr')]
                .find((row) => row.innerText.includes('Experiment'))?.querySelector('a')";
        browser.wait(experiment, PATIENCE).unwrap();
        browser.eval(&format!("({experiment}).click();"), &[]).unwrap();
        browser.wait("location.hash.startsWith('#/experiment/')", PATIENCE).unwrap();
        // The run's environment includes the resolution of the clock.
        let (_, run) = simulate(&browser);
        browser.wait("location.hash.startsWith('#/run/')", PATIENCE).unwrap();
        let run: Value = serde_json::from_str(&run).unwrap();
        println!("isolated {isolated}: clock step {}", run["environment"]["clock step"]);
        if browser.has_console() {
            let errors = browser.console_errors().unwrap();
            assert_eq!(errors, Vec::<String>::new());
        }
    }
}

/// The host does not redirect from `/tools/fwit` to `/tools/fwit/`.
#[test]
fn the_slash_at_the_end_of_the_address_may_be_missing() {
    let (folder, build) = made(&Page::built().unwrap(), "fwit");
    let browser = Browser::shared().unwrap();
    let host = Host::serve(site(&folder, &build), 0).unwrap();
    browser.open(&host.url("/tools/fwit?a=1#/experiment")).unwrap();
    browser.wait("window.fwit && location.pathname === '/tools/fwit/'", PATIENCE).unwrap();
    let rest = browser.eval("return location.search + location.hash;", &[]).unwrap();
    assert_eq!(rest, json!("?a=1#/experiment"));
    // At a path with another name, the page's files are not found. The page then explains what to
    // do.
    let host = Host::serve(Site { path: "/other", ..site(&folder, &build) }, 0).unwrap();
    browser.open(&host.url("/other")).unwrap();
    let said = "document.querySelector('.unstyled')?.checkVisibility()
        && document.querySelector('.unstyled').innerText";
    let said = browser.wait(said, PATIENCE).unwrap();
    assert!(said.as_str().unwrap().contains("must end with “/”"), "{said}");
    browser.open(&host.url("/other/")).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
}

#[test]
fn a_hosted_file_of_another_build_is_named() {
    let (folder, build) = made(&Page::built().unwrap(), "fwit");
    let browser = Browser::shared().unwrap();
    let own = folder.path().join(&build);
    let said = |name: &str, content: Option<&[u8]>, why: &str| {
        let path = own.join(name);
        let whole = fs::read(&path).unwrap();
        match content {
            Some(content) => fs::write(&path, [&whole, content].concat()).unwrap(),
            None => fs::remove_file(&path).unwrap(),
        }
        let host = Host::serve(site(&folder, &build), 0).unwrap();
        browser.open(&host.url("/tools/fwit/")).unwrap();
        browser.wait("document.querySelector('#start [role=alert]')", PATIENCE).unwrap();
        let said = "return document.querySelector('[role=alert]').innerText;";
        let said = browser.eval(said, &[]).unwrap();
        let start = format!("fwit could not be loaded. {name}: {why}. Reload the page");
        assert!(said.as_str().unwrap().starts_with(&start), "{start}: {said}");
        fs::write(&path, whole).unwrap();
    };
    said("page_bg.wasm", Some(b"\n"), "it is cut, or of another build");
    said("page_bg.wasm", None, "the host answered 404");
    said("page.js", None, "the host answered 404");
}

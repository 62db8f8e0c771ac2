//! The page as built by `cargo xtask dist`, served below a path by a host with a strict policy, and
//! without a network.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_e2e::host::{HostBehavior, StaticHost, StaticSite};
use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::runs::RUN_TIMEOUT;

/// A strict policy, without inline scripts and inline styles.
const STRICT_CSP: &str =
    "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; connect-src * data:";

/// A worker script that reports the browser's timing entries for its requests.
const TIMING_PROBE_SCRIPT: &str = "onmessage = async ({ data: urls }) => {
    for (const url of urls) await (await fetch(url, { cache: 'no-store' })).text();
    const seen = urls.map((url) => performance.getEntriesByName(url)[0]?.workerStart);
    postMessage(seen);
};";

/// Runs a simulated cluster, and returns the number of successful requests, the run's id, and its
/// file.
const SIMULATE_RUN_SCRIPT: &str = "const plan = fwit.preset('three regions');
    plan.load.duration_s = 10;
    const run = await fwit.start(plan);
    return [Object.values(run.totals).reduce((sum, counts) => sum + counts.ok, 0), run.id,
        JSON.stringify(run)];";

pub fn build_hosted_site(built: &Path, base_path: &str) -> (TempDir, String) {
    let folder = TempDir::new().unwrap();
    let build = fwit_builder::write_hosted_page(built, folder.path(), base_path).unwrap();
    (folder, build)
}

fn strict_csp_site(folder: &TempDir, build: &str) -> StaticSite {
    let canned_responses = BTreeMap::from([
        ("/api/get/key".to_owned(), ("application/json", "{}")),
        (format!("/tools/fwit/{build}/probe.js"), ("text/javascript", TIMING_PROBE_SCRIPT)),
    ]);
    let folder = folder.path().to_owned();
    StaticSite {
        folder,
        base_path: "/tools/fwit",
        content_security_policy: Some(STRICT_CSP),
        isolated: false,
        canned_responses,
    }
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_folder(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// Makes the page look like another build, by changing the build's name.
fn rename_build(page: &Path, name: &str) {
    let build = fwit_builder::read_build_name(page).unwrap();
    fs::rename(page.join(&build), page.join(name)).unwrap();
    let index = page.join("index.html");
    fs::write(&index, fs::read_to_string(&index).unwrap().replace(&build, name)).unwrap();
}

fn simulated_run_id_and_json(browser: &Browser) -> (String, String) {
    let result = browser.eval(SIMULATE_RUN_SCRIPT, &[]).unwrap();
    assert!(result[0].as_u64().unwrap() > 1_000, "{}", result[0]);
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    (text(&result[1]), text(&result[2]))
}

#[test]
fn hosted_page_works_with_strict_csp_and_offline() {
    let built = PageServer::dist_folder().unwrap();
    let (folder, build) = build_hosted_site(&built, "fwit");
    let host = StaticHost::serve(strict_csp_site(&folder, &build), 0).unwrap();
    let port = host.port();
    let url = host.url("/tools/fwit/#/?preset=quick");
    let browser = Browser::start().unwrap();
    let assert_no_console_errors =
        || assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
    let ready = || {
        browser.wait_for("window.fwit && !document.getElementById('start')", RUN_TIMEOUT).unwrap();
    };
    let go = |hash: &str, condition: &str| {
        browser.eval(&format!("location.hash = '{hash}';"), &[]).unwrap();
        browser.wait_for(condition, RUN_TIMEOUT).unwrap();
    };

    // The page starts, its workers run, and every view works under the policies.
    browser.open(&url).unwrap();
    ready();
    let (id, run) = simulated_run_id_and_json(&browser);
    crate::support::clicks::open_detail(&browser, "parts");
    browser
        .wait_for("document.querySelector('.parts-bar rect')?.getBBox().width", RUN_TIMEOUT)
        .unwrap();
    go("#/experiment", "document.querySelector('main form')");
    go("#/runs", "document.querySelector('.table-runs tbody tr')");
    browser
        .wait_for("document.querySelectorAll('.published li a').length === 3", RUN_TIMEOUT)
        .unwrap();
    assert_no_console_errors();

    // A gzipped run that is published in place of the samples is listed, and opens.
    let mut gzip = GzEncoder::new(Vec::new(), Compression::best());
    gzip.write_all(run.as_bytes()).unwrap();
    fs::write(folder.path().join("runs/a.json.gz"), gzip.finish().unwrap()).unwrap();
    let entry = json!({ "name": "Of yesterday", "file": "a.json.gz", "bytes": 5,
        "started_at": "2026-11-21T10:00:00Z", "about": "three regions" });
    let list = json!({ "version": 1, "runs": [entry] });
    fs::write(folder.path().join("runs/index.json"), list.to_string()).unwrap();
    browser.wait_for("navigator.serviceWorker.ready.then(() => true)", RUN_TIMEOUT).unwrap();
    browser.eval("location.reload();", &[]).unwrap();
    browser
        .wait_for("window.fwit && document.querySelector('.published li a')", RUN_TIMEOUT)
        .unwrap();
    browser.eval("document.querySelector('.published li a').click();", &[]).unwrap();
    browser.wait_for(&format!("location.hash.startsWith('#/run/{id}')"), RUN_TIMEOUT).unwrap();
    assert_no_console_errors();

    // Load requests do not go through a service worker, not even those to a cluster at the page's
    // own origin.
    browser.wait_for("!!navigator.serviceWorker.controller", RUN_TIMEOUT).unwrap();
    let node =
        MockServer::start(MockServerOptions::with_latency(LatencyProfile::Immediate)).unwrap();
    let urls =
        json!([host.url("/api/get/key"), format!("{}/db/api/v1/get?key=a", node.url("127.0.0.1"))]);
    let workers = format!("!!(await navigator.serviceWorker.getRegistration('{build}/'))?.active");
    browser.wait_for(&workers, RUN_TIMEOUT).unwrap();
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
    browser.take_console_errors().unwrap();
    browser.open(&url).unwrap();
    ready();
    simulated_run_id_and_json(&browser);
    go("#/published", "document.querySelector('.lead-result .tiles')");
    assert_no_console_errors();

    // The host is back with a new build, which replaces the old one completely.
    let other = TempDir::new().unwrap();
    copy_folder(&built, other.path());
    rename_build(other.path(), "fwit-0000000000000000");
    let (second, second_build) = build_hosted_site(other.path(), "fwit");
    assert_ne!(build, second_build);
    let host = StaticHost::serve(strict_csp_site(&second, &second_build), port).unwrap();
    browser.open("about:blank").unwrap();
    browser.open(&url).unwrap();
    ready();
    let mut old_build_requests = host.requested_paths();
    // The browser checks a registered service worker for updates at a time of its own choice.
    old_build_requests.retain(|path| path.contains(&build) && !path.ends_with("/workers.js"));
    assert!(
        old_build_requests.is_empty(),
        "the page must be wholly of the new build: {old_build_requests:?}"
    );
    let waiting = "!!(await navigator.serviceWorker.getRegistration()).waiting
        || (await caches.keys()).every((name) => name.endsWith(args[0]))";
    browser
        .wait_for(&waiting.replace("args[0]", &format!("'{second_build}'")), RUN_TIMEOUT)
        .unwrap();
    // The new build takes over when no tab has the page. This address is outside of it.
    browser.open(&host.url("/api/get/key")).unwrap();
    let keys = format!(
        "(await caches.keys()).join() === 'fwit {} {second_build}'",
        host.url("/tools/fwit/")
    );
    browser.wait_for(&keys, RUN_TIMEOUT).unwrap();
    browser.open(&url).unwrap();
    let scopes = format!(
        "(await navigator.serviceWorker.getRegistrations()).map(({{ scope }}) => scope).sort()
            .join() === '{0},{0}{second_build}/'",
        host.url("/tools/fwit/")
    );
    browser.wait_for(&scopes, RUN_TIMEOUT).unwrap();
    drop(host);
    browser.open("about:blank").unwrap();
    browser.open(&url).unwrap();
    ready();
}

#[test]
fn the_copy_starts_if_the_host_fails_or_hangs_also_on_a_host_that_redirects() {
    let (folder, build) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    let host = StaticHost::serve(strict_csp_site(&folder, &build), 0).unwrap();
    host.set_behavior(HostBehavior::DropsHtmlExtension);
    let browser = Browser::start().unwrap();
    browser.open(&host.url("/tools/fwit/")).unwrap();
    let is_installed =
        "(await navigator.serviceWorker.getRegistration())?.active?.state === 'activated'";
    browser.wait_for(is_installed, RUN_TIMEOUT).unwrap();
    for behavior in [HostBehavior::Unavailable, HostBehavior::Hangs] {
        host.set_behavior(behavior);
        for (path, content) in [
            ("", "window.fwit && document.querySelector('.lead-result .tiles')"),
            ("docs/tutorial.html", "document.body.innerText.includes('Pause the leader')"),
            ("docs/tutorial", "document.body.innerText.includes('Pause the leader')"),
        ] {
            browser.open("about:blank").unwrap();
            browser.open(&host.url(&format!("/tools/fwit/{path}"))).unwrap();
            browser.wait_for(content, RUN_TIMEOUT).unwrap();
        }
    }
}

#[test]
fn the_header_of_a_published_site_fits_320_px() {
    let (folder, build) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    let host = StaticHost::serve(strict_csp_site(&folder, &build), 0).unwrap();
    let browser = Browser::start().unwrap();
    browser.resize_viewport(320, 640).unwrap();
    browser.open(&host.url("/tools/fwit/")).unwrap();
    browser.wait_for("document.querySelectorAll('.head nav a').length === 3", RUN_TIMEOUT).unwrap();
    let overflows = "return [...document.querySelectorAll('.head, .head nav')]
        .map((part) => part.scrollWidth > part.clientWidth);";
    assert_eq!(browser.eval(overflows, &[]).unwrap(), json!([false, false]));
}

#[test]
fn visitor_without_a_cluster_can_open_sample_runs() {
    assert_sample_runs_open(&Browser::from_pool().unwrap(), true);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_sample_runs_open_in_firefox_without_isolation() {
    if let Some(firefox) = Browser::start_firefox().unwrap() {
        assert_sample_runs_open(&firefox, false);
    }
}

/// The page leads with the published comparison, which opens with one click.
fn assert_sample_runs_open(browser: &Browser, isolated: bool) {
    let (folder, build) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    let host =
        StaticHost::serve(StaticSite { isolated, ..strict_csp_site(&folder, &build) }, 0).unwrap();
    browser.open(&host.url("/tools/fwit/")).unwrap();
    let ready = "window.fwit && document.querySelector('.intro') && document.querySelector('.lead-result .chart-plot')";
    browser.wait_for(ready, RUN_TIMEOUT).unwrap();
    assert_eq!(browser.eval("return crossOriginIsolated;", &[]).unwrap(), json!(isolated));
    if browser.can_read_console() {
        assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
        browser.resize_viewport(1920, 1080).unwrap();
        let fills_window = "document.querySelector('.lead-result').offsetWidth === 1600
            && document.querySelector('.chart-plot').offsetHeight > 400";
        browser.wait_for(fills_window, RUN_TIMEOUT).unwrap();
        crate::accessibility::axe::assert_accessible(browser);
        // The policy refuses the styles that the audit adds.
        browser.take_console_errors().unwrap();
    }
    let link = "document.querySelector('.lead-result .button-main')";
    browser.wait_for(link, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("({link}).click();"), &[]).unwrap();
    browser.wait_for("location.hash.startsWith('#/compare/')", RUN_TIMEOUT).unwrap();
    browser
        .wait_for("document.querySelectorAll('#summary tbody tr').length > 1", RUN_TIMEOUT)
        .unwrap();
    let caveats = "return [...document.querySelectorAll('.caveats strong')].map((title) => title.textContent);";
    assert_eq!(browser.eval(caveats, &[]).unwrap(), json!(["Client-side delay", "Single runs"]));
    // The address names the published files, so it works in a browser without the runs.
    crate::support::clicks::click_button(browser, "Share");
    let link =
        browser.wait_for("document.querySelector('.share-link')?.value", RUN_TIMEOUT).unwrap();
    let link = link.as_str().unwrap();
    assert!(link.len() < 400 && link.contains("not-sticky.json.gz"), "{link}");
    let other = Browser::from_pool().unwrap();
    other.open(link).unwrap();
    other
        .wait_for(
            "document.querySelector('main')?.innerText.match(/Sticky: reads even out at[^]* on followers/)",
            RUN_TIMEOUT,
        )
        .unwrap();
    // The experiment can be opened too.
    browser.eval("location.hash = '#/published';", &[]).unwrap();
    let experiment = "[...document.querySelectorAll('.published li a')]
                .find((card) => card.innerText.includes('Experiment'))";
    browser.wait_for(experiment, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("({experiment}).click();"), &[]).unwrap();
    browser.wait_for("location.hash.startsWith('#/experiment/')", RUN_TIMEOUT).unwrap();
    // The run's environment includes the resolution of the clock.
    let (_, run) = simulated_run_id_and_json(browser);
    browser.wait_for("location.hash.startsWith('#/run/')", RUN_TIMEOUT).unwrap();
    let run: Value = serde_json::from_str(&run).unwrap();
    println!("isolated {isolated}: clock step {}", run["environment"]["clock step"]);
    if browser.can_read_console() {
        let errors = browser.take_console_errors().unwrap();
        assert_eq!(errors, Vec::<String>::new());
    }
}

/// The host does not redirect from `/tools/fwit` to `/tools/fwit/`.
#[test]
fn a_hanging_list_gives_the_form_and_a_replaced_file_is_fetched_again() {
    let (folder, build) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    let host = StaticHost::serve(strict_csp_site(&folder, &build), 0).unwrap();
    let browser = Browser::start().unwrap();
    let source = "const send = fetch;
        window.cacheModes = [];
        window.fetch = (request, ...rest) => {
            if (request.url?.endsWith('runs/index.json')) return new Promise(() => {});
            if (request.url?.includes('/runs/')) cacheModes.push(request.cache);
            return send(request, ...rest);
        };";
    let script = json!({ "source": source });
    browser.send_devtools_command("Page.addScriptToEvaluateOnNewDocument", &script).unwrap();
    browser.open(&host.url("/tools/fwit/")).unwrap();
    browser.wait_for("document.querySelector('form.plan')", RUN_TIMEOUT).unwrap();
    browser.eval("location.hash = '#/open?run=runs/a.json';", &[]).unwrap();
    assert_eq!(browser.wait_for("cacheModes[0]", RUN_TIMEOUT).unwrap(), "no-cache");
}

#[test]
fn page_loads_without_trailing_slash() {
    let (folder, build) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    let browser = Browser::from_pool().unwrap();
    let host = StaticHost::serve(strict_csp_site(&folder, &build), 0).unwrap();
    browser.open(&host.url("/tools/fwit?a=1#/experiment")).unwrap();
    browser.wait_for("window.fwit && location.pathname === '/tools/fwit/'", RUN_TIMEOUT).unwrap();
    let rest = browser.eval("return location.search + location.hash;", &[]).unwrap();
    assert_eq!(rest, json!("?a=1#/experiment"));
    // At a path with another name, the page's files are not found. The page then explains what to
    // do.
    let host = StaticHost::serve(
        StaticSite { base_path: "/other", ..strict_csp_site(&folder, &build) },
        0,
    )
    .unwrap();
    browser.open(&host.url("/other")).unwrap();
    let message = "document.querySelector('.unstyled')?.checkVisibility()
        && document.querySelector('.unstyled').innerText";
    let message = browser.wait_for(message, RUN_TIMEOUT).unwrap();
    assert!(message.as_str().unwrap().contains("must end with “/”"), "{message}");
    browser.open(&host.url("/other/")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
}

#[test]
fn load_error_names_the_missing_or_mismatched_file() {
    let (folder, build) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    let browser = Browser::from_pool().unwrap();
    let build_folder = folder.path().join(&build);
    let load_error = |name: &str, content: Option<&[u8]>, reason: &str| {
        let path = build_folder.join(name);
        let original = fs::read(&path).unwrap();
        match content {
            Some(content) => fs::write(&path, [&original, content].concat()).unwrap(),
            None => fs::remove_file(&path).unwrap(),
        }
        let host = StaticHost::serve(strict_csp_site(&folder, &build), 0).unwrap();
        browser.open(&host.url("/tools/fwit/")).unwrap();
        browser.wait_for("document.querySelector('#start [role=alert]')", RUN_TIMEOUT).unwrap();
        let load_error = "return document.querySelector('[role=alert]').innerText;";
        let load_error = browser.eval(load_error, &[]).unwrap();
        let start = format!("fwit could not be loaded. {name}: {reason}. Reload the page");
        assert!(load_error.as_str().unwrap().starts_with(&start), "{start}: {load_error}");
        fs::write(&path, original).unwrap();
    };
    load_error("page_bg.wasm", Some(b"\n"), "it is cut, or of another build");
    load_error("page_bg.wasm", None, "the host responded with 404");
    load_error("page.js", None, "the host responded with 404");
}

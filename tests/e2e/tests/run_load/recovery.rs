//! A run in progress is never lost. If its tab is reloaded, closed or crashes, or its worker ends,
//! the next visit recovers the data measured until then.
//!
//! `FWIT_KILLS` sets the number of interruptions (`cargo xtask prove kills`).

use std::time::Instant;

use fwit_analysis::run::view::RunEndReason;
use fwit_e2e::{Browser, PageServer, TestCluster};
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};

use crate::support::runs::RUN_TIMEOUT;

/// Maximum loss, seconds. The stored data is up to five seconds and one snapshot old. The rest is a
/// margin for slow writes on a busy machine.
const MAX_LOST_S: f64 = 6.0 + 3.0;

/// How the run is interrupted.
#[derive(Clone, Copy, Debug)]
enum Interruption {
    Reload,
    Close,
    Crash,
    KillWorker,
}

const INTERRUPTIONS: [Interruption; 4] =
    [Interruption::Reload, Interruption::Close, Interruption::Crash, Interruption::KillWorker];

fn long_plan(cluster: &TestCluster) -> Value {
    let nodes = cluster.plan_nodes_json();
    json!({
        "format": "fwit-plan", "name": "to be cut off",
        "cluster": { "dialect": "insi", "nodes": nodes },
        "load": { "entities": 4, "think_ms": 300, "warmup_s": 1, "duration_s": 300 },
        "mix": { "get": 2, "set": 1, "bump": 1 },
    })
}

/// Opens the page in the current tab, and records its workers so that they can be terminated.
fn open_page_tracking_workers(browser: &Browser, page: &PageServer) {
    // Open a blank page first, so that the page is loaded again if it is already open.
    browser.open("about:blank").unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let hook = "const W = Worker; window.workers = [];
        window.Worker = class extends W {
            constructor(...a) { super(...a); window.workers.push(this); }
        };
        // The question before the page is left would wait for an answer.
        addEventListener('beforeunload', (e) => e.stopImmediatePropagation(), true);";
    browser.eval(hook, &[]).unwrap();
}

/// Starts the run, and returns its id once it is in progress.
fn start_and_get_run_id(browser: &Browser, plan: &Value) -> String {
    let script = "window.over = fwit.start(args[0]).then((run) => ({ run }), (error) => \
                  ({ error: String(error) }));";
    browser.eval(script, std::slice::from_ref(plan)).unwrap();
    let id = "(window.lock = (await navigator.locks.query()).held
        .map((l) => l.name).find((n) => n.startsWith('fwit-run ')))?.split(' ')[1]";
    let script = format!(
        "for (let i = 0; i < 600; i += 1) {{
            const id = {id};
            if (id) return id;
            await new Promise((r) => setTimeout(r, 100));
        }}
        return null;"
    );
    browser.eval(&script, &[]).unwrap().as_str().expect("the run holds its lock").to_string()
}

/// Waits until some data of the run is stored, and then for `extra_wait_ms` milliseconds.
fn wait_until_checkpoint_saved(browser: &Browser, extra_wait_ms: f64) {
    let script = "const db = await new Promise((ok, no) => {
            const r = indexedDB.open('fwit'); r.onsuccess = () => ok(r.result); r.onerror = no; });
        const heads = () => new Promise((ok) => {
            const r = db.transaction('under_way').objectStore('under_way').count();
            r.onsuccess = () => ok(r.result); });
        const until = performance.now() + 60000;
        while (!(await heads())) {
            if (performance.now() > until) return false;
            await new Promise((r) => setTimeout(r, 50));
        }
        await new Promise((r) => setTimeout(r, args[0]));
        db.close();
        return true;";
    assert_eq!(
        browser.eval(script, &[json!(extra_wait_ms)]).unwrap(),
        json!(true),
        "nothing was kept"
    );
}

/// Interrupts the run. Returns the time, in ms since 1970.
fn interrupt_and_get_epoch_ms(browser: &Browser, interruption: Interruption) -> f64 {
    let now = || browser.eval("return Date.now();", &[]).unwrap().as_f64().unwrap();
    let at = now();
    match interruption {
        Interruption::Reload => browser.open("about:blank").unwrap(),
        Interruption::Close => {
            browser
                .run_webdriver_command("close the tab", async |client| client.close_window().await)
                .unwrap();
        }
        // This command gets no response, since the page that would send it has crashed.
        Interruption::Crash => drop(browser.send_devtools_command("Page.crash", &json!({}))),
        Interruption::KillWorker => {
            browser.eval("workers.forEach((w) => w.terminate());", &[]).unwrap();
        }
    }
    at
}

/// Waits until the recovered run is in the library.
fn wait_for_recovered_run(browser: &Browser, id: &str) -> RunFile {
    let script = "const until = performance.now() + args[1];
        for (;;) {
            try { return JSON.stringify(await fwit.run(args[0])); } catch (error) {
                if (performance.now() > until) return String(error) + document.body.innerText;
                await new Promise((r) => setTimeout(r, 100));
            }
        }";
    let text = browser.eval(script, &[json!(id), json!(30_000)]).unwrap();
    let text = text.as_str().unwrap();
    let (file, view) = fwit_analysis::run::read_run_with_view(text.as_bytes())
        .unwrap_or_else(|e| panic!("{e} {text}"));
    assert_eq!((file.ended, &view.warnings), (RunEndReason::Recovered, &Vec::new()));
    for counts in file.totals.values().chain(file.warmup_totals.values()) {
        assert!(counts.outcomes_sum_to_issued(), "{counts:?}");
    }
    assert!(view.total.successes() > 0);
    file
}

#[test]
fn interrupted_run_is_recovered_on_next_visit() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let kills =
        std::env::var("FWIT_KILLS").map_or(4, |n| n.parse().expect("FWIT_KILLS is a number"));
    let browser = Browser::from_pool().unwrap();
    let began = Instant::now();
    let mut max_lost = 0.0_f64;
    for i in 0..kills {
        let interruption = INTERRUPTIONS[i % INTERRUPTIONS.len()];
        let before = browser.open_tab_returning_previous().unwrap();
        open_page_tracking_workers(&browser, &page);
        let id = start_and_get_run_id(&browser, &long_plan(&cluster));
        // Spread the interruptions evenly between two writes to storage, using the golden ratio.
        wait_until_checkpoint_saved(&browser, 5_000.0 * (i as f64 * 0.618).fract());
        let at = interrupt_and_get_epoch_ms(&browser, interruption);
        if matches!(interruption, Interruption::KillWorker) {
            // The page reports the failure, and Stop ends the run.
            browser.wait_for("document.querySelector('[role=alert] button')", RUN_TIMEOUT).unwrap();
            let pressed = Instant::now();
            browser.eval("fwit.stop();", &[]).unwrap();
            browser
                .wait_for("document.documentElement.dataset.fwit === 'done'", RUN_TIMEOUT)
                .unwrap();
            println!("Stop took {:.1} s", pressed.elapsed().as_secs_f64());
            let ended = "return (await over).run.ended;";
            assert_eq!(browser.eval(ended, &[]).unwrap(), json!("recovered"));
        } else {
            let crashed = matches!(interruption, Interruption::Crash);
            if crashed || matches!(interruption, Interruption::Close) {
                browser.switch_to_tab(before.clone()).unwrap();
            }
            open_page_tracking_workers(&browser, &page);
        }
        let file = wait_for_recovered_run(&browser, &id);
        let saved_until = "return Date.parse(args[0]);";
        let saved_until =
            browser.eval(saved_until, &[json!(file.finished_at)]).unwrap().as_f64().unwrap();
        let lost = (at - saved_until) / 1e3;
        max_lost = max_lost.max(lost);
        let measured = file.window.measured_s;
        println!("{interruption:?}: {measured:.1} s measured, the last {lost:.1} s are lost");
        assert!(lost <= MAX_LOST_S, "{interruption:?}: {lost} s are lost");
        let shows_notice = "document.body.innerText.includes('was cut off')";
        browser.wait_for(shows_notice, RUN_TIMEOUT).unwrap();
        if matches!(interruption, Interruption::KillWorker) {
            browser.open("about:blank").unwrap();
            browser.switch_to_tab(before).unwrap();
        }
    }
    println!(
        "{kills} kills in {:.0} s: at most {max_lost:.1} s lost",
        began.elapsed().as_secs_f64()
    );
    browser.open(&page.url("#/runs")).unwrap();
    let rows = format!(
        "({}, [...document.querySelectorAll('.table-runs tbody tr:not(.group)')].filter((r) => r.innerText.includes('recovered')).length === {kills})",
        crate::support::clicks::EXPAND_ROWS_JS
    );
    browser.wait_for(&rows, RUN_TIMEOUT).unwrap();
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

//! Starts runs through the page's `window.fwit`, waits for them, and reads their results.

use std::time::Duration;

use fwit_analysis::run::view::RunView;
use fwit_e2e::{Browser, PageServer, PooledBrowser};
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};

/// Maximum time of a run in these tests.
pub const RUN_TIMEOUT: Duration = Duration::from_secs(120);

/// Merges changes into a plan. A mix, and fields that are not objects, are replaced as a whole.
pub fn merge_plan_changes(into: &mut Value, changes: Value) {
    match (into, changes) {
        (Value::Object(into), Value::Object(changes)) => {
            for (key, value) in changes {
                if key == "mix" {
                    into.insert(key, value);
                } else {
                    merge_plan_changes(into.entry(key).or_insert(Value::Null), value);
                }
            }
        }
        (into, value) => *into = value,
    }
}

/// Opens the page's list of runs in a shared browser.
pub fn open_library(page: &PageServer) -> PooledBrowser {
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    browser
}

/// Starts a run without waiting for its end.
pub fn start_run(browser: &Browser, plan: &Value) {
    start_run_with_options(browser, plan, &json!({}));
}

/// Starts a run with options, such as the API key, without waiting for its end.
pub fn start_run_with_options(browser: &Browser, plan: &Value, options: &Value) {
    let script = "window.over = fwit.start(args[0], args[1]).then((run) => ({ run }), (error) => \
                  ({ error: String(error) }));";
    browser.eval(script, &[plan.clone(), options.clone()]).unwrap();
}

/// Waits until the run has this number of successful requests in its measured window.
pub fn wait_for_successes(browser: &Browser, successes: u32) {
    let enough = format!(
        "(() => {{ const live = fwit.live();
            return live?.phase === 'Measuring' && live.answers >= {successes}; }})()"
    );
    browser.wait_for(&enough, RUN_TIMEOUT).unwrap();
}

/// Waits until a hundred requests in a row have succeeded, over at least six seconds.
pub fn wait_until_errors_stop(browser: &Browser) {
    let recovered = "(() => {
            const { answers, errors, elapsed_s } = fwit.live();
            if (window.calm?.errors !== errors) window.calm = { answers, errors, elapsed_s };
            return answers >= calm.answers + 100 && elapsed_s >= calm.elapsed_s + 6;
        })()";
    browser.eval("window.calm = undefined;", &[]).unwrap();
    browser.wait_for(recovered, RUN_TIMEOUT).unwrap();
}

/// Ends the run early. Its file is complete.
pub fn stop_run(browser: &Browser) {
    browser.eval("fwit.stop();", &[]).unwrap();
}

/// Waits for the end of the run. Returns its JSON text, file and view.
pub fn wait_for_run(browser: &Browser) -> (String, RunFile, RunView) {
    // Use a single command that waits, since polling would take CPU time from the page while it
    // measures.
    let script =
        "const late = new Promise((_, fail) => setTimeout(() => fail('the run does not end'), \
         args[0]));
        const { error, run } = await Promise.race([over, late]);
        return error ?? JSON.stringify(run);";
    let text = browser.eval(script, &[json!(RUN_TIMEOUT.as_millis() as u64)]).unwrap();
    let text = text.as_str().unwrap().to_string();
    browser.wait_for("document.documentElement.dataset.fwit !== 'running'", RUN_TIMEOUT).unwrap();
    assert_eq!(
        browser.eval("return document.documentElement.dataset.fwit;", &[]).unwrap(),
        json!("done"),
        "{text}"
    );
    let (file, view) = fwit_analysis::run::read_run_with_view(text.as_bytes()).unwrap();
    for (op, counts) in file.totals.iter().chain(&file.warmup_totals) {
        assert!(counts.outcomes_sum_to_issued(), "{op}: {counts:?}");
    }
    (text, file, view)
}

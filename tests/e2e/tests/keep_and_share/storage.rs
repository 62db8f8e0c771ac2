//! Browser storage that is granted, refused, full or missing. No data is lost without a message.

use fwit_e2e::{Browser, PageServer};
use serde_json::json;

use crate::support::clicks::{EXPAND_ROWS_JS, click_button};
use crate::support::runs::RUN_TIMEOUT;

/// Runs a simulated cluster for this number of seconds, and returns the run's id.
const SIMULATE_RUN_SCRIPT: &str = "const plan = fwit.preset('three regions');
    plan.load.duration_s = args[0];
    return (await fwit.start(plan)).id;";

/// Waits for a notice that contains this text.
fn wait_for_notice(browser: &Browser, text: &str) {
    let notice = format!(
        "[...document.querySelectorAll('.notice, .note')].some((n) => n.innerText.includes('{text}'))"
    );
    browser.wait_for(&notice, RUN_TIMEOUT).unwrap();
}

fn simulate_run(browser: &Browser, seconds: u32) -> String {
    let id = browser.eval(SIMULATE_RUN_SCRIPT, &[json!(seconds)]).unwrap();
    id.as_str().unwrap().to_string()
}

/// Checks that the run can be opened, and is in the list.
fn assert_run_in_library(browser: &Browser, id: &str) {
    browser.eval("location.hash = args[0];", &[json!(format!("#/run/{id}"))]).unwrap();
    browser.wait_for("document.querySelector('.result .tiles')", RUN_TIMEOUT).unwrap();
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    browser
        .wait_for(&format!("({EXPAND_ROWS_JS}, document.getElementById('row-{id}'))"), RUN_TIMEOUT)
        .unwrap();
}

#[test]
fn persistent_storage_request_reports_denial_and_grant() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let id = simulate_run(&browser, 5);
    assert_run_in_library(&browser, &id);
    click_button(&browser, "Protect saved runs");
    wait_for_notice(&browser, "The browser said no.");
    let grant = json!({ "permissions": ["durableStorage"], "origin": page.origin() });
    browser.send_devtools_command("Browser.grantPermissions", &grant).unwrap();
    click_button(&browser, "Protect saved runs");
    wait_for_notice(&browser, "keeps your runs until you delete them");
    let gone = "[...document.querySelectorAll('button')]
        .find((b) => b.textContent.startsWith('Protect saved runs')).disabled";
    browser.wait_for(gone, RUN_TIMEOUT).unwrap();
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn run_exceeding_storage_quota_is_reported_and_still_viewable() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let quota = |bytes: Option<u32>| {
        let mut params = json!({ "origin": page.origin() });
        if let Some(bytes) = bytes {
            params["quotaSize"] = json!(bytes);
        }
        browser.send_devtools_command("Storage.overrideQuotaForOrigin", &params).unwrap();
    };
    quota(Some(20_000));
    let id = simulate_run(&browser, 60);
    wait_for_notice(&browser, "no storage space left for this run");
    assert_run_in_library(&browser, &id);
    let file = browser.eval("return (await fwit.run(args[0])).format;", &[json!(id)]).unwrap();
    assert_eq!(file, "fwit-run");
    wait_for_notice(&browser, "1 run could not be stored");
    let page_text = browser.eval("return document.body.innerText;", &[]).unwrap().to_string();
    assert!(page_text.contains("not stored") && !page_text.contains("Kept in this"), "{page_text}");
    let may_leave = "return dispatchEvent(new Event('beforeunload', { cancelable: true }));";
    assert_eq!(browser.eval(may_leave, &[]).unwrap(), false);
    click_button(&browser, "Download");
    wait_for_notice(&browser, "1 run in");
    quota(None);
}

#[test]
fn page_works_without_indexeddb_and_warns_that_runs_are_not_saved() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    // Simulates browsers and private windows without storage.
    let without = "Object.defineProperty(window, 'indexedDB', { value: undefined });";
    let script = json!({ "source": without });
    browser.send_devtools_command("Page.addScriptToEvaluateOnNewDocument", &script).unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    wait_for_notice(&browser, "runs last until the page closes");
    let id = simulate_run(&browser, 5);
    wait_for_notice(&browser, "The run is not kept in this browser.");
    assert_run_in_library(&browser, &id);
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn cancelled_and_restarted_export_downloads_once() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let ids = [simulate_run(&browser, 5), simulate_run(&browser, 6)];
    ids.iter().for_each(|id| assert_run_in_library(&browser, id));
    // The clicks follow each other in microtasks, so the browser reads no file in between.
    let clicks = "window.saved = [];
        const make = URL.createObjectURL;
        URL.createObjectURL = (blob) => {
            if (blob.type === 'application/zip') saved.push(blob);
            return make.call(URL, blob);
        };
        const press = async (label) => {
            for (let i = 0; i < 1000; i++) {
                const all = [...document.querySelectorAll('main button')];
                const button = all.find((b) => b.textContent.startsWith(label));
                if (button) return button.click();
                await null;
            }
            throw new Error(`no ${label}`);
        };
        await press('Export all'); await press('Cancel'); await press('Export all');";
    browser.eval(clicks, &[]).unwrap();
    wait_for_notice(&browser, "The export was cancelled");
    wait_for_notice(&browser, "2 runs in");
    assert_eq!(browser.eval("return saved.length;", &[]).unwrap(), json!(1));
}

#[test]
fn an_aborted_transaction_is_not_taken_for_full_storage() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let abort_after_last_write = "for (const name of ['add', 'put']) {
        const write = IDBObjectStore.prototype[name];
        IDBObjectStore.prototype[name] = function (...values) {
            const request = write.apply(this, values);
            if (this.name === 'cards') request.addEventListener('success', () => this.transaction.abort());
            return request;
        };
    }";
    browser.eval(abort_after_last_write, &[]).unwrap();
    simulate_run(&browser, 5);
    wait_for_notice(&browser, "the transaction was aborted");
}

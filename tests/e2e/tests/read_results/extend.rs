//! An experiment that was interrupted by a reload continues, and more pairs are added after its
//! result was seen.

use std::time::Duration;

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::{Value, json};

const WAIT_TIMEOUT: Duration = Duration::from_secs(120);

#[test]
fn experiment_resumes_after_reload_and_can_be_extended() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &["--client-ms", "20"]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    let nodes = cluster.plan_nodes_json();
    let experiment = json!({
        "format": "fwit-experiment", "version": 3, "name": "cut off",
        "base": {
            "cluster": { "dialect": "insi", "nodes": nodes },
            "load": { "entities": 4, "think_ms": 120 },
            "mix": { "set": 1, "get": 1 },
        },
        "arms": [
            { "name": "sticky", "changes": { "disable_leader_stickiness": false } },
            { "name": "not sticky", "changes": { "disable_leader_stickiness": true } },
        ],
        "design": { "pairs": 4, "period_s": 2.0, "settle_s": 0.5, "extendable": true },
    });
    // Suppress the confirmation that the page shows before it is closed during an experiment. An
    // observer sees every text of the progress, which polling could miss.
    let script = "addEventListener('beforeunload', (e) => e.stopImmediatePropagation(), true);
        const hasBegun = () => /now pair [34]/.test(document.querySelector('.progress-phase')?.textContent);
        new MutationObserver(() => { window.hasTwoPairs ||= hasBegun(); })
            .observe(document.body, { subtree: true, childList: true, characterData: true });
        fwit.experiment(args[0]).catch(() => {});";
    browser.eval(script, std::slice::from_ref(&experiment)).unwrap();
    browser.wait_for("window.hasTwoPairs", WAIT_TIMEOUT).unwrap();
    browser.open("about:blank").unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("document.querySelector('a[href^=\"#/experiment/\"]')", WAIT_TIMEOUT).unwrap();
    browser.eval("document.querySelector('a[href^=\"#/experiment/\"]').click();", &[]).unwrap();
    let button = "[...document.querySelectorAll('.more-pairs button')]
        .find((b) => b.textContent.includes('Resume'))";
    browser.wait_for(button, WAIT_TIMEOUT).unwrap();
    let article_text_script = "return document.querySelector('article').innerText;";
    let text = browser.eval(article_text_script, &[]).unwrap();
    let text = text.as_str().unwrap();
    assert!(text.contains("closed or reloaded") && text.contains("of 4 pairs valid"), "{text}");
    let id = browser.eval("return location.hash.split('/').pop();", &[]).unwrap();
    browser.eval(&format!("{button}.click();"), &[]).unwrap();
    browser.wait_for("location.hash === '#/experiment'", WAIT_TIMEOUT).unwrap();
    browser.wait_for("location.hash.startsWith('#/experiment/')", WAIT_TIMEOUT).unwrap();

    let script = "window.over = null;
        fwit.extend(args[0], 2).then((e) => { window.over = { e }; }, (error) => \
        { window.over = { error: String(error) }; });";
    browser.eval(script, std::slice::from_ref(&id)).unwrap();
    browser.wait_for("window.over", WAIT_TIMEOUT).unwrap();
    assert_eq!(browser.eval("return over.error ?? null;", &[]).unwrap(), Value::Null);
    let article_text_script = browser.eval("return JSON.stringify(over.e);", &[]).unwrap();
    let done: Value = serde_json::from_str(article_text_script.as_str().unwrap()).unwrap();
    assert_eq!(
        (&done["id"], &done["extended"], &done["ended"]),
        (&id, &json!([4]), &json!("completed"))
    );
    let good = |p: &&Value| p["invalid"].is_null();
    let periods = done["periods"].as_array().unwrap();
    let pairs: std::collections::BTreeSet<u64> =
        periods.iter().filter(good).map(|p| p["pair"].as_u64().unwrap()).collect();
    println!("{} periods, {pairs:?} count: {}", periods.len(), done["comparisons"][0]["headline"]);
    assert!(periods.len() >= 12 && pairs.contains(&4) && pairs.contains(&5), "{pairs:?}");
    assert!(done["comparisons"][0]["primaries"][0]["p_valid"] == json!(false));
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

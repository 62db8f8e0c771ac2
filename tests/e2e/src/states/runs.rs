//! Runs in progress, and the library of finished runs.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use super::StateWalker;
use super::results::{STICKY_RUN_ID, non_sticky_run_json, sticky_run_json};
use crate::server::{LatencyProfile, MockServer, MockServerOptions};

/// The live view before, during and after a run.
pub(super) fn visit_live_view_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage("#/run")?;
    walker.capture_when_text("idle", "No run is in progress")?;

    // The warm-up does not end and no request gets a response, so that the page does not depend on
    // the speed of this machine.
    let server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
        Duration::from_secs(600),
    )))?;
    let url = server.url("127.0.0.1");
    walker.add_text_replacement(&url, "http://server");
    let node = json!({ "name": "n1", "url": url });
    let plan = json!({ "name": "warms up", "cluster": { "dialect": "insi", "nodes": [node] }, "mix": { "get": 1 },
        "load": { "entities": 20, "warmup_s": 3000, "duration_s": 1, "timeout_ms": 100_000 } });
    start_in_background(walker, "start", &plan)?;
    let begun = "document.querySelector('[data-phase=warmup], [data-phase=warming]') && \
                 states.says('left')";
    walker.capture_dynamic_when("warm-up", begun)?;
    walker.navigate("#/")?;
    walker.capture_when("form-meanwhile", "states.says('A run is in progress')")?;
    walker.navigate("#/run")?;
    walker.wait_for("states.says('Stop')")?;
    walker.run_user_script("click('Stop');", &[])?;
    walker.wait_for("document.documentElement.dataset.fwit === 'done'")?;

    // An experiment on the same server, in its first period.
    let experiment = json!({ "format": "fwit-experiment", "version": 1, "name": "under way", "base": plan,
        "arms": [{ "name": "a", "changes": {} }, { "name": "b", "changes": { "load.entities": 10 } }],
        "design": { "pairs": 6, "period_s": 1000, "settle_s": 500 } });
    start_in_background(walker, "experiment", &experiment)?;
    walker.capture_dynamic_when(
        "experiment-under-way",
        "document.querySelector('.progress-phase')?.textContent.includes('now pair')",
    )?;
    walker.run_user_script("click('Stop');", &[])?;
    walker.wait_for("document.documentElement.dataset.fwit !== 'running'")?;

    let fast_server = MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
        Duration::from_millis(20),
    )))?;
    let url = fast_server.url("127.0.0.1");
    walker.add_text_replacement(&url, "http://server");
    let node = json!({ "name": "n1", "url": url });
    let plan = json!({ "name": "answers", "cluster": { "dialect": "insi", "nodes": [node] }, "mix": { "get": 1, "set": 1 },
        "load": { "entities": 4, "warmup_s": 3000, "duration_s": 1 } });
    walker.load_with_empty_storage("#/runs")?;
    start_in_background(walker, "start", &plan)?;
    let both = "states.all('main .table tbody tr').length >= 2 && states.all('figure').length";
    walker.capture_dynamic_when("answers", both)?;
    walker.run_user_script("click('Nodes and clients');", &[])?;
    walker.capture_dynamic_when("nodes", "document.getElementById('nodes')")?;
    walker.run_user_script("click('Stop');", &[])?;
    walker.wait_for("document.documentElement.dataset.fwit === 'done'")?;

    // A run from start to result, and the live view after its end.
    walker.load_with_empty_storage("#/runs")?;
    sticky_run_json(walker)?;
    walker.capture_when(
        "result-after-the-run",
        "location.hash.startsWith('#/run/') && document.querySelector('#summary')",
    )?;
    walker.navigate("#/run")?;
    walker.capture_when_text("over", "is over")?;
    Ok(())
}

/// Starts a run or an experiment without waiting for its end.
fn start_in_background(walker: &StateWalker<'_>, api_function: &str, plan: &Value) -> Result<()> {
    walker
        .run_user_script(
            "window.over = fwit[args[0]](args[1]).catch(() => {});",
            &[json!(api_function), plan.clone()],
        )
        .map(drop)
}

pub(super) fn visit_library_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage("#/runs")?;
    walker.capture_when_text("empty", "No runs yet")?;
    let files = [
        sticky_run_json(walker)?,
        non_sticky_run_json(walker)?,
        walker.simulated_run_json("ten clients", &json!({ "load": { "entities": 10 } }))?,
    ];
    walker.load_with_empty_storage("#/runs")?;
    walker.import_files_into_library(&files)?;
    walker.navigate("#/runs")?;
    walker.capture_when("three-runs", "states.all('main tbody tr').length === 3")?;
    walker
        .run_user_script("for (const box of all('main tbody input').slice(1)) box.click();", &[])?;
    walker.capture_when_text("two-chosen", "Compare 2 runs")?;
    walker.run_user_script(
        "for (const row of all('main tbody tr')) if (row.textContent.includes('ten')) \
         click('Delete', row);",
        &[],
    )?;
    walker.capture_when("deleted", "states.notice('was deleted')")?;
    walker.run_user_script("click('Undo');", &[])?;
    walker
        .capture_when("undone", "states.all('main tbody tr').length === 3 && !states.notice('')")?;
    // Open a broken file, a file with an existing id, and several files at once.
    walker.run_user_script(
        "give('Open files', [['broken.json', args[0].slice(0, 1000)]]);",
        &[json!(files[0])],
    )?;
    walker.capture_when("broken-file", "states.notice('was not opened')")?;
    walker.run_user_script("click('Close', document.querySelector('.notices'));", &[])?;
    let mut other: Value = serde_json::from_str(&files[0])?;
    other["name"] = json!("another of the same id");
    other["plan"]["seed"] = json!(2);
    walker.run_user_script(
        "give('Open files', [['other.json', args[0]], ['same.json', args[1]]]);",
        &[json!(other.to_string()), json!(files[1])],
    )?;
    walker.capture_when(
        "same-id",
        "states.notice('Both are kept') && location.hash.startsWith('#/compare/')",
    )?;
    walker.navigate(&format!("#/run/{STICKY_RUN_ID}"))?;
    walker.wait_for("document.querySelector('#summary')")?;
    walker.run_user_script("click('Delete');", &[])?;
    walker.capture_when(
        "deleted-from-its-result",
        "location.hash === '#/runs' && states.all('main tbody tr').length === 3",
    )?;
    walker.navigate("#/run/none")?;
    walker.capture_when_text("unknown-run", "The run can't be shown")
}

//! Results of runs, comparisons and experiments.

use anyhow::Result;
use serde_json::{Value, json};

use super::StateWalker;
use crate::SHOW_ALL_TABS_JS;

/// The id of the sticky run, which is created first.
pub(super) const STICKY_RUN_ID: &str = "run-1";

/// The run with sticky clients, which has one latency group.
pub(super) fn sticky_run_json(walker: &mut StateWalker<'_>) -> Result<String> {
    walker.simulated_run_json("sticky", &json!({}))
}

/// The run without sticky clients, which has two latency groups.
pub(super) fn non_sticky_run_json(walker: &mut StateWalker<'_>) -> Result<String> {
    sticky_run_json(walker)?;
    walker.simulated_run_json("not sticky", &json!({ "disable_leader_stickiness": true }))
}

/// The result of one run.
pub(super) fn visit_run_result_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage("#/runs")?;
    let sticky_run = sticky_run_json(walker)?;
    let non_sticky_run = non_sticky_run_json(walker)?;
    let outage = json!([{ "node": "leader-far", "at_s": 12, "back_s": 20 }]);
    let outage_changes = json!({
        "cluster": { "sim": null },
        "verify": true,
        "thresholds": ["errors < 0.1%", "get.service.p95 < 500ms", "health = healthy"],
    });
    let sim = walker.run_user_script("return fwit.preset('three regions').cluster.sim;", &[])?;
    let mut cluster = sim;
    cluster["outages"] = outage;
    let mut changes = outage_changes;
    changes["cluster"]["sim"] = cluster;
    let errors = walker.simulated_run_json("outage", &changes)?;
    let open = json!({ "load": { "model": "open", "rate_per_s": 80, "arrivals": "poisson" } });
    let open = walker.simulated_run_json("open load", &open)?;

    walker.load_with_empty_storage("#/runs")?;
    walker.import_files_into_library(&[sticky_run])?;
    walker.capture_when("one-camp", "document.querySelector('#summary')")?;
    walker.import_files_into_library(&[non_sticky_run])?;
    walker.capture_when(
        "two-camps",
        "states.says('not sticky') && document.querySelector('#summary')",
    )?;
    walker.run_user_script(SHOW_ALL_TABS_JS, &[])?;
    walker.run_user_script("choose('Kind of latency', 'response');", &[])?;
    walker.capture_when("response", "states.field('Kind of latency').value === 'response'")?;
    walker.run_user_script("click('p99', document.querySelector('[aria-label=\"Latency by operation\"]')); click('By operation and node');", &[])?;
    walker.capture_when("sorted", "states.all('[aria-sort=descending]').length")?;
    walker.run_user_script(" choose('Operation', 'get');", &[])?;
    walker.capture_when("one-operation", "states.field('Operation').value === 'get'")?;
    walker.run_user_script(
        "for (const item of all('.chart-tools li:last-child button')) item.click();",
        &[],
    )?;
    walker.capture_when(
        "charts-as-tables",
        "states.all('.chart-table').length >= states.all('.chart-tools .menu').length",
    )?;
    walker.run_user_script("const later = all('button').filter((b) => b.textContent === 'Later rows' && !b.disabled); for (const b of later) b.click();", &[])?;
    walker.capture_when("later-rows", "true")?;
    // Close the tables again: they are long, and the next states do not need them.
    walker.run_user_script(
        "for (const item of all('.chart-tools li:last-child button')) item.click();",
        &[],
    )?;
    walker.run_user_script("all('.chart-key')[0].click();
        all('.chart-plot')[1].focus();
        for (const key of ['ArrowRight', 'ArrowRight', '+']) all('.chart-plot')[1].dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));", &[])?;
    walker.capture_when(
        "cursor-and-legend",
        "states.all('.chart-spoken').some((p) => p.textContent)",
    )?;
    walker.run_user_script("click('Rename this run');", &[])?;
    walker.capture_when("renaming", "document.querySelector('form.rename')")?;
    walker.run_user_script("type('Name of the run', 'another name'); click('Rename');", &[])?;
    walker.capture_when(
        "renamed",
        "document.querySelector('.key')?.textContent === 'another name'",
    )?;
    walker.import_files_into_library(&[errors])?;
    walker.run_user_script(SHOW_ALL_TABS_JS, &[])?;
    walker.run_user_script("for (const d of all('details')) d.open = true;", &[])?;
    walker.capture_when_text("errors-thresholds-read-back", "Correctness")?;
    let open_id = parse_file_id(&open)?;
    walker.import_files_into_library(&[open])?;
    walker.capture_when(
        "open-load",
        "document.querySelector('.key')?.textContent === 'open load' && document.querySelector('#summary')",
    )?;
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../crates/import/tests/fixtures");
    let text = std::fs::read_to_string(format!("{folder}/k6/points.json"))?;
    let import = "const ids = await fwit.import(new Blob([args[0]]), { name: 'points.json' });
        location.hash = `#/run/${ids[0]}`;";
    walker.run_user_script(import, &[json!(text)])?;
    walker.wait_for("document.querySelector('.key')?.textContent === 'k6: points'")?;
    walker.run_user_script("click('Details');", &[])?;
    walker.capture_when_text("another-tools", "What this file can't show")?;
    walker.navigate(&format!("#/run/{open_id}"))?;
    walker.wait_for("document.querySelector('.key')?.textContent === 'open load'")?;
    walker.run_user_script("click('Use this plan');", &[])?;
    walker.capture_when(
        "plan-used",
        "location.hash === '#/' && states.field('Name').value === 'open load'",
    )
}

/// Comparisons of two and three runs, with all intervals.
pub(super) fn visit_comparison_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage("#/runs")?;
    let again = json!({ "seed": 2 });
    let files = [
        sticky_run_json(walker)?,
        non_sticky_run_json(walker)?,
        walker.simulated_run_json("sticky again", &again)?,
    ];
    let ids: Vec<String> = files.iter().map(|text| parse_file_id(text)).collect::<Result<_>>()?;
    walker.load_with_empty_storage("#/runs")?;
    walker.import_files_into_library(&files[..2])?;
    let is_ready = "document.querySelector('.dashboard[aria-busy=false] #summary') && !document.querySelector('.busy-line')";
    walker.navigate(&format!("#/compare/{},{}", ids[0], ids[1]))?;
    walker.capture_when("two-runs", is_ready)?;
    walker.run_user_script("click('Repeat to confirm');", &[])?;
    walker.capture_when("repeat", "document.querySelector('#repeat[open] form')")?;
    walker.run_user_script("click('Close', document.getElementById('repeat'));", &[])?;
    walker.run_user_script(SHOW_ALL_TABS_JS, &[])?;
    walker.capture_when("all-tabs", "states.all('.interval').length > 4")?;
    walker.run_user_script(
        "document.querySelector('.edit-runs summary').click(); click('Make baseline');",
        &[],
    )?;
    let swapped = format!("location.hash.includes('/{},{}') && {is_ready}", ids[1], ids[0]);
    walker.capture_when("swapped", &swapped)?;
    walker.run_user_script(
        "type('Label of run 1', 'off'); choose('Kind of latency', 'response');",
        &[],
    )?;
    walker.capture_when("labels-and-response", &format!("states.says('off') && {is_ready}"))?;
    walker.import_files_into_library(&files[2..])?;
    walker.navigate(&format!("#/compare/{}", ids.join(",")))?;
    walker
        .capture_when("three-runs", &format!("states.all('.side').length === 3 && {is_ready}"))?;
    walker.navigate("#/trend")?;
    walker.capture_when(
        "trend",
        "states.all('main figure').length && states.all('main tbody tr').length === 3",
    )?;
    walker.navigate("#/watch")?;
    walker.capture_when_text("nothing-to-watch", "No run in other browsers")?;
    walker.navigate(&format!("#/compare/{},none", ids[0]))?;
    walker.capture_when_text("unknown-run", "The runs can't be compared")
}

fn parse_file_id(text: &str) -> Result<String> {
    let file: Value = serde_json::from_str(text)?;
    Ok(file["id"].as_str().unwrap_or_default().to_owned())
}

/// The set-up of an experiment, and an experiment's result.
pub(super) fn visit_experiment_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage("#/?preset=busy leader")?;
    walker.navigate("#/experiment")?;
    walker.capture_when_text("set-up", "10 pairs")?;
    walker.run_user_script("type('p50', 'half'); click('Start');", &[])?;
    walker.capture_when("problems", "document.querySelector('#start-sentence.wrong')")?;

    let mut base: Value = walker.run_user_script("return fwit.preset('busy leader');", &[])?;
    base["name"] = json!("base");
    base["load"]["entities"] = json!(20);
    let plan = json!({ "format": "fwit-experiment", "version": 1, "name": "sticky or not", "base": base,
        "arms": [
            { "name": "sticky", "changes": { "disable_leader_stickiness": false } },
            { "name": "not sticky", "changes": { "disable_leader_stickiness": true } },
            { "name": "half", "changes": { "load.entities": 10 } },
        ],
        "design": { "pairs": 8, "period_s": 10, "settle_s": 2 } });
    let done = walker.execute_with_fixed_metadata("experiment", &plan, "experiment-1")?;
    walker.load_with_empty_storage("#/runs")?;
    walker.import_files_into_library(&[done])?;
    walker.capture_when("result", "document.querySelector('.board figure')")?;
    walker.run_user_script(SHOW_ALL_TABS_JS, &[])?;
    walker.run_user_script("for (const d of all('details')) d.open = true; field('p99').click();
        const of = field('Operations'); of.selectedIndex = 1; of.dispatchEvent(new Event('change', { bubbles: true }));", &[])?;
    walker
        .capture_when("result-opened", "states.all('details').filter((d) => d.open).length > 2")?;
    walker.run_user_script(
        "for (const item of all('.chart-tools li:last-child button')) item.click();",
        &[],
    )?;
    walker.capture_when(
        "charts-as-tables",
        "states.all('.chart-table').length >= states.all('.chart-tools .menu').length",
    )?;
    walker.run_user_script("click('Use this set-up');", &[])?;
    walker.capture_when(
        "set-up-used",
        "location.hash === '#/experiment' && states.says('against half')",
    )?;
    walker.navigate("#/runs")?;
    walker.capture_when("in-the-library", "states.all('main tbody tr').length === 1")?;
    walker.navigate("#/experiment/none")?;
    walker.capture_when_text("unknown", "The experiment can't be shown")
}

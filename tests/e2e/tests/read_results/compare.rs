//! Compares runs as a user does: selects them in the list, names and colours them, sets the
//! baseline, and exports a report. Also opens a run from the trend.

use fwit_e2e::{Browser, PageServer};
use fwit_plan::plan::{preset_plan, serialization};
use serde_json::{Value, json};

use crate::support::clicks::{EXPAND_ROWS_JS, click_button, fill_field, show_all_tabs};
use crate::support::runs::{RUN_TIMEOUT, merge_plan_changes, start_run, wait_for_run};

/// Runs a simulated minute with this number of clients, and returns the run's id.
fn simulate_one_minute_run(browser: &Browser, name: &str, clients: u32) -> String {
    let text = serialization::plan_to_json(&preset_plan("three regions").unwrap());
    let mut plan: Value = serde_json::from_str(&text).unwrap();
    let load = json!({ "entities": clients, "warmup_s": 2, "duration_s": 60 });
    merge_plan_changes(&mut plan, json!({ "name": name, "load": load }));
    start_run(browser, &plan);
    wait_for_run(browser).2.file.id
}

#[test]
fn operations_with_different_names_are_paired() {
    let page = PageServer::serve().unwrap();
    let browser = crate::support::runs::open_library(&page);
    let first = simulate_one_minute_run(&browser, "first", 20);
    // The same numbers under another operation name, so that a correct pairing shows no change.
    let copy = "const text = JSON.stringify({ ...await fwit.run(args[0]), id: 'copy' });
        await fwit.open(text.replaceAll('\"get\"', '\"GET /a,b/get\"'));
        location.hash = `#/compare/${args[0]},copy`;";
    browser.eval(copy, &[json!(first)]).unwrap();
    let row = "[...document.querySelectorAll('#summary tr')].find((row) => row.cells[0].textContent === 'get')";
    browser
        .wait_for(
            &format!(
                "document.getElementById('pair-0') && {row}?.cells[2].textContent.trim() === '–'"
            ),
            RUN_TIMEOUT,
        )
        .unwrap();
    click_button(&browser, "Pair similar names");
    let paired = format!("{row}?.cells[3]?.textContent === '0 %'");
    browser.wait_for(&paired, RUN_TIMEOUT).unwrap();
    browser.eval("window.old = true; location.reload();", &[]).unwrap();
    let is_persisted =
        format!("!window.old && {paired} && document.getElementById('pair-0').value === 'get'");
    browser.wait_for(&is_persisted, RUN_TIMEOUT).unwrap();
    // With the other run as the baseline, the pair has that run's name.
    let swap = "document.querySelector('button[aria-label^=\"Make baseline\"]:enabled').click();";
    for is_paired in [paired.replace("'get'", "'GET /a,b/get'"), paired.clone()] {
        browser.eval(swap, &[]).unwrap();
        browser.wait_for(&is_paired, RUN_TIMEOUT).unwrap();
    }
    fill_field(&browser, "pair-0", "");
    browser.wait_for(&format!("!({paired})"), RUN_TIMEOUT).unwrap();

    // The list shows each run's summary.
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    browser
        .wait_for(
            "document.querySelector('.row-answer')?.innerText.startsWith('Reads')",
            RUN_TIMEOUT,
        )
        .unwrap();

    // Tag both runs at once.
    browser.eval("document.querySelector('.table-runs thead input').click();", &[]).unwrap();
    browser.wait_for("document.getElementById('tag-all')", RUN_TIMEOUT).unwrap();
    fill_field(&browser, "tag-all", "nightly");
    click_button(&browser, "Add tag");
    browser.eval(EXPAND_ROWS_JS, &[]).unwrap();
    browser
        .wait_for("document.querySelectorAll('.table-runs .tag').length === 2", RUN_TIMEOUT)
        .unwrap();
}

#[test]
fn runs_can_be_labelled_compared_exported_and_viewed_as_trend() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let ids = [("old", 20), ("again", 20), ("more", 40)]
        .map(|(n, e)| simulate_one_minute_run(&browser, n, e));

    // Runs selected in the list are compared in chronological order.
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    let boxes = "document.querySelectorAll('.table-runs tbody input[type=checkbox]')";
    browser.wait_for(&format!("{boxes}.length >= 3"), RUN_TIMEOUT).unwrap();
    let choose = "const rows = [...document.querySelectorAll('.table-runs tbody tr')];
        for (const id of args) rows.find((row) => row.querySelector(`a[href$='${id}']`))
            .querySelector('input[type=checkbox]').click();";
    browser.eval(choose, &ids.clone().map(Value::from)).unwrap();
    click_button(&browser, "Compare 3 runs");
    browser.wait_for("document.querySelectorAll('.side').length === 3", RUN_TIMEOUT).unwrap();

    // The third run gets a name and a colour, and becomes the baseline. This survives a reload.
    browser.eval("document.querySelector('.edit-runs').open = true;", &[]).unwrap();
    fill_field(&browser, "side-name-2", "forty");
    browser.eval("document.getElementById('side-look-2').click();", &[]).unwrap();
    let navy = "document.querySelector('.signs input[aria-label=navy]')";
    browser.wait_for(navy, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{navy}.click();"), &[]).unwrap();
    let baseline = "document.querySelector('button[aria-label=\"Make baseline: forty\"]')";
    browser.wait_for(baseline, RUN_TIMEOUT).unwrap();
    browser.eval(&format!("{baseline}.click();"), &[]).unwrap();
    let address = format!(
        "location.hash === '#/compare/{},{},{}?names=forty,,&colors=7,1,2&lines=3,1,2'",
        ids[2], ids[0], ids[1]
    );
    browser.wait_for(&address, RUN_TIMEOUT).unwrap();
    browser.eval("location.reload();", &[]).unwrap();
    browser.wait_for(&format!("window.fwit && {address}"), RUN_TIMEOUT).unwrap();
    show_all_tabs(&browser);
    let ready = "document.querySelector('.interval') && !document.querySelector('.busy-line') && \
                 document.querySelector('#numbers table thead').innerText.includes('forty')";
    browser.wait_for(ready, RUN_TIMEOUT).unwrap();
    let key = "document.querySelector('.key.series-7')?.innerText === 'forty'";
    browser.wait_for(key, RUN_TIMEOUT).unwrap();

    // The report has the page's numbers, and no script.
    let catch = "const make = URL.createObjectURL;
        URL.createObjectURL = (blob) => { window.saved = blob; return make.call(URL, blob); };
        HTMLAnchorElement.prototype.click = () => {};";
    browser.eval(catch, &[]).unwrap();
    click_button(&browser, "Save report (HTML)");
    browser.wait_for("window.saved", RUN_TIMEOUT).unwrap();
    let cells = "const cells = (table) => [...table.querySelectorAll('tbody td')]
            .map((cell) => cell.textContent.replace(/\\s/g, ''));
        const report = new DOMParser().parseFromString(await saved.text(), 'text/html');
        return [cells(document.querySelector('#numbers table')),
            cells(report.querySelector('#numbers table')), report.scripts.length];";
    let found = browser.eval(cells, &[]).unwrap();
    assert!(found[0].as_array().unwrap().len() > 20 && found[2] == json!(0), "{found}");
    assert_eq!(found[0], found[1]);

    // A time range selected with the keyboard restricts the comparison, and the chart keeps the
    // focus.
    let keys = "const plot = document.querySelector('.tab-parts #time .chart-plot');
        const key = (key, shiftKey = false) =>
            plot.dispatchEvent(new KeyboardEvent('keydown', { key, shiftKey, bubbles: true }));
        plot.scrollIntoView(); plot.focus();
        // The cursor moves once the chart is drawn.
        while (!plot.closest('figure').querySelector('.chart-place')) {
            key('Home');
            await new Promise(requestAnimationFrame);
        }
        for (let i = 0; i < 4; i++) key('ArrowRight', true);
        key('Enter');";
    browser.eval(keys, &[]).unwrap();
    let part = "location.hash.includes('at=2-7')";
    browser.wait_for(part, RUN_TIMEOUT).unwrap();
    browser.wait_for("document.activeElement.matches('.chart-plot')", RUN_TIMEOUT).unwrap();
    click_button(&browser, "Reset");
    browser.wait_for(&format!("!{part}"), RUN_TIMEOUT).unwrap();

    // The trend shows that the plan changed, and selecting a point with the keyboard opens its run.
    click_button(&browser, "Show trend");
    browser
        .wait_for("document.querySelectorAll('.trend .chart-plot').length === 2", RUN_TIMEOUT)
        .unwrap();
    let newest = browser.eval("return document.querySelector('#summary tbody tr').innerText;", &[]);
    assert!(newest.unwrap().as_str().unwrap().contains("Clients: 20 → 40"));
    let keys = "const plot = document.querySelector('.trend .chart-plot');
        plot.focus();
        for (const key of ['Home', 'ArrowRight', 'Enter'])
            plot.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
        return location.hash;";
    let second = format!("#/run/{}", ids[1]);
    browser.wait_for(&format!("(() => {{ {keys} }})() === '{second}'"), RUN_TIMEOUT).unwrap();
}

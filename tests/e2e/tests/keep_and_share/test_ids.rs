//! Results belong to their tests: after renames, in backups, and as copies of one measurement.

use fantoccini::key::Key;
use fwit_e2e::keyboard::Keyboard;
use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use crate::keep_and_share::library::{click_row_button, set_tags_and_note};
use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{
    BOX, EXPAND_ROWS_JS, choose, click_button, fill_field, type_into, wait_for_text,
};
use crate::support::plain_server;

fn open_page(page: &PageServer, route: &str) -> Browser {
    let browser = Browser::start().unwrap();
    browser.resize_viewport(1280, 900).unwrap();
    browser.open(&page.url(route)).unwrap();
    wait(&browser, "window.fwit && document.querySelector('main h1')");
    browser
}

fn go(browser: &Browser, hash: &str) {
    browser.eval("location.hash = args[0];", &[hash.into()]).unwrap();
}

/// Waits until the list has these names, with all rows expanded. A run of a test begins with `-`.
fn wait_for_list(browser: &Browser, names: &[&str]) {
    let rows = "[...document.querySelectorAll('.table-runs tbody tr')]
        .map((row) => (row.matches('.is-child') ? '-' : '') + row.querySelector('th > a')?.innerText).join('|')";
    wait(
        browser,
        &format!(
            "(location.hash = '#/runs', {EXPAND_ROWS_JS}, {rows} === {})",
            json!(names.join("|"))
        ),
    );
}

/// Presses Start, and returns the address of the result.
fn start(browser: &Browser) -> String {
    click_button(browser, "Start");
    wait(browser, "/^#\\/(run|compare)\\/./.test(location.hash) && location.hash")
        .as_str()
        .unwrap()
        .into()
}

fn simulate(browser: &Browser, name: &str) -> String {
    let script = "const plan = { ...fwit.preset('three regions'), name: args[0] };
        plan.load.duration_s = 3;
        return (await fwit.start(plan)).id;";
    browser.eval(script, &[name.into()]).unwrap().as_str().unwrap().into()
}

fn rename_from_menu(browser: &Browser, id: &str, name: &str) {
    click_row_button(browser, "Rename", id);
    wait(browser, "document.activeElement.matches('.rename input')");
    Keyboard(browser).type_text(name).unwrap();
    Keyboard(browser).press_combination(&[Key::Enter]).unwrap();
}

fn export_all(browser: &Browser) -> Value {
    let catch = "window.saved = null;
        window.make ??= URL.createObjectURL;
        URL.createObjectURL = (blob) => {
            if (blob.type === 'application/zip') window.saved = blob;
            return make.call(URL, blob);
        };";
    browser.eval(catch, &[]).unwrap();
    click_button(browser, "Export all");
    wait(browser, "window.saved && [...new Uint8Array(await saved.arrayBuffer())]")
}

fn drop_file(browser: &Browser, name: &str, bytes: &Value) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    std::fs::write(&path, serde_json::from_value::<Vec<u8>>(bytes.clone()).unwrap()).unwrap();
    browser.eval("document.querySelectorAll('.notice [aria-label=Close]').forEach((close) => close.click());", &[]).unwrap();
    crate::keep_and_share::import::drag_and_drop_files(browser, &[&path]);
    wait_for_text(browser, "runs opened");
}

#[test]
fn the_form_knows_its_test_and_compares_only_plain_runs_of_it() {
    let url = plain_server::serve(|_| ("200 OK", "{}".into()));
    let page = PageServer::serve().unwrap();
    let browser = open_page(&page, "#/");
    let count_requests = "window.asked = 0; navigator.storage.persist = async () => ++asked < 0;";
    browser.eval(count_requests, &[]).unwrap();
    let paste = |name: &str| {
        fill_field(&browser, BOX, &format!("curl {url}/a\ncurl {url}/b"));
        wait(&browser, "document.getElementById('f-add')");
        type_into(&browser, "f-name", name);
        for (id, text) in
            [("f-load-duration", "1"), ("f-load-warmup", "0"), ("f-load-clients", "4")]
        {
            fill_field(&browser, id, text);
        }
    };
    paste("orders");
    let first = start(&browser);

    go(&browser, "#/");
    wait_for_text(&browser, "compared with the previous run");
    type_into(&browser, "f-load-clients", "3");
    type_into(&browser, "f-load-duration", "2");
    assert!(start(&browser).starts_with(&first.replace("/run/", "/compare/")));
    let shown = text_of(&browser, ".compare:has(.answer)").to_lowercase();
    assert!(shown.contains("clients") && shown.contains("duration"), "{shown}");

    wait_for_list(&browser, &["orders", "-Run 2", "-Run 1"]);
    click_button(&browser, "Edit");
    choose(&browser, "Find capacity");
    fill_field(&browser, "f-max_rate", "20");
    click_button(&browser, "Start");
    wait(&browser, "fwit.live()?.answers > 0");
    browser.eval("fwit.stop();", &[]).unwrap();
    wait(&browser, "location.hash.startsWith('#/run/')");

    go(&browser, "#/");
    choose(&browser, "Steady");
    click_button(&browser, "New test");
    wait(&browser, "!document.querySelector('form [aria-busy=true], .request')");
    paste("orders");
    assert!(start(&browser).starts_with("#/run/"));
    wait_for_list(&browser, &["orders", "orders", "-Run 3", "-Run 2", "-Run 1"]);
    assert_eq!(browser.eval("return asked;", &[]).unwrap(), 1);
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn a_run_keeps_its_number_and_can_be_moved() {
    let page = PageServer::serve().unwrap();
    let browser = open_page(&page, "#/runs");
    let [first, second, third, other] = ["a", "a", "a", "b"].map(|name| simulate(&browser, name));
    wait_for_list(&browser, &["b", "a", "-Run 3", "-Run 2", "-Run 1"]);
    rename_from_menu(&browser, &second, "nightly");
    click_row_button(&browser, "Delete", &first);
    wait_for_list(&browser, &["b", "a", "-Run 3", "-Run 2, nightly"]);

    wait(&browser, &format!("!document.getElementById('row-{third}').click()"));
    click_button(&browser, "Trend");
    wait(&browser, &format!("location.hash === '#/trend/{third},{second}'"));
    go(&browser, "#/runs?q=%22run%203%22");
    wait(
        &browser,
        &format!(
            "document.querySelectorAll('.table-runs tbody tr').length === 1 && document.getElementById('row-{third}')"
        ),
    );

    wait_for_list(&browser, &["b", "a", "-Run 3", "-Run 2, nightly"]);
    click_row_button(&browser, "Move to another test", &other);
    let test_of_a = wait(
        &browser,
        "[...document.querySelectorAll('#move[open] option')].find((o) => o.text.startsWith('a '))?.value",
    );
    fill_field(&browser, "move-test", test_of_a.as_str().unwrap());
    crate::accessibility::axe::assert_accessible(&browser);
    click_button(&browser, "Move");
    wait_for_list(&browser, &["b", "-Run 4", "-Run 3, a", "-Run 2, nightly"]);

    // An open result follows another tab.
    let list_tab = browser.open_tab_returning_previous().unwrap();
    browser.open(&page.url(&format!("#/run/{third}"))).unwrap();
    wait(&browser, "document.querySelector('.result')");
    let result_tab = browser.open_tab_returning_previous().unwrap();
    browser.switch_to_tab(list_tab).unwrap();
    let delete_two =
        "args.forEach((id) => document.querySelector(`#row-${id}:not(:checked)`)?.click());
        document.getElementById(`row-${args[0]}`).focus();";
    browser.eval(delete_two, &[json!(second), json!(third)]).unwrap();
    Keyboard(&browser).press_combination(&[Key::Delete]).unwrap();
    wait_for_list(&browser, &["b"]);
    browser.switch_to_tab(result_tab).unwrap();
    wait_for_text(&browser, "The run can't be shown");
}

#[test]
fn backups_give_the_same_library_in_any_order_and_twice() {
    let page = PageServer::serve().unwrap();
    let browser = open_page(&page, "#/runs");
    let ids = ["a", "a", "a", "b"].map(|name| simulate(&browser, name));
    wait_for_list(&browser, &["b", "a", "-Run 3", "-Run 2", "-Run 1"]);
    click_row_button(&browser, "Delete", &ids[0]);
    wait_for_list(&browser, &["b", "a", "-Run 3", "-Run 2"]);
    set_tags_and_note(&browser, &ids[1], "old", "to be removed");
    let earlier = export_all(&browser);
    set_tags_and_note(&browser, &ids[1], "new", "");
    rename_from_menu(&browser, &ids[1], "renamed");
    let names = ["b", "a", "-Run 3", "-Run 2, renamed"];
    wait_for_list(&browser, &names);
    let later = export_all(&browser);
    let expected = text_of(&browser, ".table-runs");

    for backups in [[&earlier, &later, &later], [&later, &earlier, &earlier]] {
        let other = open_page(&page, "#/runs");
        backups.iter().for_each(|backup| drop_file(&other, "backup.zip", backup));
        wait_for_list(&other, &names);
        assert_eq!(text_of(&other, ".table-runs"), expected);
        go(&other, &format!("#/compare/{},{}", ids[2], ids[3]));
        assert!(!text_of(&other, ".compare:has(.answer)").contains("backup"));
    }
}

#[test]
fn the_longer_copy_of_a_measurement_replaces_the_shorter_one() {
    let page = PageServer::serve().unwrap();
    let browser = open_page(&page, "#/runs");
    let make_files = "const base = fwit.preset('three regions');
        base.load.duration_s = 3;
        const arms = [false, true].map((off) => ({ name: `${off}`, changes: { disable_leader_stickiness: off } }));
        const design = { pairs: 2, period_s: 2, settle_s: 0.5, extendable: true };
        const short = await fwit.experiment({ format: 'fwit-experiment', name: 'x', base, arms, design });
        const run = await fwit.start({ ...base, name: 'r' });
        return [short, await fwit.extend(short.id, 2), { ...run, left_out: ['seconds'] }, run].map((file) => JSON.stringify(file));";
    let files = browser.eval(make_files, &[]).unwrap();
    for order in [[0, 1, 2, 3], [1, 0, 3, 2]] {
        let other = open_page(&page, "#/runs");
        let open_all = "const ids = new Set();
            for (const index of args[1]) ids.add(await fwit.open(args[0][index]));
            const [experiment, run] = await Promise.all([...ids].map((id) => fwit.run(id)));
            return [ids.size, experiment.design.pairs, run.left_out ?? null];";
        assert_eq!(
            other.eval(open_all, &[files.clone(), json!(order)]).unwrap(),
            json!([2, 4, null])
        );
    }
}

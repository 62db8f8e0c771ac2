//! The library of runs: search, labels, sorting, renaming, deleting, undo, export and import.
//! Changes from two tabs do not overwrite each other.

use std::path::Path;
use std::time::Duration;

use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use crate::support::clicks::{EXPAND_ROWS_JS, click_button, fill_field};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// An expression for the names in the list, in order.
const RUN_NAMES_JS: &str = "[...document.querySelectorAll('.table-runs tbody tr:not(.group) th > a')].map((a) => a.innerText)";

/// Opens the list with three runs, one each of oha, wrk and hey. Returns their ids.
fn import_three_runs(browser: &Browser, page: &PageServer) -> Vec<String> {
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/import/tests/fixtures");
    let import = |file: &str| {
        let bytes = std::fs::read(folder.join(file)).unwrap();
        let script = "const blob = new Blob([new Uint8Array(args[0])]);
            return (await fwit.import(blob, { name: args[1] }))[0];";
        let id = browser.eval(script, &[json!(bytes), json!(file)]).unwrap();
        id.as_str().unwrap().to_string()
    };
    let ids: Vec<String> =
        ["oha/get.json", "wrk/latency.txt", "hey/get.csv"].into_iter().map(import).collect();
    wait_for_run_names(browser, 3);
    ids
}

/// Waits until the list has this number of runs, and returns their names.
fn wait_for_run_names(browser: &Browser, count: usize) -> Vec<String> {
    let condition = format!(
        "({EXPAND_ROWS_JS}, true) && {RUN_NAMES_JS}.length === {count} && JSON.stringify({RUN_NAMES_JS})"
    );
    let names = browser.wait_for(&condition, WAIT_TIMEOUT).unwrap();
    serde_json::from_str(names.as_str().unwrap()).unwrap()
}

/// Clicks an item in the menu of a row.
pub fn click_row_button(browser: &Browser, label: &str, id: &str) {
    let row = format!("document.getElementById('row-{id}')?.closest('tr')");
    browser
        .wait_for(
            &format!(
                "{row}?.querySelector('summary').click() ?? {row}?.querySelector('details[open]')"
            ),
            WAIT_TIMEOUT,
        )
        .unwrap();
    let script = format!(
        "await new Promise(requestAnimationFrame);
        const item = [...{row}.querySelectorAll('.menu-item')].find((b) => b.innerText === args[0]);
        item.focus(); item.click();"
    );
    browser.eval(&script, &[label.into()]).unwrap();
}

pub fn set_tags_and_note(browser: &Browser, id: &str, tags: &str, note: &str) {
    click_row_button(browser, "Tags and note", id);
    browser.wait_for("document.querySelector('.labels-dialog[open]')", WAIT_TIMEOUT).unwrap();
    fill_field(browser, "labels-tags", tags);
    fill_field(browser, "labels-note", note);
    click_button(browser, "Save");
    browser.wait_for("!document.querySelector('.labels-dialog[open]')", WAIT_TIMEOUT).unwrap();
}

fn rename_run(browser: &Browser, id: &str, name: &str) {
    click_row_button(browser, "Rename", id);
    browser.wait_for("document.querySelector('.table-runs .rename input')", WAIT_TIMEOUT).unwrap();
    let script = "const field = document.querySelector('.table-runs .rename input');
        field.value = args[0];
        field.dispatchEvent(new Event('input', { bubbles: true }));";
    browser.eval(script, &[json!(name)]).unwrap();
    browser.eval("document.querySelector('.rename button').click();", &[]).unwrap();
    browser.wait_for(&format!("{RUN_NAMES_JS}.includes({})", json!(name)), WAIT_TIMEOUT).unwrap();
}

/// Sends a key event, such as `/` or `Escape`.
fn press_key(browser: &Browser, key: &str) {
    let down = match key {
        "Escape" => json!({ "type": "keyDown", "key": key, "windowsVirtualKeyCode": 27 }),
        _ => json!({ "type": "keyDown", "key": key, "text": key }),
    };
    browser.send_devtools_command("Input.dispatchKeyEvent", &down).unwrap();
    let up = json!({ "type": "keyUp", "key": key });
    browser.send_devtools_command("Input.dispatchKeyEvent", &up).unwrap();
}

fn wait_for_focus(browser: &Browser, id: &str) {
    browser.wait_for(&format!("document.activeElement?.id === '{id}'"), WAIT_TIMEOUT).unwrap();
}

fn location_hash(browser: &Browser) -> Value {
    browser.eval("return location.hash;", &[]).unwrap()
}

#[test]
fn runs_are_found_labelled_sorted_and_renamed() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    let ids = import_three_runs(&browser, &page);

    // Tags and a note. Too long ones are reported, and Escape changes nothing.
    set_tags_and_note(&browser, &ids[0], "Größe, base line", "After the update");
    click_row_button(&browser, "Tags and note", &ids[1]);
    browser.wait_for("document.querySelector('.labels-dialog[open]')", WAIT_TIMEOUT).unwrap();
    fill_field(&browser, "labels-tags", &"x".repeat(41));
    click_button(&browser, "Save");
    let shows_message =
        "document.querySelector('.labels-dialog [role=alert]').innerText.includes('41 characters')";
    browser.wait_for(shows_message, WAIT_TIMEOUT).unwrap();
    press_key(&browser, "Escape");
    browser.wait_for("!document.querySelector('.labels-dialog[open]')", WAIT_TIMEOUT).unwrap();
    browser
        .wait_for(
            &format!("document.activeElement.closest('tr')?.querySelector('#row-{}')", ids[1]),
            WAIT_TIMEOUT,
        )
        .unwrap();
    set_tags_and_note(&browser, &ids[1], "base line", "");

    // Search, filters, and the address that contains them.
    press_key(&browser, "/");
    wait_for_focus(&browser, "runs-search");
    for (search, count) in [
        ("update", 1),
        ("tag:\"base line\"", 2),
        ("tag:grosse", 1),
        ("tool:wrk", 1),
        ("is:imported", 3),
        ("tag:\"base line\" tool:oha", 1),
    ] {
        fill_field(&browser, "runs-search", search);
        wait_for_run_names(&browser, count);
    }
    let count = "document.querySelector('.search-count').innerText.startsWith('1 of 3 runs')";
    browser.wait_for(count, WAIT_TIMEOUT).unwrap();
    let linked = location_hash(&browser);
    assert!(linked.as_str().unwrap().starts_with("#/runs?q=tag"), "{linked}");
    fill_field(&browser, "runs-search", "is:simulated");
    browser.wait_for("document.querySelector('.empty-found')", WAIT_TIMEOUT).unwrap();
    click_button(&browser, "Clear the search");
    wait_for_run_names(&browser, 3);
    wait_for_focus(&browser, "runs-search");
    fill_field(&browser, "runs-search", "x");
    press_key(&browser, "Escape");
    wait_for_run_names(&browser, 3);
    assert_eq!(location_hash(&browser), json!("#/runs"));
    // A tag is a link, and Back returns from it.
    let tag = "[...document.querySelectorAll('.table-runs .tag')].find((t) => t.innerText.includes('Größe'))";
    browser.eval(&format!("({tag}).click();"), &[]).unwrap();
    wait_for_run_names(&browser, 1);
    browser.eval("history.back();", &[]).unwrap();
    wait_for_run_names(&browser, 3);
    browser.eval("location.hash = args[0];", &[linked]).unwrap();
    wait_for_run_names(&browser, 1);
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    wait_for_run_names(&browser, 3);

    // Names are sorted from A to Z, then in reverse. Numbers begin with the largest.
    let head = |name: &str| {
        let item = format!(
            "[...document.querySelectorAll('.library-tools .menu-item')]
                .find((b) => b.textContent.startsWith('{name}'))"
        );
        let before =
            browser.eval(&format!("const it = {item}; it.click(); return it.textContent;"), &[]);
        let order = format!(
            "{item}.textContent !== {} && {item}.textContent.slice({})",
            before.unwrap(),
            name.len()
        );
        browser.wait_for(&order, WAIT_TIMEOUT).unwrap()
    };
    assert_eq!(head("Name"), json!("ascending"));
    let names = wait_for_run_names(&browser, 3);
    let mut sorted = names.clone();
    sorted.sort_by_key(|name| name.to_lowercase());
    assert_eq!(names, sorted);
    assert_eq!(head("Name"), json!("descending"));
    sorted.reverse();
    assert_eq!(wait_for_run_names(&browser, 3), sorted);
    assert_eq!(head("Throughput"), json!("descending"));

    // F2 renames a row. Escape cancels, then another name is saved. The result's header shows the
    // name, with tags and note.
    let f2 = "document.getElementById(args[0]).dispatchEvent(
        new KeyboardEvent('keydown', { key: 'F2', bubbles: true }));";
    browser.eval(f2, &[json!(format!("row-{}", ids[0]))]).unwrap();
    browser.wait_for("document.activeElement?.closest('.rename')", WAIT_TIMEOUT).unwrap();
    press_key(&browser, "Escape");
    wait_for_focus(&browser, &format!("row-{}", ids[0]));
    rename_run(&browser, &ids[0], "Of the night");
    wait_for_focus(&browser, &format!("row-{}", ids[0]));
    let file = browser.eval("return fwit.run(args[0]);", &[json!(ids[0])]).unwrap();
    assert_eq!(file["name"], "Of the night");
    let labels = json!({ "tags": ["Größe", "base line"], "note": "After the update" });
    assert_eq!(file["labels"], labels);
    browser.eval("location.hash = `#/run/${args[0]}`;", &[json!(ids[0])]).unwrap();
    click_button(&browser, "Details");
    let head = "document.querySelector('.key')?.innerText === 'Of the night'
        && document.querySelector('.labels')?.innerText.includes('After the update')";
    browser.wait_for(head, WAIT_TIMEOUT).unwrap();
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn runs_can_be_deleted_restored_exported_and_reimported() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    let ids = import_three_runs(&browser, &page);
    set_tags_and_note(&browser, &ids[2], "kept", "of hey");
    rename_run(&browser, &ids[2], "a / name: with “signs”");
    let names = wait_for_run_names(&browser, 3);

    // Delete one run. The focus moves to the next row, and Undo restores the run.
    let first = browser
        .eval("return document.querySelector('[id^=row-]').id.slice('row-'.length);", &[])
        .unwrap();
    let next = browser.eval("return document.querySelectorAll('[id^=row-]')[1].id;", &[]).unwrap();
    click_row_button(&browser, "Delete", first.as_str().unwrap());
    wait_for_run_names(&browser, 2);
    wait_for_focus(&browser, next.as_str().unwrap());
    click_button(&browser, "Undo");
    assert_eq!(wait_for_run_names(&browser, 3), names);

    // Select a range with Shift and a click. Two runs are deleted at once, and one Undo restores
    // both.
    let click = "const boxes = document.querySelectorAll('.table-runs tbody .choose input');
        boxes[args[0]].dispatchEvent(
            new MouseEvent('click', { bubbles: true, cancelable: true, shiftKey: args[1] }));";
    browser.eval(click, &[json!(1), json!(false)]).unwrap();
    browser.eval(click, &[json!(2), json!(true)]).unwrap();
    click_button(&browser, "Delete");
    assert_eq!(wait_for_run_names(&browser, 1), names[..1]);
    let shows_message = "[...document.querySelectorAll('.notice')].some((n) => n.innerText.includes('2 runs deleted.'))";
    browser.wait_for(shows_message, WAIT_TIMEOUT).unwrap();
    click_button(&browser, "Undo");
    assert_eq!(wait_for_run_names(&browser, 3), names);

    // Export all runs as one zip file.
    let catch = "const make = URL.createObjectURL;
        URL.createObjectURL = (blob) => {
            if (blob.type === 'application/zip') window.saved = blob;
            return make.call(URL, blob);
        };";
    browser.eval(catch, &[]).unwrap();
    click_button(&browser, "Export all");
    browser.wait_for("window.saved", WAIT_TIMEOUT).unwrap();
    let bytes =
        browser.eval("return [...new Uint8Array(await saved.arrayBuffer())];", &[]).unwrap();
    let bytes: Vec<u8> = serde_json::from_value(bytes).unwrap();
    let mut zip = zip::ZipArchive::new(std::io::Cursor::new(bytes)).unwrap();
    assert_eq!(zip.len(), 3);
    for i in 0..3 {
        let file = zip.by_index(i).unwrap();
        let run: Value = serde_json::from_reader(file).unwrap();
        assert_eq!(run["format"], "fwit-run");
    }

    // Delete all runs. Importing the zip file restores them unchanged.
    let all = "document.querySelector('.table-runs thead .choose input').click();";
    browser.eval(all, &[]).unwrap();
    click_button(&browser, "Delete");
    browser
        .wait_for("document.querySelector('.empty h2')?.innerText === 'No runs yet'", WAIT_TIMEOUT)
        .unwrap();
    let import = "return (await fwit.import(saved, { name: 'all.zip' })).sort();";
    let mut expected = ids.clone();
    expected.sort();
    assert_eq!(browser.eval(import, &[]).unwrap(), json!(expected));
    assert_eq!(wait_for_run_names(&browser, 3), names);
    // Importing the zip file again does not add runs.
    assert_eq!(browser.eval(import, &[]).unwrap(), json!(expected));
    assert_eq!(wait_for_run_names(&browser, 3), names);
    let file = browser.eval("return fwit.run(args[0]);", &[json!(ids[2])]).unwrap();
    assert_eq!(file["labels"], json!({ "tags": ["kept"], "note": "of hey" }));
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn edits_in_two_tabs_do_not_overwrite_each_other() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    let ids = import_three_runs(&browser, &page);
    // The first tab has the run open, with its labels in the dialog.
    browser.eval("return fwit.run(args[0]).then(() => 1);", &[json!(ids[0])]).unwrap();
    click_row_button(&browser, "Tags and note", &ids[0]);
    browser.wait_for("document.querySelector('.labels-dialog[open]')", WAIT_TIMEOUT).unwrap();
    fill_field(&browser, "labels-tags", "first");

    let first = browser.open_tab_returning_previous().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    wait_for_run_names(&browser, 3);
    rename_run(&browser, &ids[0], "renamed there");
    set_tags_and_note(&browser, &ids[1], "second", "");
    let second = browser
        .run_webdriver_command("ask for the tab", async |client| client.window().await)
        .unwrap();

    browser.switch_to_tab(first.clone()).unwrap();
    click_button(&browser, "Save");
    browser.wait_for("!document.querySelector('.labels-dialog[open]')", WAIT_TIMEOUT).unwrap();
    let file = browser.eval("return fwit.run(args[0]);", &[json!(ids[0])]).unwrap();
    assert_eq!(
        (&file["name"], &file["labels"]["tags"]),
        (&json!("renamed there"), &json!(["first"]))
    );

    // Both tabs change the same field. The second one to save gets a warning.
    click_row_button(&browser, "Tags and note", &ids[1]);
    browser
        .wait_for("document.getElementById('labels-tags').value === 'second'", WAIT_TIMEOUT)
        .unwrap();
    fill_field(&browser, "labels-tags", "mine");
    browser.switch_to_tab(second).unwrap();
    browser.wait_for(&format!("{RUN_NAMES_JS}.includes('renamed there')"), WAIT_TIMEOUT).unwrap();
    set_tags_and_note(&browser, &ids[1], "theirs", "");
    browser.switch_to_tab(first).unwrap();
    click_button(&browser, "Save");
    let shows_message =
        "document.querySelector('.labels-dialog [role=alert]').innerText.includes('theirs')";
    browser.wait_for(shows_message, WAIT_TIMEOUT).unwrap();
    click_button(&browser, "Save");
    browser.wait_for("!document.querySelector('.labels-dialog[open]')", WAIT_TIMEOUT).unwrap();
    let file = browser.eval("return fwit.run(args[0]);", &[json!(ids[1])]).unwrap();
    assert_eq!(file["labels"]["tags"], json!(["mine"]));
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn database_upgrade_blocked_by_another_tab_is_reported_and_retried() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    // A page of the same origin that has the first version of the database open, like an old fwit.
    browser.open(&page.url("null")).unwrap();
    let hold = "window.held = await new Promise((done, fail) => {
            const opening = indexedDB.open('fwit', 1);
            opening.onupgradeneeded = () => opening.result.createObjectStore('runs');
            opening.onsuccess = () => done(opening.result);
            opening.onerror = fail;
        });";
    browser.eval(hold, &[]).unwrap();
    // Ignore the console error about the missing icon of the text page.
    browser.take_console_errors().unwrap();
    let old = browser.open_tab_returning_previous().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    let shows_message =
        "document.querySelector('.note-warn')?.innerText.includes('close that tab')";
    browser.wait_for(shows_message, WAIT_TIMEOUT).unwrap();
    let new = browser
        .run_webdriver_command("ask for the tab", async |client| client.window().await)
        .unwrap();
    browser.switch_to_tab(old).unwrap();
    browser.eval("held.close();", &[]).unwrap();
    browser.switch_to_tab(new).unwrap();
    browser
        .wait_for(
            "document.querySelector('.empty') && !document.querySelector('.note-warn')",
            WAIT_TIMEOUT,
        )
        .unwrap();

    // This tab closes its database when a newer fwit upgrades it, and reports that on its next
    // access.
    let upgrade = "const db = await new Promise((done, fail) => {
            const opening = indexedDB.open('fwit', 9);
            opening.onsuccess = () => done(opening.result);
            opening.onerror = () => fail(opening.error);
            opening.onblocked = () => fail(new Error('blocked'));
        });
        db.close();";
    browser.eval(upgrade, &[]).unwrap();
    let error = "return fwit.run('none').then(() => '', String);";
    let error = browser.eval(error, &[]).unwrap();
    assert!(error.as_str().unwrap().contains("newer fwit"), "{error}");
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn a_library_of_the_previous_release_is_listed_completely() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("null")).unwrap();
    // The records of the database's version 2, as that release's page has written them.
    let stores = include_bytes!("../../fixtures/library-2.json.gz");
    let restore = "const unpacked = new Blob([new Uint8Array(args[0])]).stream().pipeThrough(new DecompressionStream('gzip'));
        const stores = await new Response(unpacked).json();
        const opening = indexedDB.open('fwit', 2);
        opening.onupgradeneeded = () => Object.entries(stores).forEach(([name, records]) => {
            const store = opening.result.createObjectStore(name);
            records.forEach(([key, value]) => store.put(value, key));
        });
        await new Promise((done) => opening.onsuccess = done);
        opening.result.close();
        return stores.runs.map(([, text]) => JSON.parse(text)).map(({ name, labels }) => [name, ...labels?.tags ?? [], labels?.note ?? '']);";
    let expected: Vec<Vec<String>> =
        serde_json::from_value(browser.eval(restore, &[json!(stores.as_slice())]).unwrap())
            .unwrap();
    assert_eq!((expected.len(), expected.iter().filter(|texts| texts.len() > 2).count()), (6, 3));
    browser.open(&page.url("#/runs")).unwrap();
    wait_for_run_names(&browser, expected.len());
    let rows = browser.eval("return [...document.querySelectorAll('.table-runs tbody tr')].map((row) => row.querySelector('th a').title + row.innerText);", &[]);
    let rows: Vec<String> = serde_json::from_value(rows.unwrap()).unwrap();
    for texts in expected {
        assert!(
            rows.iter().any(|row| texts.iter().all(|text| row.contains(text))),
            "{texts:?} in {rows:?}"
        );
    }
}

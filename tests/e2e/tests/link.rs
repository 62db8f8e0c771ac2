//! Links to results: the address includes the current selection, and another browser shows the same
//! result from the link alone.

use fwit_e2e::{Browser, Page};

use crate::clicks::press;
use crate::runs::PATIENCE;

/// The rows of the table of operations.
const TABLE: &str = "[...document.querySelector('#operations table').rows].map((row) => \
                     [...row.cells].map((cell) => cell.textContent.trim()))";

/// The selected operations.
const CHOSEN: &str = "[...document.querySelectorAll('.selection .chip[aria-pressed=true]')]
    .map((chip) => chip.textContent).join()";

#[test]
fn a_result_is_sent_as_a_link_and_seen_as_it_was_looked_at() {
    let (page, browser) = (Page::serve().unwrap(), Browser::shared().unwrap());
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait("window.fwit", PATIENCE).unwrap();
    let simulate = "const plan = fwit.preset('three regions');
        plan.load.duration_s = 20;
        plan.name = 'to be sent';
        const run = await fwit.start(plan);
        location.hash = `#/run/${run.id}`;
        return run.id;";
    let id = browser.eval(simulate, &[]).unwrap();
    let id = id.as_str().unwrap();
    let op =
        browser.wait("document.querySelector('.selection .chip')?.textContent", PATIENCE).unwrap();
    let op = op.as_str().unwrap();

    // The address changes without a new history entry, and a reload shows the same selection.
    let before = browser.eval("return history.length;", &[]).unwrap();
    press(&browser, "All");
    let look = "document.querySelector('.selection .chip').click();
        const measure = document.querySelector('.result .switch input:not(:checked)');
        measure.click();
        const series = document.querySelector('.chart-key[aria-pressed=true]');
        series.click();";
    browser.eval(look, &[]).unwrap();
    let followed = "/measure=.*op=.*hide=/.test(location.hash) && location.hash";
    let address = browser.wait(followed, PATIENCE).unwrap();
    assert_eq!(browser.eval("return history.length;", &[]).unwrap(), before);
    browser.eval("location.reload();", &[]).unwrap();
    browser.wait(&format!("window.fwit && {CHOSEN} === '{op}'"), PATIENCE).unwrap();
    browser.wait("document.querySelector('.chart-key[aria-pressed=false]')", PATIENCE).unwrap();
    assert_eq!(browser.eval("return location.hash;", &[]).unwrap(), address);
    // Returning from another view also keeps the selection.
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    browser.wait("document.querySelector('.table-runs')", PATIENCE).unwrap();
    browser.eval("history.back();", &[]).unwrap();
    browser.wait(&format!("{CHOSEN} === '{op}'"), PATIENCE).unwrap();

    // The page shows what the link contains before it is copied.
    press(&browser, "Link to this result");
    let link = browser.wait("document.querySelector('.share-link')?.value", PATIENCE).unwrap();
    let link = link.as_str().unwrap().to_string();
    assert!(
        link.len() < 16_000 && link.starts_with(&page.url("#/link?show=all&measure=")),
        "{link}"
    );
    let said = browser.eval("return document.querySelector('.share').innerText;", &[]).unwrap();
    assert!(said.as_str().unwrap().contains("no API key"), "{said}");
    browser.eval("document.querySelector('.share').close();", &[]).unwrap();
    // A worker computes the numbers of the selected operation.
    let selected = format!("{TABLE}.length === 2 && {TABLE}");
    let table = browser.wait(&selected, PATIENCE).unwrap();

    // Another user's browser.
    let other = Browser::start().unwrap();
    other.open(&link).unwrap();
    other.wait("document.querySelector('.from-link')", PATIENCE).unwrap();
    assert_eq!(other.wait(&selected, PATIENCE).unwrap(), table);
    other.wait(&format!("{CHOSEN} === '{op}'"), PATIENCE).unwrap();
    assert_eq!(
        other.eval("return document.querySelector('h1').innerText;", &[]).unwrap(),
        "to be sent"
    );
    press(&other, "Keep it in your library");
    other.wait(&format!("location.hash.startsWith('#/run/{id}?')"), PATIENCE).unwrap();
    other.wait("document.querySelector('.result .labels')", PATIENCE).unwrap();
    other.eval("location.hash = '#/runs';", &[]).unwrap();
    other.wait(&format!("document.getElementById('delete-{id}')"), PATIENCE).unwrap();

    // A truncated link, and an invalid one.
    for (cut, why) in
        [(&link[..link.len() - 300], "cut off"), (&page.url("#/link?run=x"), "no run")]
    {
        other.open("about:blank").unwrap();
        other.open(cut).unwrap();
        let told = format!("document.querySelector('[role=alert]')?.innerText.includes('{why}')");
        other.wait(&told, PATIENCE).unwrap();
    }
    for browser in [&*browser, &other] {
        assert_eq!(browser.console_errors().unwrap(), Vec::<String>::new());
    }
}

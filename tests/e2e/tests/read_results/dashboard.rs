//! The comparison as a dashboard: its first screen, the filter bar, and sharing it as a link or a
//! file.

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::{Value, json};

use crate::support::clicks::{choose, click_button, fill_field, open_detail};
use crate::support::runs::{RUN_TIMEOUT, open_library, wait_for_successes};

/// True when the comparison matches the filter bar, and has its confidence intervals.
const IS_READY_JS: &str = "document.querySelector('.compare .dashboard[aria-busy=false]') && \
    !document.querySelector('.busy-line')";

/// The headline, and the text of each chart of the board and of the main table.
const CONTENT_JS: &str =
    "return [...document.querySelectorAll('.answer, .board .chart-sentence, #summary .table')]
    .map((element) => element.textContent);";

pub fn wait(browser: &Browser, condition: &str) -> Value {
    browser.wait_for(condition, RUN_TIMEOUT).unwrap()
}

pub fn text_of(browser: &Browser, selector: &str) -> String {
    wait(browser, &format!("document.querySelector({selector:?})?.innerText"))
        .as_str()
        .unwrap()
        .into()
}

/// Waits until the URL has this parameter and the dashboard follows it, and returns its content.
pub fn content_with(browser: &Browser, parameter: &str) -> Vec<String> {
    wait(browser, &format!("location.hash.includes('{parameter}') && {IS_READY_JS}"));
    serde_json::from_value(browser.eval(CONTENT_JS, &[]).unwrap()).unwrap()
}

/// Compares two simulated runs, of which the second is not sticky and loses its leader.
fn open_simulated_comparison(browser: &Browser, duration_s: u32) {
    let script = "const plan = fwit.preset('three regions');
        Object.assign(plan, { name: 'nightly' });
        Object.assign(plan.load, { duration_s: args[0], warmup_s: 2 });
        const first = await fwit.start(plan);
        plan.disable_leader_stickiness = true;
        Object.assign(plan.cluster.sim, { outages: [{ node: 'leader-far', at_s: 22, back_s: 27 }] });
        const second = await fwit.start(plan);
        location.hash = `#/compare/${first.id},${second.id}`;";
    browser.eval(script, &[duration_s.into()]).unwrap();
    wait(browser, IS_READY_JS);
}

/// Whether each element that a selector matches first is completely inside the window.
pub fn is_on_first_screen(browser: &Browser, selectors: &[&str]) -> Value {
    let script = "scrollTo(0, 0);
        await new Promise(requestAnimationFrame);
        return args.map((selector) => {
            const box = document.querySelector(selector).getBoundingClientRect();
            return box.height > 0 && box.bottom <= innerHeight && box.right <= innerWidth;
        });";
    browser.eval(script, &selectors.iter().map(|s| json!(s)).collect::<Vec<_>>()).unwrap()
}

pub fn shared_link(browser: &Browser) -> String {
    click_button(browser, "Share");
    let link = wait(browser, "document.querySelector('.share-link')?.value");
    link.as_str().unwrap().into()
}

/// Where the filters and the tiles are.
pub fn layout_of(browser: &Browser) -> Value {
    let script = "return [...document.querySelectorAll('.filter-bar, .tile')].map((part) => {
        const { left, top } = part.getBoundingClientRect();
        return [Math.round(left + scrollX), Math.round(top + scrollY)];
    });";
    browser.eval(script, &[]).unwrap()
}

#[test]
fn comparison_and_run_fit_the_first_screen() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start_headless_shell().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    wait(&browser, "window.fwit");
    browser.resize_viewport(1280, 800).unwrap();
    open_simulated_comparison(&browser, 60);

    let parts = [".answer", ".filter-bar", ".board > :last-child .chart", "#summary"];
    assert_eq!(is_on_first_screen(&browser, &parts), json!([true; 4].to_vec()));
    let headline = text_of(&browser, ".answer");
    assert!(headline.contains("not sticky") && headline.contains("outage"), "{headline}");
    let tiles =
        "return [...document.querySelectorAll('.tile dt')].map((name) => name.textContent.trim());";
    assert_eq!(
        browser.eval(tiles, &[]).unwrap(),
        json!(["Reads p50", "Writes p50", "Throughput", "Errors"])
    );
    let content = content_with(&browser, "");
    assert!(content[1..4].iter().all(|chart| chart.contains("Outage")), "{content:?}");
    let primary = "return [...document.querySelectorAll('.button-main')].filter((b) => b.checkVisibility()).length;";
    assert_eq!(browser.eval(primary, &[]).unwrap(), 1);
    open_detail(&browser, "plans");
    wait(&browser, "/Leader-sticky\\s+yes → no/.test(document.getElementById('plans').innerText)");
    click_button(&browser, "Summary");

    // Narrow windows have all figures on the first screen, also for a single result.
    browser.resize_viewport(400, 800).unwrap();
    let last_tile = ".board > :last-child .tile:last-child";
    assert_eq!(is_on_first_screen(&browser, &[last_tile]), json!([true]));
    // Without the parameters: the URL follows a change of the tab only after a delay.
    browser.eval("location.hash = '#/run/' + location.hash.split(/[,?]/)[1];", &[]).unwrap();
    wait(&browser, "document.querySelector('.result .chart-plot')");
    assert_eq!(is_on_first_screen(&browser, &[last_tile]), json!([true]));
    browser.resize_viewport(1280, 800).unwrap();
    assert_eq!(is_on_first_screen(&browser, &parts), json!([true; 4].to_vec()));
    let layout = layout_of(&browser);
    fill_field(&browser, "filter-op", "set");
    wait(&browser, "document.querySelector('.answer').innerText.includes('(set)')");
    assert_eq!(layout_of(&browser), layout);
}

#[test]
fn filters_apply_to_every_chart_and_table_move_nothing_and_survive_a_reload() {
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    browser.resize_viewport(1280, 800).unwrap();
    open_simulated_comparison(&browser, 60);
    // The headline, reads, writes, throughput, errors and the table.
    let all = content_with(&browser, "");
    let layout = layout_of(&browser);
    let changed = |parameter: &str| -> Vec<bool> {
        let content = content_with(&browser, parameter);
        assert_eq!(layout_of(&browser), layout, "{parameter}");
        content.iter().zip(&all).map(|(a, b)| a != b).collect()
    };

    fill_field(&browser, "filter-op", "writes ");
    assert_eq!(changed("kind=writes"), [true; 5]);
    fill_field(&browser, "filter-op", "get");
    assert_eq!(changed("op=get"), [true; 5]);
    let table = text_of(&browser, "#summary");
    assert!(table.contains("get") && !table.contains("set"), "{table}");

    click_button(&browser, "Reset");
    choose(&browser, "p99");
    assert_eq!(changed("?percentile=p99"), [false, true, true, false, false, true]);

    fill_field(&browser, "filter-from", "30");
    assert_eq!(changed("at=30-62"), [true; 6]);
    let zoomed = content_with(&browser, "at=30-62");
    browser.eval("window.old = true; location.reload();", &[]).unwrap();
    wait(&browser, "!window.old");
    assert_eq!(content_with(&browser, "at=30-62"), zoomed);

    click_button(&browser, "Reset");
    fill_field(&browser, "filter-node", "leader-far");
    assert!(changed("?node=leader-far").iter().all(|is_changed| *is_changed));
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn four_clicks_lead_from_a_result_to_a_comparison_in_another_browser() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &["--client-ms", "100,5,5"]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.resize_viewport(1280, 800).unwrap();
    let nodes = cluster.nodes_link_param();
    browser.open(&page.url(&format!("#/?nodes={nodes}&demo_rtt=100"))).unwrap();
    assert!(text_of(&browser, ".lead").contains("the nodes are slowed on purpose"));
    choose(&browser, "Yes");
    fill_field(&browser, "f-load-clients", "12");
    // Both runs must last until they are stopped, also on a busy machine.
    fill_field(&browser, "f-load-duration", "600");
    click_button(&browser, "Start");
    let finish = || {
        wait_for_successes(&browser, 200);
        // Longer than the range that is selected below, or that would be the whole run.
        wait(&browser, "fwit.live().elapsed_s >= 8");
        click_button(&browser, "Stop");
    };
    finish();
    wait(&browser, "document.querySelector('.result .tile')");

    click_button(&browser, "Run again with stickiness off");
    wait(&browser, "location.hash === '#/run'");
    finish();
    let headline = text_of(&browser, ".compare .answer");
    // On a busy machine, the browser's delay is as large as the followers' latency.
    let expected = ["Not sticky: ", "Can't tell for "];
    assert!(expected.iter().any(|start| headline.starts_with(start)), "{headline}");
    fill_field(&browser, "filter-op", "reads ");
    fill_field(&browser, "filter-to", "4");
    content_with(&browser, "at=2-6");
    let link = shared_link(&browser);

    let other = Browser::from_pool().unwrap();
    other.open(&link).unwrap();
    let content = content_with(&other, "kind=reads");
    let own = content_with(&browser, "kind=reads");
    // Throughput is exact in every link.
    assert_eq!((content.len(), &content[2]), (own.len(), &own[2]));
    assert_eq!(content[0], own[0]);
    assert_eq!(wait(&other, "document.getElementById('filter-to').value"), "4");
    assert_eq!(other.take_console_errors().unwrap(), Vec::<String>::new());

    other.open("about:blank").unwrap();
    other.open(&link[..link.len() - 200]).unwrap();
    assert!(text_of(&other, "main [role=alert]").contains("cut off"));
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_long_runs_are_bucketed_and_shared_as_one_file_that_opens_again() {
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    let script = "const plan = fwit.preset('three regions');
        Object.assign(plan.load, { duration_s: 21600, entities: 3 });
        const ids = [];
        for (const seed of [1, 2]) ids.push((await fwit.start({ ...plan, seed, name: `seed ${seed}` })).id);
        location.hash = `#/compare/${ids}`;";
    browser.eval(script, &[]).unwrap();
    content_with(&browser, "");
    click_button(&browser, "Show or hide data");
    // Buckets of 120 s, without the warm-up.
    assert_eq!(text_of(&browser, ".chart-pages span"), "Rows 1 to 50 of 180");
    fill_field(&browser, "filter-to", "120");
    wait(&browser, "document.querySelector('.chart-pages span').innerText.endsWith('of 120')");
    let before = content_with(&browser, "at=10-130");

    let catch = "const make = URL.createObjectURL;
        URL.createObjectURL = (blob) => { window.saved = blob; return make.call(URL, blob); };";
    browser.eval(catch, &[]).unwrap();
    click_button(&browser, "Share");
    assert!(text_of(&browser, ".share [role=alert]").contains("too much data for a link"));
    click_button(&browser, "Save as one file");
    wait(&browser, "window.saved");
    let report = browser.eval("return await saved.text();", &[]).unwrap();

    let other = Browser::from_pool().unwrap();
    other.open(&page.url("#/")).unwrap();
    wait(&other, "window.fwit");
    let drop = "const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File([args[0]], 'comparison.html'));
        dispatchEvent(new DragEvent('drop', { dataTransfer, cancelable: true }));";
    other.eval(drop, &[report]).unwrap();
    assert_eq!(content_with(&other, "at=10-130"), before);
}

#[test]
fn trend_marks_a_step_and_links_to_the_runs_around_it() {
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    // Copies of one run. From the sixth on, its requests took a quarter longer to send.
    let script = "const plan = fwit.preset('three regions');
        plan.load.duration_s = 10;
        const run = await fwit.start(plan);
        const ids = [...Array(10).keys()].map((n) => `night-${n}`);
        for (const [n, id] of ids.entries()) {
            const window = { ...run.window, measured_s: n < 5 ? 10 : 12.5 };
            await fwit.open(JSON.stringify({ ...run, id, window, started_at: `2026-01-1${n}T00:00:00Z` }));
        }
        location.hash = `#/trend/${ids}`;";
    browser.eval(script, &[]).unwrap();
    let headline = text_of(&browser, ".answer");
    assert!(headline.contains("hroughput") && headline.contains("20 % lower"), "{headline}");
    click_button(&browser, "Details");
    wait(&browser, "document.querySelectorAll('#steps tbody tr').length === 1");
    wait(
        &browser,
        "document.querySelector('.board').textContent.includes('throughput 20 % lower')",
    );
    browser.eval("document.querySelector('#steps a').click();", &[]).unwrap();
    wait(&browser, &format!("location.hash === '#/compare/night-4,night-5' && {IS_READY_JS}"));
}

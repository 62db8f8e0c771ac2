//! The picture of the cluster: live, in the simulated example, and on the way to other loads.

use fantoccini::key::Key;
use fwit_e2e::keyboard::Keyboard;
use fwit_e2e::{Browser, PageServer, TestCluster};

use crate::accessibility::axe::assert_accessible;
use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{choose, click_button, fill_field, reload};

const PICTURE_TEXT: &str = "document.querySelector('.cluster-card .chart-sentence')?.textContent";
const IS_SIMULATED: &str = "document.querySelector('.simulation[aria-busy=false] .tile')";

fn open(page: &PageServer, route: &str) -> Browser {
    let browser = Browser::start_headless_shell().unwrap();
    browser.resize_viewport(1280, 800).unwrap();
    browser.open(&page.url(route)).unwrap();
    browser
}

fn is_true(browser: &Browser, expression: &str) -> bool {
    browser.eval(&format!("return Boolean({expression});"), &[]).unwrap() == true
}

fn press_escape(browser: &Browser) {
    let event = "new KeyboardEvent('keydown', { key: 'Escape', bubbles: true, cancelable: true })";
    browser.eval(&format!("document.activeElement.dispatchEvent({event});"), &[]).unwrap();
}

fn start_both(page: &PageServer, cluster: &TestCluster) -> Browser {
    // The demo's link also works after an earlier visit.
    let browser = open(page, "#/runs");
    wait(&browser, "window.fwit");
    let link = format!("#/?nodes={}&load=light&mix=demo", cluster.nodes_link_param());
    browser.eval("location.hash = args[0];", &[link.into()]).unwrap();
    wait(&browser, "document.getElementById('f-load-duration')?.value === '18'");
    wait(&browser, "document.querySelector('.node-states')?.innerText.includes('leader')");
    fill_field(&browser, "f-load-duration", "300");
    fill_field(&browser, "f-load-warmup", "0");
    click_button(&browser, "Start");
    wait(&browser, &format!("{PICTURE_TEXT}?.includes('writes redirected')"));
    browser
}

#[test]
fn the_live_view_explains_the_run_and_pauses_a_node_after_a_question() {
    let page = PageServer::serve().unwrap();
    let origin = page.url("").trim_end_matches('/').to_owned();
    let cluster = TestCluster::start(3, &["--faults", "--page-origin", &origin]).unwrap();
    let browser = start_both(&page, &cluster);
    assert!(text_of(&browser, ".outcome").contains("keeps reading from its own node"));
    // One timer covers both runs, and counts down from 10:00.
    wait(&browser, "document.querySelector('.progress-left').textContent.startsWith('9:')");
    assert!(is_true(&browser, "/^▶ \\d+ % · /.test(document.title)"));
    assert!(!is_true(&browser, "document.querySelector('.filter-bar')"));
    wait(&browser, "document.querySelectorAll('.node-fault').length === 3");
    assert_accessible(&browser);

    // The leader is in the middle.
    let script = "const button = document.querySelectorAll('.node-fault')[1];
        button.click();
        return button.ariaLabel.split(': ')[1];";
    let leader = browser.eval(script, &[]).unwrap().as_str().unwrap().to_owned();
    wait(&browser, "document.body.innerText.includes('spoil the comparison')");
    assert!(!is_true(&browser, &format!("{PICTURE_TEXT}.includes('pause')")));
    click_button(&browser, "Pause anyway");
    wait(&browser, &format!("{PICTURE_TEXT}.includes('{leader}: ex-leader, pause in effect')"));

    // The first checkpoint is five seconds into the run.
    wait(
        &browser,
        &format!(
            "!{PICTURE_TEXT}.includes('pause in effect') && !document.title.startsWith('▶ 0 ')"
        ),
    );
    reload(&browser);
    wait(&browser, "location.hash.startsWith('#/run/') && document.querySelector('.result')");
}

#[test]
fn nodes_without_faults_get_no_button() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = start_both(&page, &cluster);
    assert!(!is_true(&browser, "document.querySelector('.node-fault')"));
}

#[test]
fn the_sliders_rerun_the_simulator_and_save_nothing_unless_asked() {
    let page = PageServer::serve().unwrap();
    let browser = open(&page, "#/");
    click_button(&browser, "When does stickiness pay? Explore it with sliders.");
    wait(&browser, IS_SIMULATED);
    assert!(text_of(&browser, ".outcome").starts_with("The leader is saturated"));
    assert_accessible(&browser);

    // Each change cancels the runs of the one before.
    for clients in ["48", "30", "7"] {
        fill_field(&browser, "example-clients", clients);
    }
    browser.eval("document.getElementById('example-clients').focus();", &[]).unwrap();
    Keyboard(&browser).press_combination(&[Key::Right]).unwrap();
    choose(&browser, "Forwarded to the leader");
    fill_field(&browser, "example-service", "2");
    let address = "#/simulate?clients=8&reads=40&distance=30&service=2&forward=1";
    wait(&browser, &format!("location.hash === '{address}' && {IS_SIMULATED}"));
    let answer = text_of(&browser, ".answer");
    assert!(text_of(&browser, ".outcome").starts_with("Followers forward reads"));
    assert!(is_true(
        &browser,
        "document.querySelector('.cluster-card').textContent.includes('leader, 8 clients')"
    ));

    reload(&browser);
    wait(&browser, IS_SIMULATED);
    assert_eq!(text_of(&browser, ".answer"), answer);
    assert!(is_true(&browser, "document.querySelector('.head-count').textContent === ''"));
    click_button(&browser, "Save and open");
    wait(&browser, "document.querySelector('.compare #traffic')");
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

fn open_saved_example(page: &PageServer) -> Browser {
    let browser = open(page, "#/simulate");
    wait(&browser, IS_SIMULATED);
    click_button(&browser, "Save and open");
    wait(&browser, "document.querySelector('.compare #traffic')");
    browser
}

#[test]
fn other_loads_name_a_winner_and_its_load() {
    let page = PageServer::serve().unwrap();
    let browser = open_saved_example(&page);
    click_button(&browser, "Try reads from followers");
    wait(&browser, "document.querySelector('.compare .answer')?.innerText.includes('followers')");
    click_button(&browser, "Try at other loads");
    wait(&browser, "document.querySelector('.compare .answer')?.innerText.includes(' best ')");
    let answer = text_of(&browser, ".compare .answer");
    assert!(answer.starts_with("Reads from followers"), "{answer}");
    assert!(answer.contains("clients") || answer.contains("throughout"), "{answer}");
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn back_and_escape_leave_an_enlarged_chart_or_a_zoom_and_stay_in_the_comparison() {
    let page = PageServer::serve().unwrap();
    let browser = open_saved_example(&page);
    let is_plain =
        "document.querySelector('.compare .board') && !document.querySelector('.is-part')
        && !/chart=|at=/.test(location.hash)";
    let enlarge = || {
        browser.eval("document.getElementById('enlarge-2').click();", &[]).unwrap();
        wait(&browser, "document.querySelector('.stage') && location.hash.includes('chart=')");
    };
    let zoom = || {
        let keys = "const plot = document.querySelectorAll('.board .chart-plot')[2];
            const key = (key, shiftKey = false) =>
                plot.dispatchEvent(new KeyboardEvent('keydown', { key, shiftKey, bubbles: true }));
            plot.focus();
            while (!plot.closest('figure').querySelector('.chart-place')) {
                key('Home');
                await new Promise(requestAnimationFrame);
            }
            for (let i = 0; i < 9; i++) key('ArrowRight', true);
            key('Enter');
            plot.blur();";
        browser.eval(keys, &[]).unwrap();
        wait(&browser, "document.querySelector('.is-part') && location.hash.includes('at=')");
    };
    for enter in [&enlarge as &dyn Fn(), &zoom] {
        enter();
        browser.eval("history.back();", &[]).unwrap();
        wait(&browser, is_plain);
        enter();
        press_escape(&browser);
        wait(&browser, is_plain);
    }
    browser.eval("history.back();", &[]).unwrap();
    wait(&browser, IS_SIMULATED);
}

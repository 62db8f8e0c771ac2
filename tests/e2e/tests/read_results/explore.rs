//! Exploring a result: enlarged charts by mouse, touch and keyboard, faults, and clicks that must
//! not get lost.

use fwit_analysis::run::sample::sample_run_file;
use fwit_analysis::run::view::{RunFile, TimelineEvent, TimelineEventKind};
use fwit_e2e::{Browser, PageServer};
use serde_json::json;

use crate::accessibility::axe::assert_accessible;
use crate::read_results::dashboard::{content_with, shared_link, text_of, wait};
use crate::support::clicks::{BOX, choose, click_button, fill_field};

const PLOT: &str = ".stage .chart-plot";
const REQUESTS_PER_S: usize = 40;

/// 30 s after a warm-up of 2 s. Writes take `slow_ms` in the second third, and 20 ms otherwise.
fn run_with_slow_writes(id: &str, slow_ms: u64) -> RunFile {
    sample_run_file(id, 30, |t_s, op| {
        let ms = if op == "set" && (12..22).contains(&t_s) { slow_ms } else { 20 };
        vec![ms; REQUESTS_PER_S]
    })
}

pub fn start_browser(page: &PageServer, route: &str, width: u32) -> Browser {
    let browser = Browser::start_headless_shell().unwrap();
    browser.resize_viewport(width, 800).unwrap();
    browser.open(&page.url(route)).unwrap();
    wait(&browser, "window.fwit");
    browser
}

pub fn import(browser: &Browser, files: &[RunFile], route: &str) {
    let texts = Vec::from_iter(files.iter().map(|file| serde_json::to_string(file).unwrap()));
    let script = "for (const text of args[0]) await fwit.open(text); location.hash = args[1];";
    browser.eval(script, &[json!(texts), json!(route)]).unwrap();
}

fn open_regression(page: &PageServer, width: u32) -> Browser {
    let browser = start_browser(page, "#/runs", width);
    let files = [run_with_slow_writes("old", 20), run_with_slow_writes("new", 80)];
    import(&browser, &files, "#/compare/old,new");
    content_with(&browser, "compare");
    browser
}

/// The window's coordinates of a point at this share of an element's width, near its top.
pub fn point_in(browser: &Browser, selector: &str, share: f64) -> [f64; 2] {
    wait(browser, &format!("document.querySelector({selector:?})?.checkVisibility()"));
    let script = "const element = document.querySelector(args[0]);
        element.scrollIntoView({ block: 'nearest' });
        const box = element.getBoundingClientRect();
        return [box.left + args[1] * box.width, box.top + Math.min(60, box.height / 2)];";
    serde_json::from_value(browser.eval(script, &[json!(selector), json!(share)]).unwrap()).unwrap()
}

pub fn send_mouse(browser: &Browser, event: &str, [x, y]: [f64; 2]) {
    let input = json!({ "type": event, "x": x, "y": y, "button": "left", "clickCount": 1 });
    browser.send_devtools_command("Input.dispatchMouseEvent", &input).unwrap();
}

pub fn click_with_mouse(browser: &Browser, selector: &str) {
    let point = point_in(browser, selector, 0.5);
    send_mouse(browser, "mousePressed", point);
    send_mouse(browser, "mouseReleased", point);
}

pub fn send_touch(browser: &Browser, event: &str, point: Option<[f64; 2]>) {
    let points = Vec::from_iter(point.map(|[x, y]| json!({ "x": x, "y": y })));
    let input = json!({ "type": event, "touchPoints": points });
    browser.send_devtools_command("Input.dispatchTouchEvent", &input).unwrap();
}

pub fn press_key(browser: &Browser, key: &str, with_shift: bool) {
    let input =
        json!({ "type": "keyDown", "key": key, "modifiers": if with_shift { 8 } else { 0 } });
    browser.send_devtools_command("Input.dispatchKeyEvent", &input).unwrap();
}

fn wait_until_drawn(browser: &Browser) {
    let is_painted = "const canvas = document.querySelector('.stage .chart-data-canvas');
        return canvas?.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean);";
    wait(browser, &format!("(() => {{ {is_painted} }})()"));
}

/// The selected seconds of the run, which include its warm-up.
fn selected_range(browser: &Browser) -> [usize; 2] {
    let range = wait(browser, "location.hash.match(/range=(\\d+)-(\\d+)/)?.slice(1).map(Number)");
    serde_json::from_value(range).unwrap()
}

#[test]
fn a_drag_over_an_enlarged_chart_finds_a_regression_and_a_link_keeps_the_view() {
    let page = PageServer::serve().unwrap();
    let browser = open_regression(&page, 1280);
    let height = "return document.querySelector('.chart-plot').offsetHeight;";
    let small_height = browser.eval(height, &[]).unwrap().as_u64().unwrap();
    click_with_mouse(&browser, "#enlarge-1");
    wait_until_drawn(&browser);
    assert!(browser.eval(height, &[]).unwrap().as_u64().unwrap() > small_height);

    let [from, to] = [0.33, 0.43].map(|share| point_in(&browser, PLOT, share));
    send_mouse(&browser, "mouseMoved", from);
    let tooltip = text_of(&browser, ".stage .chart-place");
    assert!(tooltip.contains("change\t4.0×"), "{tooltip}");
    send_mouse(&browser, "mousePressed", from);
    send_mouse(&browser, "mouseMoved", to);
    send_mouse(&browser, "mouseReleased", to);
    let [from_s, to_s] = selected_range(&browser);
    assert!(12 <= from_s && to_s <= 22, "{from_s} to {to_s}");
    let figures = text_of(&browser, ".range-figures");
    let count = format!("{} successful requests", (to_s - from_s) * REQUESTS_PER_S);
    assert_eq!(figures.matches(&count).count(), 2, "{figures}");

    choose(&browser, "Difference");
    content_with(&browser, "view=difference");
    let other = Browser::from_pool().unwrap();
    other.open(&shared_link(&browser)).unwrap();
    assert_eq!(text_of(&other, ".range-figures"), figures);
    assert_eq!(text_of(&other, ".stage .switch :has(> :checked)"), "Difference");
    click_button(&browser, "Close");

    click_button(&browser, "Zoom to range");
    content_with(&browser, &format!("at={from_s}-{to_s}"));
    wait(&browser, "document.querySelector('.pick.is-shown').innerText.includes('4.0× slower')");
    click_button(&browser, "All charts");
    wait(
        &browser,
        "document.activeElement.id === 'enlarge-1' && !location.hash.includes('chart=')",
    );
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn a_click_on_a_plot_enlarges_it_but_a_drag_or_a_double_click_does_not() {
    const SMALL_PLOT: &str = ".board .chart-plot";
    let page = PageServer::serve().unwrap();
    let browser = open_regression(&page, 1280);
    let [from, to] = [0.3, 0.6].map(|share| point_in(&browser, SMALL_PLOT, share));
    send_mouse(&browser, "mousePressed", from);
    send_mouse(&browser, "mouseMoved", to);
    send_mouse(&browser, "mouseReleased", to);
    content_with(&browser, "at=");

    // One script sends both clicks, so that a slow machine can't separate them.
    let double_click = "const plot = document.querySelector(args[0]);
        for (const type of ['pointerdown', 'pointerup', 'pointerdown', 'pointerup', 'dblclick'])
            plot.dispatchEvent(new PointerEvent(type, { bubbles: true, pointerType: 'mouse' }));";
    browser.eval(double_click, &[json!(SMALL_PLOT)]).unwrap();
    wait(&browser, "!/at=|chart=/.test(location.hash)");
    content_with(&browser, "compare");

    click_with_mouse(&browser, SMALL_PLOT);
    wait_until_drawn(&browser);
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn plots_fill_the_window_and_keep_their_height_while_the_user_explores() {
    let page = PageServer::serve().unwrap();
    let browser = open_regression(&page, 1280);
    for route in ["#/compare/old,new", "#/run/new"] {
        browser.open("about:blank").unwrap();
        browser.open(&page.url(route)).unwrap();
        for height in [950, 800] {
            browser.resize_viewport(1280, height).unwrap();
            let is_filled = format!("Math.abs(document.body.offsetHeight - {height}) <= 1");
            wait(&browser, &format!("document.querySelector('#summary table') && {is_filled}"));
        }
        let plot_height = "await new Promise(requestAnimationFrame);
            return document.querySelector('.board .chart-plot').offsetHeight;";
        let before = browser.eval(plot_height, &[]).unwrap();
        click_with_mouse(&browser, "#summary .fold > summary");
        choose(&browser, "p99");
        wait(&browser, "document.querySelector('.tile').innerText.includes('p99')");
        assert_eq!(browser.eval(plot_height, &[]).unwrap(), before);
        click_button(&browser, "Requests");
        wait(&browser, "!document.querySelector('#summary')");
        assert_eq!(browser.eval(plot_height, &[]).unwrap(), before);
    }
}

#[test]
fn a_range_is_selected_by_touch_and_by_keyboard() {
    let page = PageServer::serve().unwrap();
    let browser = open_regression(&page, 400);
    let touch = json!({ "enabled": true });
    browser.send_devtools_command("Emulation.setTouchEmulationEnabled", &touch).unwrap();
    send_touch(&browser, "touchStart", Some(point_in(&browser, "#enlarge-1", 0.5)));
    send_touch(&browser, "touchEnd", None);
    wait_until_drawn(&browser);
    send_touch(&browser, "touchStart", Some(point_in(&browser, PLOT, 0.3)));
    for share in [0.4, 0.5, 0.6] {
        send_touch(&browser, "touchMove", Some(point_in(&browser, PLOT, share)));
    }
    send_touch(&browser, "touchEnd", None);
    // The address follows the drag, so it may still have the range of an earlier move.
    wait(
        &browser,
        "location.hash.match(/range=(\\d+)-(\\d+)/)?.slice(1).reduce((from, to) => to - from) > 5",
    );

    browser.eval("document.querySelector(args[0]).focus();", &[json!(PLOT)]).unwrap();
    press_key(&browser, "Escape", false);
    wait(&browser, "!location.hash.includes('range=')");
    press_key(&browser, "Home", false);
    (0..3).for_each(|_| press_key(&browser, "ArrowRight", true));
    wait(&browser, "location.hash.includes('range=2-6')");
    assert_accessible(&browser);
    press_key(&browser, "Enter", false);
    content_with(&browser, "at=2-6");
}

#[test]
fn long_names_and_a_wide_table_fit_a_phone() {
    let page = PageServer::serve().unwrap();
    let browser = start_browser(&page, "#/runs", 400);
    // Only the tail of one endpoint changes, so the table needs two statistics.
    let script = "const ids = [];
        for (const tail of [30, 300]) {
            const rows = Array.from({ length: 4000 }, (_, n) =>
                [1795814721000 + 5 * n, n % 20 ? 20 : tail, `GET ${'/segment'.repeat(20)}/${n % 2}`, 200, true]);
            const file = new Blob([['timeStamp,elapsed,label,responseCode,success', ...rows].join('\\n')]);
            ids.push(...await fwit.import(file, { name: `tail-${tail}.jtl` }));
        }
        location.hash = `#/compare/${ids}`;";
    browser.eval(script, &[]).unwrap();
    content_with(&browser, "compare");
    let figures = "return [...document.querySelectorAll('#summary tbody:first-of-type td')]
        .filter((cell) => cell.checkVisibility()).map((cell) => cell.getBoundingClientRect().right <= innerWidth);";
    assert_eq!(browser.eval(figures, &[]).unwrap(), json!([true; 6].to_vec()));
    assert_accessible(&browser);
}

#[test]
fn repeats_show_their_groups_of_clients_also_in_a_link() {
    let page = PageServer::serve().unwrap();
    let browser = start_browser(&page, "#/runs", 1280);
    let script = "const plan = fwit.preset('three regions'), ids = [];
        Object.assign(plan.load, { duration_s: 10, warmup_s: 2 });
        for (const disable_leader_stickiness of [false, true]) for (const seed of [1, 2, 3])
            ids.push((await fwit.start({ ...plan, disable_leader_stickiness, seed })).id);
        location.hash = `#/compare/${ids}`;";
    browser.eval(script, &[]).unwrap();
    assert!(content_with(&browser, "compare")[1].contains("on followers"));
    assert!(text_of(&browser, ".answer").contains("of 50 clients"));
    let other = Browser::from_pool().unwrap();
    other.open(&shared_link(&browser)).unwrap();
    let content = content_with(&other, "compare");
    assert!(content[1].contains("on followers"), "{content:?}");
}

#[test]
fn a_dark_page_prints_its_charts_in_the_light_colours() {
    let page = PageServer::serve().unwrap();
    let browser = open_regression(&page, 400);
    let script = "window.picture = () => document.querySelector('.chart-data-canvas').toDataURL();
        for (const frame of [1, 2, 3]) await new Promise(requestAnimationFrame);
        window.light = picture();
        addEventListener('beforeprint', () => (window.printed = picture()));
        document.documentElement.dataset.theme = 'dark';";
    browser.eval(script, &[]).unwrap();
    wait(&browser, "picture() !== light");
    browser.send_devtools_command("Page.printToPDF", &json!({})).unwrap();
    assert_eq!(browser.eval("return printed === light;", &[]).unwrap(), true);
}

#[test]
fn the_selected_fault_has_its_figures() {
    let page = PageServer::serve().unwrap();
    let browser = start_browser(&page, "#/runs", 1280);
    let fault = |at_s, until_s, description: &str| TimelineEvent {
        at_s,
        until_s,
        kind: TimelineEventKind::Fault,
        description: description.into(),
    };
    let mut file = run_with_slow_writes("faults", 80);
    file.timeline = vec![fault(5.0, 7.0, "pause n1"), fault(12.0, 22.0, "slow n2")];
    import(&browser, &[file], "#/run/faults");
    wait(&browser, "document.getElementById('filter-fault')");
    for (index, name, during_ms) in [("0", "pause n1", "20"), ("1", "slow n2", "80")] {
        fill_field(&browser, "filter-fault", index);
        let row = format!("/{name}[^]*Writes p50, ms\\s+20\\S*\\s+{during_ms}/");
        wait(&browser, &format!("{row}.test(document.querySelector('#summary table').innerText)"));
    }
    assert_accessible(&browser);
}

#[test]
fn the_first_click_after_pasting_is_not_lost() {
    let page = PageServer::serve().unwrap();
    // The server of pasted text is probed at once, and that of typed text when the box loses the focus.
    for is_pasted in [true, false] {
        let browser = start_browser(&page, "#/", 1280);
        click_with_mouse(&browser, &format!("#{BOX}"));
        let text = "curl http://127.0.0.1:9/items \\\n -H 'Authorization: Bearer t0ken-12345'";
        let enter = "document.activeElement.select();
            if (args[1]) document.activeElement.dispatchEvent(new Event('paste', { bubbles: true }));
            document.execCommand('insertText', false, args[0]);";
        browser.eval(enter, &[json!(text), json!(is_pasted)]).unwrap();
        let is_read = "document.querySelector('.requests') && !document.querySelector('form [aria-busy=true]')";
        wait(
            &browser,
            &format!("{is_read} && document.querySelector('.found').innerText.includes('Token')"),
        );
        if is_pasted {
            wait(&browser, "document.querySelector('#node-problem').innerText");
        }
        let point = point_in(&browser, ".more > summary", 0.1);
        send_mouse(&browser, "mousePressed", point);
        wait(&browser, &format!("document.activeElement.id !== '{BOX}'"));
        assert_eq!(point_in(&browser, ".more > summary", 0.1), point);
        send_mouse(&browser, "mouseReleased", point);
        wait(&browser, &format!("document.querySelector('.more').open && {is_read}"));
    }
}

#[test]
fn a_row_that_a_search_hides_is_not_deleted() {
    let page = PageServer::serve().unwrap();
    let browser = start_browser(&page, "#/runs", 1280);
    let named = |name: &str| RunFile { name: name.into(), ..run_with_slow_writes(name, 20) };
    import(&browser, &[named("keep"), named("remove")], "#/runs");
    let rows = "document.querySelectorAll('.table-runs tbody th > a')";
    wait(&browser, &format!("{rows}.length === 2"));
    click_with_mouse(&browser, ".table-runs thead .choose input");
    wait(&browser, "document.body.innerText.includes('2 selected')");
    fill_field(&browser, "runs-search", "remove");
    wait(&browser, "document.body.innerText.includes('1 selected')");
    let delete = "[...document.querySelectorAll('button')]
        .find((button) => !button.closest('tr') && button.innerText.startsWith('Delete')).click();";
    browser.eval(delete, &[]).unwrap();
    wait(&browser, &format!("{rows}.length === 0"));
    fill_field(&browser, "runs-search", "");
    wait(&browser, &format!("{rows}.length === 1 && {rows}[0].innerText === 'keep'"));
}

#[test]
fn leaving_a_zoom_or_an_enlarged_chart_keeps_all_other_changes() {
    let page = PageServer::serve().unwrap();
    let browser = open_regression(&page, 1280);
    let enlarge = "document.getElementById('enlarge-1').click();";
    let zoom = "const field = document.getElementById('filter-from');
        field.value = 5;
        field.dispatchEvent(new Event('change', { bubbles: true }));";
    let escape = "document.activeElement.blur();
        dispatchEvent(new KeyboardEvent('keydown', { key: 'Escape' }));";
    let cases = [
        (enlarge, "chart=", escape, "p95"),
        (zoom, "at=", "document.querySelector('.reset-zoom').click();", "p99"),
        (enlarge, "chart=", "history.back();", "p95"),
        (zoom, "at=", "history.back();", "p99"),
    ];
    for (index, (enter, parameter, leave, percentile)) in cases.into_iter().enumerate() {
        browser.eval(enter, &[]).unwrap();
        content_with(&browser, parameter);
        let name = format!("name-{index}");
        fill_field(&browser, "side-name-1", &name);
        choose(&browser, percentile);
        content_with(&browser, &format!("percentile={percentile}"));
        browser.eval(leave, &[]).unwrap();
        wait(&browser, &format!("!location.hash.includes('{parameter}')"));
        let address = format!("#/compare/old,new?percentile={percentile}&names=,{name}");
        assert_eq!(browser.eval("return location.hash;", &[]).unwrap(), address, "{leave}");
        wait(&browser, "!document.querySelector('.stage, .is-part')");
        assert!(text_of(&browser, ".keys").contains(&name));
    }
    // Nothing remains of their entries in the history.
    browser.eval("history.back();", &[]).unwrap();
    wait(&browser, "!location.hash.startsWith('#/compare')");
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

#[test]
fn no_choice_of_the_view_is_dropped_silently() {
    let page = PageServer::serve().unwrap();
    let browser = open_regression(&page, 1280);
    browser.eval("document.querySelector('.tabs input').click();", &[]).unwrap();
    let other = Browser::from_pool().unwrap();
    other.open(&shared_link(&browser)).unwrap();
    content_with(&other, "compare");
    assert_eq!(
        other.eval("return document.querySelector('.tabs input').checked;", &[]).unwrap(),
        true
    );
    click_button(&browser, "Close");

    fill_field(&browser, "filter-node", "n2");
    content_with(&browser, "node=n2");
    fill_field(&browser, "filter-from", "5");
    assert_eq!(text_of(&browser, ".suspended-filter"), "A time range has all nodes, not only n2.");
    content_with(&browser, "at=");
    browser.eval("history.back();", &[]).unwrap();
    wait(&browser, "!location.hash.includes('at=')");
    content_with(&browser, "node=n2");

    browser.eval("location.hash = '#/trend/old,new?percentile=p99';", &[]).unwrap();
    choose(&browser, "by date");
    let address = wait(&browser, "location.hash.includes('by=time') && location.hash");
    assert_eq!(address, "#/trend/old,new?percentile=p99&by=time");
}

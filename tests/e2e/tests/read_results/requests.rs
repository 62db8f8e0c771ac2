//! The explanation of slow requests in the page, and the dots by mouse, keyboard and touch.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use fwit_e2e::{Browser, PageServer};
use fwit_test_support::planted_cause::{Cause, run_with_cause};
use serde_json::json;

use super::dashboard::{shared_link, text_of, wait};
use super::explore::{click_with_mouse, import, press_key, send_mouse, send_touch, start_browser};
use crate::accessibility::axe::assert_accessible;
use crate::support::clicks::{click_button, fill_field, wait_for_text};
use crate::support::plain_server::serve;

const DOTS: &str = "#requests .chart-plot";

/// The window's coordinates of a point at these shares of the dots' width and height.
fn point_in_dots(browser: &Browser, shares: [f64; 2]) -> [f64; 2] {
    wait(browser, &format!("document.querySelector('{DOTS} .chart-data-canvas[width]')"));
    let script = "const element = document.querySelector(args[0]);
        element.scrollIntoView({ block: 'nearest' });
        const box = element.getBoundingClientRect();
        return [box.left + args[1][0] * box.width, box.top + args[1][1] * box.height];";
    serde_json::from_value(browser.eval(script, &[json!(DOTS), json!(shares)]).unwrap()).unwrap()
}

/// Waits until the dots' text for screen readers has one part, and lacks the other.
fn wait_for_dots(browser: &Browser, shown: &str, hidden: &str) {
    let text = "document.querySelector('#requests .chart-sentence')?.textContent";
    wait(browser, &format!("{text}?.includes({shown:?}) && !{text}.includes({hidden:?})"));
}

#[test]
fn a_run_in_the_page_names_the_exposed_header_of_its_slow_requests_and_a_link_keeps_that() {
    let count = AtomicU32::new(0);
    let url = serve(move |_| {
        if !count.fetch_add(1, Ordering::Relaxed).is_multiple_of(7) {
            return (
                "200 OK\r\nX-Cache: HIT\r\nAccess-Control-Expose-Headers: X-Cache",
                "{}".into(),
            );
        }
        std::thread::sleep(Duration::from_millis(700));
        ("200 OK\r\nX-Cache: MISS\r\nAccess-Control-Expose-Headers: X-Cache", "{}".into())
    });
    let page = PageServer::serve().unwrap();
    let browser = start_browser(&page, "#/runs", 1280);
    let request = json!({ "method": "GET", "path": "/items" });
    let operation = json!({ "name": "get", "kind": "read", "key": "any", "request": request });
    let protocol = json!({ "version": 3, "title": "API", "operations": [operation] });
    let plan = json!({
        "cluster": { "protocol": "custom", "custom": protocol, "nodes": [url] },
        "load": { "clients": 5, "warmup_s": 0, "duration_s": 7 },
    });
    browser.eval("location.hash = `#/run/${(await fwit.start(args[0])).id}`;", &[plan]).unwrap();
    wait_for_text(&browser, "of the slow ones have “X-Cache: MISS”.");

    let other = Browser::from_pool().unwrap();
    other.open(&shared_link(&browser)).unwrap();
    wait_for_text(&other, "of the slow ones have “X-Cache: MISS”.");
    wait_for_text(&other, "X-Cache: HIT");
}

#[test]
fn the_reader_selects_opens_colours_and_filters_the_requests_of_a_stalling_node() {
    let file = run_with_cause(Cause::StallOfNode, 3_000, 3);
    let slowest = file.sample.requests.iter().max_by_key(|request| request.took_us).unwrap();
    let page = PageServer::serve().unwrap();
    let browser = start_browser(&page, "#/runs", 1280);
    import(&browser, std::slice::from_ref(&file), "#/run/run3");
    wait_for_text(&browser, "went to n2, which stalled 5 times");
    click_button(&browser, "Requests");

    let [from, to] = [[0.1, 0.09], [0.7, 0.35]].map(|shares| point_in_dots(&browser, shares));
    send_mouse(&browser, "mousePressed", from);
    send_mouse(&browser, "mouseMoved", to);
    send_mouse(&browser, "mouseReleased", to);
    wait(&browser, "location.hash.includes('area=')");
    let differences = text_of(&browser, "#selection .chart-sentence").replace('\u{202f}', " ");
    for row in ["Node: n2, selected: ≈100 %", "Sent during a stall, selected"] {
        assert!(differences.contains(row), "{differences}");
    }
    assert_accessible(&browser);
    click_button(&browser, "Clear the selection");

    browser.eval("document.querySelector(args[0]).focus();", &[json!(DOTS)]).unwrap();
    press_key(&browser, "Escape", false);
    press_key(&browser, "ArrowUp", false);
    press_key(&browser, "Enter", false);
    let opened = wait(&browser, "location.hash.match(/request=(\\d+)/)?.[1]");
    assert_eq!(&file.sample.requests[opened.as_str().unwrap().parse::<usize>().unwrap()], slowest);
    assert!(text_of(&browser, "#selection dl").contains(&*slowest.key));

    fill_field(&browser, "color-by", "X-Cache");
    wait_for_dots(&browser, "X-Cache: HIT", "node: n2");
    click_with_mouse(&browser, "[data-group='X-Cache: MISS']");
    wait_for_dots(&browser, "X-Cache: MISS", "X-Cache: HIT");
    fill_field(&browser, "color-by", "");
    fill_field(&browser, "filter-from", "5");
    wait(&browser, "location.hash.includes('at=')");
    fill_field(&browser, "filter-node", "n3");
    wait_for_dots(&browser, "node: n3", "node: n2");

    let phone = start_browser(&page, "#/runs", 400);
    import(&phone, std::slice::from_ref(&file), "#/run/run3?show=charts&op=get");
    send_touch(&phone, "touchStart", Some(point_in_dots(&phone, [0.5, 0.78])));
    send_touch(&phone, "touchEnd", None);
    wait(&phone, "location.hash.includes('request=')");
}

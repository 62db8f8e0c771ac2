//! A test that lives in the page: it is edited, run, and run again after a deployment.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use fwit_e2e::{Browser, PageServer};
use serde_json::json;

use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{BOX, click_button, fill_field};
use crate::support::plain_server::{self, PlainRequest};

const PASSWORD: &str = "pasted-passw0rd";
const TOKEN: &str = "t0ken-of-the-shop-12345";

#[derive(Default)]
struct Shop {
    /// The paths of the requests, without preflights.
    log: Mutex<Vec<String>>,
    /// Those that are not empty.
    bodies: Mutex<Vec<String>>,
    orders: AtomicU32,
    pays_slowly: AtomicBool,
}

impl Shop {
    fn respond(&self, request: &PlainRequest) -> (&'static str, String) {
        if request.method == "OPTIONS" {
            return ("204 No Content", String::new());
        }
        self.log.lock().unwrap().push(request.path.clone());
        self.bodies.lock().unwrap().extend(Some(request.body.clone()).filter(|b| !b.is_empty()));
        let is_slow = request.path.ends_with("/pay") && self.pays_slowly.load(Ordering::Relaxed);
        std::thread::sleep(Duration::from_millis(if is_slow { 700 } else { 60 }));
        let (status, body) = match request.path.as_str() {
            "/login" if request.body.contains(PASSWORD) => ("200 OK", json!({ "token": TOKEN })),
            "/login" => ("401 Unauthorized", json!({})),
            "/orders" => (
                "201 Created",
                json!({ "id": 9071 + self.orders.fetch_add(1, Ordering::Relaxed), "note": "only-in-the-trial", "echo": TOKEN }),
            ),
            _ => ("200 OK", json!({})),
        };
        (status, body.to_string())
    }
}

fn click(browser: &Browser, selector: &str) {
    wait(
        browser,
        &format!("((found) => found && !found.click())(document.querySelector('{selector}'))"),
    );
}

fn wait_for_paths(browser: &Browser, paths: &str) {
    wait(
        browser,
        &format!(
            "[...document.querySelectorAll('.request-title > span')].map((path) => path.textContent).join(' ') === '{paths}'"
        ),
    );
}

fn press_on_grip(browser: &Browser, step: usize, key: &str) {
    browser.eval(&format!("document.getElementById('move-step-0-{step}').focus();"), &[]).unwrap();
    for kind in ["rawKeyDown", "keyUp"] {
        browser
            .send_devtools_command("Input.dispatchKeyEvent", &json!({ "type": kind, "key": key }))
            .unwrap();
    }
}

fn drag_with_finger(browser: &Browser, from: usize, to: usize) {
    let [start, end] = [from, to].map(|step| wait(browser, &format!("(({{ x, y }}) => [{{ x: x + 12, y: y + 18 }}])(document.getElementById('move-step-0-{step}').getBoundingClientRect())")));
    for (kind, points) in [("touchStart", start), ("touchMove", end), ("touchEnd", json!([]))] {
        browser
            .send_devtools_command(
                "Input.dispatchTouchEvent",
                &json!({ "type": kind, "touchPoints": points }),
            )
            .unwrap();
    }
}

fn build_test(browser: &Browser, url: &str) {
    let curl = format!("curl -H \"Authorization: Bearer $TOKEN\" {url}");
    let login = json!({ "user": "me", "password": PASSWORD });
    fill_field(
        browser,
        BOX,
        &format!(
            "TOKEN=$(curl {url}/login --json '{login}' | jq -r .token)\n{curl}/orders --json '{{}}'\nsleep 0.1\n{curl}/products"
        ),
    );
    click(browser, "#order-choice button");
    wait(browser, "document.getElementById('f-user')?.value === 'me'");
    drag_with_finger(browser, 1, 0);
    wait_for_paths(browser, "/login /products /orders");

    click_button(browser, "Send one of each");
    click(browser, "#step-0-1 .request-title");
    let field = text_of(browser, "button.response-field");
    assert!(field.contains("/id") && field.contains("9071"), "{field}");
    assert!(!wait(browser, "document.body.textContent").to_string().contains(TOKEN));
    click(browser, "button.response-field");
    fill_field(browser, "row-status", "201");
    fill_field(browser, "row-pause", "0.1");
    fill_field(browser, "f-add", &format!("{curl}/orders/$ORDER/pay --json '{{}}'"));
    wait_for_paths(browser, "/login /products /orders /orders/${order}/pay");
    click_button(browser, "Repeat the trial");
    wait(browser, "document.querySelectorAll('.request-result [data-tone=good]').length === 4");
    assert!(text_of(browser, ".is-captured").contains("907"));
    crate::accessibility::axe::assert_accessible(browser);

    press_on_grip(browser, 2, "ArrowUp");
    assert!(text_of(browser, "#step-0-1 .problems p").contains("needs ${order}"));
    wait(browser, "document.activeElement.id === 'move-step-0-1'");
    press_on_grip(browser, 1, "ArrowDown");
    wait_for_paths(browser, "/login /products /orders /orders/${order}/pay");

    click_button(browser, "Edit as YAML");
    let yaml = wait(browser, "document.getElementById('f-yaml')?.value");
    let yaml = yaml.as_str().unwrap();
    assert!(yaml.contains("expect: {status: 201}") && yaml.contains("think: 0.1s"), "{yaml}");
    fill_field(browser, "f-yaml", &yaml.replace("get: /products", "get: /catalog"));
    click_button(browser, "Edit as steps");
    wait_for_paths(browser, "/login /catalog /orders /orders/${order}/pay");
}

#[test]
fn an_edited_test_runs_again_after_a_reload_and_names_the_slowed_endpoint() {
    let shop = Arc::new(Shop::default());
    let server = shop.clone();
    let url = plain_server::serve(move |request| server.respond(request));
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.resize_viewport(1280, 800).unwrap();
    browser.open(&page.url("#/")).unwrap();
    wait(&browser, "window.fwit");
    build_test(&browser, &url);
    for (id, text) in [
        ("f-name", "Shop"),
        ("f-load-clients", "5"),
        ("f-load-duration", "12"),
        ("f-load-warmup", "0"),
        ("f-load-think", "20"),
        ("f-load-think_jitter", "0"),
    ] {
        fill_field(&browser, id, text);
    }
    click_button(&browser, "Start");
    assert!(text_of(&browser, ".result .answer").contains("passes completed"));
    assert!(shop.log.lock().unwrap().contains(&"/orders/9085/pay".into()));
    let stored = browser.eval("return JSON.stringify([localStorage, sessionStorage, await fwit.run(location.hash.split('/').pop())]);", &[]).unwrap().to_string();
    assert!([PASSWORD, TOKEN, "only-in-the-trial"].iter().all(|text| !stored.contains(text)));

    shop.pays_slowly.store(true, Ordering::Relaxed);
    shop.log.lock().unwrap().clear();
    browser.open(&page.url("?reloaded#/runs")).unwrap();
    click_button(&browser, "Run again");
    let dialog = text_of(&browser, "#rerun[open]");
    assert!(
        dialog.contains("Sends GET and POST to 127.0.0.1") && dialog.contains("Enter a user"),
        "{dialog}"
    );
    assert!(shop.log.lock().unwrap().is_empty());
    crate::accessibility::axe::assert_accessible(&browser);
    fill_field(&browser, "f-user", "me");
    fill_field(&browser, "f-password", PASSWORD);
    click_button(&browser, "Start");
    wait(
        &browser,
        "document.querySelector('.live .tile-before') && document.querySelector('.live .chart-plot')?.offsetHeight > 350",
    );
    wait(
        &browser,
        "document.querySelector('.compare .answer') && !document.querySelector('.busy-line')",
    );
    let headline = text_of(&browser, ".answer");
    assert!(
        headline.contains("POST /orders/{order}/pay") && headline.contains("slower"),
        "{headline}"
    );
    assert_eq!(
        browser.eval("return !document.querySelector('.caveats .remedy');", &[]).unwrap(),
        true
    );
    click(&browser, ".edit-runs > summary");
    click(&browser, ".side-run a");
    wait(&browser, "document.querySelector('.result')");

    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    let row = text_of(&browser, ".group:has(polyline)");
    assert!(row.contains("Shop") && row.contains("2 runs"), "{row}");
    // The audit measures diagonally, so its result depends on the number of lines in the row.
    let distance_px = wait(
        &browser,
        "(([box, button]) => button.x - box.x - box.width / 2)(['input', '.opens-row'].map((part) => document.querySelector(`.group ${part}`).getBoundingClientRect()))",
    );
    assert!(distance_px.as_f64().unwrap() >= 12.0, "{distance_px}");
    crate::accessibility::axe::assert_accessible(&browser);
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn pasted_commands_replace_the_nodes_and_added_ones_keep_the_token() {
    let page = PageServer::serve().unwrap();
    let url = plain_server::serve(|request| {
        let is_allowed =
            request.method == "OPTIONS" || request.authorization == Some(format!("Bearer {TOKEN}"));
        (if is_allowed { "200 OK" } else { "401 Unauthorized" }, "{}".into())
    });
    let browser = Browser::start().unwrap();
    browser.open(&page.url("#/")).unwrap();
    wait(&browser, &format!("document.getElementById('{BOX}')?.value"));
    let command = |path, token| format!("curl {url}{path} -H 'Authorization: Bearer {token}'");
    let paste_at_end = "const [box, text, clipboardData] = [document.getElementById(args[0]), args[1], new DataTransfer()];
        box.focus();
        box.selectionStart = box.value.length;
        clipboardData.setData('text', text);
        box.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
        document.execCommand('insertText', false, text);";
    browser.eval(paste_at_end, &[json!(BOX), json!(command("/me", TOKEN))]).unwrap();
    wait_for_paths(&browser, "/me");
    fill_field(&browser, "f-add", &command("/admin", "an0ther-t0ken"));
    wait(&browser, "document.body.textContent.includes('Left out: the credentials')");
    click_button(&browser, "Send one of each");
    wait(&browser, "document.querySelectorAll('.request-result [data-tone=good]').length === 2");
}

#[test]
fn a_rerun_asks_for_the_secret_that_the_result_lacks() {
    let shop = Arc::new(Shop::default());
    let url = {
        let shop = shop.clone();
        plain_server::serve(move |request| shop.respond(request))
    };
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("")).unwrap();
    wait(&browser, "window.fwit");
    let plan = json!({
        "url": url, "load": { "clients": 1, "requests": 3 },
        "steps": [{ "post": "/check", "json": { "password": PASSWORD } }],
    });
    let result = browser.eval("return JSON.stringify(await fwit.start(args[0]));", &[plan]);
    let result = result.unwrap().to_string();
    assert!(result.contains("left-out") && !result.contains(PASSWORD));

    shop.bodies.lock().unwrap().clear();
    browser.open(&page.url("?reloaded#/runs")).unwrap();
    click_button(&browser, "Run again");
    wait(&browser, "document.querySelector('#rerun[open]')");
    click_button(&browser, "Start");
    let dialog = text_of(&browser, "#secrets[open]");
    assert!(dialog.contains("password") && dialog.contains(&url), "{dialog}");
    crate::accessibility::axe::assert_accessible(&browser);
    assert!(shop.bodies.lock().unwrap().is_empty());
    fill_field(&browser, "f-secret-0", "another-${passw0rd}");
    click(&browser, "#secrets .button-main");
    wait(&browser, "document.querySelector('.compare .answer')");
    assert_eq!(*shop.bodies.lock().unwrap(), [r#"{"password":"another-${passw0rd}"}"#; 3]);
}

//! The form keeps what the user has typed or pasted: across switches, reloads and Undo.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use fwit_e2e::{Browser, PageServer};
use fwit_stats::random::RandomStream;
use serde_json::json;

use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{
    BOX, click_button, fill_field, leave_field, reload, type_into, value_of, wait_for_text,
};
use crate::support::plain_server;

const TOKEN: &str = "t0ken-of-the-login-12345";

/// The method, the path and the authorization of each request, without preflights.
type RequestLog = Arc<Mutex<Vec<[String; 3]>>>;

fn serve_api() -> (String, RequestLog) {
    let log = RequestLog::default();
    let requests = log.clone();
    let url = plain_server::serve(move |request| {
        if request.method != "OPTIONS" {
            let authorization = request.authorization.clone().unwrap_or_default();
            requests.lock().unwrap().push([
                request.method.clone(),
                request.path.clone(),
                authorization,
            ]);
        }
        ("200 OK", json!({ "token": TOKEN }).to_string())
    });
    (url, log)
}

fn open_form(page: &PageServer) -> Browser {
    let browser = Browser::start().unwrap();
    browser.resize_viewport(1280, 900).unwrap();
    browser.open(&page.url("#/")).unwrap();
    wait(&browser, &format!("document.getElementById('{BOX}')"));
    browser
}

fn click(browser: &Browser, selector: &str) {
    wait(
        browser,
        &format!("((found) => found && !found.click())(document.querySelector({selector:?}))"),
    );
}

fn wait_for_rows(browser: &Browser, paths: &[String]) {
    let rows =
        "[...document.querySelectorAll('.request-title > span')].map((path) => path.textContent)";
    let is_read = "!document.querySelector('form [aria-busy=true]')";
    wait(
        browser,
        &format!("{is_read} && JSON.stringify({rows}) === {}", json!(json!(paths).to_string())),
    );
}

fn paste_list(browser: &Browser, url: &str, paths: &[&str]) {
    fill_field(
        browser,
        BOX,
        &String::from_iter(paths.iter().map(|path| format!("curl {url}{path}\n"))),
    );
    wait(browser, "document.getElementById('f-add')");
}

fn send_one_of_each(browser: &Browser, count: usize) {
    click(browser, ".requests > .row > .button:enabled");
    wait(
        browser,
        &format!(
            "document.querySelectorAll('.request-result [data-tone=good]').length === {count}"
        ),
    );
}

#[test]
fn the_switch_keeps_the_login_and_the_typed_credentials() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let call = |path| format!("\ncurl {url}{path} -H \"Authorization: Bearer $TOKEN\"");
    let login = format!("curl {url}/login --json '{{\"user\":\"me\",\"password\":\"pasted-pw\"}}'");
    fill_field(&browser, BOX, &[login, call("/a"), call("/b")].concat());
    wait(
        &browser,
        "document.getElementById('f-add') && !document.querySelector('form [aria-busy=true]')",
    );
    type_into(&browser, "f-api-key", "other:typed-pw");
    for is_in_order in [true, false, true] {
        click(&browser, "#f-in-order");
        wait(&browser, &format!("!!document.querySelector('.grip') === {is_in_order}"));
    }
    assert_eq!(value_of(&browser, "f-api-key"), "other:typed-pw");
    send_one_of_each(&browser, 3);
    let expected = ["GET".into(), "/b".into(), format!("Bearer {TOKEN}")];
    assert!(log.lock().unwrap().contains(&expected), "{log:?}");
}

#[test]
fn unapplied_text_survives_a_reload_without_its_secrets() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    paste_list(&browser, "http://127.0.0.1:9", &["/a"]);
    let command = "curl http://127.0.0.1:9/b -H 'Authorization: Bearer typed-s3cret' -H";
    type_into(&browser, "f-add", command);
    reload(&browser);
    assert_eq!(value_of(&browser, "f-add"), command.replace("typed-s3cret", "••••••"));
    assert_eq!(
        browser.eval("return JSON.stringify(sessionStorage).includes('s3cret');", &[]).unwrap(),
        false
    );

    click(&browser, ".request-title");
    type_into(&browser, "row-path", "/typed");
    reload(&browser);
    wait_for_rows(&browser, &["/typed".into()]);

    type_into(&browser, "row-headers", "A: 1\na: 2");
    leave_field(&browser);
    assert!(text_of(&browser, ".request-editor .field-wrong").contains("is there twice"));
    assert!(text_of(&browser, "#start-sentence").contains("is there twice"));
    assert_eq!(value_of(&browser, "row-headers"), "A: 1\na: 2");

    click_button(&browser, "Edit as YAML");
    type_into(&browser, "f-yaml", "steps: [oops");
    wait_for_text(&browser, "Discard the invalid edit");
    reload(&browser);
    wait_for_text(&browser, "Discard the invalid edit");
    assert_eq!(value_of(&browser, "f-yaml"), "steps: [oops");
}

#[test]
fn undo_brings_back_the_whole_test() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let url = "http://127.0.0.1:9";
    fill_field(&browser, BOX, &format!("curl {url}/a -H 'Authorization: Bearer {TOKEN}'"));
    wait(&browser, "document.getElementById('f-add')");
    let fields = [("f-name", "Shop"), ("f-thresholds", "p95 < 1s")];
    fields.iter().for_each(|(id, text)| type_into(&browser, id, text));
    let undo = || {
        click_button(&browser, "Undo");
        wait_for_rows(&browser, &["/a".into()]);
        wait_for_text(&browser, "kept in memory");
        assert_eq!(
            fields.map(|(id, _)| (id, value_of(&browser, id))),
            fields.map(|(id, text)| (id, text.to_string()))
        );
        assert_eq!(value_of(&browser, BOX), url);
    };

    click_button(&browser, "New test");
    wait_for_rows(&browser, &[]);
    undo();

    fill_field(
        &browser,
        "f-add",
        &format!("url: {url}\nload: {{clients: 7}}\nsteps: [{{get: /of-plan}}]"),
    );
    wait_for_rows(&browser, &["/of-plan".into()]);
    assert_eq!(value_of(&browser, "f-load-entities"), "7");
    undo();

    let run_other_test = "const plan = fwit.preset('three regions');
        plan.load.duration_s = 2;
        await fwit.start(plan);
        location.hash = '#/runs';";
    browser.eval(run_other_test, &[]).unwrap();
    click_button(&browser, "Edit");
    wait(&browser, "document.getElementById('f-sim-preset')");
    undo();
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn stages_are_on_the_first_screen_and_a_new_test_has_nothing_of_the_earlier_one() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let url = "http://127.0.0.1:9";
    let all_settings = || {
        paste_list(&browser, url, &["/a"]);
        wait_for_rows(&browser, &["/a".into()]);
        let fields =
            "return [...document.querySelectorAll('.load-fields input, .more-body [id^=f-]')]
            .map((field) => [field.id, field.value, field.checked]);";
        (text_of(&browser, "#start-sentence"), browser.eval(fields, &[]).unwrap())
    };
    let first = all_settings();
    type_into(&browser, "f-load-timeout_ms", "700");
    type_into(&browser, "f-load-stages", "2 for 1s, 25 for 4s");
    assert!(text_of(&browser, ".load-fields").contains("2 for 1s, 25 for 4s"));
    wait(&browser, "!document.querySelector('#f-load-entities, #f-load-duration_s')");
    click_button(&browser, "Remove the stages");
    wait(&browser, "document.activeElement.id === 'f-load-duration_s'");
    click_button(&browser, "Undo");
    wait(&browser, "document.querySelector('.stages-in-use')");

    click_button(&browser, "New test");
    wait_for_rows(&browser, &[]);
    assert_eq!(all_settings(), first);
}

#[test]
fn a_mask_is_never_sent_and_a_trial_asks_for_its_secret() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    paste_list(&browser, &url, &["/a"]);
    click_button(&browser, "Edit as YAML");
    let yaml = |step: &str| format!("url: {url}\nsteps: [{{{step}}}]");
    type_into(&browser, "f-yaml", &yaml("post: /in, form: {password: 'p@ss/word'}"));
    wait(&browser, "!document.querySelector('form [aria-busy=true], #text-problems p')");
    reload(&browser);
    type_into(&browser, "f-yaml", &value_of(&browser, "f-yaml").replace("/in", "/on"));
    wait_for_text(&browser, "line 2: replace •••••• by the secret");

    let mask = fwit_plan::secret::redact_header("Authorization", "Bearer abc");
    type_into(&browser, "f-yaml", &yaml(&format!("get: /b, headers: {{Authorization: '{mask}'}}")));
    click_button(&browser, "Edit as steps");
    wait_for_rows(&browser, &["/b".into()]);
    click_button(&browser, "Send one of each");
    type_into(&browser, "f-secret-0", "Bearer typed");
    click(&browser, "#secrets .button-main");
    wait(&browser, "document.querySelector('.request-result [data-tone=good]')");
    let expected = ["GET", "/b", "Bearer typed"].map(String::from);
    assert!(log.lock().unwrap().contains(&expected), "{log:?}");
}

#[test]
fn refused_text_in_a_row_stays_and_nothing_is_sent() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    paste_list(&browser, &url, &["/a", "/b"]);
    click(&browser, ".request-title");
    type_into(&browser, "row-headers", "A: 1\na: 2");
    for button in [".requests > .row > .button", ".request:not(.is-open) .request-title"] {
        leave_field(&browser);
        click(&browser, button);
        wait(&browser, "document.activeElement.id === 'row-headers'");
        assert_eq!(value_of(&browser, "row-headers"), "A: 1\na: 2");
    }
    assert!(log.lock().unwrap().iter().all(|[_, path, _]| path == "/"), "{log:?}");
}

#[test]
fn each_edit_of_a_row_is_one_step_of_undo_and_looking_at_the_yaml_is_none() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let rows_are = |paths: [&str; 2]| wait_for_rows(&browser, &paths.map(String::from));
    paste_list(&browser, "http://127.0.0.1:9", &["/a", "/b"]);
    click(&browser, "#f-in-order");
    click(&browser, ".request:has(.grip) .request-title");
    type_into(&browser, "row-pause", "2s");
    leave_field(&browser);
    click_button(&browser, "Move down");
    rows_are(["/b", "/a"]);

    click_button(&browser, "Undo");
    rows_are(["/a", "/b"]);
    wait_for_text(&browser, "Pause 2s");
    click_button(&browser, "Edit as YAML");
    click_button(&browser, "Edit as steps");
    click_button(&browser, "Redo");
    rows_are(["/b", "/a"]);

    click_button(&browser, "Edit as YAML");
    type_into(&browser, "f-yaml", "url: http://127.0.0.1:9\nsteps:\n- get: /c\n- get: /d");
    wait(&browser, "!document.querySelector('form [aria-busy=true], #text-problems p')");
    click_button(&browser, "Edit as steps");
    rows_are(["/c", "/d"]);
    click_button(&browser, "Undo");
    rows_are(["/b", "/a"]);
}

/// The model is the list of paths, and the lists before each step that Undo takes back.
#[test]
fn random_sequences_lose_no_edit_and_the_rows_are_what_is_sent() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    for seed in 0..2 {
        let browser = open_form(&page);
        let mut random = RandomStream::new(seed, "form", 0);
        let mut paths = vec!["/a".to_string(), "/b".into()];
        let mut earlier = Vec::new();
        paste_list(&browser, &url, &["/a", "/b"]);
        for step in 0..16 {
            match random.uniform_below(6) {
                0 => {
                    earlier.push(paths.clone());
                    paths.push(format!("/added-{step}"));
                    fill_field(&browser, "f-add", &format!("curl {url}/added-{step}"));
                }
                1 => {
                    let row = random.uniform_below(paths.len() as u32) as usize;
                    let open = "const title = document.querySelectorAll('.request-title')[args[0]];
                        if (title.ariaExpanded !== 'true') title.click();";
                    browser.eval(open, &[row.into()]).unwrap();
                    earlier.push(paths.clone());
                    paths[row] = format!("/typed-{step}");
                    type_into(&browser, "row-path", &paths[row]);
                    if random.uniform_below(2) == 0 {
                        leave_field(&browser);
                    } else {
                        reload(&browser);
                    }
                }
                2 => {
                    earlier.push(paths.clone());
                    click(&browser, "#f-in-order");
                }
                3 => reload(&browser),
                4 => {
                    earlier.push(std::mem::replace(&mut paths, vec![format!("/plan-{step}")]));
                    fill_field(
                        &browser,
                        "f-add",
                        &format!("url: {url}\nsteps: [{{get: /plan-{step}}}]"),
                    );
                }
                _ => {
                    let Some(before) = earlier.pop() else { continue };
                    paths = before;
                    click_button(&browser, "Undo");
                }
            }
            wait_for_rows(&browser, &paths);
        }

        type_into(&browser, BOX, &format!("{url}/v2"));
        leave_field(&browser);
        paths.iter_mut().for_each(|path| path.insert_str(0, "/v2"));
        wait_for_rows(&browser, &paths);
        log.lock().unwrap().clear();
        send_one_of_each(&browser, paths.len());
        let sent = BTreeSet::from_iter(log.lock().unwrap().iter().map(|[_, path, _]| path.clone()));
        // The check of the address requests its root.
        assert_eq!(
            &sent - &BTreeSet::from(["/v2/".into()]),
            BTreeSet::from_iter(paths),
            "seed {seed}"
        );
    }
}

#[test]
fn labels_times_and_numbers_are_kept_as_typed_or_get_a_message() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let compare = "const plan = fwit.preset('three regions');
        plan.load.duration_s = 20;
        const ids = [(await fwit.start(plan)).id, (await fwit.start(plan)).id];
        location.hash = `#/compare/${ids}`;";
    browser.eval(compare, &[]).unwrap();
    type_into(&browser, "side-name-1", "After");
    assert_eq!(value_of(&browser, "side-name-1"), "After");

    type_into(&browser, "filter-from", "soon");
    leave_field(&browser);
    wait_for_text(&browser, "“soon” is no time");
    type_into(&browser, "filter-from", "5s");
    leave_field(&browser);
    wait(
        &browser,
        "document.getElementById('filter-from').value === '5' && document.querySelector('.is-part')",
    );

    browser.eval("location.hash = '#/experiment';", &[]).unwrap();
    type_into(&browser, "x-pairs", "2,5");
    assert_eq!(value_of(&browser, "x-pairs"), "2,5");
    assert!(text_of(&browser, ".field-wrong").contains("Pairs must be a whole number."));
}

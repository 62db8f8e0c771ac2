//! The form keeps what the user has typed or pasted: across switches, reloads and Undo.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use fwit_e2e::{Browser, PageServer};
use fwit_plan::plan::serialization::{parse_plan, to_plan_file};
use fwit_plan::plan::source::to_plain_json;
use fwit_stats::random::RandomStream;
use serde_json::json;

use super::start::shown_runs;
use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{
    BOX, click_button, fill_field, leave_field, reload, type_into, value_of, wait_for_text,
};
use crate::support::plain_server;

const TOKEN: &str = "t0ken-of-the-login-12345";

/// The method, the path, and the authorization followed by the body of each request, without preflights.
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
                authorization + &request.body,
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
    assert_eq!(value_of(&browser, "f-load-clients"), "7");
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
    type_into(&browser, "f-load-timeout", "700");
    type_into(&browser, "f-load-stages", "2 for 1s, 25 for 4s");
    assert!(text_of(&browser, ".load-fields").contains("2 for 1s, 25 for 4s"));
    wait(&browser, "!document.querySelector('#f-load-clients, #f-load-duration')");
    click_button(&browser, "Remove the stages");
    wait(&browser, "document.activeElement.id === 'f-load-duration'");
    click_button(&browser, "Undo");
    wait(&browser, "document.querySelector('.stages-in-use')");

    click_button(&browser, "New test");
    wait_for_rows(&browser, &[]);
    assert_eq!(all_settings(), first);
}

fn type_yaml(browser: &Browser, yaml: &str) {
    type_into(browser, "f-yaml", yaml);
    wait(browser, "!document.querySelector('form [aria-busy=true], #text-problems p')");
}

/// Leaves the editor open.
fn write_plan(browser: &Browser, url: &str, lines: &str) {
    paste_list(browser, url, &["/a"]);
    click_button(browser, "Edit as YAML");
    type_yaml(browser, &format!("url: {url}\n{lines}"));
}

fn read_yaml(browser: &Browser) -> String {
    click_button(browser, "Edit as YAML");
    let yaml = value_of(browser, "f-yaml");
    click_button(browser, "Edit as steps");
    yaml
}

#[test]
fn a_reload_leaves_out_only_the_secrets_and_a_trial_asks_whose_they_are() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let steps = "steps:\n- {post: /in, form: {token_type: refresh, password: 'p@ss/word'}, capture: {csrf_token: /token}}";
    write_plan(&browser, &url, steps);
    for unfinished in ["", "\n- {get: [oops"] {
        type_into(&browser, "f-yaml", &format!("url: {url}\n{steps}{unfinished}"));
        wait(&browser, "!document.querySelector('form [aria-busy=true]')");
        reload(&browser);
        let yaml = value_of(&browser, "f-yaml");
        assert!(
            yaml.contains("token_type: refresh") && yaml.contains("csrf_token: /token"),
            "{yaml}"
        );
        let stored = "return JSON.stringify([sessionStorage, localStorage]).includes('ss/word');";
        assert_eq!(browser.eval(stored, &[]).unwrap(), false);
    }

    type_yaml(&browser, &format!("url: {url}\n{steps}"));
    reload(&browser);
    type_yaml(&browser, &value_of(&browser, "f-yaml").replace("/in", "/on"));
    click_button(&browser, "Edit as steps");
    wait_for_rows(&browser, &["/on".into()]);
    click_button(&browser, "Send one of each");
    assert_eq!(text_of(&browser, "#secrets label"), "password of POST /on");
    type_into(&browser, "f-secret-0", "typed");
    click(&browser, "#secrets .button-main");
    wait(&browser, "document.querySelector('.request-result [data-tone=good]')");
    let posts =
        Vec::from_iter(log.lock().unwrap().clone().into_iter().filter(|it| it[0] == "POST"));
    assert_eq!(posts, [["POST", "/on", "token_type=refresh&password=typed"]]);
}

#[test]
fn after_a_reload_nothing_is_sent_without_the_pasted_key_unless_the_user_says_so() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    type_into(&browser, BOX, &format!("curl {url}/me -H 'Authorization: Bearer {TOKEN}'"));
    leave_field(&browser);
    wait_for_rows(&browser, &["/me".into()]);
    reload(&browser);
    for button in ["Start", "Send one of each"] {
        click_button(&browser, button);
        wait_for_text(&browser, &format!("take a key for {}", url.trim_start_matches("http://")));
        click_button(&browser, "Enter the key");
        wait(
            &browser,
            "document.activeElement.id === 'f-api-key' && !document.body.innerText.includes('take a key')",
        );
    }
    type_into(&browser, "f-api-key", "typed-again");
    send_one_of_each(&browser, 1);
    let sent = Vec::from_iter(log.lock().unwrap().clone().into_iter().filter(|it| it[1] == "/me"));
    assert_eq!(sent, [["GET", "/me", "Bearer typed-again"]]);
}

#[test]
fn edit_opens_a_saved_run_as_it_was_written() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    write_plan(
        &browser,
        &url,
        "load: {duration: 1s, clients: 2}\nheaders: {Accept-Language: de}\nsteps: [{get: /p}]",
    );
    click_button(&browser, "Edit as steps");
    wait_for_text(&browser, "Headers of all requests: Accept-Language.");
    let written = read_yaml(&browser);
    assert_run_follows(&browser, &Model { paths: vec!["/p".into()], ..Model::default() }, &log);
    browser.eval("location.hash = '#/';", &[]).unwrap();
    click_button(&browser, "New test");
    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    click_button(&browser, "Edit");
    assert_eq!(read_yaml(&browser), written);
}

#[test]
fn a_run_whose_source_was_altered_opens_in_the_form_and_does_not_start() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let altered = "const plan = fwit.preset('three regions');
        plan.load.duration_s = 2;
        const run = await fwit.run((await fwit.start(plan)).id);
        run.plan_source = { url: 'http://127.0.0.1:9', steps: [{ get: '/other' }] };
        return JSON.stringify(run);";
    let altered = browser.eval(altered, &[]).unwrap();
    let open = "const files = new DataTransfer();
        files.items.add(new File([args[0]], 'altered.json'));
        const input = document.querySelector('.head input[type=file]');
        input.files = files.files;
        location.hash = '#/';
        input.dispatchEvent(new Event('change', { bubbles: true }));";
    browser.eval(open, &[altered]).unwrap();
    click_button(&browser, "Run again");
    wait_for_rows(&browser, &["/other".into()]);
}

#[test]
fn a_captured_token_takes_the_place_of_the_pasted_one() {
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let call = |path| format!("\ncurl {url}{path} -H 'Authorization: Bearer recorded-1234567'");
    let login = format!("curl {url}/session --json '{{\"device\":\"tv\"}}'\nsleep 0.1");
    type_into(&browser, BOX, &[login, call("/a"), call("/b"), call("/c")].concat());
    leave_field(&browser);
    click(&browser, "#order-choice .choice");
    wait(&browser, "document.querySelector('.grip')");
    assert!(!read_yaml(&browser).contains("cookies"));
    send_one_of_each(&browser, 4);

    click(&browser, ".request-title");
    wait(&browser, "document.querySelector('.response-field')");
    click(&browser, "button.response-field");
    let offer = text_of(&browser, ".replace-literal");
    assert_eq!(offer, "Replace the pasted token by ${token} in 3 later steps");
    click(&browser, ".replace-literal");
    wait(&browser, "!document.querySelector('.replace-literal')");
    log.lock().unwrap().clear();
    send_one_of_each(&browser, 4);
    let gets = || {
        Vec::from_iter(
            log.lock().unwrap().clone().into_iter().filter(|it| it[0] == "GET" && it[1] != "/"),
        )
    };
    let bearer = format!("Bearer {TOKEN}");
    assert_eq!(gets(), ["/a", "/b", "/c"].map(|path| ["GET", path, &bearer]));
}

#[test]
fn the_switch_keeps_the_weights_of_flows_and_a_step_moves_to_another_flow() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page);
    let flows =
        "flows: {look: {weight: 9, steps: [{get: /a}, {get: /b}]}, buy: {steps: [{get: /c}]}}";
    write_plan(&browser, "http://127.0.0.1:9", flows);
    click_button(&browser, "Edit as steps");
    click(&browser, "#step-1-1 .request-title");
    let choose_flow = "[...document.querySelectorAll('.request-editor select')].filter((menu) => menu.value === 'look')
        .map((menu) => (menu.value = 'buy', menu.dispatchEvent(new Event('change', { bubbles: true })))).length";
    wait(&browser, choose_flow);
    wait_for_rows(&browser, &["/c", "/b", "/a"].map(String::from));
    assert!(read_yaml(&browser).contains("weight: 9"));

    for is_in_order in [false, true] {
        click(&browser, "#f-in-order");
        wait(&browser, &format!("!!document.querySelector('.grip') === {is_in_order}"));
    }
    assert_eq!(["f-mix-look", "f-mix-buy"].map(|id| value_of(&browser, id)), ["9", "1"]);
}

#[test]
fn pasted_text_gives_the_plan_of_the_cli_and_other_settings_are_named() {
    let page = PageServer::serve().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let url = "http://127.0.0.1:9/items?page=2";
    let command = format!("curl {url} -H 'X-Client: tv' --json '{{\"size\":1}}'");
    std::fs::write(folder.path().join("commands"), &command).unwrap();
    for (text, args) in [(url, &["plan", url][..]), (&command, &["protocol", "commands", "--plan"])]
    {
        let browser = open_form(&page);
        type_into(&browser, BOX, text);
        leave_field(&browser);
        wait(
            &browser,
            "document.querySelector('.request-title') && document.querySelector('.changed-settings').hidden",
        );
        let mut fwit = std::process::Command::new(fwit_e2e::fwit_binary_path().unwrap());
        let printed = fwit.args(args).current_dir(folder.path()).output().unwrap().stdout;
        let [of_page, of_cli] = [read_yaml(&browser).into_bytes(), printed].map(|text| {
            let json = String::from_utf8(to_plain_json(&text).unwrap().to_vec()).unwrap();
            let mut file = to_plan_file(&parse_plan(&json).unwrap());
            // The form generates the name when it starts, and only a browser needs more addresses.
            file.name.clear();
            file.cluster.nodes[0].extra_addresses.clear();
            json!(file)
        });
        assert_eq!(of_page, of_cli, "{text}");

        type_into(&browser, "f-load-think", "80");
        type_into(&browser, "f-thresholds", "p95 < 1s");
        let changed = || text_of(&browser, ".changed-settings").replace('\n', " ");
        assert!(changed().contains("Think time: 80 ms") && changed().contains("p95 < 1s"));
        click_button(&browser, "Undo");
        wait(&browser, "document.getElementById('f-thresholds').value === ''");
        assert_eq!(changed(), "Think time: 80 ms");
    }
}

#[test]
fn a_plan_with_more_clients_than_connections_is_offered_extra_addresses() {
    let (url, _) = serve_api();
    let page = PageServer::serve().unwrap();
    let plan = json!({ "url": url, "load": { "clients": 50 }, "steps": [{ "get": "/a" }] });
    let link = fwit_plan::plan::encode_plan_link(&parse_plan(&plan.to_string()).unwrap());
    let browser = open_form(&page);
    browser.eval("location.hash = `#/?plan=${args[0]}`;", &[link.into()]).unwrap();
    let warning = text_of(&browser, "#connection-shortage");
    assert!(warning.contains("6 connections") && warning.contains("50 clients"), "{warning}");
    click_button(&browser, "Add extra addresses");
    wait(&browser, "!document.getElementById('connection-shortage')");
    assert!(read_yaml(&browser).contains("l8.localhost"));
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

/// What the form must show and send.
#[derive(Clone, Debug, Default)]
struct Model {
    paths: Vec<String>,
    /// Of the header `Authorization`, which is a part of the plan.
    secret: Option<String>,
    has_stages: bool,
}

/// Runs the form's test, and expects of the server's log and of the run what the model says.
fn assert_run_follows(browser: &Browser, model: &Model, log: &RequestLog) {
    let start_sentence = text_of(browser, "#start-sentence");
    log.lock().unwrap().clear();
    click_button(browser, "Start");
    let asks = "document.getElementById('f-secret-0')";
    let has_ended = "/^#\\/(run|compare)\\//.test(location.hash)";
    if wait(browser, &format!("{asks} ? 'asks' : {has_ended}")) == "asks" {
        type_into(browser, "f-secret-0", model.secret.as_ref().unwrap());
        click(browser, "#secrets .button-main");
        wait(browser, has_ended);
    }
    let received = log.lock().unwrap().clone().into_iter().filter(|[_, path, _]| path != "/");
    let expected =
        |path: &String| ["GET".into(), path.clone(), model.secret.clone().unwrap_or_default()];
    assert_eq!(
        BTreeSet::from_iter(received),
        model.paths.iter().map(expected).collect(),
        "{start_sentence}"
    );
    let run = shown_runs(browser).pop().unwrap();
    assert_eq!(run["plan"]["load"]["stages"].is_array(), model.has_stages, "{start_sentence}");
}

/// `earlier` has the models before each step that Undo takes back.
#[test]
fn random_sequences_lose_no_edit_and_the_server_receives_what_the_form_shows() {
    const LOAD: &str = "load: {clients: 2, duration: 1s, think: 5ms}";
    const ACTIONS: u32 = 11;
    let (url, log) = serve_api();
    let page = PageServer::serve().unwrap();
    for seed in 0..3 {
        let browser = open_form(&page);
        let mut random = RandomStream::new(seed, "form", 0);
        let mut model = Model { paths: vec!["/a".into(), "/b".into()], ..Model::default() };
        let mut earlier = Vec::new();
        fill_field(
            &browser,
            BOX,
            &format!("url: {url}\n{LOAD}\nsteps: [{{get: /a}}, {{get: /b}}]"),
        );
        wait_for_rows(&browser, &model.paths);
        // Each action occurs twice, in a random order.
        let mut actions = Vec::from_iter(0..2 * ACTIONS);
        while !actions.is_empty() {
            let step = actions.swap_remove(random.uniform_below(actions.len() as u32) as usize);
            println!("seed {seed}, action {}, {model:?}", step % ACTIONS);
            let before = model.clone();
            match step % ACTIONS {
                0 => {
                    earlier.push(before);
                    model.paths.push(format!("/added-{step}"));
                    fill_field(&browser, "f-add", &format!("curl {url}/added-{step}"));
                }
                1 => {
                    let row = random.uniform_below(model.paths.len() as u32) as usize;
                    let open = "const title = document.querySelectorAll('.request-title')[args[0]];
                        if (title.ariaExpanded !== 'true') title.click();";
                    browser.eval(open, &[row.into()]).unwrap();
                    earlier.push(before);
                    model.paths[row] = format!("/typed-{step}");
                    type_into(&browser, "row-path", &model.paths[row]);
                    [leave_field, reload][random.uniform_below(2) as usize](&browser);
                }
                2 => {
                    earlier.push(before);
                    click(&browser, "#f-in-order");
                }
                3 => reload(&browser),
                4 => {
                    earlier.push(before);
                    model = Model { paths: vec![format!("/plan-{step}")], ..Model::default() };
                    let plan = format!("url: {url}\n{LOAD}\nsteps: [{{get: /plan-{step}}}]");
                    fill_field(&browser, "f-add", &plan);
                }
                5 => {
                    earlier.push(before);
                    let (path, secret) = (format!("/yaml-{step}"), format!("Bearer s3cret-{step}"));
                    click_button(&browser, "Edit as YAML");
                    let headers = format!("headers: {{Authorization: {secret}}}");
                    type_yaml(
                        &browser,
                        &format!("url: {url}\n{LOAD}\n{headers}\nsteps: [{{get: {path}}}]"),
                    );
                    click_button(&browser, "Edit as steps");
                    model = Model { paths: vec![path], secret: Some(secret), has_stages: false };
                }
                6 => {
                    earlier.push(before);
                    model.has_stages = !model.has_stages;
                    if model.has_stages {
                        type_into(&browser, "f-load-stages", "1 for 1s, 2 for 1s");
                        leave_field(&browser);
                    } else {
                        click_button(&browser, "Remove the stages");
                    }
                }
                7 => {
                    click_button(&browser, "New test");
                    wait_for_rows(&browser, &[]);
                    earlier.clear();
                    model = Model { paths: vec![format!("/new-{step}")], ..Model::default() };
                    type_into(&browser, BOX, &format!("{url}/new-{step}"));
                    leave_field(&browser);
                    wait_for_rows(&browser, &model.paths);
                    type_into(&browser, "f-load-clients", "2");
                    type_into(&browser, "f-load-duration", "1");
                    leave_field(&browser);
                }
                8 => {
                    follow_up_example(&browser);
                    browser.eval("location.hash = '#/';", &[]).unwrap();
                }
                9 => {
                    assert_run_follows(&browser, &model, &log);
                    browser.eval("location.hash = '#/';", &[]).unwrap();
                }
                _ => {
                    let Some(restored) = earlier.pop() else { continue };
                    model = restored;
                    click_button(&browser, "Undo");
                }
            }
            wait_for_rows(&browser, &model.paths);
            wait(
                &browser,
                &format!("!!document.querySelector('.stages-in-use') === {}", model.has_stages),
            );
            let is_stored =
                "return JSON.stringify([sessionStorage, localStorage]).includes('s3cret');";
            assert_eq!(browser.eval(is_stored, &[]).unwrap(), false);
        }
        assert_run_follows(&browser, &model, &log);
    }
}

fn follow_up_example(browser: &Browser) {
    let run_both = "const ids = [];
        for (const isSticky of [false, true]) {
            const plan = fwit.preset('three regions');
            plan.load.duration_s = 2;
            plan.load.entities = 4;
            plan.disable_leader_stickiness = !isSticky;
            ids.push((await fwit.start(plan)).id);
        }
        location.hash = `#/compare/${ids}`;";
    browser.eval(run_both, &[]).unwrap();
    click_button(browser, "Try at other loads");
    wait(
        browser,
        "location.hash.startsWith('#/compare/') && location.hash.split('?')[0].split(',').length === 12",
    );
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

//! The page with the native engine, against a server without CORS.

use std::process::Command;

use fwit_analysis::run::view::RunEndReason;
use fwit_e2e::{Browser, PageServer, PooledBrowser};
use fwit_plan::plan::encode_plan_link;
use fwit_plan::plan::serialization::parse_plan;
use fwit_test_support::native_server::NativeServer;
use fwit_test_support::rest_api::{RestApi, read_plan};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::read_results::dashboard::{shared_link, wait};
use crate::support::clicks::{click_button, fill_field};
use crate::support::runs::start_run;

struct Setup {
    browser: PooledBrowser,
    server: NativeServer,
    api: RestApi,
    url: String,
    _folder: TempDir,
}

impl Setup {
    fn new() -> Setup {
        let folder = TempDir::new().unwrap();
        let api = RestApi::default();
        api.state().omits_cors = true;
        let fwit = Command::new(fwit_e2e::fwit_binary_path().unwrap());
        let server =
            NativeServer::start(fwit, &PageServer::dist_folder().unwrap(), folder.path(), &[]);
        let browser = Browser::from_pool().unwrap();
        browser.open(&server.url).unwrap();
        wait(&browser, "window.fwit");
        Setup { browser, server, url: api.serve(), api, _folder: folder }
    }

    fn open_link_to_plan(&self, seconds: u32) {
        let plan = parse_plan(&read_plan(&self.url, "/read", seconds).to_string()).unwrap();
        self.eval(&format!("location.hash = '#/?plan={}';", encode_plan_link(&plan)));
        wait(
            &self.browser,
            &format!("document.getElementById('f-cluster-nodes')?.value.includes('{}')", self.url),
        );
    }

    fn eval(&self, script: &str) -> Value {
        self.browser.eval(script, &[]).unwrap()
    }

    fn reload(&self) {
        self.eval("window.fwit = undefined; setTimeout(() => location.reload());");
        wait(&self.browser, "window.fwit");
    }

    fn wait_for_text(&self, pattern: &str) {
        wait(&self.browser, &format!("/{pattern}/.test(document.body.innerText)"));
    }

    fn shown_run(&self) -> Value {
        wait(&self.browser, "location.hash.startsWith('#/run/')");
        self.eval("return fwit.run(location.hash.split('/').pop());")
    }

    fn reads(&self) -> u64 {
        self.api.state().requests_to("GET", "/read").len() as u64
    }
}

#[test]
fn the_form_checks_and_runs_without_cors_and_a_link_sends_nothing() {
    let setup = Setup::new();
    let Setup { browser, api, server, .. } = &setup;
    setup.open_link_to_plan(2);
    // Timers fire in order, so a probe of the link's nodes would have begun by now.
    setup.eval("await new Promise((done) => setTimeout(done, 1000));");
    assert_eq!(
        setup.eval("return document.querySelector('.node-states li').dataset.tone;"),
        "faint"
    );
    assert!(api.state().requests.is_empty());
    click_button(browser, "Check connections");
    setup.wait_for_text("The address is ready");
    click_button(browser, "Start");
    let run = setup.shown_run();
    assert_eq!(
        (&run["totals"]["get"]["ok"], &run["environment"]["client"]),
        (&json!(setup.reads()), &json!("native"))
    );
    let stored = setup.eval("return location.href + JSON.stringify(localStorage);");
    assert!(!format!("{run}{stored}{}", shared_link(browser)).contains(&server.token));
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);

    setup.eval("location.hash = '#/';");
    let before = setup.reads();
    click_button(browser, "Send one of each");
    wait(browser, "document.querySelector('.request-result [data-tone]')");
    assert_eq!(setup.reads(), before + 1);
    setup.eval("document.querySelector('[name=engine]').click();");
    setup.wait_for_text("Add the CORS header");
}

#[test]
fn a_reload_reconnects_to_the_load_and_its_controls() {
    let setup = Setup::new();
    let browser = &setup.browser;
    start_run(browser, &read_plan(&setup.url, "/read", 600));
    wait(browser, "fwit.live()?.elapsed_s > 7");
    setup.reload();
    wait(browser, "fwit.live()?.elapsed_s > 7");
    setup.eval("fwit.level(5);");
    wait(browser, "document.getElementById('live-level')?.placeholder == '5 now'");
    click_button(browser, "Stop");
    let shown = setup.shown_run();
    let saved = setup.server.saved_runs();
    assert_eq!((saved.len(), saved[0].ended), (1, RunEndReason::Stopped));
    assert_eq!(shown["totals"], json!(saved[0].totals));
    let counts = &saved[0].totals["get"];
    assert!((counts.ok..=counts.issued).contains(&setup.reads()));
    assert_eq!(setup.eval("return document.querySelector('.head-count').innerText;"), "1");
}

#[test]
fn a_sweep_continues_through_a_reload() {
    let setup = Setup::new();
    setup.open_link_to_plan(2);
    fill_field(&setup.browser, "f-load-clients", "1, 2");
    click_button(&setup.browser, "Start");
    setup.wait_for_text("Run [2-5] of 6");
    setup.reload();
    setup.wait_for_text("3 repeats each[^]*By clients");
    let issued = setup.server.saved_runs().into_iter().map(|run| run.totals["get"].issued);
    assert_eq!(issued.sum::<u64>(), setup.reads());
}

#[test]
fn the_page_keeps_the_last_checkpoint_of_a_killed_process() {
    let mut setup = Setup::new();
    start_run(&setup.browser, &read_plan(&setup.url, "/read", 600));

    wait(&setup.browser, "fwit.live()?.elapsed_s > 7");
    setup.server.process.kill().unwrap();
    setup.wait_for_text("connection to fwit on this machine was lost");
    let run = setup.shown_run();
    assert_eq!(run["ended"], json!(RunEndReason::Recovered));
    assert!((1..=setup.reads()).contains(&run["totals"]["get"]["ok"].as_u64().unwrap()));
}

#[test]
fn an_experiment_gets_a_data_file_of_several_chunks_and_survives_a_reload() {
    let setup = Setup::new();
    let experiment = json!({
        "format": "fwit-experiment",
        "base": read_plan(&setup.url, "/read/${users.name}", 2),
        "arms": [{ "name": "two", "changes": {} }, { "name": "three", "changes": { "load.entities": 3 } }],
        "design": { "pairs": 2, "period_s": 2, "settle_s": 0.5 },
    });
    let script = "fwit.experiment(args[0], { data: { users: `padding,name\\n${'x'.repeat(3e6)},last` } }).catch((error) => window.failure = error.message);";
    setup.browser.eval(script, &[experiment]).unwrap();
    assert_eq!(wait(&setup.browser, "window.failure ?? fwit.live()?.answers > 0"), true);
    setup.reload();
    wait(
        &setup.browser,
        "document.querySelector('.experiment .answer') && location.hash.startsWith('#/experiment/')",
    );
    assert_eq!(
        setup.eval("return (await fwit.run(location.hash.split('/').pop())).periods.length >= 4;"),
        true
    );
    assert!(setup.api.state().requests_to("GET", "/read/last").len() > 4);
}

#[test]
fn pasted_cookies_are_sent_but_never_stored() {
    let setup = Setup::new();
    let cookies = "session=Unsaved7; theme=dark";
    fill_field(
        &setup.browser,
        "f-cluster-nodes",
        &format!("curl {}/read -b '{cookies}'", setup.url),
    );
    setup.wait_for_text("GET[^]*read");
    click_button(&setup.browser, "Send one of each");
    wait(&setup.browser, "document.querySelector('.request-result [data-tone]')");
    assert_eq!(setup.api.state().requests_to("GET", "/read")[0].headers["cookie"], cookies);
    let stored = setup.eval("return document.body.innerText + JSON.stringify(localStorage);");
    assert!(!stored.to_string().contains("Unsaved7"));
}

#[test]
fn pasted_cookies_are_sent_beside_a_key() {
    let setup = Setup::new();
    setup.api.respond_instead(|request, _| Some((200, json!([request.headers.get("cookie")?]))));
    let command = format!("curl {}/read -b shop=Unsaved7 -H 'X-Api-Key: Unsaved8'", setup.url);
    fill_field(&setup.browser, "f-cluster-nodes", &command);
    setup.wait_for_text("GET[^]*read");
    click_button(&setup.browser, "Send one of each");
    wait(&setup.browser, "document.querySelector('.request-result [data-tone]')");
    let headers = setup.api.state().requests_to("GET", "/read")[0].headers.clone();
    assert_eq!([&headers["cookie"], &headers["x-api-key"]], ["shop=Unsaved7", "Unsaved8"]);
    let stored = setup.eval("return document.body.textContent + JSON.stringify(localStorage);");
    assert!(!stored.to_string().contains("Unsaved"));
}

//! The API key is only sent to servers that the plan names or trusts, whichever node is reported as
//! the leader. The servers count requests with a key.

use std::time::{Duration, Instant};

use fwit_analysis::run::view::RunView;
use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions, RedirectMode};
use fwit_e2e::{Browser, PageServer};
use fwit_plan::plan::{encode_plan_link, serialization};
use fwit_quantities::sample::RequestOutcome;
use serde_json::{Value, json};

use super::open_page;
use crate::support::runs::{RUN_TIMEOUT, start_run_with_options, wait_for_run};

const API_KEY: &str = "planted-key-7f3a";

/// The only node of the plan, and a server that the plan does not name.
struct KeyLeakFixture {
    node: MockServer,
    untrusted: MockServer,
}

impl KeyLeakFixture {
    fn start() -> KeyLeakFixture {
        let server = || {
            MockServer::start(MockServerOptions::with_latency(LatencyProfile::Fixed(
                Duration::from_millis(3),
            )))
            .unwrap()
        };
        KeyLeakFixture { node: server(), untrusted: server() }
    }

    fn untrusted_origin(&self) -> String {
        self.untrusted.url("127.0.0.1")
    }

    /// Makes the untrusted server the leader. If `is_url_in_status`, the node's status includes its
    /// URL.
    fn elect_untrusted_server(&self, is_url_in_status: bool) {
        let origin = self.untrusted_origin();
        self.node.update_behaviour(|behaviour| {
            behaviour.is_leader = is_url_in_status.then_some(false);
            behaviour.leader_url = is_url_in_status.then(|| origin.clone());
            behaviour.redirect = RedirectMode::To(origin.clone());
        });
    }

    fn elect_planned_node(&self) {
        self.node.update_behaviour(|behaviour| {
            behaviour.is_leader = Some(true);
            behaviour.leader_url = None;
            behaviour.redirect = RedirectMode::Off;
        });
    }

    fn plan_json(&self) -> Value {
        json!({
            "format": "fwit-plan", "name": "key",
            "cluster": { "dialect": "insi", "nodes": [
                { "name": "n1", "url": self.node.url("127.0.0.1") },
            ] },
            "load": { "entities": 4, "think_ms": 80, "warmup_s": 0.5, "duration_s": 3 },
            "mix": { "set": 1 },
        })
    }

    fn experiment_json(&self) -> Value {
        json!({
            "format": "fwit-experiment", "version": 1, "name": "key", "base": self.plan_json(),
            "arms": [
                { "name": "sticky", "changes": { "disable_leader_stickiness": false } },
                { "name": "not sticky", "changes": { "disable_leader_stickiness": true } },
            ],
            "design": { "pairs": 6, "period_s": 2.0, "settle_s": 0.5 },
        })
    }

    /// Checks that only the node received the key.
    fn assert_key_not_leaked(&self) {
        let counts = self.untrusted.request_counts();
        assert_eq!(counts.with_key, 0, "{counts:?}");
        assert!(self.node.request_counts().with_key > 0, "the key was used at all");
    }

    fn assert_untrusted_leader_message(&self, text: &str) {
        let expected = format!(
            "n1 names {} as the leader; the plan does not name it, so nothing is sent there: \
             add the node or trust its origin",
            self.untrusted_origin()
        );
        assert!(text.contains(&expected), "{text}");
    }

    /// Waits until a server has received this number of requests with the key.
    fn wait_for_requests_with_key(server: &MockServer, count: usize) {
        let deadline = Instant::now() + RUN_TIMEOUT;
        while server.request_counts().with_key < count {
            assert!(Instant::now() < deadline, "{:?}", server.request_counts());
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

fn await_start_error(browser: &Browser) -> String {
    browser.eval("return (await over).error;", &[]).unwrap().as_str().unwrap().to_string()
}

fn start_experiment(browser: &Browser, experiment: &Value, options: &Value) {
    let script = "window.over = fwit.experiment(args[0], args[1]).then((e) => ({ e }), (error) => \
                  ({ error: String(error) }));";
    browser.eval(script, &[experiment.clone(), options.clone()]).unwrap();
}

#[test]
fn script_sends_key_to_unlisted_leader_only_if_origin_is_trusted() {
    let page = PageServer::serve().unwrap();
    let fixture = KeyLeakFixture::start();
    let browser = Browser::from_pool().unwrap();
    open_page(&browser, &page);
    fixture.elect_untrusted_server(true);

    start_run_with_options(&browser, &fixture.plan_json(), &json!({ "apiKey": API_KEY }));
    fixture.assert_untrusted_leader_message(&await_start_error(&browser));
    fixture.assert_key_not_leaked();
    assert!(fixture.node.request_records().0.is_empty(), "no load was sent");

    start_experiment(&browser, &fixture.experiment_json(), &json!({ "apiKey": API_KEY }));
    fixture.assert_untrusted_leader_message(&await_start_error(&browser));
    fixture.assert_key_not_leaked();

    for wrong in [json!("http://a"), json!([1]), json!(["ftp://a"])] {
        let options = json!({ "apiKey": API_KEY, "trustedOrigins": wrong });
        start_run_with_options(&browser, &fixture.plan_json(), &options);
        let text = await_start_error(&browser);
        assert!(text.contains("must be a list") || text.contains("scheme"), "{text}");
    }
    fixture.assert_key_not_leaked();

    let trusting = json!({ "apiKey": API_KEY, "trustedOrigins": [format!("{}/", fixture.untrusted_origin())] });
    start_run_with_options(&browser, &fixture.plan_json(), &trusting);
    let (text, file, view) = wait_for_run(&browser);
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    assert!(fixture.untrusted.request_counts().with_key as u64 > view.total.successes());
    assert_eq!(file.plan.cluster.trusted_origins, [fixture.untrusted_origin()]);
    assert!(!text.contains(API_KEY), "the key is in no file");

    fixture.untrusted.clear_records_and_counts();
    start_experiment(&browser, &fixture.experiment_json(), &trusting);
    KeyLeakFixture::wait_for_requests_with_key(&fixture.untrusted, 20);
    browser.eval("fwit.stop(); await over;", &[]).unwrap();
}

/// Runs with a key. The untrusted server is elected during the run.
fn run_with_untrusted_leader_elected(is_url_in_status: bool) -> (KeyLeakFixture, RunView) {
    let page = PageServer::serve().unwrap();
    let fixture = KeyLeakFixture::start();
    let browser = Browser::from_pool().unwrap();
    open_page(&browser, &page);
    let mut plan = fixture.plan_json();
    plan["load"]["duration_s"] = json!(60);
    // Its deletes would be refused too, and the test counts only those of the load.
    plan["cleanup"] = json!(false);
    start_run_with_options(&browser, &plan, &json!({ "apiKey": API_KEY }));
    KeyLeakFixture::wait_for_requests_with_key(&fixture.node, 100);
    fixture.elect_untrusted_server(is_url_in_status);
    KeyLeakFixture::wait_for_requests_with_key(
        &fixture.node,
        fixture.node.request_counts().with_key + 40,
    );
    browser.eval("fwit.stop();", &[]).unwrap();
    let view = wait_for_run(&browser).2;
    fixture.assert_key_not_leaked();
    let failed = view.total.outcome_count(RequestOutcome::NotLeader);
    assert!(view.total.successes() > 0 && failed > 5, "{:?}", view.file.errors);
    let texts = view.file.errors.iter().filter(|e| e.outcome == RequestOutcome::NotLeader);
    texts.for_each(|e| fixture.assert_untrusted_leader_message(&e.text));
    let warning = view.file.health.timing_warnings()[0];
    let expected = format!("at {}, which the plan does not name", fixture.untrusted_origin());
    assert!(warning.contains(&expected), "{warning}");
    assert!(warning.contains(&format!("({failed} requests failed as not leader)")), "{warning}");
    (fixture, view)
}

#[test]
fn untrusted_leader_elected_mid_run_never_gets_the_key() {
    let (fixture, _) = run_with_untrusted_leader_elected(true);
    assert_eq!(fixture.untrusted.request_counts().requests, 0);
    // The node's status does not name the leader, so a request without the key follows the redirect
    // to find its address.
    let (fixture, _) = run_with_untrusted_leader_elected(false);
    assert!(fixture.untrusted.request_counts().requests > 0);
    fixture.elect_planned_node();
}

#[test]
fn page_asks_before_sending_key_to_untrusted_leader() {
    let page = PageServer::serve().unwrap();
    let fixture = KeyLeakFixture::start();
    let browser = Browser::from_pool().unwrap();
    fixture.elect_untrusted_server(true);
    let plan = serialization::parse_plan(&fixture.plan_json().to_string()).unwrap();
    let field = "document.querySelector('#f-cluster-trusted_origins')";
    let button = |text: &str| {
        format!(
            "[...document.querySelectorAll('button')].find(b => b.textContent.trim() === {text:?})"
        )
    };
    browser.open(&page.url(&format!("#/?plan={}", encode_plan_link(&plan)))).unwrap();
    browser.wait_for("document.querySelector('#f-api-key')", RUN_TIMEOUT).unwrap();
    browser.wait_for("location.hash === '#/'", RUN_TIMEOUT).unwrap();
    let script = "const key = document.querySelector('#f-api-key');
        key.value = args[0];
        key.dispatchEvent(new Event('input', { bubbles: true }));";
    browser.eval(script, &[json!(API_KEY)]).unwrap();
    browser.wait_for(field, RUN_TIMEOUT).unwrap();
    browser.wait_for(&format!("{field}.value === ''"), RUN_TIMEOUT).unwrap();

    let start = || {
        browser.wait_for(&format!("{} && !{0}.disabled", button("Start")), RUN_TIMEOUT).unwrap();
        browser.eval(&format!("{}.click();", button("Start")), &[]).unwrap();
        browser.wait_for(&button("Trust it and start"), RUN_TIMEOUT).unwrap();
    };
    start();
    let notice = "document.querySelector('.notices [role=alert]').textContent";
    let text = browser.eval(&format!("return {notice};"), &[]).unwrap();
    assert!(text.as_str().unwrap().contains(&fixture.untrusted_origin()), "{text}");
    browser.eval(&format!("{}.click();", button("Cancel")), &[]).unwrap();
    browser.wait_for(&format!("!{}", button("Cancel")), RUN_TIMEOUT).unwrap();
    fixture.assert_key_not_leaked();
    assert!(fixture.node.request_records().0.is_empty(), "no load was sent");

    browser.eval("location.hash = '#/';", &[]).unwrap();
    start();
    fixture.assert_key_not_leaked();
    browser.eval(&format!("{}.click();", button("Trust it and start")), &[]).unwrap();
    KeyLeakFixture::wait_for_requests_with_key(&fixture.untrusted, 20);
    browser.wait_for("document.documentElement.dataset.fwit === 'done'", RUN_TIMEOUT).unwrap();
    browser.eval("location.hash = '#/';", &[]).unwrap();
    browser
        .wait_for(&format!("{field}?.value === {:?}", fixture.untrusted_origin()), RUN_TIMEOUT)
        .unwrap();
    assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new());
}

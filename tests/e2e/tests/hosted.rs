//! A page from another host: if the browser does not allow requests, the page reports it before the
//! start.

use std::time::Duration;

use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer};
use fwit_test_support::rest_api::RestApi;
use serde_json::json;

use crate::runs::RUN_TIMEOUT;

#[test]
fn warns_about_local_network_permission_before_start() {
    let page = PageServer::serve().unwrap();
    let port = page.origin().rsplit(':').next().unwrap().to_string();
    let origin = format!("http://fwit.example:{port}");
    // With these flags, the browser treats the page like one from the internet over https.
    let args = [
        "--host-resolver-rules=MAP fwit.example 127.0.0.1".to_string(),
        format!("--ip-address-space-overrides=127.0.0.1:{port}=public"),
        format!("--unsafely-treat-insecure-origin-as-secure={origin}"),
    ];
    let browser = Browser::start_with_args(&args).unwrap();
    browser.open(&format!("{origin}/#/?nodes=n1=http://127.0.0.1:9")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    // Some browser versions deny permission without asking if there is no user to ask.
    let shows_warning = "[...document.querySelectorAll('form p')].some((p) =>
        /will ask whether this page may reach this machine|does not let this page reach this machine/
            .test(p.innerText))";
    browser.wait_for(shows_warning, RUN_TIMEOUT).unwrap();
    // If the browser denies permission, Start sends no requests and explains what to do.
    let denied = json!({ "permission": { "name": "loopback-network" }, "setting": "denied" });
    browser.send_devtools_command("Browser.setPermission", &denied).unwrap();
    browser.eval("document.querySelector('form.plan').requestSubmit();", &[]).unwrap();
    let shows_instructions = "[...document.querySelectorAll('.notice')].some((n) =>
        n.innerText.includes('Allow it with the icon beside the address'))";
    browser.wait_for(shows_instructions, RUN_TIMEOUT).unwrap();
    // A page from the user's own machine needs no permission, so it shows no such message.
    browser.open(&page.url("#/?nodes=n1=http://127.0.0.1:9")).unwrap();
    browser
        .wait_for("window.fwit && document.getElementById('f-cluster-dialect')", RUN_TIMEOUT)
        .unwrap();
    let quiet = browser.eval(&format!("return !{shows_warning};"), &[]).unwrap();
    assert_eq!(quiet, true);
}

#[test]
fn https_page_reaches_a_name_of_this_machine_with_requests_and_streams() {
    let options = MockServerOptions::with_latency(LatencyProfile::Fixed(Duration::ZERO));
    let host = MockServer::start(MockServerOptions { tls: true, ..options }).unwrap();
    let api = RestApi::default();
    let node = api.serve().replace("127.0.0.1", "node.example");
    let browser =
        Browser::start_with_args(&["--host-resolver-rules=MAP *.example 127.0.0.1".into()])
            .unwrap();
    let granted = json!({ "permission": { "name": "loopback-network" }, "setting": "granted" });
    browser.send_devtools_command("Browser.setPermission", &granted).unwrap();
    browser.open(&format!("{}/db/api/v1/ping", host.url("page.example"))).unwrap();
    let script = "const load = () => import(URL.createObjectURL(new Blob([args[0]], { type: 'text/javascript' })));
        const [{ JsFetchClient }, { BodyStream }] = [await load(), await load()];
        return Promise.all([
            new Promise((done) => new JsFetchClient((_, __, status) => done(status), '', 'id', false).send(0, 0, args[1], 1, {}, '{}')),
            new Promise((done) => new BodyStream(args[1], false, {}, undefined, '', undefined, done)),
        ]);";
    let source = include_str!("../../../crates/worker/src/browser/fetch.js");
    let results = browser.eval(script, &[source.into(), format!("{node}/items").into()]).unwrap();
    assert_eq!(results, json!([201, 0]), "created, and opened");
    assert_eq!(api.state().requests.len(), 2);
}

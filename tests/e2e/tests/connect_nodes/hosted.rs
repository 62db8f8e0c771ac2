//! A page from another host: if the browser does not allow requests, the page reports it before the
//! start.

use std::time::Duration;

use fwit_e2e::server::{LatencyProfile, MockServer, MockServerOptions};
use fwit_e2e::{Browser, PageServer};
use fwit_page_forms::reachability::{BrowserPermissionState, predict_browser_reachability};
use fwit_plan::plan::BaseUrl;
use fwit_test_support::rest_api::RestApi;
use serde_json::json;

use crate::support::runs::RUN_TIMEOUT;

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
        .wait_for("window.fwit && document.getElementById('f-cluster-protocol')", RUN_TIMEOUT)
        .unwrap();
    let quiet = browser.eval(&format!("return !{shows_warning};"), &[]).unwrap();
    assert_eq!(quiet, true);
}

/// The load runs in a worker, whose rules differ from those of a document.
#[test]
fn the_form_predicts_which_http_nodes_a_worker_of_an_https_page_reaches() {
    let options = MockServerOptions::with_latency(LatencyProfile::Fixed(Duration::ZERO));
    let host = MockServer::start(MockServerOptions { tls: true, ..options }).unwrap();
    let [on_machine, in_network] = [(); 2].map(|()| RestApi::default().serve());
    let browser = Browser::start_with_args(&[
        "--host-resolver-rules=MAP *.example 127.0.0.1, MAP nas.local 127.0.0.1".into(),
        format!("--ip-address-space-overrides={}=local", in_network.trim_start_matches("http://")),
    ])
    .unwrap();
    for name in ["loopback-network", "local-network"] {
        let granted = json!({ "permission": { "name": name }, "setting": "granted" });
        browser.send_devtools_command("Browser.setPermission", &granted).unwrap();
    }
    let page = host.url("page.example");
    browser.open(&format!("{page}/db/api/v1/ping")).unwrap();
    // A request that declares its address space gets the most that Chromium allows.
    let script = "const source = 'onmessage = ({ data: [url, targetAddressSpace] }) =>'
            + 'fetch(url, { targetAddressSpace }).then(() => postMessage(true), () => postMessage(false))';
        const worker = new Worker(URL.createObjectURL(new Blob([source], { type: 'text/javascript' })));
        return new Promise((done) => {
            worker.onmessage = ({ data }) => done(data);
            worker.postMessage(args);
        });";
    for (node, space) in [
        (on_machine.clone(), "loopback"),
        (on_machine.replace("127.0.0.1", "node.example"), "loopback"),
        (in_network.replace("127.0.0.1", "node.example"), "local"),
        (in_network.replace("127.0.0.1", "nas.local"), "local"),
    ] {
        let is_reached =
            browser.eval(script, &[format!("{node}/items").into(), space.into()]).unwrap();
        let [page, node] = [&page, &node].map(|url| BaseUrl::parse(url).unwrap());
        let granted = |_| Some(BrowserPermissionState::Granted);
        let predicted =
            predict_browser_reachability(&page, true, std::slice::from_ref(&node), granted);
        assert_eq!(is_reached, predicted.blocked.is_empty(), "{node}");
    }
}

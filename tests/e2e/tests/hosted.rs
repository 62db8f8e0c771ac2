//! A page from another host: if the browser does not allow requests, the page reports it before the
//! start.

use fwit_e2e::{Browser, PageServer};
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

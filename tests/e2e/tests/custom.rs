//! A user-defined protocol, created in the page from pasted curl commands, for a server that is not
//! a cluster: a simple store of items.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use fwit_e2e::{Browser, PageServer};
use fwit_run_file::format::OutcomeCounts;

use crate::clicks::{click_button, fill_field};
use crate::plain_server::{self, PlainRequest};
use crate::runs::RUN_TIMEOUT;

/// Items by path, and the number of requests by method.
#[derive(Default)]
struct ItemStore {
    items: BTreeMap<String, String>,
    counts: BTreeMap<String, u64>,
}

/// Serves items at `/items/KEY`: PUT, GET, DELETE.
fn start_item_server() -> (String, Arc<Mutex<ItemStore>>) {
    let store = Arc::new(Mutex::new(ItemStore::default()));
    let shared = store.clone();
    let url = plain_server::serve(move |request: &PlainRequest| {
        let mut store = shared.lock().unwrap();
        let (method, path) = (request.method.as_str(), &request.path);
        if path.starts_with("/items/") {
            *store.counts.entry(method.to_string()).or_default() += 1;
        }
        match method {
            "OPTIONS" => ("204 No Content", String::new()),
            "PUT" => {
                store.items.insert(path.clone(), request.body.clone());
                ("201 Created", String::new())
            }
            "DELETE" if store.items.remove(path).is_some() => ("204 No Content", String::new()),
            "GET" => match store.items.get(path) {
                Some(item) => ("200 OK", item.clone()),
                None => ("404 Not Found", "no such item".into()),
            },
            _ => ("404 Not Found", "no such item".into()),
        }
    });
    (url, store)
}

#[test]
fn a_protocol_made_of_curl_commands_in_the_page_loads_a_plain_server() {
    let (url, store) = start_item_server();
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url(&format!("#/?nodes=n1={url}"))).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    fill_field(&browser, "f-cluster-dialect", "custom");
    browser.wait_for("document.getElementById('f-custom-import')", RUN_TIMEOUT).unwrap();
    let curl = format!(
        "curl -X PUT '{url}/items/${{key}}' -H 'Content-Type: text/plain' -d '${{value}}'\n\
         curl '{url}/items/${{key}}'\ncurl -X DELETE '{url}/items/${{key}}'"
    );
    fill_field(&browser, "f-custom-import", &curl);
    click_button(&browser, "Create operations");
    click_button(&browser, "Send one of each");
    browser
        .wait_for("document.querySelectorAll('#trial details').length === 3", RUN_TIMEOUT)
        .unwrap();
    let trial_text =
        browser.eval("return document.getElementById('trial').innerText;", &[]).unwrap();
    let trial_text = trial_text.as_str().unwrap();
    assert!(trial_text.contains("All 3 operations received"), "{trial_text}");
    fill_field(&browser, "f-load-duration_s", "4");
    fill_field(&browser, "f-load-entities", "6");
    store.lock().unwrap().counts.clear();
    click_button(&browser, "Start");
    browser.wait_for("document.documentElement.dataset.fwit === 'done'", RUN_TIMEOUT).unwrap();
    browser.wait_for("location.hash.startsWith('#/run/')", RUN_TIMEOUT).unwrap();
    let text = browser
        .eval("return JSON.stringify(await fwit.run(location.hash.split('/').pop()));", &[])
        .unwrap();
    let (file, view) =
        fwit_analysis::run::read_run_with_view(text.as_str().unwrap().as_bytes()).unwrap();
    let server_counts = store.lock().unwrap().counts.clone();
    println!("{server_counts:?}; {:?}", file.totals);
    for (op, method) in [("put_items", "PUT"), ("get_items", "GET"), ("delete_items", "DELETE")] {
        let own = |f: fn(&OutcomeCounts) -> u64| -> u64 {
            file.totals
                .iter()
                .chain(&file.warmup_totals)
                .filter(|(o, _)| *o == op)
                .map(|(_, c)| f(c))
                .sum()
        };
        let successes = own(|c| c.ok + c.not_found);
        let aborted = own(|c| c.aborted);
        assert!(successes > 0, "{op}");
        assert!((successes..=successes + aborted).contains(&server_counts[method]), "{op}");
    }
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    // PUT and DELETE need CORS preflights.
    assert!(server_counts["OPTIONS"] > 0);
    // The plan includes the protocol.
    assert!(file.plan.cluster.custom.is_some_and(|own| own.operations.len() == 3));
}

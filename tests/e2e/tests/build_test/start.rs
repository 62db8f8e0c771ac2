//! The start screen: its box, the sentence beside Start, and the shortest ways to a result.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

use fwit_e2e::{Browser, EtcdCluster, PageServer, TestCluster};
use fwit_stats::random::RandomStream;
use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};

use crate::keep_and_share::import::drag_and_drop_files;
use crate::read_results::dashboard::{is_on_first_screen, text_of, wait};
use crate::support::clicks::{BOX, choose, click_button, fill_field};

const TOKEN: &str = "pasted-t0ken-12345";

fn open_form(page: &PageServer, route: &str) -> Browser {
    let browser = Browser::start_headless_shell().unwrap();
    browser.resize_viewport(1280, 800).unwrap();
    browser.open(&page.url(route)).unwrap();
    wait(&browser, "document.getElementById('f-load-warmup')");
    browser
}

fn shorten_load(browser: &Browser) {
    fill_field(browser, "f-load-duration", "1");
    fill_field(browser, "f-load-warmup", "0");
}

fn start_api() -> (RestApi, String) {
    let api = RestApi::default();
    let next_id = AtomicU32::new(1);
    api.respond_instead(move |request, _| {
        let status = if request.method == "POST" { 201 } else { 200 };
        Some((status, json!({ "id": next_id.fetch_add(1, Ordering::Relaxed) })))
    });
    let url = api.serve();
    (api, url)
}

fn wait_until_read(browser: &Browser) {
    wait(browser, "!document.querySelector('form [aria-busy=true]')");
}

fn box_text(browser: &Browser) -> String {
    let text = browser.eval("return document.getElementById(args[0]).value;", &[BOX.into()]);
    text.unwrap().as_str().unwrap().into()
}

#[test]
fn one_click_in_the_demo_gives_a_comparison_that_is_one_row_and_can_be_repeated() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser =
        open_form(&page, &format!("#/?nodes={}&demo_rtt=400", cluster.nodes_link_param()));
    wait(&browser, "document.querySelector('.node-states').innerText.includes('leader')");
    // A closed menu shows one of its items.
    let words = "const count = (element) => element.innerText.trim().split(/\\s+/).length;
        const menu = document.getElementById('f-cluster-protocol');
        return count(document.body) - count(menu) + count(menu.selectedOptions[0]);";
    assert!(browser.eval(words, &[]).unwrap().as_u64().unwrap() <= 150);
    assert_eq!(browser.eval("return !document.querySelector('.examples');", &[]).unwrap(), true);
    assert!(
        text_of(&browser, "#start-sentence")
            .starts_with("Two runs, 44 s of load. Writes test keys to 127.0.0.1")
    );
    shorten_load(&browser);
    wait(&browser, "document.getElementById('start-sentence').innerText.includes('2 s of load')");
    click_button(&browser, "Start");
    wait(
        &browser,
        "document.querySelector('.compare .answer') && !document.querySelector('.busy-line')",
    );
    assert!(text_of(&browser, ".keys").starts_with("not sticky"));
    let headline = text_of(&browser, ".answer");

    click_button(&browser, "Repeat to confirm");
    wait(&browser, "document.querySelector('#repeat[open] #x-pairs')");
    fill_field(&browser, "x-pairs", "2");
    fill_field(&browser, "x-period_s", "2");
    wait(
        &browser,
        "/2 pairs of 2 s[^]*test keys to 127.0.0.1/.test(document.getElementById('start-sentence').innerText)",
    );
    click_button(&browser, "Start");
    wait(&browser, "location.hash.startsWith('#/experiment/')");

    browser.eval("location.hash = '#/runs';", &[]).unwrap();
    wait(&browser, "document.querySelectorAll('.table-runs tbody tr').length === 2");
    let listed = text_of(&browser, ".group .row-answer");
    assert_eq!(listed, headline);
    let is_box_free = "((box, { x, y } = box.getBoundingClientRect()) => document.elementFromPoint(x + 12, y + 8) === box)";
    wait(&browser, &format!("{is_box_free}(document.querySelector('.group input'))"));
    browser.eval("document.querySelector('.group button').click();", &[]).unwrap();
    wait(&browser, "document.querySelectorAll('.is-child').length === 2");
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn the_first_example_shows_the_trade_off_and_a_third_run_reads_from_followers() {
    let page = PageServer::serve().unwrap();
    let browser = open_form(&page, "#/");
    click_button(&browser, "Who gains and who pays for stickiness?");
    let headline = text_of(&browser, ".compare .answer");
    assert!(
        headline.starts_with("Sticky: reads even out at") && headline.ends_with("% lower."),
        "{headline}"
    );
    assert!(text_of(&browser, ".outcome").starts_with("The leader is saturated at 50."));
    assert!(text_of(&browser, "#further").contains("More even, but no client's reads are faster."));
    assert!(text_of(&browser, ".caveats").starts_with("Single runs"));
    let tile = text_of(&browser, ".tile");
    assert!(tile.contains(" or ") && tile.contains("all slower"), "{tile}");
    assert_eq!(is_on_first_screen(&browser, &[".tabs"]), json!([true]));

    click_button(&browser, "Try reads from followers");
    wait(
        &browser,
        "document.querySelector('.compare .answer')?.innerText.startsWith('Reads from followers')",
    );
    let runs = shown_runs(&browser);
    let reads = runs[2]["verification"]["reads"].as_array().unwrap();
    assert!(reads.iter().all(|entry| entry["node"] != "n1"));
    let checked: u64 = reads.iter().map(|entry| entry["checked"].as_u64().unwrap()).sum();
    let table = text_of(&browser, "#summary").replace(char::is_whitespace, "");
    assert!(
        table.contains("Stalereadsnotcheckednotchecked")
            && table.contains(&format!("%of{checked}")),
        "{table}"
    );
    crate::accessibility::axe::assert_accessible(&browser);

    click_button(&browser, "Repeat to confirm");
    wait(
        &browser,
        "document.querySelector('#repeat[open]')?.innerText.includes('against reads from followers')",
    );
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

/// The runs that the page shows, by the ids in its address.
pub fn shown_runs(browser: &Browser) -> Vec<Value> {
    let script = "const ids = location.hash.split('?')[0].split('/').slice(2).join().split(',');
        return Promise.all(ids.map((id) => fwit.run(id)));";
    browser.eval(script, &[]).unwrap().as_array().unwrap().clone()
}

#[test]
fn sticky_clients_use_the_leader_of_a_cluster_that_never_redirects() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let page = PageServer::serve().unwrap();
    let nodes = etcd.plan_nodes_json();
    let urls = Vec::from_iter(nodes.as_array().unwrap().iter().filter_map(|n| n["url"].as_str()));
    let leader = urls[usize::from(etcd.leader_index().unwrap())];
    for (choice, expected) in [("Yes", vec![leader]), ("No", urls.clone())] {
        let browser =
            open_form(&page, &format!("#/?nodes={}&dialect=etcd&load=light", urls.join(",")));
        shorten_load(&browser);
        choose(&browser, choice);
        click_button(&browser, "Start");
        wait(&browser, "location.hash.startsWith('#/run/')");
        let run = &shown_runs(&browser)[0];
        let used = run["nodes"].as_array().unwrap().iter().filter(|node| node["hops"] != 0);
        assert_eq!(Vec::from_iter(used.filter_map(|node| node["url"].as_str())), expected);
    }
}

#[test]
fn one_button_repeats_a_comparison_that_the_browser_has_limited() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser =
        open_form(&page, &format!("#/?nodes={}&demo_rtt=400", cluster.nodes_link_param()));
    shorten_load(&browser);
    // The nodes have no delay, so the browser needs more time for a request than they do.
    fill_field(&browser, "f-load-think", "0");
    fill_field(&browser, "f-load-think_jitter", "0");
    click_button(&browser, "Start");
    let is_shown =
        "document.querySelector('.compare .answer') && !document.querySelector('.busy-line')";
    wait(&browser, is_shown);
    // Beside a finding, that sentence is among the caveats, whose list is closed.
    let text = wait(&browser, "document.querySelector('.compare').textContent").to_string();
    assert!(text.contains("Can't tell for"), "{text}");
    let address = wait(&browser, "location.hash");
    let heavy = shown_runs(&browser);

    click_button(&browser, "Run with a lighter load");
    wait(&browser, &format!("location.hash !== {address} && {is_shown}"));
    let light = shown_runs(&browser);
    assert_eq!(light.len(), 2);
    for (heavy, light) in heavy.iter().zip(&light) {
        let setting = |run: &Value| run["plan"]["disable_leader_stickiness"].clone();
        assert_eq!(setting(light), setting(heavy));
        assert!(light["plan"]["load"]["think_ms"].as_f64().unwrap() > 0.0);
    }
    browser.eval("location.hash = '#/';", &[]).unwrap();
    wait(&browser, "document.getElementById('f-load-think')?.value === '0'");
}

/// Pastes, edits or switches something. `token_url` is the server that the token was pasted for.
fn change_form(
    browser: &Browser,
    random: &mut RandomStream,
    urls: [&str; 2],
    token_url: &mut String,
) {
    let first = random.uniform_below(2) as usize;
    let url = urls[first];
    let other = urls[1 - first];
    let click = |selector: &str, index: u32| {
        let script =
            "const all = document.querySelectorAll(args[0]); all[args[1] % all.length]?.click();";
        browser.eval(script, &[selector.into(), index.into()]).unwrap();
    };
    let change = random.uniform_below(8);
    // In a list, the box has only the address.
    if [0, 1, 2, 3, 6].contains(&change) {
        let new_test = "[...document.querySelectorAll('.found > button')].find((b) => b.innerText === 'New test')?.click();";
        browser.eval(new_test, &[]).unwrap();
        wait_until_read(browser);
        shorten_load(browser);
    }
    match change {
        0 => fill_field(browser, BOX, &format!("{url}/health")),
        1 => fill_field(browser, BOX, &format!("{url}/a, {other}/a")),
        2 | 3 => {
            let curl = format!("curl -H 'Authorization: Bearer {TOKEN}' {url}/items");
            fill_field(browser, BOX, &format!("{curl}\n{curl} --json '{{}}'\n{curl}/17 -X DELETE"));
            *token_url = url.into();
            wait_until_read(browser);
            let choose = "[...document.querySelectorAll('button')].find((b) => b.innerText.startsWith(args[0]))?.click();";
            let answer = if change == 2 { "As a mix" } else { "In this order" };
            browser.eval(choose, &[answer.into()]).unwrap();
        }
        4 => fill_field(browser, BOX, &box_text(browser).replace(other, url)),
        5 => fill_field(
            browser,
            "f-cleanup",
            ["none", "true", "false"][random.uniform_below(3) as usize],
        ),
        6 => {
            fill_field(browser, "f-cluster-protocol", "etcd");
            wait_until_read(browser);
            fill_field(browser, "f-cluster-protocol", "custom");
            wait_until_read(browser);
            fill_field(browser, BOX, &format!("{other}/b"));
        }
        _ => click(".request [role=switch]", random.uniform_below(3)),
    }
    wait_until_read(browser);
}

#[test]
fn the_servers_get_what_the_sentence_says_and_the_token_stays_with_its_own() {
    let page = PageServer::serve().unwrap();
    let servers = [start_api(), start_api()];
    let browser = open_form(&page, "#/");
    let mut random = RandomStream::new(1, "start", 0);
    let mut token_url = String::new();
    let mut sentences = BTreeSet::new();
    let mut saw_token = false;
    shorten_load(&browser);
    fill_field(&browser, BOX, &servers[0].1);
    for _ in 0..14 {
        let mut token_urls = BTreeSet::from([token_url.clone()]);
        for _ in 0..3 {
            change_form(&browser, &mut random, [&servers[0].1, &servers[1].1], &mut token_url);
            token_urls.insert(token_url.clone());
        }
        let sentence = text_of(&browser, "#start-sentence");
        let Some((_, sent)) = sentence.split_once("Sends ") else { continue };
        let (methods, hosts) = sent.split_once(" to ").unwrap();
        let methods = BTreeSet::from_iter(
            methods.split([' ', ',']).filter(|word| !["", "and"].contains(word)),
        );
        assert!(!box_text(&browser).contains(TOKEN));
        click_button(&browser, "Start");
        let confirm = "[...document.querySelectorAll('.notice button')].find((b) => /^(Start anyway|Send without a key)$/.test(b.innerText))?.click()";
        wait(&browser, &format!("({confirm}, /^#.(run|compare)[/]/.test(location.hash))"));
        let mut logged = BTreeSet::new();
        for (api, url) in &servers {
            let requests = std::mem::take(&mut api.state().requests);
            let has_token = requests.iter().any(|request| {
                request.headers.get("authorization").is_some_and(|value| value.contains(TOKEN))
            });
            assert!(!has_token || token_urls.contains(url), "{sentence}");
            saw_token |= has_token;
            // The others are connection checks.
            let load = requests.into_iter().filter(|request| {
                request.path != "/"
                    && !request.path.ends_with("/v3/maintenance/status")
                    && request.method != "OPTIONS"
            });
            let load = Vec::from_iter(load.map(|request| request.method));
            assert_eq!(
                hosts.contains(url.rsplit(':').next().unwrap()),
                !load.is_empty(),
                "{sentence}"
            );
            logged.extend(load);
        }
        assert_eq!(BTreeSet::from_iter(logged.iter().map(String::as_str)), methods, "{sentence}");
        sentences.insert(sentence.clone());
        browser.eval("location.hash = '#/';", &[]).unwrap();
        wait(&browser, "document.getElementById('start-sentence')");
    }
    assert!(sentences.len() >= 5 && saw_token, "{sentences:?}");
    let stored = wait(&browser, "JSON.stringify([localStorage, sessionStorage])");
    assert!(!stored.to_string().contains(TOKEN));
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn only_a_finished_text_is_checked_and_never_with_its_requests() {
    let page = PageServer::serve().unwrap();
    let (api, url) = start_api();
    api.state().omits_cors = true;
    let browser = open_form(&page, "#/");
    let folder = tempfile::tempdir().unwrap();
    let har = json!({ "log": { "entries": [{ "request": { "method": "POST", "url": format!("{url}/orders"), "headers": [] } }] } });
    std::fs::write(folder.path().join("a.har"), har.to_string()).unwrap();
    drag_and_drop_files(&browser, &[&folder.path().join("a.har")]);
    // Timers fire in order, and that of the check is shorter.
    let pass_check_delay =
        || browser.eval("await new Promise((done) => setTimeout(done, 700));", &[]).unwrap();
    wait(&browser, "document.querySelector('.request')?.innerText.includes('/orders')");
    pass_check_delay();
    assert_eq!(box_text(&browser), url);
    click_button(&browser, "New test");

    browser.eval("document.getElementById(args[0]).focus();", &[BOX.into()]).unwrap();
    fill_field(&browser, BOX, &format!("curl -d x {url}/typed"));
    wait(&browser, "document.querySelector('.request')?.innerText.includes('/typed')");
    pass_check_delay();
    assert!(api.state().requests.is_empty());

    browser.eval("document.getElementById(args[0]).blur();", &[BOX.into()]).unwrap();
    wait(
        &browser,
        "/Access-Control-Allow-Origin.*fwit serve --native/.test(document.getElementById('node-problem').innerText)",
    );
    assert!(
        api.state().requests.iter().all(|request| request.path == "/" && request.method == "GET")
    );

    fill_field(&browser, BOX, "no command");
    click_button(&browser, "Start");
    wait(&browser, &format!("document.activeElement.id === '{BOX}'"));
}

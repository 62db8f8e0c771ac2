//! Sweeps in the page: running one, grouping dropped folders, and sharing the comparison.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::time::{SystemTime, UNIX_EPOCH};

use fwit_e2e::systems::KillOnDrop;
use fwit_e2e::{Browser, PageServer};
use fwit_test_support::rest_api::RestApi;
use serde_json::json;
use tempfile::TempDir;

use crate::keep_and_share::import::drag_and_drop_files;
use crate::open_page::dist::build_hosted_site;
use crate::read_results::dashboard::{
    content_with, is_on_first_screen, shared_link, text_of, wait,
};
use crate::support::clicks::{choose, click_button, fill_field};

fn open(page: &PageServer, route: &str) -> Browser {
    let browser = Browser::start_headless_shell().unwrap();
    browser.resize_viewport(1280, 800).unwrap();
    browser.open(&page.url(route)).unwrap();
    wait(&browser, "window.fwit");
    browser
}

fn fwit_command(folder: &TempDir, args: &[&str]) -> Command {
    let mut command = Command::new(fwit_e2e::fwit_binary_path().unwrap());
    command.args(args).current_dir(folder);
    command
}

fn fwit(folder: &TempDir, args: &[&str]) -> String {
    String::from_utf8(fwit_command(folder, args).output().unwrap().stdout).unwrap()
}

/// The folders `v1` and `v2`, each with three repeats of three numbers of clients.
fn simulate_two_sweeps() -> TempDir {
    let folder = TempDir::new().unwrap();
    let run = ["run", "busy leader", "--set=duration=4", "--set=warmup=1"];
    for (build, seed) in [("v1", "--set=seed=1"), ("v2", "--set=seed=9")] {
        let sweep = [seed, "--vary=clients=2,4,8", "--repeat=3", "-o", build];
        fwit(&folder, &[&run[..], &sweep].concat());
    }
    folder
}

#[test]
fn lists_in_the_form_run_a_sweep_whose_curve_grows_until_stop() {
    let page = PageServer::serve().unwrap();
    let browser = open(&page, "#/?preset=busy%20leader");
    fill_field(&browser, "f-load-clients", "2, 4, 8");
    fill_field(&browser, "f-load-duration", "60");
    choose(&browser, "Compare both");
    wait(&browser, "document.body.innerText.includes('18 runs, ')");
    click_button(&browser, "Start");
    wait(&browser, "/Run ([7-9]|1.) of 18[^]*Throughput by clients/.test(document.body.innerText)");
    click_button(&browser, "Stop");
    let grouping = text_of(&browser, ".grouping summary");
    assert_eq!(grouping, "By clients");
    assert_eq!(wait(&browser, "document.getElementById('group-compare').value"), "sticky");
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn the_picture_of_an_enlarged_sweep_has_its_zoom() {
    let page = PageServer::serve().unwrap();
    let folder = simulate_two_sweeps();
    let browser = open(&page, "#/runs");
    drag_and_drop_files(&browser, &[&folder.path().join("v1")]);
    content_with(&browser, "compare");
    let script = "window.route ??= location.hash + (location.hash.includes('?') ? '&' : '?');
        window.png = null;
        navigator.clipboard.write = async ([item]) =>
            window.png = new Uint8Array(await (await item.getType('image/png')).arrayBuffer()).join();
        location.hash = route + args[0];";
    let [whole, zoomed, whole_again] = ["chart=1", "chart=1&zoom=2_5", "chart=1"].map(|view| {
        browser.eval(script, &[view.into()]).unwrap();
        let is_zoomed = "document.querySelector('.stage')?.innerText.includes('Reset zoom')";
        wait(&browser, &format!("{is_zoomed} === {}", view.contains("zoom")));
        click_button(&browser, "Share");
        click_button(&browser, "Copy picture");
        let picture = wait(&browser, "window.png");
        click_button(&browser, "Close");
        picture
    });
    assert!(whole == whole_again && whole != zoomed);
}

#[test]
fn dropped_folders_are_grouped_as_in_the_terminal_and_shared_faithfully() {
    let page = PageServer::serve().unwrap();
    let folder = simulate_two_sweeps();
    let browser = open(&page, "#/runs");
    drag_and_drop_files(&browser, &[&folder.path().join("v2"), &folder.path().join("v1")]);
    let all = content_with(&browser, "compare");
    assert_eq!(is_on_first_screen(&browser, &[".grouping", "#summary"]), json!([true, true]));

    browser.eval("navigator.clipboard.writeText = async (text) => window.text = text; navigator.clipboard.write = async ([item]) => window.png = await createImageBitmap(await item.getType('image/png'));", &[]).unwrap();
    for (button, copied, expected) in [
        (
            "Copy Markdown",
            "window.text",
            json!(fwit(&folder, &["compare", "v1", "v2", "--markdown"])),
        ),
        ("Copy picture", "window.png?.height > 700", json!(true)),
    ] {
        click_button(&browser, "Share");
        click_button(&browser, button);
        assert_eq!(wait(&browser, copied), expected);
    }

    click_button(&browser, "Close");
    fill_field(&browser, "filter-op", "writes ");
    let writes = content_with(&browser, "kind=writes");
    assert_ne!(writes, all);
    let link = shared_link(&browser);
    let recipient = open(&page, &link[link.find('#').unwrap()..]);
    assert_eq!(content_with(&recipient, "kind=writes"), writes);
    wait(
        &recipient,
        "document.querySelector('.caveats').textContent.includes('details per second')",
    );
    click_button(&browser, "Close");

    click_button(&browser, "More curves");
    wait(
        &browser,
        "document.querySelector('.tab-parts').textContent.includes('against throughput')",
    );
    click_button(&browser, "Summary");
    wait(&browser, "document.querySelector('#summary tbody td')");
    browser.eval("document.querySelector('#summary tbody td').click();", &[]).unwrap();
    wait(&browser, "document.querySelector('.answer')?.innerText.startsWith('At 2 clients: ')");
    assert!(text_of(&browser, ".context").contains("3 repeats each"));
    // The enlarged chart has its own entry in the history.
    browser.eval("document.querySelector('.board [id^=enlarge]').click();", &[]).unwrap();
    wait(&browser, "document.querySelector('.stage')");
    click_button(&browser, "All rows");
    wait(&browser, "document.querySelector('.grouping summary')?.innerText === 'By clients'");

    // Each folder is one row of the library, also after a reload.
    browser.open(&page.url("?again#/runs")).unwrap();
    let rows = "[...document.querySelectorAll('.table-runs tbody tr')].map((row) => row.innerText)";
    wait(
        &browser,
        &format!(
            "{rows}.filter((row) => /v[12] folder, 9 runs[^]*(peaks at|reaches)/.test(row)).length === 2"
        ),
    );
    assert_eq!(wait(&browser, &format!("{rows}.length")), 2);
    fill_field(&browser, "runs-search", "v2");
    wait(&browser, &format!("{rows}.length >= 9"));
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn a_dropped_folder_without_a_grid_is_listed_as_in_the_terminal() {
    let page = PageServer::serve().unwrap();
    let folder = TempDir::new().unwrap();
    std::fs::create_dir(folder.path().join("out")).unwrap();
    for (name, clients) in [("smoke", 1), ("soak", 20), ("spike", 200)] {
        let metrics = json!({
            "http_reqs": { "count": 1000 * clients, "rate": 10 * clients },
            "http_req_duration": { "med": 100 },
            "vus_max": { "max": clients },
        });
        let path = folder.path().join(format!("out/{name}.json"));
        std::fs::write(path, json!({ "metrics": metrics }).to_string()).unwrap();
    }
    let browser = open(&page, "#/runs");
    drag_and_drop_files(&browser, &[&folder.path().join("out")]);
    wait(
        &browser,
        "document.querySelector('.answer')?.innerText.includes('listed and not ranked')",
    );
    browser
        .eval("navigator.clipboard.writeText = async (text) => window.text = text;", &[])
        .unwrap();
    click_button(&browser, "Share");
    click_button(&browser, "Copy Markdown");
    assert_eq!(wait(&browser, "window.text"), fwit(&folder, &["compare", "out", "--markdown"]));
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn dropped_parts_are_joined_into_one_run() {
    let page = PageServer::serve().unwrap();
    let folder = TempDir::new().unwrap();
    let url = RestApi::default().serve();
    let start = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs().to_string();
    for (part, file) in [("1/3", "1.json"), ("3/3", "3.json")] {
        let of_run = ["--part", part, "--start-at", &start, "--run-id", "nightly"];
        fwit(&folder, &[&["run", &url, "-c", "3", "-n", "300", "-o", file][..], &of_run].concat());
    }
    let browser = open(&page, "#/runs");
    drag_and_drop_files(&browser, &[&folder.path().join("1.json"), &folder.path().join("3.json")]);
    wait(&browser, "document.body.innerText.includes('part 2 of 3 is missing')");
    let script = "const run = await fwit.run(location.hash.match(/[0-9-]+nightly/)[0]);
        return [Object.values(run.totals)[0].issued, run.browsers.map((part) => part.issued)];";
    assert_eq!(browser.eval(script, &[]).unwrap(), json!([200, [100, 0, 100]]));
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn fwit_open_groups_by_the_real_folders_and_its_shared_link_outlives_it() {
    let page = PageServer::serve().unwrap();
    let folder = simulate_two_sweeps();
    // An installed fwit embeds the hosted page.
    let (hosted, _) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    let browser = Browser::start_headless_shell().unwrap();
    let mut command = fwit_command(&folder, &["open", "v1", "v2", "--no-open", "--page"]);
    let mut server = KillOnDrop(command.arg(hosted.path()).stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(server.0.stdout.take().unwrap()).lines();
    browser.open(lines.next().unwrap().unwrap().strip_prefix("open: ").unwrap()).unwrap();
    let content = content_with(&browser, "compare");
    let grouping =
        "['compare', 'across'].map((id) => document.getElementById(`group-${id}`).value)";
    assert_eq!(wait(&browser, grouping), json!(["folder", "clients"]));
    let link = shared_link(&browser);
    drop(server);
    let recipient = open(&page, &link[link.find('#').unwrap()..]);
    assert_eq!(content_with(&recipient, "compare"), content);
}

//! Requests from files: a list of URLs, a body, and a GET with a body.

use std::fmt::Write as _;
use std::fs;

use fwit_test_support::rest_api::RestApi;
use serde_json::json;
use tempfile::TempDir;

use crate::run_line;

fn start() -> (RestApi, String, TempDir) {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        Some((if request.path == "/missing" { 404 } else { 200 }, json!("ok")))
    });
    let url = api.serve();
    (api, url, TempDir::new().unwrap())
}

#[test]
fn a_list_is_sent_in_turn_and_is_not_saved() {
    let (api, url, folder) = start();
    let mut list = format!(
        "\u{feff}# pages\r\n{url}\r\n\r\n{url}/a/b?x=1,2&y=%20#part\r\n{url}/é/${{uuid}}\r\n{url}/missing\r\n"
    );
    let mut paths =
        Vec::from(["/", "/a/b?x=1,2&y=%20", "/%C3%A9/$%7Buuid%7D", "/missing"].map(String::from));
    for index in 0..296 {
        writeln!(list, "{url}/private/{index}").unwrap();
        paths.push(format!("/private/{index}"));
    }
    fs::write(folder.path().join("urls.txt"), list).unwrap();
    let printed = run_line(
        folder.path(),
        "run urls.txt -c 1 -n 600 -o run.json --log log.csv --threshold 'errors = 0'",
    );
    let sent = Vec::from_iter(api.state().requests.iter().map(|request| request.path.clone()));
    assert_eq!(sent, [&paths[..], &paths].concat());
    assert!(printed.code == 99 && printed.text.contains("404 × 2"), "{printed:?}");
    for name in ["run.json", "log.csv"] {
        assert!(!fs::read_to_string(folder.path().join(name)).unwrap().contains("private"));
    }
    assert_eq!(
        run_line(folder.path(), "run run.json --native --data urls=urls.txt -n 3 --no-save").code,
        0
    );
}

#[test]
fn a_bad_list_is_refused_with_its_line() {
    let (api, url, folder) = start();
    for (second_line, problem) in [
        ("http://127.0.0.1:9/s3cret", "another scheme, host or port in line 2"),
        ("GET /s3cret", "no URL in line 2"),
        ("http://me:s3cret@127.0.0.1/", "a user or password in line 2"),
    ] {
        fs::write(folder.path().join("urls.txt"), format!("{url}/a\n{second_line}\n")).unwrap();
        let printed = run_line(folder.path(), "run urls.txt");
        assert!(
            printed.code == 1 && printed.text.contains(problem) && !printed.text.contains("s3cret"),
            "{printed:?}"
        );
    }
    assert!(api.state().requests.is_empty());
}

#[test]
fn a_body_file_is_sent_unchanged_with_a_note_about_its_placeholders() {
    let (api, url, folder) = start();
    for (body, has_note) in [(r#"{"id":"${uuid}"}"#, true), (r#"{"shell":"${HOME}"}"#, false)] {
        fs::write(folder.path().join("body.json"), body).unwrap();
        let printed =
            run_line(folder.path(), &format!("run {url} --body @body.json -n 1 --no-save"));
        assert_eq!(printed.text.contains("body.json is sent unchanged"), has_note, "{printed:?}");
        assert_eq!(api.state().requests.last().unwrap().body, body.as_bytes());
    }
}

#[test]
fn an_imported_get_keeps_its_body() {
    let (api, url, folder) = start();
    let command =
        format!(r#"curl -X GET {url}/logs -H 'Content-Type: application/json' -d '{{"size":1}}'"#);
    fs::write(folder.path().join("curl.txt"), command).unwrap();
    let imported = run_line(folder.path(), "protocol curl.txt --plan -o plan.json");
    assert!(imported.code == 0 && imported.text.contains("--native"), "{imported:?}");
    assert_eq!(run_line(folder.path(), "run plan.json --native -n 2 --no-save").code, 0);
    let state = api.state();
    let bodies =
        Vec::from_iter(state.requests_to("GET", "/logs").iter().map(|request| request.json()));
    assert_eq!(bodies, [json!({ "size": 1 }), json!({ "size": 1 })]);
}

#[test]
fn a_plan_or_data_file_in_another_encoding_is_refused_before_any_request() {
    let (folder, api) = (TempDir::new().unwrap(), RestApi::default());
    let url = api.serve();
    let in_latin_1 = |text: &str| Vec::from_iter(text.chars().map(|letter| letter as u8));
    for (name, text) in [
        ("flow.yaml", format!("url: {url}\nsteps: [{{get: /Zoë/a}}]\n")),
        ("flow.json", format!(r#"{{"url": "{url}", "steps": [{{"get": "/Zoë/a"}}]}}"#)),
        ("rows.csv", "name\nZoë\n".into()),
        ("urls.txt", format!("{url}/Zoë/a\n")),
    ] {
        fs::write(folder.path().join(name), in_latin_1(&text)).unwrap();
    }
    let with_rows = format!("'{url}/${{rows.name}}' --data rows=rows.csv");
    for target in ["flow.yaml", "flow.json", "urls.txt", &with_rows] {
        let printed = crate::run_line(folder.path(), &format!("run {target} -n 1 --no-save"));
        assert!(
            printed.code == 1 && printed.text.contains("Save the file as UTF-8"),
            "{printed:?}"
        );
    }
    assert!(api.state().requests.is_empty());
}

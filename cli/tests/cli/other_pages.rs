//! Redirects to a login page, and nodes that always fail: neither may look like a success.

use std::fs;

use fwit_test_support::rest_api::{ApiRequest, RestApi};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{Printed, run_line};

/// A web application in the style of Django's admin. Its login expires at the first request for
/// which `expires` is true.
fn start_application(
    mut expires: impl FnMut(&ApiRequest) -> bool + Send + 'static,
) -> (RestApi, String) {
    let api = RestApi::default();
    let mut last_id = 0;
    let mut is_expired = false;
    api.respond_instead(move |request, items| {
        let redirect = |to: String| Some((302, json!({ "location": to })));
        is_expired |= expires(request);
        let segments = Vec::from_iter(request.path.split(['/', '?']).skip(1));
        match (request.method.as_str(), &segments[..]) {
            (_, ["login", ..]) => Some((200, json!("Log in"))),
            _ if is_expired => redirect(format!("/login?next={}", request.path)),
            ("POST", ["groups", "add"]) => {
                last_id += 1;
                items.insert(last_id.to_string(), Value::Null);
                redirect(format!("/groups/{last_id}/change"))
            }
            (_, ["groups", id, _]) if !items.contains_key(*id) => redirect("/home".into()),
            ("POST", ["groups", id, "delete"]) => {
                items.remove(*id).and_then(|_| redirect("/groups".into()))
            }
            _ => Some((200, json!("A page"))),
        }
    });
    let url = api.serve();
    (api, url)
}

fn run_application(url: &str, flags: &str) -> Printed {
    let operation = |name: &str, kind: &str, key: &str, method: &str, path: &str| {
        let pool = if key == "any" { "none" } else { "groups" };
        json!({ "name": name, "kind": kind, "key": key, "pool": pool, "request": { "method": method, "path": path } })
    };
    let mut create = operation("create", "write", "fresh", "POST", "/groups/add");
    create["key_from"] = json!({ "header": "Location" });
    create["request"]["body"] = json!("name=${uuid}");
    let operations = [
        operation("list", "read", "any", "GET", "/groups"),
        create,
        operation("open", "read", "known", "GET", "/groups/${key}/change"),
        operation("delete", "write", "forget", "POST", "/groups/${key}/delete"),
    ];
    let protocol = json!({ "version": 3, "title": "Admin", "no_status_requests": true, "operations": operations });
    let plan = json!({ "cluster": { "protocol": "custom", "nodes": [url], "custom": protocol } });
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    run_line(
        folder.path(),
        &format!(
            "run plan.json --native -H 'Cookie: session=s3ss10n' -c 2 -n 60 --set think=0 {flags}"
        ),
    )
}

#[test]
fn an_expired_login_fails_the_run_and_the_trial() {
    let (_, url) = start_application(|_| true);
    let printed = run_application(&url, "--threshold 'errors < 1%'");
    assert!(
        printed.code == 99
            && printed.text.contains("All 60 successful requests were redirected to /login."),
        "{printed:?}"
    );
    let trial = run_application(&url, "--trial");
    assert!(
        trial.code == 99 && trial.text.contains("All requests were redirected to /login"),
        "{trial:?}"
    );
}

#[test]
fn a_login_that_expires_during_the_run_is_no_pass_and_no_accusation() {
    let mut requests = 0..;
    let (_, url) = start_application(move |_| requests.next() > Some(70));
    let printed = run_application(&url, "--verify --cleanup");
    assert!(
        printed.code == 4 && printed.text.contains("were redirected to /login, reads included"),
        "{printed:?}"
    );
    assert!(
        printed.text.contains("? cleanup succeeds") && !printed.text.contains("Cleanup: "),
        "{printed:?}"
    );
    assert!(!printed.text.contains("such as login"), "{printed:?}");
}

#[test]
fn a_login_that_expires_while_no_record_exists_is_noticed() {
    let mut opened = false;
    let mut deleted = false;
    let mut records = 0;
    let (_, url) = start_application(move |request| {
        let expires = opened && deleted && records == 0;
        opened |= request.path.ends_with("/change");
        deleted |= request.path.ends_with("/delete");
        records += i32::from(request.path.ends_with("/add"));
        records -= i32::from(request.path.ends_with("/delete"));
        expires
    });
    let printed = run_application(&url, "--set clients=1 --set mix.delete=3 --strict");
    assert!(
        printed.code != 0 && printed.text.contains("were redirected to /login, reads included"),
        "{printed:?}"
    );
}

#[test]
fn the_page_for_a_missing_record_is_not_that_record() {
    let (api, url) = start_application(|_| false);
    let printed = run_application(&url, "--verify --cleanup");
    assert!(
        printed.code != 99
            && printed.text.contains("Cleanup: ")
            && !printed.text.contains("remain"),
        "{printed:?}"
    );
    assert!(api.state().items.is_empty());
    // With the rule that the message suggests, everything is checked. With more creates than
    // deletes, records are left to verify in any order of the clients.
    let rule =
        r#"--set 'cluster.custom.operations.2.answers=[{"status":"301-303","class":"not_found"}]'"#;
    let printed = run_application(&url, &format!("--verify --cleanup --set mix.create=3 {rule}"));
    assert_eq!(printed.code, 0, "{printed:?}");
}

#[test]
fn a_cleanup_after_the_login_has_expired_deletes_nothing_and_says_so() {
    let (api, url) = start_application(|request| request.path.ends_with("/delete"));
    let printed = run_application(&url, "--cleanup --set mix.delete=0");
    let remaining = format!("not deleted: {} keys", api.state().items.len());
    assert!(
        printed.code == 4
            && printed.text.contains(&remaining)
            && !printed.text.contains("keys deleted"),
        "{printed:?}"
    );
}

#[test]
fn a_single_url_names_the_page_that_it_has_measured() {
    let api = RestApi::default();
    api.respond_instead(|request, _| match request.path.as_str() {
        "/private" => Some((302, json!({ "location": "/login" }))),
        "/single-sign-on" => Some((302, json!({ "location": "/auth?back=/single-sign-on" }))),
        "/order" => Some((303, json!({ "location": "/login" }))),
        "/moved" => Some((302, json!({ "location": "/home" }))),
        "/docs" => Some((301, json!({ "location": "/docs/" }))),
        "/form" => Some((303, json!({ "location": "/thanks" }))),
        _ => Some((200, json!("A page"))),
    });
    let url = api.serve();
    let folder = TempDir::new().unwrap();
    for (path, flags, code, page) in [
        ("/private", "", 4, Some("/login")),
        ("/private", "--body x", 0, Some("/login")),
        ("/single-sign-on", "", 4, Some("/auth")),
        ("/order", "-H 'Cookie: a=b1234' --body x", 4, Some("/login")),
        ("/moved", "-H 'Cookie: a=b1234'", 0, Some("/home")),
        ("/private", "-H 'Cookie: a=b1234'", 4, Some("/login")),
        ("/private", "-H 'Cookie: a=b1234' --body x", 4, Some("/login")),
        ("/docs", "-H 'Cookie: a=b1234'", 0, None),
        ("/form", "-H 'Cookie: a=b1234' --body x", 0, Some("/thanks")),
    ] {
        let printed = run_line(folder.path(), &format!("run {url}{path} -n 5 --no-save {flags}"));
        let named = printed
            .text
            .split_once("were redirected to ")
            .and_then(|(_, rest)| rest.split('.').next());
        assert_eq!((printed.code, named), (code, page), "{printed:?}");
    }
}

#[test]
fn a_list_of_urls_that_all_end_on_one_page_fails() {
    let (_, url) = start_application(|_| true);
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("urls.txt"), format!("{url}/a\n{url}/b\n")).unwrap();
    let printed = run_line(folder.path(), "run urls.txt -n 4 --no-save");
    assert!(printed.code == 99 && printed.text.contains("redirected to /login"), "{printed:?}");
    let trial = run_line(folder.path(), "run urls.txt --trial");
    assert!(trial.text.contains("The request was redirected to /login"), "{trial:?}");
}

#[test]
fn a_node_that_always_fails_is_named_by_the_run_and_the_trial() {
    let healthy = RestApi::default();
    let broken = RestApi::default();
    healthy.respond_instead(|_, _| Some((200, json!("ok"))));
    broken.respond_instead(|_, _| Some((500, json!("no such bucket"))));
    let urls = format!("{}/a {}/a", healthy.serve(), broken.serve());
    let folder = TempDir::new().unwrap();
    let run = |flags: &str| run_line(folder.path(), &format!("run {urls} {flags}"));
    let load = "-c 10 -n 100 --no-save --threshold 'errors < 99%'";
    let printed = run(load);
    let failed = broken.state().requests.len();
    assert!(
        printed.code == 0
            && printed.text.contains(&format!(
                "failed all of its {failed} requests, most often “HTTP 500: no such bucket”"
            )),
        "{printed:?}"
    );
    assert_eq!(run(&format!("{load} --strict")).code, 4);
    let trial = run("--trial");
    assert!(
        trial.code == 99 && trial.text.contains("failed: HTTP 500: no such bucket."),
        "{trial:?}"
    );

    let fault = r#"--fault 'kill=true ${node}' --set 'chaos=["at 0s: kill n2"]' --set cluster.nodes.1.name=n2"#;
    let printed = run(&format!("-c 10 -z 1s --no-save --threshold 'errors < 99%' {fault}"));
    assert!(printed.code == 0 && !printed.text.contains("no node always fails"), "{printed:?}");
}

#[test]
fn a_trial_creates_once_and_reports_what_remains() {
    let api = RestApi::default();
    let request = |method: &str, path: &str| json!({ "method": method, "path": path });
    let mut create = json!({ "name": "create", "kind": "write", "key": "fresh", "pool": "items", "key_from": { "pointer": "/id" }, "request": request("POST", "/items") });
    create["request"]["body"] = json!({ "name": "${int(1,1000000)}" });
    let delete = json!({ "name": "delete", "kind": "write", "key": "forget", "pool": "items", "request": request("DELETE", "/items/${key}") });
    // Like a form, it refuses a duplicate with status 200.
    api.respond_instead(|request, items| {
        let is_duplicate = items.values().any(|item| *item == request.json());
        let id = (items.len() + 100).to_string();
        (request.method == "POST").then(|| match is_duplicate {
            true => (200, json!("This name exists")),
            false => items
                .insert(id.clone(), request.json())
                .map_or((200, json!({ "id": id })), |_| (500, Value::Null)),
        })
    });
    let protocol = json!({ "version": 3, "title": "API", "no_status_requests": true, "operations": [create, delete] });
    let plan =
        json!({ "cluster": { "protocol": "custom", "nodes": [api.serve()], "custom": protocol } });
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    let printed = run_line(folder.path(), "run plan.json --trial");
    let state = api.state();
    assert_eq!(state.requests.iter().filter(|request| request.method != "GET").count(), 1);
    let expected = ["Left behind: 1 record of “create”: 100.", "always_creates"];
    assert!(expected.iter().all(|part| printed.text.contains(part)), "{printed:?}");
    assert!(printed.code == 4 && !printed.text.contains("second create"), "{printed:?}");
}

#[test]
fn a_download_from_another_origin_passes_if_the_plan_expects_it() {
    let (api, files) = (RestApi::default(), RestApi::default());
    let (url, files_url) = (api.serve(), files.serve());
    let base = files_url.clone();
    api.respond_instead(move |request, _| {
        let page = request.path.strip_prefix("/to")?;
        Some((302, json!({ "location": format!("{base}{page}") })))
    });
    files.respond_instead(|_, _| Some((200, json!("%PDF-1.7"))));
    let folder = TempDir::new().unwrap();
    for (page, expect, code) in [
        ("file", "{status: 302}", 0),
        ("file", "{starts_with: '%PDF'}", 0),
        ("file", "{status: 200}", 4),
        ("login", "{status: 302}", 4),
    ] {
        let plan = format!("url: {url}\nsteps: [{{get: /to/{page}, expect: {expect}}}]");
        fs::write(folder.path().join("plan.yaml"), plan).unwrap();
        let flags = format!("-H 'Cookie: session=s3ss10n' -c 1 -n 5 --trust {files_url} --strict");
        let printed = run_line(folder.path(), &format!("run plan.yaml --native {flags}"));
        assert_eq!(printed.code, code, "{page}, {expect}: {printed:?}");
    }
}

#[test]
fn the_json_summary_has_the_added_requests_and_what_remains() {
    let api = RestApi::default();
    let steps = "steps: [{post: /items, think: 2s}, {put: /done}]";
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("plan.yaml"), format!("url: {}\n{steps}", api.serve())).unwrap();
    let args = [
        "run",
        "plan.yaml",
        "--native",
        "-c",
        "3",
        "-z",
        "1s",
        "--set",
        "warmup=0s",
        "--no-save",
        "--json",
    ];
    let output = crate::fwit_command(&folder, &args).output().unwrap();
    let summary: Value = serde_json::from_slice(&output.stdout).unwrap();
    let server = api.state();
    assert_eq!(summary["left_behind"][0]["count"], server.items.len(), "{summary}");
    assert_eq!(summary["added_requests"][0]["sent"], server.requests_to("PUT", "/done").len());
}

#[test]
fn a_built_in_protocol_announces_its_writes_and_their_cleanup() {
    let (url, folder) = (RestApi::default().serve(), TempDir::new().unwrap());
    for (flags, end) in
        [("", "then deletes them."), ("--set cleanup=false", "and leaves them there.")]
    {
        let line = format!("run {url} --protocol consul --native -c 1 -n 1 --no-save {flags}");
        let printed = run_line(folder.path(), &line);
        assert!(
            printed
                .text
                .contains(&format!("Writes test keys to {}, {end}", &url["http://".len()..])),
            "{printed:?}"
        );
    }
}

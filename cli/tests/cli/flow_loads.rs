//! Plans with several flows, in each command and over real connections.

use std::fs;

use fwit_test_support::generated_flows::{GeneratedPlan, start_server};
use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::run_line;

const FLOWS: &str = "flows:
  browse: {steps: [get: /products, get: /cart]}
  watch:
    clients: 2
    steps: [{get: /job, expect: {contains: '{'}, retry: {for: 5s}, think: 10ms}]
";

fn folder_with_plan(url: &str, rest: &str) -> TempDir {
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("plan.yaml"), format!("url: {url}\n{rest}")).unwrap();
    folder
}

fn read_json(folder: &TempDir, line: &str) -> Value {
    let printed = run_line(folder.path(), line);
    serde_json::from_str(&printed.text).unwrap_or_else(|_| panic!("{printed:?}"))
}

fn count(api: &RestApi, path: &str) -> usize {
    api.state().requests_to("GET", path).len()
}

#[test]
fn generated_plans_send_and_report_what_they_say() {
    for seed in 0..8 {
        let (api, plan, folder) =
            (start_server(), GeneratedPlan::new(seed), TempDir::new().unwrap());
        fs::write(folder.path().join("plan.json"), plan.to_json(&api.serve()).to_string()).unwrap();
        let printed = run_line(folder.path(), "run plan.json -o run.json");
        let saved =
            fs::read(folder.path().join("run.json")).unwrap_or_else(|_| panic!("{printed:?}"));
        plan.assert_matches(&fwit_run_file::read_run_file(&saved).unwrap(), &api.state().requests);
    }
}

#[test]
fn parts_add_up_to_the_passes_and_clients_of_the_plan() {
    let api = RestApi::default();
    let folder =
        folder_with_plan(&api.serve(), &format!("load: {{clients: 3, passes: 50}}\n{FLOWS}"));
    fs::create_dir(folder.path().join("out")).unwrap();
    let start = jiff::Timestamp::now().as_second() - 60;
    for number in 1..=3 {
        let part =
            format!("--part {number}/3 --start-at {start} --run-id one -o out/{number}.json");
        let printed = run_line(folder.path(), &format!("run plan.yaml {part}"));
        assert_eq!(printed.code, 0, "{printed:?}");
    }
    crate::parts::align_starts(&folder, 3);
    let joined = crate::parts::joined_run(&folder);
    assert_eq!(joined["plan"]["load"]["flows"], json!({ "watch": { "clients": 2 } }));
    assert_eq!(joined["entities"].as_array().unwrap().len(), 5);
    let (browse, watch) = (count(&api, "/cart"), count(&api, "/job"));
    assert_eq!(browse + watch, 50);
    assert_eq!(
        [&joined["flows"][0]["completed"], &joined["flows"][1]["completed"]],
        [browse, watch]
    );
    assert_eq!(joined["flows"][1]["steps"][0]["tries"], watch);
}

#[test]
fn comparisons_and_sweeps_send_every_flow() {
    let (api, other) = (RestApi::default(), RestApi::default());
    let (url, other_url) = (api.serve(), other.serve());
    let folder = folder_with_plan(&url, &format!("load: {{clients: 1, think: 5ms}}\n{FLOWS}"));
    let experiment = json!({
        "format": "fwit-experiment",
        "base": read_json(&folder, "plan plan.yaml"),
        "arms": [{ "name": "few" }, { "name": "many", "changes": { "flows.watch.clients": 4 } }],
    });
    fs::write(folder.path().join("experiment.json"), experiment.to_string()).unwrap();
    let periods = "--pairs 2 --period 2";
    for (line, server, expected) in [
        ("run plan.yaml -z 1s --vary flows.watch.clients=1,3 --details".into(), &api, "watch"),
        (format!("ab plan.yaml --a-nodes {url} --b-nodes {other_url} {periods}"), &other, "B"),
        (format!("experiment experiment.json --native {periods}"), &api, "many"),
    ] {
        server.state().requests.clear();
        let printed = run_line(folder.path(), &format!("{line} --no-save"));
        assert!(printed.code == 0 && printed.text.contains(expected), "{printed:?}");
        assert!(count(server, "/cart") > 0 && count(server, "/job") > 0, "{line}");
    }
}

#[test]
fn each_stage_of_the_command_line_gets_a_row() {
    let api = RestApi::default();
    let folder = folder_with_plan(&api.serve(), "steps: [get: /a]");
    let printed =
        run_line(folder.path(), "run plan.yaml --stage 2s:40/s --stage 2s:40/s -o a.json");
    assert!(printed.text.contains("1 0:00–0:02 0 → 40 "), "{printed:?}");
    assert!(printed.text.contains("2 0:02–0:04 40 "), "{printed:?}");
    assert!(count(&api, "/a").abs_diff(40 + 80) <= 1, "{}", count(&api, "/a"));

    let line = "run plan.yaml --stage 1s:2 --stage 2s:4 --set warmup=1s --set think=10ms --no-save";
    let text = run_line(folder.path(), line).text;
    assert!(
        text.contains("The warm-up of 1 s hides stage 1.") && text.contains("2 0:01–0:03 2 → 4 "),
        "{text}"
    );
    let spike =
        "--stage 10s:100/s --stage 30s:100/s --stage 5s:800/s --stage 5s:100/s --stage 1m:100/s";
    let text = run_line(folder.path(), &format!("run 'busy leader' --sim --no-save {spike}")).text;
    assert!(
        text.contains("ended in stage 4 (800 → 100/s) were")
            && text.contains("slower than in stage 2. The median recovered"),
        "{text}"
    );
    let refused = run_line(folder.path(), "run plan.yaml --stage 1s:2 --stage 1s:2/s");
    assert!(refused.code == 1 && refused.text.contains("--stage"), "{refused:?}");
}

#[test]
fn a_trusted_origin_gets_no_header_of_the_command_line() {
    let (api, files) = (RestApi::default(), RestApi::default());
    let origin = files.serve();
    let link = json!({ "url": format!("{origin}/file") });
    api.respond_instead(move |_, _| Some((200, link.clone())));
    let steps =
        "load: {clients: 1, passes: 2}\nsteps: [{get: /link, capture: {url: /url}}, get: '${url}']";
    let folder = folder_with_plan(&api.serve(), steps);
    let line = "run plan.yaml --no-save -H 'Authorization: Bearer 0123456789' -H 'Tenant: shop'";
    let refused = run_line(folder.path(), line);
    assert!(
        refused.code == 99 && refused.text.contains(&format!("--trust {origin}")),
        "{refused:?}"
    );
    assert_eq!(count(&files, "/"), 0);

    let trusted = run_line(folder.path(), &format!("{line} --trust {origin}"));
    assert!(trusted.code == 0 && count(&files, "/file") == 2, "{trusted:?}");
    let has_headers = |api: &RestApi, path| {
        let server = api.state();
        let headers = &server.requests_to("GET", path)[1].headers;
        ["authorization", "tenant"].map(|name| headers.contains_key(name))
    };
    assert_eq!((has_headers(&api, "/link"), has_headers(&files, "/file")), ([true; 2], [false; 2]));
}

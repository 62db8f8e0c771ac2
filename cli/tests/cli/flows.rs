//! Runs the example of docs/flows.md over HTTP, and reads its flow in every output.

use std::fs;
use std::net::TcpListener;

use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::run_line;

const RUN: &str = "run shop.yaml --native -c 4 --set think=0";

/// Every `failing`th payment fails.
fn start_shop(folder: &TempDir, failing: u32) -> RestApi {
    let api = RestApi::default();
    let mut payments = 0;
    api.respond_instead(move |request, _| match request.path.as_str() {
        "/products" => Some((200, json!({ "items": [{ "id": "lamp" }] }))),
        "/orders" => Some((201, json!({ "id": "o-77" }))),
        "/orders/o-77/pay" => {
            payments += 1;
            Some((if payments % failing == 0 { 402 } else { 200 }, json!({})))
        }
        _ => None,
    });
    let url = api.serve();
    let (_, example) =
        include_str!("../../../docs/reference/long-form.md").split_once(" example=shop\n").unwrap();
    let plan = example.split_once("```").unwrap().0.replace("https://api.example", &url);
    let (_, short) = include_str!("../../../docs/flows.md").split_once(" example=short\n").unwrap();
    let short = short.split_once("```").unwrap().0.replace("https://api.example", &url);
    fs::write(
        folder.path().join("short.yaml"),
        short.replace("1s..3s", "0s").replace("300ms", "60s"),
    )
    .unwrap();
    // Only the thresholds' presence is tested, not this machine's speed.
    let plan = plan.replace("2s", "0ms").replace("300ms", "60s").replace("< 1s", "< 60s");
    fs::write(folder.path().join("shop.yaml"), plan + "load: {warmup: 0}\n").unwrap();
    api
}

#[test]
fn a_trial_sends_one_pass_and_names_its_values() {
    let folder = TempDir::new().unwrap();
    let api = start_shop(&folder, u32::MAX);
    let trial = run_line(folder.path(), "run shop.yaml --native --trial");
    assert_eq!(trial.code, 0, "{trial:?}");
    assert!(trial.text.contains("product = …") && trial.text.contains("order = …"), "{trial:?}");
    let writes = Vec::from_iter(
        api.state().requests_to("POST", "/").iter().map(|request| request.path.clone()),
    );
    assert_eq!(writes, ["/orders", "/orders/o-77/pay"]);

    start_shop(&folder, 1);
    assert_eq!(run_line(folder.path(), "run shop.yaml --native --trial").code, 99);
}

#[test]
fn every_output_has_the_passes_that_the_server_saw() {
    let folder = TempDir::new().unwrap();
    let api = start_shop(&folder, 4);
    let run = run_line(folder.path(), &format!("{RUN} -n 3000 -o a.json"));
    assert!(run.code == 0 && run.text.contains("✓ buy.cluster.p95"), "{run:?}");
    assert!(run.text.contains("of the passes through “buy” failed"), "{run:?}");
    assert!(run.text.contains("from ms cluster latency responses"), "{run:?}");
    let count = |status| {
        api.state()
            .requests_to("POST", "/orders/")
            .iter()
            .filter(|request| request.status == status)
            .count()
    };
    let completed = count(200);
    let failed = count(402);
    assert!(run.text.contains(&format!("3. pay {} {failed} ", completed + failed)), "{run:?}");

    let shown: Value =
        serde_json::from_str(&run_line(folder.path(), "show a.json --json").text).unwrap();
    let flow = &shown["summary"]["flows"]["buy"];
    assert_eq!(
        (&flow["completed"], &flow["steps"][2]["failed"]),
        (&json!(completed), &json!(failed))
    );
    assert_eq!(shown["requests"]["issued"], 3_000);
    // The measured time of `-n` lasts until the last response.
    assert_eq!(flow["completed_late"], 0);
    for (file, expected) in [
        (
            "a.openmetrics.txt",
            format!("fwit_flow_passes_total{{flow=\"buy\",outcome=\"failed\"}} {failed}"),
        ),
        ("a.summary.csv", ",flow,buy,".into()),
        ("a.md", "Steps of buy".into()),
        ("a.html", "Steps of buy".into()),
    ] {
        assert_eq!(run_line(folder.path(), &format!("convert a.json -o {file}")).code, 0);
        let text = fs::read_to_string(folder.path().join(file)).unwrap();
        assert!(text.contains(&expected), "{file}");
    }

    start_shop(&folder, 1);
    let broken = run_line(folder.path(), &format!("{RUN} -n 3000 -o b.json"));
    assert!(broken.code == 99 && broken.text.contains("at step 3, “pay”"), "{broken:?}");
    for (flags, row) in [("", "“buy” p50, ms"), ("--details", " 100 · 1. browse")] {
        let compared = run_line(folder.path(), &format!("compare a.json b.json {flags}"));
        assert!(compared.text.contains(row), "{compared:?}");
    }
}

#[test]
fn a_private_value_is_not_masked_within_the_address_of_a_node() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let plan = json!({
        "url": [api.serve(), format!("http://{closed}")],
        "steps": [{ "get": "/items?n=${rows.n}" }],
    });
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    fs::write(folder.path().join("rows.csv"), "n\n1\n").unwrap();
    let line = "run plan.json --native -c 2 -z 1s --data rows=rows.csv -o run.json";
    let printed = run_line(folder.path(), line);
    let saved = fs::read_to_string(folder.path().join("run.json")).unwrap();
    assert!(saved.contains(&format!("can't connect to http://{closed}")), "{printed:?}");
    assert!(!saved.contains("127.0.0.…"), "{printed:?}");
}

#[test]
fn a_private_value_is_not_masked_within_a_redirect_to_a_node() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let url = api.serve();
    let redirect = json!({ "location": format!("{url}/loop") });
    api.respond_instead(move |_, _| Some((302, redirect.clone())));
    // With cookies, a redirect to the same page would be followed.
    let plan = json!({ "url": url, "cookies": false, "steps": [{ "get": "/loop?n=${rows.n}" }] });
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    fs::write(folder.path().join("rows.csv"), "n\n1\n").unwrap();
    for load in ["--trial", "-c 1 -n 3 --no-save"] {
        let line = format!("run plan.json --native --data rows=rows.csv {load}");
        let printed = run_line(folder.path(), &line);
        assert!(printed.text.contains(&format!("HTTP 302 to {url}/loop")), "{printed:?}");
    }
}

#[test]
fn an_expected_redirect_to_another_origin_is_not_reported_as_followed() {
    let (folder, api, other) = (TempDir::new().unwrap(), RestApi::default(), RestApi::default());
    let redirect = json!({ "location": format!("{}/target", other.serve()) });
    api.respond_instead(move |_, _| Some((302, redirect.clone())));
    let plan =
        json!({ "url": api.serve(), "steps": [{ "get": "/a", "expect": { "status": 302 } }] });
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    for load in ["--trial", "-c 1 -n 3 --no-save"] {
        let printed = run_line(folder.path(), &format!("run plan.json {load}"));
        assert!(printed.code == 0 && !printed.text.contains("/target → 302"), "{printed:?}");
        assert!(!printed.text.contains("that page's") && other.state().requests.is_empty());
    }
}

#[test]
fn the_summary_names_a_point_that_may_separate_thousands() {
    let folder = TempDir::new().unwrap();
    start_shop(&folder, u32::MAX);
    let plan = fs::read_to_string(folder.path().join("shop.yaml")).unwrap();
    let body = r#"body: {price: "${rows.price|typed}", count: "${rows.count|typed}", "#;
    fs::write(folder.path().join("shop.yaml"), plan.replace("body: {", body)).unwrap();
    fs::write(folder.path().join("rows.csv"), "price;count\n12,5;15\n3,5;1.200\n").unwrap();
    let run = run_line(folder.path(), &format!("{RUN} -n 20 --no-save --data rows=rows.csv"));
    assert!(run.text.contains("In line 3 of the data file “rows”, “count” has a point"), "{run:?}");
}

#[test]
fn the_readme_has_the_plan_of_the_guide() {
    let plan_of = |page: &str| {
        let (_, example) = page.split_once(" example=short\n").unwrap();
        let folder = TempDir::new().unwrap();
        fs::write(folder.path().join("shop.yaml"), example.split_once("```").unwrap().0).unwrap();
        let printed = run_line(folder.path(), "plan shop.yaml");
        assert_eq!(printed.code, 0, "{printed:?}");
        printed.text
    };
    assert_eq!(
        plan_of(include_str!("../../../README.md")),
        plan_of(include_str!("../../../docs/flows.md"))
    );
}

#[test]
fn the_short_form_runs_natively_and_leads_with_the_failing_step() {
    let folder = TempDir::new().unwrap();
    let _api = start_shop(&folder, 4);
    let run = run_line(folder.path(), "run short.yaml -c 1 -n 120 --threads 1 -o a.json.gz");
    assert!(fs::read(folder.path().join("a.json.gz")).unwrap().starts_with(&[0x1f, 0x8b]));
    assert!(run_line(folder.path(), "show a.json.gz").text.contains("All 10 got HTTP 402"));
    let expected = "of the passes failed at POST /orders/{order}/pay. All 10 got HTTP 402, and no other step failed.";
    assert!(run.code == 0 && run.text.contains(expected), "{run:?}");
    assert!(run.text.contains("native client · 1 thread ·"), "{run:?}");
}

/// Runs six passes of a flow whose first step is the given one, and whose second step fails.
fn run_continuing_flow(first_step: &str, first_response: (u16, Value)) -> String {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    api.respond_instead(move |request, _| match request.path.as_str() {
        "/first" => Some(first_response.clone()),
        _ => Some((500, json!({}))),
    });
    let plan = format!(
        "url: {}\nload: {{clients: 1, passes: 6}}\nsteps: [{{{first_step}, on_failure: continue}}, {{get: /second}}]",
        api.serve()
    );
    fs::write(folder.path().join("flow.yaml"), plan).unwrap();
    run_line(folder.path(), "run flow.yaml --no-save").text
}

#[test]
fn the_headline_does_not_deny_the_failures_of_later_steps() {
    let text = run_continuing_flow("get: /first", (502, json!({})));
    assert!(text.contains("failed at GET /first. There, 6 got HTTP 502."), "{text}");
}

#[test]
fn a_body_beyond_the_limit_cuts_off_its_pass_without_a_pause() {
    let long = json!("x".repeat(17 << 20));
    let text = run_continuing_flow("get: /first, expect: {contains: xx}", (200, long));
    assert!(text.contains("an aborted request cut off 6 passes"), "{text}");
    assert!(text.contains("at most 16 MiB") && !text.contains("failed connections"), "{text}");
}

#[test]
fn a_capacity_search_of_a_flow_lists_its_rates_instead_of_totals() {
    let folder = TempDir::new().unwrap();
    let _api = start_shop(&folder, u32::MAX);
    let search = "capacity short.yaml --limit 'p95 < 9s' --at-most 40 --time 20 --no-save";
    let text = run_line(folder.path(), search).text;
    assert!(text.contains("late or failed") && !text.contains("Steps of main"), "{text}");
}

#[test]
fn a_comparison_of_flows_leads_with_their_passes() {
    let folder = TempDir::new().unwrap();
    for (failing, name) in [(u32::MAX, "before"), (4, "after")] {
        let _api = start_shop(&folder, failing);
        run_line(folder.path(), &format!("run short.yaml -c 1 -n 1200 -o {name}.json"));
    }
    let text = run_line(folder.path(), "compare before.json after.json").text;
    assert!(text.contains("% of the passes fail instead of 0 %."), "{text}");
    assert!(
        text.contains("fail at “POST /orders/{order}/pay”") && text.contains("passes/s"),
        "{text}"
    );
}

#[test]
fn an_import_writes_the_short_form() {
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("a.sh"), "curl http://a/cart -H 'X-App: 1' -d sku=7\ncurl http://a/upload -H 'X-App: 1' -F scan=@a.pdf").unwrap();
    let printed = run_line(folder.path(), "protocol a.sh --flow --yaml");
    for part in [
        r#"url: http://a headers: X-App: "1" steps: - post: /cart"#,
        r#"form: {sku: "7"}"#,
        "${file(file_a_pdf)}",
    ] {
        assert!(printed.text.contains(part), "{printed:?}");
    }
}

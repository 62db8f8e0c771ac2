//! `fwit run URL` and its flags, compared with the server's own log.

use std::collections::BTreeMap;
use std::fs;

use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::shell::run_fwit;

struct Fixture {
    api: RestApi,
    url: String,
    folder: TempDir,
}

impl Fixture {
    fn new() -> Fixture {
        let api = RestApi::default();
        Fixture { url: api.serve(), api, folder: TempDir::new().unwrap() }
    }

    /// Runs a command line in which `URL` is the server. Returns the exit code and all output.
    fn run(&self, line: &str) -> (i32, String) {
        self.api.state().requests.clear();
        let args = shell_words::split(&line.replace("URL", &self.url)).unwrap();
        let (code, out, err) =
            run_fwit(self.folder.path(), &Vec::from_iter(args.iter().map(String::as_str)));
        (code.unwrap(), err + &out)
    }

    fn succeed(&self, line: &str) -> String {
        let (code, text) = self.run(line);
        assert_eq!(code, 0, "{line}: {text}");
        text
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.folder.path().join(name), content).unwrap();
    }

    /// How often the server got each method and path.
    fn log(&self) -> Vec<(String, usize)> {
        let mut counts = BTreeMap::new();
        for request in &self.api.state().requests {
            *counts.entry(format!("{} {}", request.method, request.path)).or_default() += 1;
        }
        counts.into_iter().collect()
    }
}

fn delay_responses(api: &RestApi, ms: u64) {
    api.respond_instead(move |_, _| {
        std::thread::sleep(std::time::Duration::from_millis(ms));
        None
    });
}

#[test]
fn the_server_gets_exactly_the_url_and_exactly_that_many_requests() {
    let fixture = Fixture::new();
    for (flags, count) in [
        ("-n 1", 1),
        ("-n 7", 7),
        ("-n 1003 -c 9", 1003),
        ("-n 40 --rate 200", 40),
        ("-z 2s --rate 1", 2),
        ("-n 30 --threads 2 -z 1m", 30),
    ] {
        let text = fixture.succeed(&format!("'URL/health?a=1&b=%20' {flags} -o run.json"));
        assert_eq!(fixture.log(), [("GET /health?a=1&b=%20".into(), count)], "{flags}");
        let run: Value = serde_json::from_str(&fixture.read("run.json")).unwrap();
        assert_eq!(
            (&run["statuses"], &run["ended"]),
            (&json!({ "200": count }), &json!("completed"))
        );
        assert!(!fixture.read("run.json").contains("stress-key"), "no key was sent");
        assert!(text.lines().count() <= 30 && !text.contains("Left behind"), "{text}");
        assert!(text.contains("per second"), "{text}");
        assert_eq!(text.contains("p95 ms"), count >= 60, "{text}");
        assert!(text.lines().last().unwrap().starts_with("Passed."), "{text}");
    }
}

#[test]
fn method_headers_and_body_arrive_unchanged() {
    let fixture = Fixture::new();
    let text = b"{\"n\": 25000000000000000001,\n \"t\": \"${uuid}\"}\n".to_vec();
    for (body, content_type) in
        [(text, "application/json"), (vec![0xff, 0, 0x80], "application/octet-stream")]
    {
        fixture.write("body", &body);
        let text = fixture.succeed("run URL/things -X put --body @body -n 3 -H 'Host: shop.example' -H 'X-Team: blue' --no-save");
        assert_eq!(fixture.log(), [("PUT /things".into(), 3)]);
        let request = fixture.api.state().requests[0].clone();
        let headers = ["content-type", "host", "x-team"].map(|name| request.headers[name].as_str());
        assert_eq!((&request.body, headers), (&body, [content_type, "shop.example", "blue"]));
        assert!(text.contains("May be left behind: whatever the writes"), "{text}");
    }
    fixture.succeed("run URL/things --body a=1 -H 'content-type: text/csv' -n 1 --no-save");
    let request = fixture.api.state().requests[0].clone();
    assert_eq!(
        (request.method.as_str(), request.headers["content-type"].as_str()),
        ("POST", "text/csv")
    );
}

#[test]
fn credentials_reach_the_server_and_no_output() {
    let fixture = Fixture::new();
    fixture.api.respond_instead(|request, _| {
        let quoted = request.headers.values().flat_map(|value| value.split([' ', '=', ';']));
        Some((
            403,
            json!({ "error": Vec::from_iter(quoted.filter(|word| word.contains("SECRET"))) }),
        ))
    });
    let headers = "-H 'Authorization: Bearer SECRET-1' -H 'Cookie: a=1; id=SECRET-2' -H 'X-Api-Key: SECRET-3'";
    let mut output = fixture.succeed(&format!("plan URL/a {headers}"));
    for flags in ["-n 5 -o run.json --markdown run.md --details", "--trial"] {
        let (code, text) = fixture.run(&format!("run URL/a {headers} {flags}"));
        let sent = fixture.api.state().requests[0].headers.clone();
        assert_eq!(
            ["authorization", "cookie", "x-api-key"].map(|name| sent[name].as_str()),
            ["Bearer SECRET-1", "a=1; id=SECRET-2", "SECRET-3"]
        );
        assert_eq!(code, 99, "{text}");
        output += &text;
    }
    fixture.run(&format!(
        "run {}/a -n 1 -o basic.json",
        fixture.url.replace("//", "//me:SECRET%404@")
    ));
    assert_eq!(fixture.api.state().requests[0].headers["authorization"], "Basic bWU6U0VDUkVUQDQ=");
    output += &["run.json", "run.md", "basic.json"].map(|name| fixture.read(name)).concat();
    assert!(!output.contains("SECRET") && !output.contains("bWU6"), "{output}");
}

#[test]
fn the_api_key_never_replaces_another_credential() {
    let fixture = Fixture::new();
    // Cargo sets this variable for tests.
    let flags = "--key-env CARGO_PKG_NAME --no-save";
    fixture.write("plan.json", fixture.succeed("plan URL/a"));
    for target in ["URL/a", "plan.json --native"] {
        fixture
            .succeed(&format!("run {target} -n 1 -H 'Cookie: s=1' -H 'X-Api-Key: other' {flags}"));
        let sent = fixture.api.state().requests[0].headers.clone();
        assert_eq!(
            ["authorization", "cookie", "x-api-key"].map(|name| sent.get(name).map(String::as_str)),
            ["Bearer fwit", "s=1", "other"].map(Some)
        );
    }
    for command in [
        "run URL/a -H 'authorization: Token other'",
        "run URL --protocol vault-kv2 -H 'X-Vault-Token: other'",
        "capacity URL/a -H 'Authorization: Token other'",
        "experiment URL/a URL/b -H 'Authorization: Token other'",
        &format!("run {}", fixture.url.replace("//", "//me:other@")),
    ] {
        let (code, text) = fixture.run(&format!("{command} {flags}"));
        assert!(code == 1 && text.contains("--key-env would replace"), "{command}: {text}");
        assert_eq!(fixture.log(), []);
    }
}

#[test]
fn a_broken_server_fails_and_the_output_ends_with_the_reason() {
    let fixture = Fixture::new();
    let mut count = 0;
    fixture.api.respond_instead(move |request, _| {
        count += 1;
        match request.path.as_str() {
            "/typo" => Some((404, json!("no such page"))),
            _ => (count % 4 == 0).then(|| (503, json!("busy"))),
        }
    });
    let text = fixture.succeed("run URL/a -n 400 --no-save");
    assert!(text.contains("200 × 300, 503 × 100") && text.contains("But 25"), "{text}");
    for (flags, failed) in [
        ("URL/a --threshold 'errors < 1%'", "✗ errors < 1%"),
        ("URL/a --threshold 'p95 < 1us'", "✗ cluster.p95 < 1us"),
        ("URL/typo", "no request succeeded"),
    ] {
        let (code, text) = fixture.run(&format!("run {flags} -n 400 --no-save"));
        assert!(code == 99 && text.split_once("\nFailed.").unwrap().1.contains(failed), "{text}");
    }
    let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let (code, text) = fixture.run(&format!("run {closed}/a --no-save"));
    assert!(code == 1 && text.contains("refused"), "{text}");
}

#[test]
fn the_printed_plan_is_the_one_that_runs_and_flags_override_a_file() {
    let fixture = Fixture::new();
    let flags = "-c 3 -n 400 --timeout 2s -H 'X-Team: blue' --threshold 'errors < 1%'";
    let printed: Value =
        serde_json::from_str(&fixture.succeed(&format!("plan URL/a {flags}"))).unwrap();
    fixture.succeed(&format!("run URL/a {flags} -o run.json"));
    assert_eq!(serde_json::from_str::<Value>(&fixture.read("run.json")).unwrap()["plan"], printed);

    fixture.write("plan.yaml", "cluster:\n  protocol: etcd\n  nodes: [http://a:1]\nload:\n  clients: 5\n  duration: 1m\nthresholds: [errors < 1%]\n");
    let text = fixture
        .succeed("plan plan.yaml --nodes b:2,c:3 -z 5s --rate 20 --verify --threshold 'p95 < 1s'");
    let plan: Value = serde_json::from_str(&text).unwrap();
    let pointers = [
        "/cluster/nodes/1/url",
        "/load/entities",
        "/load/duration_s",
        "/load/rate_per_s",
        "/verify",
        "/thresholds",
    ];
    assert_eq!(
        json!(pointers.map(|pointer| plan.pointer(pointer))),
        json!(["http://c:3", 5, 5.0, 20.0, true, ["errors < 1%", "cluster.p95 < 1s"]])
    );
}

#[test]
fn a_guessed_plan_gets_the_command_that_writes_one() {
    let fixture = Fixture::new();
    fixture.write("plan.yaml", "url: http://a:1/\nconcurrency: 2\n");
    assert!(fixture.run("run plan.yaml").1.contains("fwit plan URL -X POST"));
}

#[test]
fn a_trial_sends_one_request_and_shows_both_sides() {
    let fixture = Fixture::new();
    let text =
        fixture.succeed(r#"run URL/items --body '{"text":"hello"}' -H 'X-Team: blue' --trial"#);
    assert_eq!(fixture.log(), [("POST /items".into(), 1)]);
    for part in
        ["> POST http://", "> X-Team: blue", r#"> {"text":"hello"}"#, "< HTTP 201", "lease-1"]
    {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn an_experiment_compares_urls_or_the_variants_of_a_yaml_file() {
    let fixture = Fixture::new();
    let text = fixture.succeed("experiment URL/v1 URL/v2 --rate 50 --pairs 2 --period 2 --no-save");
    let header = text.lines().find(|line| line.starts_with("Metric")).expect(&text);
    assert!(
        header.contains("/v1") && header.contains("/v2") && !text.contains("write p50"),
        "{text}"
    );
    assert_eq!(
        Vec::from_iter(fixture.log().into_iter().map(|(request, _)| request)),
        ["GET /v1", "GET /v2"]
    );
    let file = "base:\n  cluster: {protocol: sim, sim: {preset: three regions}}\nvariants:\n- {name: a, changes: {clients: 2}}\n- name: b\n  changes: {load.clients: 4, sticky: false, think: 1s}\ndesign: {pairs: 2, period: 3s, settle: 1s}\n";
    fixture.write("x.yaml", file);
    fixture.succeed("experiment x.yaml -o x.json");
    let saved: Value = serde_json::from_str(&fixture.read("x.json")).unwrap();
    assert_eq!(
        saved["arms"][1]["changes"],
        json!({ "load.entities": 4, "disable_leader_stickiness": true, "load.think_ms": 1000.0 })
    );
}

#[test]
fn what_can_not_work_is_refused_before_any_request_with_its_replacement() {
    let fixture = Fixture::new();
    fixture.write("script.js", "import http from 'k6/http';\nexport default function () {}\n");
    for (line, advice) in [
        ("run URL -d 10s", "--duration 10s"),
        ("run URL --vus 10", "-c N"),
        ("run URL --data '{}'", "--body"),
        ("run URL --timeout 5", "5s or 500ms"),
        ("run URL --verify", "--protocol"),
        ("run URL --protocol etdc", "“etcd”"),
        ("run URL -H nocolon", "'NAME: VALUE'"),
        ("run URL/a http://127.0.0.1:1/b", "not in both"),
        ("run URL -H 'Host: a' --browsers 1", "--native"),
        ("run quick --body a", "need a URL"),
        ("run script.js", "fwit run URL"),
        ("capacity URL -z 5s", "--time"),
        ("experiment URL", "second URL"),
        ("experiment URL/a URL/b --period 1s", "--period: write a time from 2s"),
    ] {
        let (code, text) = fixture.run(line);
        assert!(code != 0 && text.contains(advice) && fixture.log().is_empty(), "{line}: {text}");
    }
}

#[test]
fn several_urls_say_how_to_compare_them() {
    let fixture = Fixture::new();
    assert!(fixture.succeed("run URL/items URL/items?a -n 10").contains("`fwit experiment URL"));
    assert!(!fixture.succeed("run URL/items -n 10").contains("experiment"));
}

#[test]
fn a_slow_server_is_not_called_distant() {
    let fixture = Fixture::new();
    let slow = RestApi::default();
    delay_responses(&slow, 100);
    let text =
        fixture.succeed(&format!("run URL/items {}/items -c 2 -z 3s --details", slow.serve()));
    assert!(text.contains("n2"), "{text}");
    assert!(["away", "RTT", "round-trip"].iter().all(|word| !text.contains(word)), "{text}");
}

#[test]
fn a_missing_or_rough_percentile_is_explained() {
    let fixture = Fixture::new();
    for (count, has_p99, is_rough) in [(299, false, false), (300, true, true), (1000, true, false)]
    {
        let text = fixture.succeed(&format!("run URL/items -c 2 -n {count} --json -o run.json"));
        let json: Value = serde_json::from_str(&text[text.find('{').unwrap()..]).unwrap();
        assert_eq!(json["summary"]["latency_ms"]["p99"].is_number(), has_p99, "{text}");
        assert_eq!(text.contains("A p99 needs 300 "), !has_p99, "{text}");
        for text in [text, fixture.succeed("show run.json")] {
            assert_eq!(text.contains("≈ marks a rough value"), is_rough, "{text}");
        }
    }
}

#[test]
fn requested_new_connections_are_no_warning() {
    let text = Fixture::new().succeed("run URL/items -c 2 -n 200 -H 'connection: Close'");
    assert!(!text.contains("something closes them"), "{text}");
}

#[test]
fn the_duration_of_a_number_of_requests_is_not_a_setting() {
    let fixture = Fixture::new();
    fixture.succeed("run URL/items -c 1 -n 20 -o a.json");
    delay_responses(&fixture.api, 40);
    fixture.succeed("run URL/items -c 1 -n 20 -o b.json");
    let text = fixture.succeed("compare a.json b.json --details");
    assert!(text.contains("slower") && !text.contains("Duration"), "{text}");
}

#[test]
fn a_higher_requested_rate_is_no_gain_in_throughput() {
    let fixture = Fixture::new();
    fixture.succeed("run URL/items --rate 20 -z 2s -o a.json");
    fixture.succeed("run URL/items --rate 60 -z 2s -o b.json");
    let text = fixture.succeed("compare a.json b.json");
    assert!(text.contains("requests/s") && !text.contains("higher"), "{text}");
}

#[test]
fn a_failed_threshold_shows_that_its_value_is_a_lower_bound() {
    let fixture = Fixture::new();
    delay_responses(&fixture.api, 300);
    let (code, text) =
        fixture.run("run URL/items -c 1 -n 2 --timeout 100ms --threshold 'max < 5ms'");
    let line = text.lines().find(|line| line.contains("max < 5ms: ")).unwrap_or_default();
    assert!(code == 99 && line.starts_with('✗') && line.contains(" or more"), "{text}");
}

#[test]
fn a_server_that_stays_down_does_not_pass() {
    let fixture = Fixture::new();
    let mut count = 0;
    fixture.api.respond_instead(move |_, _| {
        count += 1;
        // Slow failures keep the share of errors far below half.
        (count > 100).then(|| {
            std::thread::sleep(std::time::Duration::from_millis(500));
            (500, json!({}))
        })
    });
    let text = fixture.succeed("run URL/items -c 1 -z 7s");
    assert!(text.contains("\nInconclusive. ") && text.contains("in more than half"), "{text}");
}

#[test]
fn clients_without_a_request_are_not_counted() {
    let text = Fixture::new().succeed("run URL/items -c 50 -n 7");
    assert!(text.contains("\n7 clients · "), "{text}");
}

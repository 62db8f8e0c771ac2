//! The requests that fwit adds to a load, and what a run says about the records that remain.

use fwit_run_file::added_requests::RequestPurpose;
use fwit_run_file::workload::RemainingReason;

use super::*;

const CLAIM: &str = "steps:
  - {name: claim, post: /claim, capture: {id: /id}}
  - delete: /items/${id}";

fn scenario(load: &str, rest: &str) -> Scenario {
    Scenario::from_short_form(&format!("load: {{{load}}}\n{rest}"))
}

fn crud(think: &str) -> String {
    format!(
        "steps:
  - {{name: create, post: /items, capture: {{id: /id}}, think: {think}}}
  - {{name: read, get: '/items/${{id}}', think: {think}}}
  - {{name: delete, delete: '/items/${{id}}'}}
  - get: /thanks"
    )
}

/// `POST /claim` responds with this status, and with another record's ID each time.
fn start_queue(status: u16) -> RestApi {
    let (api, mut id) = (RestApi::default(), 0);
    api.respond_instead(move |request, items| {
        id += u32::from(request.path == "/claim");
        (request.path == "/claim").then(|| {
            items.insert(id.to_string(), json!({}));
            (status, json!({ "id": id }))
        })
    });
    api
}

fn added(file: &RunFile, purpose: RequestPurpose) -> u64 {
    file.traffic.added.iter().filter(|it| it.purpose == purpose).map(|it| it.sent).sum()
}

#[test]
fn a_second_create_is_sent_only_without_other_evidence_and_only_in_a_load_with_a_duration() {
    let consent = CLAIM.replace("post: /claim", "post: /claim, always_creates: true");
    for (status, steps, has_evidence) in
        [(200, CLAIM, false), (201, CLAIM, true), (200, &consent, true)]
    {
        for load in ["passes: 3", "requests: 6", "duration: 1s"] {
            let api = start_queue(status);
            let file = scenario(&format!("clients: 1, {load}"), steps).run(&api).unwrap();
            let is_repeated = !has_evidence && load.starts_with("duration");
            let claims = api.state().requests_to("POST", "/claim").len() as u64;
            assert_eq!(claims, file.totals["claim"].issued + u64::from(is_repeated), "{load}");
            assert_eq!(added(&file, RequestPurpose::SecondCreate), 2 * u64::from(is_repeated));
            let is_withheld = !has_evidence && !is_repeated;
            assert_eq!(api.state().requests_to("DELETE", "/").is_empty(), is_withheld, "{load}");
            let advice = file.describe_withheld_load().unwrap_or_default();
            assert_eq!(advice.contains("always_creates: true"), is_withheld, "{load}");
        }
        let api = start_queue(status);
        scenario("clients: 1", steps).trial(&api);
        let count = |method| api.state().requests_to(method, "/").len();
        assert_eq!([count("POST"), count("DELETE")], [1, usize::from(has_evidence)]);
    }
}

#[test]
fn only_passes_between_two_writes_are_finished_and_only_up_to_their_last_write() {
    let finish = |steps: &str| {
        let file = scenario("clients: 5, duration: 1s", steps).run(&RestApi::default()).unwrap();
        Vec::from_iter(file.traffic.added.into_iter().map(|it| (it.op, it.sent)))
    };
    assert_eq!(finish("steps: [{get: /a, think: 2s}, {post: /orders}]"), []);
    assert_eq!(finish("steps: [{post: /orders, think: 2s}, {get: /a}]"), []);
    assert_eq!(finish(&crud("2s")), [("read".into(), 5), ("delete".into(), 5)]);
}

#[test]
fn a_finished_pass_keeps_its_pauses_as_far_as_they_fit() {
    for (think, expected_s) in [("12s", 12.0..12.1), ("10m", 13.0..15.5)] {
        let api = RestApi::default();
        scenario("clients: 1, duration: 1s", &crud(think)).run(&api).unwrap();
        let server = api.state();
        let times =
            Vec::from_iter(server.requests.iter().filter(|it| it.path != "/").map(|it| it.at));
        assert!(server.items.is_empty() && times.len() == 3);
        for pair in times.windows(2) {
            assert!(expected_s.contains(&pair[1].since(pair[0]).as_secs()), "{think}: {times:?}");
        }
    }
}

#[test]
fn passes_that_poll_do_not_keep_others_from_finishing() {
    let api = RestApi::default();
    let wait = "{get: /job, expect: {contains: done}, retry: {every: 1s, for: 5m}}";
    let crud = "[{post: /items, capture: {id: /id}, think: 3s}, {delete: '/items/${id}'}]";
    let flows = format!(
        "flows:\n  a: {{clients: 40, steps: [{{post: /job}}, {wait}, {{post: /ack}}]}}\n  b: {{clients: 10, steps: {crud}}}"
    );
    scenario("duration: 2s", &flows).run(&api).unwrap();
    let server = api.state();
    assert_eq!((server.requests_to("POST", "/items").len(), server.items.len()), (10, 0));
}

fn store(delete_path: &str) -> Scenario {
    let put = json!({ "method": "PUT", "path": "/items/${key}", "body": "${value}" });
    let delete = json!({ "method": "DELETE", "path": delete_path });
    let mut scenario = Scenario::with_operations(&json!([
        { "name": "put", "kind": "write", "request": put },
        { "name": "delete", "kind": "write", "key": "forget", "request": delete },
    ]));
    scenario.plan.as_object_mut().unwrap().remove("cleanup");
    scenario.plan["mix"] = json!({ "put": 1, "delete": 0 });
    scenario
}

#[test]
fn the_cleanup_has_as_many_requests_in_flight_as_the_load_had() {
    let api = RestApi::default();
    api.state().has_unlimited_connections = true;
    api.respond_instead(|_, _| Some((200, json!({ "delay_ms": 1_000 }))));
    let mut scenario = store("/items/${key}");
    scenario.plan["load"] = json!({ "clients": 300, "warmup_s": 0, "duration_s": 3, "think_ms": 0, "think_jitter_ms": 0 });
    scenario.plan["keys"] = json!({ "space": 1_000_000 });
    let file = scenario.run(&api).unwrap();
    let server = api.state();
    let deletes = server.requests_to("DELETE", "/");
    assert_eq!(added(&file, RequestPurpose::Cleanup), deletes.len() as u64);
    let at_once = deletes.iter().filter(|it| it.at.since(deletes[0].at) < Micros(500_000)).count();
    assert!((200..=300).contains(&at_once), "{at_once}");
}

#[test]
fn the_default_cleanup_leaves_out_an_unused_delete_without_the_key_in_its_path() {
    let api = RestApi::default();
    let file = store("/items?trace=${key}").run(&api).unwrap();
    assert!(api.state().requests_to("DELETE", "/").is_empty());
    let left = &file.cleanup.unwrap().left_behind[0];
    assert_eq!((left.reason, left.count), (RemainingReason::NotCleanedUp, file.totals["put"].ok));
}

#[test]
fn a_record_whose_delete_has_failed_may_remain() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        (request.path == "/items/2" && request.method == "DELETE").then(|| (500, json!({})))
    });
    let file = scenario("clients: 1, passes: 3", &crud("0s")).run(&api).unwrap();
    let left = &file.cleanup.unwrap().left_behind[0];
    assert_eq!(
        (left.reason, &left.examples[..]),
        (RemainingReason::DeleteUnconfirmed, &["2".into()][..])
    );
}

#[test]
fn a_result_counts_the_records_that_remain_however_the_run_ends() {
    let unlock = crud("100ms").replace("delete: '/items/${id}'", "delete: '/items/${id}/lock'");
    let flows = [crud("100ms"), unlock, "steps: [{post: /items, think: 100ms}]".into()];
    for steps in flows {
        for stop_at in [None, Some(Micros(1_050_000))] {
            let (api, mut reads) = (RestApi::default(), 0);
            api.respond_instead(move |request, _| {
                reads += u32::from(request.method == "GET");
                let has_failed = request.method == "GET" && request.path != "/" && reads % 5 == 0;
                let status = if has_failed { 500 } else { 200 };
                (has_failed || request.path.ends_with("/lock")).then(|| (status, json!({})))
            });
            let scenario = Scenario { stop_at, ..scenario("clients: 4, duration: 2s", &steps) };
            let left = scenario.run(&api).unwrap().cleanup.unwrap().left_behind;
            let count: u64 = left
                .iter()
                .filter(|data| data.reason != RemainingReason::DeleteUnconfirmed)
                .map(|data| data.count)
                .sum();
            // Stop may abort a create of each client.
            let unknown = if stop_at.is_some() { 4 } else { 0 };
            let existing = api.state().items.len() as u64;
            assert!(
                (count..=count + unknown).contains(&existing),
                "{count} of {existing}: {steps}"
            );
        }
    }
}

#[test]
fn always_creates_is_not_advised_for_a_create_that_has_returned_an_existing_record() {
    for (first_status, id_step) in [(200, 0), (201, 1)] {
        for load in ["passes: 4", "duration: 1s"] {
            let (api, mut claims) = (RestApi::default(), 0_u32..);
            api.respond_instead(move |request, items| {
                let earlier = (request.path == "/claim").then(|| claims.next())??;
                let (status, id) =
                    (if earlier == 0 { first_status } else { 200 }, 7 + earlier * id_step);
                items.insert(id.to_string(), json!({}));
                Some((status, json!({ "id": id })))
            });
            let file = scenario(&format!("clients: 1, {load}"), &format!("cleanup: true\n{CLAIM}"))
                .run(&api)
                .unwrap();
            assert!(
                file.describe_withheld_load().unwrap().contains("changes_listed_records"),
                "{load}"
            );
            assert_check(&file, CheckKind::Cleanup, CheckStatus::Inconclusive, "is an upsert");
            let advice = json!([json!(file.health), json!(file.checks)]).to_string();
            assert!(
                !advice.contains("always_creates") && !advice.contains("unproven_creates"),
                "{advice}"
            );
        }
    }
}

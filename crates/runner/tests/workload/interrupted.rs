//! Which keys are deleted for a run that was cut off between two checkpoints.

use std::cell::RefCell;
use std::pin::pin;

use futures_util::future::select;
use fwit_engine::workload::interrupted::{InterruptedRun, KeyRemoval};

use super::*;

fn store(key: &str, path: &str) -> Scenario {
    let pool = json!({ "pool": if key == "fresh" { "blobs" } else { "values" } });
    let mut scenario = Scenario::with_operations(&json!([
        operation("put", key, &format!("PUT /items/{path}"), &pool),
        operation("delete", "forget", &format!("DELETE /items/{path}"), &pool),
    ]));
    scenario.plan["mix"] = json!({ "put": 1 });
    scenario.plan["keys"] = json!({ "space": 300 });
    scenario.plan["load"] = json!({ "clients": 2, "warmup": 0, "duration": 60, "think_ms": 100 });
    scenario
}

/// Cuts the run off five seconds after its last checkpoint.
fn interrupt(scenario: &Scenario, api: &RestApi) -> InterruptedRun {
    let (plan, session) = scenario.prepare();
    let (transport, clock) = (AnyTransport::new(api.clone()), AnyClock::new(api.clock.clone()));
    let id = scenario.run_id.into();
    let run = TestRun::in_session(session, plan, transport, clock, id, StopHandle::default());
    let checkpoint = RefCell::new(None);
    let save = |run: &TestRun| {
        if api.clock.now() < Micros::from_secs(5.0) {
            checkpoint.replace(Some(run.to_recovery_file(&RunMetadata::default(), 0)));
        }
    };
    let end = api.clock.sleep_until(Micros::from_secs(9.25));
    api.clock.block_on(async { drop(select(pin!(run.execute(save)), pin!(end)).await) }).unwrap();
    let saved = json!(checkpoint.take().unwrap()).to_string();
    InterruptedRun::from_file(&fwit_run_file::read_run_file(saved.as_bytes()).unwrap()).unwrap()
}

fn delete(run: &InterruptedRun, scenario: &Scenario, api: &RestApi) -> Result<KeyRemoval, String> {
    let (plan, session) = scenario.prepare();
    let (transport, clock) = (AnyTransport::new(api.clone()), AnyClock::new(api.clock.clone()));
    api.clock.block_on(run.delete_keys(plan, session, transport, clock)).unwrap()
}

#[test]
fn all_generated_keys_are_deleted_and_no_others() {
    let others = ["1", "stress-blob-r2-0-1", "stress-key-1-1"];
    for (key, preload) in [("any", false), ("counter", false), ("fresh", false), ("fresh", true)] {
        let api = RestApi::default();
        api.state().items.extend(others.map(|key| (key.into(), json!({}))));
        let mut scenario = store(key, "${key}");
        scenario.plan["keys"]["preload"] = json!(preload);
        let run = interrupt(&scenario, &api);
        let written = api.state().items.len() - others.len();
        let removal = delete(&run, &scenario, &api).unwrap();
        assert!(written > 20 && removal.is_complete(), "{key}: {written} {removal:?}");
        assert_eq!(removal.deleted, written as u64, "{key}");
        assert_eq!(Vec::from_iter(api.state().items.keys()), others, "{key}");
    }
}

#[test]
fn keys_that_may_belong_to_others_or_need_lost_values_remain() {
    let edited = |path, edit: fn(&mut Scenario)| {
        let mut scenario = store("any", path);
        edit(&mut scenario);
        scenario
    };
    let add_setup = |scenario: &mut Scenario| {
        let capture = json!({ "capture": { "lease": { "pointer": "/lease" } } });
        scenario.protocol()["setup"] = json!([step("POST /items", &capture)]);
    };
    for (scenario, reason) in [
        (store("any", "${key|number}"), None),
        (edited("${key}", |it| it.plan["value_seed"] = json!(7)), Some("value_seed")),
        (edited("${lease}-${key}", add_setup), Some("only the run had")),
    ] {
        let api = RestApi::default();
        let run = interrupt(&scenario, &api);
        let sent = api.state().requests.len();
        let keys = run.list_leftover_keys(&scenario.prepare().0);
        assert!(keys.deletable_prefixes.is_empty(), "{keys:?}");
        assert_eq!(keys.advice.len(), usize::from(reason.is_some()), "{keys:?}");
        assert!(keys.advice.iter().zip(reason).all(|(text, reason)| text.contains(reason)));
        delete(&run, &scenario, &api).unwrap();
        assert_eq!(api.state().requests.len(), sent);
    }
}

#[test]
fn it_logs_in_again_and_reports_failed_deletes() {
    let api = RestApi::with_tokens_for(10.0);
    let mut scenario = Scenario { key: Some(CREDENTIALS), ..store("any", "${key}") };
    for field in ["login", "auth"] {
        scenario.protocol()[field] = Scenario::from_curl().protocol()[field].take();
    }
    let run = interrupt(&scenario, &api);

    scenario.key = None;
    assert!(delete(&run, &scenario, &api).unwrap_err().contains("The login needs"));
    scenario.key = Some(CREDENTIALS);
    api.respond_instead(|request, _| (request.method == "DELETE").then(|| (403, json!({}))));
    let refused = delete(&run, &scenario, &api).unwrap().describe();
    assert!(refused.contains("Up to 300 keys may remain: “delete” failed: HTTP 403"), "{refused}");

    api.state().respond_instead = None;
    assert!(!api.state().items.is_empty());
    assert!(delete(&run, &scenario, &api).unwrap().is_complete());
    assert!(api.state().items.is_empty());
}

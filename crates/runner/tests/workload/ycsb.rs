//! Skewed keys, preloading, and the YCSB presets.

use fwit_plan::plan::{preset_mix_for_protocol, preset_plan, validate_plan};
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, LEADERLESS_PROTOCOLS, built_in_protocol};

use super::*;

#[test]
fn the_presets_fit_every_built_in_protocol() {
    for name in BUILT_IN_PROTOCOLS {
        for (preset, weights) in
            [("ycsb-a", vec![50, 50]), ("ycsb-b", vec![5, 95]), ("ycsb-c", vec![100])]
        {
            let mut plan = preset_plan(preset).unwrap();
            plan.cluster.protocol = built_in_protocol(name).unwrap();
            plan.routing = fwit_plan::plan::Routing::HOME;
            plan.mix = preset_mix_for_protocol(preset, &plan.cluster.protocol).unwrap();
            let mut used: Vec<u32> =
                plan.mix.iter().map(|(_, weight)| *weight).filter(|weight| *weight > 0).collect();
            used.sort_unstable();
            assert_eq!(used, weights, "{name}");
            assert_eq!(
                LEADERLESS_PROTOCOLS.contains(name),
                !plan.cluster.protocol.supports_leader_discovery()
            );
            assert_eq!(validate_plan(&serialization::to_plan_file(&plan)), Ok(plan));
        }
    }
}

#[test]
fn reads_find_preloaded_keys_with_zipfian_frequencies() {
    let mut scenario = Scenario::with_operations(&json!([
        operation("put", "any", "PUT /items/${key}", &json!({ "body": { "text": "${value}" } })),
        operation("get", "known", "GET /items/${key}", &json!({})),
    ]));
    scenario.plan["keys"] = json!({ "space": 20, "distribution": "zipfian", "preload": true });
    (scenario.plan["mix"], scenario.plan["load"]["think_ms"]) = (json!({ "get": 1 }), json!(0));
    scenario.plan["value_seed"] = json!(7);
    let api = RestApi::default();
    let file = scenario.run(&api).unwrap();
    let server = api.state();
    assert_eq!(
        (
            server.requests_to("PUT", "/").len(),
            file.totals["get"].not_found,
            file.totals["put"].issued
        ),
        (20, 0, 0)
    );
    let reads = server.requests_to("GET", "/items/");
    let scale = reads.len() as f64 / (1..=20).map(|rank| f64::from(rank).powf(-0.99)).sum::<f64>();
    let terms = (0..20).map(|key| {
        let count =
            reads.iter().filter(|read| read.path == format!("/items/stress-key-7-{key}")).count()
                as f64;
        let expected = scale * f64::from(key + 1).powf(-0.99);
        (count - expected).powi(2) / expected
    });
    // The 99.9th percentile of chi-squared with 19 degrees of freedom.
    assert!(reads.len() > 2_000 && terms.sum::<f64>() < 43.8);
    drop(server);

    scenario.plan["verify"] = json!(true);
    let api = RestApi::default();
    api.respond_instead(|_, items| items.remove("stress-key-7-19").and(None));
    assert_check(
        &scenario.run(&api).unwrap(),
        CheckKind::WritesKept,
        CheckStatus::Failed,
        "stress-key-7-19",
    );
    api.respond_instead(|request, _| {
        (request.method == "PUT").then(|| (507, json!({ "error": "full" })))
    });
    assert!(scenario.run(&api).unwrap_err().to_string().contains("Preloading failed"));
}

/// CouchDB can only update a document with its current revision.
#[test]
fn clients_share_the_revisions_of_preloaded_documents() {
    let mut scenario = Scenario::with_operations(&json!([]));
    scenario.plan["cluster"] =
        json!({ "dialect": "couchdb", "nodes": [{ "name": "a", "url": "http://a:1" }] });
    (scenario.plan["mix"], scenario.plan["keys"]) =
        (json!({ "update": 1 }), json!({ "space": 100, "preload": true }));
    let api = RestApi::default();
    api.respond_instead(|request, revisions| {
        let (key, sent) = request.path.split_once("?rev=").unwrap_or((&request.path, "0"));
        let current = revisions.get(key).and_then(Value::as_u64).unwrap_or_default();
        if request.method != "PUT" || sent != current.to_string() {
            return Some((409, Value::Null));
        }
        revisions.insert(key.into(), json!(current + 1));
        Some((201, json!({ "rev": (current + 1).to_string() })))
    });
    let updates = scenario.run(&api).unwrap().totals["update"];
    assert!(
        api.state().items.len() == 100 && updates.ok > 300 && updates.conflict < 5,
        "{updates:?}"
    );
}

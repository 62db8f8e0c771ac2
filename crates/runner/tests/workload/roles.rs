//! A result claims a role, or that followers served the reads, only with evidence.

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::problem::RunProblem;
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_plan::plan::{Routing, Target};
use fwit_run_file::checks::overall_status;

use super::*;

const STATUS_PATH: &str = "/v3/maintenance/status";

fn etcd_scenario(nodes: &[&str], more: &Value) -> Scenario {
    let mut scenario = Scenario::with_protocol(&Value::Null);
    let nodes = Vec::from_iter(nodes.iter().map(|name| format!("http://{name}:1")));
    scenario.plan["cluster"] = json!({ "protocol": "etcd", "nodes": nodes });
    scenario.plan["cleanup"] = false.into();
    for (field, value) in more.as_object().unwrap() {
        scenario.plan[field] = value.clone();
    }
    scenario
}

/// Member 1 leads.
fn status_of(member: usize) -> Value {
    json!({ "header": { "member_id": member.to_string() }, "leader": "1", "raftTerm": "2" })
}

/// The followers respond to status requests with `status`.
fn three_members(status: u16) -> RestApi {
    let api = RestApi::default();
    api.respond_instead(move |request, _| {
        let member =
            ["n1", "n2", "n3"].iter().position(|it| request.headers["host"].contains(it))? + 1;
        Some(match request.path.as_str() {
            STATUS_PATH if member > 1 && status != 200 => (status, json!("denied")),
            STATUS_PATH => (200, status_of(member)),
            _ => (200, json!({ "header": { "revision": "1" } })),
        })
    });
    api
}

/// etcd, as if its followers forwarded `get`.
fn forwarding_scenario(more: &Value) -> Scenario {
    let mut scenario = etcd_scenario(&["n1", "n2", "n3"], more);
    let mut protocol =
        fwit_plan::protocol::built_in_protocol("etcd").unwrap().source_file().clone();
    protocol.operations.iter_mut().for_each(|operation| operation.confirmed = false);
    scenario.plan["cluster"]["protocol"] = "custom".into();
    *scenario.protocol() = json!(protocol);
    scenario
}

#[test]
fn with_a_routing_the_default_mix_reads_locally_and_a_chosen_read_is_named_as_sent() {
    for (is_forwarded, mix, label, read) in [
        (true, json!({}), "local reads from followers", "get_serializable"),
        (true, json!({ "get": 3, "put": 1 }), "reads sent to followers", "get"),
        (false, json!({ "get": 3, "put": 1 }), "reads from followers", "get"),
    ] {
        let more = json!({ "read_from": "followers", "mix": mix });
        let scenario = if is_forwarded {
            forwarding_scenario(&more)
        } else {
            etcd_scenario(&["n1", "n2", "n3"], &more)
        };
        let name = scenario.prepare().0.with_generated_name_if_unnamed().name;
        assert_eq!(name, format!("6 clients, {label}, 3 nodes"));

        let file = scenario.run(&three_members(200)).unwrap();
        let reads = file.used_operations().filter(|op| op.name.starts_with("get"));
        assert_eq!(Vec::from_iter(reads.map(|op| op.name.as_str())), [read]);
        assert_eq!(file.plan.describe_forwarded_read().is_some(), is_forwarded && read == "get");
        assert_check(&file, CheckKind::LoadCompleted, CheckStatus::Passed, "as planned");
    }
}

#[test]
fn reads_that_miss_their_routing_leave_the_run_unchecked() {
    let scenario = etcd_scenario(&["n1", "n2", "n3"], &json!({ "read_from": "followers" }));
    let file = scenario.run(&three_members(403)).unwrap();
    let cause = "the status of n2 and n3 could not be read (HTTP 403)";
    assert_check(&file, CheckKind::LoadCompleted, CheckStatus::NotChecked, cause);
}

#[test]
fn a_comparison_pairs_the_local_read_with_the_earlier_one() {
    let mix = json!({ "mix": { "get": 3, "put": 1 } });
    let mut scenario = forwarding_scenario(&mix);
    let before = build_run_view(&scenario.run(&three_members(200)).unwrap());
    let routed = scenario.prepare().0.with_routing(Routing::from_reads(Target::Followers));
    scenario.plan = json!(serialization::to_plan_file(&routed));
    let after = build_run_view(&scenario.run(&three_members(200)).unwrap());
    assert_eq!(after.op_names(), ["put", "get_serializable"]);

    let runs = [&before, &after];
    let grouping = Grouping::new(&runs, &["a".into(), "b".into()], &Default::default());
    let table = Comparison::new(&grouping, &runs, Measure::Cluster, Percentile::P50, None);
    assert!(table.cells.iter().flatten().all(|cell| !cell.judgement.work.mix_differs));
}

#[test]
fn an_address_that_leads_to_several_members_has_no_role() {
    // The members take turns at once, or only after the first status requests have reached the leader.
    for turns_from_s in [0.0, 1.5] {
        let api = RestApi::default();
        let mut statuses = 0;
        api.respond_instead(move |request, values| {
            let body = request.json();
            let key = body["key"].as_str().unwrap_or_default();
            Some((
                200,
                match request.path.as_str() {
                    STATUS_PATH if request.at.as_secs() < turns_from_s => status_of(1),
                    STATUS_PATH => {
                        statuses += 1;
                        status_of(statuses % 3 + 1)
                    }
                    "/v3/kv/put" => {
                        values.entry(format!("first {key}")).or_insert(body["value"].clone());
                        values.insert(key.into(), body["value"].clone());
                        json!({ "header": { "revision": "1" } })
                    }
                    // A follower that lags behind serves the local reads of the load.
                    _ => {
                        let is_stale = body["serializable"] == true && request.at.as_secs() < 2.5;
                        let value =
                            values.get(&if is_stale { format!("first {key}") } else { key.into() });
                        value.map_or(json!({ "header": { "revision": "1" } }), |value| {
                        json!({ "header": { "revision": "1" }, "kvs": [{ "value": value, "mod_revision": "1" }] })
                    })
                    }
                },
            ))
        });
        let more = json!({ "mix": { "get_serializable": 3, "put": 1 }, "verify": true, "keys": { "space": 3 } });
        let view = build_run_view(&etcd_scenario(&["balancer"], &more).run(&api).unwrap());

        let verification = view.file.verification.as_ref().unwrap();
        assert!(verification.stale_read_count() > 0, "{verification:?}");
        assert!(
            overall_status(&view.file.checks) < CheckStatus::NotChecked,
            "{:?}",
            view.file.checks
        );
        let history = view.file.leadership.as_ref().unwrap();
        assert!(history.writes == 0 && history.spans.iter().all(|span| span.node.is_none()));
        assert_eq!(view.file.nodes[0].leads, None);
        assert!(view.problems.iter().any(|it| matches!(it, RunProblem::SharedAddress { .. })));
    }
}

#[test]
fn nodes_of_different_clusters_get_no_write() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        let mut status = status_of(1);
        status["header"]["cluster_id"] =
            json!(if request.headers["host"].contains("n2") { "8" } else { "7" });
        Some((200, status))
    });
    let scenario = etcd_scenario(&["n1", "n2", "n3"], &json!({}));
    let error = scenario.run(&api).unwrap_err();
    let (plan, session) = scenario.prepare();
    let (transport, clock) = (AnyTransport::new(api.clone()), AnyClock::new(api.clock.clone()));
    let trial = send_trial_requests(plan, session, transport, clock, &|| false);
    assert_eq!(api.clock.block_on(trial).unwrap().err().as_ref(), Some(&error));
    assert!(error.to_string().contains("different clusters: (n1, n3) and (n2)"), "{error}");
    assert!(api.state().requests.iter().all(|request| request.path == STATUS_PATH));
    assert!(etcd_scenario(&["n1", "n3"], &json!({})).run(&api).is_ok());
}

#[test]
fn a_run_without_its_leader_is_not_called_sticky() {
    for (nodes, name) in
        [(["n1", "n2"], "Mine, sticky"), (["n2", "n3"], "Mine, leader not among the nodes")]
    {
        let scenario =
            etcd_scenario(&nodes, &json!({ "name": "Mine, sticky", "send_to_leader": true }));
        assert_eq!(scenario.run(&three_members(200)).unwrap().name, name);
    }
}

#[test]
fn a_fixed_rate_reaches_more_nodes_than_it_has_clients() {
    let names = ["n1", "n2", "n3"];
    for seed in 0..4 {
        let load = json!({ "clients": 2, "rate": 30, "warmup": 0, "duration": 1 });
        let mut urls =
            Scenario::with_operations(&json!([operation("get", "any", "GET /kv", &json!({}))]));
        (urls.plan["load"], urls.plan["seed"]) = (load.clone(), seed.into());
        let etcd = etcd_scenario(&names, &json!({ "load": load, "seed": seed, "sticky": false }));
        for (scenario, api) in [(urls, RestApi::default()), (etcd, three_members(200))] {
            scenario.run(&api).unwrap();
            let server = api.state();
            let of_load = server.requests.iter().filter(|request| request.path.contains("/kv"));
            let hosts = of_load.map(|request| &request.headers["host"]);
            assert_eq!(std::collections::BTreeSet::from_iter(hosts).len(), 3, "{seed}");
        }
    }
}

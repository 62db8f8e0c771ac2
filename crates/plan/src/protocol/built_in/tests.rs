//! Tests of the built-in protocols: their requests, and how they classify responses of the real
//! systems.

use fwit_quantities::sample::RequestOutcome;

use super::super::{
    EventStreamKind, KeyPool, KeySelection, NodeStatus, OperationArgs, OperationKind,
    ProtocolRequest, ProtocolResponse, PublishedEvent,
};
use super::*;

fn protocol_named(name: &str) -> Arc<Protocol> {
    built_in_protocol(name).unwrap()
}

fn operation_index(protocol: &Protocol, op: &str) -> usize {
    protocol.operations().iter().position(|o| o.name == op).unwrap()
}

fn build_sample_request<'a>(protocol: &'a Protocol, op: &str) -> ProtocolRequest<'a> {
    let choice = OperationArgs { key: "k-1", value: "\"v\"", version: "7" };
    protocol.build_request(operation_index(protocol, op), &choice)
}

fn classify_response(protocol: &Protocol, op: &str, status: u16, text: &str) -> RequestOutcome {
    let op = operation_index(protocol, op);
    // Like the engine, passes the text only if the protocol needs it.
    let body_text =
        protocol.statuses_needing_text(&protocol.operations()[op]).contains(status).then_some(text);
    protocol.classify_response(
        protocol.operations().get(op),
        &ProtocolResponse { status, bytes: text.len() as u64, text: body_text, headers: &[] },
    )
}

#[test]
fn every_built_in_protocol_compiles_and_round_trips() {
    for (name, text) in FILES {
        let protocol = parse_protocol(name, text).unwrap();
        let file: serde_json::Value = serde_json::from_str(text).unwrap();
        assert_eq!(serde_json::to_value(protocol.source_file()).unwrap(), file, "{name}");
        assert!(built_in_protocol(name).is_some_and(|d| *d == protocol));
    }
    assert_eq!(protocol_named(SIMULATED_PROTOCOL).name(), SIMULATED_PROTOCOL);
    assert_eq!(
        protocol_named(SIMULATED_PROTOCOL).operations(),
        protocol_named("insi").operations()
    );
    assert!(built_in_protocol("none").is_none());
}

#[test]
fn only_a_simulated_cluster_gets_blobs_by_default() {
    let has_blobs = |mix: Vec<(String, u32)>| {
        mix.iter().any(|(name, weight)| name.starts_with("blob_") && *weight > 0)
    };
    let insi = protocol_named("insi");
    assert!(!has_blobs(insi.source_file().default_mix()));
    for preset in crate::plan::PLAN_PRESETS {
        assert!(!has_blobs(crate::plan::preset_plan(preset.name).unwrap().mix));
        assert!(!has_blobs(crate::plan::preset_mix_for_protocol(preset.name, &insi).unwrap()));
    }
    assert!(has_blobs(crate::plan::preset_plan("three regions").unwrap().mix));
}

#[test]
fn builds_insi_requests() {
    let insi = protocol_named("insi");
    assert_eq!(build_sample_request(&insi, "get").path, "/db/api/v1/get?key=k-1");
    assert_eq!(build_sample_request(&insi, "set").body, r#"{"key":"k-1","value":"\"v\""}"#);
    assert_eq!(build_sample_request(&insi, "publish").body, r#"{"topic":"k-1","data":"v"}"#);
    assert_eq!(build_sample_request(&insi, "bump").body, r#"{"key":"k-1","value":"1"}"#);
    let blob = build_sample_request(&insi, "blob_set");
    assert!(blob.body.contains("name=\"key\"\r\n\r\nk-1\r\n"));
    assert_eq!(blob.headers.list[0].0, "Content-Type");
    for operation in insi.operations() {
        let request = build_sample_request(&insi, &operation.name);
        assert!(request.is_cors_simple());
        assert_eq!(request.method.has_body(), operation.kind != OperationKind::Read);
    }
}

#[test]
fn classifies_insi_responses() {
    let insi = protocol_named("insi");
    for (op, status, text, outcome) in [
        ("set", 200, "", RequestOutcome::Ok),
        ("get", 200, "", RequestOutcome::RateLimited),
        ("get", 200, r#"{"data":"v"}"#, RequestOutcome::Ok),
        ("get", 404, "404 page not found", RequestOutcome::NotFound),
        ("delete", 404, "404 page not found", RequestOutcome::NotFound),
        ("set", 404, "404 page not found", RequestOutcome::Rejected),
        ("blob_set", 400, "Blob already exists", RequestOutcome::Conflict),
        ("blob_set", 400, "bad", RequestOutcome::Rejected),
        ("set", 401, "", RequestOutcome::Rejected),
        ("blob_delete", 202, "", RequestOutcome::Ok),
        ("set", 503, "", RequestOutcome::Unavailable),
        ("get", 200, "<h1>Please log in</h1>", RequestOutcome::WrongAnswer),
        ("get", 200, r#"{"data"#, RequestOutcome::WrongAnswer),
        ("get", 200, r#"{"error":"disk full"}"#, RequestOutcome::WrongAnswer),
        ("set", 200, "\n<!DOCTYPE html>", RequestOutcome::WrongAnswer),
    ] {
        assert_eq!(classify_response(&insi, op, status, text), outcome, "{op} {status} {text}");
    }
    assert!(
        !insi
            .statuses_needing_text(&insi.operations()[operation_index(&insi, "blob_get")])
            .contains(200),
        "no body is decoded without need"
    );
    let text = r#"{"status":"ok","node":"n2","role":"follower","leader":"127.0.0.1:12222","leader_url":"http://127.0.0.1:7101"}"#;
    let status = insi.parse_node_status(text).unwrap();
    assert_eq!((status.is_leader, status.name.as_deref()), (Some(false), Some("n2")));
    assert_eq!(status.leader_url.as_deref(), Some("http://127.0.0.1:7101"));
    // A real insi node reports neither a role nor a URL, but the leader's Raft address.
    let real = insi.parse_node_status(r#"{"status":"ok","leader":"a:1"}"#).unwrap();
    assert_eq!(
        real,
        NodeStatus { lacks_faults: true, leader_host: Some("a:1".into()), ..NodeStatus::default() }
    );
    assert_eq!(insi.parse_node_status("404 page not found"), None);
    assert_eq!(insi.parse_node_status(r#"{"x":1}"#), None);
}

#[test]
fn parses_insi_events() {
    let insi = protocol_named("insi");
    let data = r#"{"run":"r","publisher":2,"seq":3,"sent_us":4}"#;
    let message = format!(r#"{{"topic":"s:t","data":{data},"emitted_at":"2026-11-21T00:00:00Z"}}"#);
    let event = PublishedEvent { run: "r".into(), publisher: 2, seq: 3, sent_us: 4 };
    assert_eq!(insi.extract_published_events(&message), [event]);
    for other in
        ["{", r#"{"data":{"seq":3}}"#, r#"{"data":{"run":"r","publisher":-1,"seq":3,"sent_us":4}}"#]
    {
        assert_eq!(insi.extract_published_events(other), []);
    }
    let path = |key| insi.subscription("t", key).unwrap().path;
    assert_eq!(path(None), "/db/api/v1/events/subscribe?topic=t");
    assert_eq!(path(Some("a+b")), "/db/api/v1/events/subscribe?topic=t&key=a%2Bb");
    assert_eq!(insi.auth_header("k"), Some(("Authorization", "Bearer k".into())));
}

#[test]
fn etcd_uses_base64_and_is_classified_by_body() {
    let etcd = protocol_named("etcd");
    let get = build_sample_request(&etcd, "get");
    assert_eq!((&*get.path, &*get.body), ("/v3/kv/range", r#"{"key":"ay0x"}"#));
    let cas = build_sample_request(&etcd, "compare_and_put");
    assert!(cas.body.contains(r#""mod_revision":"7""#), "{}", cas.body);
    assert!(
        etcd.operations().iter().all(|o| build_sample_request(&etcd, &o.name).is_cors_simple())
    );
    let header = r#""header":{"cluster_id":"1","member_id":"10","revision":"2"}"#;
    let kvs = r#""kvs":[{"key":"ay0x","mod_revision":"5","value":"InYi"}],"count":"1""#;
    let found = format!("{{{header},{kvs}}}");
    let none = format!("{{{header}}}");
    let won = format!("{{{header},\"succeeded\":true}}");
    for (op, status, text, outcome) in [
        ("put", 200, none.as_str(), RequestOutcome::Ok),
        ("put", 200, "{}", RequestOutcome::Unavailable),
        ("get", 200, &found, RequestOutcome::Ok),
        ("get", 200, &none, RequestOutcome::NotFound),
        ("delete", 200, &none, RequestOutcome::NotFound),
        ("put_new", 200, &won, RequestOutcome::Ok),
        ("put_new", 200, &none, RequestOutcome::Conflict),
        ("put", 412, r#"{"code":9,"error":"etcdserver: not leader"}"#, RequestOutcome::NotLeader),
        ("put", 400, r#"{"code":9,"message":"etcdserver: not leader"}"#, RequestOutcome::NotLeader),
        ("get", 400, r#"{"message":"etcdserver: not capable"}"#, RequestOutcome::Unavailable),
        (
            "put",
            429,
            r#"{"code":8,"message":"etcdserver: mvcc: database space exceeded"}"#,
            RequestOutcome::Unavailable,
        ),
        ("put", 429, r#"{"message":"etcdserver: too many requests"}"#, RequestOutcome::RateLimited),
        ("get", 503, "etcdserver: request timed out", RequestOutcome::Unavailable),
        ("put", 400, r#"{"code":3}"#, RequestOutcome::Rejected),
    ] {
        assert_eq!(classify_response(&etcd, op, status, text), outcome, "{op} {status} {text}");
    }
    let get = operation_index(&etcd, "get");
    assert_eq!(etcd.extract_value(get, &found).as_deref(), Some("\"v\""));
    assert_eq!(etcd.extract_version(get, Some(&found)).as_deref(), Some("5"));
    let leads = |leader: &str| {
        let status = format!("{{{header}{leader}}}");
        etcd.parse_node_status(&status).unwrap().is_leader
    };
    assert_eq!(leads(r#","leader":"10""#), Some(true));
    assert_eq!(leads(r#","leader":"11""#), Some(false));
    assert_eq!(leads(""), None, "no leader is known");
    let stream = etcd.subscription("t", None).unwrap();
    assert_eq!((stream.kind, stream.path.as_str()), (EventStreamKind::Websocket, "/v3/watch"));
    assert_eq!(stream.send, r#"{"create_request":{"key":"dA=="}}"#);
    // Missed events are requested by the revision after the last one seen.
    let created = r#"{"result":{"header":{"revision":"30"},"created":true}}"#;
    let begun = etcd.next_resume_position(None, created);
    assert_eq!(begun, super::super::StreamPosition::new("30"));
    let message = r#"{"result":{"header":{"revision":"90"},"events":[{"kv":{"mod_revision":"40"}},
        {"kv":{"mod_revision":"41"}}]}}"#;
    let last = etcd.next_resume_position(begun, message);
    assert_eq!(
        etcd.next_resume_position(last.clone(), created),
        super::super::StreamPosition::new("41")
    );
    let after = etcd.resumed_subscription("t", None, &last.unwrap()).unwrap();
    let send = r#"{"create_request":{"key":"dA==","start_revision":"42"}}"#;
    assert_eq!((after.path.as_str(), after.send.as_str()), ("/v3/watch", send));
    assert_eq!(etcd.auth_header("token"), Some(("Authorization", "token".into())));
}

#[test]
fn webdis_reports_not_leader_with_status_200() {
    let webdis = protocol_named("redis-webdis");
    let choice = OperationArgs { key: "a.b/c", value: "{\"x\":1}", version: "" };
    let set = webdis.build_request(operation_index(&webdis, "set"), &choice);
    assert_eq!(set.path, "/SET/a%2Eb%2Fc/%7B%22x%22%3A1%7D");
    let readonly = r#"{"SET":[false,"READONLY You can't write against a read only replica."]}"#;
    for (op, text, outcome) in [
        ("set", r#"{"SET":[true,"OK"]}"#, RequestOutcome::Ok),
        ("set", readonly, RequestOutcome::NotLeader),
        ("set_new", r#"{"SET":null}"#, RequestOutcome::Conflict),
        ("get", r#"{"GET":null}"#, RequestOutcome::NotFound),
        ("get", r#"{"GET":"v"}"#, RequestOutcome::Ok),
        (
            "increment",
            r#"{"INCR":[false,"ERR value is not an integer"]}"#,
            RequestOutcome::Rejected,
        ),
    ] {
        assert_eq!(classify_response(&webdis, op, 200, text), outcome, "{op} {text}");
    }
    assert_eq!(classify_response(&webdis, "set", 503, ""), RequestOutcome::Unavailable);
    let leads = |text: &str| webdis.parse_node_status(text).and_then(|s| s.is_leader);
    assert_eq!(leads(r#"{"ROLE":["master",1,null]}"#), Some(true));
    assert_eq!(leads(r#"{"ROLE":["slave","127.0.0.1",1,"connected",3]}"#), Some(false));
    let basic = webdis.auth_header("user:pass").unwrap().1;
    assert_eq!(basic, "Basic dXNlcjpwYXNz");
}

#[test]
fn parses_leader_status_of_other_systems() {
    let openraft = protocol_named("openraft-kv");
    let text = r#"{"Err":{"ForwardToLeader":{"leader_id":1,"leader_node":{"raft_addr":"127.0.0.1:22001","data":"127.0.0.1:21001"}}}}"#;
    assert_eq!(classify_response(&openraft, "write", 200, text), RequestOutcome::NotLeader);
    assert_eq!(openraft.extract_leader_hint(Some(text)).as_deref(), Some("127.0.0.1:21001"));
    let none = r#"{"Ok":{"value":null}}"#;
    assert_eq!(classify_response(&openraft, "read", 200, none), RequestOutcome::NotFound);
    let status = r#"{"id":2,"state":"Follower","current_term":1,"current_leader":1}"#;
    assert_eq!(protocol_named("r-nacos").parse_node_status(status).unwrap().is_leader, Some(false));
    let role_and_term = |name: &str, text: &str| {
        let status = protocol_named(name).parse_node_status(text).unwrap();
        (status.is_leader, status.term)
    };
    let consul = r#"{"Stats":{"consul":{"leader":"true"},"raft":{"term":"4"}}}"#;
    assert_eq!(role_and_term("consul", consul), (Some(true), Some(4)));
    let nomad = r#"{"stats":{"nomad":{"leader":"false"},"raft":{"term":"2"}}}"#;
    assert_eq!(role_and_term("nomad", nomad), (Some(false), Some(2)));
    let vault = r#"{"ha_enabled":true,"is_self":false,"leader_address":"http://127.0.0.1:22001"}"#;
    let vault = protocol_named("vault-kv2").parse_node_status(vault).unwrap();
    assert_eq!(vault.is_leader, Some(false));
    assert_eq!(vault.leader_url.as_deref(), Some("http://127.0.0.1:22001"));
    let alone = r#"{"ha_enabled":false,"is_self":false,"leader_address":""}"#;
    assert_eq!(role_and_term("vault-kv1", alone), (Some(true), None));
    let rqlite = r#"{"store":{"raft":{"state":"Follower","term":2}}}"#;
    assert_eq!(role_and_term("rqlite", rqlite), (Some(false), Some(2)));
    for name in
        ["nacos", "nacos-3", "couchdb", "elasticsearch", "opensearch", "seaweedfs", "hazelcast"]
    {
        assert!(
            !protocol_named(name).supports_leader_discovery()
                && !protocol_named(name).supports_event_subscriptions(),
            "{name}"
        );
        let own = r#"{"couchdb":"Welcome","cluster_name":"a"}"#;
        assert!(protocol_named(name).parse_node_status(own).is_some());
    }
}

/// Responses of Vault 2.0.1, Consul 1.7.3, Nomad 1.11.3, CouchDB 3.3.1, OpenSearch 3.5.0 and
/// SeaweedFS 4.18, three nodes each. Long ones are shortened.
#[test]
fn classifies_responses_recorded_from_real_systems() {
    let vault_written =
        r#"{"data":{"created_time":"2026-12-22T23:03:05Z","version":2},"auth":null}"#;
    let vault_found = r#"{"data":{"data":{"v":"a"},"metadata":{"version":1}},"mount_type":"kv"}"#;
    let vault_deleted = r#"{"data":{"data":null,"metadata":{"version":2}},"mount_type":""}"#;
    let vault_cas = r#"{"errors":["check-and-set parameter did not match the current version"]}"#;
    let vault_mount = r#"{"errors":["no handler for route \"none/k\". route entry not found."]}"#;
    let vault_sealed = r#"{"errors":["Vault is sealed"]}"#;
    let rqlite_failed = r#"{"results":[],"error":"leadership lost while committing log"}"#;
    let nomad_found = r#"{"CreateIndex":8,"Items":{"v":"a"},"ModifyIndex":10,"Path":"fwit/k"}"#;
    let couch_found = r#"{"_id":"k","_rev":"1-cd6dcd82","v":"a"}"#;
    let couch_conflict = r#"{"error":"conflict","reason":"Document update conflict."}"#;
    let search_found =
        r#"{"_index":"fwit","_id":"c","_version":3,"found":true,"_source":{"v":"3"}}"#;
    let search_none = r#"{"_index":"fwit","_id":"k","found":false}"#;
    for (name, op, status, text, outcome) in [
        ("vault-kv2", "put", 200, vault_written, RequestOutcome::Ok),
        ("vault-kv2", "get", 200, vault_found, RequestOutcome::Ok),
        ("vault-kv2", "get", 404, vault_deleted, RequestOutcome::NotFound),
        ("vault-kv2", "get", 404, r#"{"errors":[]}"#, RequestOutcome::NotFound),
        ("vault-kv2", "get", 404, vault_mount, RequestOutcome::Rejected),
        ("vault-kv2", "compare_and_put", 400, vault_cas, RequestOutcome::Conflict),
        ("vault-kv2", "delete", 204, "", RequestOutcome::Ok),
        ("vault-kv2", "put", 403, r#"{"errors":["permission denied"]}"#, RequestOutcome::Rejected),
        ("vault-kv2", "put", 503, vault_sealed, RequestOutcome::Unavailable),
        // A standby, asked with the header X-Vault-No-Request-Forwarding.
        ("vault-kv1", "put", 307, "", RequestOutcome::NotLeader),
        ("vault-kv1", "put", 204, "", RequestOutcome::Ok),
        ("vault-kv1", "put", 404, vault_mount, RequestOutcome::Rejected),
        ("rqlite", "set", 200, rqlite_failed, RequestOutcome::Unavailable),
        ("rqlite", "get", 200, rqlite_failed, RequestOutcome::Unavailable),
        ("rqlite", "get_local", 200, rqlite_failed, RequestOutcome::Unavailable),
        ("rqlite", "delete", 200, rqlite_failed, RequestOutcome::Unavailable),
        ("consul", "set", 200, "true\n", RequestOutcome::Ok),
        ("consul", "compare_and_set", 200, "false\n", RequestOutcome::Conflict),
        ("consul", "delete", 200, "true\n", RequestOutcome::Ok),
        // Not recorded: only `true` says that Consul wrote.
        ("consul", "set", 200, "", RequestOutcome::Unavailable),
        (
            "consul",
            "get",
            200,
            r#"[{"Key":"k","Value":"YQ==","ModifyIndex":12}]"#,
            RequestOutcome::Ok,
        ),
        ("consul", "get", 404, "", RequestOutcome::NotFound),
        ("consul", "set", 500, "rpc error making call: EOF", RequestOutcome::Unavailable),
        ("nomad", "put", 200, nomad_found, RequestOutcome::Ok),
        ("nomad", "get", 404, "variable not found", RequestOutcome::NotFound),
        ("nomad", "compare_and_put", 409, nomad_found, RequestOutcome::Conflict),
        ("nomad", "delete", 204, "", RequestOutcome::Ok),
        ("nomad", "put", 500, "rpc error: EOF", RequestOutcome::Unavailable),
        ("couchdb", "put", 201, r#"{"ok":true,"id":"k","rev":"1-cd6dcd82"}"#, RequestOutcome::Ok),
        ("couchdb", "get", 200, couch_found, RequestOutcome::Ok),
        (
            "couchdb",
            "get",
            404,
            r#"{"error":"not_found","reason":"missing"}"#,
            RequestOutcome::NotFound,
        ),
        ("couchdb", "update", 409, couch_conflict, RequestOutcome::Conflict),
        ("opensearch", "increment", 201, r#"{"_id":"c","result":"created"}"#, RequestOutcome::Ok),
        ("opensearch", "get", 200, search_found, RequestOutcome::Ok),
        ("opensearch", "get", 404, search_none, RequestOutcome::NotFound),
        ("opensearch", "delete", 404, r#"{"result":"not_found"}"#, RequestOutcome::NotFound),
        ("seaweedfs", "put", 201, r#"{"name":"k","size":1}"#, RequestOutcome::Ok),
        ("seaweedfs", "get", 404, "", RequestOutcome::NotFound),
        ("seaweedfs", "delete", 204, "", RequestOutcome::Ok),
    ] {
        assert_eq!(
            classify_response(&protocol_named(name), op, status, text),
            outcome,
            "{name} {op} {status} {text}"
        );
    }
    for (name, text, value, version) in [
        ("vault-kv2", vault_found, "a", Some("1")),
        ("nomad", nomad_found, "a", Some("10")),
        ("couchdb", couch_found, "a", Some("1-cd6dcd82")),
        ("opensearch", search_found, "3", None),
        ("seaweedfs", "a", "a", None),
    ] {
        let protocol = protocol_named(name);
        let get = operation_index(&protocol_named(name), "get");
        assert_eq!(protocol.extract_value(get, text).as_deref(), Some(value), "{name}");
        assert_eq!(protocol.extract_version(get, Some(text)).as_deref(), version, "{name}");
    }
}

#[test]
fn couchdb_writes_fresh_documents_in_every_run() {
    let couch = protocol_named("couchdb");
    let uses: Vec<_> = couch.operations().iter().map(|o| o.key).collect();
    let known = KeySelection::Known(KeyPool::Blobs);
    assert_eq!(uses, [KeySelection::Fresh(KeyPool::Blobs), known, known]);
}

#[test]
fn search_counters_are_readable_as_values() {
    // The engine reads a counter with the first operation that reads known values.
    for name in ["elasticsearch", "opensearch"] {
        let search = protocol_named(name);
        let body = build_sample_request(&search, "increment").body.into_owned();
        assert!(
            body.contains("ctx._source.v=") && body.contains(r#""upsert":{"v":"1"}"#),
            "{body}"
        );
        let get = operation_index(&search, "get");
        assert_eq!(search.extract_value(get, r#"{"_source":{"v":"3"}}"#).as_deref(), Some("3"));
    }
}

#[test]
fn missing_endpoint_is_rejected_rather_than_not_found() {
    let gone = r#"{"timestamp":"2026-12-01T10:00:00Z","status":404,"error":"Not Found"}"#;
    let no_database = r#"{"error":"not_found","reason":"Database does not exist."}"#;
    for (name, op, text, outcome) in [
        ("nacos", "publish_config", gone, RequestOutcome::Rejected),
        ("nacos", "get_config", "config data not exist", RequestOutcome::NotFound),
        ("nacos-3", "get_config", r#"{"code":20004,"data":null}"#, RequestOutcome::NotFound),
        ("couchdb", "put", no_database, RequestOutcome::Rejected),
        ("couchdb", "update", no_database, RequestOutcome::Rejected),
        ("elasticsearch", "delete", r#"{"result":"not_found"}"#, RequestOutcome::NotFound),
    ] {
        assert_eq!(classify_response(&protocol_named(name), op, 404, text), outcome, "{name} {op}");
    }
    let found = r#"{"code":0,"message":"success","data":{"content":"v"}}"#;
    let nacos = protocol_named("nacos-3");
    assert_eq!(classify_response(&nacos, "get_config", 200, found), RequestOutcome::Ok);
    assert_eq!(
        nacos.extract_value(operation_index(&nacos, "get_config"), found).as_deref(),
        Some("v")
    );
    assert_eq!(
        classify_response(&nacos, "publish_config", 200, r#"{"code":10000}"#),
        RequestOutcome::Unavailable
    );
}

#[test]
fn the_manual_has_every_protocol_and_valid_examples() {
    let page = include_str!("../../../../../docs/reference/protocols.md");
    let mut table = String::from("| name in plans | system | tested with |\n| --- | --- | --- |\n");
    for name in BUILT_IN_PROTOCOLS {
        let file = protocol_named(name).source_file().clone();
        let tested = if file.tested.is_empty() { "untested" } else { &file.tested };
        table.push_str(&format!("| `{name}` | {} | {tested} |\n", file.title));
    }
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        let old = page.split("\n\n").find(|part| part.starts_with("| name in plans")).unwrap();
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/protocols.md");
        std::fs::write(path, page.replace(old.trim_end(), table.trim_end())).unwrap();
    } else {
        assert!(page.contains(&table), "UPDATE_GOLDEN=1 cargo test --workspace the_manual_has");
    }
    let examples: Vec<&str> = page.split("```json dialect\n").skip(1).collect();
    assert!(!examples.is_empty());
    for example in examples {
        let example = example.split("```").next().unwrap();
        assert!(parse_protocol("custom", example).is_ok(), "{example}");
    }
}

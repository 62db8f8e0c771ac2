//! Tests of the built-in protocols: their requests, and how they judge answers of the real systems.

use super::super::{
    Answer, Choice, KeyUse, Kind, NodeStatus, Pool, Published, Request, StreamKind,
};
use super::*;
use fwit_quantities::sample::Outcome;

fn protocol_of(name: &str) -> Arc<Protocol> {
    built_in(name).unwrap()
}

fn place(protocol: &Protocol, op: &str) -> usize {
    protocol.operations().iter().position(|o| o.name == op).unwrap()
}

fn request<'a>(protocol: &'a Protocol, op: &str) -> Request<'a> {
    let choice = Choice { key: "k-1", value: "\"v\"", version: "7" };
    protocol.request(place(protocol, op), &choice)
}

fn judge(protocol: &Protocol, op: &str, status: u16, text: &str) -> Outcome {
    let op = place(protocol, op);
    // Like the engine, passes the text only if the protocol needs it.
    let wanted = protocol.wants_text(op, status).then_some(text);
    protocol.judge(op, &Answer { status, bytes: text.len() as u64, text: wanted })
}

#[test]
fn every_built_in_protocol_compiles_and_is_written_as_it_was_read() {
    for (name, text) in FILES {
        let protocol = read(name, text).unwrap();
        let file: serde_json::Value = serde_json::from_str(text).unwrap();
        assert_eq!(serde_json::to_value(protocol.file()).unwrap(), file, "{name}");
        assert!(built_in(name).is_some_and(|d| *d == protocol));
    }
    assert_eq!(protocol_of(SIMULATED).name(), SIMULATED);
    assert_eq!(protocol_of(SIMULATED).file(), protocol_of("insi").file());
    assert!(built_in("none").is_none());
}

#[test]
fn insis_requests() {
    let insi = protocol_of("insi");
    assert_eq!(request(&insi, "get").path, "/db/api/v1/get?key=k-1");
    assert_eq!(request(&insi, "set").body, r#"{"key":"k-1","value":"\"v\""}"#);
    assert_eq!(request(&insi, "publish").body, r#"{"topic":"k-1","data":"v"}"#);
    assert_eq!(request(&insi, "bump").body, r#"{"key":"k-1","value":"1"}"#);
    let blob = request(&insi, "blob_set");
    assert!(blob.body.contains("name=\"key\"\r\n\r\nk-1\r\n"));
    assert_eq!(blob.headers.list[0].0, "Content-Type");
    for operation in insi.operations() {
        let request = request(&insi, &operation.name);
        assert!(request.is_simple());
        assert_eq!(request.method.has_body(), operation.kind != Kind::Read);
    }
}

#[test]
fn insis_answers() {
    let insi = protocol_of("insi");
    for (op, status, text, outcome) in [
        ("set", 200, "", Outcome::Ok),
        ("get", 200, "", Outcome::RateLimited),
        ("get", 200, r#"{"data":"v"}"#, Outcome::Ok),
        ("get", 404, "404 page not found", Outcome::NotFound),
        ("delete", 404, "404 page not found", Outcome::NotFound),
        ("set", 404, "404 page not found", Outcome::Rejected),
        ("blob_set", 400, "Blob already exists", Outcome::Conflict),
        ("blob_set", 400, "bad", Outcome::Rejected),
        ("set", 401, "", Outcome::Rejected),
        ("blob_delete", 202, "", Outcome::Ok),
        ("set", 503, "", Outcome::Unavailable),
        ("get", 200, "<h1>Please log in</h1>", Outcome::WrongAnswer),
        ("get", 200, r#"{"data"#, Outcome::WrongAnswer),
        ("get", 200, r#"{"error":"disk full"}"#, Outcome::WrongAnswer),
        ("set", 200, "\n<!DOCTYPE html>", Outcome::WrongAnswer),
    ] {
        assert_eq!(judge(&insi, op, status, text), outcome, "{op} {status} {text}");
    }
    assert!(!insi.wants_text(place(&insi, "blob_get"), 200), "no body is decoded without need");
    let text = r#"{"status":"ok","node":"n2","role":"follower","leader":"127.0.0.1:12222","leader_url":"http://127.0.0.1:7101"}"#;
    let status = insi.read_status(text).unwrap();
    assert_eq!((status.leads, status.name.as_deref()), (Some(false), Some("n2")));
    assert_eq!(status.leader_url.as_deref(), Some("http://127.0.0.1:7101"));
    // A real insi node reports neither a role nor a URL, but the leader's Raft address.
    let real = insi.read_status(r#"{"status":"ok","leader":"a:1"}"#).unwrap();
    assert_eq!(real, NodeStatus { leader_host: Some("a:1".into()), ..NodeStatus::default() });
    assert_eq!(insi.read_status("404 page not found"), None);
    assert_eq!(insi.read_status(r#"{"x":1}"#), None);
}

#[test]
fn insis_events() {
    let insi = protocol_of("insi");
    let data = r#"{"run":"r","publisher":2,"seq":3,"sent_us":4}"#;
    let message = format!(r#"{{"topic":"s:t","data":{data},"emitted_at":"2026-11-21T00:00:00Z"}}"#);
    let event = Published { run: "r".into(), publisher: 2, seq: 3, sent_us: 4 };
    assert_eq!(insi.events(&message), [event]);
    for other in
        ["{", r#"{"data":{"seq":3}}"#, r#"{"data":{"run":"r","publisher":-1,"seq":3,"sent_us":4}}"#]
    {
        assert_eq!(insi.events(other), []);
    }
    let path = |key| insi.stream("t", key).unwrap().path;
    assert_eq!(path(None), "/db/api/v1/events/subscribe?topic=t");
    assert_eq!(path(Some("a+b")), "/db/api/v1/events/subscribe?topic=t&key=a%2Bb");
    assert_eq!(insi.auth_header("k"), Some(("Authorization", "Bearer k".into())));
}

#[test]
fn etcd_speaks_base64_and_answers_200_to_nearly_all() {
    let etcd = protocol_of("etcd");
    let get = request(&etcd, "get");
    assert_eq!((&*get.path, &*get.body), ("/v3/kv/range", r#"{"key":"ay0x"}"#));
    let cas = request(&etcd, "compare_and_put");
    assert!(cas.body.contains(r#""mod_revision":"7""#), "{}", cas.body);
    assert!(etcd.operations().iter().all(|o| request(&etcd, &o.name).is_simple()));
    let header = r#""header":{"cluster_id":"1","member_id":"10","revision":"2"}"#;
    let kvs = r#""kvs":[{"key":"ay0x","mod_revision":"5","value":"InYi"}],"count":"1""#;
    let found = format!("{{{header},{kvs}}}");
    let none = format!("{{{header}}}");
    let won = format!("{{{header},\"succeeded\":true}}");
    for (op, status, text, outcome) in [
        ("put", 200, none.as_str(), Outcome::Ok),
        ("put", 200, "{}", Outcome::Unavailable),
        ("get", 200, &found, Outcome::Ok),
        ("get", 200, &none, Outcome::NotFound),
        ("delete", 200, &none, Outcome::NotFound),
        ("put_new", 200, &won, Outcome::Ok),
        ("put_new", 200, &none, Outcome::Conflict),
        ("put", 412, r#"{"code":9,"error":"etcdserver: not leader"}"#, Outcome::NotLeader),
        ("put", 400, r#"{"code":9,"message":"etcdserver: not leader"}"#, Outcome::NotLeader),
        ("get", 400, r#"{"message":"etcdserver: not capable"}"#, Outcome::Unavailable),
        (
            "put",
            429,
            r#"{"code":8,"message":"etcdserver: mvcc: database space exceeded"}"#,
            Outcome::Unavailable,
        ),
        ("put", 429, r#"{"message":"etcdserver: too many requests"}"#, Outcome::RateLimited),
        ("get", 503, "etcdserver: request timed out", Outcome::Unavailable),
        ("put", 400, r#"{"code":3}"#, Outcome::Rejected),
    ] {
        assert_eq!(judge(&etcd, op, status, text), outcome, "{op} {status} {text}");
    }
    let get = place(&etcd, "get");
    assert_eq!(etcd.value(get, &found).as_deref(), Some("\"v\""));
    assert_eq!(etcd.version(get, Some(&found)).as_deref(), Some("5"));
    let leads = |leader: &str| {
        let status = format!("{{{header}{leader}}}");
        etcd.read_status(&status).unwrap().leads
    };
    assert_eq!(leads(r#","leader":"10""#), Some(true));
    assert_eq!(leads(r#","leader":"11""#), Some(false));
    assert_eq!(leads(""), None, "no leader is known");
    let stream = etcd.stream("t", None).unwrap();
    assert_eq!((stream.kind, stream.path.as_str()), (StreamKind::Websocket, "/v3/watch"));
    assert_eq!(stream.send, r#"{"create_request":{"key":"dA=="}}"#);
    // Missed events are requested by the revision after the last one seen.
    let created = r#"{"result":{"header":{"revision":"30"},"created":true}}"#;
    let begun = etcd.position(None, created);
    assert_eq!(begun, super::super::Position::new("30"));
    let message = r#"{"result":{"header":{"revision":"90"},"events":[{"kv":{"mod_revision":"40"}},
        {"kv":{"mod_revision":"41"}}]}}"#;
    let last = etcd.position(begun, message);
    assert_eq!(etcd.position(last.clone(), created), super::super::Position::new("41"));
    let after = etcd.stream_after("t", None, &last.unwrap()).unwrap();
    let send = r#"{"create_request":{"key":"dA==","start_revision":"42"}}"#;
    assert_eq!((after.path.as_str(), after.send.as_str()), ("/v3/watch", send));
    assert_eq!(etcd.auth_header("token"), Some(("Authorization", "token".into())));
}

#[test]
fn webdis_says_not_leader_with_status_200() {
    let webdis = protocol_of("redis-webdis");
    let choice = Choice { key: "a.b/c", value: "{\"x\":1}", version: "" };
    let set = webdis.request(place(&webdis, "set"), &choice);
    assert_eq!(set.path, "/SET/a%2Eb%2Fc/%7B%22x%22%3A1%7D");
    let readonly = r#"{"SET":[false,"READONLY You can't write against a read only replica."]}"#;
    for (op, text, outcome) in [
        ("set", r#"{"SET":[true,"OK"]}"#, Outcome::Ok),
        ("set", readonly, Outcome::NotLeader),
        ("set_new", r#"{"SET":null}"#, Outcome::Conflict),
        ("get", r#"{"GET":null}"#, Outcome::NotFound),
        ("get", r#"{"GET":"v"}"#, Outcome::Ok),
        ("increment", r#"{"INCR":[false,"ERR value is not an integer"]}"#, Outcome::Rejected),
    ] {
        assert_eq!(judge(&webdis, op, 200, text), outcome, "{op} {text}");
    }
    assert_eq!(judge(&webdis, "set", 503, ""), Outcome::Unavailable);
    let leads = |text: &str| webdis.read_status(text).and_then(|s| s.leads);
    assert_eq!(leads(r#"{"ROLE":["master",1,null]}"#), Some(true));
    assert_eq!(leads(r#"{"ROLE":["slave","127.0.0.1",1,"connected",3]}"#), Some(false));
    let basic = webdis.auth_header("user:pass").unwrap().1;
    assert_eq!(basic, "Basic dXNlcjpwYXNz");
}

#[test]
fn others_name_their_leader_in_their_own_ways() {
    let openraft = protocol_of("openraft-kv");
    let text = r#"{"Err":{"ForwardToLeader":{"leader_id":1,"leader_node":{"raft_addr":"127.0.0.1:22001","data":"127.0.0.1:21001"}}}}"#;
    assert_eq!(judge(&openraft, "write", 200, text), Outcome::NotLeader);
    assert_eq!(openraft.hint(Some(text)).as_deref(), Some("127.0.0.1:21001"));
    let none = r#"{"Ok":{"value":null}}"#;
    assert_eq!(judge(&openraft, "read", 200, none), Outcome::NotFound);
    let status = r#"{"id":2,"state":"Follower","current_term":1,"current_leader":1}"#;
    assert_eq!(protocol_of("r-nacos").read_status(status).unwrap().leads, Some(false));
    let says = |name: &str, text: &str| {
        let status = protocol_of(name).read_status(text).unwrap();
        (status.leads, status.term)
    };
    let consul = r#"{"Stats":{"consul":{"leader":"true"},"raft":{"term":"4"}}}"#;
    assert_eq!(says("consul", consul), (Some(true), Some(4)));
    let nomad = r#"{"stats":{"nomad":{"leader":"false"},"raft":{"term":"2"}}}"#;
    assert_eq!(says("nomad", nomad), (Some(false), Some(2)));
    let vault = r#"{"ha_enabled":true,"is_self":false,"leader_address":"http://127.0.0.1:22001"}"#;
    let vault = protocol_of("vault-kv2").read_status(vault).unwrap();
    assert_eq!(vault.leads, Some(false));
    assert_eq!(vault.leader_url.as_deref(), Some("http://127.0.0.1:22001"));
    let rqlite = r#"{"store":{"raft":{"state":"Follower","term":2}}}"#;
    assert_eq!(says("rqlite", rqlite), (Some(false), Some(2)));
    for name in
        ["nacos", "nacos-3", "couchdb", "elasticsearch", "opensearch", "seaweedfs", "hazelcast"]
    {
        assert!(!protocol_of(name).finds_leader() && !protocol_of(name).has_events(), "{name}");
        assert!(protocol_of(name).read_status("anything").is_some());
    }
}

/// Answers of Vault 2.0.1, Consul 1.7.3, Nomad 1.11.3, CouchDB 3.3.1, OpenSearch 3.5.0 and
/// SeaweedFS 4.18, three nodes each. Long ones are shortened.
#[test]
fn answers_recorded_from_real_systems() {
    let vault_written =
        r#"{"data":{"created_time":"2026-12-22T23:03:05Z","version":2},"auth":null}"#;
    let vault_found = r#"{"data":{"data":{"v":"a"},"metadata":{"version":1}},"mount_type":"kv"}"#;
    let vault_deleted = r#"{"data":{"data":null,"metadata":{"version":2}},"mount_type":""}"#;
    let vault_cas = r#"{"errors":["check-and-set parameter did not match the current version"]}"#;
    let vault_mount = r#"{"errors":["no handler for route \"none/k\". route entry not found."]}"#;
    let vault_sealed = r#"{"errors":["Vault is sealed"]}"#;
    let nomad_found = r#"{"CreateIndex":8,"Items":{"v":"a"},"ModifyIndex":10,"Path":"fwit/k"}"#;
    let couch_found = r#"{"_id":"k","_rev":"1-cd6dcd82","v":"a"}"#;
    let couch_conflict = r#"{"error":"conflict","reason":"Document update conflict."}"#;
    let search_found =
        r#"{"_index":"fwit","_id":"c","_version":3,"found":true,"_source":{"v":"3"}}"#;
    let search_none = r#"{"_index":"fwit","_id":"k","found":false}"#;
    for (name, op, status, text, outcome) in [
        ("vault-kv2", "put", 200, vault_written, Outcome::Ok),
        ("vault-kv2", "get", 200, vault_found, Outcome::Ok),
        ("vault-kv2", "get", 404, vault_deleted, Outcome::NotFound),
        ("vault-kv2", "get", 404, r#"{"errors":[]}"#, Outcome::NotFound),
        ("vault-kv2", "get", 404, vault_mount, Outcome::Rejected),
        ("vault-kv2", "compare_and_put", 400, vault_cas, Outcome::Conflict),
        ("vault-kv2", "delete", 204, "", Outcome::Ok),
        ("vault-kv2", "put", 403, r#"{"errors":["permission denied"]}"#, Outcome::Rejected),
        ("vault-kv2", "put", 503, vault_sealed, Outcome::Unavailable),
        // A standby, asked with the header X-Vault-No-Request-Forwarding.
        ("vault-kv1", "put", 307, "", Outcome::NotLeader),
        ("vault-kv1", "put", 204, "", Outcome::Ok),
        ("vault-kv1", "put", 404, vault_mount, Outcome::Rejected),
        ("consul", "set", 200, "true\n", Outcome::Ok),
        ("consul", "compare_and_set", 200, "false\n", Outcome::Conflict),
        ("consul", "delete", 200, "true\n", Outcome::Ok),
        // Not recorded: only `true` says that Consul wrote.
        ("consul", "set", 200, "", Outcome::Unavailable),
        ("consul", "get", 200, r#"[{"Key":"k","Value":"YQ==","ModifyIndex":12}]"#, Outcome::Ok),
        ("consul", "get", 404, "", Outcome::NotFound),
        ("consul", "set", 500, "rpc error making call: EOF", Outcome::Unavailable),
        ("nomad", "put", 200, nomad_found, Outcome::Ok),
        ("nomad", "get", 404, "variable not found", Outcome::NotFound),
        ("nomad", "compare_and_put", 409, nomad_found, Outcome::Conflict),
        ("nomad", "delete", 204, "", Outcome::Ok),
        ("nomad", "put", 500, "rpc error: EOF", Outcome::Unavailable),
        ("couchdb", "put", 201, r#"{"ok":true,"id":"k","rev":"1-cd6dcd82"}"#, Outcome::Ok),
        ("couchdb", "get", 200, couch_found, Outcome::Ok),
        ("couchdb", "get", 404, r#"{"error":"not_found","reason":"missing"}"#, Outcome::NotFound),
        ("couchdb", "update", 409, couch_conflict, Outcome::Conflict),
        ("opensearch", "increment", 201, r#"{"_id":"c","result":"created"}"#, Outcome::Ok),
        ("opensearch", "get", 200, search_found, Outcome::Ok),
        ("opensearch", "get", 404, search_none, Outcome::NotFound),
        ("opensearch", "delete", 404, r#"{"result":"not_found"}"#, Outcome::NotFound),
        ("seaweedfs", "put", 201, r#"{"name":"k","size":1}"#, Outcome::Ok),
        ("seaweedfs", "get", 404, "", Outcome::NotFound),
        ("seaweedfs", "delete", 204, "", Outcome::Ok),
    ] {
        assert_eq!(
            judge(&protocol_of(name), op, status, text),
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
        let (protocol, get) = (protocol_of(name), place(&protocol_of(name), "get"));
        assert_eq!(protocol.value(get, text).as_deref(), Some(value), "{name}");
        assert_eq!(protocol.version(get, Some(text)).as_deref(), version, "{name}");
    }
}

#[test]
fn every_run_on_couchdb_writes_documents_of_its_own() {
    let couch = protocol_of("couchdb");
    let uses: Vec<_> = couch.operations().iter().map(|o| o.key).collect();
    let known = KeyUse::Known(Pool::Blobs);
    assert_eq!(uses, [KeyUse::Fresh(Pool::Blobs), known, known]);
}

#[test]
fn counters_are_read_as_values_are() {
    // The engine reads a counter with the first operation that reads known values.
    for name in ["elasticsearch", "opensearch"] {
        let search = protocol_of(name);
        let body = request(&search, "increment").body.into_owned();
        assert!(
            body.contains("ctx._source.v=") && body.contains(r#""upsert":{"v":"1"}"#),
            "{body}"
        );
        let get = place(&search, "get");
        assert_eq!(search.value(get, r#"{"_source":{"v":"3"}}"#).as_deref(), Some("3"));
    }
}

#[test]
fn a_missing_path_is_no_fast_answer() {
    let gone = r#"{"timestamp":"2026-12-01T10:00:00Z","status":404,"error":"Not Found"}"#;
    let no_database = r#"{"error":"not_found","reason":"Database does not exist."}"#;
    for (name, op, text, outcome) in [
        ("nacos", "publish_config", gone, Outcome::Rejected),
        ("nacos", "get_config", "config data not exist", Outcome::NotFound),
        ("nacos-3", "get_config", r#"{"code":20004,"data":null}"#, Outcome::NotFound),
        ("couchdb", "put", no_database, Outcome::Rejected),
        ("couchdb", "update", no_database, Outcome::Rejected),
        ("elasticsearch", "delete", r#"{"result":"not_found"}"#, Outcome::NotFound),
    ] {
        assert_eq!(judge(&protocol_of(name), op, 404, text), outcome, "{name} {op}");
    }
    let found = r#"{"code":0,"message":"success","data":{"content":"v"}}"#;
    let nacos = protocol_of("nacos-3");
    assert_eq!(judge(&nacos, "get_config", 200, found), Outcome::Ok);
    assert_eq!(nacos.value(place(&nacos, "get_config"), found).as_deref(), Some("v"));
    assert_eq!(judge(&nacos, "publish_config", 200, r#"{"code":10000}"#), Outcome::Unavailable);
}

#[test]
fn the_manual_has_every_protocol_and_valid_examples() {
    let page = include_str!("../../../../docs/dialects.md");
    let mut table = String::from("| name in plans | system | tested with |\n| --- | --- | --- |\n");
    for name in BUILT_IN {
        let file = protocol_of(name).file().clone();
        let tested = if file.tested.is_empty() { "untested" } else { &file.tested };
        table.push_str(&format!("| `{name}` | {} | {tested} |\n", file.title));
    }
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        let old = page.split("\n\n").find(|part| part.starts_with("| name in plans")).unwrap();
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/dialects.md");
        std::fs::write(path, page.replace(old.trim_end(), table.trim_end())).unwrap();
    } else {
        assert!(page.contains(&table), "UPDATE_GOLDEN=1 cargo test --workspace the_manual_has");
    }
    let examples: Vec<&str> = page.split("```json dialect\n").skip(1).collect();
    assert!(!examples.is_empty());
    for example in examples {
        let example = example.split("```").next().unwrap();
        assert!(read("custom", example).is_ok(), "{example}");
    }
}

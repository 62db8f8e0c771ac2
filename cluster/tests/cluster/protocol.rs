//! Every route, with the same responses and errors as insi.

use serde_json::{Value, json};

use crate::harness::{TestCluster, header_value};

async fn assert_post_response(
    cluster: &TestCluster,
    node: usize,
    path: &str,
    body: Value,
    code: u16,
    text: &str,
) {
    let response = cluster.post_api(node, path, &body).await;
    assert_eq!(response.status(), code, "{path} {body}");
    assert_eq!(response.text().await.unwrap(), text, "{path} {body}");
}

async fn get_status_type_and_body(
    cluster: &TestCluster,
    node: usize,
    path: &str,
) -> (u16, String, String) {
    let response = cluster.get_api(node, path).await;
    let kind = header_value(&response, "content-type").to_owned();
    (response.status().as_u16(), kind, response.text().await.unwrap())
}

fn expected_json_response(body: &str) -> (u16, String, String) {
    (200, "application/json".to_owned(), format!("{body}\n"))
}

fn expected_text_response(code: u16, body: &str) -> (u16, String, String) {
    (code, "text/plain; charset=utf-8".to_owned(), format!("{body}\n"))
}

#[tokio::test]
async fn all_routes_respond_like_insi() {
    let cluster = TestCluster::start(&[]);
    let node = cluster.wait_for_leader().await;
    assert_value_routes(&cluster, node).await;
    assert_cache_routes(&cluster, node).await;
    assert_blob_routes(&cluster, node).await;
    assert_event_and_status_routes(&cluster, node).await;
}

async fn assert_value_routes(c: &TestCluster, node: usize) {
    assert_post_response(c, node, "set", json!({"key":"k1","value":"v1"}), 200, "").await;
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=k1").await,
        expected_json_response(r#"{"data":"v1"}"#)
    );
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=none").await,
        expected_text_response(404, "404 page not found")
    );
    assert_eq!(
        get_status_type_and_body(c, node, "get").await,
        expected_text_response(400, "Missing key parameter")
    );
    assert_post_response(c, node, "set", json!({"key":"empty","value":""}), 200, "").await;
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=empty").await.0,
        404,
        "as in insi an empty value is not found"
    );
    assert_post_response(
        c,
        node,
        "set",
        json!({"value":"v"}),
        400,
        "Missing key in set request payload\n",
    )
    .await;
    assert_post_response(
        c,
        node,
        "setnx",
        json!({"key":"k1","value":"x"}),
        409,
        "key 'fwit:k1' already exists\n",
    )
    .await;
    assert_post_response(c, node, "setnx", json!({"key":"k2","value":"x"}), 200, "").await;
    let cas = |key: &str, old: &str| json!({"key":key,"old_value":old,"new_value":"n"});
    assert_post_response(c, node, "cas", cas("k1", "v1"), 200, "").await;
    assert_post_response(c, node, "cas", cas("k1", "v1"), 409, "conflict: value has changed\n")
        .await;
    assert_post_response(c, node, "cas", cas("absent", "v1"), 412, "key does not exist\n").await;
    assert_post_response(c, node, "bump", json!({"key":"n","value":"5"}), 200, "").await;
    assert_post_response(c, node, "bump", json!({"key":"n","value":"-2"}), 200, "").await;
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=n").await,
        expected_json_response(r#"{"data":"3"}"#)
    );
    assert_post_response(c, node, "bump", json!({"key":"n","value":"-9"}), 200, "").await;
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=n").await,
        expected_json_response(r#"{"data":"0"}"#)
    );
    let no_step = "The value to bump by must be a valid integer.\n";
    assert_post_response(c, node, "bump", json!({"key":"n","value":"x"}), 400, no_step).await;
    let no_number = "The existing value is not a valid integer, cannot bump.\n";
    assert_post_response(c, node, "bump", json!({"key":"k1","value":"1"}), 400, no_number).await;
    assert_post_response(c, node, "delete", json!({"key":"k1"}), 200, "").await;
    assert_post_response(c, node, "delete", json!({"key":"k1"}), 200, "").await;
    assert_eq!(get_status_type_and_body(c, node, "get?key=k1").await.0, 404);

    for key in ["p:1", "p:2", "p:3"] {
        assert_post_response(c, node, "set", json!({"key":key,"value":"v"}), 200, "").await;
    }
    let page = "iterate/prefix?prefix=p:*&offset=1&limit=1";
    assert_eq!(
        get_status_type_and_body(c, node, page).await,
        expected_json_response(r#"{"data":["p:2"]}"#)
    );
    let none = "iterate/prefix?prefix=zzz&offset=0&limit=0";
    assert_eq!(
        get_status_type_and_body(c, node, none).await,
        expected_json_response(r#"{"data":null}"#)
    );
    assert_eq!(
        get_status_type_and_body(c, node, "iterate/prefix?prefix=p").await,
        expected_text_response(400, "Invalid offset parameter")
    );
    assert_eq!(
        get_status_type_and_body(c, node, "iterate/prefix?offset=0").await,
        expected_text_response(400, "Invalid limit parameter")
    );

    let mebibyte = "x".repeat(1 << 20);
    assert_post_response(c, node, "set", json!({"key":"big","value":mebibyte}), 200, "").await;
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=big").await.2.len(),
        (1 << 20) + r#"{"data":""}"#.len() + 1
    );
    let more = format!("{mebibyte}x");
    assert_post_response(
        c,
        node,
        "set",
        json!({"key":"big","value":more}),
        400,
        "Value is too large\n",
    )
    .await;
    assert_post_response(c, node, "set", json!({"key":more,"value":""}), 400, "Key is too large\n")
        .await;
    let broken = c.client.post(c.api_url(node, "set")).body("{").send().await.unwrap();
    assert_eq!(broken.status(), 400);
    assert!(broken.text().await.unwrap().starts_with("Invalid JSON payload for set: "));
    // Neither the method nor the content type is checked.
    let body = json!({"key":"m","value":"put"}).to_string();
    let put = c.client.put(c.api_url(node, "set")).header("content-type", "text/plain").body(body);
    assert_eq!(put.send().await.unwrap().status(), 200);
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=m").await,
        expected_json_response(r#"{"data":"put"}"#)
    );
}

async fn assert_cache_routes(c: &TestCluster, node: usize) {
    assert_eq!(
        get_status_type_and_body(c, node, "cache/iterate/prefix").await,
        expected_json_response("null")
    );
    assert_post_response(c, node, "cache/set", json!({"key":"c1","value":""}), 200, "").await;
    assert_eq!(
        get_status_type_and_body(c, node, "cache/get?key=c1").await,
        expected_json_response(r#"{"data":""}"#)
    );
    assert_eq!(
        get_status_type_and_body(c, node, "get?key=c1").await.0,
        404,
        "the cache is a space of its own"
    );
    assert_post_response(
        c,
        node,
        "cache/setnx",
        json!({"key":"c1","value":"x"}),
        409,
        "key 'fwit:c1' already exists\n",
    )
    .await;
    let cas = json!({"key":"c1","old_value":"","new_value":"n"});
    assert_post_response(c, node, "cache/cas", cas.clone(), 200, "").await;
    assert_post_response(c, node, "cache/cas", cas, 409, "conflict: value has changed\n").await;
    assert_eq!(
        get_status_type_and_body(c, node, "cache/iterate/prefix?prefix=c").await,
        expected_json_response(r#"["c1"]"#)
    );
    assert_post_response(c, node, "cache/delete", json!({"key":"c1"}), 200, "").await;
    let cas = json!({"key":"c1","old_value":"","new_value":"n"});
    assert_post_response(c, node, "cache/cas", cas, 412, "key does not exist\n").await;
    assert_eq!(
        get_status_type_and_body(c, node, "cache/get?key=c1").await,
        expected_text_response(404, "404 page not found")
    );
}

async fn assert_blob_routes(c: &TestCluster, node: usize) {
    let put = async |key: &'static str, bytes: Vec<u8>| c.put_blob(node, key, &bytes).await;
    assert_eq!(
        get_status_type_and_body(c, node, "blob/iterate/prefix").await,
        expected_json_response(r#"{"data":[]}"#)
    );
    let set = put("b1", vec![0, 159, 146, 150]).await;
    assert_eq!(set.status(), 200);
    assert_eq!(header_value(&set, "x-blob-already-exists"), "false");
    assert_eq!(header_value(&set, "x-blob-tombstone-exists"), "false");
    let again = put("b1", vec![1]).await;
    assert_eq!(again.status(), 400);
    assert_eq!(header_value(&again, "x-blob-already-exists"), "true");
    assert_eq!(again.text().await.unwrap(), "Blob already exists\n");
    let got = c.get_api(node, "blob/get?key=b1").await;
    assert_eq!(got.status(), 200);
    assert_eq!(got.bytes().await.unwrap().as_ref(), [0, 159, 146, 150]);
    let part = c
        .client
        .get(c.api_url(node, "blob/get?key=b1"))
        .header("range", "bytes=1-2")
        .send()
        .await
        .unwrap();
    assert_eq!(part.status(), 206);
    assert_eq!(header_value(&part, "content-range"), "bytes 1-2/4");
    assert_eq!(part.bytes().await.unwrap().as_ref(), [159, 146]);
    assert_eq!(
        get_status_type_and_body(c, node, "blob/iterate/prefix?prefix=b").await,
        expected_json_response(r#"{"data":["b1"]}"#)
    );
    assert_post_response(c, node, "blob/delete", json!({"key":"b1"}), 202, "").await;
    assert_post_response(c, node, "blob/delete", json!({"key":"b1"}), 404, "404 page not found\n")
        .await;
    assert_eq!(c.get_api(node, "blob/get?key=b1").await.status(), 404);
    assert_eq!(put("b1", vec![2]).await.status(), 200, "a deleted blob may be set again at once");
    assert_eq!(put("big", vec![7; 1 << 20]).await.status(), 200);
    assert_eq!(put("bigger", vec![7; (1 << 20) + 1]).await.status(), 400);
    let no_form = c.client.post(c.api_url(node, "blob/set")).body("x").send().await.unwrap();
    assert_eq!(no_form.status(), 400);
}

async fn assert_event_and_status_routes(c: &TestCluster, node: usize) {
    assert_post_response(c, node, "events", json!({"topic":"t","data":{"n":1}}), 200, "").await;
    assert_eq!(
        get_status_type_and_body(c, node, "events").await,
        expected_text_response(405, "Method not allowed")
    );
    assert_eq!(
        get_status_type_and_body(c, node, "events/subscribe").await,
        expected_text_response(400, "Missing topic")
    );
    let ping = c.ping(node).await.unwrap();
    for field in ["entity", "leader", "node-badge-id", "uptime"] {
        assert!(ping[field].as_str().is_some_and(|text| !text.is_empty()), "{ping}");
    }
    assert_eq!(ping["status"], "ok");
    assert_eq!(ping["role"], "leader");
    assert_eq!(ping["node"], c.nodes[node].name);
    assert_eq!(ping["leader_url"], c.nodes[node].url);
    assert_eq!(ping["leader"], format!("127.0.0.1:{}", c.port + 10 + u16::try_from(node).unwrap()));
    let limits: Value =
        serde_json::from_str(&get_status_type_and_body(c, node, "limits").await.2).unwrap();
    assert_eq!(limits["usage"]["events_emitted"], 1);
    assert!(limits["usage"]["bytes_on_disk"].as_u64().unwrap() > 1 << 20);
    assert_eq!(
        get_status_type_and_body(c, node, "nonsense").await,
        expected_text_response(404, "404 page not found")
    );
    // The other nodes get the leader's writes.
    for other in (0..3).filter(|other| *other != node) {
        c.wait_for_value(other, "n", "0").await;
    }
}

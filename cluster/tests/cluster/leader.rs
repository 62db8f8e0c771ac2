//! Followers that redirect or forward, and a leader that dies.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::json;

use crate::harness::{TestCluster, header_value, poll_until};

#[tokio::test]
async fn forwarding_followers_relay_the_leaders_response() {
    let c = TestCluster::start(&["--writes=forward", "--reads=forward"]);
    let leader = c.wait_for_leader().await;
    let follower = c.find_follower().await;
    let set = c.post_api(follower, "set", &json!({"key":"k","value":"v"})).await;
    assert_eq!(set.status(), 200);
    assert_eq!(header_value(&set, "x-served-by"), c.nodes[leader].name);
    assert_eq!(header_value(&set, "x-forwarded-by"), c.nodes[follower].name);
    assert_eq!(header_value(&set, "access-control-allow-origin"), "*");
    // A forwarded read sees the write immediately, so this does not wait.
    let get = c.get_api(follower, "get?key=k").await;
    assert_eq!(header_value(&get, "x-served-by"), c.nodes[leader].name);
    assert_eq!(get.text().await.unwrap(), "{\"data\":\"v\"}\n");
    let exists = c.post_api(follower, "setnx", &json!({"key":"k","value":"v"})).await;
    assert_eq!(exists.status(), 409);
    assert_eq!(exists.text().await.unwrap(), "key 'fwit:k' already exists\n");
    let blob = c.put_blob(follower, "b", &[1, 2]).await;
    assert_eq!(blob.status(), 200);
    assert_eq!(header_value(&blob, "x-blob-already-exists"), "false");
    assert_eq!(c.get_api(follower, "blob/get?key=b").await.bytes().await.unwrap().as_ref(), [1, 2]);
}

#[tokio::test]
async fn every_node_returns_the_latest_write_with_reads_newest() {
    let c = TestCluster::start(&["--reads=newest", "--hop-ms=20"]);
    let leader = c.wait_for_leader().await;
    for n in 0..20 {
        let set = c.post_api(leader, "set", &json!({"key":"k","value":format!("v{n}")})).await;
        assert_eq!(set.status(), 200);
        // This does not wait, although a follower gets the write 20 ms later.
        for index in 0..3 {
            let text = c.get_api(index, "get?key=k").await.text().await.unwrap();
            assert_eq!(text, format!("{{\"data\":\"v{n}\"}}\n"), "node {index}");
        }
    }
    // A single node can't know the newest value.
    for index in (0..3).filter(|index| *index != leader) {
        c.kill_node(index);
    }
    assert_eq!(c.get_api(leader, "get?key=k").await.status(), 503);
}

#[tokio::test]
async fn killed_leader_loses_no_acknowledged_write_and_rejoins() {
    let mut c = TestCluster::start(&["--writes=forward"]);
    let leader = c.wait_for_leader().await;
    let alive: Vec<usize> = (0..3).filter(|index| *index != leader).collect();
    let stop = Arc::new(AtomicBool::new(false));
    let mut writers = Vec::new();
    for writer in 0..8 {
        let client = c.client.clone();
        let url = c.api_url(alive[writer % 2], "set");
        let stop = stop.clone();
        writers.push(tokio::spawn(async move {
            let mut acknowledged = Vec::new();
            let mut codes = Vec::new();
            for number in 0.. {
                if stop.load(Ordering::Relaxed) {
                    break;
                }
                let key = format!("w{writer}-{number}");
                let body = json!({"key":key,"value":number.to_string()}).to_string();
                let code = client.post(&url).body(body).send().await.unwrap().status().as_u16();
                codes.push(code);
                if code == 200 {
                    acknowledged.push((key, number.to_string()));
                } else {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            }
            (acknowledged, codes)
        }));
    }
    let written = "fwit_requests_total{route=\"set\",method=\"POST\",code=\"200\",via=\"client\"}";
    poll_until("writes flow", async || c.fetch_metric_value(alive[0], written).await > 50.0).await;
    c.kill_node(leader);
    let next = c.wait_for_leader_among(&alive).await;
    let before = c.fetch_metric_value(alive[1], written).await;
    poll_until("writes flow again", async || {
        c.fetch_metric_value(alive[1], written).await > before + 50.0
    })
    .await;
    stop.store(true, Ordering::Relaxed);

    let mut acknowledged = Vec::new();
    let mut codes = Vec::new();
    for writer in writers {
        let (keys, seen) = writer.await.unwrap();
        acknowledged.extend(keys);
        codes.extend(seen);
    }
    assert!(codes.iter().all(|code| [200, 500, 502, 503].contains(code)), "{codes:?}");
    assert!(codes.contains(&502), "clients are told at once that the leader is gone");
    for (key, value) in &acknowledged {
        let response = c.get_api(next, &format!("get?key={key}")).await;
        assert_eq!(
            response.text().await.unwrap(),
            format!("{{\"data\":\"{value}\"}}\n"),
            "{key} was acknowledged"
        );
    }

    c.restart_node(leader);
    let (last, value) = acknowledged.last().unwrap();
    c.assert_first_read_is_fresh(leader, last, value).await;
    c.wait_for_leader().await;
    for (key, value) in &acknowledged {
        let response = c.get_api(leader, &format!("get?key={key}")).await;
        assert_eq!(
            response.text().await.unwrap(),
            format!("{{\"data\":\"{value}\"}}\n"),
            "{key} at the node that came back"
        );
    }
    assert!(c.fetch_metric_value(alive[0], "fwit_leader_changes_total").await >= 1.0);
}

#[tokio::test]
async fn followers_redirect_no_request_to_a_dead_leader() {
    let c = TestCluster::start(&[]);
    let leader = c.wait_for_leader().await;
    let follower = c.find_follower().await;
    let body = json!({"key":"k","value":"v"});
    assert_eq!(c.post_api(follower, "set", &body).await.status(), 307);
    c.kill_node(leader);
    let mut codes = Vec::new();
    let old = format!(":{}/", c.nodes[leader].url.rsplit(':').next().unwrap());
    poll_until("another node leads", async || {
        let response = c.post_api(follower, "set", &body).await;
        let code = response.status().as_u16();
        if codes.last() != Some(&code) {
            codes.push(code);
        }
        if code == 502 {
            let ping = c.ping(follower).await.unwrap();
            assert_ne!(ping["leader_url"], c.nodes[leader].url, "pages are not sent there either");
        }
        code == 200 || code == 307 && !header_value(&response, "location").contains(&old)
    })
    .await;
    // Followers redirect to the old leader only until they notice that it died. Then they return
    // 502.
    assert!(codes.contains(&502), "{codes:?}");
    let noticed = codes.iter().position(|code| *code == 502).unwrap();
    assert!(noticed <= 1, "{codes:?}");
}

#[tokio::test]
async fn without_a_majority_nothing_is_acknowledged_and_nothing_hangs() {
    let c = TestCluster::start(&["--write-timeout-ms=400"]);
    let leader = c.wait_for_leader().await;
    assert_eq!(c.get_api(leader, "get?key=k").await.status(), 404);
    for index in (0..3).filter(|index| *index != leader) {
        c.kill_node(index);
    }
    let response = c.post_api(leader, "set", &json!({"key":"k","value":"v"})).await;
    match response.status().as_u16() {
        // It is not known whether the write will be applied.
        500 => assert!(response.text().await.unwrap().contains("may still be applied")),
        503 => assert!(response.text().await.unwrap().contains("nothing was changed")),
        code => panic!("{code}"),
    }
}

#[tokio::test]
async fn leader_without_quorum_rejects_writes_immediately() {
    // Longer than the client's timeout, so a response shows that the node did not wait for a
    // majority.
    let mut c = TestCluster::start(&["--write-timeout-ms=60000"]);
    let leader = c.wait_for_leader().await;
    let others: Vec<usize> = (0..3).filter(|index| *index != leader).collect();
    for index in &others {
        c.kill_node(*index);
    }
    poll_until("the leader knows", async || {
        c.ping(leader).await.is_some_and(|ping| ping["status"] == "no majority")
    })
    .await;
    let body = json!({"key":"k","value":"refused"});
    for path in ["set", "cache/set", "delete"] {
        let response = c.post_api(leader, path, &body).await;
        assert_eq!(response.status(), 503, "{path}");
        let text = response.text().await.unwrap();
        assert!(text.contains("no majority") && text.contains("nothing was changed"), "{text}");
    }
    let event = c.post_api(leader, "events", &json!({"topic":"t","data":1})).await;
    assert_eq!(event.status(), 503);
    assert_eq!(c.get_api(leader, "get?key=k").await.status(), 404, "reads go on");
    let rejected = "fwit_rejected_total{reason=\"no_majority\"}";
    assert_eq!(c.fetch_metric_value(leader, rejected).await, 4.0);

    // With one more node, there is a majority. The refused writes must not appear later.
    c.restart_node(others[0]);
    poll_until("writes are taken again", async || {
        let now = c.wait_for_leader_among(&[leader, others[0]]).await;
        c.post_api(now, "set", &json!({"key":"k2","value":"v"})).await.status() == 200
    })
    .await;
    c.wait_for_value(others[0], "k2", "v").await;
    for index in [leader, others[0]] {
        assert_eq!(c.get_api(index, "get?key=k").await.status(), 404, "nothing was changed");
    }
}

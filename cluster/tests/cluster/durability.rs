//! Acknowledged writes survive even if all processes are killed.

use serde_json::json;

use crate::harness::{TestCluster, find_free_port_block, poll_until};

#[tokio::test]
async fn everything_acknowledged_survives_a_kill_of_all_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let port = find_free_port_block();
    let count = 200;
    {
        let mut c = TestCluster::start_with_port_and_data(port, folder.path(), &[]);
        let leader = c.wait_for_leader().await;
        let writes = (0..count).map(|n| {
            let c = &c;
            let body = json!({"key":format!("k{n}"),"value":format!("v{n}")});
            async move { c.post_api(leader, "set", &body).await.status() }
        });
        for status in futures_util::future::join_all(writes).await {
            assert_eq!(status, 200);
        }
        assert_eq!(
            c.post_api(leader, "cache/set", &json!({"key":"c","value":"cached"})).await.status(),
            200
        );
        let blob = c.put_blob(leader, "b", &[9; 100_000]).await;
        assert_eq!(blob.status(), 200);
        for index in 0..3 {
            c.kill_node(index);
        }
        c.up.kill().unwrap();
        c.up.wait().unwrap();
    }
    let c = TestCluster::start_with_port_and_data(port, folder.path(), &[]);
    for index in 0..3 {
        // After `ready`, every node has everything, so this does not wait.
        for n in [0, 1, count / 2, count - 1] {
            let response = c.get_api(index, &format!("get?key=k{n}")).await;
            assert_eq!(
                response.text().await.unwrap(),
                format!("{{\"data\":\"v{n}\"}}\n"),
                "node {index}"
            );
        }
        let cached = c.get_api(index, "cache/get?key=c").await.text().await.unwrap();
        assert_eq!(cached, "{\"data\":\"cached\"}\n");
        assert_eq!(c.get_api(index, "blob/get?key=b").await.bytes().await.unwrap().len(), 100_000);
    }
    let leader = c.wait_for_leader().await;
    let page = c.get_api(leader, "iterate/prefix?prefix=k&offset=0&limit=1000").await;
    assert_eq!(
        page.json::<serde_json::Value>().await.unwrap()["data"].as_array().unwrap().len(),
        count
    );
}

/// Writes enough bytes for a snapshot while a node is down. The next leader has purged its log, so
/// the node can only catch up with a snapshot.
#[tokio::test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
async fn slow_node_that_missed_purged_entries_catches_up_by_snapshot() {
    // A busy disk can need a long time for this much data.
    let mut c = TestCluster::start(&["--faults", "--write-timeout-ms=20000"]);
    let leader = c.wait_for_leader().await;
    let offline = c.find_follower().await;
    let next = 3 - leader - offline;
    c.kill_node(offline);
    assert_eq!(
        c.post_api(leader, "set", &json!({"key":"early","value":"purged"})).await.status(),
        200
    );
    let value = "x".repeat(1 << 20);
    // 64 MiB of log cause a snapshot.
    for n in 0..70 {
        let response =
            c.post_api(leader, "set", &json!({"key":format!("big{}", n % 3),"value":value})).await;
        assert_eq!(response.status(), 200);
    }
    let snapshot = c.data.join(&c.nodes[next].name).join("snapshot");
    poll_until("a snapshot is taken", async || snapshot.exists()).await;
    let step_down = c.client.post(c.public_url(leader, "/fault/step-down")).send().await.unwrap();
    assert_eq!(step_down.status(), 200);
    assert_eq!(c.wait_for_leader_among(&[leader, next]).await, next);
    assert_eq!(
        c.post_api(next, "set", &json!({"key":"after","value":"snapshot"})).await.status(),
        200
    );
    c.restart_node(offline);
    c.assert_first_read_is_fresh(offline, "after", "snapshot").await;
    assert_eq!(
        c.get_api(offline, "get?key=big2").await.bytes().await.unwrap().len(),
        value.len() + 12
    );
    c.wait_for_value(offline, "early", "purged").await;
    // From then on, the node gets log entries again.
    assert_eq!(c.post_api(next, "set", &json!({"key":"more","value":"log"})).await.status(), 200);
    c.wait_for_value(offline, "more", "log").await;
}

/// Opens a data folder that the first release wrote.
#[tokio::test]
async fn data_of_the_first_release_opens() {
    let folder = tempfile::tempdir().unwrap();
    let packed =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fixtures/formats/cluster-data.tar.gz");
    let unpacked = std::process::Command::new("tar")
        .args(["-xzf", packed, "-C"])
        .arg(folder.path())
        .status()
        .unwrap();
    assert!(unpacked.success());
    let c = TestCluster::start_with_port_and_data(
        find_free_port_block(),
        &folder.path().join("d"),
        &["--nodes=1"],
    );
    assert_eq!(
        c.get_api(0, "get?key=kept").await.text().await.unwrap(),
        "{\"data\":\"since 2026\"}\n"
    );
}

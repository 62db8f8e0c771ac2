//! Pause, resume, step-down and crash, and who may request them.

use std::process::Command;
use std::time::Duration;

use serde_json::json;

use crate::harness::{CLUSTER_BINARY, TestCluster, header_value};

fn run_cluster_binary(args: &[&str]) -> (bool, String, String) {
    let output = Command::new(CLUSTER_BINARY).args(args).output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    (output.status.success(), text(output.stdout), text(output.stderr))
}

#[tokio::test]
async fn a_timed_pause_ends_without_a_request() {
    let c = TestCluster::start(&["--faults"]);
    c.wait_for_leader().await;
    let node = c.find_follower().await;
    let began = std::time::Instant::now();
    for query in ["for_ms=800", "for_ms=1"] {
        let url = c.public_url(node, &format!("/fault/pause?{query}"));
        assert_eq!(c.client.post(url).send().await.unwrap().status(), 200);
    }
    c.client.get(c.api_url(node, "ping")).timeout(Duration::from_secs(60)).send().await.unwrap();
    assert!(
        began.elapsed() >= Duration::from_millis(800),
        "the shorter pause ended the longer one"
    );
}

#[tokio::test]
async fn leadership_moves_by_step_down_and_by_pause() {
    let c = TestCluster::start(&["--faults"]);
    let first = c.wait_for_leader().await;
    let (succeeded, _, error) = run_cluster_binary(&["step-down", &c.nodes[first].url]);
    assert!(succeeded, "{error}");
    let second = c.wait_for_leader().await;
    assert_ne!(first, second);
    assert_eq!(c.post_api(second, "set", &json!({"key":"k","value":"v"})).await.status(), 200);
    let (succeeded, _, error) = run_cluster_binary(&["step-down", &c.nodes[first].url]);
    assert!(!succeeded && error.contains("is not the leader"), "{error}");

    assert!(run_cluster_binary(&["pause", &c.nodes[second].url]).0);
    let mute =
        c.client.get(c.api_url(second, "ping")).timeout(Duration::from_millis(300)).send().await;
    assert!(mute.is_err_and(|error| error.is_timeout()), "a paused node does not answer");
    let others: Vec<usize> = (0..3).filter(|index| *index != second).collect();
    let third = c.wait_for_leader_among(&others).await;
    assert_eq!(c.post_api(third, "set", &json!({"key":"k","value":"w"})).await.status(), 200);
    assert!(run_cluster_binary(&["resume", &c.nodes[second].url]).0);
    c.wait_for_value(second, "k", "w").await;
    c.wait_for_leader().await;

    let follower = c.find_follower().await;
    assert!(run_cluster_binary(&["crash", &c.nodes[follower].url]).0);
    let gone = format!("node: {} {} unreachable", c.nodes[follower].name, c.nodes[follower].url);
    crate::harness::poll_until("the node is gone", async || {
        run_cluster_binary(&["status", "--port", &c.port.to_string()])
            .1
            .lines()
            .any(|line| line == gone)
    })
    .await;
    let lines = run_cluster_binary(&["status", "--port", &c.port.to_string()]).1;
    assert_eq!(lines.lines().count(), 3);
    assert_eq!(lines.lines().filter(|line| line.contains(" leader term ")).count(), 1, "{lines}");
}

#[tokio::test]
async fn only_the_configured_origin_may_inject_faults() {
    let page = "http://127.0.0.1:8080";
    let c = TestCluster::start(&["--nodes=1", "--faults", &format!("--page-origin={page}")]);
    let url = c.public_url(0, "/fault/resume");
    let post_from_origin =
        async |origin: &str| c.client.post(&url).header("origin", origin).send().await.unwrap();
    let response = post_from_origin(page).await;
    assert_eq!(response.status(), 200);
    assert_eq!(header_value(&response, "access-control-allow-origin"), page);
    for origin in ["https://evil.test", "null", "http://127.0.0.1:8081"] {
        let foreign = post_from_origin(origin).await;
        assert_eq!(foreign.status(), 403, "{origin}");
        assert_eq!(header_value(&foreign, "access-control-allow-origin"), "");
        let preflight = c.client.request(reqwest::Method::OPTIONS, &url).header("origin", origin);
        assert_eq!(preflight.send().await.unwrap().status(), 403, "{origin}");
    }
    assert_eq!(c.client.get(&url).send().await.unwrap().status(), 405);
    assert_eq!(c.client.post(c.public_url(0, "/fault/none")).send().await.unwrap().status(), 404);
    let (succeeded, _, error) = run_cluster_binary(&["step-down", &c.nodes[0].url]);
    assert!(!succeeded && error.contains("no other node"), "{error}");
}

#[tokio::test]
async fn fault_routes_require_the_faults_flag() {
    let c = TestCluster::start(&["--nodes=1"]);
    let (succeeded, _, error) = run_cluster_binary(&["crash", &c.nodes[0].url]);
    assert!(!succeeded && error.contains("--faults"), "{error}");
    assert!(c.ping(0).await.is_some());
}

#[tokio::test]
async fn status_tells_a_wrong_key_from_an_unreachable_node() {
    let c = TestCluster::start(&["--nodes=1", "--api-key=s3cret"]);
    let status =
        |key| run_cluster_binary(&["status", "--port", &c.port.to_string(), "--nodes=1", key]);
    assert!(status("--api-key=s3cret").0);
    let (succeeded, _, error) = status("--api-key=wrong");
    assert!(!succeeded && error.contains("refuses the key"), "{error}");
}

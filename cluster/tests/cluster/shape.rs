//! Simulated delays: one first-come, first-served queue per node, the clients' round-trip time, and
//! hops between nodes. The tests use ratios, and no absolute upper bounds.

use std::time::{Duration, Instant};

use serde_json::json;

use crate::harness::{TestCluster, server_timing_ms};

#[tokio::test]
async fn reads_are_served_one_at_a_time_per_node() {
    let c = TestCluster::start(&["--nodes=1", "--read-ms=20"]);
    c.get_api(0, "get?key=k").await;
    let start = Instant::now();
    let requests = (0..20).map(|_| async {
        let response = c.get_api(0, "get?key=k").await;
        (server_timing_ms(&response), start.elapsed())
    });
    let mut seen = futures_util::future::join_all(requests).await;
    let all = start.elapsed();
    assert!(all >= Duration::from_millis(400), "20 turns of 20 ms do not overlap: {all:?}");
    seen.sort_by(|a, b| a.0.total_cmp(&b.0));
    let times: Vec<f64> = seen.iter().map(|(ms, _)| *ms).collect();
    assert!(times[0] >= 20.0, "{times:?}");
    // The n-th request waits for those before it, minus the time by which it arrived later.
    assert!(times[19] / times[0] >= 5.0, "the last waited for the others: {times:?}");
    // Writes have their own service time, which is 0 here. The fastest of five counts, because the
    // disk can be busy during one.
    let mut writes = Vec::new();
    for _ in 0..5 {
        writes.push(server_timing_ms(
            &c.post_api(0, "cache/set", &json!({"key":"k","value":"v"})).await,
        ));
    }
    writes.sort_by(f64::total_cmp);
    assert!(writes[0] < times[19], "{writes:?} {times:?}");
}

#[tokio::test]
async fn client_rtt_adds_latency_but_not_server_timing() {
    let c = TestCluster::start(&["--client-ms=0,80", "--redirect-ms=40"]);
    let timed_get = async |index: usize| {
        let start = Instant::now();
        let response = c.get_api(index, "get?key=k").await;
        (start.elapsed(), server_timing_ms(&response))
    };
    let (far, server_ms) = timed_get(1).await;
    assert!(far >= Duration::from_millis(80), "{far:?}");
    assert!(
        server_ms < far.as_secs_f64() * 500.0,
        "the node counts its own time: {server_ms} ms of {far:?}"
    );
    let (near, _) = timed_get(0).await;
    assert!(near < far, "{near:?} {far:?}");
    let leader = c.wait_for_leader().await;
    let follower = (0..3).find(|index| *index != leader).unwrap();
    let redirected = c.post_api(follower, "set", &json!({"key":"k","value":"v"})).await;
    assert_eq!(redirected.status(), 307);
    assert!(server_timing_ms(&redirected) >= 40.0);
}

#[tokio::test]
async fn hop_delay_applies_to_consensus_and_forwarding() {
    let c = TestCluster::start(&["--hop-ms=20", "--writes=forward", "--reads=forward"]);
    let leader = c.wait_for_leader().await;
    let follower = c.find_follower().await;
    let body = json!({"key":"k","value":"v"});
    let at_leader = server_timing_ms(&c.post_api(leader, "set", &body).await);
    assert!(at_leader >= 40.0, "a majority is one round trip away: {at_leader}");
    let forwarded = server_timing_ms(&c.post_api(follower, "set", &body).await);
    assert!(forwarded >= 80.0, "and the leader another: {forwarded}");
    let read = server_timing_ms(&c.get_api(follower, "get?key=k").await);
    assert!(read >= 40.0, "{read}");
}

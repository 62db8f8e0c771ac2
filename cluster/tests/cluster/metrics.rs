//! The metrics count exactly the requests and responses.

use serde_json::json;

use crate::harness::{TestCluster, poll_until};

#[tokio::test]
async fn counts_are_exact_and_forwarded_requests_count_at_both_nodes() {
    let c = TestCluster::start(&["--writes=forward"]);
    let leader = c.wait_for_leader().await;
    let follower = c.find_follower().await;
    let count = async |node_index: usize, route: &str, method: &str, code: u16, via: &str| {
        let line = format!(
            "fwit_requests_total{{route=\"{route}\",method=\"{method}\",code=\"{code}\",via=\"{via}\"}}"
        );
        c.fetch_metric_value(node_index, &line).await
    };
    let requests = (0..40).map(|n| {
        let c = &c;
        let body = json!({"key":format!("k{n}"),"value":"v"});
        async move {
            let node_index = if n % 4 == 0 { leader } else { follower };
            assert_eq!(c.post_api(node_index, "set", &body).await.status(), 200);
        }
    });
    futures_util::future::join_all(requests).await;
    for _ in 0..3 {
        c.send_options_request(c.api_url(follower, "set")).await;
        assert_eq!(c.get_api(follower, "get?key=absent").await.status(), 404);
        assert_eq!(c.get_api(follower, "nonsense").await.status(), 404);
    }
    assert_eq!(count(leader, "set", "POST", 200, "client").await, 10.0);
    assert_eq!(count(leader, "set", "POST", 200, "peer").await, 30.0);
    assert_eq!(count(follower, "set", "POST", 200, "client").await, 30.0);
    assert_eq!(count(follower, "set", "POST", 200, "peer").await, 0.0);
    assert_eq!(count(follower, "set", "OPTIONS", 204, "client").await, 3.0);
    assert_eq!(count(follower, "get", "GET", 404, "client").await, 3.0);
    assert_eq!(count(follower, "other", "GET", 404, "client").await, 3.0);
    let started = "fwit_requests_started_total{route=\"set\",via=\"client\"}";
    assert_eq!(c.fetch_metric_value(follower, started).await, 33.0);
    let seconds = "fwit_request_seconds_count{route=\"set\",via=\"client\"}";
    assert_eq!(
        c.fetch_metric_value(follower, seconds).await,
        30.0,
        "preflights are not among the latencies"
    );
    // `/metrics` counts itself, but only after its response.
    let before = count(follower, "metrics", "GET", 200, "client").await;
    assert_eq!(count(follower, "metrics", "GET", 200, "client").await, before + 1.0);
    assert_eq!(c.fetch_metric_value(leader, "fwit_role{role=\"leader\"}").await, 1.0);
    assert_eq!(c.fetch_metric_value(follower, "fwit_role{role=\"follower\"}").await, 1.0);
    assert!(c.fetch_metric_value(leader, "fwit_raft_term").await >= 1.0);
    // The figures of the process come from /proc.
    if !cfg!(target_os = "linux") {
        return;
    }
    assert!(c.fetch_metric_value(leader, "process_resident_memory_bytes").await > 1e6);
    poll_until("CPU time is counted", async || {
        c.get_api(leader, "get?key=k1").await;
        c.fetch_metric_value(leader, "process_cpu_seconds_total").await > 0.0
    })
    .await;
}

//! The peer port refuses everything that does not come from a node of the cluster.

use std::os::unix::fs::PermissionsExt;

use reqwest::{Method, StatusCode};
use serde_json::json;

use crate::harness::{TestCluster, header_value};

const SECRET_HEADER: &str = "x-fwit-peer-secret";

#[tokio::test]
async fn peer_ports_accept_only_cluster_nodes() {
    let c = TestCluster::start(&["--faults"]);
    let leader = c.wait_for_leader().await;
    let file = c.data.join("peer-secret");
    assert_eq!(std::fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    let text = std::fs::read_to_string(&file).unwrap();
    let secret = text.trim_end();
    let body = json!({"key":"k","value":"stranger"}).to_string();
    let send_request = |method: Method, url: String, secret: &str, host: Option<&str>| {
        // A request that any web page can send without a preflight.
        let request = c.client.request(method, url).header("content-type", "text/plain");
        let request = request.header("origin", "https://evil.test").body(body.clone());
        let request = match host {
            Some(host) => request.header("host", host),
            None => request,
        };
        let request =
            if secret.is_empty() { request } else { request.header(SECRET_HEADER, secret) };
        async move { request.send().await.unwrap() }
    };

    let wrong = "0".repeat(secret.len());
    let part = &secret[1..];
    let mut refused = [0.0; 2];
    for index in 0..3 {
        for (provided, host, code) in [
            ("", None, StatusCode::FORBIDDEN),
            (wrong.as_str(), None, StatusCode::FORBIDDEN),
            (part, None, StatusCode::FORBIDDEN),
            ("", Some("evil.test"), StatusCode::MISDIRECTED_REQUEST),
            (secret, Some("evil.test"), StatusCode::MISDIRECTED_REQUEST),
            (secret, Some("127.0.0.1.evil.test:80"), StatusCode::MISDIRECTED_REQUEST),
        ] {
            for (method, path) in [
                (Method::POST, "/db/api/v1/set"),
                (Method::POST, "/raft/elect"),
                (Method::POST, "/raft/vote"),
                (Method::POST, "/raft/append"),
                (Method::POST, "/raft/snapshot"),
                (Method::GET, "/raft/read-index"),
                (Method::GET, "/db/api/v1/get?key=k"),
                (Method::OPTIONS, "/db/api/v1/set"),
                (Method::GET, "/no/such"),
            ] {
                let response =
                    send_request(method.clone(), c.peer_url(index, path), provided, host).await;
                assert_eq!(response.status(), code, "{method} {path} {provided:?} {host:?}");
                assert_eq!(header_value(&response, "access-control-allow-origin"), "");
                assert_eq!(header_value(&response, "access-control-allow-headers"), "");
            }
        }
        for (reason, count) in ["secret", "host"].into_iter().zip(&mut refused) {
            *count += c
                .fetch_metric_value(index, &format!("fwit_rejected_total{{reason=\"{reason}\"}}"))
                .await;
        }
    }
    assert_eq!(refused, [81.0, 81.0]);
    for index in 0..3 {
        assert_eq!(c.get_api(index, "get?key=k").await.status(), 404, "nothing was changed");
    }

    // With the secret, any name of this machine is accepted.
    let set =
        send_request(Method::POST, c.peer_url(leader, "/db/api/v1/set"), secret, Some("localhost"))
            .await;
    assert_eq!(set.status(), 200);
    c.wait_for_value(leader, "k", "stranger").await;
}

/// A node that is started by hand reads the secret that `up` created, so the nodes accept each
/// other.
#[tokio::test]
async fn manually_started_node_joins_with_the_shared_secret() {
    let mut c = TestCluster::start(&["--writes=forward"]);
    let leader = c.wait_for_leader().await;
    let restarted = c.find_follower().await;
    c.kill_node(restarted);
    c.restart_node(restarted);
    // The node has asked the leader and caught up. Then it forwards writes, and gets the leader's
    // entries.
    c.wait_for_leader().await;
    assert_eq!(c.post_api(restarted, "set", &json!({"key":"k","value":"v"})).await.status(), 200);
    c.wait_for_value(restarted, "k", "v").await;

    // With another secret, the node reports that, and gets no entries.
    let stranger = (0..3).find(|index| ![leader, restarted].contains(index)).unwrap();
    c.kill_node(stranger);
    let folder = tempfile::tempdir().unwrap();
    let error = c.start_node_expecting_error(stranger, folder.path()).await;
    assert!(error.contains("peer-secret") && error.contains("--data"), "{error}");
    assert_eq!(c.get_api(stranger, "get?key=k").await.status(), 503);
}

//! Tests the CORS and timing headers that let a page read every response.

use crate::harness::{
    GatewayProcess, PAGE_ORIGIN, assert_readable_by_page, header_value, joined_header_values,
    upstream_ms,
};
use crate::node::MockNode;

#[tokio::test]
async fn every_response_is_readable_by_page() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url, "http://127.0.0.1:1"], &["--body-limit=1"]);
    let long = "x".repeat(40_000);
    let fine = gateway.get_as_page("/a").await;
    let moved =
        gateway.page_request("GET", "/redirect/307").header("to", "/b").send().await.unwrap();
    let large =
        gateway.page_request("POST", "/a").body(vec![0; (1 << 20) + 1]).send().await.unwrap();
    let wide = gateway.page_request("GET", "/a").header("x-long", long).send().await.unwrap();
    let down = format!("{}/a", gateway.node_url(1));
    let down = gateway.client.get(down).header("origin", PAGE_ORIGIN).send().await.unwrap();
    let preflight = gateway.page_request("OPTIONS", "/a").send().await.unwrap();
    let host = gateway.page_request("GET", "/a").header("host", "evil.test").send().await.unwrap();
    for (response, code) in [
        (fine, 200),
        (moved, 503),
        (large, 413),
        (wide, 431),
        (down, 502),
        (preflight, 204),
        (host, 421),
    ] {
        assert_eq!(response.status().as_u16(), code);
        assert_readable_by_page(&response, &code.to_string());
        assert_eq!(header_value(&response, "cache-control"), "no-store", "{code}");
    }
    assert_eq!(node.received_requests().len(), 2, "only the first two went to the node");
}

#[tokio::test]
async fn replaces_node_cors_headers_and_keeps_others() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    let response = gateway.get_as_page("/own").await;
    assert_readable_by_page(&response, "own");
    assert_eq!(header_value(&response, "cache-control"), "max-age=5");
    assert_eq!(joined_header_values(&response, "vary"), "Accept-Encoding, Origin");
    assert!(
        joined_header_values(&response, "server-timing").starts_with("db;dur=2, upstream;dur=")
    );
    assert_eq!(header_value(&response, "x-own"), "1");
    for name in ["access-control-allow-credentials", "set-cookie", "clear-site-data"] {
        assert!(!response.headers().contains_key(name), "{name}");
    }
    assert_eq!(response.text().await.unwrap(), "own");
}

#[tokio::test]
async fn server_timing_reports_upstream_time() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    let slow = gateway.get_as_page("/slow").await;
    assert!(upstream_ms(&slow) >= 30.0, "{}", upstream_ms(&slow));
    let preflight = gateway.page_request("OPTIONS", "/slow").send().await.unwrap();
    assert_eq!(joined_header_values(&preflight, "server-timing"), "upstream;dur=0.000");
}

#[tokio::test]
async fn handles_preflights_without_forwarding() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    let preflight = gateway
        .page_request("OPTIONS", "/a")
        .header("access-control-request-method", "DELETE")
        .header("access-control-request-headers", "content-type, x-mine")
        .header("access-control-request-private-network", "true");
    let response = preflight.send().await.unwrap();
    assert_eq!(response.status(), 204);
    assert_readable_by_page(&response, "preflight");
    assert_eq!(header_value(&response, "access-control-max-age"), "7200");
    assert!(header_value(&response, "access-control-allow-methods").contains("DELETE"));
    assert_eq!(header_value(&response, "access-control-allow-headers"), "content-type, x-mine");
    assert_eq!(header_value(&response, "access-control-allow-private-network"), "true");
    let plain = gateway.page_request("OPTIONS", "/a").send().await.unwrap();
    for name in ["access-control-allow-private-network", "access-control-allow-headers"] {
        assert!(!plain.headers().contains_key(name), "{name}: only when asked for");
    }
    assert!(node.received_requests().is_empty());
}

//! Redirects of nodes become responses that a page can read.

use reqwest::Response;

use crate::harness::{GatewayProcess, PAGE_ORIGIN, assert_readable_by_page, header_value};
use crate::node::MockNode;

async fn post_with_redirect_target(gateway: &GatewayProcess, path: &str, to: &str) -> Response {
    gateway.page_request("POST", path).header("to", to).body("b").send().await.unwrap()
}

#[tokio::test]
async fn redirect_becomes_leader_header() {
    let first = MockNode::start().await;
    let second = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&first.url, &format!("{}/base", second.url)], &[]);
    let to_second = format!("{}/base/db/set?a=1", second.url);
    for code in [301, 302, 303, 307, 308] {
        let response =
            post_with_redirect_target(&gateway, &format!("/redirect/{code}"), &to_second).await;
        assert_eq!(response.status(), 503, "{code}");
        assert_readable_by_page(&response, "leader");
        assert_eq!(header_value(&response, "fwit-leader"), gateway.node_url(1));
        assert!(!response.headers().contains_key("location"));
        assert_eq!(response.text().await.unwrap(), "not leader\n");
    }
    for (to, leader) in [
        ("/elsewhere", gateway.node_url(0)),
        (&format!("{}/x", first.url), gateway.node_url(0)),
        ("https://far.example:9/base/x?y", "https://far.example:9"),
        ("https://far.example/base/x?y", "https://far.example"),
        (&format!("{}/other", second.url), &second.url),
    ] {
        let response = post_with_redirect_target(&gateway, "/redirect/307", to).await;
        assert_eq!(
            (response.status().as_u16(), header_value(&response, "fwit-leader")),
            (503, leader),
            "{to}"
        );
    }
    let address = gateway.page_request("POST", "/redirect/307").header("to", &to_second);
    let address = address.header("host", "l3.localhost:1").send().await.unwrap();
    assert_eq!(
        header_value(&address, "fwit-leader"),
        gateway.node_url(1),
        "as in the link, by whatever lane"
    );
    assert!(second.received_requests().is_empty(), "no redirect was followed");
    // There were six requests. On a busy machine, a connection may be returned to the pool only
    // after the next request began.
    let connections = first.connections.load(std::sync::atomic::Ordering::Relaxed);
    assert!(connections < 6, "{connections}: none is used again");
}

#[tokio::test]
async fn non_redirects_pass_through() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    for code in [200, 201, 404, 503] {
        let response =
            post_with_redirect_target(&gateway, &format!("/redirect/{code}"), "/there").await;
        assert_eq!(response.status().as_u16(), code);
        assert_eq!(header_value(&response, "location"), "/there");
        assert!(!response.headers().contains_key("fwit-leader"));
    }
    let bare = gateway.page_request("POST", "/redirect/307").send().await.unwrap();
    assert_eq!(bare.status(), 307, "there is no Location");
    let odd = post_with_redirect_target(&gateway, "/redirect/307", "javascript:1").await;
    assert_eq!(odd.status(), 502);
    assert!(odd.text().await.unwrap().contains("invalid HTTP URL"));
}

#[tokio::test]
async fn leader_url_includes_token() {
    let first = MockNode::start().await;
    let second = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&first.url, &second.url], &["--token"]);
    let token = gateway.printed_text_after("token: every path begins with ");
    let response = post_with_redirect_target(&gateway, "/redirect/307", &second.url).await;
    let leader = format!("http://127.0.0.1:{}{token}", gateway.node_port(1));
    assert_eq!(header_value(&response, "fwit-leader"), leader);
    let there = gateway.client.get(format!("{leader}/a")).header("origin", PAGE_ORIGIN);
    assert_eq!(there.send().await.unwrap().status(), 200);
    assert_eq!(second.take_only_request().line, "GET /a");
}

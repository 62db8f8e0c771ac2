//! Who may use the gateway: allowed pages that use a name of this machine, and programs that know
//! the token.

use tokio_tungstenite::tungstenite::client::IntoClientRequest;

use crate::harness::{
    GatewayProcess, KEY_ENV_VAR, PAGE_ORIGIN, assert_readable_by_page, header_value,
};
use crate::node::MockNode;

const FOREIGN_ORIGINS: [&str; 5] = [
    "https://evil.test",
    "null",
    "http://127.0.0.1:8080",
    "http://fwit.example",
    "https://fwit.example.evil.test",
];

/// The status with which a WebSocket is refused, or 101 if it is accepted.
async fn websocket_handshake_status(gateway: &GatewayProcess, origin: Option<&str>) -> u16 {
    let url = gateway.node_url(0).replace("http://", "ws://") + "/socket";
    let mut request = url.into_client_request().unwrap();
    if let Some(origin) = origin {
        request.headers_mut().insert("origin", origin.parse().unwrap());
    }
    match tokio_tungstenite::connect_async(request).await {
        Ok(_) => 101,
        Err(tokio_tungstenite::tungstenite::Error::Http(response)) => response.status().as_u16(),
        Err(other) => panic!("{other}"),
    }
}

#[tokio::test]
async fn rejects_disallowed_origins() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &["--key-env", KEY_ENV_VAR]);
    for origin in FOREIGN_ORIGINS {
        for method in ["GET", "HEAD", "POST", "DELETE", "OPTIONS"] {
            let request = gateway.request_without_origin(method, "/a").header("origin", origin);
            let response = request.body("b").send().await.unwrap();
            assert_eq!(response.status(), 403, "{method} {origin}");
            assert!(!response.headers().contains_key("access-control-allow-origin"));
            assert!(!response.headers().contains_key("timing-allow-origin"));
        }
        assert_eq!(websocket_handshake_status(&gateway, Some(origin)).await, 403, "{origin}");
    }
    // The gateway's own port is not an allowed origin either: a page that a node serves there may
    // not act for the user.
    let request =
        gateway.request_without_origin("POST", "/a").header("origin", gateway.node_url(0));
    assert_eq!(request.send().await.unwrap().status(), 403);
    assert!(node.received_requests().is_empty(), "{:?}", node.received_requests());
    assert_eq!(websocket_handshake_status(&gateway, Some(PAGE_ORIGIN)).await, 101);
    assert_eq!(node.take_only_request().line, "GET /socket");
}

#[tokio::test]
async fn rejects_requests_without_origin() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    for site in [None, Some("none"), Some("same-origin"), Some("same-site"), Some("cross-site")] {
        for method in ["GET", "POST"] {
            let mut request = gateway.request_without_origin(method, "/a");
            if let Some(site) = site {
                request = request.header("sec-fetch-site", site);
            }
            let response = request.send().await.unwrap();
            assert_eq!(response.status(), 403, "{method} {site:?}");
            assert!(response.text().await.unwrap().contains("--token"));
        }
    }
    assert_eq!(websocket_handshake_status(&gateway, None).await, 403);
    assert!(node.received_requests().is_empty(), "{:?}", node.received_requests());
}

#[tokio::test]
async fn token_admits_programs_and_is_required_of_pages() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &["--token"]);
    let token = gateway.printed_text_after("token: every path begins with ").to_owned();
    assert_eq!(token.strip_prefix("/fwit-token-").map(str::len), Some(32));
    assert!(gateway.node_url(0).ends_with(&token));
    let response = gateway.request_without_origin("GET", "/a?b=1").send().await.unwrap();
    assert_eq!(response.status(), 200);
    assert!(!response.headers().contains_key("access-control-allow-origin"));
    let seen = node.take_only_request();
    assert_eq!(seen.line, "GET /a?b=1", "the node does not see the token");
    assert!(!format!("{seen:?}").contains(&token[1..]));
    assert_readable_by_page(&gateway.get_as_page("/a").await, "the page, with the token");
    node.take_only_request();
    assert_eq!(websocket_handshake_status(&gateway, None).await, 101);
    node.take_only_request();

    let root = format!("http://127.0.0.1:{}", gateway.node_port(0));
    let wrong = format!("{root}/{}", "0".repeat(32));
    for base in [&root, &wrong] {
        for origin in [None, Some(PAGE_ORIGIN)] {
            let mut request = gateway.client.post(format!("{base}/a"));
            if let Some(origin) = origin {
                request = request.header("origin", origin);
            }
            assert_eq!(request.send().await.unwrap().status(), 403, "{base} {origin:?}");
        }
    }
    for site in ["same-origin", "same-site", "cross-site"] {
        let request = gateway.request_without_origin("GET", "/a").header("sec-fetch-site", site);
        assert_eq!(request.send().await.unwrap().status(), 403, "{site}");
    }
    let foreign = gateway.request_without_origin("GET", "/a").header("origin", "https://evil.test");
    assert_eq!(foreign.send().await.unwrap().status(), 403);
    assert!(node.received_requests().is_empty(), "{:?}", node.received_requests());
    let other = GatewayProcess::start(&[&node.url], &["--token"]);
    assert_ne!(
        other.printed_text_after("token: every path begins with "),
        token,
        "new at each start"
    );
}

#[tokio::test]
async fn admits_only_local_host_names() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &["--allow-host=box.lan"]);
    let send = async |host: &str| {
        let request = gateway.page_request("GET", "/a").header("host", host);
        request.send().await.unwrap()
    };
    for host in ["localhost:1", "127.0.0.1", "127.0.0.3:7201", "[::1]", "l9.localhost", "box.lan"] {
        assert_eq!(send(host).await.status(), 200, "{host}");
        let seen = node.take_only_request();
        assert_eq!(seen.headers["host"], node.address().to_string(), "the node's own name");
    }
    for host in ["evil.test", "localhost.evil.test", "10.0.0.1:80", "other.lan"] {
        let response = send(host).await;
        assert_eq!(response.status(), 421, "{host}");
        assert!(!response.headers().contains_key("fwit-leader"));
        assert!(response.text().await.unwrap().contains("--allow-host"));
    }
    assert!(node.received_requests().is_empty());
}

#[tokio::test]
async fn strips_browser_headers_before_forwarding() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    let mut request = gateway.page_request("POST", "/a").body("b").header("x-kept", "1");
    for (name, value) in [
        ("referer", "https://fwit.example/x"),
        ("cookie", "a=b"),
        ("sec-fetch-site", "cross-site"),
        ("sec-fetch-mode", "cors"),
        ("connection", "x-hop"),
        ("x-hop", "1"),
        ("te", "trailers"),
        ("content-type", "text/plain"),
    ] {
        request = request.header(name, value);
    }
    assert_eq!(request.send().await.unwrap().status(), 200);
    let seen = node.take_only_request();
    let mut names: Vec<&str> = seen.headers.keys().map(|name| name.as_str()).collect();
    names.sort_unstable();
    assert_eq!(names, ["accept", "content-length", "content-type", "host", "x-kept"]);
}

#[tokio::test]
async fn listens_on_all_interfaces_only_with_flag() {
    let node = MockNode::start().await;
    // An address of this machine that is not loopback; sends nothing.
    let Some(machine_address) = std::net::UdpSocket::bind("0.0.0.0:0").ok().and_then(|socket| {
        socket.connect("192.0.2.1:9").ok()?;
        socket.local_addr().ok().map(|address| address.ip()).filter(|ip| !ip.is_loopback())
    }) else {
        return;
    };
    let loopback = GatewayProcess::start(&[&node.url], &[]);
    assert!(
        tokio::net::TcpStream::connect((machine_address, loopback.node_port(0))).await.is_err()
    );
    let everywhere = GatewayProcess::start(&[&node.url], &["--listen-all", "--token"]);
    let token = everywhere.printed_text_after("token: every path begins with ").to_owned();
    let url = format!("http://{machine_address}:{}{token}", everywhere.node_port(0));
    let send =
        |path: &str| everywhere.client.get(format!("{url}{path}")).header("origin", PAGE_ORIGIN);
    assert_eq!(send("/a").send().await.unwrap().status(), 200);
    let moved = send("/redirect/307").header("to", "/").send().await.unwrap();
    assert_eq!(header_value(&moved, "fwit-leader"), url, "by the name that was asked");
    assert_eq!(send("/a").header("host", "evil.test").send().await.unwrap().status(), 421);
    assert!(everywhere.stop_and_read_output().contains("WARNING: --listen-all"));
}

//! The page that the gateway serves, and the addresses at which nodes are served.

use crate::harness::{GatewayProcess, header_value};
use crate::node::MockNode;

#[tokio::test]
async fn the_page_is_served_and_may_use_the_gateway() {
    let first = MockNode::start().await;
    let second = MockNode::start().await;
    let folder = tempfile::tempdir().unwrap();
    let dist = folder.path().join("dist");
    std::fs::create_dir(&dist).unwrap();
    std::fs::write(folder.path().join("secret.txt"), "secret").unwrap();
    std::fs::write(dist.join("index.html"), "<!DOCTYPE html>").unwrap();
    std::fs::write(dist.join("fwit_bg.wasm"), b"\0asm").unwrap();
    let gateway =
        GatewayProcess::start(&[&first.url, &second.url], &["--page", dist.to_str().unwrap()]);
    let (page, nodes) = gateway.printed_text_after("open: ").split_once("/#/?nodes=").unwrap();
    assert_eq!(nodes, format!("n1={},n2={}&load=light", gateway.node_url(0), gateway.node_url(1)));
    for (path, kind, body) in [
        ("/", "text/html", "<!DOCTYPE html>"),
        ("/fwit_bg.wasm", "application/wasm", "\0asm"),
        ("/null", "text/plain; charset=utf-8", "null\n"),
    ] {
        let response = gateway.client.get(format!("{page}{path}")).send().await.unwrap();
        assert_eq!(
            (response.status().as_u16(), header_value(&response, "content-type")),
            (200, kind)
        );
        assert_eq!(header_value(&response, "timing-allow-origin"), "*");
        assert_eq!(header_value(&response, "cross-origin-opener-policy"), "same-origin");
        assert_eq!(header_value(&response, "cross-origin-embedder-policy"), "credentialless");
        assert_eq!(response.text().await.unwrap(), body, "{path}");
    }
    for path in ["/..%2fsecret.txt", "/%2e%2e/secret.txt", "/nothing"] {
        let response = gateway.client.get(format!("{page}{path}")).send().await.unwrap();
        assert_eq!(response.status(), 404, "{path}");
    }
    let port = page.rsplit_once(':').unwrap().1;
    for host in ["127.0.0.1", "localhost", "[::1]"] {
        let origin = format!("http://{host}:{port}");
        let response = gateway
            .request_without_origin("POST", "/a")
            .header("origin", &origin)
            .send()
            .await
            .unwrap();
        assert_eq!(response.status(), 200, "{origin}");
        assert_eq!(header_value(&response, "access-control-allow-origin"), origin);
        assert_eq!(header_value(&response, "timing-allow-origin"), origin);
    }
    for origin in [format!("http://127.0.0.2:{port}"), format!("https://127.0.0.1:{port}")] {
        let response = gateway
            .request_without_origin("POST", "/a")
            .header("origin", &origin)
            .send()
            .await
            .unwrap();
        assert_eq!(response.status(), 403, "{origin}");
    }
}

#[tokio::test]
async fn printed_link_includes_token() {
    let node = MockNode::start().await;
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("index.html"), "").unwrap();
    let flags = ["--token", "--page", folder.path().to_str().unwrap()];
    let gateway = GatewayProcess::start(&[&node.url], &flags);
    assert!(
        gateway.node_url(0).ends_with(gateway.printed_text_after("token: every path begins with "))
    );
    assert!(
        gateway
            .printed_text_after("open: ")
            .ends_with(&format!("{}&load=light", gateway.node_url(0)))
    );
}

#[tokio::test]
async fn serves_nodes_on_requested_number_of_addresses() {
    let first = MockNode::start().await;
    let second = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&first.url, &second.url], &["--lanes=3"]);
    let printed = gateway.printed_text_after("extra addresses: ");
    let mut addresses = vec!["127.0.0.1"];
    if cfg!(target_os = "linux") {
        addresses.extend(["127.0.0.2", "127.0.0.3"]);
        assert!(printed.starts_with("127.0.0.1, 127.0.0.2, 127.0.0.3, "), "{printed}");
        let port = gateway.node_port(0);
        assert!(std::net::TcpStream::connect(("127.0.0.4", port)).is_err());
    }
    if std::net::TcpListener::bind("[::1]:0").is_ok() {
        addresses.push("[::1]");
    }
    for (index, node) in [(0, &first), (1, &second)] {
        for address in &addresses {
            let url = format!("http://{address}:{}/lane", gateway.node_port(index));
            let request = gateway.client.get(url).header("origin", crate::harness::PAGE_ORIGIN);
            assert_eq!(request.send().await.unwrap().status(), 200, "{address}");
            assert_eq!(node.take_only_request().line, "GET /lane");
        }
    }
}

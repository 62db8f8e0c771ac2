//! Bodies: complete, streamed, in both directions, too large, and cancelled.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::{SinkExt, StreamExt, stream};
use http_body_util::StreamBody;
use hyper::body::Frame;
use reqwest::Body;
use tokio::sync::mpsc;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;

use crate::harness::{
    GatewayProcess, PAGE_ORIGIN, assert_readable_by_page, header_value, with_timeout,
};
use crate::node::MockNode;

/// A request body whose chunks are sent through the channel.
fn channel_body() -> (mpsc::Sender<Vec<u8>>, Body) {
    let (sender, receiver) = mpsc::channel::<Vec<u8>>(4);
    let chunks = stream::unfold(receiver, async |mut receiver| {
        let chunk = receiver.recv().await?;
        Some((Ok::<_, std::io::Error>(Frame::data(axum::body::Bytes::from(chunk))), receiver))
    });
    (sender, Body::wrap(StreamBody::new(chunks)))
}

#[tokio::test]
async fn method_path_query_and_body_arrive_as_they_were_sent() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&format!("{}/base/x/", node.url), &node.url], &[]);
    for (method, path) in [
        ("GET", "/"),
        ("GET", "/a%2Fb/%20?q=a%26b&r=/../"),
        ("POST", "/db/set?a=1"),
        ("PUT", "/a//b"),
        ("PATCH", "/a?"),
        ("DELETE", "/a;b=c"),
        ("PURGE", "/a"),
    ] {
        let response = gateway.page_request(method, path).body("b\0dy").send().await.unwrap();
        let text = response.text().await.unwrap();
        assert_eq!(text, format!("{method} /base/x{path}\nb\0dy"));
    }
    let root =
        gateway.client.get(format!("{}/a", gateway.node_url(1))).header("origin", PAGE_ORIGIN);
    assert_eq!(root.send().await.unwrap().text().await.unwrap(), "GET /a\n");
    let head = gateway.page_request("HEAD", "/a").send().await.unwrap();
    assert_eq!(header_value(&head, "content-length"), "15");
    // A connection may return to the pool too late for the next of the nine requests.
    let connections = node.connections.load(Ordering::Relaxed);
    assert!(connections < 5, "{connections} connections for nine requests");
}

#[tokio::test]
async fn streams_response_chunks_without_buffering() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    // The test awaits the headers and each event before it sends the next one.
    let mut response = with_timeout(gateway.get_as_page("/pieces")).await;
    assert_readable_by_page(&response, "events");
    assert_eq!(header_value(&response, "content-type"), "text/event-stream");
    for event in ["data: 1\n\n", "data: 2\n\n"] {
        node.chunks.send(event).await.unwrap();
        assert_eq!(with_timeout(response.chunk()).await.unwrap().unwrap(), event);
    }
}

#[tokio::test]
async fn streams_request_body_without_buffering() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    let (sender, body) = channel_body();
    sender.send(b"one".to_vec()).await.unwrap();
    let mut response =
        with_timeout(gateway.page_request("POST", "/back").body(body).send()).await.unwrap();
    assert_eq!(with_timeout(response.chunk()).await.unwrap().unwrap(), "one");
    sender.send(b"two".to_vec()).await.unwrap();
    assert_eq!(with_timeout(response.chunk()).await.unwrap().unwrap(), "two");
    drop(sender);
    assert_eq!(with_timeout(response.chunk()).await.unwrap(), None);
}

#[tokio::test]
async fn rejects_body_over_limit() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &["--body-limit=1"]);
    const MIB: usize = 1 << 20;
    let at_limit = gateway.page_request("POST", "/size").body(vec![7; MIB]).send().await.unwrap();
    assert_eq!(at_limit.text().await.unwrap(), MIB.to_string());
    node.take_only_request();
    let refused =
        gateway.page_request("POST", "/size").body(vec![7; MIB + 1]).send().await.unwrap();
    assert_eq!(refused.status(), 413);
    assert!(refused.text().await.unwrap().contains("more than 1 MiB; start"));
    assert!(node.received_requests().is_empty());

    // This body has no `Content-Length`.
    let (sender, body) = channel_body();
    let sending = tokio::spawn(gateway.page_request("POST", "/size").body(body).send());
    for _ in 0..=MIB / 65_536 {
        // Fails once the response has arrived.
        let _ = sender.send(vec![7; 65_536]).await;
    }
    drop(sender);
    let chunked = with_timeout(sending).await.unwrap().unwrap();
    assert_eq!(chunked.status(), 413);
    assert_readable_by_page(&chunked, "413");
}

#[tokio::test]
async fn forwards_large_response() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    let large = gateway.page_request("POST", "/back").body(vec![7; 8 << 20]).send().await.unwrap();
    assert_eq!(large.bytes().await.unwrap().len(), 8 << 20);
}

#[tokio::test]
async fn cancellation_propagates_to_node() {
    let mut node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    let waiting = tokio::spawn(gateway.page_request("GET", "/never").send());
    while node.received_requests().is_empty() {
        tokio::task::yield_now().await;
    }
    waiting.abort();
    with_timeout(node.cancelled.recv()).await.unwrap();
}

#[tokio::test]
async fn a_websocket_passes_both_ways() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&format!("{}/", node.url)], &["--token"]);
    let url = gateway.node_url(0).replace("http://", "ws://") + "/socket?a=1";
    let mut request = url.into_client_request().unwrap();
    request.headers_mut().insert("origin", PAGE_ORIGIN.parse().unwrap());
    request.headers_mut().insert("sec-websocket-protocol", "other, chat".parse().unwrap());
    let (mut socket, response) = tokio_tungstenite::connect_async(request).await.unwrap();
    assert_eq!(response.headers()["sec-websocket-protocol"], "chat");
    let seen = node.take_only_request();
    assert_eq!(seen.line, "GET /socket?a=1");
    assert!(!seen.headers.contains_key("origin"), "a node may know no origin but its own");
    for message in [Message::text("hello"), Message::binary(vec![0; 100_000])] {
        socket.send(message.clone()).await.unwrap();
        assert_eq!(with_timeout(socket.next()).await.unwrap().unwrap(), message);
    }
    socket.send(Message::text("close")).await.unwrap();
    let Message::Close(Some(frame)) = with_timeout(socket.next()).await.unwrap().unwrap() else {
        panic!("not closed")
    };
    assert_eq!((u16::from(frame.code), frame.reason.as_str()), (4321, "enough"));
}

#[tokio::test]
async fn unreachable_node_yields_502_with_reason() {
    // Bound and dropped, so nothing listens on this port.
    let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let url = format!("http://127.0.0.1:{port}");
    let gateway = GatewayProcess::start(&[&url], &[]);
    let response = gateway.get_as_page("/a").await;
    assert_eq!(response.status(), 502);
    assert_readable_by_page(&response, "502");
    let text = response.text().await.unwrap();
    assert!(text.starts_with(&format!("n1 ({url}) can't be reached: ")), "{text}");
    assert!(text.contains("refused") && text.lines().count() == 1, "{text}");
}

#[tokio::test]
async fn dropped_connection_yields_502_without_retry() {
    use tokio::io::AsyncReadExt;
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let times = Arc::new(AtomicUsize::new(0));
    let counted = times.clone();
    tokio::spawn(async move {
        loop {
            let mut stream = listener.accept().await.unwrap().0;
            counted.fetch_add(1, Ordering::Relaxed);
            let _ = stream.read_exact(&mut [0; 4]).await;
        }
    });
    let gateway = GatewayProcess::start(&[&url], &[]);
    let response = gateway.page_request("POST", "/a").body("b").send().await.unwrap();
    assert_eq!(response.status(), 502);
    let text = response.text().await.unwrap();
    assert!(text.contains("closed the connection: "), "{text}");
    let times = times.load(Ordering::Relaxed);
    assert_eq!(times, 1, "a request that may have been carried out is not sent again");
}

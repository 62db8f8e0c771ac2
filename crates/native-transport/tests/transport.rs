//! Tests the native transport with small servers on loopback.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ws::{Message, WebSocketUpgrade};
use axum::extract::{ConnectInfo, Path};
use axum::http::{HeaderMap, StatusCode, header};
use axum::routing::{any, get};
use common::single_node_transport;
use futures_util::SinkExt as _;
use futures_util::future::join_all;
use fwit_engine::environment::{
    EventStream as _, EventStreamItem, MAX_BODY_BYTES, Transport as _, TransportError,
    TransportRequest, TransportResponse,
};
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{EventStreamKind, EventSubscription, HttpStatusSet, ProtocolRequest};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, ServerConfig, SignatureScheme};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio::task::LocalSet;
use tokio::time::timeout;

async fn start_test_server(router: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let router = router.into_make_service_with_connect_info::<SocketAddr>();
    tokio::spawn(async { axum::serve(listener, router).await });
    url
}

async fn send_get(
    transport: &NativeTransport,
    base: &str,
    path: &str,
    follow_redirects: bool,
) -> Result<TransportResponse, TransportError> {
    common::send_request(transport, base, &ProtocolRequest::get(path), follow_redirects).await
}

fn event_subscription(kind: EventStreamKind, path: &str, send: &str) -> EventSubscription {
    EventSubscription {
        kind,
        path: path.into(),
        headers: ProtocolRequest::get("").headers.into_owned(),
        send: send.into(),
        position_header: String::new(),
        last_event_id: String::new(),
    }
}

fn expect_error_message(reply: Result<TransportResponse, TransportError>) -> String {
    reply.unwrap_err().message().unmasked().to_owned()
}

/// Starts a server that redirects all requests to a second one. Returns both URLs, and the second
/// server's request count.
async fn start_redirect_to_untrusted_server() -> (String, String, Arc<AtomicU32>) {
    let seen = Arc::new(AtomicU32::new(0));
    let counter = seen.clone();
    let count = any(move || async move { counter.fetch_add(1, Ordering::Relaxed).to_string() });
    let untrusted = start_test_server(Router::new().fallback(count)).await;
    let to = untrusted.clone();
    let redirect = any(move |uri: axum::http::Uri| async move {
        (StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, format!("{to}{uri}"))])
    });
    (start_test_server(Router::new().fallback(redirect)).await, untrusted, seen)
}

#[tokio::test]
async fn nothing_is_sent_to_an_address_that_the_plan_does_not_name() {
    let (node, untrusted, seen) = start_redirect_to_untrusted_server().await;
    for threads in [0, 2] {
        let transport = single_node_transport(&node, threads);
        LocalSet::new()
            .run_until(async {
                let reply = send_get(&transport, &node, "/get?key=a", false).await.unwrap();
                assert!(
                    reply.redirect && reply.leader == Some(untrusted.as_str().into()),
                    "{reply:?}"
                );
                for refused in [
                    send_get(&transport, &node, "/get", true).await,
                    send_get(&transport, &untrusted, "/get", false).await,
                ] {
                    let message = expect_error_message(refused);
                    assert!(
                        message.contains(&untrusted) && message.contains("does not name it"),
                        "{message}"
                    );
                }
                let stream = event_subscription(EventStreamKind::Sse, "/", "");
                let mut events = transport.subscribe(&BaseUrl::parse(&untrusted).unwrap(), &stream);
                assert!(
                    events
                        .next()
                        .await
                        .unwrap_err()
                        .message()
                        .unmasked()
                        .contains("does not name it")
                );
            })
            .await;
    }
    assert_eq!(seen.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn reads_responses_and_describes_failures() {
    let endless = || async {
        let piece = bytes::Bytes::from(vec![b'x'; 1 << 20]);
        Body::from_stream(futures_util::stream::repeat_with(move || {
            Ok::<_, std::io::Error>(piece.clone())
        }))
    };
    let closes = || async { ([(header::CONNECTION, "close")], "bye") };
    let headers = |headers: HeaderMap| async move {
        let value_of = |name: &str| headers.get(name).map(|v| v.to_str().unwrap().to_owned());
        format!("{:?} {:?}", value_of("api-key"), value_of("host"))
    };
    let busy = || async { (StatusCode::SERVICE_UNAVAILABLE, [(header::RETRY_AFTER, "3")], "busy") };
    let router = Router::new()
        .route("/endless", get(endless))
        .route("/closes", get(closes))
        .route("/headers", get(headers))
        .route("/busy", get(busy))
        .route("/round", get(|| async { axum::response::Redirect::temporary("/round") }));
    let node = start_test_server(router).await;
    for threads in [0, 2] {
        let transport = single_node_transport(&node, threads);
        let work = async {
            let endless = send_get(&transport, &node, "/endless", false).await.unwrap();
            assert!(endless.too_long && endless.bytes > MAX_BODY_BYTES && endless.text.is_none());
            // A connection that the node closes is replaced, and no request fails.
            for _ in 0..20 {
                let reply = send_get(&transport, &node, "/closes", false).await.unwrap();
                assert_eq!((reply.status, reply.unmasked_text()), (200, Some("bye")));
            }
            let text = send_get(&transport, &node, "/headers", false).await.unwrap().text.unwrap();
            assert_eq!(text, format!("None Some({:?})", node.trim_start_matches("http://")).into());
            let busy = send_get(&transport, &node, "/busy", false).await.unwrap();
            assert_eq!((busy.status, busy.retry_after.unwrap().0), (503, 3_000_000));
            let round = expect_error_message(send_get(&transport, &node, "/round", true).await);
            assert!(round.contains("redirected more than"), "{round}");
        };
        LocalSet::new().run_until(work).await;
    }
}

#[tokio::test]
async fn reads_the_text_of_exactly_the_requested_statuses() {
    let respond =
        |Path(status): Path<u16>| async move { (StatusCode::from_u16(status).unwrap(), "text") };
    let node = start_test_server(Router::new().route("/{status}", get(respond))).await;
    let statuses = [200, 201, 207, 226, 299, 400, 499, 599];
    for threads in [0, 2] {
        let transport = single_node_transport(&node, threads);
        let work = async {
            for wanted in statuses {
                let text_statuses = &HttpStatusSet::from_predicate(|status| status == wanted);
                for status in statuses {
                    let path = format!("/{status}");
                    let request = ProtocolRequest::get(&path);
                    let call = TransportRequest {
                        text_statuses,
                        ..TransportRequest::new(0, &node, &request)
                    };
                    let reply = transport.send(&call).await.unwrap();
                    let expected = (status == wanted).then_some("text");
                    assert_eq!(reply.unmasked_text(), expected, "{status}, {threads} threads");
                }
            }
        };
        LocalSet::new().run_until(work).await;
    }
}

#[tokio::test]
async fn reuses_connections_and_closes_cancelled_requests() {
    let seen = Arc::new(Mutex::new(BTreeSet::new()));
    let request_received = Arc::new(Notify::new());
    let ended = Arc::new(Notify::new());
    let peers = seen.clone();
    let begun = request_received.clone();
    let given_up = ended.clone();
    let count = get(move |ConnectInfo(peer): ConnectInfo<SocketAddr>| async move {
        peers.lock().unwrap().insert(peer.port());
    });
    /// Notifies when it is dropped, which means that the client has closed the connection.
    struct NotifyOnDrop(Arc<Notify>);
    impl Drop for NotifyOnDrop {
        fn drop(&mut self) {
            self.0.notify_one();
        }
    }
    let hang = get(move || async move {
        let _gone = NotifyOnDrop(given_up.clone());
        begun.notify_one();
        std::future::pending::<()>().await;
    });
    let node = start_test_server(Router::new().route("/", count).route("/hang", hang)).await;
    for threads in [0, 1, 3] {
        let transport = single_node_transport(&node, threads);
        let client = async || {
            for _ in 0..30 {
                assert_eq!(send_get(&transport, &node, "/", false).await.unwrap().status, 200);
            }
        };
        let work = async {
            join_all((0..8).map(|_| client())).await;
            tokio::select! {
                () = request_received.notified() => {}
                reply = send_get(&transport, &node, "/hang", false) => panic!("{reply:?}"),
            }
            // The server does not respond, so only the client can end the request.
            timeout(Duration::from_secs(60), ended.notified()).await.unwrap();
        };
        LocalSet::new().run_until(work).await;
        let connections = std::mem::take(&mut *seen.lock().unwrap()).len();
        assert!((2..=8).contains(&connections), "{connections} with {threads} threads");
    }
}

/// Starts a server that resets each connection, every second one after sending half of a response.
async fn start_resetting_server() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        for n in 0.. {
            let Ok((mut stream, _)) = listener.accept().await else { return };
            // Closing it with unread data resets it.
            let _ = stream.read(&mut [0; 1]).await;
            if n % 2 == 1 {
                let _ =
                    stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 50\r\n\r\nhalf").await;
            }
        }
    });
    url
}

#[tokio::test]
async fn reset_connections_fail_with_a_message() {
    let node = start_resetting_server().await;
    for threads in [0, 2] {
        let transport = single_node_transport(&node, threads);
        let work = async {
            for _ in 0..10 {
                let message = expect_error_message(send_get(&transport, &node, "/", true).await);
                assert!(!message.is_empty() && message.len() < 200, "{message}");
            }
        };
        LocalSet::new().run_until(work).await;
    }
}

#[tokio::test]
async fn a_byte_order_mark_is_no_part_of_the_text() {
    let url = start_test_server(Router::new().route("/", get(async || "\u{feff}{}"))).await;
    let transport = single_node_transport(&url, 0);
    let response = LocalSet::new().run_until(send_get(&transport, &url, "/", false)).await;
    assert_eq!(response.unwrap().unmasked_text(), Some("{}"));
}

#[tokio::test]
async fn connection_refused_error_names_the_node() {
    // Bound and dropped: nobody listens there now.
    let port = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap().port();
    let node = format!("http://127.0.0.1:{port}");
    let transport = single_node_transport(&node, 0);
    let work = async { expect_error_message(send_get(&transport, &node, "/", false).await) };
    let message = LocalSet::new().run_until(work).await;
    assert!(message.contains(&node) && message.contains("refused"), "{message}");
}

#[tokio::test]
async fn receives_events_over_websocket_and_sse() {
    let socket = |upgrade: WebSocketUpgrade| async {
        upgrade.on_upgrade(async |mut socket| {
            let first = socket.recv().await.unwrap().unwrap();
            socket.send(first).await.unwrap();
            socket.send(Message::Text("two".into())).await.unwrap();
        })
    };
    let body = || async { "id: 7\ndata: one\n\ndata: two\n\n" };
    let node =
        start_test_server(Router::new().route("/socket", get(socket)).route("/sse", get(body)))
            .await;
    let transport = single_node_transport(&node, 0);
    let base = BaseUrl::parse(&node).unwrap();
    LocalSet::new()
        .run_until(async {
            for (kind, path, send) in
                [(EventStreamKind::Websocket, "/socket", "one"), (EventStreamKind::Sse, "/sse", "")]
            {
                let stream = event_subscription(kind, path, send);
                let mut events = transport.subscribe(&base, &stream);
                let mut texts = Vec::new();
                assert_eq!(events.next().await, Ok(EventStreamItem::Open));
                let end = loop {
                    match events.next().await {
                        Ok(EventStreamItem::Message(text, _)) => {
                            texts.push(text.unmasked().to_owned());
                        }
                        Ok(_) => {}
                        Err(end) => break end.message().unmasked().to_owned(),
                    }
                };
                assert_eq!(texts, ["one", "two"], "{path}");
                assert!(end.contains("event stream"), "{end}");
            }
        })
        .await;
}

/// Accepts any certificate.
#[derive(Debug)]
struct AcceptAnyCertificate;

impl ServerCertVerifier for AcceptAnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    #[expect(deprecated, reason = "fwit uses ring")]
    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        ring::default_provider().signature_verification_algorithms.supported_schemes()
    }
}

#[tokio::test]
async fn a_head_that_is_too_large_gets_no_advice_on_the_protocol() {
    let large = || async { ([("x-large", "a".repeat(400_000))], "") };
    let node = start_test_server(Router::new().route("/", get(large))).await;
    let transport = single_node_transport(&node, 0);
    let reply = LocalSet::new().run_until(send_get(&transport, &node, "/", false)).await;
    assert_eq!(expect_error_message(reply), "the response has more than 320 KiB of headers");
}

#[tokio::test]
async fn a_websocket_opens_at_a_node_that_prefers_http_2() {
    let (listener, acceptor, node, transport) = listen_with_tls().await;

    tokio::spawn(async move {
        let (stream, _) = listener.accept().await.unwrap();
        let secure = acceptor.accept(stream).await.unwrap();
        if secure.get_ref().1.alpn_protocol() == Some(b"http/1.1") {
            let mut socket = tokio_tungstenite::accept_async(secure).await.unwrap();
            socket.send("one".into()).await.unwrap();
            std::future::pending::<()>().await;
        }
    });

    let work = async {
        let stream = event_subscription(EventStreamKind::Websocket, "/", "");
        let mut events = transport.subscribe(&BaseUrl::parse(&node).unwrap(), &stream);
        assert_eq!(events.next().await, Ok(EventStreamItem::Open));
        assert!(
            matches!(events.next().await, Ok(EventStreamItem::Message(text, _)) if text.unmasked() == "one")
        );
    };
    LocalSet::new().run_until(work).await;
}

/// A node that offers HTTP/2, its URL, and a transport for it.
async fn listen_with_tls() -> (
    TcpListener,
    tokio_rustls::TlsAcceptor,
    String,
    fwit_native_transport::transport::NativeTransport,
) {
    let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = PrivateKeyDer::Pkcs8(certified.signing_key.serialize_der().into());
    #[expect(deprecated, reason = "fwit uses ring")]
    let provider = Arc::new(ring::default_provider());
    let mut server = ServerConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certified.cert.der().clone()], key)
        .unwrap();
    server.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(server));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let node = format!("https://localhost:{}", listener.local_addr().unwrap().port());
    let mut tls = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AcceptAnyCertificate))
        .with_no_client_auth();
    tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let transport = common::single_node_transport_with_tls(&node, 0, Some(Arc::new(tls)));
    (listener, acceptor, node, transport)
}

#[tokio::test]
async fn a_write_is_sent_again_only_if_a_goaway_excludes_its_stream() {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    for (last_stream, error_code, is_resent) in
        [(0, 0, true), (0, 2, true), (1, 0, false), (1, 2, false)]
    {
        let (listener, acceptor, node, transport) = listen_with_tls().await;
        let settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        let goaway = vec![0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, last_stream, 0, 0, 0, error_code];
        let status_200 = vec![0, 0, 1, 1, 5, 0, 0, 0, 1, 0x88];
        tokio::spawn(async move {
            for frame in [goaway, status_200] {
                let mut socket = acceptor.accept(listener.accept().await.unwrap().0).await.unwrap();
                let mut received = Vec::new();
                while !received.ends_with(b"the body") {
                    received.push(socket.read_u8().await.unwrap());
                }
                socket.write_all(&[&settings[..], &frame].concat()).await.unwrap();
                socket.shutdown().await.unwrap();
                tokio::spawn(async move { socket.read_to_end(&mut received).await });
            }
        });
        let method = fwit_plan::protocol::HttpMethod::Post;
        let write = ProtocolRequest {
            method,
            body: "the body".into(),
            safe: false,
            ..ProtocolRequest::get("/")
        };
        let reply =
            LocalSet::new().run_until(common::send_request(&transport, &node, &write, false)).await;
        assert_eq!(reply.is_ok(), is_resent, "{last_stream} {error_code}: {reply:?}");
    }
}

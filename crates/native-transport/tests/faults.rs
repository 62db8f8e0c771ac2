//! The native client at servers with one fault each.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use common::single_node_transport;
use faulty_server::{FaultyServerState, ServerFault, start_faulty_server};
use futures_util::future::join_all;
use fwit_engine::environment::Transport as _;
use fwit_engine::environment::{TransportError, TransportResponse};
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::protocol::{HttpMethod, ProtocolRequest};
use fwit_test_support::faulty_server;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::LocalSet;

async fn get_test_item(
    transport: &NativeTransport,
    node: &str,
) -> Result<TransportResponse, TransportError> {
    common::send_request(transport, node, &ProtocolRequest::get("/items/k?v=1"), false).await
}

async fn put_test_item(
    transport: &NativeTransport,
    node: &str,
    value: &str,
) -> Result<TransportResponse, TransportError> {
    let body = value.into();
    let request = ProtocolRequest {
        method: HttpMethod::Put,
        body,
        safe: false,
        ..ProtocolRequest::get("/items/k?v=1")
    };
    common::send_request(transport, node, &request, false).await
}

/// Runs a test twice: with the requests on its own thread, and on two sender threads.
async fn run_with_and_without_threads(
    fault: ServerFault,
    test: impl AsyncFn(&NativeTransport, &str, &FaultyServerState),
) {
    for threads in [0, 2] {
        let (node, seen) = start_faulty_server(fault.clone()).await;
        let transport = single_node_transport(&node, threads);
        LocalSet::new().run_until(test(&transport, &node, &seen)).await;
    }
}

#[tokio::test]
async fn unusual_but_valid_servers_cause_no_errors() {
    for fault in [
        ServerFault::None,
        ServerFault::ConnectionClose,
        ServerFault::Http10,
        ServerFault::InformationalResponses,
        ServerFault::Gzip,
        ServerFault::ChunkedWithTrailer,
        ServerFault::RedirectToTrailingSlash(301),
        ServerFault::RedirectToTrailingSlash(307),
        ServerFault::RedirectToTrailingSlash(308),
        ServerFault::Slow(Duration::from_millis(3)),
    ] {
        run_with_and_without_threads(fault.clone(), async |transport, node, seen| {
            for n in 0..10 {
                let written = put_test_item(transport, node, &format!("value {n}")).await;
                assert_eq!(written.map(|reply| reply.status), Ok(200), "{fault:?}");
                let read = get_test_item(transport, node).await.unwrap();
                let text = format!("{{\"value\":\"value {n}\"}}");
                assert_eq!(read.unmasked_text(), Some(text.as_str()), "{fault:?}");
                assert_eq!(read.bytes, text.len() as u64);
            }
            let hops = if matches!(fault, ServerFault::RedirectToTrailingSlash(_)) { 2 } else { 1 };
            assert_eq!(FaultyServerState::read_counter(&seen.requests), 20 * hops, "{fault:?}");
        })
        .await;
    }
}

#[tokio::test]
async fn connection_closed_while_idle_causes_no_error() {
    for (resets, threads) in [(false, 0), (true, 0), (false, 2)] {
        // On a thread of its own, so that it closes connections while this one is blocked.
        let (sender, server) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.unwrap().block_on(async {
                sender
                    .send(
                        start_faulty_server(ServerFault::CloseWhenIdle(
                            Duration::from_millis(5),
                            resets,
                        ))
                        .await,
                    )
                    .unwrap();
                std::future::pending::<()>().await;
            });
        });
        let (node, seen) = server.recv().unwrap();
        let transport = single_node_transport(&node, threads);
        let work = async {
            for n in 1..20 {
                // Not even a write is lost, because the client sees that the connection is closed.
                assert_eq!(put_test_item(&transport, &node, "a").await.unwrap().status, 200);
                while FaultyServerState::read_counter(&seen.closed) < n {
                    std::thread::sleep(Duration::from_millis(1));
                }
            }
        };
        LocalSet::new().run_until(work).await;
    }
}

/// A server that does what the path says. Returns its URL, and each request's line with the number
/// of its connection.
async fn start_scripted_server() -> (String, Arc<Mutex<Vec<String>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let log = Arc::<Mutex<Vec<String>>>::default();
    let seen = log.clone();
    tokio::spawn(async move {
        for connection in 0.. {
            let socket = listener.accept().await.unwrap().0;
            tokio::spawn(serve_script(socket, connection, seen.clone()));
        }
    });
    (url, log)
}

async fn serve_script(socket: TcpStream, connection: u32, log: Arc<Mutex<Vec<String>>>) {
    let mut lines = BufReader::new(socket).lines();
    let mut is_reused = false;
    while let Ok(Some(line)) = lines.next_line().await {
        while !lines.next_line().await.unwrap().unwrap().is_empty() {}
        let request = line.trim_end_matches(" HTTP/1.1");
        log.lock().unwrap().push(format!("{connection} {request}"));
        let socket = lines.get_mut();
        let status = match request.split_once('/').unwrap().1 {
            "drop" => return,
            "crossed" if is_reused => return,
            "late" if is_reused => return tokio::time::sleep(LATE_CLOSE).await,
            "begun" => return socket.write_all(b"HTTP/1.1 100 \r\n\r\n").await.unwrap(),
            "error" => 500,
            _ => 200,
        };
        let response = format!("HTTP/1.1 {status} \r\nContent-Length: 0\r\n\r\n");
        socket.write_all(response.as_bytes()).await.unwrap();
        is_reused = true;
    }
}

/// Far more than a round trip.
const LATE_CLOSE: Duration = Duration::from_millis(800);

/// Sends requests such as `GET /a`, and pauses for each `idle`. Returns the statuses and errors, the
/// server's log, and the number of retries.
async fn run_script(script: &str) -> (String, String, u64) {
    let (node, log) = start_scripted_server().await;
    let transport = single_node_transport(&node, 0);
    let mut outcomes = Vec::new();
    for step in script.split(", ") {
        let Some((method, path)) = step.split_once(' ') else {
            tokio::time::sleep(Duration::from_millis(200)).await;
            continue;
        };
        let safe = method == "GET";
        let method = if safe { HttpMethod::Get } else { HttpMethod::Post };
        let request = ProtocolRequest { method, safe, ..ProtocolRequest::get(path) };
        outcomes.push(match common::send_request(&transport, &node, &request, false).await {
            Ok(reply) => reply.status.to_string(),
            Err(error) if error.message().unmasked().contains("kept-alive") => "crossed".into(),
            Err(_) => "failed".into(),
        });
    }
    let log = log.lock().unwrap().join(", ");
    (outcomes.join(" "), log, transport.own_requests().retries)
}

/// A stall of this machine can make one prompt close look late, so the script gets a few attempts.
async fn assert_script((script, outcomes, log, retries): (&str, &str, &str, u64)) {
    let mut results = Vec::new();
    while results.last() != Some(&(outcomes.into(), log.into(), retries)) {
        assert!(results.len() < 3, "{script}: {results:#?}");
        results.push(run_script(script).await);
    }
}

#[tokio::test]
async fn only_a_read_that_has_crossed_a_close_is_sent_again() {
    let cases = [
        ("GET /, GET /crossed", "200 200", "0 GET /, 0 GET /crossed, 1 GET /crossed", 1),
        ("GET /, GET /drop", "200 failed", "0 GET /, 0 GET /drop, 1 GET /drop", 1),
        ("GET /drop", "failed", "0 GET /drop", 0),
        ("GET /, GET /late", "200 failed", "0 GET /, 0 GET /late", 0),
        ("GET /, GET /begun", "200 failed", "0 GET /, 0 GET /begun", 0),
        ("GET /, POST /crossed", "200 crossed", "0 GET /, 0 POST /crossed", 0),
        ("GET /, POST /late", "200 failed", "0 GET /, 0 POST /late", 0),
        ("GET /error, GET /late", "500 200", "0 GET /error, 0 GET /late, 1 GET /late", 1),
    ];
    join_all(cases.map(assert_script)).await;
}

#[tokio::test]
async fn a_connection_like_one_that_the_server_has_closed_is_not_reused() {
    let cases = [
        (
            "GET /, idle, POST /crossed, GET /, idle, POST /crossed",
            "200 crossed 200 200",
            "0 GET /, 0 POST /crossed, 1 GET /, 2 POST /crossed",
            0,
        ),
        (
            "GET /error, POST /crossed, GET /error, POST /, GET /",
            "500 crossed 500 200 200",
            "0 GET /error, 0 POST /crossed, 1 GET /error, 2 POST /, 2 GET /",
            0,
        ),
    ];
    join_all(cases.map(assert_script)).await;
}

#[tokio::test]
async fn truncated_responses_are_failures() {
    for fault in [
        ServerFault::TruncatedBody(false),
        ServerFault::TruncatedBody(true),
        ServerFault::RespondToOneIn(1_000),
    ] {
        run_with_and_without_threads(fault.clone(), async |transport, node, _| {
            for _ in 0..5 {
                assert!(get_test_item(transport, node).await.is_err(), "{fault:?}");
                assert!(put_test_item(transport, node, "a").await.is_err(), "{fault:?}");
            }
        })
        .await;
    }
}

#[tokio::test]
async fn unusual_responses_are_returned_unchanged() {
    run_with_and_without_threads(ServerFault::Bodiless, async |transport, node, _| {
        for _ in 0..5 {
            let read = get_test_item(transport, node).await;
            let written = put_test_item(transport, node, "a").await;
            assert_eq!((read.unwrap().status, written.unwrap().status), (304, 204));
        }
    })
    .await;
    run_with_and_without_threads(ServerFault::ControlCharacters, async |transport, node, _| {
        let reply = get_test_item(transport, node).await.unwrap();
        assert!(reply.status == 500 && reply.unmasked_text().unwrap().contains("disk | full"));
    })
    .await;
    run_with_and_without_threads(
        ServerFault::FixedBody("No cluster leader"),
        async |transport, node, _| {
            let reply = get_test_item(transport, node).await.unwrap();
            assert_eq!((reply.status, reply.unmasked_text()), (200, Some("No cluster leader")));
        },
    )
    .await;
    for (after, wait_s) in
        [("7", Some(7)), ("99999999999", Some(99_999_999_999)), ("-1", Some(0)), ("soon", None)]
    {
        run_with_and_without_threads(ServerFault::RetryAfter(after), async |transport, node, _| {
            let reply = get_test_item(transport, node).await.unwrap();
            assert_eq!(reply.retry_after.map(|wait| wait.0 / 1_000_000), wait_s);
        })
        .await;
    }
    let (far, seen_there) = start_faulty_server(ServerFault::None).await;
    run_with_and_without_threads(
        ServerFault::RedirectToOrigin(far.clone()),
        async |transport, node, _| {
            let reply = get_test_item(transport, node).await.unwrap();
            assert!(reply.redirect && reply.leader == Some(far.as_str().into()), "{reply:?}");
        },
    )
    .await;
    assert_eq!(FaultyServerState::read_counter(&seen_there.connections), 0);
}

#[tokio::test]
async fn immediate_failure_yields_to_other_tasks() {
    let transport = single_node_transport("http://127.0.0.1:9", 0);
    let client = async {
        for _ in 0..1_000 {
            // The plan does not name this address, so the request fails without any wait.
            assert!(get_test_item(&transport, "http://127.0.0.1:10").await.is_err());
        }
    };
    let other = tokio::task::yield_now();
    LocalSet::new()
        .run_until(async {
            tokio::select! {
                biased;
                () = client => panic!("the client has kept the thread"),
                () = other => {}
            }
        })
        .await;
}

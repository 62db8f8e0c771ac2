//! The native client at servers with one fault each.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
use std::time::Duration;

use common::single_node_transport;
use faulty_server::{FaultyServerState, ServerFault, start_faulty_server};
use fwit_engine::environment::Transport as _;
use fwit_engine::environment::{TransportError, TransportResponse};
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::protocol::{HttpMethod, ProtocolRequest};
use fwit_test_support::faulty_server;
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

#[tokio::test]
async fn a_dropped_request_is_sent_again_only_if_it_is_a_read_after_an_idle_time() {
    run_with_and_without_threads(ServerFault::DropSecondRequest, async |transport, node, seen| {
        let (mut reads_failed, mut writes_failed) = (0, 0);
        for _ in 0..20 {
            reads_failed += u64::from(get_test_item(transport, node).await.is_err());
        }
        assert!(reads_failed > 0, "a busy connection was not idle");
        let retries = transport.own_requests().retries;
        for _ in 0..8 {
            tokio::time::sleep(Duration::from_millis(60)).await;
            writes_failed += u64::from(put_test_item(transport, node, "a").await.is_err());
        }
        assert!(writes_failed > 0 && FaultyServerState::read_counter(&seen.writes) <= 8);
        assert_eq!(transport.own_requests().retries, retries, "no write came twice");
        for _ in 0..8 {
            tokio::time::sleep(Duration::from_millis(60)).await;
            let _response = get_test_item(transport, node).await;
        }
        assert!(transport.own_requests().retries > retries);
    })
    .await;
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

//! The native client at servers with one fault each.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
use fwit_test_support::faulty;

use std::time::Duration;

use fwit_engine::environment::{NoAnswer, Reply};
use fwit_model::protocol::{Method, Request};
use fwit_native::transport::NativeTransport;
use tokio::task::LocalSet;

use common::transport;
use faulty::{Fault, Seen, serve};

async fn get(transport: &NativeTransport, node: &str) -> Result<Reply, NoAnswer> {
    common::send(transport, node, &Request::get("/items/k?v=1"), false).await
}

async fn put(transport: &NativeTransport, node: &str, value: &str) -> Result<Reply, NoAnswer> {
    let body = value.into();
    let request =
        Request { method: Method::Put, body, safe: false, ..Request::get("/items/k?v=1") };
    common::send(transport, node, &request, false).await
}

/// Runs a test with the requests on its own thread, and on two others.
async fn both(fault: Fault, test: impl AsyncFn(&NativeTransport, &str, &Seen)) {
    for threads in [0, 2] {
        let (node, seen) = serve(fault.clone()).await;
        let transport = transport(&node, None, threads);
        LocalSet::new().run_until(test(&transport, &node, &seen)).await;
    }
}

#[tokio::test]
async fn servers_with_habits_of_their_own_cost_no_errors() {
    for fault in [
        Fault::None,
        Fault::Close,
        Fault::Http10,
        Fault::Early,
        Fault::Gzip,
        Fault::Chunks,
        Fault::Slash(301),
        Fault::Slash(307),
        Fault::Slash(308),
        Fault::Slow(Duration::from_millis(3)),
    ] {
        both(fault.clone(), async |transport, node, seen| {
            for n in 0..10 {
                let written = put(transport, node, &format!("value {n}")).await;
                assert_eq!(written.map(|reply| reply.status), Ok(200), "{fault:?}");
                let read = get(transport, node).await.unwrap();
                let text = format!("{{\"value\":\"value {n}\"}}");
                assert_eq!(read.text, Some(text.clone()), "{fault:?}");
                assert_eq!(read.bytes, text.len() as u64);
            }
            let hops = if matches!(fault, Fault::Slash(_)) { 2 } else { 1 };
            assert_eq!(Seen::value(&seen.requests), 20 * hops, "{fault:?}");
        })
        .await;
    }
}

#[tokio::test]
async fn a_connection_that_was_closed_while_it_was_idle_costs_nothing() {
    for (resets, threads) in [(false, 0), (true, 0), (false, 2)] {
        // On a thread of its own, so that it closes connections while this one is blocked.
        let (sender, server) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.unwrap().block_on(async {
                sender.send(serve(Fault::Idle(Duration::from_millis(5), resets)).await).unwrap();
                std::future::pending::<()>().await;
            });
        });
        let (node, seen) = server.recv().unwrap();
        let transport = transport(&node, None, threads);
        let work = async {
            for n in 1..20 {
                // Not even a write is lost, because the client sees that the connection is closed.
                assert_eq!(put(&transport, &node, "a").await.unwrap().status, 200);
                while Seen::value(&seen.closed) < n {
                    std::thread::sleep(Duration::from_millis(1));
                }
            }
        };
        LocalSet::new().run_until(work).await;
    }
}

#[tokio::test]
async fn reads_are_sent_again_and_writes_are_not() {
    for fault in [Fault::Swallows, Fault::Every(1)] {
        both(fault.clone(), async |transport, node, seen| {
            for _ in 0..20 {
                assert!(get(transport, node).await.is_ok(), "{fault:?}");
            }
            let mut failed = 0;
            for _ in 0..20 {
                failed += u32::from(put(transport, node, "a").await.is_err());
            }
            assert!(Seen::value(&seen.writes) <= 20, "no write came twice");
            assert!(failed > 0 || matches!(fault, Fault::Every(_)));
        })
        .await;
    }
}

#[tokio::test]
async fn answers_that_break_off_are_failures() {
    for fault in [Fault::Cut(false), Fault::Cut(true), Fault::Answers(1_000)] {
        both(fault.clone(), async |transport, node, _| {
            for _ in 0..5 {
                assert!(get(transport, node).await.is_err(), "{fault:?}");
                assert!(put(transport, node, "a").await.is_err(), "{fault:?}");
            }
        })
        .await;
    }
}

#[tokio::test]
async fn odd_answers_are_read_as_they_are() {
    both(Fault::Bodiless, async |transport, node, _| {
        for _ in 0..5 {
            let (read, written) = (get(transport, node).await, put(transport, node, "a").await);
            assert_eq!((read.unwrap().status, written.unwrap().status), (304, 204));
        }
    })
    .await;
    both(Fault::Odd, async |transport, node, _| {
        let reply = get(transport, node).await.unwrap();
        assert!(reply.status == 500 && reply.text.unwrap().contains("disk | full"));
    })
    .await;
    both(Fault::Text("No cluster leader"), async |transport, node, _| {
        let reply = get(transport, node).await.unwrap();
        assert_eq!((reply.status, reply.text.as_deref()), (200, Some("No cluster leader")));
    })
    .await;
    for (after, wait_s) in
        [("7", Some(7)), ("99999999999", Some(99_999_999_999)), ("-1", Some(0)), ("soon", None)]
    {
        both(Fault::Retry(after), async |transport, node, _| {
            let reply = get(transport, node).await.unwrap();
            assert_eq!(reply.retry_after.map(|wait| wait.0 / 1_000_000), wait_s);
        })
        .await;
    }
    let (far, seen_there) = serve(Fault::None).await;
    both(Fault::Away(far.clone()), async |transport, node, _| {
        let reply = get(transport, node).await.unwrap();
        assert!(reply.redirect && reply.leader.as_deref() == Some(far.as_str()), "{reply:?}");
    })
    .await;
    assert_eq!(Seen::value(&seen_there.connections), 0);
}

#[tokio::test]
async fn a_failure_that_comes_at_once_lets_others_run() {
    let transport = transport("http://127.0.0.1:9", None, 0);
    let client = async {
        for _ in 0..1_000 {
            // The plan does not name this address, so the request fails without any wait.
            assert!(get(&transport, "http://127.0.0.1:10").await.is_err());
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

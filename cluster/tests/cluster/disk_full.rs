//! A node with a full disk reports that, refuses requests, and forwards none to itself.

use std::time::Duration;

use futures_util::StreamExt;
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::Message;

use crate::events::{EventSocket, subscribe};
use crate::harness::{TestCluster, find_free_port_block, header_value};

/// 8 MiB: enough for an empty log, and full after a few dozen large values.
const FILE_SIZE_LIMIT_BLOCKS: u32 = 16_384;

async fn ping_all_nodes(c: &TestCluster) -> Vec<Value> {
    let mut pings = Vec::new();
    for index in 0..3 {
        pings.push(c.get_api(index, "ping").await.json().await.unwrap());
    }
    pings
}

/// The code with which the server closes a stream.
async fn wait_for_close_code(socket: &mut EventSocket) -> u16 {
    let message = tokio::time::timeout(Duration::from_secs(20), socket.next()).await;
    match message.expect("it ends").expect("it ends with a reason").unwrap() {
        Message::Close(Some(frame)) => frame.code.into(),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn full_disk_is_reported_and_no_acknowledged_write_is_lost() {
    let folder = tempfile::tempdir().unwrap();
    let port = find_free_port_block();
    let mut acknowledged = Vec::new();
    {
        let c = TestCluster::start_with_file_size_limit(
            FILE_SIZE_LIMIT_BLOCKS,
            port,
            folder.path(),
            &["--write-timeout-ms=1000"],
        );
        let value = "x".repeat(200_000);
        let mut sockets = Vec::new();
        for index in 0..3 {
            sockets.push(subscribe(&c, index, "topic=t").await.unwrap());
        }
        let mut number = 0;
        let mut stopped = Vec::new();
        while stopped.is_empty() {
            assert!(number < 2000, "the disk never gets full");
            let before = ping_all_nodes(&c).await;
            for index in 0..3 {
                let key = format!("k{number}");
                number += 1;
                let response = c.post_api(index, "set", &json!({"key":key,"value":value})).await;
                let own_port = format!(":{}/", c.port + u16::try_from(index).unwrap());
                assert!(
                    !header_value(&response, "location").contains(&own_port),
                    "to itself: {before:?}"
                );
                match response.status().as_u16() {
                    200 => acknowledged.push(key),
                    307 | 500 | 502 | 503 => {}
                    code => panic!("{code}"),
                }
            }
            stopped = ping_all_nodes(&c).await;
            for (index, ping) in stopped.iter_mut().enumerate() {
                ping["index"] = index.into();
            }
            stopped.retain(|ping| ping["status"] != "ok" && ping["status"] != "no majority");
        }

        for ping in stopped {
            let index = usize::try_from(ping["index"].as_u64().unwrap()).unwrap();
            let status = ping["status"].as_str().unwrap();
            assert!(status.starts_with("stopped: ") && status.len() > 20, "{ping}");
            assert_eq!(ping["role"], "stopped");
            for field in ["leader", "leader_url", "leader_node"] {
                assert_eq!(ping[field], "", "{field}");
            }
            let body = json!({"key":"k","value":"v","topic":"t"});
            for path in ["set", "cache/set", "events", "bump", "blob/delete"] {
                let response = c.post_api(index, path, &body).await;
                assert_eq!(response.status(), 503, "{path}");
                let text = response.text().await.unwrap();
                assert!(text.contains("consensus has stopped (") && text.len() > 80, "{text}");
            }
            let read = c.get_api(index, &format!("get?key={}", acknowledged[0])).await;
            assert_eq!(read.status(), 503, "its state would be old for ever");
            assert_eq!(wait_for_close_code(&mut sockets[index]).await, 1011);
            assert_eq!(subscribe(&c, index, "topic=t").await.err(), Some(503));
            assert_eq!(c.fetch_metric_value(index, "fwit_role{role=\"stopped\"}").await, 1.0);
            assert_eq!(c.fetch_metric_value(index, "fwit_role{role=\"leader\"}").await, 0.0);
        }
    }
    assert!(!acknowledged.is_empty());
    // With free space, the nodes continue with their data.
    let c = TestCluster::start_with_port_and_data(port, folder.path(), &[]);
    let leader = c.wait_for_leader().await;
    for key in &acknowledged {
        let response = c.get_api(leader, &format!("get?key={key}")).await;
        assert_eq!(response.status(), 200, "{key} was acknowledged");
        assert_eq!(response.bytes().await.unwrap().len(), 200_000 + 12);
    }
    assert_eq!(c.post_api(leader, "set", &json!({"key":"k","value":"v"})).await.status(), 200);
}

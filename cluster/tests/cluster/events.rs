//! Events reach the subscribers of every node, once and in order, wherever they were published.

use std::time::Duration;

use futures_util::StreamExt;
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::Message;

use crate::harness::{TestCluster, poll_until};

pub type EventSocket =
    tokio_tungstenite::WebSocketStream<tokio_tungstenite::MaybeTlsStream<tokio::net::TcpStream>>;

/// A stream of events, or the status of the refusal. 0 means that the connection failed.
pub async fn subscribe(c: &TestCluster, index: usize, query: &str) -> Result<EventSocket, u16> {
    let url = c.api_url(index, &format!("events/subscribe?{query}")).replace("http://", "ws://");
    match tokio_tungstenite::connect_async(url).await {
        Ok((socket, _)) => Ok(socket),
        Err(tokio_tungstenite::tungstenite::Error::Http(response)) => {
            Err(response.status().as_u16())
        }
        Err(tokio_tungstenite::tungstenite::Error::Io(_)) => Err(0),
        Err(error) => panic!("{error}"),
    }
}

async fn next_event(socket: &mut EventSocket) -> Value {
    loop {
        let message = tokio::time::timeout(Duration::from_secs(20), socket.next()).await;
        match message.expect("an event").expect("an open stream").unwrap() {
            Message::Text(text) => return serde_json::from_str(&text).unwrap(),
            Message::Ping(_) | Message::Pong(_) => {}
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn events_reach_every_subscriber_once_and_in_order() {
    let c = TestCluster::start(&["--writes=forward"]);
    let mut sockets = Vec::new();
    for index in 0..3 {
        sockets.push(subscribe(&c, index, "topic=t").await.unwrap());
    }
    let mut elsewhere = subscribe(&c, 0, "topic=other").await.unwrap();
    let (publishers, each) = (3, 20);
    let publish = |publisher: usize| {
        let c = &c;
        async move {
            for number in 0..each {
                let body = json!({"topic":"t","data":{"p":publisher,"n":number}});
                assert_eq!(c.post_api(publisher, "events", &body).await.status(), 200);
            }
        }
    };
    futures_util::future::join_all((0..publishers).map(publish)).await;
    assert_eq!(c.post_api(0, "events", &json!({"topic":"t","data":"last"})).await.status(), 200);
    assert_eq!(c.post_api(0, "events", &json!({"topic":"other"})).await.status(), 200);

    let mut orders = Vec::new();
    for socket in &mut sockets {
        let mut counts = vec![0; publishers];
        let mut order = Vec::new();
        loop {
            let event = next_event(socket).await;
            assert_eq!(event["topic"], "fwit:t");
            let at = event["emitted_at"].as_str().unwrap();
            assert_eq!(at.len(), "2026-11-21T00:14:00.496738334Z".len(), "nanoseconds: {at}");
            if event["data"] == "last" {
                break;
            }
            let publisher = usize::try_from(event["data"]["p"].as_u64().unwrap()).unwrap();
            assert_eq!(event["data"]["n"], counts[publisher], "in order, once");
            counts[publisher] += 1;
            order.push(event["data"].to_string());
        }
        assert_eq!(counts, vec![each; publishers]);
        orders.push(order);
    }
    assert!(orders.iter().all(|order| *order == orders[0]), "the same order at every node");
    assert_eq!(next_event(&mut elsewhere).await["data"], Value::Null, "only its own topic");
}

#[tokio::test]
async fn browsers_may_give_the_key_in_the_query() {
    let key = "insi_ab+c/d==";
    let c = TestCluster::start(&["--nodes=1", &format!("--api-key={key}")]);
    for query in ["topic=t", "topic=t&key=wrong", "topic=t&token="] {
        assert_eq!(subscribe(&c, 0, query).await.err(), Some(401), "{query}");
    }
    for query in [format!("topic=t&key={key}"), "topic=t&token=insi_ab%2Bc%2Fd%3D%3D".to_owned()] {
        assert!(subscribe(&c, 0, &query).await.is_ok(), "{query}");
    }
    // Other routes ignore the key in the query.
    assert_eq!(c.get_api(0, &format!("get?key={key}")).await.status(), 401);
}

/// Subscribes at a starting node as soon as it accepts subscribers.
async fn subscribe_when_ready(c: &TestCluster, index: usize) -> EventSocket {
    let mut socket = None;
    poll_until(&format!("{} takes a subscriber", c.nodes[index].name), async || {
        match subscribe(c, index, "topic=t").await {
            Ok(accepted) => socket = Some(accepted),
            Err(code) => assert!([0, 503].contains(&code), "{code}"),
        }
        socket.is_some()
    })
    .await;
    socket.unwrap()
}

async fn publish_at_leader(c: &TestCluster, data: &str) {
    let leader = c.wait_for_leader().await;
    let response = c.post_api(leader, "events", &json!({"topic":"t","data":data})).await;
    assert_eq!(response.status(), 200, "{data}");
}

#[tokio::test]
async fn restarted_node_sends_no_old_events() {
    let mut c = TestCluster::start(&[]);
    let leader = c.wait_for_leader().await;
    let restarted = c.find_follower().await;
    let requests = (0..100).map(|n| {
        let c = &c;
        let body = json!({"topic":"t","data":n});
        async move { c.post_api(leader, "events", &body).await.status() }
    });
    for status in futures_util::future::join_all(requests).await {
        assert_eq!(status, 200);
    }

    c.kill_node(restarted);
    c.restart_node(restarted);
    let mut socket = subscribe_when_ready(&c, restarted).await;
    publish_at_leader(&c, "first").await;
    assert_eq!(next_event(&mut socket).await["data"], "first", "neither replayed nor caught up");
    publish_at_leader(&c, "second").await;
    assert_eq!(next_event(&mut socket).await["data"], "second");

    // A single node can't know what it has missed.
    for index in 0..3 {
        c.kill_node(index);
    }
    c.restart_node(restarted);
    let mut refusal = 0;
    poll_until("the node answers", async || {
        refusal = subscribe(&c, restarted, "topic=t").await.expect_err("it is not caught up");
        refusal != 0
    })
    .await;
    assert_eq!(refusal, 503);
    for index in (0..3).filter(|index| *index != restarted) {
        c.restart_node(index);
    }
    let mut socket = subscribe_when_ready(&c, restarted).await;
    publish_at_leader(&c, "third").await;
    assert_eq!(next_event(&mut socket).await["data"], "third");
}

#[tokio::test]
async fn resumed_node_delivers_events_published_during_the_pause() {
    let c = TestCluster::start(&["--faults"]);
    let leader = c.wait_for_leader().await;
    let paused = c.find_follower().await;
    let mut socket = subscribe(&c, paused, "topic=t").await.unwrap();
    let fault = async |fault_name: &str| {
        let url = c.public_url(paused, &format!("/fault/{fault_name}"));
        assert_eq!(c.client.post(url).send().await.unwrap().status(), 200);
    };
    fault("pause").await;
    for n in 0..100 {
        let response = c.post_api(leader, "events", &json!({"topic":"t","data":n})).await;
        assert_eq!(response.status(), 200);
    }
    fault("resume").await;
    for n in 0..100 {
        assert_eq!(next_event(&mut socket).await["data"], n);
    }
}

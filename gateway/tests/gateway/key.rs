//! Tests that the API key reaches the node, and nobody else.

use crate::harness::{
    API_KEY, GatewayProcess, KEY_ENV_VAR, assert_readable_by_page, startup_failure_output,
};
use crate::node::MockNode;

#[tokio::test]
async fn the_node_gets_the_key_and_the_page_does_not() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &["--key-env", KEY_ENV_VAR]);
    gateway.get_as_page("/a").await;
    assert_eq!(node.take_only_request().headers["authorization"], format!("Bearer {API_KEY}"));
    let request = gateway.page_request("GET", "/a").header("authorization", "Bearer mine");
    request.send().await.unwrap();
    let seen = node.take_only_request();
    assert_eq!(seen.headers.get_all("authorization").iter().count(), 1);
    assert_eq!(
        seen.headers["authorization"],
        format!("Bearer {API_KEY}"),
        "in place of the page's"
    );
    // The node gets the key even if the client lists its header in `Connection`.
    let dropped = gateway.page_request("GET", "/a").header("connection", "authorization");
    dropped.send().await.unwrap();
    assert_eq!(node.take_only_request().headers["authorization"], format!("Bearer {API_KEY}"));

    let leaking = gateway.get_as_page("/key").await;
    assert_readable_by_page(&leaking, "a node that gives the key away");
    assert!(!leaking.headers().contains_key("x-given-authorization"));
    assert!(!gateway.stop_and_read_output().contains(API_KEY));
}

#[tokio::test]
async fn key_header_and_prefix_are_configurable() {
    let node = MockNode::start().await;
    for (flags, name, value) in [
        (&["--key-header=X-Api-Key"][..], "x-api-key", API_KEY.to_owned()),
        (&["--key-header=X-Api-Key", "--key-prefix=Key "], "x-api-key", format!("Key {API_KEY}")),
        (&["--key-prefix="], "authorization", API_KEY.to_owned()),
    ] {
        let gateway =
            GatewayProcess::start(&[&node.url], &[&["--key-env", KEY_ENV_VAR], flags].concat());
        gateway.get_as_page("/a").await;
        assert_eq!(node.take_only_request().headers[name], value);
        assert!(
            !gateway.get_as_page("/key").await.headers().contains_key(format!("x-given-{name}"))
        );
        node.take_only_request();
    }
}

#[tokio::test]
async fn without_a_key_the_page_sends_its_own() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &[]);
    gateway.page_request("GET", "/a").header("authorization", "Bearer mine").send().await.unwrap();
    assert_eq!(node.take_only_request().headers["authorization"], "Bearer mine");
}

#[tokio::test]
async fn gateway_messages_never_contain_key() {
    let node = MockNode::start().await;
    let flags = ["--key-env", KEY_ENV_VAR];
    let gateway = GatewayProcess::start(&[&node.url, "http://127.0.0.1:1"], &flags);
    let host = gateway.page_request("GET", "/a").header("host", format!("{API_KEY}.test"));
    let origin = gateway
        .request_without_origin("GET", "/a")
        .header("origin", format!("http://{API_KEY}.test"));
    let to = format!("https://{API_KEY}.test/");
    let leader = gateway.page_request("GET", "/redirect/307").header("to", to);
    let down = gateway.client.get(format!("{}/{API_KEY}", gateway.node_url(1)));
    let down = down.header("origin", crate::harness::PAGE_ORIGIN);
    for (request, code) in [(host, 421), (origin, 403), (leader, 503), (down, 502)] {
        let response = request.send().await.unwrap();
        assert_eq!(response.status().as_u16(), code);
        assert!(!format!("{:?}", response.headers()).contains(API_KEY), "{response:?}");
        let text = response.text().await.unwrap();
        assert!(!text.contains(API_KEY), "{text}");
        assert_eq!(text.lines().count(), 1, "{text}");
    }
    assert!(!gateway.stop_and_read_output().contains(API_KEY));
    for flags in [
        &["--key-env", KEY_ENV_VAR, "--token", "--page", API_KEY][..],
        &["--key-env", KEY_ENV_VAR, "--token", "--node", &format!("{API_KEY}=x")],
        &["--key-env", KEY_ENV_VAR, "--token", "--allow-origin", API_KEY],
        &["--key-env", KEY_ENV_VAR, "--token", "--ca", API_KEY],
    ] {
        let text = startup_failure_output(&[&["--node=a=https://127.0.0.1:1"], flags].concat());
        assert!(!text.contains(API_KEY) && text.contains("…"), "{text}");
    }
}

#[test]
fn reports_missing_key_variable() {
    let text =
        startup_failure_output(&["--node=a=http://h", "--token", "--key-env=NO_SUCH_VARIABLE"]);
    assert!(text.contains("NO_SUCH_VARIABLE: there is no such variable"), "{text}");
}

#[tokio::test]
async fn with_an_admin_address_a_client_keeps_its_own_key() {
    let node = MockNode::start().await;
    let admin = MockNode::start().await;
    let flag = format!("--admin=n1={}", admin.url);
    let gateway = GatewayProcess::start(&[&node.url], &["--key-env", KEY_ENV_VAR, &flag]);
    gateway.page_request("GET", "/a").header("authorization", "Bearer mine").send().await.unwrap();
    assert_eq!(node.take_only_request().headers["authorization"], "Bearer mine");
    let address = gateway.printed_text_after("gateway: n1 admin ").split(' ').next().unwrap();
    let request = gateway.page_request("POST", "/").build().unwrap();
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    client
        .post(format!("{address}/create"))
        .headers(request.headers().clone())
        .send()
        .await
        .unwrap();
    assert_eq!(admin.take_only_request().headers["authorization"], format!("Bearer {API_KEY}"));
    assert!(
        startup_failure_output(&["--node=n1=http://a:1", "--admin=n2=http://a:2"])
            .contains("no --node")
    );
    let twice = ["--node=n1=http://a:1", "--admin=n1=http://a:1", "--admin=n1=http://a:2"];
    assert!(startup_failure_output(&twice).contains("give it once"));
}

#[tokio::test]
async fn a_program_that_forges_the_origin_can_not_use_the_key() {
    let node = MockNode::start().await;
    let gateway = GatewayProcess::start(&[&node.url], &["--key-env", KEY_ENV_VAR]);
    let without_token = format!("http://127.0.0.1:{}/a", gateway.node_port(0));
    let request = gateway.client.get(without_token).header("origin", crate::harness::PAGE_ORIGIN);
    assert_eq!(request.send().await.unwrap().status(), 403);
    gateway.get_as_page("/b").await;
    node.take_only_request();
}

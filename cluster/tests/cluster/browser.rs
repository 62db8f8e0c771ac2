//! What pages need: CORS on every kind of response, preflights, timing and host names. Also the
//! protection against foreign pages.

use reqwest::{Method, Response};
use serde_json::json;

use crate::harness::{TestCluster, header_value, server_timing_ms};

fn assert_cors_readable(response: &Response, label: &str) {
    assert_eq!(header_value(response, "access-control-allow-origin"), "*", "{label}");
    assert_eq!(header_value(response, "timing-allow-origin"), "*", "{label}");
    let exposed = header_value(response, "access-control-expose-headers");
    for name in ["Location", "Retry-After", "X-Served-By", "X-Blob-Already-Exists", "Server-Timing"]
    {
        assert!(exposed.contains(name), "{label}: {name}");
    }
    assert!(header_value(response, "x-served-by").starts_with('n'), "{label}");
    assert!(server_timing_ms(response) >= 0.0, "{label}");
}

#[tokio::test]
async fn every_response_is_readable_from_any_origin() {
    let c = TestCluster::start(&["--api-key=s3cret", "--rate=1"]);
    let with_key =
        |request: reqwest::RequestBuilder| request.header("authorization", "Bearer s3cret");
    let is_leader = async |index: usize| {
        let response = with_key(c.client.get(c.api_url(index, "ping"))).send().await.unwrap();
        response.json::<serde_json::Value>().await.unwrap()["role"] == "leader"
    };
    let mut leader = 0;
    for index in 0..3 {
        if is_leader(index).await {
            leader = index;
        }
    }
    let follower = (leader + 1) % 3;

    let preflight = c
        .client
        .request(Method::OPTIONS, c.api_url(leader, "set"))
        .header("origin", "https://page.test")
        .header("access-control-request-private-network", "true")
        .send()
        .await
        .unwrap();
    assert_eq!(preflight.status(), 204, "before the key is asked for");
    assert_cors_readable(&preflight, "204");
    assert!(header_value(&preflight, "access-control-allow-methods").contains("POST"));
    let allowed = header_value(&preflight, "access-control-allow-headers");
    assert!(allowed.contains("Authorization") && allowed.contains("Content-Type"));
    assert_eq!(header_value(&preflight, "access-control-max-age"), "7200");
    assert_eq!(header_value(&preflight, "access-control-allow-private-network"), "true");
    let plain = c.send_options_request(c.api_url(leader, "set")).await;
    assert_eq!(
        header_value(&plain, "access-control-allow-private-network"),
        "",
        "only when asked for"
    );

    let refused = c.get_api(leader, "get?key=k").await;
    assert_eq!(refused.status(), 401);
    assert_cors_readable(&refused, "401");
    assert_eq!(refused.text().await.unwrap(), "Unauthorized\n");
    let wrong = c
        .client
        .get(c.api_url(leader, "ping"))
        .header("authorization", "wrong")
        .send()
        .await
        .unwrap();
    assert_eq!(wrong.status(), 401);
    assert_cors_readable(&wrong, "401 of ping");
    assert_eq!(
        wrong.json::<serde_json::Value>().await.unwrap()["error_type"],
        "AUTHENTICATION_FAILED"
    );

    let bare = c.client.get(c.api_url(follower, "get?key=k")).header("authorization", "s3cret");
    let absent = bare.send().await.unwrap();
    assert_eq!(absent.status(), 404, "the bare key is enough");
    assert_cors_readable(&absent, "404");
    let limited = with_key(c.client.get(c.api_url(follower, "get?key=k"))).send().await.unwrap();
    assert_eq!(limited.status(), 429);
    assert_cors_readable(&limited, "429");
    assert!(header_value(&limited, "retry-after").parse::<u32>().unwrap() >= 1);

    let other = (leader + 2) % 3;
    let body = json!({"key":"k","value":"v"}).to_string();
    let redirected =
        with_key(c.client.post(c.api_url(other, "set"))).body(body).send().await.unwrap();
    assert_eq!(redirected.status(), 307);
    assert_cors_readable(&redirected, "307");
    let unknown_route =
        with_key(c.client.get(c.public_url(leader, "/no/such"))).send().await.unwrap();
    assert_eq!(unknown_route.status(), 404);
    assert_cors_readable(&unknown_route, "404 of no route");
    let bad = with_key(c.client.post(c.api_url(leader, "set"))).body("{").send().await.unwrap();
    assert_eq!(bad.status(), 400);
    assert_cors_readable(&bad, "400");
}

#[tokio::test]
async fn redirects_keep_host_and_query_and_foreign_hosts_are_rejected() {
    let c = TestCluster::start(&["--allow-host=demo.test"]);
    let leader = c.wait_for_leader().await;
    let follower = c.find_follower().await;
    let send_write = async |host: &str| {
        let request = c.client.post(c.api_url(follower, "set?a=1&b=%20")).header("host", host);
        request.body(json!({"key":"k","value":"v"}).to_string()).send().await.unwrap()
    };
    let port = c.port + u16::try_from(leader).unwrap();
    for name in ["127.0.0.1", "localhost", "l3.localhost", "[::1]", "demo.test"] {
        let response = send_write(&format!("{name}:9999")).await;
        assert_eq!(response.status(), 307, "{name}");
        assert_eq!(
            header_value(&response, "location"),
            format!("http://{name}:{port}/db/api/v1/set?a=1&b=%20")
        );
    }
    for name in ["evil.test", "localhost.evil.test", "10.0.0.1:80"] {
        let response = send_write(name).await;
        assert_eq!(response.status(), 421, "{name}");
        assert!(response.text().await.unwrap().contains("--allow-host"));
    }
    // A client that follows the redirect sends the body again.
    let following = reqwest::Client::builder().no_proxy().build().unwrap();
    let body = json!({"key":"k","value":"followed"}).to_string();
    let response = following.post(c.api_url(follower, "set")).body(body).send().await.unwrap();
    assert_eq!(response.status(), 200);
    assert_eq!(header_value(&response, "x-served-by"), c.nodes[leader].name);
    c.wait_for_value(follower, "k", "followed").await;
}

#[tokio::test]
async fn nodes_listen_on_both_loopbacks_and_keep_connections() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    let c = TestCluster::start(&["--nodes=1"]);
    let mut addresses = vec![format!("127.0.0.1:{}", c.port)];
    if std::net::TcpListener::bind("[::1]:0").is_ok() {
        addresses.push(format!("[::1]:{}", c.port));
    }
    for address in addresses {
        let mut stream = tokio::net::TcpStream::connect(&address).await.unwrap();
        let request = format!("GET /ping HTTP/1.1\r\nHost: {address}\r\n\r\n");
        for _ in 0..2 {
            stream.write_all(request.as_bytes()).await.unwrap();
            let mut seen = Vec::new();
            while !seen.ends_with(b"}\n") {
                assert!(stream.read_buf(&mut seen).await.unwrap() > 0, "closed by the node");
            }
            assert!(seen.starts_with(b"HTTP/1.1 200 OK"));
        }
    }
}

//! Tests the nginx and Caddy configurations of docs/reference/browser-access.md in front of etcd.
#![cfg(unix)]

use std::time::Duration;

use fwit_e2e::EtcdCluster;
use fwit_e2e::cluster::find_free_port_range;

use crate::support::server_process::{ServerProcess, code_block, wait_until_listening};

const PROXIES_DOC: &str = include_str!("../../../../docs/reference/browser-access.md");
const PROXY_TIMEOUT: Duration = Duration::from_secs(30);

/// A configuration from docs/reference/browser-access.md, changed to use ports that are free here.
fn proxy_config_from_docs(kind: &str, etcd: &EtcdCluster, first_port: u16) -> String {
    let mut text = code_block(PROXIES_DOC, kind).to_owned();
    let nodes = etcd.plan_nodes_json();
    for (i, (proxy_port, etcd_port)) in
        [(8101, 2379), (8102, 22379), (8103, 32379)].into_iter().enumerate()
    {
        let url = nodes[i]["url"].as_str().unwrap();
        let port = url.rsplit(':').next().unwrap();
        let free = first_port + i as u16;
        for separator in [":", " "] {
            text = text.replace(&format!("{separator}{proxy_port}"), &format!("{separator}{free}"));
        }
        text = text.replace(&format!("127.0.0.1:{etcd_port}"), &format!("127.0.0.1:{port}"));
    }
    text
}

/// Waits until each port accepts connections, then checks the responses to requests like those of a
/// browser.
fn assert_cors_and_timing_headers(first_port: u16) {
    let client =
        reqwest::blocking::Client::builder().no_proxy().timeout(PROXY_TIMEOUT).build().unwrap();
    for port in first_port..first_port + 3 {
        let url = format!("http://127.0.0.1:{port}/v3/kv/range");
        wait_until_listening(port);
        let preflight = client
            .request(reqwest::Method::OPTIONS, &url)
            .header("Origin", "http://page.example")
            .header("Access-Control-Request-Method", "POST")
            .send()
            .unwrap();
        assert_eq!(preflight.status().as_u16(), 204);
        assert_eq!(preflight.headers()["access-control-max-age"], "86400");
        let post = |body: &'static str| {
            client.post(&url).header("Origin", "http://page.example").body(body).send().unwrap()
        };
        // A successful response, and an error.
        for (body, status) in [(r#"{"key":"YQ=="}"#, 200), ("{}", 400)] {
            let response = post(body);
            assert_eq!(response.status().as_u16(), status);
            for (name, origin) in [
                ("access-control-allow-origin", "http://127.0.0.1:8080"),
                ("timing-allow-origin", "*"),
            ] {
                let all: Vec<_> = response.headers().get_all(name).iter().collect();
                assert_eq!(all, [origin], "{name} of {status} at {port}");
            }
        }
    }
}

#[test]
fn nginx_config_adds_cors_and_timing_headers() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let first = find_free_port_range(3).unwrap();
    let config = proxy_config_from_docs("nginx", &etcd, first);
    let Some(_proxy) = ServerProcess::nginx(&config) else { return };
    assert_cors_and_timing_headers(first);
}

#[test]
fn caddy_config_adds_cors_and_timing_headers() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let first = find_free_port_range(3).unwrap();
    let config = proxy_config_from_docs("caddy", &etcd, first);
    let Some(_proxy) = ServerProcess::caddy(&config) else { return };
    assert_cors_and_timing_headers(first);
}

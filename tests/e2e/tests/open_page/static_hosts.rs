//! Serves the hosted page with the nginx and Caddy configurations of docs/hosting.md.
#![cfg(unix)]

use std::fs::{self, Permissions};
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;

use flate2::read::GzDecoder;
use fwit_e2e::PageServer;
use fwit_e2e::cluster::find_free_port_range;

use crate::open_page::dist::build_hosted_site;
use crate::support::server_process::{ServerProcess, code_block, wait_until_listening};

const HOSTING_PAGE: &str = include_str!("../../../../docs/hosting.md");

/// `start` gets the manual's configuration, and a port.
fn assert_page_is_served_compressed(
    language: &str,
    start: impl FnOnce(&str, u16) -> Option<ServerProcess>,
) {
    let (folder, build) = build_hosted_site(&PageServer::dist_folder().unwrap(), "fwit");
    // nginx's worker may belong to another user.
    fs::set_permissions(&folder, Permissions::from_mode(0o755)).unwrap();
    let recipe =
        code_block(HOSTING_PAGE, language).replace("/srv/fwit", folder.path().to_str().unwrap());
    let port = find_free_port_range(1).unwrap();
    let Some(_server) = start(&recipe, port) else { return };
    wait_until_listening(port);

    let client = reqwest::blocking::Client::builder().no_proxy().build().unwrap();
    let get = |path: &str| {
        let request = client.get(format!("http://127.0.0.1:{port}/fwit{path}"));
        request.header("Accept-Encoding", "gzip").send().unwrap().error_for_status().unwrap()
    };
    assert_eq!(get("").url().path(), "/fwit/");
    for name in ["page_bg.wasm", "page.js"] {
        let response = get(&format!("/{build}/{name}"));
        let content_type = response.headers()["content-type"].to_str().unwrap();
        assert_eq!(content_type == "application/wasm", name.ends_with("wasm"));
        let sent = response.bytes().unwrap();
        let mut unpacked = Vec::new();
        GzDecoder::new(&*sent).read_to_end(&mut unpacked).expect("it is compressed");
        assert!(unpacked == fs::read(folder.path().join(&build).join(name)).unwrap(), "{name}");
        assert!(sent.len() < unpacked.len() / 2, "{name}: {} bytes", sent.len());
    }
}

#[test]
fn nginx_compresses_the_page() {
    assert_page_is_served_compressed("nginx", |recipe, port| {
        let types = "types { text/html html; application/javascript js; application/wasm wasm; }";
        let server = format!("server {{ listen 127.0.0.1:{port}; {recipe} }}");
        ServerProcess::nginx(&format!("events {{}} http {{ access_log off; {types} {server} }}"))
    });
}

#[test]
fn caddy_compresses_the_page() {
    assert_page_is_served_compressed("caddyfile", |recipe, port| {
        let site = format!("http://127.0.0.1:{port} {{\nbind 127.0.0.1\n{recipe}}}\n");
        ServerProcess::caddy(&format!("{{\nadmin off\n}}\n{site}"))
    });
}

//! `page`: what a browser needs from the page's server, and which files clients can't get.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::time::Duration;

use crate::harness::{CLUSTER_BINARY, header_value, wait_or_kill};

/// A served folder, removed on drop.
struct TestPageServer {
    folder: tempfile::TempDir,
    child: Child,
    stdin: Option<ChildStdin>,
    origin: String,
}

impl TestPageServer {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let dist = folder.path().join("dist");
        std::fs::create_dir_all(dist.join("sub")).unwrap();
        std::fs::write(folder.path().join("secret.txt"), "secret").unwrap();
        std::fs::write(dist.join("index.html"), "<!DOCTYPE html>").unwrap();
        std::fs::write(dist.join("fwit_bg.wasm"), b"\0asm").unwrap();
        std::fs::write(dist.join("sub/a b.js"), "1").unwrap();
        let mut child = Command::new(CLUSTER_BINARY)
            .arg("page")
            .arg(&dist)
            .args(["--port=0", "--exit-on-stdin-eof"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let stdin = child.stdin.take();
        let mut line = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let origin = line.trim_end().strip_prefix("page: ").unwrap().to_owned();
        Self { folder, child, stdin, origin }
    }

    fn address(&self) -> &str {
        self.origin.strip_prefix("http://").unwrap()
    }

    fn connect(&self) -> TcpStream {
        let stream = TcpStream::connect(self.address()).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        stream
    }

    /// The whole response to a request line, which is sent unchanged.
    fn send_raw_request(&self, line: &str) -> String {
        let mut stream = self.connect();
        write!(stream, "{line} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }
}

impl Drop for TestPageServer {
    fn drop(&mut self) {
        drop(self.stdin.take());
        wait_or_kill(&mut self.child);
    }
}

#[tokio::test]
async fn serves_files_with_content_types_and_isolation_headers() {
    let site = TestPageServer::start();
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    for (path, kind, body) in [
        ("/", "text/html", "<!DOCTYPE html>"),
        ("/index.html?x=/../y", "text/html", "<!DOCTYPE html>"),
        ("/fwit_bg.wasm", "application/wasm", "\0asm"),
        ("/sub/a%20b.js", "text/javascript", "1"),
        ("/null", "text/plain; charset=utf-8", "null\n"),
    ] {
        let response = client.get(format!("{}{path}", site.origin)).send().await.unwrap();
        assert_eq!(
            (response.status().as_u16(), header_value(&response, "content-type")),
            (200, kind),
            "{path}"
        );
        assert_eq!(header_value(&response, "cache-control"), "no-cache");
        assert_eq!(header_value(&response, "timing-allow-origin"), "*");
        assert_eq!(header_value(&response, "cross-origin-opener-policy"), "same-origin");
        assert_eq!(header_value(&response, "cross-origin-embedder-policy"), "credentialless");
        assert_eq!(response.text().await.unwrap(), body, "{path}");
    }
    let head = client.head(format!("{}/fwit_bg.wasm", site.origin)).send().await.unwrap();
    assert_eq!((head.status().as_u16(), header_value(&head, "content-length")), (200, "4"));
    let posted = client.post(format!("{}/null", site.origin)).body("hello").send().await.unwrap();
    assert_eq!(posted.status(), 200);
    let deleted = client.delete(format!("{}/index.html", site.origin)).send().await.unwrap();
    assert_eq!(deleted.status(), 405);
    let other = site.origin.replace("127.0.0.1", "[::1]");
    assert_eq!(client.get(other).send().await.unwrap().status(), 200);
}

#[test]
fn nothing_outside_the_folder_is_served() {
    let site = TestPageServer::start();
    for path in [
        "/../secret.txt",
        "/%2e%2e/secret.txt",
        "/sub/../../secret.txt",
        "/..%2fsecret.txt",
        "//etc/passwd",
        "/..%5csecret.txt",
        "/sub/",
        "/nothing",
    ] {
        let response = site.send_raw_request(&format!("GET {path}"));
        assert!(response.starts_with("HTTP/1.1 404 "), "{path}: {response}");
        assert!(!response.contains("secret"), "{path}: {response}");
    }
}

#[test]
fn serves_many_open_connections_concurrently() {
    let site = TestPageServer::start();
    let mut connections: Vec<TcpStream> = (0..200).map(|_| site.connect()).collect();
    for _ in 0..2 {
        for connection in &mut connections {
            connection.write_all(b"HEAD / HTTP/1.1\r\nHost: x\r\n\r\n").unwrap();
        }
        for connection in &mut connections {
            let mut lines = BufReader::with_capacity(4096, connection).lines();
            assert_eq!(lines.next().unwrap().unwrap(), "HTTP/1.1 200 OK");
            assert!(lines.any(|line| line.unwrap().is_empty()));
        }
    }
}

#[test]
fn exits_on_stdin_eof_and_releases_its_port() {
    let mut site = TestPageServer::start();
    let address = site.address().to_owned();
    let port = address.rsplit_once(':').unwrap().1;
    let dist = site.folder.path().join("dist");
    let second = Command::new(CLUSTER_BINARY)
        .arg("page")
        .arg(&dist)
        .args(["--port", port])
        .output()
        .unwrap();
    let error = String::from_utf8(second.stderr).unwrap();
    assert!(
        !second.status.success() && error.contains(&format!("port {port} is taken")),
        "{error}"
    );
    drop(site.stdin.take());
    assert!(site.child.wait().unwrap().success());
    assert!(TcpStream::connect(address).is_err());
}

#[test]
fn a_folder_without_a_page_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let output = Command::new(CLUSTER_BINARY)
        .arg("page")
        .arg(folder.path())
        .arg("--port=0")
        .output()
        .unwrap();
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && error.contains("has no index.html"), "{error}");
}

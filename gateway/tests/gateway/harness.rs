//! Starts `fwit-gateway`, reads the lines that it prints, sends requests to it, and stops it.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::Duration;

use reqwest::{Client, Method, RequestBuilder, Response};

pub const GATEWAY_BINARY: &str = env!("CARGO_BIN_EXE_fwit-gateway");
pub const KEY_ENV_VAR: &str = "GATEWAY_TEST_KEY";
pub const API_KEY: &str = "s3cretk3y";
/// The page that may use the gateway.
pub const PAGE_ORIGIN: &str = "https://fwit.example";

pub struct GatewayProcess {
    pub child: Child,
    pub stdin: Option<ChildStdin>,
    stdout: BufReader<ChildStdout>,
    /// What it printed before `ready`.
    pub lines: Vec<String>,
    pub client: Client,
}

impl GatewayProcess {
    /// Starts the gateway for nodes n1, n2 ... at these addresses, and waits for `ready`.
    pub fn start(nodes: &[&str], flags: &[&str]) -> Self {
        let names = nodes.iter().enumerate();
        let nodes: Vec<String> =
            names.map(|(index, url)| format!("--node=n{}={url}", index + 1)).collect();
        let mut child = Command::new(GATEWAY_BINARY)
            .args(nodes)
            .args([
                "--port=0",
                "--page-port=0",
                "--exit-on-stdin-eof",
                "--allow-origin",
                PAGE_ORIGIN,
            ])
            .args(flags)
            .env(KEY_ENV_VAR, API_KEY)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let stdin = child.stdin.take();
        let mut stdout = BufReader::new(child.stdout.take().unwrap());
        let mut lines = Vec::new();
        loop {
            let mut line = String::new();
            if stdout.read_line(&mut line).unwrap() == 0 {
                let mut error = String::new();
                child.stderr.take().unwrap().read_to_string(&mut error).unwrap();
                panic!("it ended before it was ready: {error}");
            }
            match line.trim_end() {
                "ready" => break,
                line => lines.push(line.to_owned()),
            }
        }
        let client = Client::builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .timeout(Duration::from_secs(40))
            .build()
            .unwrap();
        Self { child, stdin, stdout, lines, client }
    }

    /// The rest of the printed line that begins with `prefix`.
    pub fn printed_text_after(&self, prefix: &str) -> &str {
        let found = self.lines.iter().find_map(|line| line.strip_prefix(prefix));
        found.unwrap_or_else(|| panic!("no {prefix:?} in {:?}", self.lines))
    }

    /// The address of a node at the gateway, by the node's index.
    pub fn node_url(&self, index: usize) -> &str {
        self.printed_text_after(&format!("gateway: n{} ", index + 1)).split(' ').next().unwrap()
    }

    pub fn node_port(&self, index: usize) -> u16 {
        let authority = self.node_url(index).strip_prefix("http://127.0.0.1:").unwrap();
        authority.split('/').next().unwrap().parse().unwrap()
    }

    /// A request to the first node, without an origin.
    pub fn request_without_origin(&self, method: &str, path: &str) -> RequestBuilder {
        let method: Method = method.parse().unwrap();
        self.client.request(method, format!("{}{path}", self.node_url(0)))
    }

    /// A request of the page to the first node.
    pub fn page_request(&self, method: &str, path: &str) -> RequestBuilder {
        self.request_without_origin(method, path).header("origin", PAGE_ORIGIN)
    }

    /// Sends a GET of the page to the first node.
    pub async fn get_as_page(&self, path: &str) -> Response {
        self.page_request("GET", path).send().await.unwrap()
    }

    /// Stops the gateway, and returns all that it printed.
    pub fn stop_and_read_output(mut self) -> String {
        drop(self.stdin.take());
        let mut printed = self.lines.join("\n");
        self.stdout.read_to_string(&mut printed).unwrap();
        self.child.stderr.take().unwrap().read_to_string(&mut printed).unwrap();
        assert!(self.child.wait().unwrap().success());
        printed
    }
}

impl Drop for GatewayProcess {
    fn drop(&mut self) {
        drop(self.stdin.take());
        for _ in 0..400 {
            if let Ok(Some(_)) = self.child.try_wait() {
                return;
            }
            std::thread::sleep(Duration::from_millis(25));
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs the gateway with arguments that it must reject, and returns its output.
pub fn startup_failure_output(args: &[&str]) -> String {
    let mut command = Command::new(GATEWAY_BINARY);
    let done = command.args(args).env(KEY_ENV_VAR, API_KEY).stdin(Stdio::null()).output().unwrap();
    assert!(!done.status.success(), "{args:?} was taken");
    String::from_utf8(done.stdout).unwrap() + &String::from_utf8(done.stderr).unwrap()
}

/// Awaits something that should happen immediately. The limit is long enough for a busy machine.
pub async fn with_timeout<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(40), future).await.expect("it never came")
}

pub fn header_value<'a>(response: &'a Response, name: &str) -> &'a str {
    response.headers().get(name).map_or("", |value| value.to_str().unwrap())
}

/// All values of a header, as browsers join them.
pub fn joined_header_values(response: &Response, name: &str) -> String {
    let values = response.headers().get_all(name).iter();
    values.map(|value| value.to_str().unwrap()).collect::<Vec<_>>().join(", ")
}

/// The time that the gateway says the node took, in milliseconds.
pub fn upstream_ms(response: &Response) -> f64 {
    let all = joined_header_values(response, "server-timing");
    let text = all.split(", ").find_map(|entry| entry.strip_prefix("upstream;dur="));
    let text = text.unwrap_or_else(|| panic!("no time of the node: {all:?}"));
    assert_eq!(text.split_once('.').unwrap().1.len(), 3, "{text}");
    text.parse().unwrap()
}

/// Asserts that the page can read the response and its timing, and that it does not leak the key.
pub fn assert_readable_by_page(response: &Response, context: &str) {
    assert_eq!(
        joined_header_values(response, "access-control-allow-origin"),
        PAGE_ORIGIN,
        "{context}"
    );
    assert_eq!(joined_header_values(response, "timing-allow-origin"), PAGE_ORIGIN, "{context}");
    assert!(
        joined_header_values(response, "vary").split(", ").any(|name| name == "Origin"),
        "{context}"
    );
    let exposed = joined_header_values(response, "access-control-expose-headers");
    for name in ["Fwit-Leader", "Server-Timing", "*"] {
        assert!(exposed.split(", ").any(|e| e == name), "{context}: {exposed}");
    }
    assert!(upstream_ms(response) >= 0.0, "{context}");
    assert!(!header_value(response, "cache-control").is_empty(), "{context}");
    assert!(!format!("{:?}", response.headers()).contains(API_KEY), "{context}: {response:?}");
}

//! Starts `fwit-cluster up`, reads the lines that it prints, sends requests to its nodes, and stops
//! it.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};

use reqwest::{Client, Method, Response};
use serde_json::Value;

pub const CLUSTER_BINARY: &str = env!("CARGO_BIN_EXE_fwit-cluster");
/// Number of ports for one cluster. Public ports begin at offset 0, peer ports at offset 10.
const PORTS_PER_CLUSTER: u16 = 20;

static NEXT_PORT_BLOCK: AtomicU16 = AtomicU16::new(0);

/// The first port of a free block, below the ephemeral range. Each test process has its own range.
pub fn find_free_port_block() -> u16 {
    let start = 10_000 + u16::try_from(std::process::id() % 40).unwrap() * 500;
    for _ in 0..100 {
        let port =
            start + (NEXT_PORT_BLOCK.fetch_add(1, Ordering::Relaxed) % 25) * PORTS_PER_CLUSTER;
        let free = |port| TcpListener::bind(("127.0.0.1", port)).is_ok();
        if (0..PORTS_PER_CLUSTER).all(|offset| free(port + offset)) {
            return port;
        }
    }
    panic!("no free block of ports from {start}");
}

#[derive(Debug, Clone)]
pub struct TestNode {
    pub name: String,
    pub url: String,
    pub role: String,
    pub pid: i32,
}

pub struct TestCluster {
    pub up: Child,
    pub stdin: Option<ChildStdin>,
    pub nodes: Vec<TestNode>,
    pub port: u16,
    pub flags: Vec<String>,
    pub data: PathBuf,
    pub client: Client,
    restarted_nodes: Vec<(Child, Option<ChildStdin>)>,
    _folder: Option<tempfile::TempDir>,
}

impl TestCluster {
    /// Starts three nodes with `flags` and waits for `ready`.
    pub fn start(flags: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().to_path_buf();
        let mut cluster = Self::start_with_port_and_data(find_free_port_block(), &data, flags);
        cluster._folder = Some(folder);
        cluster
    }

    pub fn start_with_port_and_data(port: u16, data: &Path, flags: &[&str]) -> Self {
        Self::launch(Command::new(CLUSTER_BINARY), port, data, flags)
    }

    /// Like [`Self::start_with_port_and_data`], but no file of the nodes can grow beyond `blocks`
    /// of 512 bytes, as if the disk were full.
    pub fn start_with_file_size_limit(blocks: u32, port: u16, data: &Path, flags: &[&str]) -> Self {
        let mut shell = Command::new("sh");
        // By default, SIGXFSZ would end a process that writes more. If it is ignored, the write
        // fails.
        let limit = "trap '' XFSZ; ulimit -f \"$0\" && exec \"$@\"";
        shell.args(["-c", limit, &blocks.to_string(), CLUSTER_BINARY]);
        Self::launch(shell, port, data, flags)
    }

    fn launch(mut command: Command, port: u16, data: &Path, flags: &[&str]) -> Self {
        wait_for_free_ports((port..port + 3).chain(port + 10..port + 13));
        let mut all_flags: Vec<String> =
            vec![format!("--port={port}"), format!("--peer-port={}", port + 10)];
        all_flags.extend(flags.iter().map(ToString::to_string));
        let mut up = command
            .arg("up")
            .args(&all_flags)
            .arg("--data")
            .arg(data)
            .arg("--exit-on-stdin-eof")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let stdin = up.stdin.take();
        let mut pids = Vec::new();
        let mut nodes = Vec::new();
        let mut ready = false;
        for line in BufReader::new(up.stdout.take().unwrap()).lines() {
            let line = line.unwrap();
            let fields: Vec<&str> = line.split(' ').collect();
            match fields.as_slice() {
                ["pid:", name, pid] => pids.push(((*name).to_owned(), pid.parse().unwrap())),
                ["node:", name, url, role] => {
                    let pid = pids.iter().find(|(n, _)| n == name).expect("pid lines come first").1;
                    let name = (*name).to_owned();
                    let url = (*url).to_owned();
                    let role = (*role).to_owned();
                    nodes.push(TestNode { name, url, role, pid });
                }
                ["ready"] => {
                    ready = true;
                    break;
                }
                other => panic!("not a line of the contract: {other:?}"),
            }
        }
        assert!(ready, "`up` ended before it was ready");
        let client = Client::builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .timeout(Duration::from_secs(20))
            // Less than the time after which the nodes close idle connections.
            .pool_idle_timeout(Duration::from_secs(10))
            .build()
            .unwrap();
        Self {
            up,
            stdin,
            nodes,
            port,
            flags: all_flags,
            data: data.to_path_buf(),
            client,
            restarted_nodes: Vec::new(),
            _folder: None,
        }
    }

    /// Starts a single node, as a user would restart a killed one.
    pub fn restart_node(&mut self, node_index: usize) {
        let mut command = self.node_command(node_index, &self.data);
        self.spawn_node(node_index, &mut command);
    }

    /// Starts a single node with another data folder, and returns the first line of its errors.
    pub async fn start_node_expecting_error(&mut self, node_index: usize, data: &Path) -> String {
        let mut command = self.node_command(node_index, data);
        let errors =
            self.spawn_node(node_index, command.stderr(Stdio::piped())).stderr.take().unwrap();
        let line = tokio::task::spawn_blocking(|| BufReader::new(errors).lines().next());
        let line = tokio::time::timeout(Duration::from_secs(40), line).await.expect("it complains");
        line.unwrap().expect("it complains").unwrap()
    }

    fn node_command(&self, node_index: usize, data: &Path) -> Command {
        let mut command = Command::new(CLUSTER_BINARY);
        command
            .arg("node")
            .arg(format!("--id={}", node_index + 1))
            .args(&self.flags)
            .arg("--data")
            .arg(data)
            .arg("--exit-on-stdin-eof")
            .stdin(Stdio::piped());
        command
    }

    fn spawn_node(&mut self, node_index: usize, command: &mut Command) -> &mut Child {
        let port = self.port + u16::try_from(node_index).unwrap();
        wait_for_free_ports([port, port + 10].into_iter());
        let mut child = command.spawn().unwrap();
        let stdin = child.stdin.take();
        self.nodes[node_index].pid = i32::try_from(child.id()).unwrap();
        self.restarted_nodes.push((child, stdin));
        &mut self.restarted_nodes.last_mut().unwrap().0
    }

    /// Sends SIGKILL to a node.
    pub fn kill_node(&self, node_index: usize) {
        let pid = rustix::process::Pid::from_raw(self.nodes[node_index].pid).unwrap();
        rustix::process::kill_process(pid, rustix::process::Signal::KILL).unwrap();
    }

    pub fn public_url(&self, node_index: usize, path: &str) -> String {
        format!("{}{path}", self.nodes[node_index].url)
    }

    pub fn api_url(&self, node_index: usize, path: &str) -> String {
        format!("{}/db/api/v1/{path}", self.nodes[node_index].url)
    }

    /// A URL of the peer port.
    pub fn peer_url(&self, node_index: usize, path: &str) -> String {
        format!("http://127.0.0.1:{}{path}", self.port + 10 + u16::try_from(node_index).unwrap())
    }

    pub async fn post_api(&self, node_index: usize, path: &str, body: &Value) -> Response {
        self.client
            .post(self.api_url(node_index, path))
            .body(body.to_string())
            .send()
            .await
            .unwrap()
    }

    pub async fn get_api(&self, node_index: usize, path: &str) -> Response {
        self.client.get(self.api_url(node_index, path)).send().await.unwrap()
    }

    /// Stores a blob with a multipart form, as a page does.
    pub async fn put_blob(&self, node_index: usize, key: &str, bytes: &[u8]) -> Response {
        let mut body = format!(
            "--edge\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\n{key}\r\n--edge\r\n\
             Content-Disposition: form-data; name=\"blob\"; filename=\"b.bin\"\r\n\
             Content-Type: application/octet-stream\r\n\r\n"
        )
        .into_bytes();
        body.extend_from_slice(bytes);
        body.extend_from_slice(b"\r\n--edge--\r\n");
        let request = self.client.post(self.api_url(node_index, "blob/set"));
        request
            .header("content-type", "multipart/form-data; boundary=edge")
            .body(body)
            .send()
            .await
            .unwrap()
    }

    pub async fn send_options_request(&self, url: String) -> Response {
        self.client.request(Method::OPTIONS, url).send().await.unwrap()
    }

    pub async fn ping(&self, node_index: usize) -> Option<Value> {
        let request =
            self.client.get(self.api_url(node_index, "ping")).timeout(Duration::from_secs(1));
        request.send().await.ok()?.json().await.ok()
    }

    /// Waits until the `candidates` agree on a leader among them, and returns its index.
    pub async fn wait_for_leader_among(&self, candidates: &[usize]) -> usize {
        let mut leader = None;
        poll_until("the nodes agree on a leader", async || {
            let mut urls = Vec::new();
            for index in candidates {
                let Some(ping) = self.ping(*index).await else { return false };
                if ping["caught_up"] != true {
                    return false;
                }
                urls.push(ping["leader_url"].as_str().unwrap().to_owned());
            }
            leader = self
                .nodes
                .iter()
                .position(|node| node.url == urls[0])
                .filter(|i| candidates.contains(i));
            leader.is_some() && urls.iter().all(|url| *url == urls[0])
        })
        .await;
        leader.unwrap()
    }

    pub async fn wait_for_leader(&self) -> usize {
        self.wait_for_leader_among(&(0..self.nodes.len()).collect::<Vec<_>>()).await
    }

    /// A node that does not lead.
    pub async fn find_follower(&self) -> usize {
        let leader = self.wait_for_leader().await;
        (0..self.nodes.len()).find(|index| *index != leader).unwrap()
    }

    /// Waits until a node returns `value` for `key`.
    pub async fn wait_for_value(&self, node_index: usize, key: &str, value: &str) {
        let expected = serde_json::json!({ "data": value });
        poll_until(&format!("{} holds {key}", self.nodes[node_index].name), async || {
            match self.client.get(self.api_url(node_index, &format!("get?key={key}"))).send().await
            {
                Ok(response) => response.json::<Value>().await.is_ok_and(|body| body == expected),
                Err(_) => false,
            }
        })
        .await;
    }

    /// Reads `key` from a starting node until it succeeds, and checks that the node never returns a
    /// stale value.
    pub async fn assert_first_read_is_fresh(&self, node_index: usize, key: &str, value: &str) {
        poll_until(&format!("{} answers", self.nodes[node_index].name), async || {
            let Ok(response) =
                self.client.get(self.api_url(node_index, &format!("get?key={key}"))).send().await
            else {
                return false;
            };
            match response.status().as_u16() {
                503 => false,
                200 => {
                    assert_eq!(
                        response.text().await.unwrap(),
                        format!("{{\"data\":\"{value}\"}}\n")
                    );
                    true
                }
                code => panic!("{code}: the node serves before it holds what was acknowledged"),
            }
        })
        .await;
    }

    /// The value of the metric whose line begins with `metric_with_labels`, or 0 without such a
    /// line.
    pub async fn fetch_metric_value(&self, node_index: usize, metric_with_labels: &str) -> f64 {
        let text = self
            .client
            .get(self.public_url(node_index, "/metrics"))
            .send()
            .await
            .unwrap()
            .text()
            .await
            .unwrap();
        text.lines()
            .find_map(|l| l.strip_prefix(metric_with_labels)?.strip_prefix(' ')?.parse().ok())
            .unwrap_or(0.0)
    }
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        drop(self.stdin.take());
        for (mut child, stdin) in self.restarted_nodes.drain(..) {
            drop(stdin);
            wait_or_kill(&mut child);
        }
        wait_or_kill(&mut self.up);
    }
}

/// Waits until ports are free. The kernel may need a moment to release those of killed nodes.
fn wait_for_free_ports(ports: impl Iterator<Item = u16>) {
    let start = Instant::now();
    for port in ports {
        while TcpListener::bind(("127.0.0.1", port)).is_err() {
            assert!(start.elapsed() < Duration::from_secs(20), "port {port} does not become free");
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

/// Waits for a child that should stop, and kills it if it does not.
pub fn wait_or_kill(child: &mut Child) {
    for _ in 0..400 {
        if let Ok(Some(_)) = child.try_wait() {
            return;
        }
        std::thread::sleep(Duration::from_millis(25));
    }
    let _ = child.kill();
    let _ = child.wait();
}

/// Polls until `condition` returns true. The timeout is long enough for a busy machine.
pub async fn poll_until(description: &str, mut condition: impl AsyncFnMut() -> bool) {
    let start = Instant::now();
    while !condition().await {
        assert!(start.elapsed() < Duration::from_secs(40), "never happened: {description}");
        tokio::time::sleep(Duration::from_millis(25)).await;
    }
}

pub fn header_value<'a>(response: &'a Response, name: &str) -> &'a str {
    response.headers().get(name).map_or("", |value| value.to_str().unwrap())
}

/// The time that the node reports in `Server-Timing`, in milliseconds.
pub fn server_timing_ms(response: &Response) -> f64 {
    let text = header_value(response, "server-timing");
    text.strip_prefix("handler;dur=")
        .unwrap_or_else(|| panic!("no Server-Timing: {text:?}"))
        .parse()
        .unwrap()
}

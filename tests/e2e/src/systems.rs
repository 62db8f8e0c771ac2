//! Starts third-party systems from Debian's packages on free ports of this machine: a three-member
//! etcd, and Redis with two replicas behind webdis.
//!
//! If a program is missing, the test that needs it is skipped with a message. In CI that is an
//! error.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use serde_json::{Value, json};
use xtask::optional_tools;

use crate::cluster::{find_free_port_range, parse_prometheus_metrics};

/// Maximum time for a system to become ready.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A child process that is killed when dropped.
#[derive(Debug)]
pub struct KillOnDrop(pub Child);

impl KillOnDrop {
    fn start(command: &mut Command) -> Result<Self> {
        let child = command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .with_context(|| format!("cannot start {}", command.get_program().display()))?;
        Ok(Self(child))
    }
}

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn http_client() -> Result<reqwest::blocking::Client> {
    Ok(reqwest::blocking::Client::builder().no_proxy().timeout(Duration::from_secs(10)).build()?)
}

/// Polls until `probe` returns a value, for at most [`READY_TIMEOUT`].
fn poll_until<T>(description: &str, mut probe: impl FnMut() -> Option<T>) -> Result<T> {
    let deadline = Instant::now() + READY_TIMEOUT;
    while Instant::now() < deadline {
        if let Some(found) = probe() {
            return Ok(found);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    bail!("{description}: not within {} s", READY_TIMEOUT.as_secs())
}

/// The nodes in the format of a plan's JSON.
fn plan_nodes_json(ports: impl Iterator<Item = u16>) -> Value {
    let node = |(i, port): (usize, u16)| json!({ "name": format!("n{}", i + 1), "url": format!("http://127.0.0.1:{port}") });
    ports.enumerate().map(node).collect()
}

/// An etcd cluster with three members.
#[derive(Debug)]
pub struct EtcdCluster {
    program: PathBuf,
    etcdctl: PathBuf,
    folder: tempfile::TempDir,
    port: u16,
    members: Vec<Option<KillOnDrop>>,
    client: reqwest::blocking::Client,
}

impl EtcdCluster {
    /// Starts three members and waits for a leader. Returns `None` if etcd is missing outside CI.
    pub fn start() -> Result<Option<Self>> {
        let program = optional_tools::find_program_or_skip("etcd", "apt-get install etcd-server")?;
        let etcdctl =
            optional_tools::find_program_or_skip("etcdctl", "apt-get install etcd-client")?;
        let (Some(program), Some(etcdctl)) = (program, etcdctl) else { return Ok(None) };
        let folder = tempfile::tempdir()?;
        let mut etcd = Self {
            program,
            etcdctl,
            folder,
            port: find_free_port_range(3)?,
            members: vec![],
            client: http_client()?,
        };
        for i in 0..3 {
            let member = etcd.start_member(i)?;
            etcd.members.push(Some(member));
        }
        poll_until("a leader of etcd", || etcd.leader_index())?;
        Ok(Some(etcd))
    }

    fn start_member(&self, i: u16) -> Result<KillOnDrop> {
        let client = format!("http://127.0.0.1:{}", self.port + i);
        let peer = |i: u16| format!("http://127.0.0.1:{}", self.port + 1000 + i);
        let all: Vec<String> = (0..3).map(|i| format!("n{i}={}", peer(i))).collect();
        KillOnDrop::start(
            Command::new(&self.program)
                .args(["--name", &format!("n{i}")])
                .arg("--data-dir")
                .arg(self.folder.path().join(format!("n{i}")))
                .args(["--listen-client-urls", &client, "--advertise-client-urls", &client])
                .args(["--listen-peer-urls", &peer(i)])
                .args(["--initial-advertise-peer-urls", &peer(i)])
                .args(["--initial-cluster", &all.join(","), "--initial-cluster-state", "new"])
                // On a slow disk, the default of 1 s leads to new elections.
                .args(["--heartbeat-interval", "200", "--election-timeout", "1500"])
                .args(["--log-level", "error"]),
        )
    }

    fn post_to_member(&self, i: u16, path: &str) -> Option<Value> {
        let url = format!("http://127.0.0.1:{}{path}", self.port + i);
        let text = self.client.post(url).body("{}").send().ok()?.text().ok()?;
        serde_json::from_str(&text).ok()
    }

    /// The index of the member that reports itself as the leader.
    pub fn leader_index(&self) -> Option<u16> {
        (0..3).find(|i| {
            self.post_to_member(*i, "/v3/maintenance/status").is_some_and(|status| {
                let leader = status.get("leader");
                leader.is_some() && leader == status.pointer("/header/member_id")
            })
        })
    }

    /// The nodes in the format of a plan's JSON.
    pub fn plan_nodes_json(&self) -> Value {
        plan_nodes_json(self.port..self.port + 3)
    }

    /// Number of successful calls of a gRPC method, summed over all members. It includes calls
    /// through the JSON gateway.
    pub fn successful_grpc_calls(&self, method: &str) -> Result<u64> {
        Ok(self.successful_grpc_calls_by_member(method)?.iter().sum())
    }

    pub fn successful_grpc_calls_by_member(&self, method: &str) -> Result<Vec<u64>> {
        let method = format!("grpc_method=\"{method}\"");
        self.metric_by_member(&["grpc_server_handled_total", "grpc_code=\"OK\"", &method])
    }

    /// Each member's sum of the series whose name and labels contain all `parts`.
    pub fn metric_by_member(&self, parts: &[&str]) -> Result<Vec<u64>> {
        let sum_at = |member: u16| {
            let url = format!("http://127.0.0.1:{}/metrics", self.port + member);
            let metrics = parse_prometheus_metrics(&self.client.get(url).send()?.text()?)?;
            let selected =
                metrics.iter().filter(|(name, _)| parts.iter().all(|it| name.contains(it)));
            Ok(selected.map(|(_, value)| value).sum::<f64>() as u64)
        };
        (0..3).map(sum_at).collect()
    }

    /// Sends SIGKILL to a member.
    pub fn kill_member(&mut self, member_index: u16) {
        self.members[usize::from(member_index)] = None;
    }

    /// Starts a killed member again.
    pub fn restart_member(&mut self, member_index: u16) -> Result<()> {
        let member = self.start_member(member_index)?;
        self.members[usize::from(member_index)] = Some(member);
        Ok(())
    }

    /// Runs `etcdctl` and returns its output.
    fn run_etcdctl(&self, args: &[&str]) -> Result<String> {
        let endpoints: Vec<String> =
            (0..3).map(|i| format!("127.0.0.1:{}", self.port + i)).collect();
        let output = Command::new(&self.etcdctl)
            .env("ETCDCTL_API", "3")
            .args(["--endpoints", &endpoints.join(",")])
            .args(args)
            .output()?;
        if !output.status.success() {
            bail!("etcdctl {}: {}", args.join(" "), String::from_utf8_lossy(&output.stderr));
        }
        Ok(String::from_utf8(output.stdout)?)
    }

    /// All keys with a prefix, read with `etcdctl`.
    pub fn keys_with_prefix(&self, prefix: &str) -> Result<Vec<String>> {
        let text = self.run_etcdctl(&["get", "--prefix", "--keys-only", prefix])?;
        Ok(text.lines().filter(|line| !line.is_empty()).map(ToString::to_string).collect())
    }

    /// Enables authentication, and returns a valid token.
    pub fn enable_auth(&self) -> Result<String> {
        self.run_etcdctl(&["user", "add", "root:fwit"])?;
        self.run_etcdctl(&["user", "grant-role", "root", "root"])?;
        self.run_etcdctl(&["auth", "enable"])?;
        let url = format!("http://127.0.0.1:{}/v3/auth/authenticate", self.port);
        let body = r#"{"name":"root","password":"fwit"}"#;
        let text = self.client.post(url).body(body).send()?.text()?;
        let response: Value = serde_json::from_str(&text)?;
        let token = response.get("token").and_then(Value::as_str);
        Ok(token.with_context(|| format!("no token in {text}"))?.to_string())
    }
}

/// Redis, a master and two replicas, each behind a webdis.
#[derive(Debug)]
pub struct WebdisCluster {
    port: u16,
    /// Each node's Redis, then each node's webdis.
    processes: Vec<KillOnDrop>,
    _folder: tempfile::TempDir,
    client: reqwest::blocking::Client,
}

impl WebdisCluster {
    /// Starts all six processes, and waits until the replicas are connected. Returns `None` if a
    /// program is missing outside CI.
    ///
    /// # Errors
    /// When they don't start, or a program is missing in CI.
    pub fn start() -> Result<Option<Self>> {
        let redis =
            optional_tools::find_program_or_skip("redis-server", "apt-get install redis-server")?;
        let webdis = optional_tools::find_program_or_skip("webdis", "apt-get install webdis")?;
        let (Some(redis), Some(webdis)) = (redis, webdis) else { return Ok(None) };
        let folder = tempfile::tempdir()?;
        let port = find_free_port_range(3)?;
        let mut processes = Vec::new();
        for i in 0..3 {
            processes.push(start_redis_server(&redis, folder.path(), port, i)?);
            let config = folder.path().join(format!("webdis{i}.json"));
            let settings = json!({
                "redis_host": "127.0.0.1", "redis_port": port + 1000 + i,
                "http_host": "127.0.0.1", "http_port": port + i,
                "threads": 2, "pool_size": 20, "daemonize": false, "websockets": true,
                "database": 0, "verbosity": 0,
                "logfile": folder.path().join(format!("webdis{i}.log")),
            });
            std::fs::write(&config, settings.to_string())?;
        }
        let this = Self { port, processes, _folder: folder, client: http_client()? };
        // webdis connects when it starts.
        let listens =
            |i: u16| std::net::TcpStream::connect(("127.0.0.1", this.port + 1000 + i)).ok();
        for i in 0..3 {
            poll_until("redis", || listens(i))?;
        }
        let mut this = this;
        for i in 0..3 {
            let config = this._folder.path().join(format!("webdis{i}.json"));
            this.processes.push(KillOnDrop::start(Command::new(&webdis).arg(config))?);
        }
        poll_until("a replica's link", || {
            let linked =
                |i| this.get_json(i, "/ROLE").is_some_and(|r| r.to_string().contains("connected"));
            (linked(1) && linked(2) && this.get_json(0, "/ROLE").is_some()).then_some(())
        })?;
        Ok(Some(this))
    }

    /// The port of a node's webdis.
    pub fn webdis_port(&self, node_index: u16) -> u16 {
        self.port + node_index
    }

    /// Sends SIGKILL to a node's Redis.
    pub fn kill_redis(&mut self, node_index: u16) {
        let KillOnDrop(redis) = &mut self.processes[usize::from(node_index)];
        // It may have ended by itself.
        let _ = redis.kill();
        let _ = redis.wait();
    }

    /// Sends a GET request to a node's webdis, and returns the JSON response.
    pub fn get_json(&self, node_index: u16, path: &str) -> Option<Value> {
        let url = format!("http://127.0.0.1:{}{path}", self.port + node_index);
        serde_json::from_str(&self.client.get(url).send().ok()?.text().ok()?).ok()
    }

    /// The nodes in the format of a plan's JSON.
    pub fn plan_nodes_json(&self) -> Value {
        plan_nodes_json(self.port..self.port + 3)
    }

    /// Makes a node the master, and the others its replicas.
    pub fn fail_over(&self, new_master: u16) -> Result<()> {
        self.get_json(new_master, "/REPLICAOF/NO/ONE").context("no answer to REPLICAOF NO ONE")?;
        let replicaof_path =
            format!("/REPLICAOF/127%2e0%2e0%2e1/{}", self.port + 1000 + new_master);
        for i in (0..3).filter(|i| *i != new_master) {
            self.get_json(i, &replicaof_path)
                .with_context(|| format!("no answer to {replicaof_path}"))?;
        }
        Ok(())
    }

    /// The role that a node reports: `master` or `slave`.
    pub fn role(&self, node_index: u16) -> Option<String> {
        Some(self.get_json(node_index, "/ROLE")?.pointer("/ROLE/0")?.as_str()?.to_string())
    }
}

fn start_redis_server(program: &Path, folder: &Path, port: u16, i: u16) -> Result<KillOnDrop> {
    let data_dir = folder.join(format!("redis{i}"));
    std::fs::create_dir_all(&data_dir)?;
    let mut command = Command::new(program);
    command.args(["--port", &(port + 1000 + i).to_string(), "--bind", "127.0.0.1"]);
    command.arg("--dir").arg(data_dir).args(["--save", "", "--appendonly", "no"]);
    if i > 0 {
        command.args(["--replicaof", "127.0.0.1", &(port + 1000).to_string()]);
    }
    KillOnDrop::start(&mut command)
}

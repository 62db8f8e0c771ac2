//! The two builds that the command line names: prepares, starts, watches and stops them.

use std::collections::{BTreeSet, HashSet};
use std::fs::{self, File};
use std::net::{Ipv4Addr, TcpListener, TcpStream, ToSocketAddrs as _};
use std::path::PathBuf;
use std::pin::Pin;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{env, io, thread};

use anyhow::{Context as _, Result, bail, ensure};
use fwit_engine::environment::{FaultInjector, TransportResponse};
use fwit_plan::plan::serialization::NodeEntry;
use fwit_plan::plan::{BaseUrl, ClusterConfig, NodeConfig};
use fwit_process::{ProcessStat, list_process_ids, shell_command, use_new_process_group};
use fwit_quantities::sides::Sides;
use rustix::process::{
    Pid, Signal, WaitOptions, kill_process, kill_process_group, test_kill_process_group, wait,
};

use super::git::{self, Worktree};
use super::tail::read_file_tail;
use crate::flags::{ComparedBuildsFlags, ProcessGuardFlags};
use crate::native::NativeClientConfig;
use crate::node_probe::fetch_node_status;
use crate::progress::ProgressReporter;
use crate::runtime::block_on_local;

/// The two builds, with the Git worktrees that they run in.
pub struct BuildPair {
    pub builds: Sides<VariantBuild>,
    /// Must outlive the builds: dropping a worktree removes its folder.
    pub worktrees: Vec<Worktree>,
}

/// The builds that the command line names, ready to start.
pub fn prepare_builds(
    flags: &ComparedBuildsFlags,
    progress: &ProgressReporter,
) -> Result<BuildPair> {
    if !flags.a_nodes.is_empty() {
        let builds = Sides {
            baseline: VariantBuild::from_running_cluster('a', &flags.a_nodes)?,
            candidate: VariantBuild::from_running_cluster('b', &flags.b_nodes)?,
        };
        return Ok(BuildPair { builds, worktrees: Vec::new() });
    }
    if let (Some(a), Some(b)) = (&flags.a, &flags.b) {
        let current_dir = env::current_dir()?;
        let a = VariantBuild::new('a', "A".into(), a.clone(), current_dir.clone(), None)?;
        let b = VariantBuild::new('b', "B".into(), b.clone(), current_dir, Some(&a))?;
        return Ok(BuildPair { builds: Sides::new(a, b), worktrees: Vec::new() });
    }
    let (Some(revisions), Some(run)) = (&flags.git, &flags.run) else {
        bail!("say which builds: --a and --b, or --git and --run");
    };
    build_revisions(revisions, flags.build.as_deref(), run, progress)
}

/// Checks out and builds `A..B`, or `A` and the working copy.
fn build_revisions(
    revisions: &str,
    build_command: Option<&str>,
    run_command: &str,
    progress: &ProgressReporter,
) -> Result<BuildPair> {
    git::remove_stale_worktrees();
    let trees = match revisions.split_once("..") {
        Some((a, b)) => Sides::new(
            Worktree::check_out_temporary(a, 'a')?,
            Worktree::check_out_temporary(b, 'b')?,
        ),
        None => {
            Sides::new(Worktree::check_out_temporary(revisions, 'a')?, Worktree::working_copy()?)
        }
    };

    let new_build = |letter: char, tree: &Worktree, other: Option<&VariantBuild>| {
        let commit = tree.temporary_commit().unwrap_or("working tree");
        let name = format!("{} ({commit})", letter.to_ascii_uppercase());
        VariantBuild::new(letter, name, run_command.to_owned(), tree.folder().to_owned(), other)
    };
    let baseline = new_build('a', &trees.baseline, None)?;
    let candidate = new_build('b', &trees.candidate, Some(&baseline))?;
    let builds = Sides { baseline, candidate };

    if let Some(command) = build_command {
        for build in &builds {
            build.run_build_command(command, progress)?;
        }
    }
    Ok(BuildPair { builds, worktrees: trees.into_iter().collect() })
}

/// A build that fwit starts, or a cluster that is already running.
#[derive(Debug)]
pub struct VariantBuild {
    /// `a` or `b`.
    letter: char,
    /// Its name in the result.
    pub name: String,
    /// Node addresses, passed to commands as `FWIT_NODES`.
    addresses: Vec<String>,
    host: String,
    port: u16,
    origin: Origin,
}

#[derive(Debug)]
enum Origin {
    StartedByFwit(BuildProcess),
    /// Such a cluster is set up only once.
    AlreadyRunning {
        is_set_up: bool,
    },
}

impl VariantBuild {
    /// A build that `command` starts in `folder`. Its ports differ from those of `other`.
    pub fn new(
        letter: char,
        name: String,
        command: String,
        folder: PathBuf,
        other: Option<&VariantBuild>,
    ) -> Result<VariantBuild> {
        let port = find_free_port_block(other.map(|build| build.port))?;
        Ok(VariantBuild {
            letter,
            name,
            addresses: vec![format!("http://127.0.0.1:{port}")],
            host: "127.0.0.1".into(),
            port,
            origin: Origin::StartedByFwit(BuildProcess::new(letter, command, folder)?),
        })
    }

    /// A cluster that is already running. Its addresses may have any scheme, or none.
    fn from_running_cluster(letter: char, addresses: &[String]) -> Result<VariantBuild> {
        let addresses: Vec<String> =
            addresses.iter().map(|address| address.trim().into()).collect();
        let first = addresses.first().map_or("", String::as_str);
        // Only the host and the port are needed, so other schemes than https are dropped.
        let http_address = match first.split_once("://") {
            Some(("https", _)) | None => first,
            Some((_, rest)) => rest,
        };
        let url = BaseUrl::parse(http_address)
            .map_err(|error| anyhow::anyhow!("--{letter}-nodes: {error}"))?;
        Ok(VariantBuild {
            letter,
            name: letter.to_ascii_uppercase().into(),
            host: url.host().trim_matches(['[', ']']).into(),
            port: url.port(),
            addresses,
            origin: Origin::AlreadyRunning { is_set_up: false },
        })
    }

    /// Whether fwit starts and stops it.
    pub fn is_started_by_fwit(&self) -> bool {
        self.process().is_some()
    }

    fn process(&self) -> Option<&BuildProcess> {
        match &self.origin {
            Origin::StartedByFwit(process) => Some(process),
            Origin::AlreadyRunning { .. } => None,
        }
    }

    pub fn host(&self) -> &str {
        &self.host
    }

    /// The port of the first node.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Makes `FWIT_NODES` list the nodes that the plan uses.
    pub fn use_addresses_of(&mut self, cluster: &ClusterConfig) {
        self.addresses = cluster.nodes.iter().map(|node| node.url.to_string()).collect();
    }

    /// The plan's nodes, with this build's ports.
    pub fn remap_plan_nodes(&self, nodes: &[NodeEntry]) -> Vec<NodeEntry> {
        if !self.is_started_by_fwit() {
            let node = |(i, url): (usize, &String)| NodeEntry {
                raft: None,
                admin: None,
                name: nodes.get(i).map_or_else(|| format!("n{}", i + 1), |node| node.name.clone()),
                url: url.clone(),
                extra_addresses: Vec::new(),
            };
            return self.addresses.iter().enumerate().map(node).collect();
        }
        let mut nodes = nodes.to_vec();
        for (node, port) in nodes.iter_mut().zip(self.port..) {
            let url = BaseUrl::parse(&node.url).ok();
            let path = url.as_ref().map_or("", BaseUrl::path);
            let scheme =
                if url.as_ref().is_some_and(BaseUrl::is_secure) { "https" } else { "http" };
            node.url = format!("{scheme}://127.0.0.1:{port}{path}");
            node.extra_addresses.clear();
        }
        nodes
    }

    pub fn env_vars_for_commands(&self) -> Vec<(&'static str, String)> {
        let data_folder = self.process().map(BuildProcess::data_folder).unwrap_or_default();
        vec![
            ("FWIT_HOST", self.host.clone()),
            ("FWIT_NODES", self.addresses.join(",")),
            ("FWIT_PORT", self.port.to_string()),
            ("FWIT_DATA", data_folder.display().to_string()),
            ("FWIT_SIDE", self.letter.to_string()),
        ]
    }

    /// Starts the build unless it is running. Returns whether the caller still has to wait for it
    /// and prepare it.
    pub fn start_and_report_needs_setup(&mut self) -> Result<bool> {
        let variables = self.env_vars_for_commands();
        match &mut self.origin {
            Origin::AlreadyRunning { is_set_up } => Ok(!std::mem::replace(is_set_up, true)),
            Origin::StartedByFwit(process) if process.is_started() => Ok(false),
            Origin::StartedByFwit(process) => process.start(variables).map(|()| true),
        }
    }

    /// Runs a command in the build's folder and waits for it to exit.
    pub fn run_build_command(&self, command: &str, progress: &ProgressReporter) -> Result<()> {
        let Some(process) = self.process() else { return Ok(()) };
        progress.print_line(&format!("Building {}", self.name));
        let status = process.run_in_folder(command, self.env_vars_for_commands())?;
        ensure!(
            status.success(),
            "{} does not build ({status}). {}",
            self.name,
            process.describe_log_tail()
        );
        Ok(())
    }

    /// Checks that the build is still running, if it was started.
    ///
    /// # Errors
    /// When it has exited. The error includes the tail of its log.
    pub fn check_still_running(&mut self) -> Result<()> {
        if let Origin::StartedByFwit(process) = &mut self.origin
            && let Some(status) = process.take_exit_status()?
        {
            bail!("{} has exited ({status}). {}", self.name, process.describe_log_tail());
        }
        Ok(())
    }

    /// Terminates all processes of the build, and waits until they have exited.
    pub fn stop(&mut self) {
        if let Origin::StartedByFwit(process) = &mut self.origin {
            process.stop();
        }
    }

    /// Deletes the build's temporary folder, which is not needed after a successful run.
    pub fn delete_temp_folder(&self) {
        if let Some(process) = self.process() {
            process.delete_temp_folder();
        }
    }
}

/// Dropping it stops the processes.
#[derive(Debug)]
struct BuildProcess {
    command: String,
    /// Where commands run.
    folder: PathBuf,
    /// Has the log and the data. It stays after a failure, because messages refer to the log.
    temp_folder: PathBuf,
    /// `None` before the start, and after a stop or an exit that was noticed.
    guard: Option<Child>,
}

impl BuildProcess {
    /// Creates an empty log, and starts nothing yet.
    fn new(letter: char, command: String, folder: PathBuf) -> Result<BuildProcess> {
        let temp_folder = tempfile::TempDir::with_prefix(format!("fwit-ab-{letter}-"));
        let temp_folder = temp_folder.context("cannot make a temporary folder")?.keep();
        let process = BuildProcess { command, folder, temp_folder, guard: None };
        let log = process.log_path();
        File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        Ok(process)
    }

    fn data_folder(&self) -> PathBuf {
        self.temp_folder.join("data")
    }

    fn log_path(&self) -> PathBuf {
        self.temp_folder.join("output.log")
    }

    fn open_log(&self) -> Result<File> {
        File::options().append(true).open(self.log_path()).context("the build's output")
    }

    fn is_started(&self) -> bool {
        self.guard.is_some()
    }

    fn start(&mut self, variables: Vec<(&str, String)>) -> Result<()> {
        let log = self.open_log()?;
        let mut guard = wrap_in_guard_process(&self.command, &self.data_folder())?;
        guard.current_dir(&self.folder).envs(variables).stdout(log.try_clone()?).stderr(log);
        self.guard = Some(guard.spawn().context("cannot start the build")?);
        Ok(())
    }

    /// Runs another command to its end. Its output goes to the same log.
    fn run_in_folder(&self, command: &str, variables: Vec<(&str, String)>) -> Result<ExitStatus> {
        let log = self.open_log()?;
        let mut command = shell_command(command);
        command.current_dir(&self.folder).envs(variables).stdout(log.try_clone()?).stderr(log);
        command.status().context("cannot run sh")
    }

    /// Returns the status once, if the build has exited by itself.
    fn take_exit_status(&mut self) -> Result<Option<ExitStatus>> {
        let Some(guard) = &mut self.guard else { return Ok(None) };
        let status = guard.try_wait()?;
        if status.is_some() {
            self.guard = None;
        }
        Ok(status)
    }

    fn stop(&mut self) {
        if let Some(mut guard) = self.guard.take() {
            // The end of its input makes the guard terminate the build, so the status says nothing.
            drop(guard.stdin.take());
            let _ = guard.wait();
        }
    }

    fn describe_log_tail(&self) -> String {
        let log = self.log_path();
        match read_file_tail(&log) {
            Some(last) => format!("Its output is in {}, and ends with:\n{last}", log.display()),
            None => "It printed nothing.".into(),
        }
    }

    fn delete_temp_folder(&self) {
        // A temporary folder that remains does no harm.
        let _ = fs::remove_dir_all(&self.temp_folder);
    }
}

impl Drop for BuildProcess {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Wraps a command in `fwit guard`. The guard has its own process group, so that Ctrl-C does not
/// reach it. The parent stops it by closing its standard input.
pub fn wrap_in_guard_process(command: &str, data_folder: &std::path::Path) -> Result<Command> {
    let mut guard = Command::new(std::env::current_exe()?);
    guard.arg("guard").arg("--data").arg(data_folder).arg("--").arg(command);
    use_new_process_group(&mut guard).stdin(Stdio::piped());
    Ok(guard)
}

/// Runs the command, with an empty data folder, until it exits or standard input is closed. Returns
/// the command's exit code, or 1 if there is none.
///
/// # Errors
/// When the folder can't be created, or there is no shell.
pub fn run_guard(flags: &ProcessGuardFlags) -> Result<i32> {
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(rustix::process::getpid()))
        .context("cannot watch processes")?;
    // The folder usually does not exist.
    let _ = fs::remove_dir_all(&flags.data);
    fs::create_dir_all(&flags.data).context("cannot make the folder for data")?;
    let mut command = shell_command(&flags.command);
    let mut child = use_new_process_group(&mut command).spawn().context("cannot run sh")?;
    let group = Pid::from_child(&child);
    let (exit_sender, exit_receiver) = mpsc::channel();
    let stdin_closed_sender = exit_sender.clone();
    thread::spawn(move || {
        // A read error counts as the end of the input.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        stdin_closed_sender.send(None)
    });
    thread::spawn(move || exit_sender.send(child.wait().ok().and_then(|status| status.code())));
    let code = exit_receiver.recv().ok().flatten();
    terminate_process_group(group);
    // Removed last, because a process that is still writing would leave data behind.
    let _ = fs::remove_dir_all(&flags.data);
    Ok(code.unwrap_or(1))
}

/// How long a build may take to exit after SIGTERM before it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Terminates the process group. On Linux this includes processes that have left the group: when
/// their parent exits, they become children of this process.
fn terminate_process_group(group: Pid) {
    let started = Instant::now();
    for (signal, timeout) in
        [(Signal::TERM, SHUTDOWN_TIMEOUT), (Signal::KILL, 2 * SHUTDOWN_TIMEOUT)]
    {
        if !has_running_processes(group) {
            return;
        }
        // A process may exit before its signal arrives, here and below.
        let _ = kill_process_group(group, signal);
        let mut signalled = HashSet::new();
        while has_running_processes(group) && started.elapsed() < timeout {
            for orphan in
                children_outside_group(group).into_iter().filter(|orphan| signalled.insert(*orphan))
            {
                let _ = kill_process(orphan, signal);
            }
            thread::sleep(EXIT_POLL_INTERVAL);
        }
    }
}

/// Whether any process is still running. Reaps those that have exited: zombies stay in the process
/// table until their parent waits for them, which the init process of some containers never does.
fn has_running_processes(group: Pid) -> bool {
    loop {
        match wait(WaitOptions::NOHANG) {
            Ok(Some(_)) => {}
            Ok(None) => return true,
            Err(_) => return !cfg!(target_os = "linux") && test_kill_process_group(group).is_ok(),
        }
    }
}

/// Children of this process in other groups. Only Linux has `/proc`.
fn children_outside_group(group: Pid) -> Vec<Pid> {
    let is_match = |stat: ProcessStat| {
        stat.parent_id == std::process::id() && stat.group_id.cast_signed() != group.as_raw_pid()
    };
    list_process_ids()
        .filter(|id| ProcessStat::from_process_id(*id).is_some_and(is_match))
        .filter_map(|id| Pid::from_raw(id.cast_signed()))
        .collect()
}

/// A build gets this many consecutive ports, from `FWIT_PORT` on.
pub const PORTS_PER_BUILD: u16 = 20;
/// Where to look for free ports: below the ephemeral port range.
const PORT_SEARCH_RANGE: std::ops::Range<u16> = 10_000..32_000;

/// Finds [`PORTS_PER_BUILD`] consecutive free ports that the other build has not taken, and returns
/// the first.
fn find_free_port_block(taken: Option<u16>) -> Result<u16> {
    let all: Vec<u16> = PORT_SEARCH_RANGE.step_by(PORTS_PER_BUILD.into()).collect();
    // Concurrent fwit processes start at different offsets. Each takes two blocks.
    let first = 2 * std::process::id() as usize % all.len();
    let is_free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    let mut list = all.iter().cycle().skip(first).take(all.len()).copied();
    list.find(|port| Some(*port) != taken && (*port..port + PORTS_PER_BUILD).all(is_free))
        .with_context(|| format!("cannot find {PORTS_PER_BUILD} consecutive free ports"))
}

/// How long nodes may take to respond and to elect a leader.
const READY_TIMEOUT: Duration = Duration::from_secs(120);
const READY_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Timeout of a single readiness probe.
pub const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// Waits until `is_ready` succeeds, for two minutes at most. An error of `is_alive` ends the wait.
pub fn wait_until_ready(
    mut is_alive: impl FnMut() -> Result<()>,
    is_ready: impl Fn() -> Result<()>,
) -> Result<()> {
    let started = Instant::now();
    loop {
        is_alive()?;
        match is_ready() {
            Err(_) if started.elapsed() < READY_TIMEOUT => thread::sleep(READY_POLL_INTERVAL),
            result => {
                return result.with_context(|| format!("after {} s", READY_TIMEOUT.as_secs()));
            }
        }
    }
}

pub fn check_port_accepts_connections(host: &str, port: u16) -> Result<()> {
    let mut addresses =
        (host, port).to_socket_addrs().with_context(|| format!("cannot find {host}"))?;
    ensure!(
        addresses.any(|address| TcpStream::connect_timeout(&address, PROBE_TIMEOUT).is_ok()),
        "{host} accepts no connection on port {port}"
    );
    Ok(())
}

/// Checks that every node responds and, if the protocol reports a leader, that there is one.
pub fn check_cluster_ready(
    cluster: &ClusterConfig,
    client_config: &NativeClientConfig,
) -> Result<()> {
    let ClusterProbe { responding, has_leader } = probe_cluster(cluster, client_config)?;
    let nodes = cluster.nodes.iter().map(|node| node.url.to_string()).collect::<Vec<_>>();
    ensure!(
        responding == nodes.len() && has_leader,
        "{responding} of {} nodes respond{}. They are expected at {}",
        nodes.len(),
        if has_leader { "" } else { ", and none is the leader" },
        nodes.join(", ")
    );
    Ok(())
}

struct ClusterProbe {
    /// The number of nodes that respond.
    responding: usize,
    /// Also true if the protocol reports no leader.
    has_leader: bool,
}

fn probe_cluster(
    cluster: &ClusterConfig,
    client_config: &NativeClientConfig,
) -> Result<ClusterProbe> {
    // On a separate thread, because the caller's may already run an async runtime.
    let replies = thread::scope(|scope| {
        scope
            .spawn(|| block_on_local(fetch_node_statuses(cluster, client_config))?)
            .join()
            .unwrap_or_else(|_| Ok(Vec::new()))
    })?;
    let protocol = &cluster.protocol;
    let statuses =
        replies.iter().filter_map(|reply| protocol.parse_node_status(reply.unmasked_text()?));
    let has_leader = !protocol.supports_leader_discovery()
        || statuses.into_iter().any(|status| {
            status.is_leader == Some(true)
                || status.leader_url.is_some()
                || status.leader_host.is_some()
        });
    Ok(ClusterProbe { responding: replies.len(), has_leader })
}

async fn fetch_node_statuses(
    cluster: &ClusterConfig,
    client_config: &NativeClientConfig,
) -> Result<Vec<TransportResponse>> {
    let transport = client_config.transport_for(cluster)?;
    let mut replies = Vec::new();
    for node in &cluster.nodes {
        let reply = fetch_node_status(&transport, cluster, node, client_config.network.clock).await;
        // A node that responds with a server error is not ready yet.
        replies.extend(reply.and_then(Result::ok).filter(|r| r.redirect || r.status < 500));
    }
    Ok(replies)
}

/// Faults of `fwit ab`: uses signals to pause and kill the processes that listen on a node's port.
///
/// Invariant: only the builds' processes are signaled. Each build is a process group whose leader
/// was started by one of this process's guards.
#[derive(Debug)]
pub struct SignalFaultInjector;

impl FaultInjector for SignalFaultInjector {
    fn can_undo(&self, name: &str) -> Option<bool> {
        match name {
            // Finding the process that listens on a port needs Linux's `/proc`.
            _ if !cfg!(target_os = "linux") => None,
            "pause" => Some(true),
            // The build is started again before its next period.
            "kill" => Some(false),
            _ => None,
        }
    }

    fn inject_or_undo<'a>(
        &'a self,
        name: &'a str,
        node: &'a NodeConfig,
        undo: bool,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + 'a>> {
        let signal = match (name, undo) {
            ("kill", _) => Signal::KILL,
            (_, false) => Signal::STOP,
            (_, true) => Signal::CONT,
        };
        Box::pin(std::future::ready(signal_port_listeners(signal, node.url.port())))
    }
}

/// Whether something listens at each node of a build.
pub fn all_nodes_listening(cluster: &ClusterConfig) -> bool {
    let listens = |port| TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok();
    cluster.nodes.iter().all(|node| listens(node.url.port()))
}

fn signal_port_listeners(signal: Signal, port: u16) -> Result<(), String> {
    let found: Vec<Pid> =
        pids_listening_on(port).into_iter().filter(|id| belongs_to_build(*id)).collect();
    if found.is_empty() {
        return Err(format!("no process of the build listens on port {port}"));
    }
    found.into_iter().try_for_each(|id| kill_process(id, signal)).map_err(|error| error.to_string())
}

/// Whether a process belongs to a build.
fn belongs_to_build(id: Pid) -> bool {
    let guard_parent_id = || {
        let process = ProcessStat::from_process_id(id.as_raw_pid().cast_unsigned())?;
        let group_leader = ProcessStat::from_process_id(process.group_id)?;
        Some(ProcessStat::from_process_id(group_leader.parent_id)?.parent_id)
    };
    guard_parent_id() == Some(std::process::id())
}

/// The processes that listen on a TCP port.
fn pids_listening_on(port: u16) -> Vec<Pid> {
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(fs::read_to_string);
    let lines = tables.iter().flatten().flat_map(|table| table.lines().skip(1));
    let sockets: BTreeSet<String> =
        lines.filter_map(|line| listening_socket_fd_link(line, port)).collect();
    let listens = |id: &Pid| {
        let open = fs::read_dir(format!("/proc/{}/fd", id.as_raw_nonzero())).into_iter().flatten();
        let mut links = open.flatten().filter_map(|file| fs::read_link(file.path()).ok());
        links.any(|link| link.to_str().is_some_and(|link| sockets.contains(link)))
    };
    list_process_ids().filter_map(|id| Pid::from_raw(id.cast_signed())).filter(listens).collect()
}

/// If this line of `/proc/net/tcp` is a socket listening on the port, returns it as it appears in
/// `/proc/PID/fd` links.
fn listening_socket_fd_link(line: &str, port: u16) -> Option<String> {
    // The columns and the state are those of proc_net_tcp in the kernel's documentation.
    const LOCAL_ADDRESS_COLUMN: usize = 1;
    const STATE_COLUMN: usize = 3;
    const INODE_COLUMN: usize = 9;
    const LISTEN_STATE: &str = "0A";

    let fields: Vec<&str> = line.split_whitespace().collect();
    let (_, hex_port) = fields.get(LOCAL_ADDRESS_COLUMN)?.rsplit_once(':')?;
    if *fields.get(STATE_COLUMN)? != LISTEN_STATE || u16::from_str_radix(hex_port, 16) != Ok(port) {
        return None;
    }
    Some(format!("socket:[{}]", fields.get(INODE_COLUMN)?))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn does_not_signal_foreign_processes() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let own_id = Pid::from_raw(std::process::id().try_into().unwrap()).unwrap();
        // Another test may be spawning a process, which shares this test's sockets until it calls
        // exec.
        assert!(pids_listening_on(port).contains(&own_id));
        let error = signal_port_listeners(Signal::CONT, port).unwrap_err();
        assert!(error.contains("no process of the build"), "{error}");
        drop(listener);
        assert!(!pids_listening_on(port).contains(&own_id));
    }
}

//! One of the two builds under comparison: its ports, data folder, processes and log.

use std::fs::{self, File};
use std::net::{Ipv4Addr, TcpListener};
use std::path::PathBuf;
use std::process::Child;

use anyhow::{Context as _, Result, bail, ensure};
use fwit_plan::plan::BaseUrl;
use fwit_plan::plan::serialization::NodeEntry;
use fwit_process::shell_command;

use crate::progress::ProgressReporter;

/// A build gets this many consecutive ports, from `FWIT_PORT` on.
pub const PORTS_PER_BUILD: u16 = 20;
/// Where to look for free ports: below the ephemeral port range.
const PORT_SEARCH_RANGE: std::ops::Range<u16> = 10_000..32_000;

/// One side of the comparison: a build that fwit starts, or a cluster that is already running.
#[derive(Debug)]
pub struct VariantBuild {
    /// `a` or `b`.
    letter: char,
    /// Its name in the result.
    pub name: String,
    /// `None` for a cluster that is already running.
    command: Option<String>,
    /// Node addresses, passed to commands as `FWIT_NODES`.
    pub addresses: Vec<String>,
    pub host: String,
    /// Whether a cluster that was already running has been handed over for its preparation.
    is_started: bool,
    /// Where the command runs.
    folder: PathBuf,
    pub port: u16,
    /// The file with the output of its processes.
    log: PathBuf,
    data_folder: PathBuf,
    guard_process: Option<Child>,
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
        // The folder stays after a failure, because messages refer to the log.
        let temp_folder = tempfile::TempDir::with_prefix(format!("fwit-ab-{letter}-"));
        let temp_folder = temp_folder.context("cannot make a temporary folder")?.keep();
        let log = temp_folder.join("output.log");
        let data = temp_folder.join("data");
        File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        let host = "127.0.0.1".into();
        let addresses = vec![format!("http://127.0.0.1:{port}")];
        Ok(VariantBuild {
            letter,
            name,
            command: Some(command),
            addresses,
            host,
            is_started: false,
            folder,
            port,
            log,
            data_folder: data,
            guard_process: None,
        })
    }

    /// A cluster that is already running. Its addresses may have any scheme, or none.
    pub fn from_running_cluster(letter: char, addresses: &[String]) -> Result<VariantBuild> {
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
            command: None,
            host: url.host().trim_matches(['[', ']']).into(),
            port: url.port(),
            addresses,
            is_started: false,
            folder: PathBuf::new(),
            log: PathBuf::new(),
            data_folder: PathBuf::new(),
            guard_process: None,
        })
    }

    /// Whether fwit starts and stops it.
    pub fn is_started_by_fwit(&self) -> bool {
        self.command.is_some()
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

    /// Starts the build unless it is running. Returns whether the caller still has to wait for it
    /// and prepare it.
    pub fn start_and_report_needs_setup(&mut self) -> Result<bool> {
        let Some(command) = &self.command else {
            return Ok(!std::mem::replace(&mut self.is_started, true));
        };
        if self.guard_process.is_some() {
            return Ok(false);
        }
        let log = File::options().append(true).open(&self.log).context("the build's output")?;
        let mut guard = super::guard::wrap_in_guard_process(command, &self.data_folder)?;
        guard
            .current_dir(&self.folder)
            .envs(self.env_vars_for_commands())
            .stdout(log.try_clone()?)
            .stderr(log);
        self.guard_process = Some(guard.spawn().context("cannot start the build")?);
        Ok(true)
    }

    pub fn env_vars_for_commands(&self) -> Vec<(&'static str, String)> {
        vec![
            ("FWIT_HOST", self.host.clone()),
            ("FWIT_NODES", self.addresses.join(",")),
            ("FWIT_PORT", self.port.to_string()),
            ("FWIT_DATA", self.data_folder.display().to_string()),
            ("FWIT_SIDE", self.letter.to_string()),
        ]
    }

    /// Runs a command in the build's folder and waits for it to exit.
    pub fn run_build_command(&self, command: &str, progress: &ProgressReporter) -> Result<()> {
        progress.print_line(&format!("Building {}", self.name));
        let log = File::options().append(true).open(&self.log).context("the build's output")?;
        let mut build = shell_command(command);
        build.current_dir(&self.folder).envs(self.env_vars_for_commands());
        let status = build.stdout(log.try_clone()?).stderr(log).status();
        let status = status.context("cannot run sh")?;
        ensure!(
            status.success(),
            "{} does not build ({status}). {}",
            self.name,
            self.describe_log_tail()
        );
        Ok(())
    }

    /// Checks that the build is still running, if it was started.
    ///
    /// # Errors
    /// When it has exited. The error includes the tail of its log.
    pub fn check_still_running(&mut self) -> Result<()> {
        if let Some(guard) = &mut self.guard_process
            && let Some(status) = guard.try_wait()?
        {
            self.guard_process = None;
            bail!("{} has exited ({status}). {}", self.name, self.describe_log_tail());
        }
        Ok(())
    }

    /// Terminates all processes of the build, and waits until they have exited.
    pub fn stop(&mut self) {
        if let Some(mut guard) = self.guard_process.take() {
            drop(guard.stdin.take());
            let _ = guard.wait();
        }
    }

    fn describe_log_tail(&self) -> String {
        match super::command::read_file_tail(&self.log) {
            Some(last) => {
                format!("Its output is in {}, and ends with:\n{last}", self.log.display())
            }
            None => "It printed nothing.".into(),
        }
    }

    /// Deletes the build's temporary folder, which is not needed after a successful run.
    pub fn delete_temp_folder(&self) {
        if let Some(temp_folder) = self.log.parent().filter(|_| self.is_started_by_fwit()) {
            let _ = fs::remove_dir_all(temp_folder);
        }
    }
}

impl Drop for VariantBuild {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Finds [`PORTS_PER_BUILD`] consecutive free ports that the other build has not taken, and returns
/// the first.
fn find_free_port_block(taken: Option<u16>) -> Result<u16> {
    let all: Vec<u16> = PORT_SEARCH_RANGE.step_by(PORTS_PER_BUILD.into()).collect();
    // Concurrent fwit processes start at different offsets. Each takes two blocks.
    let first = 2 * std::process::id() as usize % all.len();
    let is_free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    let mut list = all.iter().cycle().skip(first).take(all.len()).copied();
    list.find(|port| Some(*port) != taken && (*port..port + PORTS_PER_BUILD).all(is_free))
        .context("cannot find 20 consecutive free ports")
}

//! One side of the comparison: where its nodes are, and whether fwit starts them.

use std::path::PathBuf;

use anyhow::{Result, bail, ensure};
use fwit_plan::plan::serialization::NodeEntry;
use fwit_plan::plan::{BaseUrl, ClusterConfig};

use super::build_process::BuildProcess;
use super::ports::find_free_port_block;
use crate::progress::ProgressReporter;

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

//! Runs a local cluster with `fwit-cluster up`, and reads the nodes that it announces.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};

use crate::background_process::BackgroundProcess;

/// A node that the cluster announced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AnnouncedNode {
    /// `n1`, `n2`, ...
    pub name: String,
    /// Base URL without a slash at the end.
    pub url: String,
    /// `leader` or `follower`, at the time of the announcement.
    pub role: String,
    /// Process id, if the cluster reported it.
    pub pid: Option<u32>,
}

/// A cluster that runs until it is stopped or dropped.
#[derive(Debug)]
pub struct ClusterProcess {
    service: BackgroundProcess,
    nodes: Vec<AnnouncedNode>,
    extra_ports: Option<String>,
}

impl ClusterProcess {
    /// Starts `program up FLAGS --exit-on-stdin-eof` and waits until the cluster is ready.
    ///
    /// # Errors
    /// As [`BackgroundProcess::start_and_wait_until_ready`], and if the cluster prints an
    /// announcement that cannot be parsed, or announces no node.
    pub fn start(program: &Path, flags: &[impl AsRef<OsStr>], timeout: Duration) -> Result<Self> {
        let mut command = Command::new(program);
        command.arg("up").args(flags).arg("--exit-on-stdin-eof");
        let mut announcements = StartupAnnouncements::default();
        let service = BackgroundProcess::start_and_wait_until_ready(
            "the cluster",
            &mut command,
            timeout,
            |line| announcements.parse_line_and_check_ready(line),
        )?;
        for node in &mut announcements.nodes {
            node.pid = announcements.pids.get(&node.name).copied();
        }
        Ok(Self { service, nodes: announcements.nodes, extra_ports: announcements.extra_ports })
    }

    /// The nodes in the order of their names.
    pub fn nodes(&self) -> &[AnnouncedNode] {
        &self.nodes
    }

    /// The part of the page's link that names the nodes' additional ports. Empty if there are none.
    pub fn extra_ports_link_param(&self) -> String {
        self.extra_ports.iter().map(|list| format!("&extra_ports={list}")).collect()
    }

    /// Waits up to `timeout` for the next line of the cluster's log. Returns `false` if the cluster
    /// has exited.
    pub(crate) fn poll_log_while_running(
        &mut self,
        timeout: Duration,
        on_line: impl FnOnce(&str),
    ) -> bool {
        self.service.poll_log_and_check_running(timeout, on_line)
    }

    /// The last lines of the cluster's log.
    pub(crate) fn log_tail(&mut self) -> String {
        self.service.log_tail()
    }

    /// Stops the cluster and waits for it to exit.
    pub fn stop(self) -> Result<()> {
        self.service.stop()
    }
}

/// What the cluster has announced so far.
#[derive(Default)]
struct StartupAnnouncements {
    nodes: Vec<AnnouncedNode>,
    pids: BTreeMap<String, u32>,
    extra_ports: Option<String>,
}

impl StartupAnnouncements {
    /// Parses one line of output, and returns whether the cluster is ready. Ordinary log lines are
    /// ignored.
    fn parse_line_and_check_ready(&mut self, line: &str) -> Result<bool> {
        if let Some(rest) = line.strip_prefix("node: ") {
            let [name, url, role] = split_exact_words(rest)?;
            let url = url.trim_end_matches('/').to_owned();
            self.nodes.push(AnnouncedNode {
                name: name.to_owned(),
                url,
                role: role.to_owned(),
                pid: None,
            });
        } else if let Some(rest) = line.strip_prefix("pid: ") {
            let [name, pid] = split_exact_words(rest)?;
            self.pids.insert(name.to_owned(), pid.parse().context("this is no process id")?);
        } else if let Some(list) = line.strip_prefix("extra ports: ") {
            self.extra_ports = Some(list.to_owned());
        } else if line == "ready" && self.nodes.is_empty() {
            bail!("it announced no node");
        }
        Ok(line == "ready")
    }
}

fn split_exact_words<const N: usize>(text: &str) -> Result<[&str; N]> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let found = words.len();
    words.try_into().map_err(|_| anyhow::anyhow!("expected {N} words, found {found}"))
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;
    use std::path::PathBuf;

    use super::*;

    const READY_TIMEOUT: Duration = Duration::from_secs(60);

    /// Writes a shell script that stands in for `fwit-cluster`.
    fn write_fake_cluster_script(name: &str, body: &str) -> PathBuf {
        let folder = std::env::temp_dir().join(format!("fwit-xtask-{}-{name}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        let path = folder.join("fwit-cluster");
        // If this process had the file open, another test's child could inherit it, and keep it busy.
        let mut writer = std::process::Command::new("sh");
        writer.args(["-c", r#"printf '#!/bin/sh\n%s\n' "$0" > "$1""#, body]).arg(&path);
        assert!(writer.status().unwrap().success());
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        path
    }

    fn start_fake_cluster(name: &str, body: &str) -> Result<ClusterProcess> {
        let program = write_fake_cluster_script(name, body);
        let started = ClusterProcess::start(&program, &[] as &[&str], READY_TIMEOUT);
        fs::remove_dir_all(program.parent().unwrap()).unwrap();
        started
    }

    #[test]
    fn parses_announcements_and_stops_on_stdin_eof() {
        let body = "echo 'starting'; echo 'node: n1 http://127.0.0.1:1/ leader'; echo 'pid: n1 \
                    42'; echo 'node: n2 http://127.0.0.1:2 follower'; echo ready; cat > \
                    /dev/null; echo bye";
        let cluster = start_fake_cluster("good", body).unwrap();
        let node = |name: &str, url: &str, role: &str, pid| AnnouncedNode {
            name: name.to_owned(),
            url: url.to_owned(),
            role: role.to_owned(),
            pid,
        };
        let expected = [
            node("n1", "http://127.0.0.1:1", "leader", Some(42)),
            node("n2", "http://127.0.0.1:2", "follower", None),
        ];
        assert_eq!(cluster.nodes(), expected);
        cluster.stop().unwrap();
    }

    #[test]
    fn early_exit_error_includes_the_cluster_output() {
        let error =
            start_fake_cluster("early", "echo 'port 7102 is taken' >&2; exit 1").unwrap_err();
        assert!(error.to_string().contains("port 7102 is taken"), "{error}");
    }

    #[test]
    fn malformed_announcement_is_quoted_in_the_error() {
        let error =
            start_fake_cluster("senseless", "echo 'node: n1'; cat > /dev/null").unwrap_err();
        assert!(
            format!("{error:#}").contains("`node: n1`: expected 3 words, found 1"),
            "{error:#}"
        );
    }

    #[test]
    fn start_times_out_if_the_cluster_is_never_ready() {
        let program = write_fake_cluster_script("slow", "echo waiting; cat > /dev/null");
        let error = ClusterProcess::start(&program, &[] as &[&str], Duration::from_millis(200))
            .unwrap_err();
        fs::remove_dir_all(program.parent().unwrap()).unwrap();
        assert!(error.to_string().contains("was not ready"), "{error}");
    }
}

//! One of the two builds: its ports, its folder for data, its processes and what they print.

use std::fs::{self, File};
use std::net::{Ipv4Addr, TcpListener};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, Result, bail, ensure};
use fwit_model::plan::BaseUrl;
use fwit_model::plan::wire::NodeFile;

use crate::progress::Progress;
use crate::terminal;

/// Number of ports for each build.
pub const PORTS: u16 = 20;
/// Where free ports are searched: below those that systems use for outgoing connections.
const FIRST_PORTS: std::ops::Range<u16> = 10_000..32_000;
/// Lines of a build's output that an error shows.
const LAST_LINES: usize = 15;

/// A build.
#[derive(Debug)]
pub struct Side {
    /// `a` or `b`.
    letter: char,
    /// Its name in the result.
    pub name: String,
    command: String,
    /// Where the command runs.
    folder: PathBuf,
    port: u16,
    /// The file with the output of its processes.
    log: PathBuf,
    data: PathBuf,
    guard: Option<Child>,
}

impl Side {
    /// A build that is started by this command in a folder. It gets other ports than `other`.
    pub fn new(
        (letter, name): (char, String),
        command: String,
        folder: PathBuf,
        other: Option<&Side>,
    ) -> Result<Side> {
        let port = free_ports(other.map(|side| side.port))?;
        let path = |what: &str| {
            std::env::temp_dir().join(format!("fwit-ab-{}-{letter}{what}", std::process::id()))
        };
        let (log, data) = (path(".log"), path("-data"));
        File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        Ok(Side { letter, name, command, folder, port, log, data, guard: None })
    }

    /// The plan's nodes, with this build's ports.
    pub fn nodes(&self, nodes: &[NodeFile]) -> Vec<NodeFile> {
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

    /// Starts the build, unless it is running. Returns whether it was started.
    pub fn start(&mut self) -> Result<bool> {
        if self.guard.is_some() {
            return Ok(false);
        }
        let log = File::options().append(true).open(&self.log).context("the build's output")?;
        let mut guard = Command::new(std::env::current_exe()?);
        guard.arg("guard").arg("--data").arg(&self.data).arg("--").arg(&self.command);
        guard.current_dir(&self.folder).envs(self.variables());
        // In a process group of its own, so that Ctrl-C does not end it: this program does that.
        guard.process_group(0).stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log);
        self.guard = Some(guard.spawn().context("cannot start the build")?);
        Ok(true)
    }

    fn variables(&self) -> [(&'static str, String); 3] {
        [
            ("FWIT_PORT", self.port.to_string()),
            ("FWIT_DATA", self.data.display().to_string()),
            ("FWIT_SIDE", self.letter.to_string()),
        ]
    }

    /// Runs a command in the build's folder and waits for its end.
    pub fn build(&self, command: &str, progress: &Progress) -> Result<()> {
        progress.voice()(&format!("Building {}", self.name));
        let log = File::options().append(true).open(&self.log).context("the build's output")?;
        let mut build = Command::new("sh");
        build.arg("-c").arg(command).current_dir(&self.folder).envs(self.variables());
        let status = build.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).status();
        let status = status.context("cannot run sh")?;
        ensure!(status.success(), "{} does not build ({status}). {}", self.name, self.last_lines());
        Ok(())
    }

    /// Checks that the build is still running, if it was started.
    ///
    /// # Errors
    /// When it has ended, with the last lines of its output.
    pub fn is_alive(&mut self) -> Result<()> {
        if let Some(guard) = &mut self.guard
            && let Some(status) = guard.try_wait()?
        {
            self.guard = None;
            bail!("{} has ended ({status}). {}", self.name, self.last_lines());
        }
        Ok(())
    }

    /// Ends all processes of the build, and waits until they have ended.
    pub fn end(&mut self) {
        if let Some(mut guard) = self.guard.take() {
            drop(guard.stdin.take());
            let _ = guard.wait();
        }
    }

    fn last_lines(&self) -> String {
        let text = fs::read(&self.log).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let lines: Vec<&str> = text.lines().collect();
        if lines.is_empty() {
            return "It printed nothing.".into();
        }
        let last = &lines[lines.len().saturating_sub(LAST_LINES)..];
        let last: Vec<String> = last.iter().map(|line| terminal::clean(line)).collect();
        format!("Its output is in {}, and ends with:\n{}", self.log.display(), last.join("\n"))
    }

    /// Deletes the output: nobody needs it after a success.
    pub fn forget_output(&self) {
        let _ = fs::remove_file(&self.log);
    }
}

impl Drop for Side {
    fn drop(&mut self) {
        self.end();
    }
}

/// The first of [`PORTS`] free ports in a row, other than the other build's.
fn free_ports(taken: Option<u16>) -> Result<u16> {
    let all: Vec<u16> = FIRST_PORTS.step_by(PORTS.into()).collect();
    // Programs that search at the same time start at different places. Each takes two blocks.
    let first = 2 * std::process::id() as usize % all.len();
    let is_free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    let mut list = all.iter().cycle().skip(first).take(all.len()).copied();
    list.find(|port| Some(*port) != taken && (*port..port + PORTS).all(is_free))
        .context("there are no twenty free ports in a row")
}

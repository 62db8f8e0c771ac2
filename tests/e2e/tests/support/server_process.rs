//! A real server program that a test starts with a configuration from the manual.

use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, thread};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;
use xtask::optional_tools::find_program_or_skip;

const START_TIMEOUT: Duration = Duration::from_secs(30);

/// It stops when dropped.
pub struct ServerProcess {
    process: Child,
    _folder: TempDir,
}

impl ServerProcess {
    /// `None` if the test must be skipped, because nginx is not installed.
    pub fn nginx(config: &str) -> Option<ServerProcess> {
        let flags = ["-p", ".", "-e", "stderr", "-g", "daemon off; pid nginx.pid;", "-c"];
        Self::start("nginx", &flags, config)
    }

    /// `None` if the test must be skipped, because Caddy is not installed.
    pub fn caddy(config: &str) -> Option<ServerProcess> {
        Self::start("caddy", &["run", "--adapter", "caddyfile", "--config"], config)
    }

    fn start(name: &str, flags: &[&str], config: &str) -> Option<ServerProcess> {
        let program = find_program_or_skip(name, &format!("apt-get install {name}")).unwrap()?;
        let folder = TempDir::new().unwrap();
        let file = folder.path().join("config");
        fs::write(&file, config).unwrap();
        let mut command = Command::new(program);
        command.args(flags).arg(file).current_dir(&folder);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        Some(ServerProcess { process: command.spawn().unwrap(), _folder: folder })
    }
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        // With SIGTERM, nginx also ends its worker. The process may have ended by itself.
        if let Ok(pid) = i32::try_from(self.process.id()) {
            let _ = kill(Pid::from_raw(pid), Signal::SIGTERM);
        }
        let _ = self.process.wait();
    }
}

pub fn wait_until_listening(port: u16) {
    let deadline = Instant::now() + START_TIMEOUT;
    while TcpStream::connect(("127.0.0.1", port)).is_err() {
        assert!(Instant::now() < deadline, "nothing listens at {port}");
        thread::sleep(Duration::from_millis(50));
    }
}

/// The first code block of a manual's page in this language.
pub fn code_block<'a>(page: &'a str, language: &str) -> &'a str {
    let (_, rest) = page.split_once(&format!("```{language}\n")).unwrap();
    rest.split_once("```").unwrap().0
}

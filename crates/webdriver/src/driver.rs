//! A WebDriver server on this machine, chromedriver or geckodriver, on a free port.

use std::env;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use crate::error::BrowserRunError;

/// How long the driver may take to report its port.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(60);

/// How often to try to start it. The driver picks a port that is free for IPv6, and exits if the
/// same port is in use for IPv4, which happens on machines with many connections.
const MAX_START_ATTEMPTS: usize = 5;

/// A running driver. The driver and its browsers end when this value is dropped, and when this
/// process ends for any reason.
#[derive(Debug)]
pub struct WebDriverProcess {
    child: Child,
    /// Kept open: the shell around the driver waits for its end of file.
    watchdog_stdin: Option<ChildStdin>,
    port: u16,
}

/// The result of starting a driver.
enum DriverStartResult {
    Listening(WebDriverProcess),
    /// The driver exited. Contains the last line of its output.
    Exited(String),
}

/// Runs the driver until standard input ends, then ends it with all processes that it started. They
/// have their own process group, so that Ctrl-C in a terminal leaves the browsers time to return
/// their results. The browsers' profiles are in a temporary folder, which is deleted last, because
/// browsers write there until they have exited.
const WATCHDOG_SCRIPT: &str = r#"
profiles=$(mktemp -d "${TMPDIR:-/tmp}/fwit.XXXXXX") || exit
TMPDIR=$profiles "$@" 2>&1 & driver=$!
exec > /dev/null 2>&1
cat
trap "" TERM
kill 0
wait "$driver"
for _ in 1 2 3 4 5 6 7 8 9 10; do rm -rf "$profiles" && exit; sleep 0.1; done"#;

impl WebDriverProcess {
    /// Starts this program, and waits until it listens.
    ///
    /// # Errors
    /// If the program is missing, or does not report its port.
    pub fn start(program: &Path) -> Result<WebDriverProcess, BrowserRunError> {
        let mut last_output = String::new();
        for _ in 0..MAX_START_ATTEMPTS {
            match WebDriverProcess::try_start(program)? {
                DriverStartResult::Listening(driver) => return Ok(driver),
                DriverStartResult::Exited(output) => last_output = output,
            }
        }
        let reason = format!("it exited immediately. Its last output: “{last_output}”.");
        Err(BrowserRunError::DriverStart { program: program.display().to_string(), reason })
    }

    fn try_start(program: &Path) -> Result<DriverStartResult, BrowserRunError> {
        let failed = |reason: String| BrowserRunError::DriverStart {
            program: program.display().to_string(),
            reason,
        };
        if !program.is_file() {
            return Err(failed("there is no such file.".into()));
        }
        let mut child = driver_command(program).spawn().map_err(|e| failed(e.to_string()))?;
        let watchdog_stdin = child.stdin.take();
        let out = child.stdout.take();
        let mut driver = WebDriverProcess { child, watchdog_stdin, port: 0 };
        let (sender, lines) = mpsc::channel();
        if let Some(out) = out {
            // Keeps reading when the output is no longer needed: a full pipe would block the
            // driver.
            thread::spawn(move || {
                for line in BufReader::new(out).lines().map_while(Result::ok) {
                    let _ = sender.send(line);
                }
            });
        }
        let deadline = Instant::now() + STARTUP_TIMEOUT;
        let mut last_line = String::new();
        loop {
            match lines.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
                Ok(line) => match parse_listening_port(&line) {
                    Some(port) => {
                        driver.port = port;
                        return Ok(DriverStartResult::Listening(driver));
                    }
                    None => last_line = line,
                },
                Err(RecvTimeoutError::Timeout) => {
                    return Err(failed(format!(
                        "it printed no port within {} s.",
                        STARTUP_TIMEOUT.as_secs()
                    )));
                }
                Err(RecvTimeoutError::Disconnected) => {
                    return Ok(DriverStartResult::Exited(last_line));
                }
            }
        }
    }

    /// The first of these programs that is on PATH.
    pub(crate) fn find_on_path(names: &[&str]) -> Option<PathBuf> {
        let path = env::var_os("PATH")?;
        let on_path = |name: &&str| {
            let file = format!("{name}{}", env::consts::EXE_SUFFIX);
            env::split_paths(&path).map(|folder| folder.join(&file)).find(|file| file.is_file())
        };
        names.iter().find_map(on_path)
    }

    /// Its URL for a WebDriver client.
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }
}

fn driver_command(program: &Path) -> Command {
    let mut command = if cfg!(unix) {
        let mut shell = Command::new("sh");
        shell.args(["-c", WATCHDOG_SCRIPT, "sh"]).arg(program);
        shell
    } else {
        Command::new(program)
    };
    fwit_process::use_new_process_group(&mut command);
    command.arg("--port=0").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    command
}

impl Drop for WebDriverProcess {
    fn drop(&mut self) {
        drop(self.watchdog_stdin.take());
        let ended: io::Result<_> = if cfg!(unix) {
            self.child.wait()
        } else {
            self.child.kill().and_then(|()| self.child.wait())
        };
        // It may have ended by itself.
        drop(ended);
    }
}

/// The port in `ChromeDriver was started successfully on port 12345.` or geckodriver's
/// `Listening on 127.0.0.1:12345`.
fn parse_listening_port(line: &str) -> Option<u16> {
    let after = |text| line.split_once(text).map(|(_, after)| after);
    let port =
        after("started successfully on port ").or_else(|| after("Listening on 127.0.0.1:"))?;
    port.trim().trim_end_matches('.').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_port_from_driver_output() {
        assert_eq!(
            parse_listening_port("ChromeDriver was started successfully on port 39823."),
            Some(39823)
        );
        assert_eq!(
            parse_listening_port("1700000000000\tgeckodriver\tINFO\tListening on 127.0.0.1:4444"),
            Some(4444)
        );
        assert_eq!(parse_listening_port("Starting ChromeDriver 150 on port 0"), None);
    }

    #[test]
    fn start_error_names_program_and_its_last_output() {
        let missing = WebDriverProcess::start(Path::new("/no/driver")).unwrap_err().to_string();
        assert!(missing.contains("/no/driver did not start: there is no such file"), "{missing}");
        if let Some(echo) = WebDriverProcess::find_on_path(&["no-such-program", "echo"]) {
            let message = WebDriverProcess::start(&echo).unwrap_err().to_string();
            assert!(message.ends_with("Its last output: “--port=0”."), "{message}");
        }
    }

    /// Needs the standard `sleep` and `sh`.
    #[cfg(unix)]
    #[test]
    fn dropping_driver_kills_its_child_processes() {
        use std::os::unix::fs::PermissionsExt;
        let folder = env::temp_dir().join(format!("fwit-drive-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let script = folder.join("driver");
        let pid = folder.join("pid");
        let text = format!(
            "#!/bin/sh\nsleep 600 & echo $! > {}\necho Listening on 127.0.0.1:4444\nwait\n",
            pid.display()
        );
        std::fs::write(&script, text).unwrap();
        std::fs::set_permissions(&script, PermissionsExt::from_mode(0o755)).unwrap();
        let driver = WebDriverProcess::start(&script).unwrap();
        assert_eq!(driver.url(), "http://127.0.0.1:4444");
        let process = PathBuf::from("/proc").join(std::fs::read_to_string(&pid).unwrap().trim());
        let stat = || std::fs::read_to_string(process.join("stat")).unwrap_or_default();
        let runs = || !stat().is_empty() && !stat().contains(") Z ");
        assert!(runs() || !Path::new("/proc/self").exists());
        drop(driver);
        let until = Instant::now() + STARTUP_TIMEOUT;
        while runs() {
            assert!(Instant::now() < until, "what the driver started still runs: {}", stat());
            thread::yield_now();
        }
        std::fs::remove_dir_all(&folder).unwrap();
    }
}

//! Runs Python with a library that reads HdrHistograms, to check fwit's files with independent
//! code.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;

use anyhow::{Context as _, Result, bail};

use crate::pypi;

/// The library that reads HdrHistograms, with its version.
const PACKAGE: &str = "hdrhistogram==0.10.3";

/// A Python interpreter in the tools' cache that has [`PACKAGE`].
#[derive(Debug)]
pub struct PythonEnv {
    program: PathBuf,
}

impl PythonEnv {
    /// Finds the interpreter, or creates it with `python3 -m venv` and installs the package from
    /// PyPI.
    ///
    /// # Errors
    /// When there is no Python 3 with `venv`, or PyPI cannot be reached.
    pub fn find_or_install() -> Result<Self> {
        let is_usable = |program: &Path| Self { program: program.into() }.has_hdrhistogram();
        Ok(Self { program: pypi::install_program(PACKAGE, "python", is_usable)? })
    }

    /// Runs a script with this standard input and returns its standard output.
    ///
    /// # Errors
    /// When the script fails. The error includes its standard error.
    pub fn run_script(&self, script: &str, input: &str) -> Result<String> {
        let mut child = Command::new(&self.program)
            .args(["-c", script])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .with_context(|| format!("cannot start {}", self.program.display()))?;
        let mut stdin = child.stdin.take().context("Python has no input")?;
        let input = input.as_bytes().to_vec();
        // Write in a separate thread, since both processes could otherwise wait for each other on a
        // full pipe. Errors are ignored because a script may not read all of its input.
        let writer = thread::spawn(move || stdin.write_all(&input).is_ok());
        let output = child.wait_with_output().context("lost sight of Python")?;
        let _ = writer.join();
        if !output.status.success() {
            bail!(
                "the Python script failed ({}):\n{}",
                output.status,
                String::from_utf8_lossy(&output.stderr)
            );
        }
        String::from_utf8(output.stdout).context("the Python script's output is no UTF-8")
    }

    fn has_hdrhistogram(&self) -> bool {
        Path::new(&self.program).exists() && self.run_script("import hdrh.histogram", "").is_ok()
    }
}

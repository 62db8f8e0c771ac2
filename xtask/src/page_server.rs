//! Serves the built page with `fwit-cluster page`.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::background_process::BackgroundProcess;

/// How long the server may take to listen.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// The page's server. It runs until it is stopped or dropped.
#[derive(Debug)]
pub struct PageServerProcess {
    service: BackgroundProcess,
    origin: String,
}

impl PageServerProcess {
    /// Starts `program page FOLDER`. Port 0 selects a free port.
    ///
    /// # Errors
    /// If the binary is missing, the folder has no page, the port is in use, or this process
    /// receives a stop signal.
    pub fn serve(program: &Path, folder: &Path, port: u16) -> Result<Self> {
        let mut command = Command::new(program);
        command.arg("page").arg(folder).args(["--port", &port.to_string(), "--exit-on-stdin-eof"]);
        let mut origin = String::new();
        let service = BackgroundProcess::start_and_wait_until_ready(
            "the page's server",
            &mut command,
            READY_TIMEOUT,
            |line| {
                let url = line.strip_prefix("page: ");
                origin = url.unwrap_or_default().to_owned();
                Ok(url.is_some())
            },
        )?;
        Ok(Self { service, origin })
    }

    /// `http://127.0.0.1:PORT`
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// Stops the server.
    pub(crate) fn stop(self) -> Result<()> {
        self.service.stop()
    }
}

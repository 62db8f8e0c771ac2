//! Starts and stops `fwit-gateway` between the page and a cluster.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use xtask::background_process::BackgroundProcess;

use crate::cluster::find_free_port_range;
use crate::{PageServer, test_env};

const START_TIMEOUT: Duration = Duration::from_secs(60);

/// The gateway of `FWIT_GATEWAY_BIN`. It stops when dropped.
#[derive(Debug)]
pub struct TestGateway {
    _service: BackgroundProcess,
    /// The address that the gateway prints: the page with the nodes filled in.
    pub page_url: String,
}

impl TestGateway {
    /// Starts the gateway with the built page in front of these nodes (`name=URL`). `api_key` is
    /// the prefix of the API key and the key itself, which is passed in an environment variable.
    ///
    /// # Errors
    /// When `FWIT_GATEWAY_BIN` or `FWIT_DIST` is not set, or the gateway does not become ready.
    pub fn start(nodes: &[String], api_key: Option<(&str, &str)>) -> Result<Self> {
        Self::start_with_flags(nodes, api_key, &[])
    }

    pub fn start_with_flags(
        nodes: &[String],
        api_key: Option<(&str, &str)>,
        flags: &[&str],
    ) -> Result<Self> {
        let mut command = Command::new(test_env::path_from_env("FWIT_GATEWAY_BIN")?);
        let first = find_free_port_range(u16::try_from(nodes.len())? + 1)?;
        command
            .arg("--page")
            .arg(PageServer::dist_folder()?)
            .args(["--page-port", &first.to_string()]);
        command.args(["--port", &(first + 1).to_string(), "--exit-on-stdin-eof"]).args(flags);
        for node in nodes {
            command.args(["--node", node]);
        }
        if let Some((prefix, api_key)) = api_key {
            command.env("FWIT_E2E_KEY", api_key).args(["--key-env", "FWIT_E2E_KEY"]);
            command.args(["--key-prefix", prefix]);
        }
        let mut page_url = None;
        let service = BackgroundProcess::start_and_wait_until_ready(
            "the gateway",
            &mut command,
            START_TIMEOUT,
            |line| {
                page_url = page_url
                    .take()
                    .or_else(|| line.strip_prefix("open: ").map(ToString::to_string));
                Ok(line == "ready")
            },
        )?;
        let page_url = page_url.context("the gateway said no address to open")?;
        Ok(Self { _service: service, page_url })
    }
}

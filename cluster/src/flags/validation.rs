//! Checks the combinations of flags that clap cannot check.

use super::ClusterFlags;
use super::ports::EXTRA_PORT_OFFSET;

impl ClusterFlags {
    /// Checks combinations of flags.
    ///
    /// # Errors
    /// When ports are out of range or overlap, or there are more client delays than nodes.
    pub fn validate(&self) -> anyhow::Result<()> {
        let nodes = u16::from(self.nodes);
        let peer = self.first_peer_port()?;
        for (flag, first) in [("--port", self.port), ("--peer-port", peer)] {
            anyhow::ensure!(first > 0, "{flag} must not be 0; choose a free port");
            anyhow::ensure!(
                first.checked_add(nodes - 1).is_some(),
                "{flag} {first}: too high for {nodes} nodes"
            );
        }
        anyhow::ensure!(
            self.port.abs_diff(peer) >= nodes,
            "public ports from {} and peer ports from {peer} overlap; use --peer-port",
            self.port
        );
        anyhow::ensure!(
            self.extra_ports == 0
                || self.port.checked_add(EXTRA_PORT_OFFSET + nodes * self.extra_ports).is_some(),
            "--port {} is too high for --extra-ports",
            self.port
        );
        anyhow::ensure!(
            self.client_ms.len() <= usize::from(self.nodes),
            "--client-ms has {} values for {nodes} nodes",
            self.client_ms.len()
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::flags::parse_up_flags;

    #[test]
    fn rejects_overlapping_ports_and_excess_delays() {
        assert!(parse_up_flags(&[]).cluster.validate().is_ok());
        assert!(
            parse_up_flags(&["--peer-port=7102"])
                .cluster
                .validate()
                .unwrap_err()
                .to_string()
                .contains("overlap")
        );
        assert!(
            parse_up_flags(&["--port=65000"])
                .cluster
                .validate()
                .unwrap_err()
                .to_string()
                .contains("--peer-port")
        );
        assert!(
            parse_up_flags(&["--client-ms=1,2,3,4"])
                .cluster
                .validate()
                .unwrap_err()
                .to_string()
                .contains("4 values")
        );
    }
}

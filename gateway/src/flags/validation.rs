//! Checks that the flags fit together, before the gateway opens a port.

use anyhow::{Context, ensure};

use super::{GatewayFlags, NodeConfig};

impl GatewayFlags {
    /// Checks everything that needs no network, and returns the nodes. Their admin addresses follow.
    ///
    /// # Errors
    /// The text says what is wrong and how to correct it.
    pub fn validate_and_parse_nodes(&self) -> anyhow::Result<Vec<NodeConfig>> {
        let mut nodes = self.parse_nodes()?;
        ensure!(
            self.raft.is_empty() || self.raft.len() == nodes.len(),
            "--raft needs one address for each of the {} nodes",
            nodes.len()
        );
        let admins = self.parse_admin_addresses(&nodes)?;
        nodes.extend(admins);
        self.check_ports(nodes.len())?;

        if let Some(folder) = &self.page {
            ensure!(
                folder.join("index.html").is_file(),
                "--page {}: has no index.html; build the page first (`trunk build --release`)",
                folder.display()
            );
        }
        ensure!(
            self.serves_page() || !self.allow_origin.is_empty() || self.token,
            "nobody may use this gateway: serve the page with --page DIR, name the origin of a \
             page with --allow-origin, or let programs in with --token"
        );
        Ok(nodes)
    }

    fn serves_page(&self) -> bool {
        self.page.is_some() || self.own_page.is_some()
    }

    /// Checks that there are `count` ports from `--port` on, and that the page's is not among them.
    fn check_ports(&self, count: usize) -> anyhow::Result<()> {
        let first = self.port;
        let last = u16::try_from(count - 1).ok().and_then(|more| first.checked_add(more));
        let last = last.with_context(|| {
            format!("--port {first} is too high for {count} nodes: choose a lower one")
        })?;

        // Port 0 stands for a free port, which can't collide.
        let may_collide = self.serves_page() && self.page_port != 0 && first != 0;
        ensure!(
            !may_collide || !(first..=last).contains(&self.page_port),
            "--page-port {} is a port of the nodes ({first} to {last}): choose another",
            self.page_port
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use crate::flags::{GatewayFlags, parse_flags_with_token};

    #[test]
    fn nodes_have_names_and_addresses() {
        let nodes =
            parse_flags_with_token(&["--node=a=https://h:443/x/", "--node", "b-2=http://[::1]:7"])
                .validate_and_parse_nodes()
                .unwrap();
        let seen: Vec<(&str, &str)> =
            nodes.iter().map(|n| (n.name.as_str(), n.url.as_str())).collect();
        assert_eq!(seen, [("a", "https://h/x"), ("b-2", "http://[::1]:7/")]);
    }

    #[test]
    fn flag_errors_explain_problem_without_quoting_secrets() {
        for (args, expected) in [
            (&["--node=https://h"][..], "no name"),
            (&["--node=a b=https://h"], "1 to 40"),
            (&["--node=a=h:1"], "can't be read"),
            (&["--node=a=ftp://h"], "can't be read"),
            (&["--node=a=https://s3cret@h"], "credentials"),
            (&["--node=a=https://h/?k=s3cret"], "query"),
            (&["--node=a=http://h", "--node=a=http://i"], "each node once"),
            (&["--node=a=http://h/", "--node=b=http://h"], "each node once"),
            (&["--node=a=http://h", "--node=b=http://i", "--port=65535"], "too high"),
            (&["--node=a=http://h", "--page=/nowhere"], "no index.html"),
            (&["--node=a=http://h", "--page=/nowhere", "--page-port=7201"], "port of the nodes"),
        ] {
            let error = format!(
                "{:#}",
                parse_flags_with_token(args).validate_and_parse_nodes().unwrap_err()
            );
            assert!(error.contains(expected) && !error.contains("s3cret"), "{args:?}: {error}");
        }
        let nobody = GatewayFlags::parse_from(["fwit-gateway", "--node=a=http://h"]);
        assert!(
            nobody.validate_and_parse_nodes().unwrap_err().to_string().contains("nobody may use")
        );
    }
}

//! Parses the addresses of `--node` and `--admin`.

use anyhow::{Context, bail, ensure};
use url::Url;

use super::GatewayFlags;
use crate::leader;

const MAX_NAME_LENGTH: usize = 40;

/// A node of the cluster, or a node's admin address.
#[derive(Debug, Clone)]
pub struct NodeConfig {
    /// Letters, digits, `-`, `_` and `.`. An admin address is called `NODE admin`.
    pub name: String,
    /// Its address, with its base path.
    pub url: Url,
    /// For an admin address, the name of its node.
    pub admin_of: Option<String>,
}

impl GatewayFlags {
    pub(super) fn parse_nodes(&self) -> anyhow::Result<Vec<NodeConfig>> {
        let mut nodes: Vec<NodeConfig> = Vec::new();
        for text in &self.nodes {
            let node = parse_named_address("--node", text)?;
            if let Some(other) = nodes.iter().find(|n| n.name == node.name || n.url == node.url) {
                bail!(
                    "--node {} and --node {} are the same: give each node once",
                    other.name,
                    node.name
                );
            }
            nodes.push(node);
        }
        Ok(nodes)
    }

    /// An admin address gets a port of its own, unless it is that of its node.
    pub(super) fn parse_admin_addresses(
        &self,
        nodes: &[NodeConfig],
    ) -> anyhow::Result<Vec<NodeConfig>> {
        let mut admins: Vec<NodeConfig> = Vec::new();
        let mut seen = std::collections::BTreeSet::new();
        for text in &self.admin {
            let NodeConfig { name, url, .. } = parse_named_address("--admin", text)?;
            let node = nodes.iter().find(|node| node.name == name);
            let node = node.with_context(|| format!("--admin {name}: no --node has this name"))?;
            let admin =
                NodeConfig { name: format!("{name} admin"), url, admin_of: Some(name.clone()) };
            ensure!(seen.insert(&node.name), "--admin {name}: give it once");
            if admin.url != node.url {
                admins.push(admin);
            }
        }
        Ok(admins)
    }
}

/// Reads `n1=https://node1.example:8443/base`. Errors quote only the name, because an address can
/// contain a secret.
fn parse_named_address(flag: &str, text: &str) -> anyhow::Result<NodeConfig> {
    let Some((name, address)) = text.split_once('=').filter(|(name, _)| !name.contains("://"))
    else {
        bail!("{flag} has no name: write it as n1=https://node1.example:8443");
    };
    let fits = |b: u8| b.is_ascii_alphanumeric() || b"-_.".contains(&b);
    ensure!(
        (1..=MAX_NAME_LENGTH).contains(&name.len()) && name.bytes().all(fits),
        "{flag} {name:?}: a name has 1 to {MAX_NAME_LENGTH} letters, digits, '-', '_' and '.'"
    );
    let url = Url::parse(address).ok();
    let url = url.filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host());
    let url = url.with_context(|| {
        format!(
            "{flag} {name}: its address can't be read; write it as \
             {name}=https://node1.example:8443"
        )
    })?;
    ensure!(
        url.username().is_empty() && url.password().is_none(),
        "{flag} {name}: its address contains credentials; put the key into a variable and give \
         --key-env"
    );
    ensure!(
        url.query().is_none() && url.fragment().is_none(),
        "{flag} {name}: its address has a query or a fragment; give scheme, host, port and base \
         path"
    );
    let mut bare = url.clone();
    bare.set_path(leader::base_path(&url));
    Ok(NodeConfig { name: name.to_owned(), url: bare, admin_of: None })
}

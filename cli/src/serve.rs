//! `fwit serve`, `fwit demo` and `fwit gateway`: the page on loopback, alone or with a cluster.

use std::future::Future;

use anyhow::{Result, anyhow};
use clap::Parser as _;
use fwit_cluster::flags::{Cli as ClusterCli, Task as ClusterTask};
use fwit_cluster::{listen, page as served, up};
use fwit_gateway::flags::Flags as GatewayFlags;
use fwit_present::route::{Prefill, Route};

use crate::flags::{DemoFlags, ServeFlags, ServeTask};
use crate::{page, terminal};

/// Round-trip times to the demo's nodes, ms, unless the user sets the cluster's latency. One node
/// is on the other side of the world, as in `cargo xtask demo`.
const FAR_MS: &str = "400";
const NEAR_MS: &str = "5";
/// The flags that set a cluster's latency.
const SHAPES: [&str; 5] = ["--client-ms", "--hop-ms", "--read-ms", "--write-ms", "--redirect-ms"];

/// Serves the page until Ctrl-C.
///
/// # Errors
/// When there is no page, or the port is taken.
pub fn serve(flags: &ServeTask) -> Result<()> {
    let ServeTask { serve: ServeFlags { port, page }, address } = flags;
    let router = served::around(page::files(page.as_deref())?);
    until_done(async {
        let stopped = listen::stopped(false)?;
        let origin = match address {
            Some(address) => served::serve_at(router, (*address, *port).into()).await?,
            None => served::serve(router, *port).await?,
        };
        println!("page: {origin}/");
        stopped.await;
        Ok(())
    })
}

/// Starts a cluster and the page until Ctrl-C.
///
/// # Errors
/// When there is no page, a port is taken, or the cluster does not come up.
pub fn demo(flags: &DemoFlags) -> Result<()> {
    let router = served::around(page::files(flags.serve.page.as_deref())?);
    until_done(async {
        let origin = served::serve(router, flags.serve.port).await?;
        let words = cluster_words(flags, &origin);
        let task = ClusterCli::try_parse_from(words)?.task;
        let ClusterTask::Up(cluster) = task else { return Err(anyhow!("no cluster")) };
        terminal::tell("Starting the cluster");
        up::run(cluster, |nodes| {
            for node in nodes {
                println!("node: {} {} {}", node.name, node.url, node.role);
            }
            let nodes = nodes.iter().map(|node| (node.name.clone(), node.url.clone()));
            let form = Prefill {
                nodes: nodes.collect(),
                protocol: Some("insi".into()),
                ..Prefill::default()
            };
            let link = format!("{origin}/{}", Route::Plan(form));
            println!("page: {link}\nCtrl-C stops the page and the cluster.");
            if has_far_node(flags) {
                terminal::tell(&format!(
                    "n1 is {FAR_MS} ms away on purpose, like a node on another continent."
                ));
            }
            if !flags.no_open {
                browse(&link);
            }
            Ok(())
        })
        .await
    })
}

/// Whether the demo puts the first node far away: the user's flags don't shape the network.
fn has_far_node(flags: &DemoFlags) -> bool {
    let shapes_network =
        |word: &String| SHAPES.contains(&word.split('=').next().unwrap_or_default());
    !flags.cluster.iter().any(shapes_network)
}

/// The command line of the demo's cluster; the user's own flags come last.
fn cluster_words(flags: &DemoFlags, origin: &str) -> Vec<String> {
    let mut words: Vec<String> = ["fwit-cluster", "up", "--faults", "--restart-s", "3"]
        .into_iter()
        .map(String::from)
        .collect();
    words.push(format!("--nodes={}", flags.nodes));
    words.push(format!("--port={}", flags.cluster_port));
    words.push(format!("--page-origin={origin}"));
    if has_far_node(flags) {
        let near = std::iter::repeat_n(NEAR_MS, usize::from(flags.nodes).saturating_sub(1));
        let all: Vec<&str> = std::iter::once(FAR_MS).chain(near).collect();
        words.push(format!("--client-ms={}", all.join(",")));
    }
    words.extend(flags.cluster.iter().cloned());
    words
}

/// Runs the gateway. It serves this program's page, unless the flags name a page, an allowed origin
/// or a token.
///
/// # Errors
/// Those of the gateway.
pub fn gateway(mut flags: GatewayFlags) -> Result<()> {
    if flags.page.is_none() && flags.allow_origin.is_empty() && !flags.token {
        flags.own_page = Some(served::around(page::files(None)?));
    }
    fwit_gateway::run::run(&flags).map_err(|text| anyhow!(text))
}

/// Runs work that needs sockets and timers to its end.
///
/// # Errors
/// Those of the work.
pub fn until_done<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let done = runtime.block_on(work);
    // Does not wait for open connections.
    runtime.shutdown_background();
    done
}

/// Opens an address in the browser, or reports that none could be opened.
pub fn browse(link: &str) {
    if let Err(error) = open::that_detached(link) {
        terminal::tell(&format!("No browser could be opened ({error}): open the page by its URL."));
    }
}

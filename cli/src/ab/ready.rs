//! Waits until the nodes of a build answer.

use std::net::{TcpStream, ToSocketAddrs as _};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use fwit_engine::environment::Reply;
use fwit_model::plan::Cluster;

use crate::native::{self, Means, here};

/// How long nodes may take to answer, and to elect a leader.
const PATIENCE: Duration = Duration::from_secs(120);
const BETWEEN_LOOKS: Duration = Duration::from_millis(50);

/// How long one try may take.
pub const TRY: Duration = Duration::from_secs(10);

/// Waits until `is_ready` succeeds, for two minutes at most. An error of `is_alive` ends the wait.
pub fn wait(
    mut is_alive: impl FnMut() -> Result<()>,
    is_ready: impl Fn() -> Result<()>,
) -> Result<()> {
    let began = Instant::now();
    loop {
        is_alive()?;
        match is_ready() {
            Err(_) if began.elapsed() < PATIENCE => thread::sleep(BETWEEN_LOOKS),
            result => return result.with_context(|| format!("after {} s", PATIENCE.as_secs())),
        }
    }
}

pub fn accepts(host: &str, port: u16) -> Result<()> {
    let mut addresses =
        (host, port).to_socket_addrs().with_context(|| format!("cannot find {host}"))?;
    ensure!(
        addresses.any(|address| TcpStream::connect_timeout(&address, TRY).is_ok()),
        "{host} accepts no connection on port {port}"
    );
    Ok(())
}

/// Checks that each node answers and, if the protocol reports a leader, that one node leads.
pub fn answers(cluster: &Cluster, means: &Means) -> Result<()> {
    let (answer, leads) = state(cluster, means)?;
    let nodes = cluster.nodes.iter().map(|node| node.url.to_string()).collect::<Vec<_>>();
    ensure!(
        answer == nodes.len() && leads,
        "{answer} of {} nodes answer{}. They are expected at {}",
        nodes.len(),
        if leads { "" } else { ", and none leads" },
        nodes.join(", ")
    );
    Ok(())
}

/// How many nodes answer, and whether one leads.
fn state(cluster: &Cluster, means: &Means) -> Result<(usize, bool)> {
    // On a separate thread, because the caller's may already run an async runtime.
    let asked = thread::scope(|scope| {
        scope.spawn(|| here(ask_all(cluster, means))?).join().unwrap_or_else(|_| Ok(Vec::new()))
    })?;
    let protocol = &cluster.protocol;
    let statuses = asked.iter().filter_map(|reply| protocol.read_status(reply.text.as_deref()?));
    let leads = !protocol.finds_leader()
        || statuses.into_iter().any(|status| {
            status.leads == Some(true)
                || status.leader_url.is_some()
                || status.leader_host.is_some()
        });
    Ok((asked.len(), leads))
}

async fn ask_all(cluster: &Cluster, means: &Means) -> Result<Vec<Reply>> {
    let transport = means.to(cluster)?;
    let mut answers = Vec::new();
    for node in &cluster.nodes {
        let reply = native::status(&transport, cluster, node, means.network.clock).await;
        // A node that answers with a server error is not ready yet.
        answers.extend(reply.and_then(Result::ok).filter(|r| r.redirect || r.status < 500));
    }
    Ok(answers)
}

//! `cargo xtask demo`: runs the page and the local cluster until it is stopped.

mod builds;
mod cluster_flags;
mod link;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};

use self::builds::build_page_and_cluster;
use self::cluster_flags::{LEADER_RTT_MS, cluster_args, has_distant_leader};
use self::link::demo_link;
use crate::cli::DemoOptions;
use crate::cluster::{AnnouncedNode, ClusterProcess};
use crate::page_server::PageServerProcess;
use crate::ports::ensure_port_free;
use crate::{process, workspace};

/// How long a cluster may take to elect its first leader.
const CLUSTER_READY_TIMEOUT: Duration = Duration::from_secs(60);
const SIGNAL_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Runs the demo until a signal arrives or the cluster exits.
///
/// # Errors
/// If a port is in use, a build fails, or the cluster fails to start or exits early.
pub fn run_demo(options: &DemoOptions) -> Result<()> {
    let started = Instant::now();
    // Check the ports first, before minutes of building.
    ensure_port_free(options.port).context("the page's port: choose another with --port")?;
    for port in (options.cluster_port..=u16::MAX).take(options.nodes.into()) {
        ensure_port_free(port).context("a node's port: choose others with --cluster-port")?;
    }
    run_timed_step("build", build_page_and_cluster)?;

    let page = workspace::dist_dir()?;
    let program = workspace::debug_binary_path("fwit-cluster")?;
    let server = PageServerProcess::serve(&program, &page, options.port)?;
    let mut cluster = run_timed_step("start", || {
        ClusterProcess::start(&program, &cluster_args(options), CLUSTER_READY_TIMEOUT)
    })?;

    let page = demo_link(options, server.origin(), &cluster);
    print_ready_message(options, cluster.nodes(), &page, started);
    if options.open
        && let Err(error) = open::that_detached(&page)
    {
        eprintln!("No browser could be opened ({error}): open the page by its URL.");
    }

    relay_log_until_stopped(&mut cluster)?;
    eprintln!("Stopping");
    server.stop()?;
    cluster.stop()
}

fn print_ready_message(
    options: &DemoOptions,
    nodes: &[AnnouncedNode],
    page: &str,
    started: Instant,
) {
    for node in nodes {
        println!("node: {} {} {}", node.name, node.url, node.role);
    }
    println!("page: {page}");
    if has_distant_leader(options) {
        eprintln!(
            "n1 has a round-trip time of {LEADER_RTT_MS} ms on purpose, like a node on another continent."
        );
    }
    println!(
        "Ready after {:.1} s. Ctrl-C stops the page and the cluster.",
        started.elapsed().as_secs_f64()
    );
}

/// Returns when a signal arrives. It is an error if the cluster ends before that.
fn relay_log_until_stopped(cluster: &mut ClusterProcess) -> Result<()> {
    while !process::is_stop_requested() {
        let is_running = cluster
            .poll_log_while_running(SIGNAL_POLL_INTERVAL, |line| eprintln!("cluster: {line}"));
        // A signal ends the cluster too, which is not an error.
        if !is_running && !process::is_stop_requested() {
            bail!("the cluster ended; its last lines:\n{}", cluster.log_tail());
        }
    }
    Ok(())
}

/// Runs a step and prints how long it took.
fn run_timed_step<T>(name: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
    let started = Instant::now();
    let outcome = work()?;
    eprintln!("{name}: {:.1} s", started.elapsed().as_secs_f64());
    Ok(outcome)
}

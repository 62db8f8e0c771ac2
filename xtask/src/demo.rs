//! `cargo xtask demo`: runs the page and the local cluster until it is stopped.

use std::ffi::OsString;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fwit_builder::PageBuildProfile;

use crate::cli::DemoOptions;
use crate::cluster::{AnnouncedNode, ClusterProcess};
use crate::demo_latency::DemoLatency;
use crate::page_server::PageServerProcess;
use crate::ports::ensure_port_free;
use crate::priority::with_low_priority;
use crate::progress::{self, BuildJob, CargoBuild};
use crate::{build, process, workspace};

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
    if let Some(notice) = latency_of(options).notice() {
        eprintln!("{notice}");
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

const PAGE_BUILD: CargoBuild = CargoBuild { name: "page", expected_crates: 246 };
const BINDGEN_BUILD: CargoBuild = CargoBuild { name: "wasm-bindgen", expected_crates: 43 };
const CLUSTER_BUILD: CargoBuild = CargoBuild { name: "cluster", expected_crates: 160 };

/// An incremental build takes a quarter longer the first time. That pays off only for the page,
/// which is the largest crate and changes most often.
const DISABLE_INCREMENTAL_ARGS: [&str; 2] = ["--config", "profile.dev.incremental = false"];

/// Builds what the demo needs, all at the same time.
fn build_page_and_cluster() -> Result<()> {
    let mut page = build::page_compile_command(PageBuildProfile::Dev)?;
    let bindgen = build::bindgen_build_command(PageBuildProfile::Dev)?;
    let mut cluster = build::cluster_build_command();
    page.args(DISABLE_INCREMENTAL_ARGS)
        .args(["--config", "profile.dev.package.fwit-page.incremental = true"]);
    cluster.args(DISABLE_INCREMENTAL_ARGS);
    let assemble = || build::assemble_compiled_page(PageBuildProfile::Dev).map(drop);
    progress::run_builds_with_progress(vec![
        BuildJob::new(PAGE_BUILD, page).followed_by(assemble),
        BuildJob::new(BINDGEN_BUILD, with_low_priority(bindgen)),
        BuildJob::new(CLUSTER_BUILD, with_low_priority(cluster)),
    ])
}

/// The page's URL with the demo's cluster and a light load in it.
fn demo_link(options: &DemoOptions, origin: &str, cluster: &ClusterProcess) -> String {
    let url = page_url(origin, cluster.nodes());
    let rtt_ms = latency_of(options).leader_rtt_ms();
    let mix = if latency_of(options) == DemoLatency::SaturatedLeader { "&mix=demo" } else { "" };
    format!("{url}{}&load=light{mix}&demo_rtt={rtt_ms}", cluster.extra_ports_link_param())
}

/// Returns the page's URL with the nodes in it, so that the form is prefilled.
fn page_url(origin: &str, nodes: &[AnnouncedNode]) -> String {
    let nodes: Vec<String> =
        nodes.iter().map(|node| format!("{}={}", node.name, node.url)).collect();
    format!("{origin}/#/?nodes={}&dialect=insi", nodes.join(","))
}

fn cluster_args(options: &DemoOptions) -> Vec<OsString> {
    let mut flags: Vec<OsString> = [
        ("--nodes", options.nodes.to_string()),
        ("--port", options.cluster_port.to_string()),
        ("--page-origin", format!("http://127.0.0.1:{}", options.port)),
    ]
    .into_iter()
    .flat_map(|(flag, value)| [flag.into(), value.into()])
    .collect();
    flags.extend(
        latency_of(options).cluster_flags(options.nodes.into()).into_iter().map(OsString::from),
    );
    // Allow the demo's page, and no other, to inject faults.
    flags.extend(["--faults".into(), "--restart-s".into(), "3".into()]);
    flags.extend(options.cluster_flags.iter().cloned());
    flags
}

fn latency_of(options: &DemoOptions) -> DemoLatency {
    let user_flags = options.cluster_flags.iter().map(|flag| flag.to_string_lossy());
    DemoLatency::choose(options.busy_leader, options.distant_leader, user_flags)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_url_lists_the_nodes() {
        let node = |name: &str, port| AnnouncedNode {
            name: name.to_owned(),
            url: format!("http://127.0.0.1:{port}"),
            role: "follower".to_owned(),
            pid: None,
        };
        assert_eq!(
            page_url("http://127.0.0.1:8080", &[node("n1", 7101), node("n2", 7102)]),
            "http://127.0.0.1:8080/#/?nodes=n1=http://127.0.0.1:7101,n2=http://127.0.0.1:7102\
             &dialect=insi"
        );
    }

    #[test]
    fn the_readme_starts_the_cluster_of_the_demo() {
        let flags = DemoLatency::SaturatedLeader.cluster_flags(3).join(" ").replace('=', " ");
        assert!(include_str!("../../README.md").contains(&format!("fwit-cluster -- up {flags}")));
    }

    #[test]
    fn user_cluster_flags_come_last() {
        let cluster_flags = vec!["--hop-ms".into(), "2".into()];
        let options = DemoOptions {
            busy_leader: false,
            distant_leader: false,
            port: 80,
            nodes: 5,
            cluster_port: 7201,
            open: true,
            cluster_flags,
        };
        let expected = [
            "--nodes",
            "5",
            "--port",
            "7201",
            "--page-origin",
            "http://127.0.0.1:80",
            "--faults",
            "--restart-s",
            "3",
            "--hop-ms",
            "2",
        ];
        assert_eq!(cluster_args(&options), expected);
        let busy = DemoOptions { busy_leader: true, cluster_flags: Vec::new(), ..options };
        assert_eq!(
            cluster_args(&busy)[6..],
            ["--read-ms=40", "--write-ms=40", "--faults", "--restart-s", "3"]
        );
        let cluster_flags = vec!["--rate=50".into()];
        let far =
            cluster_args(&DemoOptions { nodes: 3, distant_leader: true, cluster_flags, ..options });
        assert_eq!(far[6..], ["--client-ms=400,5,5", "--faults", "--restart-s", "3", "--rate=50"]);
    }
}

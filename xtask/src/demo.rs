//! `cargo xtask demo`: builds, starts and stops the page and the local cluster.

use std::ffi::OsString;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fwit_builder::Profile;

use crate::cli::DemoOptions;
use crate::cluster::{Cluster, Node};
use crate::page::Page;
use crate::ports::check_free;
use crate::progress::{self, Part};
use crate::tools::yielding;
use crate::{build, process, workspace};

const PAGE: Part = Part { name: "page", crates: 210 };
const BINDGEN: Part = Part { name: "wasm-bindgen", crates: 43 };
const CLUSTER: Part = Part { name: "cluster", crates: 185 };

/// An incremental build takes a quarter longer the first time. That pays only for the views, which
/// are the largest crate and change most often.
const NOT_INCREMENTAL: [&str; 2] = ["--config", "profile.dev.incremental = false"];

/// Round-trip time to the first node, which leads, in ms, unless the user sets the cluster's
/// latency. It is like a leader on the other side of the world. So the browser can send the load of
/// fifty clients although it shares the machine with the cluster, and stickiness makes a
/// difference.
const FAR_MS: &str = "400";
/// Round-trip time to the other nodes, in ms.
const NEAR_MS: &str = "5";
/// How long a cluster may take to elect its first leader.
const PATIENCE: Duration = Duration::from_secs(60);

/// Runs the demo until a signal comes or the cluster ends.
///
/// # Errors
/// A taken port, a failed build, a cluster that does not start or ends early.
pub fn run(options: &DemoOptions) -> Result<()> {
    process::stop_on_signals()?;
    let started = Instant::now();
    // Check the ports first, before minutes of building.
    check_free(options.port).context("the page's port: choose another with --port")?;
    for port in (options.cluster_port..=u16::MAX).take(options.nodes.into()) {
        check_free(port).context("a node's port: choose others with --cluster-port")?;
    }
    step("build", || {
        let [mut page, bindgen] = build::page_in_parts(Profile::Dev)?;
        let mut cluster = build::cluster();
        page.args(NOT_INCREMENTAL)
            .args(["--config", "profile.dev.package.fwit-page.incremental = true"]);
        cluster.args(NOT_INCREMENTAL);
        let finish = Box::new(|| build::finish_page(Profile::Dev).map(drop));
        progress::build(vec![
            (PAGE, page, Some(finish)),
            (BINDGEN, yielding(bindgen), None),
            (CLUSTER, yielding(cluster), None),
        ])
    })?;
    let page = workspace::dist()?;
    let program = workspace::program("fwit-cluster")?;
    let server = Page::serve(&program, &page, options.port)?;
    let mut cluster = step("start", || Cluster::start(&program, &flags(options), PATIENCE))?;

    let page = page_url(server.origin(), cluster.nodes());
    for node in cluster.nodes() {
        println!("node: {} {} {}", node.name, node.url, node.role);
    }
    println!("page: {page}");
    if !options.cluster_flags.iter().any(shapes) {
        eprintln!("n1 is {FAR_MS} ms away on purpose, like a node on another continent.");
    }
    println!(
        "Ready after {:.1} s. Ctrl-C stops the page and the cluster.",
        started.elapsed().as_secs_f64()
    );
    if options.open
        && let Err(error) = open::that_detached(&page)
    {
        eprintln!("No browser could be opened ({error}): open the page by its URL.");
    }
    while !process::stopped() {
        if !cluster.watch(Duration::from_millis(200), |line| eprintln!("cluster: {line}"))
            // A signal ends the cluster too, which is not an error.
            && !process::stopped()
        {
            bail!("the cluster ended; its last lines:\n{}", cluster.log());
        }
    }
    eprintln!("Stopping");
    server.stop()?;
    cluster.stop()
}

/// Runs a step and prints its time.
fn step<T>(name: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
    let started = Instant::now();
    let outcome = work()?;
    eprintln!("{name}: {:.1} s", started.elapsed().as_secs_f64());
    Ok(outcome)
}

fn flags(options: &DemoOptions) -> Vec<OsString> {
    let mut flags: Vec<OsString> = [
        ("--nodes", options.nodes.to_string()),
        ("--port", options.cluster_port.to_string()),
        ("--page-origin", format!("http://127.0.0.1:{}", options.port)),
    ]
    .into_iter()
    .flat_map(|(flag, value)| [flag.into(), value.into()])
    .collect();
    if !options.cluster_flags.iter().any(shapes) {
        let others = std::iter::repeat_n(NEAR_MS, usize::from(options.nodes).saturating_sub(1));
        let list: Vec<&str> = std::iter::once(FAR_MS).chain(others).collect();
        flags.extend(["--client-ms".into(), list.join(",").into()]);
    }
    // Lets the page that the cluster serves cause faults. Other pages can't.
    flags.extend(["--faults".into(), "--restart-s".into(), "3".into()]);
    flags.extend(options.cluster_flags.iter().cloned());
    flags
}

/// Whether a flag of the user sets the cluster's latency. The demo's own latencies are not used
/// then.
fn shapes(flag: &OsString) -> bool {
    let flag = flag.to_string_lossy();
    let name = flag.split('=').next().unwrap_or_default();
    ["--client-ms", "--hop-ms", "--read-ms", "--write-ms", "--redirect-ms"].contains(&name)
}

/// The page's address with the nodes in it, so that its form is filled in.
fn page_url(origin: &str, nodes: &[Node]) -> String {
    let nodes: Vec<String> =
        nodes.iter().map(|node| format!("{}={}", node.name, node.url)).collect();
    format!("{origin}/#/?nodes={}&dialect=insi", nodes.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_is_told_the_nodes() {
        let node = |name: &str, port| Node {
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
    fn the_users_flags_come_last() {
        let cluster_flags = vec!["--hop-ms".into(), "2".into()];
        let options =
            DemoOptions { port: 80, nodes: 5, cluster_port: 7201, open: true, cluster_flags };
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
        assert_eq!(flags(&options), expected);
        let cluster_flags = vec!["--rate=50".into()];
        let far = flags(&DemoOptions { nodes: 3, cluster_flags, ..options });
        assert_eq!(
            far[6..],
            ["--client-ms", "400,5,5", "--faults", "--restart-s", "3", "--rate=50"]
        );
    }
}

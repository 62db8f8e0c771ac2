//! `fwit demo`: the page with a local cluster.

use anyhow::{Result, anyhow};
use clap::Parser as _;
use fwit_cluster::flags::{Cli as ClusterCli, ClusterCommand as ClusterTask};
use fwit_cluster::up;
use fwit_http_server::page as page_server;
use fwit_http_server::shutdown::shutdown_signal;
use fwit_view_model::page::route::{PlanPrefill, Route};

use crate::exit::ExitOutcome;
use crate::flags::DemoFlags;
use crate::runtime::block_on_multi_thread;
use crate::serve::{TOKEN_NOTICE, page_router_and_engine};
use crate::terminal;
use crate::user_browser::open_in_browser;

/// Round-trip times to the demo's nodes, ms, unless the user sets the cluster's latency. One node
/// is on the other side of the world, as in `cargo xtask demo`.
const FAR_NODE_RTT_MS: u32 = 400;
const NEAR_NODE_RTT_MS: &str = "5";
/// One node then serves 25 requests/s, so that even a weak browser saturates it.
const BUSY_LEADER_FLAGS: [&str; 2] = ["--read-ms=40", "--write-ms=40"];
/// The flags that set a cluster's latency.
const LATENCY_FLAGS: [&str; 5] =
    ["--client-ms", "--hop-ms", "--read-ms", "--write-ms", "--redirect-ms"];

/// Starts a cluster and the page until Ctrl-C.
///
/// # Errors
/// When there is no page, a port is taken, or the cluster does not come up.
pub fn run_demo(flags: &DemoFlags) -> Result<ExitOutcome> {
    let (router, engine) = page_router_and_engine(&flags.serve, &flags.engine)?;
    let token = engine.as_ref().map(|engine| format!("&{}", engine.token_parameter()));
    block_on_multi_thread(async {
        let origin = page_server::serve_on_loopback(router, flags.serve.port).await?;
        let args = demo_cluster_args(flags, &origin);
        let task = ClusterCli::try_parse_from(args)?.task;
        let ClusterTask::Up(cluster) = task else { return Err(anyhow!("no cluster")) };
        terminal::print_stderr_line("Starting the cluster");

        let extra_ports = cluster.cluster.extra_port_list().unwrap_or_default();
        let signal = shutdown_signal(cluster.exit_on_stdin_eof)?;
        let mut exit = Ok(ExitOutcome::Success);
        // A load needs the nodes until it has cleaned up.
        let stop = async {
            match engine {
                Some(engine) => exit = engine.wait_for_exit().await,
                None => signal.await,
            }
        };
        up::run_cluster(cluster, stop, |nodes| {
            for node in nodes {
                println!("node: {} {} {}", node.name, node.url, node.role);
            }
            let nodes = nodes.iter().map(|node| (node.name.clone(), node.url.clone()));
            let form = PlanPrefill {
                nodes: nodes.collect(),
                extra_ports,
                protocol: Some("insi".into()),
                demo_rtt_ms: Some(if should_add_distant_node(flags) { FAR_NODE_RTT_MS } else { 0 }),
                has_light_load: true,
                ..PlanPrefill::default()
            };
            let link =
                format!("{origin}/{}{}", Route::Plan(form), token.as_deref().unwrap_or_default());
            println!("page: {link}\nCtrl-C stops the page and the cluster.");
            guide_to_page(flags, &link, token.is_some());
            Ok(())
        })
        .await?;
        exit
    })
}

/// Explains the distant node, and opens the browser unless the link is secret.
fn guide_to_page(flags: &DemoFlags, link: &str, has_token: bool) {
    if should_add_distant_node(flags) {
        terminal::print_stderr_line(&format!(
            "n1 has a {FAR_NODE_RTT_MS} ms round-trip time on purpose, like a node on another \
             continent."
        ));
    }
    // Other users could read the token in the browser's command line.
    if has_token {
        terminal::print_stderr_line(TOKEN_NOTICE);
    } else if !flags.no_open {
        open_in_browser(link);
    }
}

/// Whether the demo gives the first node a high round-trip time. It does unless the user passes
/// latency flags.
fn should_add_distant_node(flags: &DemoFlags) -> bool {
    let shapes_network =
        |arg: &String| LATENCY_FLAGS.contains(&arg.split('=').next().unwrap_or_default());
    !flags.busy_leader && !flags.cluster.iter().any(shapes_network)
}

/// The command line of the demo's cluster; the user's own flags come last.
fn demo_cluster_args(flags: &DemoFlags, origin: &str) -> Vec<String> {
    let mut args: Vec<String> = ["fwit-cluster", "up", "--faults", "--restart-s", "3"]
        .into_iter()
        .map(String::from)
        .collect();
    args.push(format!("--nodes={}", flags.nodes));
    args.push(format!("--port={}", flags.cluster_port));
    args.push(format!("--page-origin={origin}"));
    if should_add_distant_node(flags) {
        let near =
            std::iter::repeat_n(NEAR_NODE_RTT_MS, usize::from(flags.nodes).saturating_sub(1));
        let far = FAR_NODE_RTT_MS.to_string();
        let rtts: Vec<&str> = std::iter::once(far.as_str()).chain(near).collect();
        args.push(format!("--client-ms={}", rtts.join(",")));
    }
    if flags.busy_leader {
        args.extend(BUSY_LEADER_FLAGS.map(String::from));
    }
    args.extend(flags.cluster.iter().cloned());
    args
}

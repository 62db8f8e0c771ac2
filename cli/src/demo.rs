//! `fwit demo`: the page with a local cluster.

use anyhow::{Result, anyhow};
use clap::Parser as _;
use fwit_cluster::flags::{Cli as ClusterCli, ClusterCommand as ClusterTask};
use fwit_cluster::up;
use fwit_http_server::page as page_server;
use fwit_http_server::shutdown::shutdown_signal;
use fwit_view_model::page::route::{PlanPrefill, Route};

use crate::demo_latency::DemoLatency;
use crate::exit::ExitOutcome;
use crate::flags::DemoFlags;
use crate::runtime::block_on_multi_thread;
use crate::serve::{TOKEN_NOTICE, page_router_and_engine};
use crate::terminal;
use crate::user_browser::open_in_browser;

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
                demo_rtt_ms: Some(latency_of(flags).leader_rtt_ms()),
                has_light_load: true,
                has_demo_mix: latency_of(flags) == DemoLatency::SaturatedLeader,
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

/// Explains the delays, and opens the browser unless the link is secret.
fn guide_to_page(flags: &DemoFlags, link: &str, has_token: bool) {
    if let Some(notice) = latency_of(flags).notice() {
        terminal::print_stderr_line(&notice);
    }
    // Other users could read the token in the browser's command line.
    if has_token {
        terminal::print_stderr_line(TOKEN_NOTICE);
    } else if !flags.no_open {
        open_in_browser(link);
    }
}

fn latency_of(flags: &DemoFlags) -> DemoLatency {
    DemoLatency::choose(flags.busy_leader, flags.distant_leader, flags.cluster.iter())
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
    args.extend(latency_of(flags).cluster_flags(flags.nodes.into()));
    args.extend(flags.cluster.iter().cloned());
    args
}

//! `fwit-cluster`: see `README.md`.

use anyhow::Context;
use clap::Parser;
use fwit_cluster::fault::Fault;
use fwit_cluster::flags::{Cli, ClusterCommand};
use fwit_cluster::{control, page, serve, up};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

/// The environment variable with the log filter, for example `info,openraft=warn`.
const LOG_FILTER_ENV_VAR: &str = "FWIT_CLUSTER_LOG";

fn main() -> std::process::ExitCode {
    let cli = Cli::parse();
    match run_command(cli) {
        Ok(()) => std::process::ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("fwit-cluster: {error:#}");
            std::process::ExitCode::FAILURE
        }
    }
}

fn run_command(cli: Cli) -> anyhow::Result<()> {
    init_logging()?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(async {
        match cli.task {
            ClusterCommand::Up(flags) => {
                let extra_ports = flags.cluster.extra_port_list();
                let stop = fwit_http_server::shutdown::shutdown_signal(flags.exit_on_stdin_eof)?;
                up::run_cluster(flags, stop, |nodes| {
                    extra_ports.inspect(|list| println!("extra ports: {list}"));
                    up::print_started_nodes(nodes)
                })
                .await
            }
            ClusterCommand::Node(flags) => serve::run_node(flags).await,
            ClusterCommand::Page(flags) => page::run_page_server(flags).await,
            ClusterCommand::Status(flags) => control::print_cluster_status(&flags).await,
            ClusterCommand::Pause(target) => control::inject_fault(&target, Fault::Pause).await,
            ClusterCommand::Resume(target) => control::inject_fault(&target, Fault::Resume).await,
            ClusterCommand::StepDown(target) => {
                control::inject_fault(&target, Fault::StepDown).await
            }
            ClusterCommand::Crash(target) => control::inject_fault(&target, Fault::Crash).await,
        }
    })
}

fn init_logging() -> anyhow::Result<()> {
    let quiet = || {
        Targets::new().with_default(LevelFilter::ERROR).with_target("openraft", LevelFilter::OFF)
    };
    let targets = match std::env::var(LOG_FILTER_ENV_VAR) {
        Ok(text) => text.parse().with_context(|| format!("{LOG_FILTER_ENV_VAR} is {text:?}"))?,
        Err(_) => quiet(),
    };
    let log = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
    tracing_subscriber::registry().with(log.with_filter(targets)).init();
    Ok(())
}

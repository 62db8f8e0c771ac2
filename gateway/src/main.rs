//! `fwit-gateway`: see `README.md`.

use clap::Parser;
use fwit_gateway::flags::GatewayFlags;
use fwit_gateway::run;

fn main() -> std::process::ExitCode {
    match run::run_gateway(&GatewayFlags::parse()) {
        Ok(()) => std::process::ExitCode::SUCCESS,
        Err(text) => {
            eprintln!("fwit-gateway: {text}");
            std::process::ExitCode::FAILURE
        }
    }
}

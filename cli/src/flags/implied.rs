//! Resolves what flags imply for each other.

use std::net::{Ipv4Addr, Ipv6Addr};

use clap::error::ErrorKind;

use super::{BrowserFlags, CliCommand, DemoFlags, NativeLoadFlags, RunFlags, ServeCommandFlags};
use crate::targets::{is_url_file, is_url_list};

/// Sets the flags that others imply, and rejects the combinations that clap can't express.
pub fn resolve_implied_flags(task: &mut CliCommand) -> Result<(), clap::Error> {
    let flag_needing_native = match task {
        CliCommand::Run(flags) => {
            let is_for_urls = is_url_list(&flags.plan) || is_url_file(&flags.plan);
            if is_for_urls {
                infer_load_for_urls(flags);
            }
            let is_implied = is_for_urls || flags.trial || flags.part.part.is_some();
            resolve_native(
                &mut flags.native,
                is_implied,
                flags.sim_and_save.sim.is_some(),
                &flags.browsers,
            )
        }
        CliCommand::Experiment(flags) => resolve_native(
            &mut flags.native,
            is_url_list(&flags.file),
            flags.sim_and_save.sim.is_some(),
            &flags.browsers,
        ),
        CliCommand::Serve(ServeCommandFlags { engine, address: Some(address), .. })
            if engine.native
                && *address != Ipv4Addr::LOCALHOST
                && *address != Ipv6Addr::LOCALHOST =>
        {
            let message = "with --native, fwit listens only on 127.0.0.1 and ::1. From another machine, use a tunnel: ssh -L 8080:127.0.0.1:8080 HOST\n";
            return Err(clap::Error::raw(ErrorKind::ArgumentConflict, message));
        }
        CliCommand::Serve(ServeCommandFlags { engine, .. })
        | CliCommand::Demo(DemoFlags { engine, .. }) => {
            engine.sender.first_set_flag().filter(|_| !engine.native)
        }
        CliCommand::Ab(flags) => {
            flags.network.connection.first_set_flag().filter(|_| flags.browsers.names_browser())
        }
        _ => None,
    };
    match flag_needing_native {
        Some(flag) => Err(clap::Error::raw(
            ErrorKind::MissingRequiredArgument,
            format!("{flag} needs --native, and no browser\n"),
        )),
        None => Ok(()),
    }
}

fn infer_load_for_urls(flags: &mut RunFlags) {
    // With `--vary rate=…`, each value gets the load of `--rate`.
    if flags.target.rate.is_none()
        && let Some(rates) = flags.sweep.vary.iter().find(|list| list.is_for("rate"))
    {
        flags.target.rate = rates.split_values().into_iter().next().map(|setting| setting.value);
    }
    if flags.target.rate.is_none() {
        // As in wrk, each connection has a client.
        flags.target.clients = flags.target.clients.or(flags.native.sender.connections);
    }
}

/// Turns `--native` on if it `is_implied` and no other engine is named. Returns a flag that needs
/// it and can't be ignored. A simulation ignores all such flags, so a script can add `--sim`.
fn resolve_native(
    flags: &mut NativeLoadFlags,
    is_implied: bool,
    is_simulated: bool,
    browsers: &BrowserFlags,
) -> Option<&'static str> {
    let names_other_engine = browsers.names_browser() || is_simulated;
    let implying_flag = flags.first_implying_flag();
    flags.native |= (is_implied || implying_flag.is_some()) && !names_other_engine;
    // A browser would send the load to another address, or in another way.
    if implying_flag.is_some() && browsers.names_browser() {
        return implying_flag;
    }
    let flag = implying_flag.or(flags.sender.first_set_flag()).filter(|_| !flags.native)?;
    if !names_other_engine {
        return Some(flag);
    }
    crate::terminal::print_stderr_line(&format!("{flag} has no effect without --native."));
    None
}

//! Parses the values of `--fault` and `--undo`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use fwit_plan::protocol::validate_fault_name;

use super::{FaultCommands, NODE_PLACEHOLDER, ShellFaultInjector};
use crate::flags::NativeSenderFlags;

const DEFAULT_TIMEOUT_S: u32 = 600;

impl ShellFaultInjector {
    pub fn from_sender_flags(flags: &NativeSenderFlags) -> Result<ShellFaultInjector> {
        let mut injector = ShellFaultInjector::from_flags(&flags.fault, &flags.undo)?;
        if let Some(seconds) = flags.fault_timeout {
            injector.command_timeout = Duration::from_secs(seconds.into());
        }
        Ok(injector)
    }

    /// Parses flag values such as `kill=docker kill ${node}`.
    pub(super) fn from_flags(faults: &[String], undos: &[String]) -> Result<ShellFaultInjector> {
        let mut definitions = BTreeMap::new();
        for text in faults {
            let (name, inject) = split_name_and_command("--fault", text)?;
            validate_fault_name(name).map_err(|error| anyhow!("--fault: {error}"))?;
            let is_new =
                definitions.insert(name.to_owned(), FaultCommands { inject, undo: None }).is_none();
            ensure!(is_new, "--fault {name} is given twice");
        }
        for text in undos {
            let (name, undo) = split_name_and_command("--undo", text)?;
            let fault = definitions.get_mut(name);
            let fault = fault.ok_or_else(|| anyhow!("--undo {name} has no --fault {name}"))?;
            ensure!(fault.undo.replace(undo).is_none(), "--undo {name} is given twice");
        }
        Ok(ShellFaultInjector {
            definitions: Arc::new(definitions),
            state: Arc::default(),
            command_timeout: Duration::from_secs(DEFAULT_TIMEOUT_S.into()),
        })
    }
}

fn split_name_and_command<'a>(flag: &str, text: &'a str) -> Result<(&'a str, String)> {
    let (name, command) = text.split_once('=').unwrap_or((text, ""));
    let name = name.trim();
    ensure!(
        !name.is_empty() && !command.trim().is_empty(),
        "{flag} needs a name and a command: {flag} 'kill=docker kill {NODE_PLACEHOLDER}'"
    );
    ensure!(
        command.contains(NODE_PLACEHOLDER),
        "{flag} {name}: the command has no {NODE_PLACEHOLDER}. Put it in single quotes: between double quotes, \
         the shell removes {NODE_PLACEHOLDER}"
    );
    Ok((name, command.to_owned()))
}

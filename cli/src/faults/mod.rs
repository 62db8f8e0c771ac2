//! `--fault` and `--undo`: faults that are injected by shell commands.
//!
//! Invariants:
//! - Commands come only from the command line, and are never saved.
//! - A plan may be untrusted. Only its node names are inserted into commands, and only names that
//!   are shell-safe.
//! - At the end of a run, every fault that has an undo command is undone.
//!
//! End-to-end tests are in tests/cli/faults.rs.

mod command;
mod parse;
#[cfg(test)]
mod tests;
mod validate;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Result;
use fwit_engine::environment::FaultInjector;
use fwit_plan::plan::{NativeFaults, NodeConfig, Plan};

use self::command::RunningCommand;
use self::validate::validate_shell_safe_name;

/// The placeholder for the node's name in a command.
const NODE_PLACEHOLDER: &str = "${node}";

/// The faults defined on the command line. Clones share their state.
#[derive(Clone, Debug, Default)]
pub struct ShellFaultInjector {
    definitions: Arc<BTreeMap<String, FaultCommands>>,
    state: Arc<Mutex<InjectionState>>,
    command_timeout: Duration,
}

/// The commands that inject and undo one fault.
#[derive(Debug)]
struct FaultCommands {
    inject: String,
    undo: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct FaultOnNode {
    name: String,
    node: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum UndoState {
    /// The undo command has not been started, or has failed.
    Due,
    Running,
}

#[derive(Debug, Default)]
struct InjectionState {
    /// Injected faults that still have to be undone.
    pending_undo: BTreeMap<FaultOnNode, UndoState>,
    /// Only one command runs per node at a time, so that a fault's undo runs after its injection.
    node_locks: BTreeMap<String, Arc<tokio::sync::Mutex<()>>>,
    /// The process groups of the commands that are injecting a fault, by node.
    injecting: BTreeMap<String, u32>,
    /// After the second Ctrl-C, no further command may start.
    is_exiting: bool,
}

impl ShellFaultInjector {
    /// The names of the faults, and whether each can be undone.
    pub fn list_faults(&self) -> NativeFaults {
        self.definitions.iter().map(|(name, fault)| (name.clone(), fault.undo.is_some())).collect()
    }

    /// Kills the commands that are still injecting a fault, so that none finishes after its undo.
    /// Then starts all undo commands without waiting for them, because the process is about to
    /// exit.
    pub fn undo_all_detached(&self) {
        let mut state = self.lock_state();
        state.is_exiting = true;
        state.injecting.values().copied().for_each(command::kill_process_group);
        for (FaultOnNode { name, node }, undo_state) in std::mem::take(&mut state.pending_undo) {
            let undo = self.definitions.get(&name).and_then(|commands| commands.undo.as_ref());
            if undo_state == UndoState::Due
                && let Some(undo) = undo
            {
                command::spawn_detached(&undo.replace(NODE_PLACEHOLDER, &node));
            }
        }
    }

    fn lock_state(&self) -> MutexGuard<'_, InjectionState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs the command that injects a fault, or the one that undoes it.
    async fn run_fault_command(self, name: String, node: String, undo: bool) -> Result<(), String> {
        let node_lock = self.lock_state().node_locks.entry(node.clone()).or_default().clone();
        let _guard = node_lock.lock().await;
        let fault = FaultOnNode { name, node };
        let Some(command) = self.spawn_fault_command(&fault, undo)? else { return Ok(()) };
        let outcome = command.wait(self.command_timeout).await;
        let mut state = self.lock_state();
        if !undo {
            state.injecting.remove(&fault.node);
        } else if outcome.is_ok() {
            state.pending_undo.remove(&fault);
        } else {
            state.pending_undo.insert(fault, UndoState::Due);
        }
        outcome
    }

    /// Starts a command, or returns `None` if there is nothing to do. The state stays locked
    /// meanwhile, so that [`ShellFaultInjector::undo_all_detached`] sees every running command.
    fn spawn_fault_command(
        &self,
        fault: &FaultOnNode,
        undo: bool,
    ) -> Result<Option<RunningCommand>, String> {
        let FaultOnNode { name, node } = fault;
        let mut state = self.lock_state();
        if state.is_exiting {
            return Err("fwit is exiting".into());
        }
        let Some(commands) = self.definitions.get(name) else { return Ok(None) };
        if undo {
            let (Some(text), Some(undo_state)) =
                (&commands.undo, state.pending_undo.get_mut(fault))
            else {
                return Ok(None);
            };
            let command = RunningCommand::spawn(&text.replace(NODE_PLACEHOLDER, node))?;
            *undo_state = UndoState::Running;
            return Ok(Some(command));
        }
        let command = RunningCommand::spawn(&commands.inject.replace(NODE_PLACEHOLDER, node))?;
        if let Some(group_id) = command.process_group_id() {
            state.injecting.insert(node.clone(), group_id);
        }
        if commands.undo.is_some() {
            state.pending_undo.insert(fault.clone(), UndoState::Due);
        }
        Ok(Some(command))
    }
}

impl FaultInjector for ShellFaultInjector {
    fn wait_for_injections(&self) -> Pin<Box<dyn Future<Output = ()> + '_>> {
        let locks: Vec<_> = self.lock_state().node_locks.values().cloned().collect();
        Box::pin(async move {
            for lock in locks {
                drop(lock.lock().await);
            }
        })
    }

    fn can_undo(&self, name: &str) -> Option<bool> {
        Some(self.definitions.get(name)?.undo.is_some())
    }

    fn inject_or_undo<'a>(
        &'a self,
        name: &'a str,
        node: &'a NodeConfig,
        undo: bool,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + 'a>> {
        Box::pin(async move {
            let node = validate_shell_safe_name(&node.name).map_err(|error| error.to_string())?;
            // Run in a separate task, so that the end of the load does not cancel a running
            // command.
            let task = tokio::spawn(self.clone().run_fault_command(name.into(), node.into(), undo));
            task.await.unwrap_or_else(|_| Err("it was interrupted".into()))
        })
    }
}

/// Whether the plan has faults that its protocol does not define, which need an injector.
pub fn has_external_faults(plan: &Plan) -> bool {
    !plan.unsupported_fault_problems(|_| None).is_empty()
}

//! `--fault` and `--undo`: faults that are injected by shell commands.
//!
//! Invariants:
//! - Commands come only from the command line, and are never saved.
//! - A plan may be untrusted. Only its node names are inserted into commands, and only names that
//!   are shell-safe.
//! - At the end of a run, every fault that has an undo command is undone.
//!
//! End-to-end tests are in tests/cli/faults.rs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::pin::Pin;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use fwit_engine::environment::FaultInjector;
use fwit_plan::plan::chaos::{ChaosAction, FaultId};
use fwit_plan::plan::{NativeFaults, NodeConfig, Plan};
use fwit_plan::protocol::validate_fault_name;
use fwit_process::{GroupSignal, signal_process_group, use_new_process_group};
use tokio::process::Child;
use tokio::time::timeout;

use crate::flags::NativeSenderFlags;
use crate::terminal;
use crate::validation::validation_error;

/// The placeholder for the node's name in a command.
const NODE_PLACEHOLDER: &str = "${node}";

const DEFAULT_TIMEOUT_S: u32 = 600;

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
        state.injecting.values().copied().for_each(kill_process_group);
        for (FaultOnNode { name, node }, undo_state) in std::mem::take(&mut state.pending_undo) {
            let undo = self.definitions.get(&name).and_then(|commands| commands.undo.as_ref());
            if undo_state == UndoState::Due
                && let Some(undo) = undo
            {
                spawn_detached(&undo.replace(NODE_PLACEHOLDER, &node));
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

    /// Checks that every fault in the plans can be injected, and that every command is used.
    ///
    /// # Errors
    /// When either check fails, or a node's name could change the meaning of a command.
    pub fn validate_for_plans<'a>(&self, plans: impl IntoIterator<Item = &'a Plan>) -> Result<()> {
        let mut used = BTreeSet::new();
        for plan in plans {
            let problems = plan.unsupported_fault_problems(|name| self.can_undo(name));
            ensure!(problems.is_empty(), validation_error("the plan", &problems));

            self.validate_names(plan)?;
            used.extend(plan.chaos.iter().filter_map(|line| match &line.action {
                ChaosAction::Fault { fault: FaultId::External(name), .. } => Some(name.clone()),
                _ => None,
            }));
        }
        for name in self.definitions.keys() {
            ensure!(
                used.contains(name),
                "--fault {name}: the plan does not use it. Add a line to its `chaos`, such as \
                 “at 10s: {name} any”"
            );
        }
        self.validate_commands()
    }

    /// Checks that the commands can be used with the plan's nodes and protocol.
    pub fn validate_names(&self, plan: &Plan) -> Result<()> {
        for name in self.definitions.keys() {
            ensure!(
                plan.cluster.sim.is_none(),
                "--fault is for real nodes, not for simulated ones"
            );
            plan.cluster
                .nodes
                .iter()
                .try_for_each(|node| validate_shell_safe_name(&node.name).map(drop))?;
            // Otherwise a saved run would not show which of the two was injected.
            let is_taken = plan.cluster.protocol.faults().iter().any(|fault| fault.name == *name);
            ensure!(
                !is_taken,
                "--fault {name}: the protocol has a fault with this name; use another"
            );
        }
        Ok(())
    }

    pub fn validate_commands(&self) -> Result<()> {
        for (name, fault) in &*self.definitions {
            if !cfg!(unix) {
                return Err(crate::unavailable::posix_shell_error("--fault"));
            }
            for text in std::iter::once(&fault.inject).chain(&fault.undo) {
                check_shell_syntax(text)
                    .map_err(|error| anyhow!("the command of {name}: {error}"))?;
            }
        }
        Ok(())
    }

    pub fn from_sender_flags(flags: &NativeSenderFlags) -> Result<ShellFaultInjector> {
        let mut injector = ShellFaultInjector::from_flags(&flags.fault, &flags.undo)?;
        if let Some(seconds) = flags.fault_timeout {
            injector.command_timeout = Duration::from_secs(seconds.into());
        }
        Ok(injector)
    }

    /// Parses flag values such as `kill=docker kill ${node}`.
    fn from_flags(faults: &[String], undos: &[String]) -> Result<ShellFaultInjector> {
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

/// How much of the end of the output is read.
const TAIL_BYTES: u64 = 2_000;
/// Limit on the output that an error message shows.
const MAX_MESSAGE_CHARS: usize = 100;

/// Kills a command's process group when dropped, unless the command has already exited.
struct KillGroupOnDrop(Option<u32>);

impl Drop for KillGroupOnDrop {
    fn drop(&mut self) {
        self.0.into_iter().for_each(kill_process_group);
    }
}

pub fn kill_process_group(id: u32) {
    signal_process_group(id, GroupSignal::Kill);
}

/// Builds the command with its own process group, so that Ctrl-C does not reach it.
fn shell_command_in_own_group(text: &str) -> Command {
    let mut command = fwit_process::shell_command(text);
    use_new_process_group(&mut command);
    command
}

/// A command that was started. Background processes that it spawns, such as a restarted node, keep
/// running after it exits.
struct RunningCommand {
    child: Child,
    group: KillGroupOnDrop,
    output: File,
}

fn spawn_error_message(error: &std::io::Error) -> String {
    format!("the command can't be started: {error}")
}

impl RunningCommand {
    fn spawn(text: &str) -> Result<RunningCommand, String> {
        let spawn = || {
            // Use a file: a pipe would close when fwit exits, which would kill the processes that
            // write to it.
            let output = tempfile::tempfile()?;
            let mut command = shell_command_in_own_group(text);
            command.stdout(output.try_clone()?).stderr(output.try_clone()?);
            let child = tokio::process::Command::from(command).spawn()?;
            Ok(RunningCommand { group: KillGroupOnDrop(child.id()), child, output })
        };
        spawn().map_err(|error| spawn_error_message(&error))
    }

    fn process_group_id(&self) -> Option<u32> {
        self.group.0
    }

    /// # Errors
    /// When it fails or takes too long, with the last line of its output.
    async fn wait(mut self, limit: Duration) -> Result<(), String> {
        let Ok(result) = timeout(limit, self.child.wait()).await else {
            drop(self.group);
            // Only reaps the killed command: the timeout is the error.
            let _ = self.child.wait().await;
            return Err(format!(
                "the command did not end within {} s (--fault-timeout)",
                limit.as_secs()
            ));
        };
        self.group.0 = None;
        match result {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(failure_message(status, &read_last_line(&mut self.output))),
            Err(error) => Err(spawn_error_message(&error)),
        }
    }
}

/// Starts a command without waiting for it.
fn spawn_detached(text: &str) {
    if let Err(error) =
        shell_command_in_own_group(text).stdout(Stdio::null()).stderr(Stdio::null()).spawn()
    {
        terminal::print_stderr_line(&format!("fwit: a fault could not be undone: {error}"));
    }
}

/// Checks a command's syntax, without running it.
fn check_shell_syntax(text: &str) -> Result<(), String> {
    let output = Command::new("sh").arg("-n").arg("-c").arg(text).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("sh can't be started: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    Err(terminal::replace_control_chars_with_spaces(String::from_utf8_lossy(&output.stderr).trim()))
}

fn failure_message(status: ExitStatus, line: &str) -> String {
    let cause =
        status.code().map_or_else(|| status.to_string(), |code| format!("exit code {code}"));
    let colon = if line.is_empty() { "" } else { ": " };
    format!("the command failed ({cause}){colon}{line}")
}

fn read_last_line(output: &mut File) -> String {
    let mut tail = Vec::new();
    let length = output.seek(SeekFrom::End(0)).unwrap_or_default();
    let from = length.saturating_sub(TAIL_BYTES);
    // Output that can't be read only makes the message shorter.
    let _ = output.seek(SeekFrom::Start(from)).and_then(|_| output.read_to_end(&mut tail));
    let text = String::from_utf8_lossy(&tail);
    let line = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    terminal::replace_control_chars_with_spaces(line.trim())
        .chars()
        .take(MAX_MESSAGE_CHARS)
        .collect()
}

/// Returns the node's name if a shell treats it as one word that is neither an option nor a path.
fn validate_shell_safe_name(name: &str) -> Result<&str> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let has_valid_start = !name.is_empty() && !name.starts_with(['-', '.']);
    ensure!(
        has_valid_start && name.chars().all(is_allowed),
        "with --fault, names of nodes have only letters, digits, “.”, “_” and “-”, and do not begin \
         with “-” or “.”: rename “{name}” in the plan"
    );
    Ok(name)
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

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use fwit_plan::plan::{chaos, preset_plan};

    use super::*;
    use crate::runtime::block_on_local;

    fn parse_fault_flags(faults: &[&str], undos: &[&str]) -> Result<ShellFaultInjector, String> {
        let owned = |list: &[&str]| list.iter().map(ToString::to_string).collect::<Vec<_>>();
        ShellFaultInjector::from_flags(&owned(faults), &owned(undos))
            .map_err(|error| error.to_string())
    }

    fn plan_with_fault_line(line: &str) -> Plan {
        let mut plan = preset_plan("quick").unwrap();
        let names: Vec<String> = plan.cluster.nodes.iter().map(|n| n.name.clone()).collect();
        plan.chaos = vec![chaos::parse_chaos_rule(line, &plan.cluster.protocol, &names).unwrap()];
        plan
    }

    #[test]
    fn rejects_invalid_flags_with_a_hint() {
        let kill = "kill=docker kill ${node}";
        for (faults, undos, expected) in [
            (&["kill"][..], &[][..], "needs a name and a command"),
            (&["=docker kill ${node}"], &[], "needs a name and a command"),
            (&["kill= "], &[], "needs a name and a command"),
            (&["kill=docker kill "], &[], "Put it in single quotes"),
            (&["Kill it=docker kill ${node}"], &[], "“Kill it” is not a valid name"),
            (&["say=docker kill ${node}"], &[], "“say” is not a valid name"),
            (&[kill, kill], &[], "--fault kill is given twice"),
            (&[kill], &["kil=docker start ${node}"], "--undo kil has no --fault kil"),
            (&[kill], &["kill=docker start"], "Put it in single quotes"),
        ] {
            let error = parse_fault_flags(faults, undos).unwrap_err();
            assert!(error.contains(expected), "{faults:?} {undos:?}: {error}");
        }
        // Only the first “=” separates.
        let commands =
            parse_fault_flags(&["slow=tc a=b ${node}"], &["slow=tc a=c ${node}"]).unwrap();
        assert_eq!(commands.definitions["slow"].inject, "tc a=b ${node}");
        assert_eq!((commands.can_undo("slow"), commands.can_undo("kill")), (Some(true), None));
    }

    #[test]
    fn rejects_mismatched_plan_and_commands() {
        let kill = parse_fault_flags(&["kill=true ${node}"], &[]).unwrap();
        let validation_error = |commands: &ShellFaultInjector, plan: &Plan| {
            commands.validate_for_plans([plan]).map_err(|error| error.to_string()).unwrap_err()
        };
        kill.validate_for_plans([&plan_with_fault_line("at 1s: kill leader")]).unwrap();
        // One of an experiment's variants may have no faults.
        kill.validate_for_plans([
            &plan_with_fault_line("at 1s: say no"),
            &plan_with_fault_line("at 1s: kill leader"),
        ])
        .unwrap();
        let error = validation_error(&kill, &plan_with_fault_line("at 1s: kill leader for 5s"));
        assert!(error.contains("--undo 'kill=COMMAND ${node}'"), "{error}");
        let error = validation_error(&kill, &plan_with_fault_line("at 1s: cut leader"));
        assert!(error.contains("--fault 'cut=COMMAND ${node}'"), "{error}");
        let error = validation_error(&kill, &plan_with_fault_line("at 1s: pause leader"));
        assert!(error.contains("the plan does not use it"), "{error}");
        let error = validation_error(
            &parse_fault_flags(&["pause=true ${node}"], &[]).unwrap(),
            &plan_with_fault_line("at 1s: pause any"),
        );
        assert!(error.contains("the protocol has a fault with this name"), "{error}");
        let error = validation_error(
            &parse_fault_flags(&["kill=if ${node}"], &[]).unwrap(),
            &plan_with_fault_line("at 1s: kill any"),
        );
        assert!(error.contains("the command of kill"), "{error}");
        // Without the flags, any name will do.
        let mut odd = plan_with_fault_line("at 1s: pause any");
        odd.cluster.nodes[0].name = "Node 1 (Zürich)".into();
        ShellFaultInjector::default().validate_for_plans([&odd]).unwrap();
    }

    #[test]
    fn rejects_shell_unsafe_node_names() {
        for name in ["n1", "node-1.example.org", "_x", "A_b-"] {
            assert_eq!(validate_shell_safe_name(name).unwrap(), name);
        }
        let kill = parse_fault_flags(&["kill=true ${node}"], &[]).unwrap();
        let odd =
            ["$(touch x)", "a b", "-rf", "", ".", "..", "a/b", "a;b", "`a`", "a\nb", "é", "*", "~"];
        for name in odd {
            let mut plan = plan_with_fault_line("at 1s: kill any");
            plan.cluster.nodes[1].name = name.into();
            let error = kill.validate_for_plans([&plan]).unwrap_err().to_string();
            assert!(error.contains("rename"), "{name}: {error}");
        }
    }

    async fn run_to_completion(text: &str) -> Result<(), String> {
        RunningCommand::spawn(text)?.wait(Duration::from_secs(600)).await
    }

    #[test]
    fn failure_reports_exit_code_and_last_line() {
        let run = |text: &'static str| block_on_local(run_to_completion(text)).unwrap();
        assert_eq!(run("echo fine"), Ok(()));
        let message =
            run("echo first; echo 'No such container: n1' >&2; echo; exit 3").unwrap_err();
        assert_eq!(message, "the command failed (exit code 3): No such container: n1");
        assert_eq!(run("exit 1").unwrap_err(), "the command failed (exit code 1)");
        let long = run("head -c 100000 /dev/zero | tr '\\0' x; false").unwrap_err();
        assert!(long.len() < 200, "{long}");
    }

    #[test]
    fn kills_unfinished_command_but_keeps_background_processes() {
        let folder = tempfile::TempDir::new().unwrap();
        let begun = folder.path().join("begun");
        let ended = folder.path().join("ended");
        let wait_until = |condition: &dyn Fn() -> bool| {
            let deadline = Instant::now() + Duration::from_secs(30);
            while !condition() {
                assert!(Instant::now() < deadline, "it takes too long");
                std::thread::yield_now();
            }
        };
        // With `exec`, the recorded process id belongs to the process that sleeps.
        let text = format!("echo $$ > {}; exec sleep 1000", begun.display());
        block_on_local(async {
            let task = tokio::spawn(async move { run_to_completion(&text).await });
            while !std::fs::read_to_string(&begun).is_ok_and(|text| text.ends_with('\n')) {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            drop(task);
        })
        .unwrap();
        let id: i32 = std::fs::read_to_string(&begun).unwrap().trim().parse().unwrap();
        let is_running = || {
            let state = std::fs::read_to_string(format!("/proc/{id}/stat")).unwrap_or_default();
            !state.is_empty() && !state.contains(") Z ")
        };
        wait_until(&|| !is_running());
        let text =
            format!("(while ! [ -e {0}.go ]; do sleep 0.01; done; echo > {0}) &", ended.display());
        block_on_local(run_to_completion(&text)).unwrap().unwrap();
        std::fs::write(format!("{}.go", ended.display()), "").unwrap();
        wait_until(&|| ended.exists());
    }

    #[test]
    fn a_command_ends_at_its_timeout() {
        let wait =
            async { RunningCommand::spawn("sleep 1000")?.wait(Duration::from_millis(1)).await };
        assert!(block_on_local(wait).unwrap().unwrap_err().contains("--fault-timeout"));
    }
}

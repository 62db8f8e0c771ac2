//! `--fault` and `--undo`: faults that are caused by commands.
//!
//! Invariants: commands come only from the command line, and are never saved. Of a plan, which may
//! be a stranger's, only names of nodes get into a command, and only names that no shell can
//! misread. At the end of a run, each fault that has an undo command is undone.
//! Tests: beside the code; tests/cli/faults.rs runs the program.

mod command;

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Result, anyhow, ensure};
use fwit_engine::environment::Faults;
use fwit_model::plan::chaos::{Action, FaultId};
use fwit_model::plan::{Node, Plan};
use fwit_model::protocol::check_fault_name;

use self::command::RunningCommand;
use crate::files;

/// The place of the node's name in a command.
const NODE: &str = "${node}";

/// The faults of the command line. Clones share their state.
#[derive(Clone, Debug, Default)]
pub struct Commands {
    known: Arc<BTreeMap<String, Known>>,
    state: Arc<Mutex<State>>,
}

/// The commands of a fault.
#[derive(Debug)]
struct Known {
    cause: String,
    undo: Option<String>,
}

#[derive(Debug, Default)]
struct State {
    /// Faults that were caused and must be undone, as fault and node. The value says whether the
    /// command that undoes it is running.
    open: BTreeMap<(String, String), bool>,
    /// One command at a time runs for a node, so that a fault is undone after it was caused.
    turns: BTreeMap<String, Arc<tokio::sync::Mutex<()>>>,
    /// The process groups of the commands that are injecting a fault, by node.
    injecting: BTreeMap<String, u32>,
    /// After the second Ctrl-C, no further command may start.
    is_exiting: bool,
}

impl Commands {
    /// Reads the flags: `kill=docker kill ${node}`.
    pub fn read(faults: &[String], undos: &[String]) -> Result<Commands> {
        let mut known = BTreeMap::new();
        for text in faults {
            let (name, cause) = part("--fault", text)?;
            check_fault_name(name).map_err(|wrong| anyhow!("--fault: {wrong}"))?;
            let new = known.insert(name.to_owned(), Known { cause, undo: None }).is_none();
            ensure!(new, "--fault {name} is there twice");
        }
        for text in undos {
            let (name, undo) = part("--undo", text)?;
            let fault = known.get_mut(name);
            let fault = fault.ok_or_else(|| anyhow!("--undo {name} has no --fault {name}"))?;
            ensure!(fault.undo.replace(undo).is_none(), "--undo {name} is there twice");
        }
        Ok(Commands { known: Arc::new(known), state: Arc::default() })
    }

    /// Checks that all faults of the plans can be caused, and that all commands are used.
    ///
    /// # Errors
    /// When not, or when a node's name could change the meaning of a command.
    pub fn check<'a>(&self, plans: impl IntoIterator<Item = &'a Plan>) -> Result<()> {
        let mut used = BTreeSet::new();
        for plan in plans {
            let problems = plan.impossible_faults(|name| self.has_undo(name));
            ensure!(problems.is_empty(), files::mistakes("the plan", &problems));
            if self.known.is_empty() {
                continue;
            }
            ensure!(
                plan.cluster.sim.is_none(),
                "--fault is for real nodes, not for simulated ones"
            );
            plan.cluster.nodes.iter().try_for_each(|node| safe(&node.name).map(drop))?;
            // Otherwise a saved run would not show which of the two was caused.
            let taken =
                |name: &&String| plan.cluster.protocol.faults().iter().any(|f| f.name == **name);
            if let Some(name) = self.known.keys().find(taken) {
                return Err(anyhow!(
                    "--fault {name}: the protocol has a fault of this name; use another"
                ));
            }
            used.extend(plan.chaos.iter().filter_map(|line| match &line.action {
                Action::Fault { fault: FaultId::Outside(name), .. } => Some(name.clone()),
                _ => None,
            }));
        }
        for (name, fault) in &*self.known {
            ensure!(
                used.contains(name),
                "--fault {name}: the plan does not use it. Add a line to its `chaos`, such as \
                 “at 10s: {name} any”"
            );
            for text in std::iter::once(&fault.cause).chain(&fault.undo) {
                command::check(text).map_err(|wrong| anyhow!("the command of {name}: {wrong}"))?;
            }
        }
        Ok(())
    }

    /// Kills the commands that are still injecting a fault, so that none finishes after its undo.
    /// Then starts to undo all faults, and does not wait for that: the program ends now.
    pub fn undo_at_once(&self) {
        let mut state = self.state();
        state.is_exiting = true;
        state.injecting.values().copied().for_each(command::kill_group);
        for ((name, node), running) in std::mem::take(&mut state.open) {
            let undo = self.known.get(&name).and_then(|known| known.undo.as_ref());
            if let Some(undo) = undo.filter(|_| !running) {
                command::start(&undo.replace(NODE, &node));
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs the command that causes a fault, or the one that undoes it.
    async fn run(self, name: String, node: String, undo: bool) -> Result<(), String> {
        let turn = self.state().turns.entry(node.clone()).or_default().clone();
        let _turn = turn.lock().await;
        let fault = (name, node);
        let Some(command) = self.spawn(&fault, undo)? else { return Ok(()) };
        let done = command.wait().await;
        let mut state = self.state();
        match (undo, &done) {
            (true, Ok(())) => drop(state.open.remove(&fault)),
            (true, Err(_)) => drop(state.open.insert(fault, false)),
            (false, _) => drop(state.injecting.remove(&fault.1)),
        }
        done
    }

    /// Starts a command; `None` if there is nothing to do. The state stays locked meanwhile, so
    /// that [`Commands::undo_at_once`] knows every command that runs.
    fn spawn(
        &self,
        fault: &(String, String),
        undo: bool,
    ) -> Result<Option<RunningCommand>, String> {
        let (name, node) = fault;
        let mut state = self.state();
        if state.is_exiting {
            return Err("fwit is exiting".into());
        }
        let Some(known) = self.known.get(name) else { return Ok(None) };
        if undo {
            let (Some(text), Some(running)) = (&known.undo, state.open.get_mut(fault)) else {
                return Ok(None);
            };
            let command = RunningCommand::spawn(&text.replace(NODE, node))?;
            *running = true;
            return Ok(Some(command));
        }
        let command = RunningCommand::spawn(&known.cause.replace(NODE, node))?;
        state.injecting.extend(command.id().map(|id| (node.clone(), id)));
        state.open.extend(known.undo.as_ref().map(|_| (fault.clone(), false)));
        Ok(Some(command))
    }
}

impl Faults for Commands {
    fn has_undo(&self, name: &str) -> Option<bool> {
        Some(self.known.get(name)?.undo.is_some())
    }

    fn carry_out<'a>(
        &'a self,
        name: &'a str,
        node: &'a Node,
        undo: bool,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + 'a>> {
        Box::pin(async move {
            let node = safe(&node.name).map_err(|wrong| wrong.to_string())?;
            // In a task of its own: the end of the load does not cut off a command that is running.
            let task = tokio::spawn(self.clone().run(name.into(), node.into(), undo));
            task.await.unwrap_or_else(|_| Err("it was cut off".into()))
        })
    }
}

/// Name and command of a flag.
fn part<'a>(flag: &str, text: &'a str) -> Result<(&'a str, String)> {
    let (name, command) = text.split_once('=').unwrap_or((text, ""));
    let name = name.trim();
    ensure!(
        !name.is_empty() && !command.trim().is_empty(),
        "{flag} needs a name and a command: {flag} 'kill=docker kill {NODE}'"
    );
    ensure!(
        command.contains(NODE),
        "{flag} {name}: the command has no {NODE}. Put it in single quotes: between double quotes, \
         the shell removes {NODE}"
    );
    Ok((name, command.to_owned()))
}

/// The name of a node, if a shell takes it as one word that is neither an option nor a path.
fn safe(name: &str) -> Result<&str> {
    let fits = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let begins = !name.is_empty() && !name.starts_with(['-', '.']);
    ensure!(
        begins && name.chars().all(fits),
        "with --fault, names of nodes have only letters, digits, “.”, “_” and “-”, and do not begin \
         with “-” or “.”: rename “{name}” in the plan"
    );
    Ok(name)
}

#[cfg(test)]
mod tests {
    use fwit_model::plan::{chaos, preset};

    use super::*;

    fn read(faults: &[&str], undos: &[&str]) -> Result<Commands, String> {
        let owned = |list: &[&str]| list.iter().map(ToString::to_string).collect::<Vec<_>>();
        Commands::read(&owned(faults), &owned(undos)).map_err(|error| error.to_string())
    }

    fn plan(line: &str) -> Plan {
        let mut plan = preset("quick").unwrap();
        let names: Vec<String> = plan.cluster.nodes.iter().map(|n| n.name.clone()).collect();
        plan.chaos = vec![chaos::parse(line, &plan.cluster.protocol, &names).unwrap()];
        plan
    }

    #[test]
    fn wrong_flags_are_refused_with_what_to_write() {
        let kill = "kill=docker kill ${node}";
        for (faults, undos, says) in [
            (&["kill"][..], &[][..], "needs a name and a command"),
            (&["=docker kill ${node}"], &[], "needs a name and a command"),
            (&["kill= "], &[], "needs a name and a command"),
            (&["kill=docker kill "], &[], "Put it in single quotes"),
            (&["Kill it=docker kill ${node}"], &[], "“Kill it” is no name"),
            (&["say=docker kill ${node}"], &[], "“say” is no name"),
            (&[kill, kill], &[], "--fault kill is there twice"),
            (&[kill], &["kil=docker start ${node}"], "--undo kil has no --fault kil"),
            (&[kill], &["kill=docker start"], "Put it in single quotes"),
        ] {
            let error = read(faults, undos).unwrap_err();
            assert!(error.contains(says), "{faults:?} {undos:?}: {error}");
        }
        // Only the first “=” separates.
        let commands = read(&["slow=tc a=b ${node}"], &["slow=tc a=c ${node}"]).unwrap();
        assert_eq!(commands.known["slow"].cause, "tc a=b ${node}");
        assert_eq!((commands.has_undo("slow"), commands.has_undo("kill")), (Some(true), None));
    }

    #[test]
    fn plan_and_commands_must_fit() {
        let kill = read(&["kill=true ${node}"], &[]).unwrap();
        let wrong = |commands: &Commands, plan: &Plan| {
            commands.check([plan]).map_err(|error| error.to_string()).unwrap_err()
        };
        kill.check([&plan("at 1s: kill leader")]).unwrap();
        // One of an experiment's variants may have no faults.
        kill.check([&plan("at 1s: say no"), &plan("at 1s: kill leader")]).unwrap();
        let error = wrong(&kill, &plan("at 1s: kill leader for 5s"));
        assert!(error.contains("--undo 'kill=COMMAND ${node}'"), "{error}");
        let error = wrong(&kill, &plan("at 1s: cut leader"));
        assert!(error.contains("--fault 'cut=COMMAND ${node}'"), "{error}");
        let error = wrong(&kill, &plan("at 1s: pause leader"));
        assert!(error.contains("the plan does not use it"), "{error}");
        let error = wrong(&read(&["pause=true ${node}"], &[]).unwrap(), &plan("at 1s: pause any"));
        assert!(error.contains("the protocol has a fault of this name"), "{error}");
        let error = wrong(&read(&["kill=if ${node}"], &[]).unwrap(), &plan("at 1s: kill any"));
        assert!(error.contains("the command of kill"), "{error}");
        // Without the flags, any name will do.
        let mut odd = plan("at 1s: pause any");
        odd.cluster.nodes[0].name = "Node 1 (Zürich)".into();
        Commands::default().check([&odd]).unwrap();
    }

    #[test]
    fn a_name_that_a_shell_could_misread_is_refused() {
        for name in ["n1", "node-1.example.org", "_x", "A_b-"] {
            assert_eq!(safe(name).unwrap(), name);
        }
        let kill = read(&["kill=true ${node}"], &[]).unwrap();
        let odd =
            ["$(touch x)", "a b", "-rf", "", ".", "..", "a/b", "a;b", "`a`", "a\nb", "é", "*", "~"];
        for name in odd {
            let mut plan = plan("at 1s: kill any");
            plan.cluster.nodes[1].name = name.into();
            let error = kill.check([&plan]).unwrap_err().to_string();
            assert!(error.contains("rename"), "{name}: {error}");
        }
    }
}

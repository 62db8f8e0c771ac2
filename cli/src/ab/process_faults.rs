//! Faults of `fwit ab`: uses signals to pause and kill the processes that listen on a node's port.
//!
//! Invariant: only the builds' processes are signaled. Each build is a process group whose leader
//! was started by one of this process's [guards](super::guard).

use std::net::{Ipv4Addr, TcpStream};
use std::pin::Pin;

use fwit_engine::environment::FaultInjector;
use fwit_plan::plan::{ClusterConfig, NodeConfig};
use fwit_process::ProcessStat;
use rustix::process::{Pid, Signal, kill_process};

use super::listeners::pids_listening_on;

/// Pauses and kills nodes of the builds.
#[derive(Debug)]
pub struct SignalFaultInjector;

impl FaultInjector for SignalFaultInjector {
    fn can_undo(&self, name: &str) -> Option<bool> {
        match name {
            // Finding the process that listens on a port needs Linux's `/proc`.
            _ if !cfg!(target_os = "linux") => None,
            "pause" => Some(true),
            // The build is started again before its next period.
            "kill" => Some(false),
            _ => None,
        }
    }

    fn inject_or_undo<'a>(
        &'a self,
        name: &'a str,
        node: &'a NodeConfig,
        undo: bool,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + 'a>> {
        let signal = match (name, undo) {
            ("kill", _) => Signal::KILL,
            (_, false) => Signal::STOP,
            (_, true) => Signal::CONT,
        };
        Box::pin(std::future::ready(signal_port_listeners(signal, node.url.port())))
    }
}

/// Whether something listens at each node of a build.
pub fn all_nodes_listening(cluster: &ClusterConfig) -> bool {
    let listens = |port| TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok();
    cluster.nodes.iter().all(|node| listens(node.url.port()))
}

fn signal_port_listeners(signal: Signal, port: u16) -> Result<(), String> {
    let found: Vec<Pid> =
        pids_listening_on(port).into_iter().filter(|id| belongs_to_build(*id)).collect();
    if found.is_empty() {
        return Err(format!("no process of the build listens on port {port}"));
    }
    found.into_iter().try_for_each(|id| kill_process(id, signal)).map_err(|error| error.to_string())
}

/// Whether a process belongs to a build.
fn belongs_to_build(id: Pid) -> bool {
    let guard_parent_id = || {
        let process = ProcessStat::from_process_id(id.as_raw_pid().cast_unsigned())?;
        let group_leader = ProcessStat::from_process_id(process.group_id)?;
        Some(ProcessStat::from_process_id(group_leader.parent_id)?.parent_id)
    };
    guard_parent_id() == Some(std::process::id())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn does_not_signal_foreign_processes() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let own_id = Pid::from_raw(std::process::id().try_into().unwrap()).unwrap();
        // Another test may be spawning a process, which shares this test's sockets until it calls
        // exec.
        assert!(pids_listening_on(port).contains(&own_id));
        let error = signal_port_listeners(Signal::CONT, port).unwrap_err();
        assert!(error.contains("no process of the build"), "{error}");
        drop(listener);
        assert!(!pids_listening_on(port).contains(&own_id));
    }
}

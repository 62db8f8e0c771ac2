//! Faults of `fwit ab`: uses signals to pause and kill the processes that listen on a node's port.
//!
//! Invariant: only the builds' processes are signaled. Each build is a process group whose leader
//! was started by one of this process's [guards](super::guard).

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, TcpStream};
use std::pin::Pin;

use fwit_engine::environment::FaultInjector;
use fwit_plan::plan::{ClusterConfig, NodeConfig};
use fwit_process::{ProcessStat, list_process_ids};
use rustix::process::{Pid, Signal, kill_process};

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

/// The processes that listen on a TCP port.
fn pids_listening_on(port: u16) -> Vec<Pid> {
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(fs::read_to_string);
    let lines = tables.iter().flatten().flat_map(|table| table.lines().skip(1));
    let sockets: BTreeSet<String> =
        lines.filter_map(|line| listening_socket_fd_link(line, port)).collect();
    let listens = |id: &Pid| {
        let open = fs::read_dir(format!("/proc/{}/fd", id.as_raw_nonzero())).into_iter().flatten();
        let mut links = open.flatten().filter_map(|file| fs::read_link(file.path()).ok());
        links.any(|link| link.to_str().is_some_and(|link| sockets.contains(link)))
    };
    list_process_ids().filter_map(|id| Pid::from_raw(id.cast_signed())).filter(listens).collect()
}

/// If this line of `/proc/net/tcp` is a socket listening on the port, returns it as it appears in
/// `/proc/PID/fd` links.
fn listening_socket_fd_link(line: &str, port: u16) -> Option<String> {
    // The columns and the state are those of proc_net_tcp in the kernel's documentation.
    const LOCAL_ADDRESS_COLUMN: usize = 1;
    const STATE_COLUMN: usize = 3;
    const INODE_COLUMN: usize = 9;
    const LISTEN_STATE: &str = "0A";

    let fields: Vec<&str> = line.split_whitespace().collect();
    let (_, hex_port) = fields.get(LOCAL_ADDRESS_COLUMN)?.rsplit_once(':')?;
    if *fields.get(STATE_COLUMN)? != LISTEN_STATE || u16::from_str_radix(hex_port, 16) != Ok(port) {
        return None;
    }
    Some(format!("socket:[{}]", fields.get(INODE_COLUMN)?))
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

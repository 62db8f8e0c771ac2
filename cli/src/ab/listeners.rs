//! Finds the processes that listen on a port, in Linux's `/proc`.

use std::collections::BTreeSet;
use std::fs;

use fwit_process::list_process_ids;
use rustix::process::Pid;

/// The processes that listen on a TCP port.
pub fn pids_listening_on(port: u16) -> Vec<Pid> {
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

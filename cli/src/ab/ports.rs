//! Finds free ports for the nodes of a build.

use std::net::{Ipv4Addr, TcpListener};

use anyhow::{Context as _, Result};

/// A build gets this many consecutive ports, from `FWIT_PORT` on.
pub const PORTS_PER_BUILD: u16 = 20;
/// Where to look for free ports: below the ephemeral port range.
const PORT_SEARCH_RANGE: std::ops::Range<u16> = 10_000..32_000;

/// Finds [`PORTS_PER_BUILD`] consecutive free ports that the other build has not taken, and returns
/// the first.
pub fn find_free_port_block(taken: Option<u16>) -> Result<u16> {
    let all: Vec<u16> = PORT_SEARCH_RANGE.step_by(PORTS_PER_BUILD.into()).collect();
    // Concurrent fwit processes start at different offsets. Each takes two blocks.
    let first = 2 * std::process::id() as usize % all.len();
    let is_free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    let mut list = all.iter().cycle().skip(first).take(all.len()).copied();
    list.find(|port| Some(*port) != taken && (*port..port + PORTS_PER_BUILD).all(is_free))
        .with_context(|| format!("cannot find {PORTS_PER_BUILD} consecutive free ports"))
}

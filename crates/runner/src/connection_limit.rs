//! What limits the requests in flight of a run.

use fwit_engine::environment::ConcurrencyLimits;
use fwit_plan::plan::Plan;

/// A closed load has shrunk if more than this share of its clients wait for a connection on average.
pub(crate) const MAX_WAITING_CLIENT_FRACTION: f64 = 0.05;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConnectionLimit {
    Simulation,
    Browser,
    OpenFiles,
    Configured,
}

impl ConnectionLimit {
    pub fn find(plan: &Plan, limits: ConcurrencyLimits) -> ConnectionLimit {
        let nodes = plan.cluster.nodes.iter();
        let addresses: usize = nodes.map(|node| 1 + node.extra_addresses.len()).sum();
        let has_fewer_files =
            u64::from(limits.total) < u64::from(limits.per_address) * addresses as u64;
        match plan.cluster.sim {
            Some(_) => ConnectionLimit::Simulation,
            None if limits == ConcurrencyLimits::BROWSER => ConnectionLimit::Browser,
            None if has_fewer_files
                || limits.per_address == ConcurrencyLimits::UNBOUNDED.per_address =>
            {
                ConnectionLimit::OpenFiles
            }
            None => ConnectionLimit::Configured,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            ConnectionLimit::Simulation => "the simulation's connection limit",
            ConnectionLimit::Browser => "the browser's connection limit",
            ConnectionLimit::OpenFiles => "this machine's open file limit",
            ConnectionLimit::Configured => "the connection limit",
        }
    }

    /// How to allow more requests, as the beginning of a sentence.
    pub fn remedy(self) -> &'static str {
        match self {
            ConnectionLimit::Simulation | ConnectionLimit::Configured => "Raise it",
            ConnectionLimit::Browser => "Give the nodes extra addresses",
            ConnectionLimit::OpenFiles => "Raise it (`ulimit -n`)",
        }
    }
}

//! The kinds of latency that a run reports.

use serde::{Deserialize, Serialize};

/// The kinds of latency for which percentiles are computed. They are never mixed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Measure {
    /// The latency at the cluster: redirects, leader discovery and service.
    Cluster,
    /// Last hop's request start to last byte.
    Service,
    /// Time in the client-side queue.
    Wait,
    /// From due to done: what a user of the cluster would have waited.
    Response,
    /// Last hop's request start to first byte, for responses timed by the network stack.
    FirstByte,
}

impl Measure {
    pub const COUNT: usize = Measure::ALL.len();

    /// All of them, in the order of files.
    pub const ALL: [Measure; 5] =
        [Measure::Cluster, Measure::Service, Measure::Wait, Measure::Response, Measure::FirstByte];

    /// Name in files.
    pub fn name(self) -> &'static str {
        match self {
            Measure::Cluster => "cluster",
            Measure::Service => "service",
            Measure::Wait => "wait",
            Measure::Response => "response",
            Measure::FirstByte => "first_byte",
        }
    }

    /// The display name.
    pub fn label(self) -> &'static str {
        match self {
            Measure::FirstByte => "first byte",
            other => other.name(),
        }
    }

    /// A definition, phrased as the end of a sentence.
    pub fn description(self) -> &'static str {
        match self {
            Measure::Cluster => "total time in the cluster, including redirects",
            Measure::Service => "the last hop, request start to last byte",
            Measure::Wait => "time queued for a free connection before the request is sent",
            Measure::Response => {
                "end to end: from the scheduled start to the response, as a user would see it"
            }
            Measure::FirstByte => "the last hop, request start to first byte",
        }
    }
}

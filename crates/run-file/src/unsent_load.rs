//! Finds out whether a run has left too much of its load unsent, or has sent it to other nodes.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::browsers::incomplete_browsers_warning;
use crate::format::RunFile;
use crate::routed_reads::RoutedReads;
use crate::text_format::{format_count_with_noun, format_integer};
use crate::timeline::TimelineEventKind;

/// A run that left a larger share of its arrivals unsent did not apply its load.
pub const MAX_UNSENT_SHARE: f64 = 0.05;

/// If a larger share of the reads missed their routing, the run is not what its name says.
const MAX_MISSED_SHARE: f64 = 0.05;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnsentLoad {
    Arrivals { sent: u64, scheduled: u64, are_passes: bool },
    ShrunkByMachine,
}

/// `only 224 of 1,200 scheduled requests were sent`.
impl fmt::Display for UnsentLoad {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        match *self {
            UnsentLoad::Arrivals { sent, scheduled, are_passes } => {
                let [sent, scheduled] = [sent, scheduled].map(format_integer);
                let noun = if are_passes { "passes" } else { "requests" };
                write!(f, "only {sent} of {scheduled} scheduled {noun} were sent")
            }
            UnsentLoad::ShrunkByMachine => f.write_str("the load was smaller than planned"),
        }
    }
}

impl RunFile {
    /// Says how many reads missed their routing and why, if too many did without a fault or an election.
    pub fn describe_missed_routing(&self) -> Option<String> {
        let RoutedReads { count, missed, cause } = &self.traffic.routed_reads;
        let is_expected = || {
            self.timeline.iter().any(|event| event.kind == TimelineEventKind::Fault)
                || self.leadership.iter().any(|history| !history.elections().is_empty())
        };
        (*missed as f64 > MAX_MISSED_SHARE * *count as f64 && !is_expected()).then(|| {
            let (missed, reads) = (format_integer(*missed), format_count_with_noun(*count, "read"));
            format!("{missed} of {reads} were not routed as `read_from` says, because {cause}")
        })
    }

    /// `None` unless too much is missing.
    pub fn unsent_load(&self) -> Option<UnsentLoad> {
        if self.unexpected_unsent_share() > MAX_UNSENT_SHARE {
            let scheduled = self.arrivals();
            let sent = scheduled.saturating_sub(self.traffic.unsent);
            return Some(UnsentLoad::Arrivals {
                sent,
                scheduled,
                are_passes: !self.flows.is_empty(),
            });
        }
        self.is_shrunk_by_machine().then_some(UnsentLoad::ShrunkByMachine)
    }

    /// Whether the limits of the machine that sent the load have shrunk it, without a planned overload.
    pub fn is_shrunk_by_machine(&self) -> bool {
        self.traffic.limited_by_machine && !self.overloads_on_purpose()
    }

    fn overloads_on_purpose(&self) -> bool {
        self.capacity.is_some() || !self.faults.is_empty()
    }

    /// The share of the arrivals that were not sent whole. 0 for capacity searches and with faults,
    /// which overload a cluster on purpose.
    pub fn unexpected_unsent_share(&self) -> f64 {
        if self.overloads_on_purpose() {
            0.0
        } else {
            self.traffic.unsent as f64 / self.arrivals().max(1) as f64
        }
    }

    /// Each is a lone request, or a pass, which ends with its first unsent request.
    fn arrivals(&self) -> u64 {
        self.traffic.scheduled.saturating_sub(self.traffic.scheduled_later)
    }

    /// A warning if the parts or browsers of a joined run do not add up to its planned load.
    pub fn describe_incomplete_parts(&self) -> Option<String> {
        let Some(joined) = &self.joined else { return incomplete_browsers_warning(&self.browsers) };
        Some(format!("This is not the planned load: {}.", joined.describe_problems()?))
    }
}

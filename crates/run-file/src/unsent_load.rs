//! Finds out whether a run has left too much of its load unsent, or has sent it to other nodes.

use crate::browsers::incomplete_browsers_warning;
use crate::format::RunFile;
use crate::routed_reads::RoutedReads;
use crate::text_format::{format_count_with_noun, format_integer};
use crate::timeline::TimelineEventKind;
use crate::traffic::TrafficCounts;

/// A run that left a larger share of its scheduled requests unsent did not apply its load.
pub const MAX_UNSENT_SHARE: f64 = 0.05;

/// If a larger share of the reads missed their routing, the run is not what its name says.
const MAX_MISSED_SHARE: f64 = 0.05;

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

    /// `only 224 of 1,200 scheduled requests were sent`, if too many are missing.
    pub fn describe_unsent_load(&self) -> Option<String> {
        let TrafficCounts { scheduled, unsent, .. } = self.traffic;
        self.has_too_much_unsent_load().then(|| {
            let sent = format_integer(scheduled.saturating_sub(unsent));
            format!("only {sent} of {} scheduled requests were sent", format_integer(scheduled))
        })
    }

    /// A warning if the parts or browsers of a joined run do not add up to its planned load.
    pub fn describe_incomplete_parts(&self) -> Option<String> {
        let Some(joined) = &self.joined else { return incomplete_browsers_warning(&self.browsers) };
        Some(format!("This is not the planned load: {}.", joined.describe_problems()?))
    }

    fn has_too_much_unsent_load(&self) -> bool {
        let TrafficCounts { scheduled, unsent, .. } = self.traffic;
        // Capacity searches and faults overload a cluster on purpose.
        let is_expected = self.capacity.is_some() || !self.faults.is_empty();
        !is_expected && unsent as f64 > MAX_UNSENT_SHARE * scheduled as f64
    }
}

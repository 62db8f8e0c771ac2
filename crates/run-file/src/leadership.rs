//! What a run has observed of its cluster's leaders.

use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

/// A shorter time without a successful request is no outage.
pub const MIN_OUTAGE: Micros = Micros(500_000);

/// Which node led when, and how that affected writes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LeadershipHistory {
    /// How often all nodes were asked for their role; 0 if the protocol has no leader.
    pub polls: u64,
    /// Which node led when, in order, up to the end of the load. Nodes are asked once a second, so
    /// a change is seen up to a second late.
    pub spans: Vec<LeaderSpan>,
    /// Times without an acknowledged write that are too long to be chance.
    pub gaps: Vec<WriteGap>,
    /// Writes and publishes of the measured window that were issued while a leader was known.
    pub writes: u64,
    /// How many of `writes` were issued to the leader itself.
    pub to_leader: u64,
    /// Writes and publishes that were issued while no leader was known.
    pub unknown: u64,
}

/// A time in which one node led, or no node reported that it leads.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LeaderSpan {
    /// Since the start, s.
    pub from_s: f64,
    /// Since the start, s.
    pub until_s: f64,
    /// The leader; null if no node reported that it leads.
    pub node: Option<String>,
    /// Its term, if the nodes report one.
    pub term: Option<u64>,
}

/// A time in which writes were pending or failing, and none succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WriteGap {
    /// Since the start, s.
    pub from_s: f64,
    /// Since the start, s.
    pub until_s: f64,
    /// The pauses of fwit that may explain a part of it, s. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_s: Option<f64>,
    /// Whether such pauses have already been subtracted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_lower_bound: bool,
}

impl WriteGap {
    /// For a gap whose pauses are unknown.
    pub fn new(from_s: f64, until_s: f64) -> WriteGap {
        WriteGap { from_s, until_s, paused_s: None, is_lower_bound: false }
    }

    pub fn length_s(&self) -> f64 {
        self.until_s - self.from_s
    }
}

/// A write gap belongs to an election if it ends at most this long before the old leader was last
/// seen, s. That leader may have failed up to one poll before that was noticed.
const GAP_MARGIN_BEFORE_S: f64 = 2.0;
/// The gap must also begin at most this long after the election's end, s.
const GAP_MARGIN_AFTER_S: f64 = 1.0;

/// A change of the leader.
#[derive(Clone, Debug, PartialEq)]
pub struct LeaderElection {
    /// When the previous leader was last seen leading, s since the start.
    pub at_s: f64,
    /// The previous leader.
    pub from: String,
    /// The next leader; `None` if none was seen until the end.
    pub to: Option<String>,
    pub term: Option<u64>,
    /// How long no node reported that it leads, s.
    pub no_leader_s: f64,
    /// The longest one around the election.
    pub write_gap: Option<WriteGap>,
}

impl LeadershipHistory {
    /// The changes of the leader, in order.
    pub fn elections(&self) -> Vec<LeaderElection> {
        let mut list = Vec::new();
        let mut before: Option<&LeaderSpan> = None;
        for span in &self.spans {
            let Some(node) = &span.node else { continue };
            if let Some(last) = before {
                list.push(self.build_election(last, span.from_s, Some(node), span.term));
            }
            before = Some(span);
        }
        let last = self.spans.last().filter(|span| span.node.is_none());
        if let (Some(gone), Some(before)) = (last, before) {
            list.push(self.build_election(before, gone.until_s, None, None));
        }
        list
    }

    fn build_election(
        &self,
        before: &LeaderSpan,
        until_s: f64,
        to: Option<&String>,
        term: Option<u64>,
    ) -> LeaderElection {
        let around = |gap: &&WriteGap| {
            gap.from_s <= until_s + GAP_MARGIN_AFTER_S
                && gap.until_s >= before.until_s - GAP_MARGIN_BEFORE_S
        };
        let longest =
            self.gaps.iter().filter(around).max_by(|a, b| a.length_s().total_cmp(&b.length_s()));
        LeaderElection {
            at_s: before.until_s,
            from: before.node.clone().unwrap_or_default(),
            to: to.cloned(),
            term,
            no_leader_s: until_s - before.until_s,
            write_gap: longest.copied(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn leader_span(from_s: f64, until_s: f64, node: Option<&str>, term: u64) -> LeaderSpan {
        LeaderSpan { from_s, until_s, node: node.map(Into::into), term: Some(term) }
    }

    #[test]
    fn elections_include_leaderless_time_and_write_gaps() {
        let leadership = LeadershipHistory {
            spans: vec![
                leader_span(0.0, 10.0, Some("n1"), 1),
                leader_span(10.0, 12.5, None, 1),
                leader_span(12.5, 20.0, Some("n2"), 2),
                leader_span(20.0, 30.0, Some("n2"), 3),
                leader_span(30.0, 33.0, None, 3),
            ],
            gaps: vec![WriteGap::new(9.1, 12.7)],
            ..LeadershipHistory::default()
        };
        let elections: Vec<_> = leadership
            .elections()
            .into_iter()
            .map(|e| {
                (e.at_s, e.from, e.to, e.no_leader_s, e.write_gap.map(|gap| gap.length_s().round()))
            })
            .collect();
        let n = |name: &str| Some(name.to_string());
        assert_eq!(
            elections,
            [
                (10.0, "n1".into(), n("n2"), 2.5, Some(4.0)),
                (20.0, "n2".into(), n("n2"), 0.0, None),
                (30.0, "n2".into(), None, 3.0, None),
            ]
        );
        assert!(LeadershipHistory::default().elections().is_empty());
    }
}

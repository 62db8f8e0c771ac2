//! Tracks which node was the leader when, according to the nodes' statuses.

use fwit_quantities::units::Micros;

/// Maximum number of stored leader changes.
const MAX_LEADER_SPANS: usize = 4_000;
/// A new leader may need this long to apply the writes of the previous one.
const NEW_LEADER_GRACE: Micros = Micros(4_000_000);

/// A time range in which one node was the leader, or no leader was known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ObservedLeaderSpan {
    /// When it was first seen.
    pub from: Micros,
    pub leader: Option<u16>,
    /// Its term, if the nodes report it.
    pub term: Option<u64>,
}

/// The last status of a node.
#[derive(Clone, Copy, Debug, Default)]
struct NodeLeaderReport {
    /// The leader that it reports.
    leader: Option<u16>,
    term: Option<u64>,
    /// Since when it reports this leader.
    since: Micros,
}

/// The history of leader changes.
#[derive(Clone, Debug, Default)]
pub struct LeadershipTracker {
    reports: Vec<NodeLeaderReport>,
    /// The leader as last seen.
    current_leader: Option<u16>,
    spans: Vec<ObservedLeaderSpan>,
    /// How many nodes must name a new leader, if statuses have neither a role nor a term. Otherwise
    /// 0.
    required_votes: usize,
    forgotten: u64,
    polls: u64,
    writes: WriteRoutingCounts,
}

impl LeadershipTracker {
    /// Starts the load. Only the current leader is kept from the time before.
    pub(crate) fn reset_at_load_start(&mut self, now: Micros) {
        let last = self.spans.last().copied();
        let reports = std::mem::take(&mut self.reports);
        *self = LeadershipTracker {
            reports,
            current_leader: self.current_leader,
            required_votes: self.required_votes,
            ..LeadershipTracker::default()
        };
        self.spans.extend(last.map(|span| ObservedLeaderSpan { from: now, ..span }));
    }

    /// Records the leader that a node reports. `None` if it names no leader, or does not respond.
    pub(super) fn record_leader_report(
        &mut self,
        node: u16,
        leader: Option<u16>,
        term: Option<u64>,
        now: Micros,
    ) {
        let report = self.node_report_mut(node);
        if report.leader != leader {
            report.since = now;
        }
        report.leader = leader;
        report.term = term;

        let last_leader = self.spans.iter().rev().find_map(|span| span.leader);
        let best = self.most_credible_report(last_leader).unwrap_or_default();
        self.current_leader = best.leader;
        if self.required_votes > 0 && best.leader.is_some() && best.leader == last_leader {
            // Without a term, a moment of empty statuses proves no election.
            self.spans.pop_if(|span| {
                span.leader.is_none() && now.since(span.from) < RESPONSIVENESS_WINDOW
            });
        }
        self.extend_spans(best.leader, best.term, now);
    }

    /// A leader that was cut off still reports that it leads. So reports are ranked by their term,
    /// then by their votes if those are required, and then the newer one counts.
    fn most_credible_report(&self, last_leader: Option<u16>) -> Option<NodeLeaderReport> {
        let counts_votes = self.required_votes > 0;
        let votes_for = |leader: Option<u16>| {
            self.reports.iter().filter(|report| counts_votes && report.leader == leader).count()
        };
        let has_enough_votes = |leader: Option<u16>| {
            last_leader.is_none()
                || leader == last_leader
                || votes_for(leader) >= self.required_votes
        };
        let credibility = |report: &NodeLeaderReport| {
            let is_incumbent = counts_votes && report.leader == last_leader;
            (report.term, votes_for(report.leader), is_incumbent, report.since)
        };
        let reports = self.reports.iter().copied();
        reports
            .filter(|report| report.leader.is_some() && has_enough_votes(report.leader))
            .max_by_key(credibility)
    }

    /// Begins a new span if the leader or the term has changed.
    fn extend_spans(&mut self, leader: Option<u16>, term: Option<u64>, now: Micros) {
        let full = self.spans.len() >= MAX_LEADER_SPANS;
        // Every election starts a new term. If a new leader was first reported with the previous
        // leader's term, a higher term corrects that report, and is no second election.
        let previous = self.spans.iter().rev().skip(1).find(|span| span.leader.is_some());
        let old_term = previous.filter(|span| span.leader != leader).and_then(|span| span.term);
        match self.spans.last_mut() {
            Some(span) if span.leader == leader && (span.term == term || leader.is_none()) => {}
            // If only the term was unknown or outdated, it is still the same leader.
            Some(span) if span.leader == leader && span.term <= old_term => span.term = term,
            _ if full => self.forgotten += 1,
            _ => self.spans.push(ObservedLeaderSpan { from: now, leader, term }),
        }
    }

    fn node_report_mut(&mut self, node: u16) -> &mut NodeLeaderReport {
        let index = usize::from(node);
        if self.reports.len() <= index {
            self.reports.resize(index + 1, NodeLeaderReport::default());
        }
        &mut self.reports[index]
    }

    /// The last known leader.
    pub fn current_leader(&self) -> Option<u16> {
        self.current_leader
    }

    /// The last known leader, and since when it has led without interruption.
    pub(crate) fn leader_and_start_time(&self) -> Option<(u16, Micros)> {
        self.spans.last().and_then(|span| Some((span.leader?, span.from)))
    }

    /// The last known leader, and from when its reads must return the newest value. A node that
    /// has led since the load began has acknowledged all writes of the run itself.
    pub(crate) fn leader_and_catch_up_deadline(&self) -> Option<(u16, Micros)> {
        let span = self.spans.last()?;
        let catch_up = if self.spans.len() == 1 { Micros::ZERO } else { NEW_LEADER_GRACE };
        Some((span.leader?, span.from + catch_up))
    }

    /// The leaders in chronological order. Each span lasts until the next one begins.
    pub fn leader_spans(&self) -> &[ObservedLeaderSpan] {
        &self.spans
    }

    /// Records a write that is issued to a node in the measured window.
    pub(crate) fn record_write_issued(&mut self, node: u16) {
        self.writes.record(node, self.current_leader);
    }

    /// Writes of the measured window.
    pub fn write_routing(&self) -> WriteRoutingCounts {
        self.writes
    }

    /// From now on, half of the nodes must name a new leader. That is for statuses that have
    /// neither a role nor a term.
    pub(super) fn require_votes(&mut self, node_count: usize) {
        self.required_votes = node_count.div_ceil(2);
    }

    /// Forgets all reports, and what followed from them.
    pub(super) fn forget_roles(&mut self) {
        *self = LeadershipTracker { polls: self.polls, ..LeadershipTracker::default() };
    }

    pub(super) fn count_poll(&mut self) {
        self.polls += 1;
    }

    /// How often the nodes were polled since the load began.
    pub fn polls(&self) -> u64 {
        self.polls
    }

    /// The number of leader changes that were not stored.
    pub fn forgotten_changes(&self) -> u64 {
        self.forgotten
    }
}

/// Writes, by whether they were sent to the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WriteRoutingCounts {
    /// Issued while a leader was known.
    pub known: u64,
    /// Of these, writes that were issued to the leader.
    pub to_leader: u64,
    /// Issued while no leader was known.
    pub unknown: u64,
}

impl WriteRoutingCounts {
    fn record(&mut self, node: u16, leader: Option<u16>) {
        match leader {
            Some(leader) => {
                self.known += 1;
                self.to_leader += u64::from(leader == node);
            }
            None => self.unknown += 1,
        }
    }
}

/// A node is not considered unresponsive until this time after its last response, plus the time
/// that its responses take.
const RESPONSIVENESS_WINDOW: Micros = Micros(1_000_000);

#[derive(Clone, Copy, Debug, Default)]
struct RecentResponses {
    last_at: Option<Micros>,
    /// The recent maximum of the response times. It decreases by an eighth with each response.
    max_latency: Micros,
}

/// Tracks whether each node has responded to the load recently.
#[derive(Debug, Default)]
pub(crate) struct NodeResponsiveness {
    nodes: Vec<RecentResponses>,
}

impl NodeResponsiveness {
    /// Records a response of a node, and how long it took.
    pub fn record_response(&mut self, node: u16, latency: Micros, now: Micros) {
        let index = usize::from(node);
        if self.nodes.len() <= index {
            self.nodes.resize(index + 1, RecentResponses::default());
        }
        let recent = &mut self.nodes[index];
        recent.last_at = Some(now);
        recent.max_latency = latency.max(recent.max_latency - Micros(recent.max_latency.0 / 8));
    }

    /// Whether a node responded within the time of its slow responses plus the window.
    pub fn has_responded_recently(&self, node: u16, now: Micros) -> bool {
        let Some(recent) = self.nodes.get(usize::from(node)) else { return false };
        let window = recent.max_latency + RESPONSIVENESS_WINDOW;
        recent.last_at.is_some_and(|at| now.since(at) <= window)
    }
}

#[cfg(test)]
mod tests;

//! Who led when, according to the nodes' statuses, and when no write was acknowledged.

use fwit_quantities::units::Micros;

/// Most changes of the leader that are kept.
const SPANS_MAX: usize = 4_000;
/// Shortest pause between two acknowledged writes that can count as a gap.
const GAP_LEAST: Micros = Micros(250_000);
/// A node is not considered silent until this time after its last response, plus the time that its
/// responses take.
const HEARD_WITHIN: Micros = Micros(1_000_000);
/// A new leader may need this long to apply the writes of the previous one.
const NEW_LEADER_GRACE: Micros = Micros(4_000_000);
/// Most pauses that are kept. If there are more, the longest ones are kept.
const GAPS_MAX: usize = 500;

/// A time in which one node led, or no leader was known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    /// When it was first seen.
    pub from: Micros,
    pub leader: Option<u16>,
    /// Its term, if the nodes report it.
    pub term: Option<u64>,
}

/// The last status of a node.
#[derive(Clone, Copy, Debug, Default)]
struct Word {
    /// The leader that it reports.
    leader: Option<u16>,
    term: Option<u64>,
    /// Since when it reports this leader.
    since: Micros,
    /// When it last answered any request.
    heard: Option<Micros>,
    /// The recent maximum of its response times. It decreases by an eighth with each response.
    slow: Micros,
}

/// Writes, by whether they were sent to the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WritesAsked {
    /// Issued while a leader was known.
    pub known: u64,
    /// Of these, writes that were issued to the leader.
    pub to_leader: u64,
    /// Issued while no leader was known.
    pub unknown: u64,
}

/// Who led when.
#[derive(Clone, Debug, Default)]
pub struct Roles {
    words: Vec<Word>,
    /// The leader as last seen, and its term.
    now: (Option<u16>, Option<u64>),
    spans: Vec<Span>,
    /// Changes that were not stored.
    pub forgotten: u64,
    /// How often the nodes were asked.
    pub polls: u64,
    /// Writes of the measured window.
    pub writes: WritesAsked,
    last_write: Option<Micros>,
    gaps: Vec<(Micros, Micros)>,
    acknowledged: u64,
    /// How long all acknowledged writes took together.
    taken: Micros,
}

impl Roles {
    /// Starts the load. Only the current leader is kept from the time before.
    pub fn begin(&mut self, now: Micros) {
        let last = self.spans.last().copied();
        let words = std::mem::take(&mut self.words);
        *self = Roles { words, now: self.now, ..Roles::default() };
        self.spans.extend(last.map(|span| Span { from: now, ..span }));
        self.last_write = Some(now);
    }

    /// Records the leader that a node reports. `None` if it names no leader, or is silent.
    pub fn leader_reported(
        &mut self,
        node: u16,
        leader: Option<u16>,
        term: Option<u64>,
        now: Micros,
    ) {
        let word = self.word(node);
        if word.leader != leader {
            word.since = now;
        }
        (word.leader, word.term) = (leader, term);
        // A leader that was cut off still reports that it leads. So the higher term counts, or else
        // the newer report.
        let claims = self.words.iter().filter(|w| w.leader.is_some());
        let best = claims.max_by_key(|w| (w.term, w.since));
        let (leader, term) = best.map_or((None, None), |w| (w.leader, w.term));
        self.now = (leader, term);
        let full = self.spans.len() >= SPANS_MAX;
        // Every election starts a new term. If a new leader was first reported with the previous
        // leader's term, a higher term corrects that report, and is no second election.
        let previous = self.spans.iter().rev().skip(1).find(|span| span.leader.is_some());
        let old_term = previous.filter(|span| span.leader != leader).and_then(|span| span.term);
        match self.spans.last_mut() {
            Some(span) if span.leader == leader && (span.term == term || leader.is_none()) => {}
            // If only the term was unknown or outdated, it is still the same leader.
            Some(span) if span.leader == leader && span.term <= old_term => span.term = term,
            _ if full => self.forgotten += 1,
            _ => self.spans.push(Span { from: now, leader, term }),
        }
    }

    fn word(&mut self, node: u16) -> &mut Word {
        let place = usize::from(node);
        if self.words.len() <= place {
            self.words.resize(place + 1, Word::default());
        }
        &mut self.words[place]
    }

    /// Records a response of a node, and how long it took.
    pub fn heard(&mut self, node: u16, took: Micros, now: Micros) {
        let word = self.word(node);
        word.heard = Some(now);
        word.slow = took.max(word.slow - Micros(word.slow.0 / 8));
    }

    /// Whether a node answered recently: within the time of its slow responses plus a second.
    pub fn heard_lately(&self, node: u16, now: Micros) -> bool {
        let word = self.words.get(usize::from(node));
        word.is_some_and(|w| w.heard.is_some_and(|at| now.since(at) <= w.slow + HEARD_WITHIN))
    }

    /// The last known leader.
    pub fn leader(&self) -> Option<u16> {
        self.now.0
    }

    /// The last known leader, and since when it has led without interruption.
    pub fn leads_since(&self) -> Option<(u16, Micros)> {
        self.spans.last().and_then(|span| Some((span.leader?, span.from)))
    }

    /// The last known leader, and from when its reads must return the newest value. A node that
    /// has led since the load began has acknowledged all writes of the run itself.
    pub fn established_leader(&self) -> Option<(u16, Micros)> {
        let span = self.spans.last()?;
        let catch_up = if self.spans.len() == 1 { Micros::ZERO } else { NEW_LEADER_GRACE };
        Some((span.leader?, span.from + catch_up))
    }

    /// Who led when, in order. Each span lasts until the next one begins.
    pub fn spans(&self) -> &[Span] {
        &self.spans
    }

    /// Records a write that is issued to a node in the measured window.
    pub fn write_issued(&mut self, asked: u16) {
        match self.leader() {
            Some(leader) => {
                self.writes.known += 1;
                self.writes.to_leader += u64::from(leader == asked);
            }
            None => self.writes.unknown += 1,
        }
    }

    /// Records an acknowledged write that took this long.
    pub fn write_acknowledged(&mut self, now: Micros, took: Micros) {
        self.acknowledged += 1;
        self.taken = Micros(self.taken.0.saturating_add(took.0));
        self.pause_until(now);
        self.last_write = Some(now);
    }

    /// Ends the load, so no more writes are expected.
    pub fn end(&mut self, now: Micros) {
        self.pause_until(now);
        self.last_write = None;
    }

    fn pause_until(&mut self, now: Micros) {
        let Some(from) = self.last_write.filter(|from| now.since(*from) >= GAP_LEAST) else {
            return;
        };
        self.gaps.push((from, now));
        if self.gaps.len() > GAPS_MAX {
            let shortest = (0..self.gaps.len()).min_by_key(|i| {
                let (from, to) = self.gaps[*i];
                to.since(from)
            });
            self.gaps.remove(shortest.unwrap_or_default());
        }
    }

    /// Times without an acknowledged write that are too long to be random. `load` is the duration
    /// of the load. If writes were acknowledged independently at their mean rate (a Poisson
    /// process), the longest pause would exceed the limit in one of 150 runs. Gaps are at least
    /// half a second long, and twice as long as a write takes: clients that start together wait
    /// for their first answers together.
    pub fn gaps(&self, load: Micros) -> Vec<(Micros, Micros)> {
        let n = self.acknowledged as f64;
        if n < 10.0 {
            return Vec::new();
        }
        let least = (2.0 * self.taken.0 as f64 / n).max(500_000.0);
        let mut found: Vec<(Micros, Micros)> = Vec::new();
        loop {
            // The time of the gaps is excluded from the mean rate.
            let gone: u64 = found.iter().map(|(from, to)| to.since(*from).0).sum();
            let mean = load.0.saturating_sub(gone) as f64 / n;
            let limit = (mean * (libm::log(n) + 5.0)).max(least);
            let long = |(from, to): &&(Micros, Micros)| to.since(*from).0 as f64 >= limit;
            let longer: Vec<_> = self.gaps.iter().filter(long).copied().collect();
            // The limit decreases with each gap that is found, so the list can only grow.
            if longer.len() <= found.len() {
                return longer;
            }
            found = longer;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(s: f64) -> Micros {
        Micros::from_secs(s)
    }

    fn spans(roles: &Roles) -> Vec<(f64, Option<u16>, Option<u64>)> {
        roles.spans().iter().map(|s| (s.from.as_secs(), s.leader, s.term)).collect()
    }

    #[test]
    fn an_election_is_seen_with_the_time_without_a_leader() {
        let mut roles = Roles::default();
        roles.leader_reported(0, Some(0), Some(1), at(0.1));
        roles.begin(at(1.0));
        for node in [1, 2] {
            roles.leader_reported(node, None, Some(1), at(1.5));
        }
        roles.leader_reported(0, None, None, at(3.0));
        assert_eq!(roles.leader(), None);
        roles.leader_reported(2, Some(2), Some(2), at(4.0));
        // The old leader comes back, and does not know about the new one yet.
        roles.leader_reported(0, Some(0), Some(1), at(5.0));
        roles.leader_reported(0, None, Some(2), at(6.0));
        let expected = [(1.0, Some(0), Some(1)), (3.0, None, None), (4.0, Some(2), Some(2))];
        assert_eq!(spans(&roles), expected);
    }

    #[test]
    fn an_election_that_the_same_node_wins_has_another_term() {
        let mut roles = Roles::default();
        roles.leader_reported(0, Some(0), None, at(0.0));
        roles.leader_reported(0, Some(0), Some(3), at(1.0));
        roles.leader_reported(0, Some(0), Some(5), at(2.0));
        assert_eq!(spans(&roles), [(0.0, Some(0), Some(3)), (2.0, Some(0), Some(5))]);
        // Without terms, the newer report counts.
        let mut roles = Roles::default();
        roles.leader_reported(0, Some(0), None, at(0.0));
        roles.leader_reported(1, Some(1), None, at(1.0));
        roles.leader_reported(0, Some(0), None, at(2.0));
        assert_eq!(roles.leader(), Some(1));
    }

    #[test]
    fn a_node_that_answers_load_is_not_silent() {
        let mut roles = Roles::default();
        roles.leader_reported(1, Some(1), Some(4), at(0.0));
        assert!(!roles.heard_lately(1, at(0.1)) && !roles.heard_lately(7, at(0.1)));
        roles.heard(1, at(0.01), at(2.5));
        assert!(roles.heard_lately(1, at(3.5)) && !roles.heard_lately(1, at(3.6)));
        // A node that needs four seconds for a response is not silent after two.
        roles.heard(1, at(4.0), at(4.0));
        assert!(roles.heard_lately(1, at(9.0)) && !roles.heard_lately(1, at(9.1)));
        // Its slow response is forgotten after a while.
        (0..100).for_each(|_| roles.heard(1, at(0.01), at(10.0)));
        assert!(!roles.heard_lately(1, at(11.1)));
        assert_eq!(roles.leader(), Some(1));
    }

    #[test]
    fn nodes_that_name_another_one_are_believed() {
        let mut roles = Roles::default();
        roles.leader_reported(1, Some(0), None, at(0.0));
        assert_eq!(roles.leader(), Some(0));
        roles.write_issued(0);
        roles.write_issued(1);
        roles.leader_reported(1, None, None, at(1.0));
        roles.write_issued(0);
        assert_eq!(roles.writes, WritesAsked { known: 2, to_leader: 1, unknown: 1 });
    }

    #[test]
    fn pauses_that_chance_makes_are_no_gaps() {
        let mut roles = Roles::default();
        roles.begin(at(0.0));
        // 100 writes per second, and none between 10 and 12.5 s.
        for i in 0..3_000 {
            let t = 0.01 * f64::from(i);
            if !(10.0..12.5).contains(&t) {
                roles.write_acknowledged(at(t), at(0.01));
            }
        }
        roles.end(at(31.0));
        let gaps = roles.gaps(at(31.0));
        let seconds: Vec<f64> = gaps.iter().map(|(a, b)| b.since(*a).as_secs()).collect();
        assert!((seconds[0] - 2.51).abs() < 1e-6 && (seconds[1] - 1.01).abs() < 1e-6, "{gaps:?}");
        assert_eq!(seconds.len(), 2);
        // With one write per second, pauses of a second are normal.
        let mut slow = Roles::default();
        slow.begin(at(0.0));
        (0..60).for_each(|i| slow.write_acknowledged(at(f64::from(i)), at(0.01)));
        slow.end(at(60.0));
        assert!(slow.gaps(at(60.0)).is_empty());
        // Twenty clients whose writes take 0.6 s, and come in waves.
        let mut waves = Roles::default();
        waves.begin(at(0.0));
        for i in 0..600 {
            waves.write_acknowledged(at(0.6 * f64::from(i / 20 + 1)), at(0.6));
        }
        assert!(waves.gaps(at(20.0)).is_empty());
    }

    #[test]
    fn what_is_kept_has_a_bound() {
        let mut roles = Roles::default();
        roles.begin(at(0.0));
        for i in 0..10_000_u32 {
            let now = at(f64::from(i));
            roles.leader_reported(0, Some((i % 2) as u16), None, now);
            roles.write_acknowledged(now, at(0.01));
        }
        assert!(roles.spans().len() == SPANS_MAX && roles.forgotten > 0);
        assert_eq!(roles.gaps.len(), GAPS_MAX);
    }

    #[test]
    fn a_new_leader_is_established_after_four_seconds() {
        let mut roles = Roles::default();
        roles.leader_reported(0, Some(0), Some(1), Micros(5));
        roles.begin(Micros(10));
        assert_eq!(roles.established_leader(), Some((0, Micros(10))));
        roles.leader_reported(1, Some(1), Some(2), Micros(2_000_000));
        assert_eq!(roles.established_leader(), Some((1, Micros(6_000_000))));
    }

    #[test]
    fn a_term_that_is_reported_late_is_no_second_election() {
        let mut roles = Roles::default();
        for (at, (leader, term)) in (0..).zip([(0, 2), (1, 2), (1, 3), (1, 4)]) {
            roles.leader_reported(0, Some(leader), Some(term), Micros(at));
        }
        let spans: Vec<_> = roles.spans().iter().map(|span| (span.leader, span.term)).collect();
        assert_eq!(spans, [(Some(0), Some(2)), (Some(1), Some(3)), (Some(1), Some(4))]);
    }
}

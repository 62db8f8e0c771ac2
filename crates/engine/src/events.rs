//! Counts published and received events per subscriber and publisher: which arrived, which arrived
//! twice or out of order, and which were lost.

use std::collections::VecDeque;

use hdrhistogram::Histogram;

use crate::excused_times::ExcusedTimes;
use fwit_quantities::units::Micros;
use fwit_stats::histogram::{LATENCY_MAX, new_histogram};

/// Most interruptions of a stream that are kept.
const DOWN_MAX: usize = 10_000;
/// A node may confirm a stream this long before it has registered the subscription.
const SUBSCRIBE_GRACE: Micros = Micros(1_000_000);

/// All events of a run.
#[derive(Debug)]
pub struct Ledger {
    publishers: Vec<Publisher>,
    subscribers: Vec<Subscriber>,
    delivery: Histogram<u64>,
    /// How long an event may take to arrive.
    timeout: Micros,
}

/// The events of one publisher. Those that all subscribers have received are only counted, which
/// limits the memory.
#[derive(Clone, Debug, Default)]
struct Publisher {
    /// How many events, from the first on, were acknowledged and received by all subscribers.
    settled: u64,
    /// The state of the later events, by sequence number.
    open: VecDeque<Publishing>,
}

impl Publisher {
    fn published(&self) -> u64 {
        self.settled + self.open.len() as u64
    }

    fn get_mut(&mut self, seq: u64) -> Option<&mut Publishing> {
        self.open.get_mut(seq.checked_sub(self.settled + 1)? as usize)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Publishing {
    /// Sent. It is not known whether the cluster accepted it.
    Sent,
    /// Acknowledged. Sent at this time.
    Acknowledged(Micros),
}

#[derive(Clone, Debug)]
struct Subscriber {
    /// When its stream was first open. Earlier events are not expected.
    since: Option<Micros>,
    /// The received events of each publisher.
    seen: Vec<Seen>,
    disconnects: u32,
    trouble: Option<String>,
    /// The start of the current interruption, and all earlier interruptions.
    closed: Option<Micros>,
    down: Vec<(Micros, Micros)>,
    /// Events that were sent at these times may be lost without a fault of the cluster.
    excused: ExcusedTimes,
    /// The start of the interruptions for which it has not shown yet that resuming has worked.
    unconfirmed_since: Option<Micros>,
    /// When it last subscribed without a position, until the first event arrives after that.
    subscribed_at: Option<Micros>,
}

#[derive(Clone, Debug, Default)]
struct Seen {
    bits: Vec<u64>,
    highest: u64,
    counts: Counts,
}

/// Counts of one subscriber (of one publisher or of all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Received, each event once.
    pub received: u64,
    /// Received again.
    pub duplicates: u64,
    /// Received after a later event of the same publisher.
    pub reordered: u64,
    /// Acknowledged and sent after the subscriber's stream was first open, but never received.
    pub lost: u64,
    /// Lost events that were sent while its stream was interrupted.
    pub missed: u64,
    /// Lost events that it should have received by now: see [`Ledger::of_publisher`].
    pub overdue: u64,
}

impl Ledger {
    /// An empty ledger for these numbers of publishers and subscribers. An event may take `timeout`
    /// to arrive.
    pub fn new(publishers: u32, subscribers: u32, timeout: Micros) -> Ledger {
        let subscriber = Subscriber {
            since: None,
            seen: vec![Seen::default(); publishers as usize],
            disconnects: 0,
            trouble: None,
            closed: None,
            down: Vec::new(),
            excused: ExcusedTimes::default(),
            unconfirmed_since: None,
            subscribed_at: None,
        };
        Ledger {
            publishers: vec![Publisher::default(); publishers as usize],
            subscribers: vec![subscriber; subscribers as usize],
            delivery: new_histogram(),
            timeout,
        }
    }

    /// Records that an event was sent. A publisher's sequence numbers increase by one.
    pub fn published(&mut self, publisher: u32, seq: u64) {
        if let Some(state) = self.publishers.get_mut(publisher as usize)
            && state.published() + 1 == seq
        {
            state.open.push_back(Publishing::Sent);
        }
    }

    /// Records that an event was acknowledged.
    pub fn acknowledged(&mut self, publisher: u32, seq: u64, sent: Micros) {
        let place =
            self.publishers.get_mut(publisher as usize).and_then(|state| state.get_mut(seq));
        if let Some(place) = place {
            *place = Publishing::Acknowledged(sent);
        }
        self.settle(publisher as usize, seq);
    }

    /// If `seq` is the publisher's oldest open event, removes the oldest events that are
    /// acknowledged and were received by all subscribers.
    fn settle(&mut self, publisher: usize, seq: u64) {
        let Some(state) = self.publishers.get_mut(publisher) else { return };
        if seq != state.settled + 1 {
            return;
        }
        while let Some(Publishing::Acknowledged(_)) = state.open.front() {
            let next = state.settled + 1;
            let has = |s: &Subscriber| s.seen.get(publisher).is_some_and(|seen| seen.has(next));
            if !self.subscribers.iter().all(has) {
                return;
            }
            state.open.pop_front();
            state.settled = next;
        }
    }

    /// Records that a subscriber's stream is open. If it was interrupted, the interruption ended at
    /// `up`. `resumes`: the stream continues at the position of the last event that was received.
    pub fn opened(&mut self, subscriber: usize, up: Micros, now: Micros, resumes: bool) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            if !resumes {
                s.subscribed_at = Some(now);
                if let Some(from) = s.unconfirmed_since.take() {
                    s.excused.add(from - self.timeout, now);
                }
            }
            s.since.get_or_insert(now);
            // All interruptions are counted, but only a limited number is stored.
            if let Some(from) = s.closed.take()
                && s.down.len() < DOWN_MAX
            {
                s.down.push((from, up.max(from)));
            }
        }
    }

    /// Records that a subscriber's stream broke off.
    pub fn broke(&mut self, subscriber: usize, why: String, now: Micros) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            // A failed attempt to open the stream again is not another disconnect.
            if s.since.is_some() && s.closed.is_none() {
                s.disconnects += 1;
                s.closed = Some(now);
                s.unconfirmed_since.get_or_insert(now);
                s.end_subscribe_grace(now);
            }
            s.trouble = Some(why);
        }
    }

    /// Records that a subscriber could not receive events from `from` until `until`. Events that
    /// were still on their way then are excused too.
    pub fn excuse(&mut self, subscriber: usize, from: Micros, until: Micros) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            s.excused.add(from - self.timeout, until);
        }
    }

    /// Records that an event arrived. Returns whether it belongs to this run and is not a
    /// duplicate.
    pub fn received(
        &mut self,
        subscriber: usize,
        publisher: u32,
        seq: u64,
        sent: Micros,
        now: Micros,
    ) -> bool {
        let published = self.publishers.get(publisher as usize).map_or(0, Publisher::published);
        let seen =
            self.subscribers.get_mut(subscriber).and_then(|s| s.seen.get_mut(publisher as usize));
        // An event that this run did not publish is ignored, and must not use memory.
        let Some(seen) = seen.filter(|_| (1..=published).contains(&seq)) else { return false };
        let (word, bit) = ((seq / 64) as usize, 1_u64 << (seq % 64));
        if seen.bits.len() <= word {
            seen.bits.resize(word + 1, 0);
        }
        if seen.bits[word] & bit != 0 {
            seen.counts.duplicates += 1;
            return false;
        }
        seen.bits[word] |= bit;
        seen.counts.received += 1;
        seen.counts.reordered += u64::from(seq < seen.highest);
        seen.highest = seen.highest.max(seq);
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            s.end_subscribe_grace(now);
            // A stream that has resumed has caught up when an event from after the gap arrives.
            s.unconfirmed_since.take_if(|_| s.down.last().is_some_and(|(_, up)| sent >= *up));
        }
        self.delivery.record(now.since(sent).0.min(LATENCY_MAX)).ok();
        self.settle(publisher as usize, seq);
        true
    }

    /// A subscriber's counts for one publisher. A lost event is overdue if the subscriber stayed
    /// connected or resumed, its node was up, and the timeout has passed at `now`.
    pub fn of_publisher(&self, subscriber: usize, publisher: usize, now: Micros) -> Counts {
        let Some(s) = self.subscribers.get(subscriber) else { return Counts::default() };
        let (Some(seen), Some(state)) = (s.seen.get(publisher), self.publishers.get(publisher))
        else {
            return Counts::default();
        };
        let due = |p: &Publishing| matches!(p, Publishing::Acknowledged(at) if s.since.is_some_and(|from| *at >= from));
        let lost = |(seq, p): &(u64, &Publishing)| due(p) && !seen.has(*seq);
        let (mut all, mut missed, mut overdue) = (0, 0, 0);
        for (_, publishing) in (state.settled + 1..).zip(&state.open).filter(lost) {
            all += 1;
            if let Publishing::Acknowledged(at) = publishing {
                missed += u64::from(s.was_down(*at));
                overdue += u64::from(s.is_overdue(*at, now, self.timeout));
            }
        }
        Counts { lost: all, missed, overdue, ..seen.counts }
    }

    /// A subscriber's counts for all publishers.
    pub fn of_all(&self, subscriber: usize, now: Micros) -> Counts {
        (0..self.publishers.len()).map(|p| self.of_publisher(subscriber, p, now)).fold(
            Counts::default(),
            |a, b| Counts {
                received: a.received + b.received,
                duplicates: a.duplicates + b.duplicates,
                reordered: a.reordered + b.reordered,
                lost: a.lost + b.lost,
                missed: a.missed + b.missed,
                overdue: a.overdue + b.overdue,
            },
        )
    }

    /// The sum of the events that the subscribers received. Does not compute the lost ones.
    pub fn received_by_all(&self) -> u64 {
        self.subscribers.iter().flat_map(|s| &s.seen).map(|s| s.counts.received).sum()
    }

    /// The number of acknowledged events.
    pub fn acknowledged_by_all(&self) -> u64 {
        let acknowledged = |p: &&Publishing| matches!(p, Publishing::Acknowledged(_));
        let count_acknowledged = |publisher: &Publisher| {
            publisher.settled + publisher.open.iter().filter(acknowledged).count() as u64
        };
        self.publishers.iter().map(count_acknowledged).sum()
    }

    /// Whether no subscriber misses an acknowledged event.
    pub fn complete(&self) -> bool {
        (0..self.subscribers.len()).all(|s| self.of_all(s, Micros::ZERO).lost == 0)
    }

    /// Whether an event will be overdue unless it still arrives.
    pub fn awaits_events(&self) -> bool {
        (0..self.subscribers.len()).any(|s| self.of_all(s, Micros::MAX).overdue > 0)
    }

    /// Time from publishing to receipt, for all subscribers, µs.
    pub fn delivery(&self) -> &Histogram<u64> {
        &self.delivery
    }

    /// How long a subscriber's stream was interrupted until `now`, since it was first open.
    pub fn down(&self, subscriber: usize, now: Micros) -> Micros {
        let Some(s) = self.subscribers.get(subscriber) else { return Micros::ZERO };
        let open = s.closed.map(|from| (from, now));
        s.down.iter().copied().chain(open).fold(Micros::ZERO, |sum, (a, b)| sum + b.since(a))
    }

    /// How often a subscriber's stream broke off, its last error, and whether it was ever open.
    pub fn stream(&self, subscriber: usize) -> (u32, Option<&str>, bool) {
        self.subscribers
            .get(subscriber)
            .map_or((0, None, false), |s| (s.disconnects, s.trouble.as_deref(), s.since.is_some()))
    }
}

impl Subscriber {
    /// Events are expected from the first one that arrives after subscribing, or after
    /// [`SUBSCRIBE_GRACE`] at the latest.
    fn end_subscribe_grace(&mut self, now: Micros) {
        if let Some(at) = self.subscribed_at.take() {
            self.excused.add(at, now.min(at + SUBSCRIBE_GRACE));
        }
    }

    fn is_overdue(&self, sent: Micros, now: Micros, timeout: Micros) -> bool {
        let is_subscribing =
            self.subscribed_at.is_some_and(|at| (at..at + SUBSCRIBE_GRACE).contains(&sent));
        let is_in_open_gap = self.unconfirmed_since.is_some_and(|from| sent >= from - timeout);
        // After resuming, the timeout starts again.
        let resumed = self.down.last().filter(|_| is_in_open_gap).map(|(_, up)| *up);
        let is_disconnected = is_in_open_gap && self.closed.is_some();
        now.since(resumed.unwrap_or(sent).max(sent)) >= timeout
            && !(is_subscribing || is_disconnected || self.excused.contains(sent))
    }

    fn was_down(&self, at: Micros) -> bool {
        self.closed.is_some_and(|from| at >= from)
            || self.down.iter().any(|(from, until)| (*from..*until).contains(&at))
    }
}

impl Seen {
    fn has(&self, seq: u64) -> bool {
        self.bits.get((seq / 64) as usize).is_some_and(|w| w & (1 << (seq % 64)) != 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Micros = Micros(5_000_000);

    #[test]
    fn events_that_came_everywhere_take_no_memory() {
        let mut l = Ledger::new(1, 2, TIMEOUT);
        (0..2).for_each(|s| l.opened(s, Micros(0), Micros(0), false));
        for seq in 1..=1_000 {
            l.published(0, seq);
            // The second subscriber gets each event late, and never gets the last one.
            l.received(0, 0, seq, Micros(seq), Micros(seq));
            l.acknowledged(0, seq, Micros(seq));
            l.received(1, 0, seq - 1, Micros(seq), Micros(seq));
        }
        assert_eq!((l.publishers[0].settled, l.publishers[0].open.len()), (999, 1));
        assert_eq!(l.acknowledged_by_all(), 1_000);
        assert_eq!([l.of_all(0, Micros::ZERO).lost, l.of_all(1, Micros::ZERO).lost], [0, 1]);
        assert!(
            !l.received(0, 0, 5, Micros(0), Micros(0)) && l.of_all(0, Micros::ZERO).duplicates == 1
        );
    }

    fn ledger() -> Ledger {
        let mut l = Ledger::new(2, 1, TIMEOUT);
        l.opened(0, Micros(100), Micros(100), false);
        for seq in 1..=4 {
            l.published(0, seq);
        }
        l
    }

    #[test]
    fn what_came_twice_late_or_never_is_told_apart() {
        let mut l = ledger();
        l.acknowledged(0, 1, Micros(50)); // before the subscriber listened
        l.acknowledged(0, 2, Micros(150));
        l.acknowledged(0, 3, Micros(250));
        // Event 4 was never acknowledged, so it is not lost. But it still counts when it arrives.
        assert_eq!(l.of_all(0, Micros::ZERO), Counts { lost: 2, ..Counts::default() });
        assert!(l.received(0, 0, 4, Micros(300), Micros(310)));
        assert!(l.received(0, 0, 2, Micros(150), Micros(320)));
        assert!(!l.received(0, 0, 2, Micros(150), Micros(330)));
        let counts =
            Counts { received: 2, duplicates: 1, reordered: 1, lost: 1, ..Counts::default() };
        assert_eq!(l.of_all(0, Micros::ZERO), counts);
        assert!(!l.complete());
        l.received(0, 0, 3, Micros(250), Micros(340));
        assert!(l.complete());
        assert_eq!((l.delivery().len(), l.acknowledged_by_all(), l.received_by_all()), (3, 3, 3));
    }

    #[test]
    fn what_was_published_while_a_stream_was_broken_is_told_apart() {
        let mut l = ledger();
        l.broke(0, "gone".into(), Micros(160));
        l.broke(0, "still gone".into(), Micros(170));
        l.opened(0, Micros(200), Micros(200), false);
        for (seq, at) in [(1, 150), (2, 165), (3, 190), (4, 210)] {
            l.acknowledged(0, seq, Micros(at));
        }
        assert_eq!(l.of_all(0, Micros::ZERO), Counts { lost: 4, missed: 2, ..Counts::default() });
        assert_eq!(l.down(0, Micros(900)), Micros(40));
        l.broke(0, "gone again".into(), Micros(205));
        assert_eq!((l.of_all(0, Micros::ZERO).missed, l.down(0, Micros(905))), (3, Micros(740)));
    }

    #[test]
    fn messages_of_others_change_nothing() {
        let mut l = ledger();
        l.received(0, 9, 1, Micros(0), Micros(0));
        l.received(5, 0, 1, Micros(0), Micros(0));
        l.received(0, 0, 0, Micros(0), Micros(0));
        l.received(0, 0, u64::MAX, Micros(0), Micros(0));
        l.received(0, 0, 5, Micros(0), Micros(0));
        l.acknowledged(7, 1, Micros(0));
        l.acknowledged(0, 99, Micros(0));
        assert_eq!(l.of_all(0, Micros::ZERO), Counts::default());
    }

    /// One event per second is published for 30 s. The subscriber receives those from before
    /// `lost` and after it. `script` runs at the start of each second. Returns the overdue events.
    fn overdue(lost: std::ops::Range<u64>, script: impl Fn(&mut Ledger, u64, Micros)) -> u64 {
        let mut l = Ledger::new(1, 1, TIMEOUT);
        l.opened(0, Micros::ZERO, Micros::ZERO, false);
        for second in 1..=30 {
            let at = Micros(second * 1_000_000);
            script(&mut l, second, at);
            l.published(0, second);
            l.acknowledged(0, second, at);
            if !lost.contains(&second) {
                l.received(0, 0, second, at, at);
            }
        }
        assert_eq!(l.of_all(0, Micros::MAX).lost, lost.end - lost.start);
        l.of_all(0, Micros(35_000_000)).overdue
    }

    #[test]
    fn only_events_that_a_listening_subscriber_lacks_are_overdue() {
        let gap = |resumes: bool| {
            move |l: &mut Ledger, second: u64, at: Micros| match second {
                12 => l.broke(0, "gone".into(), at),
                15 => l.opened(0, at, at, resumes),
                _ => {}
            }
        };
        assert_eq!(overdue(1..31, |_, _, _| ()), 30, "it stays connected, and gets nothing");
        assert_eq!(overdue(10..15, gap(false)), 0, "around a disconnect");
        assert_eq!(overdue(5..15, gap(false)), 2, "long before the disconnect");
        assert_eq!(overdue(10..15, gap(true)), 5, "it has resumed");
        let gone = |l: &mut Ledger, second, at| {
            gap(true)(l, second, at);
            if second == 16 {
                l.broke(0, "the position is too old".into(), at);
            }
        };
        assert_eq!(overdue(10..31, gone), 0, "resuming has failed");
        let paused = |l: &mut Ledger, second, at| {
            if second == 20 {
                l.excuse(0, Micros(12_000_000), at);
            }
        };
        assert_eq!(overdue(10..20, paused), 0, "its node was paused");
    }

    #[test]
    fn an_event_is_not_overdue_before_the_timeout() {
        let mut l = ledger();
        l.acknowledged(0, 1, Micros(2_000_000));
        assert!(l.awaits_events());
        assert_eq!([6_999_999, 7_000_000].map(|now| l.of_all(0, Micros(now)).overdue), [0, 1]);
    }
}

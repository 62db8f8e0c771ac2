//! Counts published and received events per subscriber and publisher: which arrived, which arrived
//! twice or out of order, and which were lost.

use std::collections::VecDeque;

use fwit_quantities::units::Micros;
use fwit_stats::histogram::{MAX_LATENCY_US, new_latency_histogram};
use hdrhistogram::Histogram;

use crate::run_windows::TimeWindow;

/// A node may confirm a stream this long before it has registered the subscription.
const SUBSCRIBE_GRACE: Micros = Micros(1_000_000);

/// Maximum number of stored interruptions per stream.
const MAX_STORED_INTERRUPTIONS: usize = 10_000;

/// All events of a run.
#[derive(Debug)]
pub struct EventDeliveryLedger {
    publishers: Vec<PublishedEvents>,
    subscribers: Vec<SubscriberState>,
    delivery_latency: Histogram<u64>,
    /// How long an event may take to arrive.
    timeout: Micros,
}

/// The events of one publisher. Those that all subscribers have received are only counted, which
/// limits the memory.
#[derive(Clone, Debug, Default)]
struct PublishedEvents {
    /// How many events, from the first on, were acknowledged and received by all subscribers.
    settled: u64,
    /// The state of the later events, by sequence number.
    pending: VecDeque<PublishStatus>,
}

impl PublishedEvents {
    fn published_count(&self) -> u64 {
        self.settled + self.pending.len() as u64
    }

    fn pending_event_mut(&mut self, seq: u64) -> Option<&mut PublishStatus> {
        self.pending.get_mut(seq.checked_sub(self.settled + 1)? as usize)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PublishStatus {
    /// Sent. It is not known whether the cluster accepted it.
    Sent,
    /// Acknowledged. Sent at this time.
    Acknowledged(Micros),
}

#[derive(Clone, Debug)]
struct SubscriberState {
    /// When its stream was first open. Earlier events are not expected.
    first_opened_at: Option<Micros>,
    /// The received events of each publisher.
    seen: Vec<ReceivedEvents>,
    disconnects: u32,
    last_error: Option<String>,
    /// The start of the current interruption, and all earlier interruptions.
    interrupted_since: Option<Micros>,
    interruptions: Vec<TimeWindow>,
    /// Events that were sent at these times may be lost through no fault of the cluster.
    excused: ExcusedTimeRanges,
    /// The start of the interruptions after which no event has yet confirmed that resuming worked.
    unconfirmed_since: Option<Micros>,
    /// When it last subscribed without a position, until the first event arrives after that.
    subscribed_at: Option<Micros>,
}

#[derive(Clone, Debug, Default)]
struct ReceivedEvents {
    /// One bit per sequence number.
    received_bits: Vec<u64>,
    highest_seq: u64,
    counts: DeliveryCounts,
}

/// Counts of one subscriber (of one publisher or of all).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeliveryCounts {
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
    /// Lost events that should have arrived by now: see
    /// [`EventDeliveryLedger::subscriber_counts_for_publisher`].
    pub overdue: u64,
}

impl EventDeliveryLedger {
    /// An empty ledger for these numbers of publishers and subscribers. An event may take `timeout`
    /// to arrive.
    pub(crate) fn new(publishers: u32, subscribers: u32, timeout: Micros) -> EventDeliveryLedger {
        let subscriber = SubscriberState {
            first_opened_at: None,
            seen: vec![ReceivedEvents::default(); publishers as usize],
            disconnects: 0,
            last_error: None,
            interrupted_since: None,
            interruptions: Vec::new(),
            excused: ExcusedTimeRanges::default(),
            unconfirmed_since: None,
            subscribed_at: None,
        };
        EventDeliveryLedger {
            publishers: vec![PublishedEvents::default(); publishers as usize],
            subscribers: vec![subscriber; subscribers as usize],
            delivery_latency: new_latency_histogram(),
            timeout,
        }
    }

    /// Records that an event was sent. A publisher's sequence numbers increase by one.
    pub(crate) fn record_published(&mut self, publisher: u32, seq: u64) {
        if let Some(state) = self.publishers.get_mut(publisher as usize)
            && state.published_count() + 1 == seq
        {
            state.pending.push_back(PublishStatus::Sent);
        }
    }

    /// Records that an event was acknowledged.
    pub(crate) fn record_acknowledged(&mut self, publisher: u32, seq: u64, sent: Micros) {
        let status = self
            .publishers
            .get_mut(publisher as usize)
            .and_then(|state| state.pending_event_mut(seq));
        if let Some(status) = status {
            *status = PublishStatus::Acknowledged(sent);
        }
        self.prune_delivered_events(publisher as usize, seq);
    }

    /// If `seq` is the publisher's oldest pending event, removes the oldest events that are
    /// acknowledged and were received by all subscribers.
    fn prune_delivered_events(&mut self, publisher: usize, seq: u64) {
        let Some(state) = self.publishers.get_mut(publisher) else { return };
        if seq != state.settled + 1 {
            return;
        }
        while let Some(PublishStatus::Acknowledged(_)) = state.pending.front() {
            let next = state.settled + 1;
            let has =
                |s: &SubscriberState| s.seen.get(publisher).is_some_and(|seen| seen.contains(next));
            if !self.subscribers.iter().all(has) {
                return;
            }
            state.pending.pop_front();
            state.settled = next;
        }
    }

    /// Records that an event arrived. Returns whether it belongs to this run and is not a
    /// duplicate.
    pub(super) fn record_received(
        &mut self,
        subscriber: usize,
        publisher: u32,
        seq: u64,
        sent: Micros,
        now: Micros,
    ) -> bool {
        let published =
            self.publishers.get(publisher as usize).map_or(0, PublishedEvents::published_count);
        let seen =
            self.subscribers.get_mut(subscriber).and_then(|s| s.seen.get_mut(publisher as usize));
        // An event that this run did not publish is ignored, and must not use memory.
        let Some(seen) = seen.filter(|_| (1..=published).contains(&seq)) else { return false };
        if !seen.insert(seq) {
            return false;
        }

        if let Some(s) = self.subscribers.get_mut(subscriber) {
            s.end_subscribe_grace(now);
            // A stream that has resumed has caught up when an event from after the gap arrives.
            s.unconfirmed_since
                .take_if(|_| s.interruptions.last().is_some_and(|gap| sent >= gap.to));
        }
        self.delivery_latency.record(now.since(sent).0.min(MAX_LATENCY_US)).ok();
        self.prune_delivered_events(publisher as usize, seq);
        true
    }

    /// A subscriber's counts for one publisher. A lost event is overdue if the subscriber stayed
    /// connected or resumed, its node was up, and the timeout has passed at `now`.
    fn subscriber_counts_for_publisher(
        &self,
        subscriber: usize,
        publisher: usize,
        now: Micros,
    ) -> DeliveryCounts {
        let Some(s) = self.subscribers.get(subscriber) else { return DeliveryCounts::default() };
        let (Some(seen), Some(state)) = (s.seen.get(publisher), self.publishers.get(publisher))
        else {
            return DeliveryCounts::default();
        };
        let mut counts = seen.counts;
        for (seq, status) in (state.settled + 1..).zip(&state.pending) {
            let PublishStatus::Acknowledged(sent) = *status else { continue };
            let is_expected = s.first_opened_at.is_some_and(|opened| sent >= opened);
            if is_expected && !seen.contains(seq) {
                counts.lost += 1;
                counts.missed += u64::from(s.was_interrupted_at(sent));
                counts.overdue += u64::from(s.is_overdue(sent, now, self.timeout));
            }
        }
        counts
    }

    /// A subscriber's counts for all publishers.
    pub fn counts_for_subscriber(&self, subscriber: usize, now: Micros) -> DeliveryCounts {
        (0..self.publishers.len())
            .map(|p| self.subscriber_counts_for_publisher(subscriber, p, now))
            .fold(DeliveryCounts::default(), |a, b| DeliveryCounts {
                received: a.received + b.received,
                duplicates: a.duplicates + b.duplicates,
                reordered: a.reordered + b.reordered,
                lost: a.lost + b.lost,
                missed: a.missed + b.missed,
                overdue: a.overdue + b.overdue,
            })
    }

    /// The sum of the events that the subscribers received. Does not compute the lost ones.
    pub fn total_received(&self) -> u64 {
        self.subscribers.iter().flat_map(|s| &s.seen).map(|s| s.counts.received).sum()
    }

    /// The number of acknowledged events.
    pub fn total_acknowledged(&self) -> u64 {
        let acknowledged = |p: &&PublishStatus| matches!(p, PublishStatus::Acknowledged(_));
        let count_acknowledged = |publisher: &PublishedEvents| {
            publisher.settled + publisher.pending.iter().filter(acknowledged).count() as u64
        };
        self.publishers.iter().map(count_acknowledged).sum()
    }

    /// Whether every subscriber has received all acknowledged events.
    pub(crate) fn is_delivery_complete(&self) -> bool {
        (0..self.subscribers.len()).all(|s| self.counts_for_subscriber(s, Micros::ZERO).lost == 0)
    }

    /// Whether an event will be overdue unless it still arrives.
    pub(crate) fn has_unexcused_missing_events(&self) -> bool {
        (0..self.subscribers.len()).any(|s| self.counts_for_subscriber(s, Micros::MAX).overdue > 0)
    }

    /// Time from publishing to receipt, for all subscribers, µs.
    pub fn delivery_latency(&self) -> &Histogram<u64> {
        &self.delivery_latency
    }

    /// Records that a subscriber's stream is open. If it was interrupted, the interruption ended at
    /// `reconnected_at`. `resumes`: the stream continues at the position of the last event that was
    /// received.
    pub(super) fn record_stream_opened(
        &mut self,
        subscriber: usize,
        reconnected_at: Micros,
        now: Micros,
        resumes: bool,
    ) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            if !resumes {
                s.subscribed_at = Some(now);
                if let Some(from) = s.unconfirmed_since.take() {
                    s.excused.add_range(from - self.timeout, now);
                }
            }
            s.first_opened_at.get_or_insert(now);
            // All interruptions are counted, but only a limited number is stored.
            if let Some(from) = s.interrupted_since.take()
                && s.interruptions.len() < MAX_STORED_INTERRUPTIONS
            {
                s.interruptions.push(TimeWindow { from, to: reconnected_at.max(from) });
            }
        }
    }

    /// Records that a subscriber's stream was interrupted.
    pub(super) fn record_stream_error(&mut self, subscriber: usize, error: String, now: Micros) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            // A failed attempt to open the stream again is not another disconnect.
            if s.first_opened_at.is_some() && s.interrupted_since.is_none() {
                s.disconnects += 1;
                s.interrupted_since = Some(now);
                s.unconfirmed_since.get_or_insert(now);
                s.end_subscribe_grace(now);
            }
            s.last_error = Some(error);
        }
    }

    /// Records that a subscriber could not receive events from `from` until `until`. Events that
    /// were still on their way then are excused too.
    pub(super) fn excuse_losses(&mut self, subscriber: usize, from: Micros, until: Micros) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            s.excused.add_range(from - self.timeout, until);
        }
    }

    /// How long a subscriber's stream was interrupted until `now`, since it was first open.
    pub fn stream_downtime(&self, subscriber: usize, now: Micros) -> Micros {
        let Some(s) = self.subscribers.get(subscriber) else { return Micros::ZERO };
        let open = s.interrupted_since.map(|from| TimeWindow { from, to: now });
        s.interruptions
            .iter()
            .copied()
            .chain(open)
            .fold(Micros::ZERO, |sum, gap| sum + gap.duration())
    }

    pub fn stream_status(&self, subscriber: usize) -> EventStreamStatus<'_> {
        self.subscribers.get(subscriber).map_or_else(EventStreamStatus::default, |s| {
            EventStreamStatus {
                disconnects: s.disconnects,
                last_error: s.last_error.as_deref(),
                was_opened: s.first_opened_at.is_some(),
            }
        })
    }
}

/// What happened to a subscriber's stream so far.
#[derive(Clone, Copy, Debug, Default)]
pub struct EventStreamStatus<'a> {
    pub disconnects: u32,
    pub last_error: Option<&'a str>,
    pub was_opened: bool,
}

impl SubscriberState {
    /// Events are expected from the first one that arrives after subscribing, or after
    /// [`SUBSCRIBE_GRACE`] at the latest.
    fn end_subscribe_grace(&mut self, now: Micros) {
        if let Some(at) = self.subscribed_at.take() {
            self.excused.add_range(at, now.min(at + SUBSCRIBE_GRACE));
        }
    }

    fn is_overdue(&self, sent: Micros, now: Micros, timeout: Micros) -> bool {
        let is_subscribing =
            self.subscribed_at.is_some_and(|at| (at..at + SUBSCRIBE_GRACE).contains(&sent));
        let is_in_open_gap = self.unconfirmed_since.is_some_and(|from| sent >= from - timeout);
        // After resuming, the timeout starts again.
        let resumed = self.interruptions.last().filter(|_| is_in_open_gap).map(|gap| gap.to);
        let is_disconnected = is_in_open_gap && self.interrupted_since.is_some();
        now.since(resumed.unwrap_or(sent).max(sent)) >= timeout
            && !(is_subscribing || is_disconnected || self.excused.contains(sent))
    }

    fn was_interrupted_at(&self, at: Micros) -> bool {
        self.interrupted_since.is_some_and(|from| at >= from)
            || self.interruptions.iter().any(|gap| (gap.from..gap.to).contains(&at))
    }
}

impl ReceivedEvents {
    /// Counts an event. Returns `false` for a duplicate.
    fn insert(&mut self, seq: u64) -> bool {
        if self.contains(seq) {
            self.counts.duplicates += 1;
            return false;
        }
        let word = (seq / 64) as usize;
        if self.received_bits.len() <= word {
            self.received_bits.resize(word + 1, 0);
        }
        self.received_bits[word] |= 1 << (seq % 64);
        self.counts.received += 1;
        self.counts.reordered += u64::from(seq < self.highest_seq);
        self.highest_seq = self.highest_seq.max(seq);
        true
    }

    fn contains(&self, seq: u64) -> bool {
        self.received_bits.get((seq / 64) as usize).is_some_and(|w| w & (1 << (seq % 64)) != 0)
    }
}

/// Maximum number of separate ranges. Further ones extend the last range, which only excuses more.
const MAX_SPANS: usize = 1_000;

/// A set of inclusive time ranges.
#[derive(Clone, Debug, Default)]
struct ExcusedTimeRanges {
    spans: Vec<TimeWindow>,
}

impl ExcusedTimeRanges {
    fn add_range(&mut self, from: Micros, until: Micros) {
        let is_full = self.spans.len() >= MAX_SPANS;
        match self.spans.last_mut() {
            Some(last) if is_full || (from <= last.to && until >= last.from) => {
                *last = TimeWindow { from: last.from.min(from), to: last.to.max(until) };
            }
            _ => self.spans.push(TimeWindow { from, to: until }),
        }
    }

    fn contains(&self, at: Micros) -> bool {
        self.spans.iter().any(|span| (span.from..=span.to).contains(&at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Micros = Micros(5_000_000);

    #[test]
    fn fully_delivered_events_are_pruned() {
        let mut l = EventDeliveryLedger::new(1, 2, TIMEOUT);
        (0..2).for_each(|s| l.record_stream_opened(s, Micros(0), Micros(0), false));
        for seq in 1..=1_000 {
            l.record_published(0, seq);
            // The second subscriber gets each event late, and never gets the last one.
            l.record_received(0, 0, seq, Micros(seq), Micros(seq));
            l.record_acknowledged(0, seq, Micros(seq));
            l.record_received(1, 0, seq - 1, Micros(seq), Micros(seq));
        }
        assert_eq!((l.publishers[0].settled, l.publishers[0].pending.len()), (999, 1));
        assert_eq!(l.total_acknowledged(), 1_000);
        assert_eq!(
            [
                l.counts_for_subscriber(0, Micros::ZERO).lost,
                l.counts_for_subscriber(1, Micros::ZERO).lost
            ],
            [0, 1]
        );
        assert!(
            !l.record_received(0, 0, 5, Micros(0), Micros(0))
                && l.counts_for_subscriber(0, Micros::ZERO).duplicates == 1
        );
    }

    fn ledger_with_four_events() -> EventDeliveryLedger {
        let mut l = EventDeliveryLedger::new(2, 1, TIMEOUT);
        l.record_stream_opened(0, Micros(100), Micros(100), false);
        for seq in 1..=4 {
            l.record_published(0, seq);
        }
        l
    }

    #[test]
    fn counts_duplicate_reordered_and_lost_events() {
        let mut l = ledger_with_four_events();
        l.record_acknowledged(0, 1, Micros(50)); // before the subscriber listened
        l.record_acknowledged(0, 2, Micros(150));
        l.record_acknowledged(0, 3, Micros(250));
        // Event 4 was never acknowledged, so it is not lost. But it still counts when it arrives.
        assert_eq!(
            l.counts_for_subscriber(0, Micros::ZERO),
            DeliveryCounts { lost: 2, ..DeliveryCounts::default() }
        );
        assert!(l.record_received(0, 0, 4, Micros(300), Micros(310)));
        assert!(l.record_received(0, 0, 2, Micros(150), Micros(320)));
        assert!(!l.record_received(0, 0, 2, Micros(150), Micros(330)));
        let counts = DeliveryCounts {
            received: 2,
            duplicates: 1,
            reordered: 1,
            lost: 1,
            ..DeliveryCounts::default()
        };
        assert_eq!(l.counts_for_subscriber(0, Micros::ZERO), counts);
        assert!(!l.is_delivery_complete());
        l.record_received(0, 0, 3, Micros(250), Micros(340));
        assert!(l.is_delivery_complete());
        assert_eq!(
            (l.delivery_latency().len(), l.total_acknowledged(), l.total_received()),
            (3, 3, 3)
        );
    }

    #[test]
    fn counts_events_missed_during_an_interruption() {
        let mut l = ledger_with_four_events();
        l.record_stream_error(0, "gone".into(), Micros(160));
        l.record_stream_error(0, "still gone".into(), Micros(170));
        l.record_stream_opened(0, Micros(200), Micros(200), false);
        for (seq, at) in [(1, 150), (2, 165), (3, 190), (4, 210)] {
            l.record_acknowledged(0, seq, Micros(at));
        }
        assert_eq!(
            l.counts_for_subscriber(0, Micros::ZERO),
            DeliveryCounts { lost: 4, missed: 2, ..DeliveryCounts::default() }
        );
        assert_eq!(l.stream_downtime(0, Micros(900)), Micros(40));
        l.record_stream_error(0, "gone again".into(), Micros(205));
        assert_eq!(
            (l.counts_for_subscriber(0, Micros::ZERO).missed, l.stream_downtime(0, Micros(905))),
            (3, Micros(740))
        );
    }

    #[test]
    fn ignores_events_from_outside_the_run() {
        let mut l = ledger_with_four_events();
        l.record_received(0, 9, 1, Micros(0), Micros(0));
        l.record_received(5, 0, 1, Micros(0), Micros(0));
        l.record_received(0, 0, 0, Micros(0), Micros(0));
        l.record_received(0, 0, u64::MAX, Micros(0), Micros(0));
        l.record_received(0, 0, 5, Micros(0), Micros(0));
        l.record_acknowledged(7, 1, Micros(0));
        l.record_acknowledged(0, 99, Micros(0));
        assert_eq!(l.counts_for_subscriber(0, Micros::ZERO), DeliveryCounts::default());
    }

    /// One event per second is published for 30 s. The subscriber receives those from before
    /// `lost` and after it. `script` runs at the start of each second. Returns the overdue events.
    fn count_overdue_events(
        lost: std::ops::Range<u64>,
        script: impl Fn(&mut EventDeliveryLedger, u64, Micros),
    ) -> u64 {
        let mut l = EventDeliveryLedger::new(1, 1, TIMEOUT);
        l.record_stream_opened(0, Micros::ZERO, Micros::ZERO, false);
        for second in 1..=30 {
            let at = Micros(second * 1_000_000);
            script(&mut l, second, at);
            l.record_published(0, second);
            l.record_acknowledged(0, second, at);
            if !lost.contains(&second) {
                l.record_received(0, 0, second, at, at);
            }
        }
        assert_eq!(l.counts_for_subscriber(0, Micros::MAX).lost, lost.end - lost.start);
        l.counts_for_subscriber(0, Micros(35_000_000)).overdue
    }

    #[test]
    fn only_events_lost_while_connected_are_overdue() {
        let gap = |resumes: bool| {
            move |l: &mut EventDeliveryLedger, second: u64, at: Micros| match second {
                12 => l.record_stream_error(0, "gone".into(), at),
                15 => l.record_stream_opened(0, at, at, resumes),
                _ => {}
            }
        };
        assert_eq!(
            count_overdue_events(1..31, |_, _, _| ()),
            30,
            "it stays connected, and gets nothing"
        );
        assert_eq!(count_overdue_events(10..15, gap(false)), 0, "around a disconnect");
        assert_eq!(count_overdue_events(5..15, gap(false)), 2, "long before the disconnect");
        assert_eq!(count_overdue_events(10..15, gap(true)), 5, "it has resumed");
        let gone = |l: &mut EventDeliveryLedger, second, at| {
            gap(true)(l, second, at);
            if second == 16 {
                l.record_stream_error(0, "the position is too old".into(), at);
            }
        };
        assert_eq!(count_overdue_events(10..31, gone), 0, "resuming has failed");
        let paused = |l: &mut EventDeliveryLedger, second, at| {
            if second == 20 {
                l.excuse_losses(0, Micros(12_000_000), at);
            }
        };
        assert_eq!(count_overdue_events(10..20, paused), 0, "its node was paused");
    }

    #[test]
    fn an_event_is_not_overdue_before_the_timeout() {
        let mut l = ledger_with_four_events();
        l.record_acknowledged(0, 1, Micros(2_000_000));
        assert!(l.has_unexcused_missing_events());
        assert_eq!(
            [6_999_999, 7_000_000].map(|now| l.counts_for_subscriber(0, Micros(now)).overdue),
            [0, 1]
        );
    }
}

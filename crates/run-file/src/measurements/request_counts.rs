//! Counts the requests of one operation and node.

use fwit_quantities::sample::{BodyByteCounts, RequestOutcome};

use crate::format::NodeCountsRecord;

/// Counts of requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestCounts {
    /// Requests issued in the window.
    pub issued: u64,
    /// How they ended, in the order of [`RequestOutcome::ALL`].
    pub outcomes: [u64; RequestOutcome::COUNT],
    /// How the requests whose last hop was to this node ended.
    pub last_hop_outcomes: [u64; RequestOutcome::COUNT],
    /// Those with more than one hop.
    pub redirected: u64,
    /// CORS preflights that the browser sent for them.
    pub preflights: u64,
    /// Successful responses received in the window, even if their requests were issued before it.
    pub completed: u64,
    /// Size of the bodies of these responses and their requests.
    pub bytes: BodyByteCounts,
    /// Whether `bytes` is unknown for some of them.
    pub lacks_bytes: bool,
}

impl RequestCounts {
    /// Adds requests that were issued and ended in the window. Their size is unknown.
    pub fn add_requests_with_outcome(&mut self, outcome: RequestOutcome, n: u64) {
        let mut more = RequestCounts { issued: n, lacks_bytes: true, ..RequestCounts::default() };
        more.outcomes[outcome.index()] = n;
        more.completed = more.successes();
        more.last_hop_outcomes = more.outcomes;
        self.merge(&more);
    }

    /// Adds other counts to these.
    pub fn merge(&mut self, more: &RequestCounts) {
        for (sum, more) in [
            (&mut self.issued, more.issued),
            (&mut self.redirected, more.redirected),
            (&mut self.preflights, more.preflights),
            (&mut self.completed, more.completed),
        ] {
            *sum = sum.saturating_add(more);
        }
        self.outcomes.iter_mut().zip(more.outcomes).for_each(|(a, b)| *a = a.saturating_add(b));
        self.last_hop_outcomes
            .iter_mut()
            .zip(more.last_hop_outcomes)
            .for_each(|(a, b)| *a = a.saturating_add(b));
        self.bytes.merge(more.bytes);
        self.lacks_bytes |= more.lacks_bytes;
    }

    pub fn successes(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_success)
    }

    pub fn errors(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_error)
    }

    fn count_outcomes_where(&self, is_counted: fn(RequestOutcome) -> bool) -> u64 {
        let all = RequestOutcome::ALL.into_iter().zip(self.outcomes);
        all.filter(|(outcome, _)| is_counted(*outcome))
            .fold(0, |sum: u64, (_, n)| sum.saturating_add(n))
    }
}

impl From<&NodeCountsRecord> for RequestCounts {
    fn from(entry: &NodeCountsRecord) -> RequestCounts {
        RequestCounts {
            issued: entry.counts.issued,
            outcomes: entry.counts.counts_by_outcome(),
            last_hop_outcomes: entry.last_hop.unwrap_or(entry.counts).counts_by_outcome(),
            redirected: entry.redirected,
            preflights: entry.preflights,
            completed: entry.successes_for_rate(),
            bytes: entry.bytes.unwrap_or_default(),
            lacks_bytes: entry.bytes.is_none(),
        }
    }
}

//! The slowest requests of each operation.

use fwit_quantities::sample::{LatencyBreakdown, RequestSample};
use fwit_quantities::units::Micros;

/// The number of requests retained for each operation.
pub const SLOWEST_PER_OPERATION: usize = 20;
/// The maximum length of a key or an id. Longer ones are truncated.
const MAX_TEXT_BYTES: usize = 100;

/// One of the slowest requests of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SlowRequestRecord {
    pub sample: RequestSample,
    /// The parts of its response time; `None` if it did not succeed, or its timings have not
    /// arrived yet.
    pub parts: Option<LatencyBreakdown>,
    pub key: String,
    /// The request's id at the node, if the node reports one.
    pub id: Option<String>,
}

impl SlowRequestRecord {
    /// The latency at the cluster. For a failed request, the time until it was given up.
    pub fn latency(&self) -> Micros {
        self.parts.map_or_else(
            || sample_latency(&self.sample),
            |parts| parts.redirect_plus_service_time(),
        )
    }
}

/// A request's latency by the page's clock. For a successful one it includes the search for the
/// leader, which may begin before `issued`.
fn sample_latency(sample: &RequestSample) -> Micros {
    let last_try = if sample.outcome.is_success() {
        sample.redirect + sample.done.since(sample.sent)
    } else {
        sample.done.since(sample.issued)
    };
    sample.earlier_tries + last_try
}

/// Matches a request with its latency parts, which are reported separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RequestIdentity {
    client: u32,
    issued: Micros,
}

impl RequestIdentity {
    fn new(sample: &RequestSample) -> RequestIdentity {
        RequestIdentity { client: sample.client, issued: sample.issued }
    }
}

/// The slowest requests of one operation, in no particular order.
#[derive(Clone, Debug, Default)]
struct SlowestRequests {
    records: Vec<SlowRequestRecord>,
    /// The shortest latency among the records once the list is full; zero until then.
    cutoff: Micros,
}

impl SlowestRequests {
    /// If the list is full, the record replaces the fastest one.
    fn insert(&mut self, record: SlowRequestRecord) {
        let records = &mut self.records;
        if records.len() >= SLOWEST_PER_OPERATION
            && let Some(fastest) =
                (0..records.len()).min_by_key(|index| sample_latency(&records[*index].sample))
        {
            records.swap_remove(fastest);
        }
        records.push(record);
        if records.len() >= SLOWEST_PER_OPERATION {
            let latencies = records.iter().map(|slow| sample_latency(&slow.sample));
            self.cutoff = latencies.min().unwrap_or_default();
        }
    }
}

/// The slowest requests so far.
#[derive(Clone, Debug, Default)]
pub struct SlowestPerOperationTracker {
    /// Indexed by operation.
    ops: Vec<SlowestRequests>,
    /// The last request whose parts became known.
    last_timed: Option<(RequestIdentity, LatencyBreakdown)>,
}

impl SlowestPerOperationTracker {
    /// Whether a request is slow enough to be retained. This runs for every request, and most are
    /// not.
    pub fn should_retain(&self, sample: &RequestSample) -> bool {
        self.ops
            .get(usize::from(sample.op))
            .is_none_or(|slowest| sample_latency(sample) > slowest.cutoff)
    }

    /// Retains a request.
    pub fn add(&mut self, sample: RequestSample, key: &str, id: Option<&str>) {
        let op = usize::from(sample.op);
        if self.ops.len() <= op {
            self.ops.resize_with(op + 1, Default::default);
        }
        let request = RequestIdentity::new(&sample);
        let parts = match self.last_timed {
            Some((timed, parts)) if timed == request && sample.outcome.is_success() => Some(parts),
            _ => None,
        };
        let truncate = |text: &str| text[..text.floor_char_boundary(MAX_TEXT_BYTES)].to_string();
        let record = SlowRequestRecord { sample, parts, key: truncate(key), id: id.map(truncate) };
        self.ops[op].insert(record);
    }

    /// Records the latency parts of a request. They can arrive before or after
    /// [`SlowestPerOperationTracker::add`].
    pub fn record_latency_breakdown(&mut self, sample: &RequestSample, parts: LatencyBreakdown) {
        let request = RequestIdentity::new(sample);
        self.last_timed = Some((request, parts));
        let Some(slowest) = self.ops.get_mut(usize::from(sample.op)) else { return };
        if sample_latency(sample) < slowest.cutoff {
            return;
        }
        let mut records = slowest.records.iter_mut();
        if let Some(slow) = records.find(|slow| RequestIdentity::new(&slow.sample) == request) {
            slow.parts = Some(parts);
        }
    }

    /// All retained requests by operation, the slowest first.
    pub fn sorted_by_operation_slowest_first(&self) -> Vec<&SlowRequestRecord> {
        let mut all = Vec::from_iter(self.ops.iter().flat_map(|slowest| &slowest.records));
        all.sort_by_key(|slow| {
            (slow.sample.op, std::cmp::Reverse(slow.latency()), slow.sample.issued)
        });
        all
    }
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::{BodyByteCounts, RequestOutcome};

    use super::*;

    fn successful_sample(issued: u64, latency_us: u64) -> RequestSample {
        RequestSample {
            client: 1,
            op: 1,
            first_node: 0,
            is_expected_refusal: false,
            responding_node: Some(0),
            redirected: false,
            due: Micros(issued),
            issued: Micros(issued),
            sent: Micros(issued),
            redirect: Micros::ZERO,
            redirect_overhead: Micros::ZERO,
            earlier_tries: Micros::ZERO,
            done: Micros(issued + latency_us),
            outcome: RequestOutcome::Ok,
            bytes: BodyByteCounts::default(),
        }
    }

    #[test]
    fn retains_only_the_slowest_requests() {
        let mut slowest = SlowestPerOperationTracker::default();
        // The times are neither ascending nor descending.
        for n in 0..500 {
            let sample = successful_sample(1_000 * n, n * 7 % 500);
            if slowest.should_retain(&sample) {
                slowest.add(sample, "ключ".repeat(30).as_str(), None);
            }
        }
        let all = slowest.sorted_by_operation_slowest_first();
        let latency_us: Vec<u64> = all.iter().map(|slow| slow.latency().0).collect();
        assert_eq!(latency_us, (480..500).rev().collect::<Vec<_>>());
        assert!(all[0].key.len() <= MAX_TEXT_BYTES);
    }

    #[test]
    fn a_request_that_searched_for_the_leader_is_slow() {
        let mut slowest = SlowestPerOperationTracker::default();
        (0..SLOWEST_PER_OPERATION as u64)
            .for_each(|n| slowest.add(successful_sample(n, 100), "", None));
        let searched = RequestSample {
            due: Micros(700),
            redirect: Micros(300),
            ..successful_sample(1_000, 10)
        };
        assert!(slowest.should_retain(&searched));
        slowest.add(searched, "", None);
        assert_eq!(
            slowest.sorted_by_operation_slowest_first()[0].latency(),
            searched.latency_breakdown(None).redirect_plus_service_time()
        );
    }

    #[test]
    fn parts_may_arrive_before_or_after_the_request() {
        let mut slowest = SlowestPerOperationTracker::default();
        let [first, later] = [successful_sample(0, 90), successful_sample(500, 80)];
        slowest.record_latency_breakdown(&first, first.latency_breakdown(None));
        slowest.add(first, "a", Some("id"));
        slowest.add(later, "b", None);
        assert_eq!(slowest.sorted_by_operation_slowest_first()[1].parts, None);
        slowest.record_latency_breakdown(&later, later.latency_breakdown(None));
        assert!(
            slowest.sorted_by_operation_slowest_first().iter().all(|slow| slow.parts.is_some())
        );
    }
}

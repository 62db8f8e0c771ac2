//! The slowest requests of each operation.

use fwit_quantities::sample::{Parts, Sample};
use fwit_quantities::units::Micros;

/// The number of requests kept for each operation.
pub const KEPT: usize = 20;
/// The maximum length of a key or an id, in bytes. Longer ones are cut.
const TEXT_MAX: usize = 100;

/// One of the slowest requests of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slow {
    pub sample: Sample,
    /// The parts of its response time; `None` if it had no answer, or its times have not arrived
    /// yet.
    pub parts: Option<Parts>,
    pub key: String,
    /// The request's id at the node, if the node reports one.
    pub id: Option<String>,
}

impl Slow {
    /// The latency at the cluster. For a request without an answer, the time until it was given up.
    pub fn took(&self) -> Micros {
        self.parts.map_or_else(|| took(&self.sample), |parts| parts.cluster())
    }
}

/// An answer's latency by the page's clock. The search for the leader may begin before `issued`.
fn took(sample: &Sample) -> Micros {
    if sample.outcome.is_answer() {
        sample.redirect + sample.done.since(sample.sent)
    } else {
        sample.done.since(sample.issued)
    }
}

/// The slowest requests so far.
#[derive(Clone, Debug, Default)]
pub struct Slowest {
    /// For each operation, the shortest latency in the list once the list is full, and the list.
    ops: Vec<(Micros, Vec<Slow>)>,
    /// The last request with known parts: its client, its time of issue, and the parts.
    last: Option<(u32, Micros, Parts)>,
}

impl Slowest {
    /// Whether a request is slow enough to be kept. This runs for every request, and most are not.
    pub fn wants(&self, sample: &Sample) -> bool {
        self.ops.get(usize::from(sample.op)).is_none_or(|(least, _)| took(sample) > *least)
    }

    /// Keeps a request.
    pub fn add(&mut self, sample: Sample, key: &str, id: Option<&str>) {
        let op = usize::from(sample.op);
        if self.ops.len() <= op {
            self.ops.resize_with(op + 1, Default::default);
        }
        let timed = self.last.filter(|(client, issued, _)| {
            (*client, *issued) == (sample.client, sample.issued) && sample.outcome.is_answer()
        });
        let short = |text: &str| text[..text.floor_char_boundary(TEXT_MAX)].to_string();
        let parts = timed.map(|(_, _, parts)| parts);
        let (least, list) = &mut self.ops[op];
        if list.len() >= KEPT
            && let Some(at) = (0..list.len()).min_by_key(|at| took(&list[*at].sample))
        {
            list.swap_remove(at);
        }
        list.push(Slow { sample, parts, key: short(key), id: id.map(short) });
        if list.len() >= KEPT {
            *least = list.iter().map(|slow| took(&slow.sample)).min().unwrap_or_default();
        }
    }

    /// Records the parts of a request. They can arrive before or after [`Slowest::add`].
    pub fn timed(&mut self, sample: &Sample, parts: Parts) {
        self.last = Some((sample.client, sample.issued, parts));
        let Some((least, list)) = self.ops.get_mut(usize::from(sample.op)) else { return };
        if took(sample) < *least {
            return;
        }
        let same =
            |s: &&mut Slow| (s.sample.client, s.sample.issued) == (sample.client, sample.issued);
        if let Some(slow) = list.iter_mut().find(same) {
            slow.parts = Some(parts);
        }
    }

    /// All kept requests by operation, the slowest first.
    pub fn sorted(&self) -> Vec<&Slow> {
        let mut all: Vec<&Slow> = self.ops.iter().flat_map(|(_, list)| list).collect();
        all.sort_by_key(|slow| {
            (slow.sample.op, std::cmp::Reverse(slow.took()), slow.sample.issued)
        });
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_quantities::sample::{Bytes, Outcome};

    fn sample(issued: u64, took: u64) -> Sample {
        Sample {
            client: 1,
            op: 1,
            asked: 0,
            answered: Some(0),
            redirected: false,
            due: Micros(issued),
            issued: Micros(issued),
            sent: Micros(issued),
            redirect: Micros::ZERO,
            done: Micros(issued + took),
            outcome: Outcome::Ok,
            bytes: Bytes::default(),
        }
    }

    #[test]
    fn the_slowest_stay() {
        let mut slowest = Slowest::default();
        // The times are neither ascending nor descending.
        for n in 0..500 {
            let sample = sample(1_000 * n, n * 7 % 500);
            if slowest.wants(&sample) {
                slowest.add(sample, "ключ".repeat(30).as_str(), None);
            }
        }
        let all = slowest.sorted();
        let took: Vec<u64> = all.iter().map(|slow| slow.took().0).collect();
        assert_eq!(took, (480..500).rev().collect::<Vec<_>>());
        assert!(all[0].key.len() <= TEXT_MAX);
    }

    #[test]
    fn a_request_that_searched_for_the_leader_is_slow() {
        let mut slowest = Slowest::default();
        (0..KEPT as u64).for_each(|n| slowest.add(sample(n, 100), "", None));
        let searched = Sample { due: Micros(700), redirect: Micros(300), ..sample(1_000, 10) };
        assert!(slowest.wants(&searched));
        slowest.add(searched, "", None);
        assert_eq!(slowest.sorted()[0].took(), searched.parts(None).cluster());
    }

    #[test]
    fn parts_may_come_before_or_after() {
        let mut slowest = Slowest::default();
        let [first, later] = [sample(0, 90), sample(500, 80)];
        slowest.timed(&first, first.parts(None));
        slowest.add(first, "a", Some("id"));
        slowest.add(later, "b", None);
        assert_eq!(slowest.sorted()[1].parts, None);
        slowest.timed(&later, later.parts(None));
        assert!(slowest.sorted().iter().all(|slow| slow.parts.is_some()));
    }
}

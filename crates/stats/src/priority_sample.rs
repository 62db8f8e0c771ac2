//! A weighted sample of bounded size from a stream: priority sampling, by Duffield, Lund and Thorup
//! (2007). The weights of any subset add up to an unbiased estimate of its size.

use std::collections::BTreeMap;

#[derive(Clone, Debug)]
pub struct PrioritySample<T> {
    capacity: usize,
    /// By the bits of the priority, which is positive, and then by arrival. Each has its importance.
    items: BTreeMap<(u64, u64), (f64, T)>,
    inserted: u64,
    /// The highest priority that was left out.
    threshold: f64,
}

impl<T> PrioritySample<T> {
    pub fn new(capacity: usize) -> PrioritySample<T> {
        PrioritySample { capacity, items: BTreeMap::new(), inserted: 0, threshold: 0.0 }
    }

    /// An item with this `draw` is kept only if it is more important. The value never falls.
    pub fn min_importance(&self, draw: f64) -> f64 {
        self.threshold * draw
    }

    /// `importance` is positive, and `draw` is uniform in (0, 1]. `item` is called only if it is kept.
    pub fn offer(&mut self, importance: f64, draw: f64, item: impl FnOnce() -> T) {
        if importance <= self.min_importance(draw) {
            return;
        }
        self.inserted += 1;
        self.items.insert(((importance / draw).to_bits(), self.inserted), (importance, item()));
        if self.items.len() > self.capacity
            && let Some(((priority, _), _)) = self.items.pop_first()
        {
            self.threshold = f64::from_bits(priority);
        }
    }

    /// Each item with the number of offered items that it stands for.
    pub fn iter(&self) -> impl Iterator<Item = (f64, &T)> {
        self.items.values().map(|(importance, item)| ((self.threshold / importance).max(1.0), item))
    }
}

/// Sets the importance of requests, so that a sample has about equal parts for ordinary, slow and
/// failed ones, and a part for each rare operation.
#[derive(Clone, Debug, Default)]
pub struct RequestImportance {
    /// By operation: the number of requests, and the sum of their latencies in µs.
    sums: Vec<[f64; 2]>,
    used_operations: f64,
    count: f64,
    failures: f64,
}

impl RequestImportance {
    #[inline]
    pub fn add(&mut self, op: usize, latency_us: u64, has_failed: bool, weight: f64) {
        if self.sums.len() <= op {
            self.sums.resize(op + 1, [0.0; 2]);
        }
        let [count, sum_us] = &mut self.sums[op];
        self.used_operations += f64::from(*count == 0.0);
        *count += weight;
        *sum_us += weight * latency_us as f64;
        self.count += weight;
        self.failures += if has_failed { weight } else { 0.0 };
    }

    /// For the next request of an operation.
    #[inline]
    pub fn scale_of(&self, op: usize) -> ImportanceScale {
        let [count, sum_us] = self.sums.get(op).copied().unwrap_or_default();
        ImportanceScale {
            base: 1.0 + self.count / (self.used_operations * count + 1.0),
            mean_us: (sum_us + 1.0) / (count + 1.0),
            of_failure: 1.0 + self.count / (self.failures + 1.0),
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct ImportanceScale {
    base: f64,
    mean_us: f64,
    of_failure: f64,
}

impl ImportanceScale {
    #[inline]
    pub fn importance(self, latency_us: u64, has_failed: bool) -> f64 {
        let factor = if has_failed { self.of_failure } else { latency_us as f64 / self.mean_us };
        self.base * (1.0 + factor)
    }

    /// The latency from which a successful request has this importance, µs.
    #[inline]
    pub fn latency_us_for(self, importance: f64) -> u64 {
        (self.mean_us * (importance / self.base - 1.0)) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    /// Of 200,000 requests, one in 1,000 is slow, one in 500 fails, and one in 400 is of a rare
    /// operation. The items are those three flags.
    fn sample_requests(seed: u64) -> PrioritySample<[bool; 3]> {
        let mut random = RandomStream::new(seed, "test", 0);
        let (mut sample, mut importance) =
            (PrioritySample::new(1_000), RequestImportance::default());
        for index in 0..200_000 {
            let flags @ [is_slow, has_failed, is_rare] =
                [index % 1_000 == 7, index % 500 == 8, index % 400 == 9];
            let latency_us = if is_slow { 100_000 } else { 1_000 };
            let own = importance.scale_of(is_rare.into()).importance(latency_us, has_failed);
            sample.offer(own, 1.0 - random.uniform_unit(), || flags);
            importance.add(is_rare.into(), latency_us, has_failed, 1.0);
        }
        sample
    }

    #[test]
    fn weights_add_up_to_the_counts_and_rare_requests_are_favoured() {
        let samples = Vec::from_iter((0..8).map(sample_requests));
        assert!(samples.iter().all(|sample| sample.iter().count() == 1_000));
        let kept = || samples.iter().flat_map(PrioritySample::iter);
        let all: f64 = kept().map(|(weight, _)| weight).sum();
        assert!((all / 8.0 / 200_000.0 - 1.0).abs() < 0.04, "{all}");
        for (flag, count) in [200.0, 400.0, 500.0].into_iter().enumerate() {
            let weights =
                Vec::from_iter(kept().filter(|(_, it)| it[flag]).map(|(weight, _)| weight));
            let estimate = weights.iter().sum::<f64>() / 8.0;
            assert!((estimate / count - 1.0).abs() < 0.2, "{flag}: {estimate}");
            // A uniform sample would have one to three.
            assert!(weights.len() / 8 > 20, "{flag}: {}", weights.len());
        }
    }

    #[test]
    fn a_sample_with_room_keeps_all_with_a_weight_of_one() {
        let mut sample = PrioritySample::new(3);
        for (importance, draw) in [(1.0, 0.9), (50.0, 0.1), (0.1, 1.0)] {
            sample.offer(importance, draw, || ());
        }
        assert_eq!(Vec::from_iter(sample.iter().map(|(weight, ())| weight)), [1.0; 3]);
    }
}

//! Finds the slow requests in a histogram: its slowest group of latencies, or else its far tail.

/// Each bin ends at this multiple of its start.
const BIN_RATIO: f64 = 1.25;
/// A gap between groups has at most this share of the lower of their peaks.
const MAX_GAP_SHARE: f64 = 0.25;
/// The gap must be so many standard deviations of the counts below that peak.
const MIN_GAP_DEPTH: f64 = 3.0;
/// A tail is far from this multiple of the median on.
const FAR_TAIL_RATIO: u64 = 5;
/// Between the medians of the slow requests and of the others.
const MIN_MEDIAN_RATIO: u64 = 2;
pub const MIN_SLOW_REQUESTS: u64 = 5;
/// Slow requests matter from this share of the requests on, or from this share of all time.
const MIN_SHARE_OF_REQUESTS: f64 = 0.01;
const MIN_SHARE_OF_TIME: f64 = 0.05;
/// With more, the others are the exception.
const MAX_SHARE_OF_REQUESTS: f64 = 0.95;

#[derive(Clone, Copy, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct SlowGroup {
    /// Slow requests take at least this long.
    pub from_us: u64,
    pub share: f64,
    pub median_us: u64,
    pub max_us: u64,
    pub median_of_others_us: u64,
    /// Whether its latencies are so different that their median stands for few of them.
    pub is_spread: bool,
}

/// `buckets` are ascending latencies in µs, each with its count.
pub fn find_slow_group(buckets: &[(u64, u64)]) -> Option<SlowGroup> {
    let far_tail_us = FAR_TAIL_RATIO.saturating_mul(quantile(buckets, 0.5)?);
    let mut gaps_us = find_gaps_us(buckets).into_iter().rev();
    gaps_us.find_map(|us| split_at(buckets, us)).or_else(|| split_at(buckets, far_tail_us))
}

/// `None` unless the requests from `from_us` on matter.
fn split_at(buckets: &[(u64, u64)], from_us: u64) -> Option<SlowGroup> {
    let (others, slow) = buckets.split_at(buckets.partition_point(|(us, _)| *us < from_us));
    let time = |part: &[(u64, u64)]| part.iter().map(|(us, n)| *us as f64 * *n as f64).sum::<f64>();
    let share = count(slow) / count(buckets);
    let (median_us, median_of_others_us) = (quantile(slow, 0.5)?, quantile(others, 0.5)?);
    let matters = (share >= MIN_SHARE_OF_REQUESTS
        || time(slow) >= MIN_SHARE_OF_TIME * time(buckets))
        && share <= MAX_SHARE_OF_REQUESTS
        && count(slow) >= MIN_SLOW_REQUESTS as f64
        && median_us / MIN_MEDIAN_RATIO >= median_of_others_us;
    matters.then_some(SlowGroup {
        from_us,
        share,
        median_us,
        max_us: slow.last()?.0,
        median_of_others_us,
        is_spread: quantile(slow, 0.9)? / 2 > quantile(slow, 0.1)?,
    })
}

fn count(buckets: &[(u64, u64)]) -> f64 {
    buckets.iter().map(|(_, count)| *count as f64).sum()
}

fn quantile(buckets: &[(u64, u64)], p: f64) -> Option<u64> {
    let mut left = p * count(buckets);
    let found = buckets.iter().find(|(_, count)| {
        left -= *count as f64;
        left <= 0.0
    });
    found.map(|(us, _)| *us)
}

/// The middle of the emptiest part of each gap, ascending.
fn find_gaps_us(buckets: &[(u64, u64)]) -> Vec<u64> {
    let mut bins = Vec::<f64>::new();
    for (us, count) in buckets {
        let bin = (libm::log((*us).max(1) as f64) / libm::log(BIN_RATIO)) as usize;
        bins.resize(bins.len().max(bin + 2), 0.0);
        // Each sum is of two neighbouring bins, so that no edge splits a narrow peak.
        bins[bin] += *count as f64;
        bins[bin + 1] += *count as f64;
    }
    let is_gap = |low: f64, peak: f64| {
        low <= MAX_GAP_SHARE * peak && peak - low > MIN_GAP_DEPTH * (peak + low).sqrt()
    };
    let mut gaps = Vec::new();
    let (mut peak, mut low, mut emptiest) = (0.0, 0.0, 0..0);
    for (bin, &count) in bins.iter().enumerate() {
        let ends_gap = is_gap(low, count.min(peak));
        if ends_gap {
            let middle = (emptiest.start + emptiest.end - 1) as f64 / 2.0;
            gaps.push(libm::pow(BIN_RATIO, middle) as u64);
        }
        if ends_gap || count > peak {
            (peak, low, emptiest) = (count, count, bin..bin + 1);
        } else if count < low {
            (low, emptiest) = (count, bin..bin + 1);
        } else if count == low && emptiest.end == bin {
            emptiest.end += 1;
        }
    }
    gaps
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    /// Each group has a count, a median in µs and the standard deviation of its logarithms.
    fn find(groups: &[(u32, f64, f64)]) -> Option<SlowGroup> {
        let mut random = RandomStream::new(1, "test", 0);
        let mut buckets = Vec::new();
        for (count, median, sigma) in groups {
            buckets.extend((0..*count).map(|_| (random.lognormal(*median, *sigma) as u64, 1)));
        }
        buckets.sort_unstable();
        find_slow_group(&buckets)
    }

    #[test]
    fn finds_the_slowest_group_that_matters() {
        let groups = [(7_200, 2e3, 0.3), (2_200, 64e3, 0.1), (600, 400e3, 0.1), (2, 2e6, 0.1)];
        let found = find(&groups).unwrap();
        assert_eq!((found.share, found.is_spread), (602.0 / 10_002.0, false));
        assert!((390_000..410_000).contains(&found.median_us), "{found:?}");
        assert_eq!(find(&[(400, 2e3, 0.3), (600, 64e3, 0.1)]).unwrap().share, 0.6);
    }

    #[test]
    fn a_few_requests_count_if_they_take_much_of_the_time() {
        assert!(find(&[(100_000, 300.0, 0.2), (20, 200e3, 0.1)]).is_some());
        assert!(find(&[(100_000, 300.0, 0.2), (20, 20e3, 0.1)]).is_none());
        assert!(find(&[(145, 30e3, 0.2), (5, 1e6, 0.1)]).is_some());
        assert!(find(&[(146, 30e3, 0.2), (4, 1e6, 0.1)]).is_none());
    }

    #[test]
    fn one_group_has_slow_requests_only_in_a_far_tail() {
        for count in [30, 300, 3_000, 30_000] {
            assert_eq!(find(&[(count, 10e3, 0.4)]), None, "{count}");
        }
        let tail = find(&[(30_000, 10e3, 1.0)]).unwrap();
        assert!(tail.is_spread && (45_000..55_000).contains(&tail.from_us), "{tail:?}");
    }
}

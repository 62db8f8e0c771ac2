//! Finds the version that changed a value, by bisection with noisy measurements.
//!
//! Each tested version is compared with the first one, in pairs of periods, until it is clear
//! whether the difference is more or less than half of the whole change. All steps and interim
//! analyses together have the error probability [`FAMILYWISE_ALPHA`] (Bonferroni). If the final
//! analysis is still inconclusive, the search continues with the more likely result, so the version
//! that it finds must be confirmed against its predecessor with new pairs.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use crate::distributions::t_quantile;

/// The maximum fraction of searches in which a result that counts as proven is wrong.
const FAMILYWISE_ALPHA: f64 = 0.1;
/// The probability that a version without any change is confirmed, over all interim analyses.
const CONFIRMATION_ALPHA: f64 = 0.025;
/// The numbers of pairs after which the data are analysed. After the last one, the more likely
/// result is used.
pub const PAIRS_AT_ANALYSES: [u32; 7] = [6, 9, 14, 21, 32, 48, 72];

/// Summary statistics of the pairs that compare two versions.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LogRatioSummary {
    /// Mean of the log ratios.
    pub mean: f64,
    /// Standard deviation of the log ratios.
    pub sd: f64,
    /// Number of pairs.
    pub pairs: u32,
}

impl LogRatioSummary {
    /// Half the width of the confidence interval of the mean. `alpha` is the error probability of
    /// each side, over all interim analyses.
    fn half_width(self, alpha: f64) -> Option<f64> {
        let n = f64::from(self.pairs);
        let quantile = || t_quantile(1.0 - alpha / PAIRS_AT_ANALYSES.len() as f64, n - 1.0);
        (self.pairs >= 2).then(|| quantile() * self.sd / n.sqrt())
    }
}

/// The result of testing one version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VersionTestResult {
    pub has_change: bool,
    /// If not, `has_change` is only the more likely result.
    pub is_proven: bool,
}

/// Whether a version has a change of size `expected_log_ratio` (a log ratio); `None` if more pairs
/// are needed. `search_steps` is the number of versions tested in the whole search.
pub fn classify_version(
    summary: LogRatioSummary,
    expected_log_ratio: f64,
    search_steps: u32,
    is_final_analysis: bool,
) -> Option<VersionTestResult> {
    let beyond = (summary.mean / expected_log_ratio - 0.5) * expected_log_ratio.abs();
    let is_proven =
        beyond.abs() > summary.half_width(FAMILYWISE_ALPHA / f64::from(search_steps.max(1)))?;
    (is_proven || is_final_analysis)
        .then_some(VersionTestResult { has_change: beyond > 0.0, is_proven })
}

/// A version compared with its predecessor, as log ratios.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct VersionEffectEstimate {
    pub mean: f64,
    /// The 95 % confidence interval. It is valid at every interim analysis.
    pub interval: [f64; 2],
    /// Whether the whole interval is on the side of the change.
    pub is_confirmed: bool,
}

/// Tests whether a version has any change in the direction of `expected_log_ratio`; `None` if more
/// pairs are needed.
pub fn estimate_and_test_change(
    summary: LogRatioSummary,
    expected_log_ratio: f64,
    is_final_analysis: bool,
) -> Option<VersionEffectEstimate> {
    let half_width = summary.half_width(CONFIRMATION_ALPHA)?;
    let is_confirmed = summary.mean * expected_log_ratio.signum() > half_width;
    let interval = [summary.mean - half_width, summary.mean + half_width];
    (is_confirmed || is_final_analysis).then_some(VersionEffectEstimate {
        mean: summary.mean,
        interval,
        is_confirmed,
    })
}

/// The state of a binary search over versions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionBisection {
    /// The last version known to be without the change.
    last_unchanged: usize,
    /// The first version known to have the change.
    first_changed: usize,
    /// The same two, among the versions whose result is proven.
    last_proven_unchanged: usize,
    first_proven_changed: usize,
    /// Versions that can't be tested.
    skipped: BTreeSet<usize>,
}

impl VersionBisection {
    /// Starts a search in versions 0 (without the change) to `last` (with the change).
    pub fn new(last: usize) -> VersionBisection {
        VersionBisection {
            last_unchanged: 0,
            first_changed: last,
            last_proven_unchanged: 0,
            first_proven_changed: last,
            skipped: BTreeSet::new(),
        }
    }

    /// The maximum number of versions to test if none is skipped.
    pub fn max_steps(&self) -> u32 {
        (self.first_changed - self.last_unchanged).next_power_of_two().trailing_zeros()
    }

    /// The version to test next: the one nearest to the middle. `None` if the search is over.
    pub fn next_version(&self) -> Option<usize> {
        let middle = self.last_unchanged.midpoint(self.first_changed);
        let untested = (self.last_unchanged + 1..self.first_changed)
            .filter(|version| !self.skipped.contains(version));
        untested.min_by_key(|version| version.abs_diff(middle))
    }

    /// Records whether a version has the change.
    pub fn record_result(&mut self, version: usize, result: VersionTestResult) {
        let (end, proven_end) = if result.has_change {
            (&mut self.first_changed, &mut self.first_proven_changed)
        } else {
            (&mut self.last_unchanged, &mut self.last_proven_unchanged)
        };
        *end = version;
        if result.is_proven {
            *proven_end = version;
        }
    }

    /// Records that a version can't be tested.
    pub fn skip_version(&mut self, version: usize) {
        self.skipped.insert(version);
    }

    /// The versions that may have introduced the change.
    pub fn candidate_range(&self) -> RangeInclusive<usize> {
        self.last_unchanged + 1..=self.first_changed
    }

    /// The versions after the last one proven to lack the change, up to the first one proven to
    /// have it.
    pub fn proven_range(&self) -> RangeInclusive<usize> {
        self.last_proven_unchanged + 1..=self.first_proven_changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    /// Counts over simulated searches.
    #[derive(Debug, Default)]
    struct SimulationTally {
        searches: u64,
        /// Searches that named a single version, and those that named the right one.
        named: u64,
        correct: u64,
        /// Searches whose version or range includes the right one.
        covered: u64,
        pairs: u64,
    }

    /// Searches for a random one of `versions`, which has the log ratio `change`. `noise` draws the
    /// log ratio of two periods of one version. The environment variable `FWIT_SEARCHES` sets the
    /// number of searches.
    fn simulate_searches(
        versions: usize,
        change: f64,
        noise: fn(&mut RandomStream) -> f64,
    ) -> SimulationTally {
        let requested = std::env::var("FWIT_SEARCHES").ok().and_then(|n| n.parse().ok());
        let mut study =
            SimulationTally { searches: requested.unwrap_or(2_000), ..SimulationTally::default() };
        for seed in 0..study.searches {
            let mut random = RandomStream::new(seed, "search", 0);
            let culprit = 1 + random.uniform_below(versions as u32) as usize;
            // Adds pairs until `decide` has a result, and returns the statistics at that analysis.
            let mut measure = |effect: f64, decide: &dyn Fn(LogRatioSummary, bool) -> bool| {
                let mut ratios = Vec::new();
                let summary = PAIRS_AT_ANALYSES.into_iter().find_map(|pairs| {
                    ratios.resize_with(pairs as usize, || effect + noise(&mut random));
                    let n = f64::from(pairs);
                    let mean = ratios.iter().sum::<f64>() / n;
                    let squares: f64 = ratios.iter().map(|r| (r - mean).powi(2)).sum();
                    let summary = LogRatioSummary { mean, sd: (squares / (n - 1.0)).sqrt(), pairs };
                    decide(summary, pairs == PAIRS_AT_ANALYSES[PAIRS_AT_ANALYSES.len() - 1])
                        .then_some(summary)
                });
                study.pairs += ratios.len() as u64;
                summary
            };
            // As in `fwit bisect`, the size of the change is estimated, and only if it is proven.
            let is_proven = |summary, _| estimate_and_test_change(summary, change, false).is_some();
            let Some(LogRatioSummary { mean: total, .. }) = measure(change, &is_proven) else {
                continue;
            };
            let mut search = VersionBisection::new(versions);
            let steps = search.max_steps();
            while let Some(version) = search.next_version() {
                let effect = if version >= culprit { change } else { 0.0 };
                let summary = measure(effect, &|summary, last| {
                    classify_version(summary, total, steps, last).is_some()
                });
                search.record_result(
                    version,
                    classify_version(summary.unwrap(), total, steps, true).unwrap(),
                );
            }
            let effect = if search.candidate_range().contains(&culprit) { change } else { 0.0 };
            let is_confirmed = measure(effect, &is_proven).is_some();
            let result =
                if is_confirmed { search.candidate_range() } else { search.proven_range() };
            study.covered += u64::from(result.contains(&culprit));
            study.named += u64::from(is_confirmed);
            study.correct += u64::from(is_confirmed && result == (culprit..=culprit));
        }
        println!("{study:?}");
        study
    }

    #[test]
    fn the_slow_one_of_32_versions_is_found() {
        // The change is 5 %, and so is the difference between two periods of the same version.
        let study =
            simulate_searches(32, libm::log(1.05), |random| 0.05 * random.standard_normal());
        assert!(study.correct as f64 >= 0.95 * study.searches as f64, "{study:?}");
    }

    #[test]
    fn with_much_noise_few_named_versions_are_wrong() {
        // The change is 15 %, and each period is up to 60 % faster or slower.
        let study = simulate_searches(8, libm::log(1.15), |random| {
            let mut period = || libm::log(0.4 + 1.2 * random.uniform_unit());
            period() - period()
        });
        assert!(study.named > 0 && study.correct as f64 >= 0.9 * study.named as f64, "{study:?}");
    }

    #[test]
    fn versions_that_do_not_build_are_skipped() {
        for culprit in 1..=20 {
            let mut search = VersionBisection::new(20);
            while let Some(version) = search.next_version() {
                if version % 3 == 1 {
                    search.skip_version(version);
                } else {
                    search.record_result(
                        version,
                        VersionTestResult { has_change: version >= culprit, is_proven: true },
                    );
                }
            }
            let found = search.candidate_range();
            assert!(found.contains(&culprit) && found.count() <= 2, "{culprit}: {search:?}");
        }
        assert_eq!(VersionBisection::new(1).candidate_range(), 1..=1);
        assert_eq!(
            (
                VersionBisection::new(1).max_steps(),
                VersionBisection::new(32).max_steps(),
                VersionBisection::new(33).max_steps()
            ),
            (0, 5, 6)
        );
    }
}

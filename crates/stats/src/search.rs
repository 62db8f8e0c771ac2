//! Finds the version that changed a value, although measurements are noisy.
//!
//! Each tested version is compared with the first one, in pairs of periods, until it is clear
//! whether the difference is more or less than half of the whole change. All steps and looks
//! together have the error probability [`WRONG`] (Bonferroni).

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::special::t_quantile;

/// The maximum share of searches that find a wrong version.
pub const WRONG: f64 = 0.1;
/// Numbers of pairs after which a version is tested. After the last one, the more likely result is
/// used.
pub const LOOKS: [u32; 7] = [6, 9, 14, 21, 32, 48, 72];

/// Statistics of the pairs of a version and the first one.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Seen {
    /// Mean of the log ratios.
    pub mean: f64,
    /// Standard deviation of the log ratios.
    pub sd: f64,
    /// Number of pairs.
    pub pairs: u32,
}

/// Whether a version has a change of size `change` (a log ratio); `None` if more pairs are needed.
/// `steps` is the number of versions tested in the whole search.
pub fn is_changed(seen: Seen, change: f64, steps: u32) -> Option<bool> {
    let beyond = (seen.mean / change - 0.5) * change.abs();
    if seen.pairs < 2 {
        return None;
    }
    let alpha = WRONG / f64::from(steps.max(1)) / LOOKS.len() as f64;
    let n = f64::from(seen.pairs);
    let needed = t_quantile(1.0 - alpha, n - 1.0) * seen.sd / n.sqrt();
    (beyond.abs() > needed).then_some(beyond > 0.0)
}

/// A binary search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// The last version known to be without the change.
    without: usize,
    /// The first version known to have the change.
    with: usize,
    /// Versions that can't be tested.
    skipped: BTreeSet<usize>,
}

impl Search {
    /// Starts a search in versions 0 (without the change) to `last` (with the change).
    pub fn new(last: usize) -> Search {
        Search { without: 0, with: last, skipped: BTreeSet::new() }
    }

    /// The maximum number of versions to test if none is skipped.
    pub fn steps(&self) -> u32 {
        (self.with - self.without).next_power_of_two().trailing_zeros()
    }

    /// The version to test next: the one nearest to the middle. `None` if the search is over.
    pub fn next(&self) -> Option<usize> {
        let middle = self.without.midpoint(self.with);
        let open = (self.without + 1..self.with).filter(|version| !self.skipped.contains(version));
        open.min_by_key(|version| version.abs_diff(middle))
    }

    /// Records whether a version has the change.
    pub fn judged(&mut self, version: usize, changed: bool) {
        let end = if changed { &mut self.with } else { &mut self.without };
        *end = version;
    }

    /// Records that a version can't be tested.
    pub fn skip(&mut self, version: usize) {
        self.skipped.insert(version);
    }

    /// The versions that may have introduced the change.
    pub fn found(&self) -> RangeInclusive<usize> {
        self.without + 1..=self.with
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::Stream;

    #[test]
    fn versions_that_do_not_build_are_skipped() {
        for guilty in 1..=20 {
            let mut search = Search::new(20);
            while let Some(version) = search.next() {
                if version % 3 == 1 {
                    search.skip(version);
                } else {
                    search.judged(version, version >= guilty);
                }
            }
            let found = search.found();
            assert!(found.contains(&guilty) && found.count() <= 2, "{guilty}: {search:?}");
        }
        assert_eq!(Search::new(1).found(), 1..=1);
        assert_eq!(
            (Search::new(1).steps(), Search::new(32).steps(), Search::new(33).steps()),
            (0, 5, 6)
        );
    }

    /// The environment variable `FWIT_SEARCHES` sets the number of searches.
    #[test]
    fn the_slow_one_of_32_versions_is_found() {
        let wanted = std::env::var("FWIT_SEARCHES").ok().and_then(|n| n.parse().ok());
        let all = wanted.unwrap_or(200_u64);
        let (mut right, mut pairs) = (0, 0);
        // The change is 5 %, and so is the difference between two periods of the same version.
        let (change, noise) = (libm::log(1.05), 0.05);
        for seed in 0..all {
            let mut random = Stream::new(seed, "search", 0);
            let guilty = 1 + random.below(32) as usize;
            let mut search = Search::new(32);
            while let Some(version) = search.next() {
                let effect = if version >= guilty { change } else { 0.0 };
                let mut ratios = Vec::new();
                let mut changed = None;
                for look in LOOKS {
                    while ratios.len() < look as usize {
                        ratios.push(effect + noise * random.normal());
                    }
                    let n = ratios.len() as f64;
                    let mean = ratios.iter().sum::<f64>() / n;
                    let sd =
                        (ratios.iter().map(|r| (r - mean).powi(2)).sum::<f64>() / (n - 1.0)).sqrt();
                    changed = is_changed(Seen { mean, sd, pairs: look }, change, 5);
                    if changed.is_some() {
                        break;
                    }
                    changed = Some(mean > change / 2.0).filter(|_| look == LOOKS[LOOKS.len() - 1]);
                }
                pairs += ratios.len() as u64;
                search.judged(version, changed.unwrap());
            }
            right += u64::from(search.found() == (guilty..=guilty));
        }
        println!("{all} searches, {right} right, {} pairs each", pairs / all);
        assert!(right as f64 > 0.9 * all as f64, "{right} of {all}");
    }
}

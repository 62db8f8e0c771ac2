//! Chooses the next version to test, and narrows the range that has the change.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::VersionTestResult;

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

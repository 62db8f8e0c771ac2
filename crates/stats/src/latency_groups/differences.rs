//! Finds the operations at which two latency groups clearly differ.

use super::profile::{GroupProfile, ProfiledOperation};

/// Groups whose means differ by less than this fraction count as equally fast.
pub(super) const MIN_REPORTED_DIFFERENCE: f64 = 0.10;

/// The mean latencies of one operation in the first group and in another one.
pub(super) struct OperationMeans<'a> {
    pub name: &'a str,
    pub first_us: f64,
    pub other_us: f64,
}

/// The operations at which the first group is clearly faster, or slower, than another one.
#[derive(Default)]
pub(super) struct GroupDifferences<'a> {
    pub faster: Vec<OperationMeans<'a>>,
    pub slower: Vec<OperationMeans<'a>>,
}

impl<'a> GroupDifferences<'a> {
    pub fn find(ops: &'a [ProfiledOperation], first: &GroupProfile, other: &GroupProfile) -> Self {
        let is_clearly_below = |a: f64, b: f64| a < b * (1.0 - MIN_REPORTED_DIFFERENCE);
        let mut differences = Self::default();
        for (index, ProfiledOperation { name, .. }) in ops.iter().enumerate() {
            let (Some(first), Some(other)) = (first.ops[index], other.ops[index]) else { continue };
            let means = OperationMeans { name, first_us: first.mean_us, other_us: other.mean_us };
            if is_clearly_below(means.first_us, means.other_us) {
                differences.faster.push(means);
            } else if is_clearly_below(means.other_us, means.first_us) {
                differences.slower.push(means);
            }
        }
        differences
    }
}

//! Chooses the entry that makes room in a full list of counts.

/// The index of the rarest entry in the older half. `counts` has the oldest first.
///
/// The newer half is spared, so that a value that first appears late in a run, between many that
/// appear once, has time to become frequent.
pub(crate) fn entry_to_evict(counts: &[u64]) -> usize {
    (0..counts.len() / 2).min_by_key(|index| counts[*index]).unwrap_or_default()
}

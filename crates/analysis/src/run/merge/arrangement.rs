//! Whether merged runs took place at the same time.

/// When the merged runs took place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arrangement {
    Concurrent,
    Sequential,
}

impl Arrangement {
    pub(super) fn combine_durations(self, a_s: f64, b_s: f64) -> f64 {
        match self {
            Arrangement::Concurrent => a_s.max(b_s),
            Arrangement::Sequential => a_s + b_s,
        }
    }
}

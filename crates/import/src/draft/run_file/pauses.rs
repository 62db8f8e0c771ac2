//! Finds pauses that suggest that a file has several runs.

use fwit_quantities::units::Micros;

use crate::draft::RunDraft;

/// A shorter gap between requests is no pause between runs.
const MIN_PAUSE_S: i64 = 30;
/// A pause is also at least this many times as long as the run's typical gap.
const MIN_PAUSE_IN_TYPICAL_GAPS: i64 = 10;
/// A run is sparse if its seconds with requests have fewer than this on average.
const SPARSE_REQUESTS_PER_SECOND: u64 = 3;

/// From one second with requests to the next.
struct Gap {
    from_s: i64,
    length_s: i64,
}

/// Pauses that suggest that a file has several runs.
pub(super) struct LongPauses {
    /// The time before the first pause.
    active_before: Micros,
    count: usize,
    total: Micros,
}

impl LongPauses {
    pub(super) fn describe(&self) -> String {
        let LongPauses { active_before, count, total } = self;
        let pauses = if *count == 1 { "a pause" } else { &format!("{count} pauses") };
        format!(
            "It has {pauses} of {total} without requests: the file may have several runs, of which \
             the first is {active_before} long. Rates include the time without requests."
        )
    }
}

impl RunDraft {
    /// `None` unless long pauses make up more than a quarter of the run.
    pub(super) fn find_long_pauses(&self) -> Option<LongPauses> {
        let first = self.seconds.first_key_value()?.0;
        let last = self.seconds.last_key_value()?.0;
        let neighbours = self.seconds.keys().zip(self.seconds.keys().skip(1));
        let mut gaps =
            Vec::from_iter(neighbours.map(|(from, to)| Gap { from_s: *from, length_s: to - from }));

        let min_pause_s = MIN_PAUSE_S.max(MIN_PAUSE_IN_TYPICAL_GAPS * self.typical_gap_s(&gaps));
        gaps.retain(|gap| gap.length_s >= min_pause_s);
        let first_pause = gaps.first()?;
        let total_s: i64 = gaps.iter().map(|gap| gap.length_s).sum();
        if total_s * 4 <= last - first {
            return None;
        }
        Some(LongPauses {
            active_before: Micros::from_secs((first_pause.from_s - first + 1) as f64),
            count: gaps.len(),
            total: Micros::from_secs(total_s as f64),
        })
    }

    /// One second, unless the run is sparse: then there are long gaps between all of its requests,
    /// and their lower quartile is used.
    fn typical_gap_s(&self, gaps: &[Gap]) -> i64 {
        let is_sparse =
            self.request_count() < SPARSE_REQUESTS_PER_SECOND * self.seconds.len() as u64;
        let quartile = gaps.len() / 4;
        if !is_sparse || quartile == 0 {
            return 1;
        }
        let mut lengths = Vec::from_iter(gaps.iter().map(|gap| gap.length_s));
        lengths.sort_unstable();
        lengths[quartile]
    }
}

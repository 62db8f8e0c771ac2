//! Finds the longest outage that acknowledged writes have timed exactly.

use fwit_run_file::format::RunFile;
use fwit_run_file::leadership::WriteGap;

use super::activity::SecondActivity;
use super::gaps::MIN_GAP_S;
use crate::run::outages::{Outage, write_gaps_of_cluster};

/// The longest gap between acknowledged writes that has several silent seconds, and that ended
/// before the run did.
pub(super) fn longest_exact_outage(file: &RunFile, seconds: &[SecondActivity]) -> Option<Outage> {
    let end_s = file.window.warmup_s + file.window.measured_s;
    let is_outage = |gap: &WriteGap| {
        let inside = seconds.iter().filter(|second| second.begins_between(gap.from_s, gap.until_s));
        gap.until_s + 1.0 < end_s && inside.filter(|second| second.is_silent()).count() >= MIN_GAP_S
    };
    let length_s = |gap: &WriteGap| gap.until_s - gap.from_s;
    let gaps = write_gaps_of_cluster(file).into_iter().filter(is_outage);
    let WriteGap { from_s, until_s, .. } =
        gaps.max_by(|a, b| length_s(a).total_cmp(&length_s(b)))?;
    Some(Outage { from_s, until_s, is_writes_only: false, is_exact: true })
}

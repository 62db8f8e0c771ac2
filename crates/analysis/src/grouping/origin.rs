//! Decides whether runs come from the same occasion.

use fwit_run_file::timestamp::parse_rfc3339_to_epoch_us;

use super::levels::{level_count, levels_of};
use super::names::{RunPath, find_date};
use crate::run::view::RunView;

/// Unix time, µs. `None` if the file has none.
pub(super) fn start_time_us(run: &RunView) -> Option<i64> {
    /// Files without a start time begin in 1970.
    const EARLIEST_START_US: i64 = 1_000_000_000 * 1_000_000;
    parse_rfc3339_to_epoch_us(&run.file.started_at).filter(|us| *us > EARLIEST_START_US)
}

/// The date of a run's start, such as `2026-11-21`.
pub(super) fn start_day(run: &RunView) -> Option<&str> {
    run.file.started_at.get(.."YYYY-MM-DD".len())
}

/// Whether repeats are more than half a day apart, or else have different dates in their paths.
pub(super) fn are_from_different_days(
    repeats: &[usize],
    runs: &[&RunView],
    paths: &[String],
) -> bool {
    const HALF_DAY_US: i64 = 12 * 3_600 * 1_000_000;
    let starts = Vec::from_iter(repeats.iter().filter_map(|run| start_time_us(runs[*run])));
    match starts.iter().min().zip(starts.iter().max()) {
        Some((first, last)) => last - first > HALF_DAY_US,
        None => {
            level_count(&levels_of(repeats.iter().filter_map(|run| find_date(&paths[*run])))) > 1
        }
    }
}

/// The repeats of one sweep are numbered files in one folder, each with its own seed.
pub(super) fn are_from_different_sweeps(
    repeats: &[usize],
    runs: &[&RunView],
    paths: &[String],
) -> bool {
    let of_sweep = |run: &usize| {
        let RunPath { folders, file } = RunPath::new(&paths[*run]);
        let is_numbered = file.split_once('-')?.0.parse::<u32>().is_ok();
        (is_numbered && file.ends_with(&runs[*run].file.id))
            .then_some((folders, runs[*run].file.plan.seed))
    };
    let (folders, seeds): (Vec<_>, Vec<_>) = repeats.iter().filter_map(of_sweep).unzip();
    level_count(&levels_of(folders)) > 1 || level_count(&levels_of(&seeds)) < seeds.len()
}

//! Finds another saved run with the same settings.

use fwit_analysis::run::view::RunEndReason;
use fwit_run_file::timestamp::parse_rfc3339_to_epoch_us;

use super::card::{LibraryCard, UNKNOWN_SETTINGS};

/// The ID of the run with this setting that started closest to `started_at`, skipping `excluded`.
/// Completed runs are preferred.
pub fn nearest_run_with_settings_hash(
    cards: &[LibraryCard],
    settings_hash: u64,
    excluded: &[&str],
    started_at: &str,
) -> Option<String> {
    if settings_hash == UNKNOWN_SETTINGS {
        return None;
    }
    let matching = cards
        .iter()
        .filter(|card| card.setting == settings_hash && !excluded.contains(&card.id.as_str()));
    let started_at = parse_rfc3339_to_epoch_us(started_at).unwrap_or_default();
    let time_difference = |c: &LibraryCard| {
        parse_rfc3339_to_epoch_us(&c.started_at)
            .map_or(u64::MAX, |started| started.abs_diff(started_at))
    };
    matching
        .min_by_key(|c| (c.ended != RunEndReason::Completed, time_difference(c)))
        .map(|c| c.id.clone())
}

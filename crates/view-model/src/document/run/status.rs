//! The note that summarizes a result's checks.

use fwit_analysis::checks::{Check, CheckStatus};

use crate::document::{Block, StatusNote, hint_block};
use crate::run::checks;
use crate::tone::ColorTone;

/// Limits the list because GitHub rejects comments of more than 65,536 characters.
const MAX_LISTED_CHECKS: usize = 70;
/// A longer list is folded.
pub(super) const MAX_EXPANDED_CHECKS: usize = 3;

/// A summary of the checks, with each check as a reason, worst first. `None` if there are only
/// default checks and all of them passed.
pub fn checks_summary_note(all: &[Check]) -> Option<Block> {
    if all
        .iter()
        .all(|check| check.kind.applies_to_every_run() && check.status == CheckStatus::Passed)
    {
        return None;
    }
    let mut sorted: Vec<&Check> = all.iter().collect();
    sorted
        .sort_by_key(|check| std::cmp::Reverse((check.is_failed_fault_injection(), check.status)));
    let item = |check: &&Check| Block::Check(check.status, checks::describe_check(check));
    let mut reasons: Vec<Block> = sorted.iter().take(MAX_LISTED_CHECKS).map(item).collect();
    if let Some(more @ 1..) = all.len().checked_sub(MAX_LISTED_CHECKS) {
        reasons.push(hint_block(format!("and {more} more")));
    }
    let worst = all.iter().map(|check| check.status).max()?;
    let line = checks::summarize_checks(all);
    let is_expanded = matches!(worst, CheckStatus::NotChecked | CheckStatus::Failed)
        && all.len() <= MAX_EXPANDED_CHECKS;
    Some(Block::Note(StatusNote {
        tone: worst.into(),
        line,
        reasons,
        is_expanded,
        ..StatusNote::default()
    }))
}

impl From<CheckStatus> for ColorTone {
    fn from(status: CheckStatus) -> ColorTone {
        match status {
            CheckStatus::Passed => ColorTone::Good,
            CheckStatus::Inconclusive => ColorTone::Plain,
            CheckStatus::NotChecked => ColorTone::Warn,
            CheckStatus::Failed => ColorTone::Bad,
        }
    }
}

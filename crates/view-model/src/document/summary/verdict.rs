//! The verdict that ends a run's summary.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus, overall_status};
use fwit_analysis::run::view::RunView;

use crate::document::{Block, TextStyle};
use crate::run::checks;
use crate::run::checks::serious_failure::SeriousFailure;
use crate::run::unlimited_failures::UnlimitedFailures;

/// The thresholds that were met, the verdict, and the checks that did not pass, worst first.
pub fn verdict_blocks(run: &RunView) -> Vec<Block> {
    let (mut met, mut open): (Vec<&Check>, Vec<&Check>) =
        run.file.checks.iter().partition(|check| check.status == CheckStatus::Passed);
    met.retain(|check| check.kind == CheckKind::Threshold);
    open.sort_by_key(|check| std::cmp::Reverse(check.status));

    let item = |check: &Check| Block::Check(check.status, checks::describe_check(check));
    let mut blocks = Vec::from_iter(met.into_iter().map(item));
    blocks.push(verdict_line(run));
    blocks.extend(open.into_iter().map(item));
    blocks
}

fn verdict_line(run: &RunView) -> Block {
    let all = &run.file.checks;
    let status = overall_status(all);
    let label = match status {
        CheckStatus::Passed => "Passed",
        CheckStatus::Inconclusive => "Inconclusive",
        CheckStatus::NotChecked => "Not fully checked",
        CheckStatus::Failed => "Failed",
    };
    let mut line = format!("{label}. {}", checks::summarize_checks(all));
    if let Some(failure) = SeriousFailure::find(all) {
        line += &format!(" {}", failure.describe());
    } else if status == CheckStatus::Passed
        && let Some(failures) = UnlimitedFailures::find(run)
    {
        line += &format!(" {}", failures.describe());
    }
    let style = if status == CheckStatus::Failed { TextStyle::Error } else { TextStyle::Verdict };
    Block::Text(style, line)
}

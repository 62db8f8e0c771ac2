//! What qualifies a run's figures: its caveats, its checks, and the health of the measurement.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::view::{HealthVerdict, RunView};
use fwit_run_file::warning::WarningKind;

use crate::document::{Block, Cause, Caveats, StatusNote, hint_block, text_block};
use crate::number_format::format_count_with_noun;
use crate::page::share_link_messages::omitted_data_message;
use crate::run::browser_limit::describe_browser_limit;
use crate::run::selection::time_origin_s;
use crate::run::stickiness::stickiness_note;
use crate::run::{checks, messages, node_status, subscribers};
use crate::tone::ColorTone;

/// Limits the list because GitHub rejects comments of more than 65,536 characters.
const MAX_LISTED_CHECKS: usize = 70;
/// A longer list is folded.
const MAX_EXPANDED_CHECKS: usize = 3;

pub(in crate::document) fn list_caveats(run: &RunView) -> Caveats {
    let health = &run.file.health;
    let mut caveats = Caveats::default();
    caveats.add(Cause::Browser, describe_browser_limit(&[run]));
    if is_doubtful(health.verdict) && run.file.source.is_none() {
        let (_, reason) = messages::run_health_label_and_reason(run);
        caveats.add(Cause::Timing, reason);
    }
    let import_warnings = run.file.source.iter().flat_map(|source| &source.warnings);
    caveats
        .add(Cause::IncompleteFiles, join_sentences(import_warnings.chain(&run.warnings).cloned()));
    caveats.add(Cause::UndecidedChecks, describe_undecided_checks(run));
    caveats.add(Cause::StaleReads, describe_allowed_stale_reads(run));
    caveats.add(Cause::Events, describe_delivery_problem(run));
    caveats.add(Cause::Stickiness, stickiness_note(run));
    caveats.add(Cause::LateResponses, messages::late_responses_note(run));
    if let Some(hint) = health.warning(WarningKind::ConnectTime) {
        caveats.add(Cause::ConnectTime, hint.text.clone());
    }
    if !run.file.left_out.is_empty() {
        caveats.add(Cause::Link, omitted_data_message(&run.file.left_out));
    }
    caveats
}

fn is_doubtful(verdict: HealthVerdict) -> bool {
    matches!(verdict, HealthVerdict::Doubtful | HealthVerdict::ClientLimited)
}

fn join_sentences(sentences: impl Iterator<Item = String>) -> Option<String> {
    sentences.reduce(|line, next| line + " " + &next)
}

fn describe_undecided_checks(run: &RunView) -> Option<String> {
    let unchecked = run.file.checks.iter().filter(|check| check.status == CheckStatus::NotChecked);
    let unchecked =
        unchecked.take(MAX_EXPANDED_CHECKS).map(|check| checks::describe_check(check) + ".");
    join_sentences(unchecked.chain(describe_skipped_checks(run)))
}

fn describe_skipped_checks(run: &RunView) -> Option<String> {
    let skipped = &run.file.capacity.as_ref()?.skipped_checks;
    let names = Vec::from_iter(skipped.iter().map(|name| format!("“{name}”")));
    (!names.is_empty())
        .then(|| format!("A capacity search skips these checks: {}.", names.join(", ")))
}

fn describe_allowed_stale_reads(run: &RunView) -> Option<String> {
    let results = run.file.verification.as_ref()?;
    let allowed = results.stale_read_count().saturating_sub(results.forbidden_stale_read_count());
    let reads = format_count_with_noun(allowed, "read");
    (allowed > 0).then(|| format!("{reads} returned a stale value where the protocol allows that."))
}

fn describe_delivery_problem(run: &RunView) -> Option<String> {
    // With `verify`, the list of checks has the events.
    if run.file.checks.iter().any(|check| check.kind == CheckKind::EventsDelivered) {
        return None;
    }
    let (tone, line) = subscribers::event_delivery_summary(run)?;
    matches!(tone, ColorTone::Warn | ColorTone::Bad).then_some(line)
}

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

pub(in crate::document) fn health_note(run: &RunView) -> Block {
    let health = &run.file.health;
    let tone = if is_doubtful(health.verdict) { ColorTone::Warn } else { ColorTone::Plain };
    let (prefix, line) = messages::run_health_label_and_reason(run);
    let rest = |reason: &String| reason.strip_prefix(&line).unwrap_or(reason).trim().to_owned();
    let warnings = health.limits.iter().chain(&health.timing_warnings);
    let mut reasons: Vec<Block> = warnings.map(rest).map(text_block).collect();
    let hints = health
        .hints
        .iter()
        .map(rest)
        .chain(messages::describe_marked_disturbances(&health.annotations, time_origin_s(&[run])));
    reasons.extend(hints.map(hint_block));
    Block::Note(StatusNote {
        tone,
        prefix,
        line,
        reasons,
        health: Some(health.verdict.name()),
        is_expanded: false,
    })
}

/// One line per node; nothing for a run with one node.
pub(in crate::document) fn node_status_blocks(run: &RunView, is_starting: bool) -> Vec<Block> {
    match node_status::node_status_rows(run, is_starting) {
        (lines, _) if lines.len() < 2 => Vec::new(),
        (lines, 0) => vec![Block::Nodes(lines)],
        (lines, more) => vec![Block::Nodes(lines), hint_block(format!("and {more} more nodes"))],
    }
}

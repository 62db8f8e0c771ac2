//! The first blocks of a run, which its result and its live view share.

use fwit_quantities::units::three_digits;
use fwit_report::checks::{Check, CheckKind, CheckStatus};
use fwit_report::run::view::{Capacity, HealthVerdict, Measure, RunView};

use super::{Block, Control, Note, Tile, Tone, hint, note, text};
use crate::figure::{self, count, percent};
use crate::table::other_outcomes;
use crate::table::{Column, cell, failures};
use crate::{capacity, checks, nodes, sentence, subscribers};

/// The most checks that are listed. GitHub rejects comments of more than 65,536 characters.
const MAX_LISTED_CHECKS: usize = 70;

/// What went wrong, the checks, the events, and the health of the measurement: one line each.
pub(super) fn verdicts(run: &RunView) -> Vec<Block> {
    let mut blocks: Vec<Block> =
        run.headlines.iter().map(|line| note(Tone::Bad, line, Vec::new())).collect();
    blocks.extend(check_list(&run.checks));
    let skipped = run.capacity.iter().flat_map(|capacity| &capacity.skipped_checks);
    let skipped: Vec<String> = skipped.map(|name| format!("“{name}”")).collect();
    if !skipped.is_empty() {
        let line = format!("A capacity search skips these checks: {}.", skipped.join(", "));
        blocks.push(note(Tone::Plain, line, Vec::new()));
    }
    // With `verify`, the list of checks has the events.
    let is_checked = run.checks.iter().any(|check| check.kind == CheckKind::EventsDelivered);
    if let Some((tone, line)) = subscribers::summary(run).filter(|_| !is_checked) {
        blocks.push(note(tone, line, Vec::new()));
    }
    blocks.extend(run.source.is_none().then(|| health(run)));
    blocks
}

/// The verdict, with all checks as its reasons, the worst first. `None` if there are only the
/// checks that every run has, and they passed.
pub fn check_list(all: &[Check]) -> Option<Block> {
    if all.iter().all(|check| check.kind.is_default() && check.status == CheckStatus::Passed) {
        return None;
    }
    let mut sorted: Vec<&Check> = all.iter().collect();
    sorted.sort_by_key(|check| std::cmp::Reverse((check.is_failed_fault(), check.status)));
    let item = |check: &&Check| Block::Check(check.status, checks::description(check));
    let mut reasons: Vec<Block> = sorted.iter().take(MAX_LISTED_CHECKS).map(item).collect();
    if let Some(more @ 1..) = all.len().checked_sub(MAX_LISTED_CHECKS) {
        reasons.push(hint(format!("and {more} more")));
    }
    let worst = all.iter().map(|check| check.status).max()?;
    let (line, is_open) = (checks::summary(all), worst == CheckStatus::NotChecked);
    Some(Block::Note(Note { tone: worst.into(), line, reasons, is_open, ..Note::default() }))
}

impl From<CheckStatus> for Tone {
    fn from(status: CheckStatus) -> Tone {
        match status {
            CheckStatus::Passed => Tone::Good,
            CheckStatus::Inconclusive => Tone::Plain,
            CheckStatus::NotChecked => Tone::Warn,
            CheckStatus::Failed => Tone::Bad,
        }
    }
}

fn health(run: &RunView) -> Block {
    let health = &run.health;
    let has_problem = run.checks.iter().any(|c| c.is_problem() && c.kind != CheckKind::Threshold);
    let tone = match health.verdict {
        // A more important warning is above it.
        _ if !run.headlines.is_empty() || has_problem => Tone::Plain,
        HealthVerdict::Doubtful | HealthVerdict::ClientLimited => Tone::Warn,
        HealthVerdict::Healthy if !run.is_simulated() => Tone::Good,
        _ => Tone::Plain,
    };
    let (word, line) = sentence::verdict_line(health, run.is_simulated());
    let rest = |reason: &String| reason.strip_prefix(&line).unwrap_or(reason).trim().to_owned();
    let warnings = health.limits.iter().chain(&health.signs);
    let mut reasons: Vec<Block> = warnings.map(rest).map(text).collect();
    let hints = health.hints.iter().map(rest).chain(sentence::marked(&health.annotations));
    reasons.extend(hints.map(hint));
    reasons.push(Block::Control(Control::Remedies));
    Block::Note(Note {
        tone,
        word,
        line,
        reasons,
        health: Some(health.verdict.name()),
        is_open: false,
    })
}

/// One line per node; nothing for a run with one node.
pub(super) fn nodes(run: &RunView, is_starting: bool) -> Vec<Block> {
    match nodes::lines(run, is_starting) {
        (lines, _) if lines.len() < 2 => Vec::new(),
        (lines, 0) => vec![Block::Nodes(lines)],
        (lines, more) => vec![Block::Nodes(lines), hint(format!("and {more} more nodes"))],
    }
}

fn tile(name: &'static str, value: String, unit: &'static str, note: String) -> Tile {
    Tile { name, value, unit, note, tone: Tone::Plain }
}

/// The main numbers.
pub fn tiles(run: &RunView) -> Block {
    let total = &run.total;
    let value = |column| super::Cell::from(cell(column, total, Measure::Cluster)).text;
    let (mean, max) = figure::mean_and_max(&total.cluster);
    let (tone, kinds) = match total.errors() {
        0 => (Tone::Plain, "none".into()),
        _ => (Tone::Bad, failures(total)),
    };
    let kinds = kinds + &other_outcomes(total);
    Block::Tiles(vec![
        tile("Throughput", value(Column::Rate), "/s", figure::counted(total.answers(), "answer")),
        tile("p50 latency", value(Column::Percentile(0)), "ms", format!("mean {mean} ms")),
        tile("p99 latency", value(Column::Percentile(3)), "ms", format!("max {max} ms")),
        Tile { tone, ..tile("Errors", count(total.errors()), "", kinds) },
    ])
}

/// The main numbers at the capacity. Those of the whole search mix all rates.
pub(super) fn tiles_at(found: &Capacity) -> Option<Block> {
    let step = capacity::step_at(found)?;
    let at = format!("in the step with {} requests/s", three_digits(step.rate_per_s));
    Some(Block::Tiles(vec![
        tile("Throughput", three_digits(step.answers_per_s), "/s", at.clone()),
        tile("p50 latency", figure::ms(step.p50_us as f64), "ms", at.clone()),
        tile("p99 latency", figure::ms(step.p99_us as f64), "ms", at.clone()),
        tile("Late or failed", percent(step.late), "", at),
    ]))
}

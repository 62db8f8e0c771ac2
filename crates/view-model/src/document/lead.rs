//! The blocks at the top of a run's document, shared by the result and the live view.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::view::{CapacityResult, HealthVerdict, Measure, RunView};

use super::{Block, MetricTile, PageControl, StatusNote, hint_block, note_block, text_block};
use crate::number_format::{self, format_integer, format_percent};
use crate::run::table_cells::format_non_error_outcomes;
use crate::run::table_cells::{StatColumn, format_error_summary, latency_table_cell};
use crate::run::{capacity, checks, messages, node_status, subscribers};
use crate::tone::ColorTone;
use fwit_analysis::run::view::Percentile;

/// Limits the list because GitHub rejects comments of more than 65,536 characters.
const MAX_LISTED_CHECKS: usize = 70;
/// A longer list would push the charts off the first screen.
const MAX_EXPANDED_CHECKS: usize = 3;

/// What comes before the headline if the browser limited one of the runs.
pub(super) fn browser_limit_blocks(runs: &[&RunView]) -> Vec<Block> {
    let Some(line) = crate::run::browser_limit::describe_browser_limit(runs) else {
        return Vec::new();
    };
    vec![note_block(ColorTone::Warn, line, Vec::new()), Block::Control(PageControl::LighterLoad)]
}

/// Splits notes into the warnings, folded into one line, and the others.
pub(super) fn split_warnings(blocks: Vec<Block>) -> (Option<Block>, Vec<Block>) {
    let (mut warnings, mut others) = (Vec::new(), Vec::new());
    for block in blocks {
        match block {
            Block::Note(note) if matches!(note.tone, ColorTone::Warn | ColorTone::Bad) => {
                warnings.push(note);
            }
            other => others.push(other),
        }
    }
    (super::fold_notes(warnings), others)
}

/// One line each for problems, checks, subscriber events and the health of the measurement.
pub(super) fn status_notes(run: &RunView) -> Vec<Block> {
    // The verdict of a run with a fault already reports its outage.
    let has_fault_verdict = crate::run::verdict::describe_faults(run).is_some();
    let is_repeated = |line: &String| {
        has_fault_verdict && run.outages.iter().any(|outage| outage.to_warning() == *line)
    };
    let headlines = run.headlines.iter().filter(|line| !is_repeated(line));
    let mut blocks: Vec<Block> =
        headlines.map(|line| note_block(ColorTone::Bad, line, Vec::new())).collect();
    let has_headline = !blocks.is_empty();
    // A cleanup that passed is no reason to list all checks.
    let is_passed_cleanup =
        |check: &Check| check.kind == CheckKind::Cleanup && check.status == CheckStatus::Passed;
    let (cleanup, others): (Vec<Check>, Vec<Check>) =
        run.file.checks.iter().cloned().partition(is_passed_cleanup);
    match (checks_summary_note(&others), cleanup.first()) {
        (None, Some(cleanup)) => blocks.push(note_block(
            ColorTone::Plain,
            format!("Cleanup: {}.", cleanup.detail),
            Vec::new(),
        )),
        _ => blocks.extend(checks_summary_note(&run.file.checks)),
    }
    blocks.extend(
        crate::run::stickiness::stickiness_note(run)
            .map(|line| note_block(ColorTone::Plain, line, Vec::new())),
    );
    let verification = run.file.verification.as_ref();
    if let Some(count @ 1..) =
        verification.map(|v| v.stale_read_count().saturating_sub(v.forbidden_stale_read_count()))
    {
        let reads = number_format::format_count_with_noun(count, "read");
        let line = format!("{reads} returned a stale value where the protocol allows that.");
        blocks.push(note_block(ColorTone::Warn, line, Vec::new()));
    }
    let skipped = run.file.capacity.iter().flat_map(|capacity| &capacity.skipped_checks);
    let skipped: Vec<String> = skipped.map(|name| format!("“{name}”")).collect();
    if !skipped.is_empty() {
        let line = format!("A capacity search skips these checks: {}.", skipped.join(", "));
        blocks.push(note_block(ColorTone::Plain, line, Vec::new()));
    }
    // With `verify`, the list of checks has the events.
    let is_checked = run.file.checks.iter().any(|check| check.kind == CheckKind::EventsDelivered);
    if let Some((tone, line)) = subscribers::event_delivery_summary(run).filter(|_| !is_checked) {
        blocks.push(note_block(tone, line, Vec::new()));
    }
    blocks.extend(run.file.source.is_none().then(|| health_note(run, has_headline)));
    blocks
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

fn health_note(run: &RunView, has_headline: bool) -> Block {
    let health = &run.file.health;
    let has_problem = run
        .file
        .checks
        .iter()
        .any(|c| c.is_failed_or_unchecked() && c.kind != CheckKind::Threshold);
    let tone = match health.verdict {
        HealthVerdict::Doubtful | HealthVerdict::ClientLimited => ColorTone::Warn,
        // A more important warning is above it.
        _ if has_headline || has_problem => ColorTone::Plain,
        HealthVerdict::Healthy if !run.is_simulated() => ColorTone::Good,
        _ => ColorTone::Plain,
    };
    let (prefix, line) = messages::run_health_label_and_reason(run);
    let rest = |reason: &String| reason.strip_prefix(&line).unwrap_or(reason).trim().to_owned();
    let warnings = health.limits.iter().chain(&health.timing_warnings);
    let mut reasons: Vec<Block> = warnings.map(rest).map(text_block).collect();
    let hints = health
        .hints
        .iter()
        .map(rest)
        .chain(messages::describe_marked_disturbances(&health.annotations));
    reasons.extend(hints.map(hint_block));
    reasons.push(Block::Control(PageControl::Remedies));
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
pub(super) fn node_status_blocks(run: &RunView, is_starting: bool) -> Vec<Block> {
    match node_status::node_status_rows(run, is_starting) {
        (lines, _) if lines.len() < 2 => Vec::new(),
        (lines, 0) => vec![Block::Nodes(lines)],
        (lines, more) => vec![Block::Nodes(lines), hint_block(format!("and {more} more nodes"))],
    }
}

fn plain_tile(name: &'static str, value: String, unit: &'static str, note: String) -> MetricTile {
    MetricTile { name, value, unit, note, tone: ColorTone::Plain }
}

/// Throughput, p50, p99 and errors.
pub fn key_metric_tiles(run: &RunView) -> Block {
    let total = &run.total;
    let value =
        |column| super::TableCell::from(latency_table_cell(column, total, Measure::Cluster)).text;
    let (mean, max) = number_format::format_mean_and_max(&total.cluster);
    let (tone, kinds) = match total.errors() {
        0 => (ColorTone::Plain, "none".into()),
        _ => (ColorTone::Bad, format_error_summary(total)),
    };
    // The chart also shows the warm-up, whose latencies may be far higher.
    let in_warmup =
        run.seconds.iter().filter(|second| f64::from(second.t_s) < run.file.window.warmup_s + 1.0);
    let is_higher = in_warmup
        .filter_map(|second| second.cluster_us)
        .any(|[_, p99]| u64::from(p99) > 2 * total.cluster.max_us);
    let warmup = if is_higher { ", excluding the slower warm-up" } else { "" };
    let responses = if total.cluster.censored.is_some() { " of those with a response" } else { "" };
    let kinds = kinds + &format_non_error_outcomes(total);
    Block::Tiles(vec![
        plain_tile(
            "Throughput",
            value(StatColumn::Rate),
            "/s",
            number_format::format_count_with_noun(total.successes(), "successful request"),
        ),
        plain_tile(
            "p50 latency",
            value(StatColumn::Percentile(Percentile::P50)),
            "ms",
            format!("mean {mean} ms{responses}"),
        ),
        plain_tile(
            "p99 latency",
            value(StatColumn::Percentile(Percentile::P99)),
            "ms",
            format!("max {max} ms{warmup}"),
        ),
        MetricTile { tone, ..plain_tile("Errors", format_integer(total.errors()), "", kinds) },
    ])
}

/// The key metrics at capacity. The totals of the whole search would mix all rates.
pub(super) fn capacity_metric_tiles(search: &CapacityResult) -> Option<Block> {
    let step = capacity::step_near_capacity(search)?;
    let caption = match search.sustained_step() {
        Some(_) => "in the sustained step".into(),
        None => format!("at {} requests/s", capacity::format_rate(step.rate_per_s)),
    };
    Some(Block::Tiles(vec![
        plain_tile(
            "Throughput",
            capacity::format_rate(step.delivered_per_s()),
            "/s",
            caption.clone(),
        ),
        plain_tile(
            "p50 latency",
            number_format::format_ms(step.p50_us as f64),
            "ms",
            caption.clone(),
        ),
        plain_tile(
            "p99 latency",
            number_format::format_ms(step.p99_us as f64),
            "ms",
            caption.clone(),
        ),
        plain_tile("Late or failed", format_percent(step.late), "", caption),
    ]))
}

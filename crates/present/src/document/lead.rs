//! The first blocks of a run, which its result and its live view share.

use fwit_quantities::units::three_digits;
use fwit_report::run::view::{Capacity, HealthVerdict, Measure, RunView, ThresholdResult};

use super::{Block, Control, Note, Tile, Tone, hint, note, text};
use crate::figure::{self, count, percent};
use crate::table::{Column, cell, failures};
use crate::{capacity, nodes, sentence};

/// The most thresholds that are listed. GitHub rejects comments of more than 65,536 characters.
const THRESHOLDS_MAX: usize = 50;

/// What went wrong, the thresholds, and the health of the measurement: one line each.
pub(super) fn verdicts(run: &RunView) -> Vec<Block> {
    let headlines = run.headlines.iter().map(|line| note(Tone::Bad, line, Vec::new()));
    let health = run.source.is_none().then(|| health(run));
    headlines.chain(thresholds(&run.thresholds)).chain(health).collect()
}

/// The results of thresholds, failed ones first.
pub fn thresholds(all: &[ThresholdResult]) -> Option<Block> {
    let (failed, line) = sentence::thresholds(all)?;
    let with = |pass| all.iter().filter(move |threshold| threshold.pass == pass);
    let check = |t: &ThresholdResult| {
        let ended = if t.stopped { "; it ended the run" } else { "" };
        Block::Check(t.pass, format!("{}: {}{ended}", t.text, t.words))
    };
    let sorted = [Some(false), None, Some(true)].into_iter().flat_map(with);
    let mut checks: Vec<Block> = sorted.take(THRESHOLDS_MAX).map(check).collect();
    if all.len() > THRESHOLDS_MAX {
        checks.push(hint(format!("{} more are in the run's file.", all.len() - THRESHOLDS_MAX)));
    }
    let tone = match with(Some(true)).next() {
        _ if failed => Tone::Bad,
        Some(_) => Tone::Good,
        None => Tone::Plain,
    };
    Some(note(tone, line, checks))
}

fn health(run: &RunView) -> Block {
    let health = &run.health;
    let tone = match health.verdict {
        // A more important warning is above it.
        _ if !run.headlines.is_empty() => Tone::Plain,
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
    Block::Note(Note { tone, word, line, reasons, health: Some(health.verdict.name()) })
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

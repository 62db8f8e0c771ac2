//! The note on the health of the measurement.

use fwit_analysis::run::view::{HealthVerdict, RunView};

use crate::document::{Block, StatusNote, hint_block, text_block};
use crate::run::disturbances::describe_marked_disturbances;
use crate::run::messages;
use crate::run::time_origin::time_origin_s;
use crate::tone::ColorTone;

pub(super) fn is_doubtful(verdict: HealthVerdict) -> bool {
    matches!(verdict, HealthVerdict::Doubtful | HealthVerdict::ClientLimited)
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
        .chain(describe_marked_disturbances(&health.annotations, time_origin_s(&[run])));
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

//! The blocks that show the results of a run's correctness checks.

use std::collections::BTreeSet;

use fwit_analysis::checks::{CheckStatus, overall_status};
use fwit_analysis::run::view::{
    EventImpact, ReadVerification, RunView, VerificationFinding, VerificationResult,
};
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::faults::RollingStep;

use super::block::note_block;
use super::chart_blocks::chart_block;
use super::table::table_row;
use super::{
    Block, DocumentTable, MetricTile, PageControl, TableCell, TextStyle, hint_block, number_column,
    text_block, text_column,
};
use crate::number_format::{format_count_with_noun, format_integer};
use crate::run::facts::describe_memory_growth;
use crate::run::faults::{self, rolling_steps};
use crate::run::nodes::describe_leadership;
use crate::run::{subscribers, verification};
use crate::tone::ColorTone;

/// Of the timeline of a contradiction, CSS pixels.
const TIMELINE_AXIS_HEIGHT: f64 = 60.0;
const TIMELINE_ROW_HEIGHT: f64 = 44.0;
const MAX_FINDINGS_IN_TEXT: usize = 5;

pub(super) fn correctness_blocks(run: &RunView) -> Vec<Block> {
    let Some(results) = &run.file.verification else { return Vec::new() };
    let mut blocks = vec![correctness_tiles(results)];
    blocks.extend(contradiction_blocks(run, results));
    for sentence in verification::describe_verification(results) {
        let is_failure = sentence.reports_failure(&run.file.checks);
        let style = if is_failure { TextStyle::Error } else { TextStyle::Plain };
        blocks.push(Block::Text(style, sentence.text));
    }
    if results.reads.iter().any(|r| r.stale + r.foreign + r.refused + r.unchecked > 0) {
        blocks.push(checked_reads_table(&results.reads));
    }

    let status = overall_status(run.file.checks.iter().filter(|check| check.kind.is_correctness()));
    if status == CheckStatus::Passed && run.event_impacts.is_empty() {
        blocks.push(hint_block(
            "No node failed in this run. Clusters lose data mostly during faults, so check with \
             one too.",
        ));
    }

    let (allowed, violations): (Vec<_>, Vec<_>) =
        results.findings.iter().partition(|finding| finding.is_allowed);
    blocks.push(findings_table("Findings: the first of each kind", &violations));
    let label = "Stale reads that are allowed";
    blocks.push(Block::Collapsible(label.into(), vec![findings_table(label, &allowed)]));
    blocks
}

/// The sentence and the timeline of each contradiction. All but the first are folded.
fn contradiction_blocks(run: &RunView, results: &VerificationResult) -> Vec<Block> {
    let elections =
        Vec::from_iter(run.file.leadership.iter().flat_map(|history| history.elections()));
    let histories = results.linearizable.iter().flat_map(|found| &found.contradictions);
    let mut first = Vec::new();
    let mut others = Vec::new();
    for (index, history) in histories.enumerate() {
        let clients = BTreeSet::from_iter(history.operations.iter().map(|op| op.client)).len();
        let rows = if elections.is_empty() { clients } else { clients + 1 };
        let height = TIMELINE_AXIS_HEIGHT + TIMELINE_ROW_HEIGHT * rows as f64;
        let blocks = if index == 0 { &mut first } else { &mut others };
        blocks.push(text_block(verification::describe_contradiction(history)));
        blocks
            .push(chart_block(height, verification::operation_timeline_chart(history, &elections)));
        blocks.push(Block::Control(PageControl::Contradiction(index)));
    }
    first.push(Block::Collapsible("More contradictions".into(), others));
    first
}

/// Three separate verdicts. Each says so if nothing was checked for it.
fn correctness_tiles(results: &VerificationResult) -> Block {
    let tile = |name, found: u64, checked: u64, noun: &str| match (found, checked) {
        (0, 0) => MetricTile {
            tone: ColorTone::Warn,
            ..MetricTile::new(name, "", "?".into(), "not checked")
        },
        _ => MetricTile::from_failures(name, found, &format_count_with_noun(checked, noun)),
    };
    let lost = results.missing + results.outdated;
    let (rolled_back, keys) = results.linearizable.as_ref().map_or((0, 0), |l| (l.broken, l.keys));
    let sum = |count: fn(&ReadVerification) -> u64| results.reads.iter().map(count).sum();
    Block::Tiles(vec![
        tile("Keys with a lost write", lost, results.present + lost, "key"),
        tile("Keys whose value was rolled back", rolled_back, keys, "key"),
        tile(
            "Stale reads that break a guarantee",
            sum(|reads| reads.broken),
            sum(|reads| reads.checked),
            "read",
        ),
    ])
}

fn checked_reads_table(reads: &[ReadVerification]) -> Block {
    let rows = reads.iter().map(|r| {
        let age = |us: u64| if r.stale > 0 { Micros(us).to_string() } else { "–".into() };
        table_row![
            &r.op,
            &r.node,
            format_integer(r.checked),
            TableCell::from_failure_count(r.stale),
            age(r.stale_mean_us as u64),
            age(r.stale_max_us),
            format_integer(r.foreign),
            TableCell::from_failure_count(r.refused),
            format_integer(r.unchecked),
        ]
    });
    let mut heads = vec![
        text_column("operation"),
        text_column("served by"),
        number_column("checked"),
        number_column("stale"),
    ];
    heads.extend(
        ["stale by (mean)", "stale by (most)", "unknown value", "refused value", "not checked"]
            .map(|h| number_column(h).with_hide_priority(1)),
    );
    DocumentTable::new("Reads checked under load", heads, rows.collect()).into_block()
}

fn findings_table(label: &str, findings: &[&VerificationFinding]) -> Block {
    let rows = findings.iter().map(|f| {
        let by = f.client.map_or_else(|| "read-back".into(), |client| format!("client {client}"));
        let tone = if f.is_allowed { ColorTone::Plain } else { ColorTone::Bad };
        let violation = TableCell {
            tooltip: Some(f.message.clone()),
            ..TableCell::with_tone(verification::violation_label(f.kind), tone)
        };
        let read = format!("{} at {}, {}", f.op, f.node, Micros(f.at_us));
        let write = f.acknowledged.as_ref();
        let write = write.map(|w| format!("{} at {}, {}", w.op, w.node, Micros(w.at_us)));
        table_row![violation, &f.key, write.unwrap_or_else(|| "–".into()), read, by, &f.message]
    });
    let heads =
        [("what", 0), ("key", 0), ("acknowledged", 0), ("read", 0), ("by", 2), ("found", 1)];
    let heads =
        heads.map(|(name, hide_priority)| text_column(name).with_hide_priority(hide_priority));
    DocumentTable {
        max_brief_rows: Some(MAX_FINDINGS_IN_TEXT),
        ..DocumentTable::new(label, heads.into(), rows.collect())
    }
    .into_block()
}

/// The blocks that show what happened in the cluster during a run.
pub(super) fn cluster_event_blocks(run: &RunView) -> Vec<Block> {
    let sentences = run.file.leadership.iter().flat_map(describe_leadership);
    let memory = run.file.vitals.iter().flat_map(describe_memory_growth);
    let mut blocks: Vec<Block> = sentences.chain(memory).map(text_block).collect();
    if !run.event_impacts.is_empty() {
        blocks.push(event_impacts_table(&run.event_impacts));
        blocks.push(hint_block(
            "Before and after are up to 30 s each. The cluster has recovered when three seconds \
             together reach 90 % of the rate before.",
        ));
    }
    blocks
}

fn event_impacts_table(events: &[EventImpact]) -> Block {
    let row = |event: &EventImpact| {
        table_row![
            &event.description,
            faults::format_event_time_range(event),
            faults::format_range_metrics(event.before.as_ref()),
            faults::format_range_metrics(event.during.as_ref()),
            faults::format_range_metrics(event.after.as_ref()),
            faults::recovery_label(event),
        ]
    };
    let headers = vec![
        text_column("what"),
        text_column("when"),
        text_column("before").with_hide_priority(2),
        text_column("during").with_hide_priority(1),
        text_column("after").with_hide_priority(3),
        text_column("recovered"),
    ];
    DocumentTable::new("What happened", headers, events.iter().map(row).collect()).into_block()
}

/// The blocks that show what a run's subscribers received.
pub(super) fn subscriber_blocks(run: &RunView) -> Vec<Block> {
    let mut blocks = Vec::new();
    // Files of other tools can't show whether events were lost.
    if run.file.source.is_none() && !run.file.subscribers.list.is_empty() {
        blocks.extend(subscribers::event_delivery_summary(run).map(|delivery| {
            let tone = if delivery.has_problem { ColorTone::Warn } else { ColorTone::Plain };
            note_block(tone, delivery.line, Vec::new())
        }));
        blocks.extend(
            subscribers::describe_event_delivery(&run.file.subscribers).into_iter().map(text_block),
        );
    }
    let rows = run.file.subscribers.list.iter().map(|s| {
        table_row![
            &s.node,
            format_integer(s.received),
            TableCell::from_failure_count(s.lost),
            format_integer(s.duplicates),
            format_integer(s.reordered),
            format_integer(s.disconnects.into()),
            format_three_significant_digits(s.down_s),
            s.last_error.as_deref().unwrap_or("none"),
        ]
    });
    let mut heads = vec![text_column("node")];
    heads.extend(["received", "lost", "duplicates", "reordered", "disconnects"].map(number_column));
    heads.extend([number_column("down").with_unit("s"), text_column("last error")]);
    blocks.push(DocumentTable::new("Events by subscriber", heads, rows.collect()).into_block());
    blocks
}

/// A row per node.
pub(super) fn rolling_table(run: &RunView) -> Option<Block> {
    let time = |us: Option<u64>| us.map_or_else(|| "–".into(), |us| Micros(us).to_string());
    let row = |step: &RollingStep| {
        let role = if step.was_leader { " (leader)" } else { "" };
        let downtime = Some(step.downtime_us).filter(|us| *us > 0);
        let cells = [
            time(downtime),
            time(step.outage_us),
            format_integer(step.errors),
            time(step.p50_before_us),
            time(step.p50_after_us),
        ];
        (format!("{}{role}", step.node), cells.into())
    };
    let rows: Vec<_> = rolling_steps(run).map(row).collect();
    let headers =
        ["downtime", "write outage", "errors", "p50 before", "p50 after"].map(|name| (name, ""));
    (!rows.is_empty()).then(|| {
        DocumentTable::from_named_rows("Steps of the rolling fault", "node", &headers, rows)
            .into_block()
    })
}

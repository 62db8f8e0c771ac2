//! The blocks about what happened during a run: leaders, faults, checks, subscribers, browsers.

use std::collections::BTreeSet;

use fwit_quantities::units::{Micros, three_digits};
use fwit_report::checks::{CheckStatus, verdict};
use fwit_report::run::view::{FindingFile, ReadsFile, RunView};

use super::table::row;
use super::{Block, Cell, Control, Style, Table, Tone, hint, note, number, picture, text, words};
use crate::figure::count;
use crate::verification::{self, Sign};
use crate::{browsers, contradiction, happened, subscribers, vitals};

pub(super) fn episodes(run: &RunView) -> Vec<Block> {
    let sentences = run.leadership.iter().flat_map(happened::leadership);
    let sentences = sentences.chain(happened::redirect_tax(run)).chain(vitals::sentences(run));
    let mut blocks: Vec<Block> = sentences.map(text).collect();
    if !run.episodes.is_empty() {
        let rows = run.episodes.iter().map(|e| {
            let [before, during, after] =
                [e.before, e.during, e.after].map(|s| happened::stretch(s.as_ref()));
            row![&e.words, happened::time(e), before, during, after, happened::recovery(e)]
        });
        let heads = [
            ("what", 0),
            ("when", 0),
            ("before", 2),
            ("during", 1),
            ("after", 3),
            ("recovered", 0),
        ]
        .map(|(name, spare)| words(name).spare(spare));
        blocks.push(Table::new("What happened", heads.into(), rows.collect()).block());
        blocks.push(hint(
            "Before and after are up to 30 s each. The cluster has recovered when three seconds \
             together reach 90 % of the rate before.",
        ));
    }
    blocks
}

pub(super) fn correctness(run: &RunView) -> Vec<Block> {
    let Some(checked) = &run.verification else { return Vec::new() };
    let mut blocks = Vec::new();
    let found = checked.linearizable.iter().flat_map(|l| &l.contradictions);
    let mut drawn = found.enumerate().map(|(i, c)| {
        let clients = c.operations.iter().map(|op| op.client).collect::<BTreeSet<_>>().len();
        let chart = picture(60.0 + 44.0 * clients as f64, contradiction::chart(c));
        [text(contradiction::sentence(c)), chart, Block::Control(Control::Contradiction(i))]
    });
    blocks.extend(drawn.next().into_iter().flatten());
    blocks.push(Block::Fold("More contradictions".into(), drawn.flatten().collect()));
    blocks.extend(verification::sentences(checked).into_iter().map(|(sign, words)| {
        Block::Text(if sign == Sign::Bad { Style::Wrong } else { Style::Plain }, words)
    }));
    if checked.reads.iter().any(|r| r.stale + r.foreign + r.refused + r.unjudged > 0) {
        blocks.push(reads(&checked.reads));
    }
    let status = verdict(run.checks.iter().filter(|check| check.kind.is_correctness()));
    if status == CheckStatus::Passed && run.episodes.is_empty() {
        blocks.push(hint("No node failed in this run. Clusters lose data mostly during faults, so check with one too."));
    }
    let (allowed, violations): (Vec<_>, Vec<_>) =
        checked.findings.iter().partition(|f| f.is_allowed);
    blocks.push(findings("Findings: the first of each kind", &violations));
    let label = "Stale reads that are allowed";
    blocks.push(Block::Fold(label.into(), vec![findings(label, &allowed)]));
    blocks
}

fn reads(reads: &[ReadsFile]) -> Block {
    let rows = reads.iter().map(|r| {
        let age = |us: u64| if r.stale > 0 { Micros(us).to_string() } else { "–".into() };
        row![
            &r.op,
            &r.node,
            count(r.checked),
            Cell::failures(r.stale),
            age(r.stale_mean_us as u64),
            age(r.stale_max_us),
            count(r.foreign),
            Cell::failures(r.refused),
            count(r.unjudged),
        ]
    });
    let mut heads =
        vec![words("operation"), words("answered by"), number("checked"), number("stale")];
    heads.extend(
        ["stale by (mean)", "stale by (most)", "unknown value", "refused value", "not checked"]
            .map(|h| number(h).spare(1)),
    );
    Table::new("Reads checked under load", heads, rows.collect()).block()
}

fn findings(label: &str, findings: &[&FindingFile]) -> Block {
    let rows = findings.iter().map(|f| {
        let by = f.client.map_or_else(|| "read-back".into(), |client| format!("client {client}"));
        let tone = if f.is_allowed { Tone::Plain } else { Tone::Bad };
        let what = Cell {
            why: Some(f.words.clone()),
            ..Cell::toned(verification::violation(f.what), tone)
        };
        let read = format!("{} at {}, {}", f.op, f.node, Micros(f.at_us));
        let write = f.acknowledged.as_ref();
        let write = write.map(|w| format!("{} at {}, {}", w.op, w.node, Micros(w.at_us)));
        row![what, &f.key, write.unwrap_or_else(|| "–".into()), read, by, &f.words]
    });
    let heads =
        [("what", 0), ("key", 0), ("acknowledged", 0), ("read", 0), ("by", 2), ("found", 1)];
    let heads = heads.map(|(name, spare)| words(name).spare(spare));
    Table { brief_rows: Some(5), ..Table::new(label, heads.into(), rows.collect()) }.block()
}

pub(super) fn subscribers(run: &RunView) -> Vec<Block> {
    let mut blocks = Vec::new();
    // Files of other tools can't show whether events were lost.
    if run.source.is_none() && !run.subscribers.list.is_empty() {
        blocks.extend(subscribers::summary(run).map(|(tone, line)| note(tone, line, Vec::new())));
        blocks.extend(subscribers::sentences(&run.subscribers).into_iter().map(text));
    }
    let rows = run.subscribers.list.iter().map(|s| {
        row![
            &s.node,
            count(s.received),
            Cell::failures(s.lost),
            count(s.duplicates),
            count(s.reordered),
            count(s.disconnects.into()),
            three_digits(s.down_s),
            s.trouble.as_deref().unwrap_or("none"),
        ]
    });
    let mut heads = vec![words("node")];
    heads.extend(["received", "lost", "duplicates", "reordered", "disconnects"].map(number));
    heads.extend([number("down").unit("s"), words("last error")]);
    blocks.push(Table::new("Events by subscriber", heads, rows.collect()).block());
    blocks
}

pub(super) fn browsers(run: &RunView) -> Vec<Block> {
    let rows = browsers::rows(run).into_iter().map(|b| {
        let name = Cell { why: Some(b.about), ..b.name.into() };
        let notes = Cell::toned(b.says, if b.doubt { Tone::Bad } else { Tone::Plain });
        let [p50, p99] = b.service;
        row![name, b.rate, b.errors, b.in_flight, p50, p99, b.began, notes]
    });
    let mut heads =
        vec![words("browser"), number("answers/s"), number("errors"), number("in flight")];
    heads.extend(["service p50", "p99"].map(|name| number(name).unit("ms")));
    heads.extend([number("began").unit("s"), words("notes")]);
    let table = Table::new("Browsers", heads, rows.collect());
    browsers::sentences(run).into_iter().map(text).chain([table.block()]).collect()
}

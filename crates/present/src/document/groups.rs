//! The blocks about latency groups: the finding, a table of the groups, and the evidence.

use fwit_chart::number::fixed;
use fwit_report::run::view::{LatencyGroupsView, RunView};

use super::table::row;
use super::{Block, Cell, Style, Table, number, text, words};
use crate::figure::{count, ms};

pub(super) fn of_run(run: &RunView) -> Vec<Block> {
    if run.clients.is_empty() { Vec::new() } else { finding("this run", &run.latency_groups) }
}

/// The groups of one of several runs, below its name.
pub(super) fn named(name: &str, run: &RunView) -> Vec<Block> {
    if run.clients.is_empty() {
        return Vec::new();
    }
    [vec![Block::Text(Style::Heading, name.into())], finding(name, &run.latency_groups)].concat()
}

fn finding(name: &str, groups: &LatencyGroupsView) -> Vec<Block> {
    let mut blocks = vec![Block::Text(Style::Lead, groups.headline.clone())];
    blocks.extend(groups.sentences.iter().map(text));
    blocks.extend(groups.found().then(|| means(name, groups)));
    blocks.push(Block::Fold("Evidence".into(), evidence(name, groups)));
    blocks
}

fn means(name: &str, view: &LatencyGroupsView) -> Block {
    let mut heads = vec![words("operation")];
    for group in &view.groups {
        let place = if group.place.is_empty() { "unknown nodes" } else { &group.place };
        let who = format!("{}, {} on {place}: mean", group.name, group.clients.len());
        heads.extend([number(&who).unit("ms"), number("answers").spare(1)]);
    }
    heads.extend((view.groups.len() == 2).then(|| number("second ÷ first")));
    let rows = view.ops.iter().enumerate().map(|(i, op)| {
        let means: Vec<_> = view.groups.iter().map(|g| g.ops.get(i).copied().flatten()).collect();
        let most = means.iter().flatten().map(|mean| mean.mean_us).fold(0.0, f64::max);
        let mut cells = row![op];
        for (colour, mean) in means.iter().enumerate() {
            cells.extend(mean.map_or(row!["–", "0"], |mean| {
                let bar = Some((mean.mean_us / most, colour));
                row![Cell { bar, ..ms(mean.mean_us).into() }, count(mean.count)]
            }));
        }
        match means.as_slice() {
            [Some(a), Some(b)] if a.mean_us > 0.0 => {
                cells.push(fixed(b.mean_us / a.mean_us, 2).into());
            }
            [_, _] => cells.push("–".into()),
            _ => {}
        }
        cells
    });
    Table::new(format!("Latency groups of {name}"), heads, rows.collect()).block()
}

fn evidence(name: &str, groups: &LatencyGroupsView) -> Vec<Block> {
    let mut blocks: Vec<Block> = groups.evidence.iter().map(|e| text(&e.words)).collect();
    blocks.extend(groups.rank_correlation.zip(groups.correlation).map(|(rank, plain)| {
        let (rank, plain) = (fixed(rank, 2), fixed(plain, 2));
        text(format!("Correlation of the clients’ read and write means: {rank} (Spearman), {plain} (Pearson)."))
    }));
    let rows = groups.requests.iter().map(|r| {
        let labels = r.labels.iter().map(|l| format!("{} {:.2}", l.name, l.eta_squared));
        row![&r.op, count(r.count), &r.words, labels.collect::<Vec<_>>().join(", ")]
    });
    let heads = vec![
        words("operation"),
        number("answers"),
        words("its requests"),
        words("share explained"),
    ];
    blocks.push(
        Table::new(format!("Groups among the requests of {name}"), heads, rows.collect()).block(),
    );
    blocks
}

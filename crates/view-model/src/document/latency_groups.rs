//! Document blocks about latency groups: the finding, a table of the groups, and the evidence.

use fwit_analysis::run::view::{LatencyGroupsView, RunView};
use fwit_chart::number::format_fixed;

use super::table::table_row;
use super::{Block, DocumentTable, TableCell, TextStyle, number_column, text_block, text_column};
use crate::number_format::{format_integer, format_ms};

pub(super) fn run_group_blocks(run: &RunView) -> Vec<Block> {
    if run.clients.is_empty() {
        Vec::new()
    } else {
        finding_blocks("this run", &run.latency_groups)
    }
}

/// The latency groups of one of several runs, under a heading with the run's name.
pub(super) fn group_blocks_with_heading(name: &str, run: &RunView) -> Vec<Block> {
    if run.clients.is_empty() {
        return Vec::new();
    }
    [vec![Block::Text(TextStyle::Heading, name.into())], finding_blocks(name, &run.latency_groups)]
        .concat()
}

fn finding_blocks(name: &str, groups: &LatencyGroupsView) -> Vec<Block> {
    let mut blocks = vec![Block::Text(TextStyle::Lead, groups.headline.clone())];
    blocks.extend(groups.details.iter().map(text_block));
    blocks.extend(groups.has_multiple_groups().then(|| group_means_table(name, groups)));
    blocks.push(Block::Collapsible("Evidence".into(), evidence_blocks(name, groups)));
    blocks
}

fn group_means_table(name: &str, view: &LatencyGroupsView) -> Block {
    let mut heads = vec![text_column("operation")];
    for group in &view.groups {
        let location = if group.place.is_empty() { "unknown nodes" } else { &group.place };
        let heading = format!("{}, {} on {location}: mean", group.name, group.clients.len());
        heads.extend([
            number_column(&heading).with_unit("ms"),
            number_column("successful").with_hide_priority(1),
        ]);
    }
    heads.extend((view.groups.len() == 2).then(|| number_column("second ÷ first")));
    let rows = view.ops.iter().enumerate().map(|(i, op)| {
        let means: Vec<_> = view.groups.iter().map(|g| g.ops.get(i).copied().flatten()).collect();
        let max_mean_us = means.iter().flatten().map(|mean| mean.mean_us).fold(0.0, f64::max);
        let mut cells = table_row![op];
        for (color, mean) in means.iter().enumerate() {
            cells.extend(mean.map_or(table_row!["–", "0"], |mean| {
                let bar =
                    Some((mean.mean_us / max_mean_us, color + crate::charts::FIRST_GROUP_COLOR));
                table_row![
                    TableCell { bar, ..format_ms(mean.mean_us).into() },
                    format_integer(mean.count)
                ]
            }));
        }
        match means.as_slice() {
            [Some(a), Some(b)] if a.mean_us > 0.0 => {
                cells.push(format_fixed(b.mean_us / a.mean_us, 2).into());
            }
            [_, _] => cells.push("–".into()),
            _ => {}
        }
        cells
    });
    DocumentTable::new(format!("Latency groups of {name}"), heads, rows.collect()).into_block()
}

fn evidence_blocks(name: &str, groups: &LatencyGroupsView) -> Vec<Block> {
    let mut blocks: Vec<Block> =
        groups.evidence.iter().map(|e| text_block(&e.description)).collect();
    blocks.extend(groups.rank_correlation.zip(groups.correlation).map(|(spearman, pearson)| {
let spearman = format_fixed(spearman, 2);
let pearson = format_fixed(pearson, 2);
        text_block(format!("Correlation of the clients’ read and write means: {spearman} (Spearman), {pearson} (Pearson)."))
    }));
    let rows = groups.requests.iter().map(|r| {
        let labels = r.labels.iter().map(|l| format!("{} {:.2}", l.name, l.eta_squared));
        table_row![
            &r.op,
            format_integer(r.count),
            &r.description,
            labels.collect::<Vec<_>>().join(", ")
        ]
    });
    let heads = vec![
        text_column("operation"),
        number_column("successful"),
        text_column("its requests"),
        text_column("share explained"),
    ];
    blocks.push(
        DocumentTable::new(format!("Groups among the requests of {name}"), heads, rows.collect())
            .into_block(),
    );
    blocks
}

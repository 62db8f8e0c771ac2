//! Document blocks about latency groups: the finding, a table of the groups, and the evidence.

use fwit_analysis::run::view::{LatencyGroupsView, RunView};
use fwit_chart::number::format_fixed;

use super::table::table_row;
use super::{Block, DocumentTable, TableCell, TextStyle, number_column, text_block, text_column};
use crate::number_format::{format_integer, format_ms};

/// Groups of clients leave the first two colours to compared runs.
const FIRST_GROUP_COLOR: usize = 2;

/// A sample says more about its requests. Groups of clients are not in it, so they stay, unless
/// they may be only the clients that happened to get the slow requests.
fn lacks_findings(run: &RunView) -> bool {
    let has_other_groups =
        run.latency_groups.has_multiple_groups() && run.file.explanations.slow.is_none();
    run.clients.is_empty()
        || !run.file.sample.is_empty() && !run.client_groups.has_groups() && !has_other_groups
}

pub(super) fn run_group_blocks(run: &RunView) -> Vec<Block> {
    if lacks_findings(run) { Vec::new() } else { finding_blocks("this run", &run.latency_groups) }
}

/// The latency groups of one of several runs, under a heading with the run's name.
pub(super) fn group_blocks_with_heading(name: &str, run: &RunView) -> Vec<Block> {
    if lacks_findings(run) {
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
    let mut headers = vec![text_column("operation")];
    for group in &view.groups {
        let location = if group.place.is_empty() { "unknown nodes" } else { &group.place };
        let heading = format!("{}, {} on {location}: mean", group.name, group.clients.len());
        headers.push(number_column(&heading).with_unit("ms"));
        headers.push(number_column("successful").with_hide_priority(1));
    }
    if view.groups.len() == 2 {
        headers.push(number_column("second ÷ first"));
    }
    let rows = (0..view.ops.len()).map(|op| operation_row(view, op));
    DocumentTable::new(format!("Latency groups of {name}"), headers, rows.collect()).into_block()
}

/// Each group's mean and count for the operation with this index, and the ratio of two groups.
fn operation_row(view: &LatencyGroupsView, op: usize) -> Vec<TableCell> {
    let means =
        Vec::from_iter(view.groups.iter().map(|group| group.ops.get(op).copied().flatten()));
    let max_mean_us = means.iter().flatten().map(|mean| mean.mean_us).fold(0.0, f64::max);
    let mut cells = table_row![&view.ops[op]];
    for (group, mean) in means.iter().enumerate() {
        let Some(mean) = mean else {
            cells.extend(table_row!["–", "0"]);
            continue;
        };
        let bar = Some((mean.mean_us / max_mean_us, FIRST_GROUP_COLOR + group));
        cells.push(TableCell { bar, ..format_ms(mean.mean_us).into() });
        cells.push(format_integer(mean.count).into());
    }
    match means.as_slice() {
        [Some(first), Some(second)] if first.mean_us > 0.0 => {
            cells.push(format_fixed(second.mean_us / first.mean_us, 2).into());
        }
        [_, _] => cells.push("–".into()),
        _ => {}
    }
    cells
}

fn evidence_blocks(name: &str, groups: &LatencyGroupsView) -> Vec<Block> {
    let mut blocks: Vec<Block> =
        groups.evidence.iter().map(|e| text_block(&e.description)).collect();
    if let (Some(spearman), Some(pearson)) = (groups.rank_correlation, groups.correlation) {
        blocks.push(text_block(format!(
            "Correlation of the clients’ read and write means: {} (Spearman), {} (Pearson).",
            format_fixed(spearman, 2),
            format_fixed(pearson, 2)
        )));
    }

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

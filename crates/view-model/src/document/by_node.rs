//! The section with a run's statistics by node.

use fwit_analysis::run::view::{Measure, RunView, StatsRow};

use super::stats_table::{latency_table, overhead_mark_legend};
use super::table::table_row;
use super::{Block, DocumentTable, hint_block, number_column, text_column};
use crate::number_format::format_integer;

/// More unused nodes are only counted.
const MAX_NAMED_NODES: usize = 6;

pub(super) fn by_node_blocks(run: &RunView, measure: Measure) -> Vec<Block> {
    if run.file.source.is_some() && run.file.nodes.len() < 2 {
        return Vec::new();
    }
    let (rows, unused_note) = used_nodes_and_unused_note(&run.by_node);
    let mut blocks = Vec::new();
    if rows.iter().any(|row| row.last_hop_outcomes.is_some()) {
        blocks.push(load_by_node_table(&rows));
    }
    blocks.push(latency_table(run, &["node"], &rows, measure).into_block());
    if run.total.redirected > 0 {
        blocks.push(hint_block(
            "Latencies, and the filter by node, count a request at the node that it contacted \
             first.",
        ));
    }
    let both = latency_table(run, &["operation", "node"], &run.by_op_node, measure);
    blocks.push(Block::Collapsible("By operation and node".into(), vec![both.into_block()]));
    blocks.extend(unused_note.map(hint_block));
    blocks.extend(overhead_mark_legend(run, &run.by_op_node, measure));
    blocks
}

fn load_by_node_table(rows: &[StatsRow]) -> Block {
    let cells = |row: &StatsRow| {
        let last = row.at_last_hop();
        table_row![
            row.node.clone().unwrap_or_default(),
            format_integer(last.successes()),
            format_integer(last.errors()),
            format_integer(row.issued)
        ]
    };
    let mut headers = vec![text_column("node")];
    headers.extend(["served", "failed there", "contacted first"].map(number_column));
    DocumentTable::new("Load by node", headers, rows.iter().map(cells).collect()).into_block()
}

/// The nodes that received requests, and a sentence about the others.
fn used_nodes_and_unused_note(nodes: &[StatsRow]) -> (Vec<StatsRow>, Option<String>) {
    let was_requested =
        |row: &&StatsRow| row.issued + row.completed > 0 || row.at_last_hop().issued > 0;
    let (requested, others): (Vec<&StatsRow>, Vec<&StatsRow>) =
        nodes.iter().partition(was_requested);
    let names: Vec<&str> = others.iter().filter_map(|row| row.node.as_deref()).collect();
    let note = match names.len() {
        0 => None,
        1..=MAX_NAMED_NODES => Some(format!("No requests went to {}.", names.join(", "))),
        n => Some(format!("{n} other nodes got no requests.")),
    };
    (requested.into_iter().cloned().collect(), note)
}

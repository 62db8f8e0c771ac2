//! The figures of a run's summary in the terminal.

use fwit_analysis::run::view::{
    Measure, Percentile, PercentileVisibility, RunView, StatsRow, percentile_visibility,
};

use crate::document::error_messages::error_messages_table;
use crate::document::flows::flow_blocks;
use crate::document::rough_legend::add_rough_value_legend;
use crate::document::run::node_strip::node_status_blocks;
use crate::document::stats_table::{column_header, latency_table_with_columns};
use crate::document::status_counts::describe_status_counts;
use crate::document::{Block, ColumnHeader, hint_block, text_block};
use crate::run::error_advice::advice_for_run;
use crate::run::table_cells::StatColumn;

const COLUMNS: [StatColumn; 8] = [
    StatColumn::Count,
    StatColumn::Rate,
    StatColumn::Mean,
    StatColumn::Percentile(Percentile::P50),
    StatColumn::Percentile(Percentile::P95),
    StatColumn::Percentile(Percentile::P99),
    StatColumn::Max,
    StatColumn::Errors,
];

pub(super) fn figure_blocks(run: &RunView) -> Vec<Block> {
    let table = latency_table_with_columns(
        run,
        &["operation"],
        &run.by_op,
        Measure::Cluster,
        &COLUMNS,
        &terminal_header,
    );
    let mut blocks = vec![table.into_block()];
    blocks.extend(run.by_op.iter().any(lacks_p99).then(min_samples_hint));
    blocks.extend(flow_blocks(run));
    add_rough_value_legend(&mut blocks);
    blocks.extend(describe_status_counts(run).map(text_block));
    let nodes =
        node_status_blocks(run, false).into_iter().flat_map(|block| block.to_label_value_pairs());
    blocks.extend(nodes.map(|(name, text)| text_block(format!("{name}: {text}"))));
    if !run.file.errors.is_empty() {
        blocks.push(error_messages_table(&Vec::from_iter(&run.file.errors), 0));
        blocks.extend(advice_for_run(&run.file).into_iter().map(text_block));
    }
    blocks
}

/// A narrow terminal keeps the throughput, the percentiles and the errors.
fn terminal_header(column: StatColumn) -> ColumnHeader {
    column_header(column).with_hide_priority(match column {
        StatColumn::Mean => 3,
        StatColumn::Count => 2,
        StatColumn::Max => 1,
        _ => 0,
    })
}

fn lacks_p99(row: &StatsRow) -> bool {
    row.cluster.count > 0 && row.cluster.percentile_us_if_enough_samples(Percentile::P99).is_none()
}

fn min_samples_hint() -> Block {
    let [p99, p95] = [Percentile::P99, Percentile::P95].map(min_samples_for);
    hint_block(format!("A p99 needs {p99} successful requests, and a p95 needs {p95}."))
}

/// The smallest number of samples with which a percentile is shown.
fn min_samples_for(percentile: Percentile) -> u64 {
    let mut samples = 1;
    while percentile_visibility(percentile.quantile(), samples) == PercentileVisibility::Hidden {
        samples += 1;
    }
    samples
}

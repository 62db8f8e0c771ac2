//! The tables that compare the groups for each single operation.

use fwit_analysis::judgement::Metric;

use super::Compared;
use super::main_table::metrics_table;
use crate::document::Block;

pub(super) fn operation_metrics<'a>(compared: &'a Compared) -> impl Iterator<Item = &'a Metric> {
    compared.figures.table.metrics.iter().filter(|metric| metric.operation().is_some())
}

pub(super) fn operation_tables(compared: &Compared) -> Block {
    let option = |metric: &Metric| {
        let table = metrics_table(compared, &metric.name, std::slice::from_ref(metric));
        (metric.name.clone(), vec![table.into_block()])
    };
    Block::Alternatives("Operation", operation_metrics(compared).map(option).collect())
}

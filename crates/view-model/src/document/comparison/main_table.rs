//! The one table of a comparison's summary. Each cell has one number.

mod groups;
mod line_ends;
mod pair;
mod side_by_side;
mod sweep;

use fwit_analysis::judgement::Metric;

use self::groups::{group_headers, group_lines};
use self::sweep::{sweep_headers, sweep_line};
use super::metrics::tails_of;
use super::{Compared, Shape};
use crate::document::DocumentTable;

/// The unit of rates. Headings spell it out where it would stand alone.
const PER_SECOND: &str = "/s";
const PER_SECOND_IN_WORDS: &str = "per second";

pub(super) fn main_table(compared: &Compared) -> DocumentTable {
    let table = compared.figures.table;
    if compared.shape == Shape::Pair && !table.is_of_capacities() {
        return pair::operations_table(compared);
    }
    let mut metrics = compared.board_metrics.clone();
    let tail = tails_of(table).next_back().filter(|_| compared.shape == Shape::Ranking);
    let named = compared.named_metrics().filter(|metric| !metric.counts_failures());
    for metric in tail.into_iter().chain(named) {
        if !metrics.contains(metric) {
            metrics.insert(metrics.partition_point(Metric::is_latency), metric.clone());
        }
    }
    metrics_table(compared, "By group", &metrics)
}

/// A sweep of one or two groups has one line for each row. Otherwise, each group in each row has a
/// line, with its changes against the baseline.
pub(super) fn metrics_table(compared: &Compared, label: &str, metrics: &[Metric]) -> DocumentTable {
    let table = if compared.shape == Shape::Sweep && compared.figures.styles.len() <= 2 {
        let rows = 0..compared.grouping().rows.len();
        let lines = rows.map(|row| sweep_line(compared, row, metrics));
        DocumentTable::new(label, sweep_headers(compared, metrics), lines.collect())
    } else {
        DocumentTable::new(label, group_headers(compared, metrics), group_lines(compared, metrics))
    };
    table.without_empty_columns()
}

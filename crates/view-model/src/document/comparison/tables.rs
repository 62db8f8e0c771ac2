//! The table with the metrics of each compared run.

use fwit_analysis::run::compare::{MetricAcrossRuns, RunComparison};

use crate::comparison::change::ChangeDescription;
use crate::document::{Block, DocumentTable, TableCell, number_column, text_column};
use crate::run::table_cells::format_compared_metric;

/// Each run after the first has its change and that change's confidence interval.
pub(super) fn metrics_table(
    c: &RunComparison,
    label: &str,
    should_include: impl Fn(&MetricAcrossRuns) -> bool,
) -> Block {
    let mut heads = vec![text_column("metric")];
    for (index, run) in c.runs.iter().enumerate() {
        heads.push(number_column(&run.label));
        heads.extend(["change", "95 % CI"].map(number_column).into_iter().filter(|_| index > 0));
    }
    let rows = c.metrics.iter().filter(|metric| should_include(metric)).map(|metric| {
        let op = metric.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
        // Programs read these metrics' names from JSON, so they can't be renamed there.
        let name = match metric.id.as_str() {
            "concurrency" => "requests in flight",
            "waiting" => "waiting for a connection",
            _ => &metric.name,
        };
        let cells = (0..c.runs.len()).flat_map(|run| {
            let judged =
                metric.changes.get(run).and_then(Option::as_ref).map(|change| &change.judged);
            let changes = ChangeDescription::cells(judged).into_iter().filter(move |_| run > 0);
            [format_compared_metric(metric, run).into()].into_iter().chain(changes)
        });
        [TableCell::from(op + name)].into_iter().chain(cells).collect()
    });
    DocumentTable::new(label, heads, rows.collect()).without_empty_columns().into_block()
}

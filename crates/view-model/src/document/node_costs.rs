//! What a load has cost the nodes: one line for each summary, and the tables behind it.

use fwit_analysis::judgement::{Metric, Statistic};
use fwit_analysis::run::node_costs::{NodeCosts, NodeFigure};
use fwit_analysis::run::view::RunView;
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::statistic::NodeStatistic;
use fwit_quantities::units::{capitalize, format_three_significant_digits};

use super::table::table_row;
use super::{Block, DocumentTable, number_column, text_block, text_column};
use crate::comparison::figures::Figures;
use crate::run::subscribers::has_delivered_all_events;

/// The line has no room for more of a protocol's own metrics.
const MAX_FIGURES: usize = 6;

/// `None` for a figure that only the tables have. `value` may be that of several variants.
fn describe_figure(statistic: NodeStatistic, name: &str, value: &str) -> Option<String> {
    match statistic {
        NodeStatistic::BusiestCpu => Some(format!("CPU {value} cores at the busiest node")),
        NodeStatistic::LargestMemory => Some(format!("memory up to {value} MB")),
        NodeStatistic::PerRequest | NodeStatistic::Max => Some(format!("{name} {value}")),
        NodeStatistic::CpuPerRequest | NodeStatistic::PerSecond | NodeStatistic::Mean => None,
    }
}

/// Lost events have their caveat.
fn finish_line(mut parts: Vec<String>, runs: &[&RunView]) -> Option<Block> {
    if !runs.is_empty() && runs.iter().all(|run| has_delivered_all_events(run)) {
        let text = "no event lost";
        parts.push(if parts.is_empty() { capitalize(text) } else { text.into() });
    }
    (!parts.is_empty()).then(|| text_block(format!("{}.", parts.join(", "))))
}

/// `None` if nothing of it was measured.
pub(super) fn line_of_run(run: &RunView) -> Option<Block> {
    finish_line(describe_costs(run), &[run])
}

/// For a summary that has its own line on events.
pub(super) fn line_without_events(run: &RunView) -> Option<Block> {
    finish_line(describe_costs(run), &[])
}

fn describe_costs(run: &RunView) -> Vec<String> {
    let costs = NodeCosts::new(&run.file);
    let describe = |NodeFigure { statistic, name, value }| {
        let text = describe_figure(statistic, &name, &format_three_significant_digits(value))?;
        let is_memory = statistic == NodeStatistic::LargestMemory;
        Some(match is_memory.then(|| costs.memory_growth()).flatten() {
            Some(ratio) => format!("{text} ({} during the run)", format_ratio_short(ratio)),
            None => text,
        })
    };
    let figures = NodeCosts::figures_of_run(run).into_iter().filter_map(describe);
    let mut parts = Vec::from_iter(figures.take(MAX_FIGURES));
    let reported = costs.further_metrics();
    let protocol = run.file.plan.cluster.custom.as_ref().filter(|_| run.file.left_out.is_empty());
    let wanted = protocol.iter().flat_map(|it| &it.vitals).flat_map(|it| it.metrics.keys());
    let missing = wanted.filter(|name| reported.iter().all(|series| series.name != **name));
    parts.extend(missing.map(|name| format!("“{name}” not reported by any node")));
    parts
}

/// It has both values of a pair, and otherwise their range.
pub(super) fn line_of_comparison(figures: &Figures, whole_runs: &[&RunView]) -> Option<Block> {
    let (rows, groups) = (figures.table.cells.len(), figures.styles.len());
    let describe = |metric: Metric| {
        let Statistic::OfNodes(statistic) = metric.statistic else { return None };
        let cells = (0..rows).flat_map(|row| (0..groups).map(move |group| (row, group)));
        let values = cells.map(|(row, group)| figures.value(row, group, &metric));
        let values = values.map(|it| it.typical.or(it.is_rounded_to_zero.then_some(0.0)));
        let mut values: Vec<f64> = values.collect::<Option<_>>()?;
        let is_pair = (rows, groups) == (1, 2);
        if !is_pair {
            values.sort_by(f64::total_cmp);
        }
        let [first, last] =
            [values.first()?, values.last()?].map(|it| format_three_significant_digits(*it));
        let text = match is_pair {
            true => format!("{first} → {last}"),
            false if first == last => first,
            false => format!("{first}–{last}"),
        };
        describe_figure(statistic, &metric.name, &text)
    };
    let parts = node_metrics(figures).into_iter().filter_map(describe).take(MAX_FIGURES);
    finish_line(parts.collect(), whole_runs)
}

pub(super) fn node_metrics(figures: &Figures) -> Vec<Metric> {
    let all = figures.table.parts().flat_map(|part| &part.metrics);
    all.filter(|metric| matches!(metric.statistic, Statistic::OfNodes(_))).cloned().collect()
}

pub(super) fn table_of_run(run: &RunView) -> Block {
    let row = |it: NodeFigure| table_row![it.name, format_three_significant_digits(it.value)];
    let rows = NodeCosts::figures_of_run(run).into_iter().map(row).collect();
    DocumentTable::new(
        "Cost of the load",
        vec![text_column("in the measured time"), number_column("value")],
        rows,
    )
    .into_block()
}

/// One line for each metric at each load. Each group after the first has its change.
pub(super) fn table_of_comparison(figures: &Figures) -> Block {
    let rows = &figures.table.grouping.rows;
    let mut headers = vec![super::ColumnHeader { is_never_cut: true, ..text_column("metric") }];
    for (group, style) in figures.styles.iter().enumerate() {
        headers.push(number_column(&style.name));
        if group > 0 {
            headers.extend([number_column("change"), super::table::interval_column("95 % CI")]);
        }
    }
    let mut lines = Vec::new();
    for metric in node_metrics(figures) {
        for (row, of_row) in rows.iter().enumerate() {
            let load = if rows.len() > 1 { format!(", {}", of_row.label) } else { String::new() };
            let mut cells = vec![format!("{}{load}", metric.name).into()];
            for group in 0..figures.styles.len() {
                cells.push(figures.value_cell(row, group, &metric));
                if group > 0 {
                    cells.extend(figures.text_change_cells(row, group, &metric));
                }
            }
            lines.push(cells);
        }
    }
    DocumentTable::new("Reported by the nodes", headers, lines).without_empty_columns().into_block()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_missing_metric_is_named_beside_any_number_of_others() {
        let names = Vec::from_iter((0..=MAX_FIGURES).map(|index| format!("queue {index}")));
        let series = |name| json!({ "name": name, "is_counter": false, "values": [3.0] });
        let wanted = names.iter().map(String::as_str).chain(["absent"]).map(|name| (name, "q"));
        let mut run = sample_run_view("a", 1.0);
        let node = json!({
            "node": "n1", "cpu": [null], "memory_bytes": [null], "tasks": [null], "open_files": [null],
            "metrics": Vec::from_iter(names.iter().map(series)),
        });
        let vitals = json!({ "t_s": [run.file.window.warmup_s], "nodes": [node] });
        let protocol = json!({
            "title": "API", "operations": [],
            "vitals": { "path": "/metrics", "metrics": Value::from_iter(wanted) },
        });
        run.file.vitals = Some(serde_json::from_value(vitals).unwrap());
        run.file.plan.cluster.custom = Some(serde_json::from_value(protocol).unwrap());
        let parts = describe_costs(&run);
        assert_eq!(parts[MAX_FIGURES..], ["“absent” not reported by any node"]);
    }
}

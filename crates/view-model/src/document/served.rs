//! Bars of each node's share of the requests.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::RunView;
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};

use super::chart_blocks::{bars_block, padded_height};
use super::section::new_section;
use super::{Section, SectionLayout};
use crate::comparison::compared_runs::RunStyle;
use crate::run::node_names::shorten_name;
use crate::run::node_traffic::{has_last_hops, may_forward, traffic_by_node};

/// The room beside the main table, CSS pixels. The shares of more nodes are only in the diagram.
const MAX_ASIDE_HEIGHT: f64 = 190.0;

/// Each node's share of the successful requests. Repeats have the same style, and count together.
pub(super) fn served_section(
    runs: &[&RunView],
    styles: &[RunStyle],
    selection: &RunSelection,
) -> Section {
    let heading = if runs.iter().any(|run| may_forward(run)) {
        "Requests received"
    } else {
        "Requests served"
    };
    let bars = served_bars(runs, styles).filter(|rows| rows.len() > 1 && has_last_hops(selection));
    let chart = bars.map(|rows| BarChart { title: heading.into(), rows });
    let block = chart.filter(|chart| padded_height(chart) <= MAX_ASIDE_HEIGHT).map(bars_block);
    new_section(SectionLayout::Aside, "served", heading, Vec::from_iter(block))
}

/// One row for each node, with one bar for each style. `None` unless all runs have the same nodes.
fn served_bars(runs: &[&RunView], styles: &[RunStyle]) -> Option<Vec<BarRow>> {
    let nodes = &runs.first()?.file.nodes;
    let has_same_nodes = |run: &&RunView| {
        run.file.nodes.iter().map(|node| &node.name).eq(nodes.iter().map(|node| &node.name))
    };
    if !runs.iter().all(has_same_nodes) {
        return None;
    }

    let mut rows = Vec::new();
    for (index, node) in nodes.iter().enumerate() {
        let leads_in_all = runs.iter().all(|run| run.file.nodes[index].leads == Some(true));
        let role = if leads_in_all { " (leader)" } else { "" };
        rows.push(BarRow { name: format!("{}{role}", shorten_name(&node.name)), bars: Vec::new() });
    }

    let styled = Vec::from_iter(runs.iter().zip(styles));
    for repeats in styled.chunk_by(|(_, a), (_, b)| a == b) {
        let mut served = vec![0.0; nodes.len()];
        for (run, _) in repeats {
            for (sum, traffic) in served.iter_mut().zip(traffic_by_node(run)?) {
                *sum += traffic.served;
            }
        }
        let total = Some(served.iter().sum::<f64>()).filter(|total| *total > 0.0)?;
        let (_, style) = repeats[0];
        for (row, count) in rows.iter_mut().zip(served) {
            row.bars.push(Bar {
                series: if runs.len() > 1 { style.name.clone() } else { String::new() },
                value: count / total,
                text: format!("{:.0}\u{202f}%", 100.0 * count / total),
                color: style.color(),
                style: BarStyle::Solid,
            });
        }
    }
    Some(rows)
}

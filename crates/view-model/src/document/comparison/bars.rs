//! The bar chart of one metric of a comparison.

use fwit_analysis::judgement::Metric;
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;

use super::ranking::ranked_groups;
use super::{BASELINE, Compared, ONLY_ROW, Shape};
use crate::charts::groups::ChartedGroups;
use crate::comparison::change::capitalize_metric;
use crate::comparison::compared_runs::MAX_NAMED_GROUPS;

/// A sweep has a row of bars for each of its rows. Otherwise each group has a row with one bar.
pub(super) fn bar_chart(compared: &Compared, charted: &ChartedGroups, metric: &Metric) -> BarChart {
    let grouping = compared.grouping();
    let mut rows = Vec::new();
    if compared.shape == Shape::Sweep {
        for &row in &charted.rows {
            let bars = charted.groups.iter().map(|&group| Bar {
                series: grouping.names[group].clone(),
                ..group_bar(compared, row, group, metric)
            });
            rows.push(BarRow { name: grouping.rows[row].label.clone(), bars: bars.collect() });
        }
    } else {
        for group in ranked_groups(compared, ONLY_ROW) {
            let bars = vec![group_bar(compared, ONLY_ROW, group, metric)];
            rows.push(BarRow { name: grouping.names[group].clone(), bars });
        }
    }
    BarChart { title: capitalize_metric(metric), rows }
}

fn group_bar(compared: &Compared, row: usize, group: usize, metric: &Metric) -> Bar {
    let figures = &compared.figures;
    let has_many_groups =
        compared.shape == Shape::Ranking && figures.styles.len() > MAX_NAMED_GROUPS;
    let shares_color = has_many_groups && group != BASELINE;
    let has_more_failures = !figures.is_ranked(row, group);

    let style = if metric.counts_failures() {
        BarStyle::Solid
    } else if has_more_failures {
        BarStyle::Hatched
    } else if shares_color && group != compared.answer.group {
        BarStyle::Pale
    } else {
        BarStyle::Solid
    };
    let color = if metric.counts_failures() && has_more_failures {
        ColorName::Bad
    } else if shares_color {
        ColorName::for_series(1)
    } else {
        figures.styles[group].color()
    };
    let value = figures.value(row, group, metric).typical.unwrap_or_default();
    Bar { series: String::new(), value, text: figures.text(row, group, metric), color, style }
}

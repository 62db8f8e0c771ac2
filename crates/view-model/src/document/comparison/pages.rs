//! Divides a large comparison into parts that fit into one chart.

use super::Compared;
use crate::charts::groups::ChartedGroups;
use crate::comparison::compared_runs::MAX_COMPARED_RUNS;
use crate::comparison::figures::Figures;

/// Each further dimension has its own charts, and so have groups beyond the number of colours.
pub(super) fn chart_pages<'a>(figures: &'a Figures) -> Vec<ChartedGroups<'a>> {
    let rows = &figures.table.grouping.rows;
    let group_count = figures.styles.len();
    let mut pages = Vec::new();
    for facet in Vec::from_iter(0..rows.len()).chunk_by(|a, b| rows[*a].facet == rows[*b].facet) {
        for first in (1..group_count.max(2)).step_by(MAX_COMPARED_RUNS - 1) {
            let groups = [0].into_iter().chain((first..group_count).take(MAX_COMPARED_RUNS - 1));
            pages.push(ChartedGroups { figures, rows: facet.to_vec(), groups: groups.collect() });
        }
    }
    pages
}

/// The page with the cell that the headline is about.
pub(super) fn focused_groups<'a>(
    Compared { figures, answer, .. }: &'a Compared,
) -> ChartedGroups<'a> {
    let has_focus = |page: &ChartedGroups| {
        page.rows.contains(&answer.row) && page.groups.contains(&answer.group)
    };
    chart_pages(figures).into_iter().find(has_focus).unwrap_or(ChartedGroups {
        figures,
        rows: vec![0],
        groups: vec![0],
    })
}

//! The tab Distribution of a run.

use fwit_analysis::run::view::RunView;

use super::ShownRun;
use crate::charts::heat_map::latency_heatmap;
use crate::charts::histograms::latency_histogram;
use crate::charts::percentiles::{CurveGrouping, run_percentile_chart};
use crate::document::SectionLayout::Main;
use crate::document::chart_blocks::TAB_CHART_HEIGHT;
use crate::document::section::new_section;
use crate::document::{Block, ChartSync, PageControl, Section, charts_block};

/// Without seconds, the board has the percentile curves.
pub(super) fn has_distribution(run: &RunView) -> bool {
    !run.histograms.is_empty() || !run.seconds.is_empty() && !run.cluster_curves.is_empty()
}

pub(super) fn distribution_sections(shown: &ShownRun) -> Vec<Section> {
    let ShownRun { whole, selected, measure, .. } = *shown;
    let mut plots = vec![latency_histogram(selected)];
    plots.extend(
        (!whole.seconds.is_empty())
            .then(|| run_percentile_chart(selected, measure, CurveGrouping::Operation)),
    );
    let heat_map = latency_heatmap(whole, shown.timeline_marks());
    let heat_map = charts_block(TAB_CHART_HEIGHT, ChartSync::Time, vec![heat_map]);
    let slowest = (!heat_map.is_empty()).then_some(Block::Control(PageControl::SlowestAtCursor));
    vec![
        new_section(
            Main,
            "distribution",
            "Distribution",
            vec![charts_block(TAB_CHART_HEIGHT, ChartSync::None, plots)],
        ),
        new_section(Main, "heat-map", "Heat map", [heat_map].into_iter().chain(slowest).collect())
            .ignoring_selection(),
    ]
}

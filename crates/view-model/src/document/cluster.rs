//! The section with the pictures of the cluster.

use fwit_analysis::run::view::RunView;
use fwit_chart::cluster::ClusterChart;

use super::block::new_section;
use super::{Block, ChartPanel, ChartSync, Document, Section, SectionLayout};
use crate::charts::cluster::{cluster_chart, cluster_charts};
use crate::charts::{ChartWithNote, some_chart};
use crate::comparison::compared_runs::RunStyle;

const SECTION_ID: &str = "traffic";

impl ChartPanel {
    pub fn from_cluster(chart: ClusterChart) -> ChartPanel {
        let height = chart.height();
        ChartPanel::new(height, ChartSync::None, ChartWithNote::without_note(Ok(some_chart(chart))))
    }
}

impl Section {
    pub(super) fn is_cluster(&self) -> bool {
        self.id == SECTION_ID
    }
}

impl Document {
    /// The pictures of the cluster on its first screen.
    pub fn cluster_panels(&self) -> &[ChartPanel] {
        let mut sections = self.sections.iter().filter(|it| Some(&it.tab) == self.tabs.first());
        match sections.find(|it| it.is_cluster()).and_then(|it| it.blocks.first()) {
            Some(Block::Charts(panels)) => panels,
            _ => &[],
        }
    }
}

/// The requests in progress are known only for whole runs, so no filter applies.
pub(super) fn cluster_section(layout: SectionLayout, charts: Vec<ClusterChart>) -> Section {
    let panels = charts.into_iter().map(ChartPanel::from_cluster).collect();
    new_section(layout, SECTION_ID, "Cluster", vec![Block::Charts(panels)]).ignoring_selection()
}

pub(super) fn section_of_run(layout: SectionLayout, run: &RunView, style: &RunStyle) -> Section {
    cluster_section(layout, Vec::from_iter(cluster_chart(run, style)))
}

pub(super) fn section_of_runs(runs: &[&RunView], styles: &[RunStyle]) -> Section {
    cluster_section(SectionLayout::Main, cluster_charts(runs, styles))
}

//! The tab “Nodes and clients” of a run.

use fwit_analysis::run::view::RunView;

use super::connections::connections_table;
use super::node_strip::node_status_blocks;
use super::{ShownRun, clients};
use crate::charts::percentiles::{CurveGrouping, run_percentile_chart};
use crate::charts::timeline_marks::TimelineMarks;
use crate::document::SectionLayout::{Folded, Main};
use crate::document::by_node::by_node_blocks;
use crate::document::chart_blocks::{TAB_CHART_HEIGHT, chart_block};
use crate::document::client_dots::clients_block;
use crate::document::section::new_section;
use crate::document::{Block, ChartSync, Section, charts_block, latency_groups, traffic};
use crate::run::server_metrics;
use crate::statistical_methods;

pub(super) fn node_sections(shown: &ShownRun) -> Vec<Section> {
    let ShownRun { whole, selected, selection, measure, style, .. } = shown;
    let styles = std::slice::from_ref(style);
    let mut by_node = by_node_blocks(whole, *measure);
    by_node.extend((whole.file.nodes.len() > 1).then(|| {
        chart_block(TAB_CHART_HEIGHT, run_percentile_chart(whole, *measure, CurveGrouping::Node))
    }));
    let server_metrics = server_metrics_block(whole, shown.timeline_marks());
    vec![
        new_section(
            Main,
            "traffic",
            "Traffic",
            traffic::traffic_blocks(&[selected], &[whole], styles, selection),
        ),
        new_section(Main, "entities", "Clients", vec![clients_block(&[whole], styles, selection)]),
        new_section(
            Main,
            "struggling-clients",
            clients::HEADING,
            clients::struggling_client_blocks(whole),
        )
        .in_text_if(true)
        .ignoring_selection(),
        new_section(Main, "vitals", "Reported by the nodes", vec![server_metrics]),
        new_section(Folded, "node-states", "Nodes", node_status_blocks(whole, false))
            .in_text_if(true)
            .ignoring_selection(),
        new_section(Folded, "nodes-asked", "Latency by node", by_node).ignoring_selection(),
        new_section(Folded, "camps", "Latency groups", latency_groups::run_group_blocks(whole))
            .with_method(statistical_methods::GROUPS)
            .ignoring_selection(),
        new_section(Folded, "nodes", "Addresses and connections", vec![connections_table(whole)]),
    ]
}

fn server_metrics_block(run: &RunView, marks: TimelineMarks) -> Block {
    let charts = server_metrics::ServerMetric::ALL
        .into_iter()
        .map(|vital| server_metrics::server_metric_chart(run.file.vitals.as_ref(), marks, vital));
    charts_block(TAB_CHART_HEIGHT, ChartSync::Time, charts.collect())
}

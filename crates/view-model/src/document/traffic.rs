//! The diagrams that show which nodes the requests went to.

use fwit_analysis::judgement::single_run::is_unresponsive;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{LiveSnapshot, NodeRecord, RunView};
use fwit_chart::traffic::{TrafficChart, TrafficNode};
use fwit_quantities::units::Micros;

use super::chart_blocks::annotated_charts_block;
use super::{Block, ChartSync};
use crate::charts::{ChartWithNote, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::format_percent;
use crate::run::node_names::shorten_name;
use crate::run::node_traffic::{
    NodeTraffic, contacted_row, has_last_hops, may_forward, traffic_by_node,
};

/// A diagram names a node's errors above this share.
const NOTABLE_ERROR_SHARE: f64 = 0.01;
/// Keeps the rates of an empty time span finite.
const MIN_LENGTH_S: f64 = 1e-3;

fn has_led(run: &RunView, node: &NodeRecord) -> bool {
    let mut spans = run.file.leadership.iter().flat_map(|history| &history.spans);
    spans.any(|span| span.node.as_ref() == Some(&node.name))
}

fn role_of(run: &RunView, node: &NodeRecord) -> &'static str {
    match node.leads {
        Some(true) => "leader",
        Some(false) if has_led(run, node) => "ex-leader",
        Some(false) => "follower",
        None => "",
    }
}

fn describe_problem(run: &RunView, node: &NodeRecord) -> Option<String> {
    if is_unresponsive(run, node) {
        return Some("no response".into());
    }
    let error_share = contacted_row(run, node).at_last_hop().error_share();
    (error_share > NOTABLE_ERROR_SHARE).then(|| format!("{} failed", format_percent(error_share)))
}

/// `traffic` is that of each node during `length_s`. `None` for a single node.
fn traffic_diagram(
    run: &RunView,
    style: &RunStyle,
    traffic: &[NodeTraffic],
    length_s: f64,
    clients_at: &dyn Fn(&NodeRecord) -> usize,
) -> Option<TrafficChart> {
    if run.file.nodes.len() <= 1 {
        return None;
    }
    let length_s = length_s.max(MIN_LENGTH_S);
    let mut nodes = Vec::new();
    for (node, requests) in run.file.nodes.iter().zip(traffic) {
        let problem = describe_problem(run, node);
        let distance = node.round_trip_us().map(|us| format!("{} away", Micros(us)));
        nodes.push(TrafficNode {
            name: shorten_name(&node.name),
            role: role_of(run, node),
            has_problem: problem.is_some(),
            detail: problem.or(distance).unwrap_or_default(),
            clients: clients_at(node),
            first_rate: requests.contacted / length_s,
            last_rate: requests.served / length_s,
        });
    }
    Some(TrafficChart {
        title: format!("Traffic of “{}”", style.name),
        last_heading: if may_forward(run) { "Received" } else { "Served" },
        color: style.color(),
        nodes,
    })
}

fn diagram_block(diagram: TrafficChart, note: &str) -> Block {
    annotated_charts_block(
        diagram.height(),
        ChartSync::None,
        vec![ChartWithNote::new(Ok(some_chart(diagram)), note)],
    )
}

/// One diagram for each run. `runs` are the parts of `whole_runs` that `selection` names.
pub(super) fn traffic_blocks(
    runs: &[&RunView],
    whole_runs: &[&RunView],
    styles: &[RunStyle],
    selection: &RunSelection,
) -> Vec<Block> {
    let (shown, note) = if has_last_hops(selection) {
        (runs, "")
    } else {
        (whole_runs, "The whole run is shown, with all operations.")
    };
    let mut blocks = Vec::new();
    for ((run, whole), style) in shown.iter().zip(whole_runs).zip(styles) {
        let Some(traffic) = traffic_by_node(run).filter(|_| !run.by_node.is_empty()) else {
            continue;
        };
        let clients_at = |node: &NodeRecord| {
            whole.clients.iter().filter(|client| *client.sticky_or_home_node() == node.name).count()
        };
        let diagram =
            traffic_diagram(run, style, &traffic, run.file.window.measured_s, &clients_at);
        blocks.extend(diagram.map(|diagram| diagram_block(diagram, note)));
    }
    blocks
}

/// The requests since the previous snapshot. The counts start again after the warm-up.
pub(super) fn live_traffic_block(
    live: &LiveSnapshot,
    previous: &LiveSnapshot,
    style: &RunStyle,
) -> Option<Block> {
    let run = &live.view;
    let is_continued = previous.phase == live.phase
        && previous.view.total.issued <= run.total.issued
        && previous.elapsed_us < live.elapsed_us;
    let now_s = live.elapsed_us as f64 / 1e6;
    let from_s = if is_continued {
        previous.elapsed_us as f64 / 1e6
    } else {
        Some(run.file.plan.load.warmup_s).filter(|warmup_s| *warmup_s < now_s).unwrap_or_default()
    };
    let traffic = Vec::from_iter(run.file.nodes.iter().map(|node| {
        let now = NodeTraffic::from_row(&contacted_row(run, node));
        if is_continued {
            now.since(NodeTraffic::from_row(&contacted_row(&previous.view, node)))
        } else {
            now
        }
    }));
    let clients_at = |node: &NodeRecord| {
        live.clients_by_node
            .iter()
            .find(|(name, _)| *name == node.name)
            .map_or(0, |(_, count)| *count as usize)
    };
    let diagram = traffic_diagram(run, style, &traffic, now_s - from_s, &clients_at)?;
    Some(diagram_block(TrafficChart { title: "Traffic in the last second".into(), ..diagram }, ""))
}

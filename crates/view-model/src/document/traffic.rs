//! Where the requests went: traffic diagrams, bars of the nodes' shares, and the clients' dots.

use fwit_analysis::judgement::run_findings::is_unresponsive;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{LiveSnapshot, NodeRecord, OperationKind, RunView, StatsRow};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::traffic::{TrafficChart, TrafficNode};
use fwit_quantities::units::Micros;

use super::{
    Block, ChartSync, Section, SectionLayout, annotated_charts_block, chart_block, new_section,
};
use crate::charts::distributions::comparison_client_chart;
use crate::charts::some_chart;
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::format_percent;
use crate::run::stickiness::nothing_redirects;

/// Of the chart of clients, CSS pixels.
const CLIENT_ROW_HEIGHT: f64 = 44.0;
const CLIENT_AXIS_HEIGHT: f64 = 50.0;
/// The space that each row of bars gets in addition, CSS pixels.
const BAR_ROW_PADDING: f64 = 6.0;
/// A diagram names a node's errors above this share.
const NOTABLE_ERROR_SHARE: f64 = 0.01;
/// Keeps the rates of an empty time span finite.
const MIN_LENGTH_S: f64 = 1e-3;
/// The room beside the main table, CSS pixels. The shares of more nodes are only in the diagram.
const MAX_ASIDE_HEIGHT: f64 = 190.0;

fn row_of(run: &RunView, node: &NodeRecord) -> StatsRow {
    run.by_node
        .iter()
        .find(|row| row.node.as_ref() == Some(&node.name))
        .cloned()
        .unwrap_or_default()
}

/// The successful requests of one node.
#[derive(Clone, Copy)]
struct NodeTraffic {
    /// Those that were sent to it first.
    contacted: f64,
    served: f64,
}

impl NodeTraffic {
    fn from_row(row: &StatsRow) -> NodeTraffic {
        NodeTraffic {
            contacted: row.successes() as f64,
            served: row.at_last_hop().successes() as f64,
        }
    }

    fn since(self, earlier: NodeTraffic) -> NodeTraffic {
        NodeTraffic {
            contacted: (self.contacted - earlier.contacted).max(0.0),
            served: (self.served - earlier.served).max(0.0),
        }
    }
}

/// In the order of the run's nodes. `None` if the file does not show where redirects went.
fn traffic_by_node(run: &RunView) -> Option<Vec<NodeTraffic>> {
    let rows = Vec::from_iter(run.file.nodes.iter().map(|node| row_of(run, node)));
    let has_redirects_to_leader = run.total.redirected > 0 && run.file.plan.has_leader();
    if !has_redirects_to_leader || run.by_node.iter().any(|row| row.last_hop_outcomes.is_some()) {
        return Some(rows.iter().map(NodeTraffic::from_row).collect());
    }

    // Older files have only the number of redirects. All went to the leader if it never changed.
    let leader = stable_leader(run).filter(|_| run.total.errors() == 0)?;
    let mut traffic = Vec::from_iter(rows.iter().map(|row| NodeTraffic {
        contacted: row.successes() as f64,
        served: row.successes().saturating_sub(row.redirected) as f64,
    }));
    traffic[leader].served += run.total.redirected as f64;
    Some(traffic)
}

/// Whether followers accepted writes. Clients can't see what those pass on to the leader.
fn may_forward(run: &RunView) -> bool {
    nothing_redirects(run) && run.by_kind.iter().any(|(kind, _)| *kind == OperationKind::Write)
}

fn stable_leader(run: &RunView) -> Option<usize> {
    run.file
        .nodes
        .iter()
        .position(|node| node.leads == Some(true))
        .filter(|_| run.file.leadership.iter().all(|history| history.elections().is_empty()))
}

fn has_led(run: &RunView, node: &NodeRecord) -> bool {
    let mut spans = run.file.leadership.iter().flat_map(|history| &history.spans);
    spans.any(|span| span.node.as_ref() == Some(&node.name))
}

/// Long names of nodes usually differ at their end.
pub(super) fn shorten_name(name: &str) -> String {
    const MAX_CHARS: usize = 14;
    let labels = name.split_once('.').filter(|(first, _)| first.contains(char::is_alphabetic));
    let host = labels.filter(|_| name.len() > MAX_CHARS).map_or(name, |(first, _)| first);
    match host.chars().count().checked_sub(MAX_CHARS) {
        Some(excess @ 2..) => String::from_iter(['…'].into_iter().chain(host.chars().skip(excess))),
        _ => host.into(),
    }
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
    let error_share = row_of(run, node).at_last_hop().error_share();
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
        vec![(Ok(some_chart(diagram)), note.into())],
    )
}

/// Files have the last hops of requests only for whole runs, by operation.
fn has_last_hops(selection: &RunSelection) -> bool {
    selection.seconds.is_none() && selection.nodes.is_empty()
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

pub(super) fn bars_block(chart: BarChart) -> Block {
    chart_block(padded_height(&chart), Ok(some_chart(chart)))
}

fn padded_height(chart: &BarChart) -> f64 {
    chart.height() + BAR_ROW_PADDING * chart.rows.len() as f64
}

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

/// One dot for each client of these whole runs.
pub(super) fn clients_block(
    runs: &[&RunView],
    styles: &[RunStyle],
    selection: &RunSelection,
) -> Block {
    let (chart, rows) = comparison_client_chart(runs, styles, selection);
    let note = if selection.seconds.is_some() { "The whole run is shown." } else { "" };
    annotated_charts_block(
        CLIENT_AXIS_HEIGHT + CLIENT_ROW_HEIGHT * rows as f64,
        ChartSync::None,
        vec![(chart, note.into())],
    )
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
        let now = NodeTraffic::from_row(&row_of(run, node));
        if is_continued {
            now.since(NodeTraffic::from_row(&row_of(&previous.view, node)))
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

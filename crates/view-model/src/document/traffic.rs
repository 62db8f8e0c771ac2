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

const CLIENT_ROW_HEIGHT: f64 = 44.0;
/// The room beside the main table, CSS pixels. The shares of more nodes are only in the diagram.
const MAX_ASIDE_HEIGHT: f64 = 190.0;

fn row_of(run: &RunView, node: &NodeRecord) -> StatsRow {
    run.by_node
        .iter()
        .find(|row| row.node.as_ref() == Some(&node.name))
        .cloned()
        .unwrap_or_default()
}

/// The successful requests that were sent to each node first, and those that it served. Older files
/// have only the number of redirects, which all went to the leader if it never changed.
fn first_and_served(run: &RunView) -> Option<Vec<[f64; 2]>> {
    let rows = run.file.nodes.iter().map(|node| (node, row_of(run, node)));
    if run.total.redirected == 0
        || !run.file.plan.has_leader()
        || run.by_node.iter().any(|row| row.last_hop_outcomes.is_some())
    {
        return Some(
            rows.map(|(_, row)| {
                [row.successes(), row.at_last_hop().successes()].map(|count| count as f64)
            })
            .collect(),
        );
    }
    let leader = stable_leader(run).filter(|_| run.total.errors() == 0)?;
    Some(
        rows.enumerate()
            .map(|(index, (_, row))| {
                [
                    row.successes() as f64,
                    row.successes().saturating_sub(row.redirected) as f64
                        + if index == leader { run.total.redirected as f64 } else { 0.0 },
                ]
            })
            .collect(),
    )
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

/// `counts` are those of [`first_and_served`], during `length_s`.
fn traffic_diagram(
    run: &RunView,
    style: &RunStyle,
    counts: &[[f64; 2]],
    length_s: f64,
    clients_at: &dyn Fn(&NodeRecord) -> usize,
) -> Option<TrafficChart> {
    let describe = |(node, [first, served]): (&NodeRecord, &[f64; 2])| {
        let error_share = row_of(run, node).at_last_hop().error_share();
        let problem = if is_unresponsive(run, node) {
            Some("no response".into())
        } else {
            (error_share > 0.01).then(|| format!("{} failed", format_percent(error_share)))
        };
        TrafficNode {
            name: shorten_name(&node.name),
            role: role_of(run, node),
            has_problem: problem.is_some(),
            detail: problem
                .or(node.round_trip_us().map(|us| format!("{} away", Micros(us))))
                .unwrap_or_default(),
            clients: clients_at(node),
            first_rate: first / length_s.max(1e-3),
            last_rate: served / length_s.max(1e-3),
        }
    };
    (run.file.nodes.len() > 1).then(|| TrafficChart {
        title: format!("Traffic of “{}”", style.name),
        last_heading: if may_forward(run) { "Received" } else { "Served" },
        color: style.color(),
        nodes: run.file.nodes.iter().zip(counts).map(describe).collect(),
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
    let diagram = |((run, whole), style): ((&&RunView, &&RunView), &RunStyle)| {
        let counts = first_and_served(run).filter(|_| !run.by_node.is_empty())?;
        let clients_at = |node: &NodeRecord| {
            whole.clients.iter().filter(|client| *client.sticky_or_home_node() == node.name).count()
        };
        Some(diagram_block(
            traffic_diagram(run, style, &counts, run.file.window.measured_s, &clients_at)?,
            note,
        ))
    };
    shown.iter().zip(whole_runs).zip(styles).filter_map(diagram).collect()
}

pub(super) fn bars_block(chart: BarChart) -> Block {
    chart_block(padded_height(&chart), Ok(some_chart(chart)))
}

fn padded_height(chart: &BarChart) -> f64 {
    chart.height() + 6.0 * chart.rows.len() as f64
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

/// `None` unless all runs have the same nodes.
fn served_bars(runs: &[&RunView], styles: &[RunStyle]) -> Option<Vec<BarRow>> {
    let first = runs.first()?;
    let nodes = &runs.first()?.file.nodes;
    let mut rows = Vec::from_iter(nodes.iter().enumerate().map(|(index, node)| {
        let has_one_role = runs
            .iter()
            .all(|run| run.file.nodes.get(index).is_some_and(|other| other.leads == node.leads));
        let role = if has_one_role && role_of(first, node) == "leader" { " (leader)" } else { "" };
        BarRow { name: format!("{}{role}", shorten_name(&node.name)), bars: Vec::new() }
    }));
    for group in Vec::from_iter(runs.iter().zip(styles)).chunk_by(|a, b| a.1 == b.1) {
        let mut served = vec![0.0; nodes.len()];
        for (run, _) in group {
            let has_same_nodes = run
                .file
                .nodes
                .iter()
                .map(|node| &node.name)
                .eq(nodes.iter().map(|node| &node.name));
            let counts = first_and_served(run).filter(|_| has_same_nodes)?;
            served.iter_mut().zip(counts).for_each(|(sum, [_, count])| *sum += count);
        }
        let style = group[0].1;
        let total = Some(served.iter().sum::<f64>()).filter(|total| *total > 0.0)?;
        for (row, count) in rows.iter_mut().zip(served) {
            let series = if runs.len() > 1 { style.name.clone() } else { String::new() };
            let text = format!("{:.0}\u{202f}%", 100.0 * count / total);
            row.bars.push(Bar {
                series,
                value: count / total,
                text,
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
        50.0 + CLIENT_ROW_HEIGHT * rows as f64,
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
    let none = LiveSnapshot::default();
    let is_continued = previous.phase == live.phase
        && previous.view.total.issued <= run.total.issued
        && previous.elapsed_us < live.elapsed_us;
    let before = &if is_continued { previous } else { &none }.view;
    let now_s = live.elapsed_us as f64 / 1e6;
    let from_s = if is_continued {
        previous.elapsed_us as f64 / 1e6
    } else {
        Some(run.file.plan.load.warmup_s).filter(|warmup_s| *warmup_s < now_s).unwrap_or_default()
    };
    let growth = |node: &NodeRecord, value: fn(&StatsRow) -> f64| {
        (value(&row_of(run, node)) - value(&row_of(before, node))).max(0.0)
    };
    let counts = Vec::from_iter(run.file.nodes.iter().map(|node| {
        [
            growth(node, |row| row.successes() as f64),
            growth(node, |row| row.at_last_hop().successes() as f64),
        ]
    }));
    let clients_at = |node: &NodeRecord| {
        live.clients_by_node
            .iter()
            .find(|(name, _)| *name == node.name)
            .map_or(0, |(_, count)| *count as usize)
    };
    let diagram = traffic_diagram(run, style, &counts, now_s - from_s, &clients_at)?;
    Some(diagram_block(TrafficChart { title: "Traffic in the last second".into(), ..diagram }, ""))
}

//! The blocks about a run's traffic: which nodes got the requests, who sent them, and their bytes.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{
    LiveSnapshot, NodeRecord, OperationKind, Percentile, RunView, StatsRow,
};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::traffic::{TrafficChart, TrafficNode};
use fwit_quantities::units::Micros;

use super::block::new_section;
use super::chart_blocks::{annotated_charts_block, bars_block, padded_height};
use super::table::table_row;
use super::{
    Block, ChartSync, DocumentTable, Section, SectionLayout, TableCell, hint_block, number_column,
    text_block, text_column,
};
use crate::charts::{ChartWithNote, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::{format_bytes, format_ms, format_percent, join_some_with_and};
use crate::run::browser;
use crate::run::nodes::{
    NodeTraffic, contacted_row, has_last_hops, may_forward, shorten_name, traffic_by_node,
};
use crate::run::stickiness::is_often_redirected;
use crate::tone::ColorTone;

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
    if run.silent_nodes.has_never_responded(node) {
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
        // With all requests at one node, it would be a plain rectangle.
        if traffic.iter().filter(|node| node.contacted + node.served > 0.0).count() < 2 {
            continue;
        }
        let clients_at = |node: &NodeRecord| {
            whole.clients.iter().filter(|client| *client.sticky_or_home_node() == node.name).count()
        };
        let diagram =
            traffic_diagram(run, style, &traffic, run.file.window.measured_s, &clients_at);
        blocks.extend(diagram.map(|diagram| diagram_block(diagram, note)));
    }
    blocks
}

/// `Served: n1 69 %, n2 31 %.` Empty unless there are several nodes with requests to share.
pub(super) fn describe_node_shares(run: &RunView) -> String {
    const MAX_NAMED_NODES: usize = 5;
    let served = |node| NodeTraffic::from_row(&contacted_row(run, node)).served;
    let mut nodes = Vec::from_iter(run.file.nodes.iter().map(|node| (&node.name, served(node))));
    let total: f64 = nodes.iter().map(|(_, served)| served).sum();
    if nodes.len() < 2 || total <= 0.0 {
        return String::new();
    }
    if nodes.len() > MAX_NAMED_NODES {
        nodes.sort_by(|a, b| b.1.total_cmp(&a.1));
    }
    let shares = nodes
        .iter()
        .map(|(name, served)| format!("{} {:.0} %", shorten_name(name), 100.0 * served / total));
    let verb = if may_forward(run) { "Received" } else { "Served" };
    format!("{verb}: {}.", join_some_with_and(&Vec::from_iter(shares), MAX_NAMED_NODES))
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

    let has_groups = runs.iter().any(|run| run.client_groups.has_groups());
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
        for (node, (row, count)) in rows.iter_mut().zip(served).enumerate() {
            let note = match repeats {
                [(run, _)] if has_groups => describe_reads_at(run, node),
                _ => None,
            };
            row.bars.push(Bar {
                note: note.unwrap_or_default(),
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

/// Their median. `None` if reads were redirected, because latencies count at the first node.
fn describe_reads_at(run: &RunView, node: usize) -> Option<String> {
    let reads = run.reads_by_node.get(node).filter(|_| {
        run.summary_of_kind(OperationKind::Read).is_some()
            && !is_often_redirected(run, OperationKind::Read)
    })?;
    if reads.count == 0 {
        return Some("no reads".into());
    }
    Some(format!(
        "reads {} ms",
        format_ms(reads.percentile_us_if_enough_samples(Percentile::P50)? as f64)
    ))
}

/// The section with the bytes that a run sent and received.
pub(super) fn bytes_transferred_blocks(run: &RunView) -> Vec<Block> {
    let is_uncompressed = run.total.bytes.is_some_and(|bytes| bytes.received.is_some());
    let cells = |row: &StatsRow| {
        let per = |n: u64, divisor: f64| {
            if divisor > 0.0 {
                format_bytes((n as f64 / divisor).round() as u64)
            } else {
                "–".into()
            }
        };
        let sizes = |n| {
            table_row![
                format_bytes(n),
                per(n, run.file.window.measured_s),
                per(n, row.completed as f64)
            ]
        };
        let name = table_row![row.op.as_deref().unwrap_or("all")];
        let bytes = row.bytes?;
        let of_responses = if is_uncompressed { bytes.received } else { bytes.transferred };
        Some([name, sizes(bytes.sent), sizes(of_responses?)].concat())
    };
    let total @ Some(_) = cells(&run.total) else { return Vec::new() };
    let (responses, encoding) = if is_uncompressed {
        ("received", "uncompressed")
    } else {
        ("transferred", "compressed as they arrived")
    };
    let sizes = ["sent", "per second", "per request", responses, "per second", "per response"];
    let heads = [text_column("operation")].into_iter().chain(sizes.map(number_column)).collect();
    let table = DocumentTable::new(
        "Bytes by operation",
        heads,
        run.by_op.iter().filter_map(cells).collect(),
    );
    vec![
        DocumentTable { total, ..table }.into_block(),
        hint_block(format!(
            "Bodies of successful requests and their responses, {encoding}, on all hops, without headers."
        )),
    ]
}

/// Empty unless the run was joined from parts.
pub fn part_blocks(run: &RunView) -> Vec<Block> {
    if run.file.joined.is_some() { load_generator_blocks(run, "Parts") } else { Vec::new() }
}

pub(super) fn browser_blocks(run: &RunView) -> Vec<Block> {
    if run.file.joined.is_none() { load_generator_blocks(run, "Browsers") } else { Vec::new() }
}

fn load_generator_blocks(run: &RunView, title: &str) -> Vec<Block> {
    let rows = browser::browser_rows(run).into_iter().map(|b| {
        let name = TableCell { tooltip: Some(b.environment), ..b.name.into() };
        let notes = TableCell::with_tone(
            b.status,
            if b.is_warning { ColorTone::Bad } else { ColorTone::Plain },
        );
        table_row![
            name,
            b.rate,
            b.errors,
            b.in_flight,
            b.service_p50,
            b.service_p99,
            b.start_offset,
            notes
        ]
    });
    let mut heads = vec![
        text_column(run.file.part_kind().noun()),
        number_column("successful/s"),
        number_column("errors"),
        number_column("in flight").with_hide_priority(1),
    ];
    heads.extend(["service p50", "p99"].map(|name| number_column(name).with_unit("ms")));
    heads.extend([number_column("began").with_unit("s"), text_column("notes")]);
    let table = DocumentTable::new(title, heads, rows.collect());
    browser::browser_table_notes(run)
        .into_iter()
        .map(text_block)
        .chain([table.into_block()])
        .collect()
}

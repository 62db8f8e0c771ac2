//! The traffic diagrams of results, comparisons and the live view.

use fwit_analysis::run::view::{
    LiveSnapshot, NodeRecord, OperationKind, Percentile, RunView, StatsRow,
};
use fwit_chart::color::ColorName;
use fwit_chart::traffic::{TrafficChart, TrafficNode};
use fwit_quantities::units::Micros;

use super::{Block, ChartSync, annotated_charts_block};
use crate::charts::some_chart;
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::{format_count_with_noun, format_percent};
use crate::run::node_status::is_unresponsive;
use crate::run::stickiness::nothing_redirects;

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
pub(super) fn may_forward(run: &RunView) -> bool {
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

/// `None` if the leader is unknown or has changed.
pub(super) fn share_served_by_leader(run: &RunView) -> Option<f64> {
    let counts = first_and_served(run).filter(|counts| counts.len() > 1)?;
    Some(counts[stable_leader(run)?][1] / counts.iter().map(|[_, served]| served).sum::<f64>())
        .filter(|share| share.is_finite())
}

/// Long names of nodes usually differ at their end.
fn shorten_name(name: &str) -> String {
    const MAX_CHARS: usize = 14;
    let labels = name.split_once('.').filter(|(first, _)| first.contains(char::is_alphabetic));
    let host = labels.filter(|_| name.len() > MAX_CHARS).map_or(name, |(first, _)| first);
    match host.chars().count().checked_sub(MAX_CHARS) {
        Some(excess @ 2..) => String::from_iter(['…'].into_iter().chain(host.chars().skip(excess))),
        _ => host.into(),
    }
}

/// `details` gives a node's number of clients and its second line.
fn traffic_nodes(
    run: &RunView,
    counts: &[[f64; 2]],
    length_s: f64,
    details: &dyn Fn(&NodeRecord) -> (usize, Vec<String>),
) -> Vec<TrafficNode> {
    let total: f64 = counts.iter().map(|[_, served]| served).sum();
    let verb = if may_forward(run) { "receives" } else { "serves" };
    let describe = |(node, [first, served]): (&NodeRecord, &[f64; 2])| {
        let (role, (clients, mut facts)) = (
            match node.leads {
                Some(true) => " · leader",
                Some(false) if has_led(run, node) => " · ex-leader",
                Some(false) => " · follower",
                None => "",
            },
            details(node),
        );
        let error_share = row_of(run, node).at_last_hop().error_share();
        let problem = if is_unresponsive(run, node) {
            Some("no response".into())
        } else {
            (error_share > 0.01).then(|| format!("{} failed", format_percent(error_share)))
        };
        facts.splice(..0, problem.clone());
        TrafficNode {
            clients: if clients > 0 {
                format_count_with_noun(clients as u64, "client")
            } else {
                String::new()
            },
            labels: [
                format!(
                    "{}{role} · {verb} {:.0}\u{202f}%",
                    shorten_name(&node.name),
                    100.0 * served / total.max(1.0)
                ),
                facts.join(" · "),
            ],
            has_problem: problem.is_some(),
            first_rate: first / length_s.max(1e-3),
            last_rate: served / length_s.max(1e-3),
        }
    };
    run.file.nodes.iter().zip(counts).map(describe).collect()
}

/// The mean of the samples from this second on, as a share of one core.
fn describe_cpu(run: &RunView, node: &NodeRecord, from_s: f64) -> Option<String> {
    let vitals = run.file.vitals.as_ref()?;
    let samples =
        vitals.nodes.iter().find(|series| series.node == node.name)?.cpu.iter().zip(&vitals.t_s);
    let cores = Vec::from_iter(samples.filter_map(|(cores, t_s)| cores.filter(|_| *t_s >= from_s)));
    (!cores.is_empty()).then(|| {
        format!("CPU {:.0}\u{202f}%", 100.0 * cores.iter().sum::<f64>() / cores.len() as f64)
    })
}

fn diagrams_on_one_scale(
    mut diagrams: Vec<(String, ColorName, Vec<TrafficNode>)>,
    note: &str,
) -> Block {
    diagrams.retain(|(.., nodes)| nodes.len() > 1);
    let full_rate = diagrams
        .iter()
        .flat_map(|(.., nodes)| nodes)
        .map(|node| node.first_rate.max(node.last_rate))
        .fold(0.0, f64::max);
    let height = TrafficChart::height(
        diagrams.iter().map(|(.., nodes)| nodes.len()).max().unwrap_or_default(),
    );
    annotated_charts_block(
        height,
        ChartSync::None,
        diagrams
            .into_iter()
            .map(|(title, color, nodes)| {
                (Ok(some_chart(TrafficChart { title, color, nodes, full_rate })), note.into())
            })
            .collect(),
    )
}

/// `runs` are the parts of `whole_runs` that `selection` names. `styles` is empty for a single run.
pub(super) fn traffic_block(
    runs: &[&RunView],
    whole_runs: &[&RunView],
    styles: &[RunStyle],
    selection: &fwit_analysis::run::select::RunSelection,
) -> Block {
    let follows_filter = selection.seconds.is_none() && selection.nodes.is_empty();
    let diagram = |(index, whole): (usize, &&RunView)| {
        let run = if follows_filter { runs[index] } else { whole };
        let details = |node: &NodeRecord| {
            let row = row_of(run, node);
            // The row has the requests that were sent to it first, so redirects
            // would add the leader's time.
            let median = row.cluster.percentile_us_if_enough_samples(Percentile::P50);
            let redirected = row.is_often_redirected().then(|| {
                format!(
                    "redirects {:.0}\u{202f}%",
                    100.0 * row.redirected as f64 / row.issued as f64
                )
            });
            let facts = [
                node.rtt_us.map(|us| format!("RTT {}", Micros(us))),
                redirected.or(median.map(|us| format!("p50 {}", Micros(us)))),
                describe_cpu(whole, node, whole.file.window.warmup_s),
            ];
            (
                whole
                    .clients
                    .iter()
                    .filter(|client| *client.sticky_or_home_node() == node.name)
                    .count(),
                facts.into_iter().flatten().collect(),
            )
        };
        let (title, color) =
            styles.get(index).map_or(("Traffic".into(), ColorName::for_series(0)), |style| {
                (format!("Traffic: {}", style.name), style.color())
            });
        Some((
            title,
            color,
            traffic_nodes(
                run,
                &first_and_served(run).filter(|_| !run.by_node.is_empty())?,
                run.file.window.measured_s,
                &details,
            ),
        ))
    };
    diagrams_on_one_scale(
        whole_runs.iter().enumerate().filter_map(diagram).collect(),
        if follows_filter { "" } else { "The whole run is shown, with all operations." },
    )
}

/// The requests since the previous snapshot. The counts start again after the warm-up.
pub(super) fn live_traffic_block(live: &LiveSnapshot, previous: &LiveSnapshot) -> Block {
    let (run, none) = (&live.view, LiveSnapshot::default());
    let is_continued = previous.phase == live.phase
        && previous.view.total.issued <= run.total.issued
        && previous.elapsed_us < live.elapsed_us;
    let (before, now_s) =
        (&if is_continued { previous } else { &none }.view, live.elapsed_us as f64 / 1e6);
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
    let details = |node: &NodeRecord| {
        let mean_us = growth(node, |row| row.cluster.mean_us * row.cluster.count as f64)
            / growth(node, |row| row.cluster.count as f64);
        let facts = [
            mean_us.is_finite().then(|| format!("mean {}", Micros(mean_us as u64))),
            describe_cpu(run, node, now_s - 5.0),
            node.rtt_us.map(|us| format!("RTT {}", Micros(us))),
        ];
        (
            live.clients_by_node
                .iter()
                .find(|(name, _)| *name == node.name)
                .map_or(0, |(_, count)| *count as usize),
            facts.into_iter().flatten().collect(),
        )
    };
    diagrams_on_one_scale(
        vec![(
            "Traffic now".into(),
            ColorName::for_series(0),
            traffic_nodes(run, &counts, now_s - from_s, &details),
        )],
        "",
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn long_names_keep_the_part_that_differs() {
        let names =
            ["n1", "prod-kv-eu-central-1-replica-7", "kv-3.prod.example.test", "192.168.100.101"];
        assert_eq!(
            names.map(super::shorten_name),
            ["n1", "…al-1-replica-7", "kv-3", "192.168.100.101"]
        );
    }
}

//! Fills the picture of a cluster with what a run has measured.

use fwit_analysis::run::view::{
    LatencySummary, LiveNode, LiveSnapshot, NodeRecord, OperationKind, Percentile, RunView,
};
use fwit_chart::cluster::{
    ClusterChart, ClusterHeading, ClusterNode, ClusterScale, NodeReads, NodeRole,
};
use fwit_plan::plan::Target;
use fwit_quantities::units::format_three_significant_digits;

use crate::comparison::compared_runs::RunStyle;
use crate::number_format::{format_ms, format_percent};
use crate::run::nodes::{contacted_row, served_by_node, shorten_name};
use crate::run::read_routing::{StaleReads, proves_fresh_reads};
use crate::run::routing::{NodeHandOvers, leader_cpu_cores};
use crate::run::slow_node::SlowNode;

/// The picture names a node's errors above this share.
const NOTABLE_ERROR_SHARE: f64 = 0.01;
/// A smaller share counts as none in a caption. Sticky clients begin at their home nodes.
const NEGLIGIBLE_SHARE: f64 = 0.02;

/// `None` for a single node, and if the file does not say which node served the requests.
pub fn cluster_chart(run: &RunView, style: &RunStyle) -> Option<ClusterChart> {
    let served = served_by_node(run).filter(|it| it.len() > 1 && !run.by_node.is_empty())?;
    let total = served.iter().sum::<f64>().max(1.0);
    let hand_overs = NodeHandOvers::find(run);
    let clients = count_clients(run);
    let slow_node = SlowNode::find(run);
    let is_measured = run.file.nodes.iter().any(|node| node.in_flight > 0.0);
    let node = |(index, node): (usize, &NodeRecord)| {
        let is_redirecting = !hand_overs.redirected.is_empty();
        let redirects =
            if is_redirecting { contacted_row(run, node).redirected as f64 } else { 0.0 };
        ClusterNode {
            name: shorten_name(&node.name),
            role: role_of(run, node),
            problem: describe_problem(run, node, slow_node),
            clients: clients.as_ref().map(|counts| counts[index]),
            reads: reads_at(run, index),
            in_progress: is_measured.then_some(node.in_flight),
            share: served[index] / total,
            redirects_per_s: redirects / run.file.window.measured_s.max(1.0),
            forwards: !hand_overs.forwarded.is_empty()
                && node.leads == Some(false)
                && served[index] / total > NEGLIGIBLE_SHARE,
        }
    };
    let nodes = Vec::from_iter(run.file.nodes.iter().enumerate().map(node));
    let forwarded =
        if nodes.iter().any(|node| node.forwards) { &hand_overs.forwarded[..] } else { &[] };
    Some(ClusterChart {
        title: format!("Cluster in “{}”", style.name),
        heading: None,
        color: style.color(),
        marker: style.marker(),
        first_leader: first_leader(run),
        redirect_label: label_arrow(&hand_overs.redirected, "redirected"),
        forward_label: label_arrow(forwarded, "forwarded"),
        alert: String::new(),
        scale: ClusterScale::fitting([&nodes[..]].into_iter()),
        nodes,
        is_live: false,
        has_buttons: false,
        format_ms,
    })
}

/// One picture for each run, with headings and a common scale. Empty unless all runs have one.
pub fn cluster_charts(runs: &[&RunView], styles: &[RunStyle]) -> Vec<ClusterChart> {
    let with_heading = |(run, style): (&&RunView, &RunStyle)| {
        let chart = cluster_chart(run, style)?;
        Some(ClusterChart { heading: Some(heading_of(run, style, &chart)), ..chart })
    };
    let charts: Option<Vec<_>> = runs.iter().zip(styles).map(with_heading).collect();
    let mut charts = charts.unwrap_or_default();
    let scale = ClusterScale::fitting(charts.iter().map(|chart| &chart.nodes[..]));
    charts.iter_mut().for_each(|chart| chart.scale = scale);
    charts
}

/// The roles, the clients and the requests in progress are those of this moment. The other figures
/// are those of the run so far.
pub fn live_cluster_chart(live: &LiveSnapshot, style: &RunStyle) -> Option<ClusterChart> {
    let run = &live.view;
    let mut chart = cluster_chart(run, style)?;
    for (node, now) in chart.nodes.iter_mut().zip(&live.nodes) {
        node.clients = Some(now.clients);
        node.in_progress = Some(now.in_flight.into());
        if let Some(problem) = describe_current_problem(now) {
            // Its latency so far would read as that of the present.
            (node.problem, node.reads) = (problem, NodeReads::Unknown);
        }
    }
    let spans = run.file.leadership.as_ref().map_or(&[][..], |history| &history.spans);
    if let [_, .., now] = spans
        && now.node.is_none()
    {
        chart.alert = format!("no leader for {:.0} s", (now.until_s - now.from_s).ceil());
        for node in chart.nodes.iter_mut().filter(|node| node.role == NodeRole::Leader) {
            node.role = NodeRole::FormerLeader;
        }
    }
    let scale = ClusterScale::fitting([&chart.nodes[..]].into_iter());
    Some(ClusterChart { title: "The cluster now".into(), is_live: true, scale, ..chart })
}

fn describe_current_problem(node: &LiveNode) -> Option<String> {
    match &node.fault {
        Some(fault) => Some(format!("{fault} in effect")),
        None => node.is_down.then(|| "no response".into()),
    }
}

fn leaders_in_order(run: &RunView) -> impl Iterator<Item = &String> {
    run.file.leadership.iter().flat_map(|history| &history.spans).filter_map(|it| it.node.as_ref())
}

fn first_leader(run: &RunView) -> Option<usize> {
    let mut nodes = run.file.nodes.iter();
    match leaders_in_order(run).next() {
        Some(first) => nodes.position(|node| node.name == *first),
        None => nodes.position(|node| node.leads == Some(true)),
    }
}

fn role_of(run: &RunView, node: &NodeRecord) -> NodeRole {
    match node.leads {
        Some(true) => NodeRole::Leader,
        _ if leaders_in_order(run).any(|name| *name == node.name) => NodeRole::FormerLeader,
        Some(false) => NodeRole::Follower,
        None => NodeRole::Unknown,
    }
}

fn describe_problem(run: &RunView, node: &NodeRecord, slow_node: Option<SlowNode>) -> String {
    if run.silent_nodes.has_never_responded(node) {
        return "no response".into();
    }
    match contacted_row(run, node).at_last_hop().error_share() {
        share if share > NOTABLE_ERROR_SHARE => format!("{} failed", format_percent(share)),
        _ if let Some(slow) = slow_node.filter(|it| it.node.name == node.name) => {
            slow.describe_tail(run)
        }
        _ => String::new(),
    }
}

fn reads_at(run: &RunView, node: usize) -> NodeReads {
    let all = run.summary_of_kind(OperationKind::Read);
    let Some(own) = run.reads_by_node.get(node).filter(|_| all.is_some()) else {
        return NodeReads::Unknown;
    };
    match own.percentile_us_if_enough_samples(Percentile::P50) {
        Some(us) => NodeReads::MedianUs(us as f64),
        None if own.count == 0 => NodeReads::None,
        None => NodeReads::TooFew,
    }
}

/// A client counts at the node that it read from in the end. Clients that read from several nodes
/// in turn are divided as their reads were. `None` if the file has no clients.
fn count_clients(run: &RunView) -> Option<Vec<u32>> {
    let routing = run.file.plan.routing();
    let count_at = |node: &NodeRecord| {
        let nodes = run.clients.iter().map(|client| match routing.reads() {
            Target::Home if routing.routes_reads() => &client.home,
            Target::Nodes(names) if let [only] = &names[..] => only,
            _ => client.sticky_or_home_node(),
        });
        nodes.filter(|name| **name == node.name).count() as u32
    };
    match routing.reads() {
        _ if run.clients.is_empty() => None,
        target if target.spreads_requests() => {
            divide_by_reads(run.clients.len(), &run.reads_by_node, run.file.nodes.len())
        }
        _ => Some(run.file.nodes.iter().map(count_at).collect()),
    }
}

/// Rounds the running sums, so that no client is lost.
fn divide_by_reads(clients: usize, reads: &[LatencySummary], nodes: usize) -> Option<Vec<u32>> {
    let total: f64 = reads.iter().map(|reads| reads.count as f64).sum();
    let (mut reads_so_far, mut clients_so_far) = (0.0, 0);
    let counts = reads.iter().map(|reads| {
        reads_so_far += reads.count as f64;
        let sum = (clients as f64 * reads_so_far / total).round() as u32;
        sum - std::mem::replace(&mut clients_so_far, sum)
    });
    (total > 0.0 && reads.len() == nodes).then(|| counts.collect())
}

fn label_arrow(kinds: &[OperationKind], verb: &str) -> String {
    match kinds {
        [] => String::new(),
        [OperationKind::Read] => format!("reads {verb}"),
        [_] => format!("writes {verb}"),
        _ => format!("requests {verb}"),
    }
}

fn heading_of(run: &RunView, style: &RunStyle, chart: &ClusterChart) -> ClusterHeading {
    let stale_share = StaleReads::count([run]).map_or(0.0, |stale| stale.share);
    let note = match stale_share > 0.0 {
        true => format!("{} stale reads", format_percent(stale_share)),
        false if proves_fresh_reads(run) => "no stale reads".into(),
        false => String::new(),
    };
    let mut caption = describe_leader_work(run, chart).unwrap_or_default().to_owned();
    if let Some(cores) = leader_cpu_cores(run).filter(|_| !caption.is_empty()) {
        caption += &format!(" CPU: {} %.", format_three_significant_digits(100.0 * cores));
    }
    ClusterHeading { name: style.name.clone(), note, is_note_bad: stale_share > 0.0, caption }
}

/// `None` unless one node led throughout.
fn describe_leader_work(run: &RunView, chart: &ClusterChart) -> Option<&'static str> {
    let has_role = |role| chart.nodes.iter().position(|node| node.role == role);
    let leader =
        has_role(NodeRole::Leader).filter(|_| has_role(NodeRole::FormerLeader).is_none())?;
    if chart.nodes[leader].share > 1.0 - NEGLIGIBLE_SHARE {
        return Some("The leader serves everything.");
    }
    if chart.nodes.iter().any(|node| node.forwards) {
        return Some("Followers pass requests on to the leader.");
    }
    let reads = run.summary_of_kind(OperationKind::Read)?.count as f64;
    let has_reads = run.reads_by_node.get(leader)?.count as f64 > NEGLIGIBLE_SHARE * reads;
    Some(match (run.summary_of_kind(OperationKind::Write), has_reads) {
        (Some(_), true) => "The leader serves all writes and some reads.",
        (Some(_), false) => "The leader serves only writes.",
        (None, true) => "The leader serves some of the reads.",
        (None, false) => "Followers serve everything.",
    })
}

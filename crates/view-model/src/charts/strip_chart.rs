//! The strip chart of the clients' mean latencies, with one dot per client, grouped by latency
//! group or by node.

use fwit_analysis::run::latency_groups::LatencyGroup;
use fwit_analysis::run::view::{self, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;
use fwit_chart::strip::{StripChart, StripClient, StripClientGroup, StripRow};

use crate::charts::{OptionalChart, some_chart};

/// The dots of more nodes than this cannot be told apart.
const MAX_DISTINCT_NODES: usize = 8;
/// Above [`MAX_DISTINCT_NODES`], only this many nodes get their own marker: those with the slowest
/// clients.
const SLOWEST_NODES_SHOWN: usize = 5;

/// One dot per client and operation, at its mean latency. The marker shows the client's latency
/// group or, if there is only one group, its node.
pub fn client_strip_chart(run: &RunView) -> Result<OptionalChart, ChartError> {
    let latency_groups = &run.latency_groups;
    let (labels, group_of_client): (Vec<String>, Vec<usize>) =
        if latency_groups.has_multiple_groups() {
            let ungrouped = latency_groups.groups.len();
            let label = |c: &LatencyGroup| {
                if c.place.is_empty() { c.name.clone() } else { format!("{}: {}", c.name, c.place) }
            };
            let mut labels: Vec<String> = latency_groups.groups.iter().map(label).collect();
            let group_of = |i: usize| {
                latency_groups
                    .of_client
                    .get(i)
                    .copied()
                    .flatten()
                    .map_or(ungrouped, |c| (c as usize).min(ungrouped))
            };
            let group_of_client: Vec<usize> = (0..run.clients.len()).map(group_of).collect();
            if group_of_client.contains(&ungrouped) {
                labels.push("in no group".into());
            }
            (labels, group_of_client)
        } else {
            group_clients_by_node(run)
        };
    let group = |(i, label)| StripClientGroup {
        label,
        color: ColorName::for_series(i + super::FIRST_GROUP_COLOR),
    };
    let groups: Vec<StripClientGroup> = labels.into_iter().enumerate().map(group).collect();
    let client = |(e, group): (&view::VirtualClientView, usize)| {
        let node = e.sticky_node.as_ref().unwrap_or(&e.home);
        StripClient {
            label: if node.is_empty() { e.name.clone() } else { format!("{} on {node}", e.name) },
            group,
        }
    };
    let clients = run.clients.iter().zip(group_of_client).map(client).collect();
    let strips: Vec<StripRow> = run
        .ops
        .iter()
        .enumerate()
        .map(|(i, (op, _))| StripRow {
            label: op.clone(),
            means: run
                .clients
                .iter()
                .map(|e| e.ops.get(i).filter(|o| o.count > 0).map_or(f64::NAN, |o| o.mean_us))
                .collect(),
        })
        .filter(|s| s.means.iter().any(|m| m.is_finite()))
        .collect();
    if strips.is_empty() {
        return Ok(None);
    }
    let axis = ChartAxis::log("mean", AxisQuantity::Micros);
    let title = if latency_groups.has_multiple_groups() {
        "Clients’ means, by group"
    } else {
        "Clients’ means, by the node they are at"
    };
    let chart = StripChart::new(title, axis, groups, clients, strips)?;
    Ok(some_chart(chart))
}

/// Returns a label for each node, and the index of each client's node.
fn group_clients_by_node(run: &RunView) -> (Vec<String>, Vec<usize>) {
    let mut nodes: Vec<&String> = run.file.nodes.iter().map(|n| &n.name).collect();
    for client in &run.clients {
        if !nodes.contains(&client.sticky_or_home_node()) {
            nodes.push(client.sticky_or_home_node());
        }
    }
    nodes.retain(|node| run.clients.iter().any(|e| e.sticky_or_home_node() == *node));
    let many = nodes.len() > MAX_DISTINCT_NODES;
    if many {
        let slowest = |node: &String| {
            let clients = run.clients.iter().filter(|e| e.sticky_or_home_node() == node);
            clients.flat_map(|e| &e.ops).map(|o| o.mean_us).fold(0.0, f64::max)
        };
        nodes.sort_by(|a, b| slowest(b).total_cmp(&slowest(a)));
        nodes.truncate(SLOWEST_NODES_SHOWN);
    }
    let node_of = |e: &view::VirtualClientView| {
        nodes.iter().position(|node| *node == e.sticky_or_home_node())
    };
    let node_of_client = run.clients.iter().map(|e| node_of(e).unwrap_or(nodes.len())).collect();
    let label = |node: &&String| match node.as_str() {
        "" => "node not known".to_string(),
        node => format!("at {node}"),
    };
    let mut labels: Vec<String> = nodes.iter().map(label).collect();
    if many {
        labels.push("at another node".into());
    }
    (labels, node_of_client)
}

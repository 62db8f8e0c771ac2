//! Extracts the input of the search for latency groups from a run file.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::parse_decimal;
use fwit_run_file::format::{ClientRecord, RunFile};
use fwit_stats::buckets::BucketedSample;
use fwit_stats::histogram::{add_histogram, new_latency_histogram};
use fwit_stats::latency_groups::clients::{
    ClientMeanLatencies, DataAccessKind, OperationMeanLatency,
};
use fwit_stats::latency_groups::labels::LatenciesByLabel;
use hdrhistogram::Histogram;

use super::view::{NODE_LABEL, REDIRECT_LABEL, ROLE_LABEL};
use super::{LatencyGroupInput, OperationLatencies};

/// What is known of a request besides its operation.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Route<'a> {
    node: &'a str,
    is_redirected: bool,
}

pub fn grouping_input_from_run(file: &RunFile) -> LatencyGroupInput {
    let roles: Vec<(String, bool)> =
        file.nodes.iter().filter_map(|node| Some((node.name.clone(), node.leads?))).collect();
    let requests =
        file.operations.iter().filter_map(|op| operation_latencies(file, &op.name, &roles));
    let clock_step = file.environment.get("clock step").map_or("", String::as_str);
    LatencyGroupInput {
        clients: file.clients.iter().map(|client| client_latencies(file, client)).collect(),
        requests: requests.collect(),
        clock_resolution_us: parse_clock_resolution_us(clock_step),
        roles,
    }
}

fn client_latencies(file: &RunFile, client: &ClientRecord) -> ClientMeanLatencies {
    let mut ops = Vec::new();
    for op in &file.operations {
        let Some(stats) = client.ops.get(&op.name) else { continue };
        ops.push(OperationMeanLatency {
            op: op.name.clone(),
            kind: match op.kind {
                OperationKind::Read => DataAccessKind::Read,
                OperationKind::Write => DataAccessKind::Write,
                OperationKind::Publish => DataAccessKind::Other,
            },
            count: stats.count,
            mean_us: stats.mean_us,
            sd_us: Some(stats.sd_us),
        });
    }
    let node = client.sticky_node.as_ref().unwrap_or(&client.home);
    ClientMeanLatencies {
        name: client.name.clone(),
        node: (!node.is_empty()).then(|| node.clone()),
        ops,
    }
}

fn histograms_by_route<'a>(file: &'a RunFile, op: &str) -> BTreeMap<Route<'a>, Histogram<u64>> {
    let mut histograms = BTreeMap::new();
    for entry in &file.latency {
        if entry.op == op && entry.measure == Measure::Cluster {
            let route = Route { node: &entry.node, is_redirected: entry.redirected };
            entry.hist.add_to(histograms.entry(route).or_insert_with(new_latency_histogram));
        }
    }
    histograms
}

/// The cluster latencies of an operation with their labels: redirected or not, the target node's
/// role, and that node. `None` without successful requests.
fn operation_latencies(
    file: &RunFile,
    op: &str,
    roles: &[(String, bool)],
) -> Option<OperationLatencies> {
    let histograms = histograms_by_route(file, op);
    let latencies_where = |is_included: &dyn Fn(&Route) -> bool| {
        let mut sum = new_latency_histogram();
        for (_, histogram) in histograms.iter().filter(|(route, _)| is_included(route)) {
            add_histogram(&mut sum, histogram);
        }
        BucketedSample::from_histogram(&sum)
    };
    let sample = latencies_where(&|_| true);
    if sample.sample_count() == 0 {
        return None;
    }

    let by_redirect = vec![
        ("direct".into(), latencies_where(&|route| !route.is_redirected)),
        ("redirected".into(), latencies_where(&|route| route.is_redirected)),
    ];
    let leads = |node: &str| roles.iter().find(|(name, _)| name == node).map(|(_, leads)| *leads);
    let by_role = vec![
        ("leader".into(), latencies_where(&|route| leads(route.node) == Some(true))),
        ("followers".into(), latencies_where(&|route| leads(route.node) == Some(false))),
    ];
    let mut by_node = Vec::new();
    for node in BTreeSet::from_iter(histograms.keys().map(|route| route.node)) {
        by_node.push((node.to_owned(), latencies_where(&|route| route.node == node)));
    }
    // If several labels explain the same amount, the first is used.
    let labels = vec![
        LatenciesByLabel { label: REDIRECT_LABEL.into(), groups: by_redirect },
        LatenciesByLabel { label: ROLE_LABEL.into(), groups: by_role },
        LatenciesByLabel { label: NODE_LABEL.into(), groups: by_node },
    ];
    Some(OperationLatencies { op: op.into(), sample, labels })
}

/// Parses the clock's resolution from the run's environment: `100 µs`, `1.00 ms`; 0 if it is
/// missing.
pub(super) fn parse_clock_resolution_us(text: &str) -> f64 {
    let (number, unit) = text.split_once(' ').unwrap_or((text, ""));
    let number = parse_decimal(number).unwrap_or(0.0);
    number * if unit == "ms" { 1_000.0 } else { 1.0 }
}

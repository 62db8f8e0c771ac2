//! Reads the latencies by home node from run files. Older ones have them only by the first hop.

use fwit_quantities::sample::Measure;
use fwit_run_file::format::{ClientRecord, HomeLatency, HomeRecord, RunFile};

use super::sample::{LatencySample, Requests};

/// `None` if an older file's clients have left their home nodes.
pub(crate) fn read_homes(file: &RunFile) -> Option<Vec<HomeRecord>> {
    if !file.homes.is_empty() {
        return Some(file.homes.clone());
    }
    let homes = collect_by_first_hop(file, &|home, first_hop| home == first_hop);
    let has_own_requests = |home: &HomeRecord| {
        let clients = file.clients.iter().filter(|client| client.home == home.node);
        let counts = clients.flat_map(|client| client.ops.values()).map(|op| op.count);
        counts.fold(0, u64::saturating_add)
            == LatencySample::new(std::iter::once(home), Requests::All).count()
    };
    homes.iter().all(has_own_requests).then_some(homes)
}

/// Each home with the latencies of all clients. Empty unless those have all used the same node.
pub(super) fn assume_equal_homes(file: &RunFile) -> Vec<HomeRecord> {
    fn node_of(client: &ClientRecord) -> &String {
        client.sticky_node.as_ref().unwrap_or(&client.home)
    }
    let is_one_node = file.clients.windows(2).all(|pair| node_of(&pair[0]) == node_of(&pair[1]));
    if !is_one_node || file.plan.routes_reads_separately() {
        return Vec::new();
    }
    collect_by_first_hop(file, &|_, _| true)
}

/// `is_of_home` gets a home node, and the node that requests went to first.
fn collect_by_first_hop(
    file: &RunFile,
    is_of_home: &dyn Fn(&str, &str) -> bool,
) -> Vec<HomeRecord> {
    let mut homes = Vec::new();
    for client in file.clients.iter().filter(|_| file.source.is_none()) {
        HomeRecord::find_or_add(&mut homes, &client.home).clients += 1;
    }
    if !(2..=HomeRecord::MAX_PER_RUN).contains(&homes.len()) {
        return Vec::new();
    }
    for entry in file.latency.iter().filter(|entry| entry.measure == Measure::Cluster) {
        let Some(op) = file.operations.iter().find(|op| op.name == entry.op) else { continue };
        let latency = HomeLatency {
            op: op.name.clone(),
            kind: op.kind,
            hist: entry.hist.to_sparse(),
            timeouts: 0,
        };
        for home in homes.iter_mut().filter(|home| is_of_home(&home.node, &entry.node)) {
            home.add_latency(&latency);
        }
    }
    homes
}

/// The requests of all runs, and the clients of an average one. Empty if a run has no homes.
pub(crate) fn average_homes(runs: &[&[HomeRecord]]) -> Vec<HomeRecord> {
    let mut homes = Vec::new();
    if runs.iter().any(|run| run.is_empty()) {
        return homes;
    }
    runs.iter().copied().flatten().for_each(|home| home.add_to(&mut homes));
    // Rounding the running sum keeps the total.
    let mut sum = 0.0_f64;
    for home in &mut homes {
        let before = sum.round();
        sum += f64::from(home.clients) / runs.len() as f64;
        home.clients = (sum.round() - before) as u32;
    }
    homes
}

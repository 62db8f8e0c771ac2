//! The latencies by home node that runs have recorded.

use fwit_run_file::format::{EstimatedValues, HomeLatency, HomeRecord, PerSecondRecord, RunFile};

use crate::run::selection::RunSelection;

/// Empty if they are only estimated.
pub(crate) fn recorded_homes(file: &RunFile) -> &[HomeRecord] {
    if file.estimated.contains(&EstimatedValues::Homes) { &[] } else { &file.homes }
}

/// The homes with only the selected operations' requests that ended in these seconds. Empty if the
/// file does not have all of those by home node.
pub(crate) fn homes_in_seconds(
    file: &RunFile,
    seconds: &[PerSecondRecord],
    selection: &RunSelection,
) -> Vec<HomeRecord> {
    let without_requests = |home: &HomeRecord| HomeRecord {
        node: home.node.clone(),
        clients: home.clients,
        latency: Vec::new(),
    };
    let mut homes = Vec::from_iter(recorded_homes(file).iter().map(without_requests));
    if homes.is_empty() {
        return homes;
    }
    for op in file.operations.iter().filter(|op| selection.includes_operation(&op.name, op.kind)) {
        for stats in seconds.iter().filter_map(|second| second.ops.get(&op.name)) {
            let count: u64 = stats.homes.iter().map(|home| home.hist.count()).sum();
            if count < stats.cluster.count() {
                return Vec::new();
            }
            for (node, own) in file.nodes.iter().zip(&stats.homes) {
                if let Some(home) = homes.iter_mut().find(|home| home.node == node.name) {
                    home.add_latency(&HomeLatency {
                        hist: own.hist.clone(),
                        timeouts: own.timeouts,
                        ..HomeLatency::new(op.name.clone(), op.kind)
                    });
                }
            }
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

//! Finds the clients that fare much worse than the others, such as one whose key is throttled.

use fwit_quantities::sample;
use fwit_stats::descriptive::upper_median;

use super::view::{RunView, VirtualClientView};

/// With fewer clients, there are no “others”.
const MIN_PEERS: usize = 3;
/// Fewer requests or errors may differ by chance.
const MIN_REQUESTS: u64 = 20;
const MIN_ERRORS: u64 = 10;
const MIN_ERROR_SHARE: f64 = 0.05;
const ERROR_FACTOR: f64 = 5.0;
const LATENCY_FACTOR: f64 = 3.0;
/// A mean must exceed the usual one by this many standard errors, so that one slow request is not
/// enough.
const MIN_STANDARD_ERRORS: f64 = 3.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct StrugglingClient<'a> {
    pub client: &'a VirtualClientView,
    pub requests: u64,
    pub error_share: f64,
    /// Its mean latency, relative to that of the same operations of its node's median client.
    pub latency_ratio: Option<f64>,
}

fn success_count(client: &VirtualClientView) -> u64 {
    client.ops.iter().map(|op| op.count).fold(0, u64::saturating_add)
}

fn request_count(client: &VirtualClientView) -> u64 {
    success_count(client).saturating_add(client.errors)
}

fn error_share(client: &VirtualClientView) -> f64 {
    sample::error_share(client.errors, success_count(client))
}

/// `None` if there are too few to say what is usual.
fn median_of_peers(values: impl Iterator<Item = f64>) -> Option<f64> {
    let values = Vec::from_iter(values);
    if values.len() < MIN_PEERS { None } else { upper_median(values) }
}

#[derive(Clone, Copy)]
struct RelativeLatency {
    ratio: f64,
    is_clearly_high: bool,
}

/// `usual` has the usual mean of each operation, µs.
fn compare_latency(client: &VirtualClientView, usual: &[Option<f64>]) -> Option<RelativeLatency> {
    let mut own = 0.0;
    let mut expected = 0.0;
    let mut variance = 0.0;
    let mut count = 0_u64;
    for (op, usual_us) in client.ops.iter().zip(usual) {
        let Some(usual_us) = usual_us else { continue };
        own += op.count as f64 * op.mean_us;
        expected += op.count as f64 * usual_us;
        variance += op.count as f64 * op.sd_us * op.sd_us;
        count = count.saturating_add(op.count);
    }
    let is_clear = count >= MIN_REQUESTS && own - expected > MIN_STANDARD_ERRORS * variance.sqrt();
    (expected > 0.0).then(|| RelativeLatency {
        ratio: own / expected,
        is_clearly_high: is_clear && own >= LATENCY_FACTOR * expected,
    })
}

/// The worst comes first. Clients are compared with those of their own node, because the latency
/// groups and the nodes' tables show what a node causes.
pub fn find_struggling_clients(run: &RunView) -> Vec<StrugglingClient<'_>> {
    let mut clients = Vec::from_iter(run.clients.iter().filter(|client| request_count(client) > 0));
    // With stages, the clients ran at different times.
    if !run.file.plan.load.stages.is_empty() && !run.file.plan.load.is_open() {
        return Vec::new();
    }
    clients.sort_by_key(|client| (&client.home, &client.sticky_node));
    let mut found = Vec::new();
    for peers in clients.chunk_by(|a, b| (&a.home, &a.sticky_node) == (&b.home, &b.sticky_node)) {
        let Some(usual_errors) = median_of_peers(peers.iter().map(|client| error_share(client)))
        else {
            continue;
        };
        let usual_mean = |op: usize| {
            let stats = peers.iter().filter_map(|client| client.ops.get(op));
            median_of_peers(stats.filter(|stats| stats.count > 0).map(|stats| stats.mean_us))
        };
        let usual = Vec::from_iter((0..run.ops.len()).map(usual_mean));
        for client in peers {
            let error_share = error_share(client);
            let latency = compare_latency(client, &usual);
            let fails_more = client.errors >= MIN_ERRORS
                && error_share >= MIN_ERROR_SHARE.max(ERROR_FACTOR * usual_errors);
            if fails_more || latency.is_some_and(|latency| latency.is_clearly_high) {
                let requests = request_count(client);
                let latency_ratio = latency.map(|latency| latency.ratio);
                found.push(StrugglingClient { client, requests, error_share, latency_ratio });
            }
        }
    }
    let severity = |found: &StrugglingClient| (found.error_share, found.latency_ratio);
    found
        .sort_by(|a, b| severity(b).partial_cmp(&severity(a)).unwrap_or(std::cmp::Ordering::Equal));
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::sample_run_view;
    use crate::run::view::{ClientOpStats, OperationKind};

    #[test]
    fn only_clients_that_clearly_differ_from_their_peers_are_listed() {
        let client = |name: &str, home: &str, errors, mean_us, sd_us| VirtualClientView {
            name: name.into(),
            home: home.into(),
            sticky_node: None,
            ops: vec![ClientOpStats { count: 100, mean_us, sd_us }],
            errors,
        };
        let mut run = sample_run_view("a", 1.0);
        run.ops = vec![("get".into(), OperationKind::Read)];
        run.clients = vec![client("usual", "n1", 1, 10.0, 2.0); 6];
        run.clients.extend(vec![client("far", "n2", 30, 90.0, 2.0); 3]);
        run.clients.extend([
            client("slow", "n1", 0, 40.0, 5.0),
            client("throttled", "n1", 50, 10.0, 2.0),
            client("one outlier", "n1", 0, 40.0, 300.0),
        ]);
        let found = find_struggling_clients(&run);
        let found =
            Vec::from_iter(found.iter().map(|found| (&*found.client.name, found.latency_ratio)));
        assert_eq!(found, [("throttled", Some(1.0)), ("slow", Some(4.0))]);
    }
}

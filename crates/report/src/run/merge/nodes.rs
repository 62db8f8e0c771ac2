//! Merges the data on nodes from all browsers.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::exact::{mean, milli};
use fwit_model::plan::wire::PlanFile;
use fwit_quantities::sample::HttpVersion;
use fwit_run::hist::short;
use fwit_run::wire::{NodeFile, RunFile};

/// Decides whose report on the leader is used: that of the browser that asked most often, and of
/// several such browsers, that of the first.
type Rank = (u64, Reverse<u32>);

#[derive(Debug)]
struct Node {
    file: NodeFile,
    /// Requests in flight, multiplied by the time in seconds, in millionths.
    in_flight: u64,
    http_versions: BTreeSet<String>,
    leads_rank: Option<Rank>,
}

/// The plan's nodes in its order, then those that were discovered.
#[derive(Debug)]
pub(super) struct Nodes(Vec<Node>);

impl Nodes {
    /// The plan's nodes, without data.
    pub(super) fn new(plan: &PlanFile) -> Nodes {
        let nodes = plan.cluster.nodes.iter();
        Nodes(nodes.map(|n| Node::new(n.name.clone(), n.url.clone(), false)).collect())
    }

    /// Adds the data of a part.
    pub(super) fn add(&mut self, part: u32, run: &RunFile) {
        let polls = run.leadership.as_ref().map_or(0, |leadership| leadership.polls);
        for file in &run.nodes {
            let at = self.0.iter().position(|n| n.file.name == file.name).unwrap_or(self.0.len());
            if at == self.0.len() {
                self.0.push(Node::new(file.name.clone(), file.url.clone(), true));
            }
            if let Some(node) = self.0.get_mut(at) {
                node.add(file, (polls, Reverse(part)), run.window.measured_s);
            }
        }
    }

    /// The entries for the merged file, for a measured window of this length.
    pub(super) fn finish(mut self, measured_s: f64) -> Vec<NodeFile> {
        // The plan's nodes keep their order, because the sort is stable.
        self.0.sort_by_key(|n| n.file.discovered.then(|| n.file.name.clone()));
        let node_file = |node: Node| {
            let seen: Vec<String> = node.http_versions.into_iter().collect();
            let unknown = || HttpVersion::Unknown.label().to_string();
            NodeFile {
                in_flight: mean(node.in_flight, measured_s),
                http_version: if seen.is_empty() { unknown() } else { seen.join(", ") },
                ..node.file
            }
        };
        self.0.into_iter().map(node_file).collect()
    }
}

impl Node {
    fn new(name: String, url: String, discovered: bool) -> Node {
        let file = NodeFile {
            name,
            url,
            addresses: Vec::new(),
            leads: None,
            http_version: String::new(),
            timing_header: None,
            in_flight: 0.0,
            slots: 0,
            new_connections: 0,
            hops: 0,
            status_requests: 0,
            away_us: None,
            discovered,
        };
        Node { file, in_flight: 0, http_versions: BTreeSet::new(), leads_rank: None }
    }

    fn add(&mut self, more: &NodeFile, rank: Rank, measured_s: f64) {
        let file = &mut self.file;
        for address in &more.addresses {
            if !file.addresses.contains(address) {
                file.addresses.push(address.clone());
            }
        }
        file.addresses.sort_unstable();
        if self.leads_rank.is_none_or(|known| rank > known) {
            (self.leads_rank, file.leads) = (Some(rank), more.leads);
        }
        if more.http_version != HttpVersion::Unknown.label() {
            self.http_versions.insert(more.http_version.clone());
        }
        file.timing_header = match (file.timing_header, more.timing_header) {
            (Some(a), Some(b)) => Some(a && b),
            (a, b) => a.or(b),
        };
        file.slots = file.slots.saturating_add(more.slots);
        file.new_connections = file.new_connections.saturating_add(more.new_connections);
        file.hops = file.hops.saturating_add(more.hops);
        file.status_requests = file.status_requests.saturating_add(more.status_requests);
        file.away_us = file.away_us.into_iter().chain(more.away_us).min();
        let time = milli(short(more.in_flight)).saturating_mul(milli(measured_s));
        self.in_flight = self.in_flight.saturating_add(time);
    }
}

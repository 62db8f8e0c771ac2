//! Merges the data on nodes of several runs.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use fwit_plan::plan::serialization::PlanFile;
use fwit_quantities::sample::HttpVersion;
use fwit_run_file::format::{NodeRecord, RunFile};
use fwit_run_file::histogram_codec::round_to_three_decimals;

use super::Arrangement;
use super::fixed_point::{time_weighted_mean, to_thousandths};

/// Decides whose report on the leader is used: that of the browser that polled most often, with
/// ties going to the first part.
type LeaderReportRank = (u64, Reverse<u32>);

#[derive(Debug)]
struct MergedNode {
    file: NodeRecord,
    /// Requests in flight, multiplied by the time in seconds, in millionths.
    in_flight: u64,
    http_versions: BTreeSet<String>,
    leads_rank: Option<LeaderReportRank>,
}

/// The plan's nodes in its order, then those that were discovered.
#[derive(Debug)]
pub(super) struct MergedNodes {
    list: Vec<MergedNode>,
    arrangement: Arrangement,
}

impl MergedNodes {
    /// The plan's nodes, without data.
    pub(super) fn new(plan: &PlanFile, arrangement: Arrangement) -> MergedNodes {
        let nodes = plan.cluster.nodes.iter();
        let list = nodes.map(|n| MergedNode::new(n.name.clone(), n.url.clone(), false)).collect();
        MergedNodes { list, arrangement }
    }

    /// Adds the data of a part.
    pub(super) fn add_part(&mut self, part: u32, run: &RunFile) {
        let polls = run.leadership.as_ref().map_or(0, |leadership| leadership.polls);
        for file in &run.nodes {
            let index =
                self.list.iter().position(|n| n.file.name == file.name).unwrap_or(self.list.len());
            if index == self.list.len() {
                self.list.push(MergedNode::new(
                    file.name.clone(),
                    file.url.clone(),
                    file.discovered,
                ));
            }
            if let Some(node) = self.list.get_mut(index) {
                node.merge_node_record(file, (polls, Reverse(part)), run.window.measured_s);
                node.file.slots = match self.arrangement {
                    Arrangement::Concurrent => node.file.slots.saturating_add(file.slots),
                    Arrangement::Sequential => node.file.slots.max(file.slots),
                };
            }
        }
    }

    /// The entries for the merged file, for a measured window of this length.
    pub(super) fn into_node_records(mut self, measured_s: f64) -> Vec<NodeRecord> {
        // The plan's nodes keep their order, because the sort is stable.
        self.list.sort_by_key(|n| n.file.discovered.then(|| n.file.name.clone()));
        let node_file = |node: MergedNode| {
            let seen: Vec<String> = node.http_versions.into_iter().collect();
            let unknown = || HttpVersion::Unknown.label().to_string();
            NodeRecord {
                in_flight: time_weighted_mean(node.in_flight, measured_s),
                http_version: if seen.is_empty() { unknown() } else { seen.join(", ") },
                ..node.file
            }
        };
        self.list.into_iter().map(node_file).collect()
    }
}

impl MergedNode {
    fn new(name: String, url: String, discovered: bool) -> MergedNode {
        let file = NodeRecord { name, url, discovered, ..NodeRecord::default() };
        MergedNode { file, in_flight: 0, http_versions: BTreeSet::new(), leads_rank: None }
    }

    fn merge_node_record(&mut self, more: &NodeRecord, rank: LeaderReportRank, measured_s: f64) {
        let file = &mut self.file;
        for address in &more.addresses {
            if !file.addresses.contains(address) {
                file.addresses.push(address.clone());
            }
        }
        file.addresses.sort_unstable();
        if self.leads_rank.is_none_or(|known| rank > known) {
            self.leads_rank = Some(rank);
            file.leads = more.leads;
        }
        if more.http_version != HttpVersion::Unknown.label() {
            self.http_versions.insert(more.http_version.clone());
        }
        file.timing_header = match (file.timing_header, more.timing_header) {
            (Some(a), Some(b)) => Some(a && b),
            (a, b) => a.or(b),
        };
        file.new_connections = file.new_connections.saturating_add(more.new_connections);
        file.hops = file.hops.saturating_add(more.hops);
        file.status_requests = file.status_requests.saturating_add(more.status_requests);
        file.rtt_us = file.rtt_us.into_iter().chain(more.rtt_us).min();
        let time = to_thousandths(round_to_three_decimals(more.in_flight))
            .saturating_mul(to_thousandths(measured_s));
        self.in_flight = self.in_flight.saturating_add(time);
    }
}

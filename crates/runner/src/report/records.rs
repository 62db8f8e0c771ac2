//! Converts the engine's tallies into the run file's records.

use std::collections::BTreeMap;

use fwit_analysis::run::summary;
use fwit_analysis::run::view::{ErrorGroup, SubscriberResults, SubscriberStats};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::events::ledger::EventStreamStatus;
use fwit_engine::load::client::VirtualClient;
use fwit_engine::recorder::{ClientTally, Recorder};
use fwit_quantities::sample::HttpVersion;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{ClientOperationStats, ClientRecord, NodeRecord};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::measurements::Measurements;
use fwit_run_file::slowest::SlowRequest;
use fwit_stats::slowest::SlowRequestRecord;

use super::RunReporter;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    pub(super) fn to_slow_request(&self, slow: &SlowRequestRecord) -> SlowRequest {
        let shared = &self.run.shared;
        let SlowRequestRecord { sample, parts, key, id } = slow;
        let parts = parts.unwrap_or_default();
        let operation = shared.protocol.operations().get(usize::from(sample.op));
        SlowRequest {
            op: operation.map(|op| op.name.clone()).unwrap_or_default(),
            at_us: sample.issued.since(shared.recording.windows.get().start).0,
            took_us: slow.latency().0,
            client: Some(sample.client),
            node: shared.node_name(sample.first_node),
            responding_node: sample
                .responding_node
                .filter(|node| *node != sample.first_node)
                .map(|node| shared.node_name(node))
                .unwrap_or_default(),
            key: key.clone(),
            outcome: sample.outcome,
            id: id.clone().unwrap_or_default(),
            parts_us: [
                parts.wait,
                parts.redirect,
                parts.browser_queue,
                parts.service,
                parts.page_processing,
            ]
            .map(|part| part.0),
        }
    }

    pub(super) fn error_groups(&self, recorder: &Recorder) -> Vec<ErrorGroup> {
        let operations = self.run.shared.protocol.operations();
        let list = recorder.errors.groups_by_frequency().into_iter();
        list.map(|(key, tally)| ErrorGroup {
            outcome: key.outcome,
            op: operations.get(usize::from(key.op)).map_or_else(String::new, |o| o.name.clone()),
            node: self.run.shared.node_name(key.node),
            last_node: key.last_node.map(|node| self.run.shared.node_name(node)),
            text: key.text.clone(),
            count: tally.count,
            first_us: tally.first_us,
            last_us: tally.last_us,
            samples: tally.samples.clone(),
        })
        .collect()
    }

    pub(super) fn subscriber_stats(&self) -> SubscriberResults {
        let ledger = self.run.shared.recording.ledger.borrow();
        let topology = self.run.shared.routing.topology.borrow();
        let subscriber = |s: usize| {
            let counts = ledger.counts_for_subscriber(s, self.run.shared.clock.now());
            let EventStreamStatus { disconnects, last_error, was_opened: connected } =
                ledger.stream_status(s);
            SubscriberStats {
                node: topology
                    .nodes
                    .get(self.run.shared.subscriber_node(s))
                    .map_or_else(String::new, |n| n.name.clone()),
                received: counts.received,
                duplicates: counts.duplicates,
                reordered: counts.reordered,
                lost: counts.lost,
                missed: counts.missed,
                overdue: Some(counts.overdue),
                connected: Some(connected),
                down_s: round_to_three_decimals(
                    ledger.stream_downtime(s, self.run.shared.clock.now()).as_secs(),
                ),
                disconnects,
                last_error: last_error.map(ToString::to_string),
            }
        };
        SubscriberResults {
            list: (0..self.run.shared.plan.subscribers as usize).map(subscriber).collect(),
            published: ledger.total_acknowledged(),
            delivery: summary::summarize_histogram(ledger.delivery_latency()),
        }
    }

    pub(super) fn node_records(&self, recorder: &Recorder, to: Micros) -> Vec<NodeRecord> {
        let topology = self.run.shared.routing.topology.borrow();
        let list = topology.nodes.iter().enumerate();
        list.map(|(i, node)| {
            let tally = recorder.node_tallies().get(i);
            let with_responses = tally.filter(|t| t.sources.wire + t.sources.page_clock > 0);
            NodeRecord {
                name: node.name.clone(),
                url: self.run.shared.label_for_url(node, &node.url),
                addresses: node
                    .addresses
                    .iter()
                    .filter_map(|l| topology.addresses.get(*l))
                    .map(|l| self.run.shared.label_for_url(node, &l.url))
                    .collect(),
                leads: node.leads,
                http_version: tally.map_or(HttpVersion::Unknown, |t| t.http_version).label().into(),
                timing_header: with_responses.map(|t| t.timing_header),
                in_flight: tally
                    .map_or(0.0, |t| round_to_three_decimals(t.in_flight.mean_until(to))),
                slots: node
                    .addresses
                    .iter()
                    .map(|l| self.run.shared.routing.permits.address_limit(*l))
                    .sum(),
                new_connections: tally.map_or(0, |t| t.new_connections),
                hops: tally.map_or(0, |t| t.hops),
                status_requests: tally.map_or(0, |t| t.status_requests),
                rtt_us: tally.and_then(|t| t.min_rtt).map(|away| away.0),
                discovered: node.discovered,
            }
        })
        .collect()
    }

    /// Clients beyond the plan are included only if the user added them.
    pub(super) fn client_records(&self, recorder: &Recorder) -> Vec<ClientRecord> {
        let planned = self.run.shared.plan.load.clients;
        let mut records = Vec::new();
        for (client, tally) in self.run.clients.iter().zip(recorder.client_tallies()) {
            let has_requests = tally.errors > 0 || tally.ops.iter().any(|op| op.count() > 0);
            if client.number < planned || has_requests {
                records.push(client_record(client, tally, recorder.measurements()));
            }
        }
        records
    }
}

fn client_record<T, C>(
    client: &VirtualClient<T, C>,
    tally: &ClientTally,
    measured: &Measurements,
) -> ClientRecord {
    let mut ops = BTreeMap::new();
    for (op, latencies) in tally.ops.iter().enumerate() {
        if latencies.count() > 0 {
            let stats = ClientOperationStats {
                count: latencies.count(),
                mean_us: round_to_three_decimals(latencies.mean()),
                sd_us: round_to_three_decimals(latencies.sd()),
            };
            ops.insert(measured.operations.get(op).cloned().unwrap_or_default(), stats);
        }
    }
    let node_name = |node: u16| measured.nodes.get(usize::from(node)).cloned().unwrap_or_default();
    ClientRecord {
        name: format!("entity-{}", client.number),
        home: node_name(client.home),
        sticky_node: client.sticky_node.get().map(node_name),
        errors: tally.errors,
        ops,
    }
}

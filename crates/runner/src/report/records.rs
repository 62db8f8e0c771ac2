//! Converts the engine's tallies into the run file's records.

use std::collections::BTreeMap;

use fwit_analysis::run::summary;
use fwit_analysis::run::view::{ErrorGroup, SubscriberResults, SubscriberStats};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::events::ledger::EventStreamStatus;
use fwit_engine::events::placement::SubscriberPlacement;
use fwit_engine::live_run::LiveRun;
use fwit_engine::load::client::VirtualClient;
use fwit_engine::monitoring::timeline::RunTimelineEntry;
use fwit_engine::recorder::{ClientTally, Recorder, SecondTally, SlowestSample};
use fwit_engine::run_windows::{RunWindows, TimeWindow};
use fwit_engine::workload::labels::ResultLabels;
use fwit_plan::plan::LoadModel;
use fwit_quantities::sample::HttpVersion;
use fwit_quantities::units::Micros;
use fwit_run_file::client_pauses::ClientPauses;
use fwit_run_file::format::{
    ClientOperationStats, ClientRecord, ConcurrencyStats, HomeRecord, NodeRecord, PerSecondRecord,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::leadership::{LeaderSpan, LeadershipHistory, WriteGap};
use fwit_run_file::measurements::Measurements;
use fwit_run_file::slowest::SlowRequest;
use fwit_run_file::timeline::TimelineEvent;
use fwit_run_file::traffic::TrafficCounts;
use fwit_run_file::unsent_load::MAX_UNSENT_SHARE;
use fwit_stats::slowest::SlowRequestRecord;

use super::RunReporter;
use crate::connection_limit::{ConnectionLimit, MAX_WAITING_CLIENT_FRACTION};
use crate::littles_law;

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
            node: shared.routing.node_name(sample.first_node),
            responding_node: sample
                .responding_node
                .filter(|node| *node != sample.first_node)
                .map(|node| shared.routing.node_name(node))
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
            node: self.run.shared.routing.node_name(key.node),
            last_node: key.last_node.map(|node| self.run.shared.routing.node_name(node)),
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
                    .get(SubscriberPlacement::new(&self.run.shared).subscriber_node(s))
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
                url: ResultLabels::new(&self.run.shared).label_for_url(node, &node.url),
                addresses: node
                    .addresses
                    .iter()
                    .filter_map(|l| topology.addresses.get(*l))
                    .map(|l| ResultLabels::new(&self.run.shared).label_for_url(node, &l.url))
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
                members: self.run.shared.routing.members.count_at(i as u16),
            }
        })
        .collect()
    }

    /// Clients beyond the plan are included only if the user added them.
    pub(super) fn client_records(&self, recorder: &Recorder) -> Vec<ClientRecord> {
        self.reported_clients(recorder)
            .map(|(client, tally)| client_record(client, tally, recorder.measurements()))
            .collect()
    }

    pub(super) fn home_records(&self, recorder: &Recorder) -> Vec<HomeRecord> {
        let numbers = self.reported_clients(recorder).map(|(client, _)| client.number);
        recorder.homes.to_records(numbers, &recorder.measurements().nodes)
    }

    fn reported_clients<'r>(
        &'r self,
        recorder: &'r Recorder,
    ) -> impl Iterator<Item = (&'r VirtualClient<T, C>, &'r ClientTally)> {
        let planned = self.run.shared.plan.load.total_clients();
        self.run.clients.iter().map(|client| &**client).zip(recorder.client_tallies()).filter(
            move |(client, tally)| {
                client.number < planned
                    || tally.errors > 0
                    || tally.ops.iter().any(|op| op.count() > 0)
            },
        )
    }

    /// The run file's entry for one second.
    pub(super) fn record_for_second(&self, recorder: &Recorder, second: usize) -> PerSecondRecord {
        let empty = SecondTally::default();
        let measured = recorder.measurements();
        let cell = recorder.second_tallies().get(second).unwrap_or(&empty);
        let (in_flight, waiting) = (recorder.in_flight_gauge(), recorder.waiting_gauge());
        let ops = measured.operations.iter().cloned().zip(cell.ops.iter().cloned());
        let nodes = measured.nodes.iter().zip(&cell.nodes);
        let flows = self.run.shared.protocol.flows().iter().zip(&cell.flows);
        let slowest = || {
            let SlowestSample { latency: took, op, node } = cell.slowest;
            let op = measured.operations.get(usize::from(op))?.clone();
            let node = measured.nodes.get(usize::from(node))?.clone();
            let took = u32::try_from(took.0).unwrap_or(u32::MAX);
            (took > 0).then_some((op, node, took))
        };
        PerSecondRecord {
            t_s: second as u32,
            in_flight: round_to_three_decimals(in_flight.mean_in_second(second)) as f32,
            waiting: round_to_three_decimals(waiting.mean_in_second(second)) as f32,
            littles_law_ratio: self.littles_law_ratio_at_second(recorder, second),
            target: self.staged_load_at_second(second),
            reported_us: None,
            flows: flows
                .filter(|(_, passes)| passes.cell_count() > 0)
                .map(|(flow, passes)| (flow.name.clone(), passes.clone()))
                .collect(),
            ops: ops.filter(|(_, op)| !op.is_empty()).collect(),
            nodes: nodes
                .filter(|(_, node)| node.successes + node.errors > 0)
                .map(|(name, node)| (name.clone(), node.to_array()))
                .collect(),
            slowest: slowest(),
            parts: cell.parts.to_array(),
        }
    }

    /// `None` while requests are in flight.
    fn littles_law_ratio_at_second(&self, recorder: &Recorder, second: usize) -> Option<f32> {
        if !self.is_drained_and_recorded() {
            return None;
        }
        let ratio = littles_law::ratio_ending_at_second(recorder, second)?;
        Some(round_to_three_decimals(ratio) as f32)
    }

    /// The planned load in the middle of a second. `None` if the load has no stages.
    fn staged_load_at_second(&self, second: usize) -> Option<f32> {
        let load = &self.run.shared.plan.load;
        let middle = Micros(second as u64 * 1_000_000 + 500_000);
        (!load.stages.is_empty())
            .then(|| round_to_three_decimals(load.target_load_at(middle)) as f32)
    }

    pub(super) fn concurrency_stats(&self, recorder: &Recorder, to: Micros) -> ConcurrencyStats {
        let load = &self.run.shared.plan.load;

        ConcurrencyStats {
            clients: load.total_clients(),
            effective: round_to_three_decimals(recorder.mean_in_flight(to)),
            waiting: round_to_three_decimals(recorder.mean_waiting(to)),
            littles_law_ratio: self.littles_law_ratio(recorder, to).map(round_to_three_decimals),
            offered_per_s: self.offered_load_per_s(recorder, to).map(round_to_three_decimals),
            dropped: self.run.shared.workload.dropped.total(),
            due: matches!(load.model, LoadModel::Open { .. })
                .then(|| self.run.shared.workload.due.total()),
        }
    }

    /// The ratio of Little's law over the measured window; `None` while requests are in flight.
    fn littles_law_ratio(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        recorder.littles_law_ratio(now).filter(|_| self.is_drained_and_recorded())
    }

    /// Arrivals per second that were due in the measured window so far; `None` in the closed model.
    fn offered_load_per_s(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        let RunWindows { measured_from: from, measured_to: to, .. } = recorder.window_bounds();
        let seconds = now.min(to).since(from).as_secs();
        let open = matches!(self.run.shared.plan.load.model, LoadModel::Open { .. });
        (open && seconds > 0.0).then(|| self.run.shared.workload.due.measured() as f64 / seconds)
    }

    pub(super) fn client_pauses(&self, recorder: &Recorder, now: Micros) -> ClientPauses {
        let sum = self.sum_client_pauses(recorder, now);
        let measured_us = recorder.window_bounds().measured_until(now).duration().0;
        ClientPauses {
            active_us: (recorder.mean_active_clients(now) * measured_us as f64).round() as u64,
            after_failure_us: sum.hiding_errors.0,
            before_success_us: sum.hiding_successes.0,
        }
    }

    /// What was sent, and what a fixed rate scheduled in vain.
    pub(super) fn traffic_counts(&self, now: Micros) -> TrafficCounts {
        let shared = &self.run.shared;
        let mut traffic = shared.traffic_counts();
        let recorder = shared.recording.recorder.borrow();
        traffic.pauses = self.client_pauses(&recorder, now);
        // A closed load has no schedule, but may also fail to send its requests.
        let is_closed = matches!(shared.plan.load.model, LoadModel::Closed { .. });
        traffic.scheduled = if is_closed && traffic.unsent > 0 {
            recorder.issued_count()
        } else {
            self.run.shared.workload.due.total()
        };
        traffic.scheduled_later = shared.workload.due_later.get();
        let never_issued = traffic.scheduled.saturating_sub(recorder.issued_count());
        let without_resources = traffic.unsent.min(traffic.scheduled);
        traffic.unsent = never_issued + without_resources;

        let limits = shared.transport.concurrency_limits();
        let limit = ConnectionLimit::find(&shared.plan, limits);
        let (limit_name, remedy) = (limit.name(), limit.remedy());
        let waiting = recorder.mean_waiting(now);
        // Far below the limit, requests have waited for something else.
        let has_waited_for_files = limit == ConnectionLimit::OpenFiles
            && waiting > 0.0
            && 2.0 * (recorder.mean_in_flight(now) + waiting) >= f64::from(limits.total);
        if is_closed
            && has_waited_for_files
            && waiting > MAX_WAITING_CLIENT_FRACTION * recorder.mean_active_clients(now)
        {
            traffic.limited_by_machine = true;
            traffic.unsent_cause =
                format!("clients waited because of {limit_name}. {remedy}, or use fewer clients");
            return traffic;
        }
        if traffic.unsent == 0 {
            return traffic;
        }
        let lacking = if has_waited_for_files { traffic.unsent } else { without_resources };
        let arrivals = traffic.scheduled.saturating_sub(traffic.scheduled_later);
        traffic.limited_by_machine = lacking as f64 > MAX_UNSENT_SHARE * arrivals as f64;
        traffic.unsent_cause =
            match shared.recording.resource_errors().iter().max_by_key(|(_, count)| **count) {
                Some((reason, _)) if without_resources >= never_issued => reason.clone(),
                _ if shared
                    .workload
                    .client_demand
                    .borrow()
                    .values()
                    .any(|it| it.has_delayed_passes()) =>
                {
                    "the others waited for a free client".into()
                }
                _ if waiting > 0.0 => {
                    format!(
                        "the others waited because of {limit_name}. {remedy}, or lower the rate"
                    )
                }
                _ => "the others waited for a leader, or in a full queue".into(),
            };
        traffic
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
        home: node_name(client.route().home()),
        sticky_node: client.route().sticky_node().map(node_name),
        errors: tally.errors,
        ops,
    }
}

/// The leadership of a run, up to `to` at the latest. `None` if nothing is known.
pub(super) fn collect_leadership<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Option<LeadershipHistory> {
    let shared = &run.shared;
    let start = shared.recording.windows.get().start;
    let roles = shared.recording.leadership.borrow();
    let end = shared.clock.now().min(to);
    let seconds = |at: Micros| round_to_three_decimals(at.min(end).since(start).as_secs());
    let until = roles.leader_spans().iter().skip(1).map(|span| span.from).chain([end]);
    let spans: Vec<LeaderSpan> = roles
        .leader_spans()
        .iter()
        .zip(until)
        .filter(|(span, until)| *until > span.from && span.from < end)
        .map(|(span, until)| LeaderSpan {
            from_s: seconds(span.from),
            until_s: seconds(until),
            node: span.leader.map(|node| shared.routing.node_name(node)),
            term: span.term,
        })
        .collect();
    let load = TimeWindow { from: start, to: end };
    let gaps = shared.recording.write_outages.borrow().significant_outages(load);
    let gaps: Vec<WriteGap> = gaps
        .into_iter()
        .map(|TimeWindow { from, to }| {
            let paused = shared
                .recording
                .disturbances
                .borrow()
                .pauses_that_may_explain(TimeWindow { from, to });
            WriteGap {
                paused_s: Some(round_to_three_decimals(paused.as_secs())),
                ..WriteGap::new(seconds(from), seconds(to))
            }
        })
        .collect();
    let writes = roles.write_routing();
    let finds_leader = shared.protocol.supports_leader_discovery();
    (finds_leader || !gaps.is_empty()).then(|| LeadershipHistory {
        polls: if finds_leader { roles.polls() } else { 0 },
        spans,
        gaps,
        writes: writes.known,
        to_leader: writes.to_leader,
        unknown: writes.unknown,
    })
}

/// The events so far, up to `to`.
pub(super) fn collect_timeline<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Vec<TimelineEvent> {
    let shared = &run.shared;
    let start = shared.recording.windows.get().start;
    let end = shared.clock.now().min(to);
    let seconds = |at: Micros| round_to_three_decimals(at.since(start).as_secs());
    let timeline = shared.recording.timeline.borrow();
    let event = |happening: &RunTimelineEntry| TimelineEvent {
        at_s: seconds(happening.at),
        until_s: seconds(happening.until.unwrap_or(end).max(happening.at)),
        kind: happening.kind,
        description: happening.message.clone(),
    };
    timeline.entries().iter().map(event).collect()
}

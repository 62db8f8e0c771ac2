//! Snapshots of a run in progress, which the page and the CLI draw once per second.

use std::ops::Range;

use fwit_analysis::checks;
use fwit_analysis::run::client_groups::ClientGroups;
use fwit_analysis::run::find_problems::find_problems_so_far;
use fwit_analysis::run::outages::{Outage, SecondActivity, find_outages_in};
use fwit_analysis::run::problem::RunProblem;
use fwit_analysis::run::summary;
use fwit_analysis::run::view::{
    LiveNode, LiveRunPhase, LiveSnapshot, PercentileVisibility, RecentFigures, RunFile, RunView,
    SubscriberResults, percentile_visibility,
};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::recorder::Recorder;
use fwit_engine::run_state::load_level::LoadLevel;
use fwit_engine::run_state::observer::RunObserver;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{NodeRecord, OperationSecondStats};

use super::RunReporter;

const MAX_LIVE_ERROR_GROUPS: usize = 20;
/// A second is reported this long after its end, so that its wire timings have arrived.
const WIRE_TIMING_DELAY: Micros = Micros(400_000);
/// Keeps the estimated duration finite before the first request has ended.
const MIN_PROGRESS: f64 = 1e-3;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// Returns a snapshot of the run so far. `from_second` is the first second that the page does
    /// not have yet.
    pub fn live_snapshot(&self, from_second: usize) -> LiveSnapshot {
        let shared = &self.run.shared;
        let now = shared.clock.now();
        // Events that are still in transit would count as lost.
        let mut view = self.view_without_time_series(now, SubscriberResults::default());
        view.file.thresholds = self.evaluate_thresholds(&view.total, &view.by_op, &view.file, now);
        view.file.checks = view.file.thresholds.iter().map(checks::threshold_check).collect();

        let recorder = shared.recording.recorder.borrow();
        view.file.errors.truncate(MAX_LIVE_ERROR_GROUPS);
        let complete_seconds = self.count_complete_seconds(&recorder, now);
        view.outages = list_outages(&recorder, &view.file, complete_seconds);
        // Right after the warm-up, there may be no finished requests yet.
        if view.file.window.measured_s > 0.0 && view.total.successes() + view.total.errors() > 0 {
            let mut measured = view.outages.clone();
            measured.retain(|outage| outage.until_s > view.file.window.warmup_s);
            view.problems = find_problems_so_far(&view.total, &view.file.errors, &measured);
        }
        let start_warning = self.run.start_warning();
        if let Some(warning) = &start_warning {
            view.problems.insert(0, RunProblem::AtStart(warning.clone()));
        }
        let new = self.finished_seconds(&recorder, from_second, now);
        let new = new.map(|second| self.record_for_second(&recorder, second));
        view.seconds = new.map(|cell| summary::build_live_second_view(&cell, &view.file)).collect();
        self.mark_current_leader(&mut view.file.nodes);
        self.add_medians(&recorder, &mut view);

        let phase = self.run.phase.get();
        let elapsed_us = match phase {
            LiveRunPhase::Starting => 0,
            _ => now.since(recorder.window_bounds().start).0,
        };
        let (in_flight, waiting) = (recorder.in_flight_gauge(), recorder.waiting_gauge());
        LiveSnapshot {
            nodes: self.live_nodes(&recorder, &view.file.nodes),
            view,
            phase,
            elapsed_us,
            total_us: self.expected_duration_us(elapsed_us),
            recent: recent_figures(&recorder, complete_seconds),
            in_flight: in_flight.value(),
            waiting: waiting.value(),
            events_received: shared.recording.ledger.borrow().total_received(),
            pending_user_actions: shared.faults.manual_actions.pending(),
            target_load: LoadLevel::new(shared).target_load(),
            lacks_faults: shared.faults.is_unsupported(),
            start_warning,
            progress: shared.session.describe_progress(),
        }
    }

    /// Those of reads and writes, of the reads at each node, and of each group of clients.
    fn add_medians(&self, recorder: &Recorder, view: &mut RunView) {
        let ops = Vec::from_iter(view.file.operations.iter().map(|op| (op.name.clone(), op.kind)));
        view.by_kind = summary::summarize_kinds(recorder.measurements(), &ops);
        if view.file.nodes.len() > 1 {
            view.reads_by_node =
                summary::summarize_reads_by_node(recorder.measurements(), &ops, &view.file);
            view.file.homes = self.home_records(recorder);
            view.client_groups = ClientGroups::from_run(&view.file, view.is_steady());
            view.file.homes.clear();
        }
    }

    /// The leader found by polling is more recent than what the nodes reported before the start.
    fn mark_current_leader(&self, nodes: &mut [NodeRecord]) {
        let Some(leader) = self.run.shared.recording.leadership.borrow().current_leader() else {
            return;
        };
        for (index, node) in nodes.iter_mut().enumerate() {
            node.leads = Some(index == usize::from(leader));
        }
    }

    fn live_nodes(&self, recorder: &Recorder, nodes: &[NodeRecord]) -> Vec<LiveNode> {
        let shared = &self.run.shared;
        let faults = RunObserver::new(shared).active_faults();
        let node = |(index, node): (u16, &NodeRecord)| {
            let tally = recorder.node_tallies().get(usize::from(index));
            LiveNode {
                clients: self.active_clients_at(index),
                in_flight: tally.map_or(0, |tally| tally.in_flight.value()),
                // Otherwise no status would end it.
                is_down: shared.protocol.supports_leader_discovery()
                    && shared.routing.is_down(index),
                fault: faults.iter().find(|it| it.node == node.name).map(|it| it.fault.clone()),
            }
        };
        (0..).zip(nodes).map(node).collect()
    }

    fn active_clients_at(&self, node: u16) -> u32 {
        let shared = &self.run.shared;
        let active_count = LoadLevel::new(shared).planned_active_clients() as usize;
        let active = self.run.clients.iter().take(active_count);
        active.filter(|client| client.route().current_node() == node).count() as u32
    }

    /// The planned duration, or less if the count limit will be reached earlier at this pace.
    fn expected_duration_us(&self, elapsed_us: u64) -> u64 {
        let shared = &self.run.shared;
        let planned_us = shared.plan.load.total_duration().0;
        let Some(progress) = shared.workload.limit.progress() else { return planned_us };
        planned_us.min((elapsed_us as f64 / progress.max(MIN_PROGRESS)) as u64)
    }

    /// The finished seconds from `from` on.
    fn finished_seconds(&self, recorder: &Recorder, from: usize, now: Micros) -> Range<usize> {
        let start = recorder.window_bounds().start;
        match self.run.phase.get() {
            // Time starts with the load. Before that, there are no seconds.
            LiveRunPhase::Starting => 0..0,
            LiveRunPhase::Draining => from..recorder.second_tallies().len(),
            _ => from..((now - WIRE_TIMING_DELAY).since(start).0 / 1_000_000) as usize,
        }
    }

    /// The finished seconds, without those after the load.
    fn count_complete_seconds(&self, recorder: &Recorder, now: Micros) -> usize {
        let windows = recorder.window_bounds();
        let load_s = (windows.measured_to.since(windows.start).0 / 1_000_000) as usize;
        self.finished_seconds(recorder, 0, now).end.min(load_s)
    }
}

/// Those of the first `count` seconds, warm-up included.
fn list_outages(recorder: &Recorder, file: &RunFile, count: usize) -> Vec<Outage> {
    let tallies = recorder.second_tallies();
    let has_succeeded = |op: usize| tallies.iter().any(|second| second.ops[op].successes > 0);
    let working = Vec::from_iter((0..file.operations.len()).filter(|op| has_succeeded(*op)));
    let seconds = (0..count).map(|t_s| {
        let gauges = [recorder.in_flight_gauge(), recorder.waiting_gauge()];
        let pending: f64 = gauges.iter().map(|gauge| gauge.mean_in_second(t_s)).sum();
        let mut second = SecondActivity::new(t_s as u32, pending as f32);
        if let Some(tally) = tallies.get(t_s) {
            working
                .iter()
                .for_each(|&op| second.add(Some(file.operations[op].kind), &tally.ops[op]));
        }
        second
    });
    find_outages_in(file, &Vec::from_iter(seconds))
}

/// Of the last of the first `count` seconds.
fn recent_figures(recorder: &Recorder, count: usize) -> RecentFigures {
    /// With fewer requests, the figures of a second are mostly chance.
    const MIN_REQUESTS: u32 = 20;
    const MAX_SECONDS: usize = 10;
    let mut sum = OperationSecondStats::default();
    let mut length_s = 0;
    for t_s in (0..count).rev().take(MAX_SECONDS) {
        let ops = || recorder.second_tallies().get(t_s).into_iter().flat_map(|second| &second.ops);
        // An earlier, busier second would outweigh the present.
        let is_busy = ops().map(|op| op.successes + op.errors).sum::<u32>() >= MIN_REQUESTS;
        if length_s > 0 && (is_busy || sum.successes + sum.errors >= MIN_REQUESTS) {
            break;
        }
        ops().for_each(|op| sum.merge(op));
        length_s += 1;
    }
    let [p50_us, p99_us] = [0.5, 0.99].map(|quantile| {
        let visibility = percentile_visibility(quantile, sum.cluster.count());
        sum.cluster
            .value_at_quantile(quantile)
            .filter(|_| visibility != PercentileVisibility::Hidden)
    });
    let rate_per_s = f64::from(sum.successes) / f64::from(length_s.max(1));
    RecentFigures { rate_per_s, errors: sum.errors.into(), p50_us, p99_us }
}

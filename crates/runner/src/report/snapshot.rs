//! Snapshots of a run in progress, which the page and the CLI draw once per second.

use std::ops::Range;

use fwit_analysis::checks;
use fwit_analysis::run::client_groups::ClientGroups;
use fwit_analysis::run::headline_warnings::{self, SecondActivity};
use fwit_analysis::run::second_state::SecondState;
use fwit_analysis::run::summary;
use fwit_analysis::run::view::{
    ErrorGroup, LiveRunPhase, LiveSnapshot, RunView, StatsRow, SubscriberResults,
};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::recorder::Recorder;
use fwit_engine::run_state::load_level::LoadLevel;
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::LoadModel;
use fwit_quantities::units::Micros;
use fwit_run_file::format::NodeRecord;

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
        view.headlines = self.headline_warnings(&recorder, now, &view.total, &view.file.errors);
        let start_warning = self.run.start_warning();
        if let Some(warning) = &start_warning {
            view.headlines.insert(0, warning.clone());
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
            clients_by_node: (0..)
                .zip(&view.file.nodes)
                .map(|(index, node)| (node.name.clone(), self.active_clients_at(index)))
                .collect(),
            view,
            phase,
            elapsed_us,
            total_us: self.expected_duration_us(elapsed_us),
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

    /// Those of reads and writes, and of each group of clients.
    fn add_medians(&self, recorder: &Recorder, view: &mut RunView) {
        let ops = Vec::from_iter(view.file.operations.iter().map(|op| (op.name.clone(), op.kind)));
        view.by_kind = summary::summarize_kinds(recorder.measurements(), &ops);
        if view.file.nodes.len() > 1 {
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

    fn active_clients_at(&self, node: u16) -> u32 {
        let shared = &self.run.shared;
        // A closed load has idle clients in reserve, in case the user adds some.
        let active_count = match shared.plan.load.model {
            LoadModel::Closed { .. } => LoadLevel::new(shared).target_load().round() as usize,
            LoadModel::Open { .. } => usize::MAX,
        };
        let active = self.run.clients.iter().take(active_count);
        active.filter(|client| client.route().current_node() == node).count() as u32
    }

    /// The planned duration, or less if the request limit will be reached earlier at this pace.
    fn expected_duration_us(&self, elapsed_us: u64) -> u64 {
        let shared = &self.run.shared;
        let planned_us = shared.plan.load.total_duration().0;
        let Some(progress) = shared.workload.request_limit.progress() else { return planned_us };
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

    /// Warnings to show before all numbers, for the measured window so far.
    fn headline_warnings(
        &self,
        recorder: &Recorder,
        now: Micros,
        total: &StatsRow,
        errors: &[ErrorGroup],
    ) -> Vec<String> {
        let RunWindows { start, measured_from: from, measured_to: to } = recorder.window_bounds();
        // Right after the warm-up, there may be no finished requests yet.
        if now <= from || total.issued == 0 || total.successes() + total.errors() == 0 {
            return Vec::new();
        }

        let (in_flight, waiting) = (recorder.in_flight_gauge(), recorder.waiting_gauge());
        let second = |at: Micros| (at.since(start).0 / 1_000_000) as usize;
        let cells = recorder.second_tallies();
        let facts = (second(from)..second(now.min(to))).map(|s| {
            let operations = || cells.get(s).into_iter().flat_map(|cell| &cell.ops);
            let state = SecondState::new(
                operations().map(|op| u64::from(op.successes)).sum(),
                operations().map(|op| u64::from(op.errors)).sum(),
                (in_flight.mean_in_second(s) + waiting.mean_in_second(s)) as f32,
            );
            SecondActivity { t_s: s as u32, state }
        });
        let facts: Vec<_> = facts.collect();
        headline_warnings::build_headline_warnings(total, errors, &facts)
    }
}

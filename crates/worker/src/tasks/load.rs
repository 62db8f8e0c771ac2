//! Runs a load in the worker, on the browser's network or on the simulated cluster.

use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::RunInputs;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

use futures_channel::mpsc::Receiver;

use super::disturbance_watcher::DisturbanceWatcher;
use super::environment::{WorkerClock, WorkerTransport, run_simulation_in_slices};
use super::{PagePort, RunHandle};
use crate::browser::clock::BrowserClock;
use crate::browser::clock::{now_rfc3339, rfc3339_ago};
use crate::browser::transport::FetchTransport;
use fwit_analysis::run::recovery::{CHECKPOINT_OVERLAP_S, RunCheckpoint};
use fwit_analysis::run::view::LiveRunPhase;
use fwit_engine::environment::Clock;
use fwit_engine::live_run::{LiveRun, TICK_INTERVAL};
use fwit_engine::load::controls::RunControl;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::plan;
use fwit_quantities::units::Micros;
use fwit_runner::early_stop::ThresholdCheckHistory;
use fwit_runner::report::{RunMetadata, RunReporter};
use fwit_worker_protocol::{FromWorker, RunFailure, SerializedRunCheckpoint, StartRequest};

/// Time between two checkpoints of a run. They are sent with the next snapshot, which comes once
/// per second.
const CHECKPOINT_INTERVAL: Micros = Micros(4_500_000);

/// Runs a plan, and reports a failure to the page.
pub(super) async fn run_plan_task(
    port: PagePort,
    start: StartRequest,
    running: RunHandle,
    controls: Receiver<RunControl>,
) {
    if let Err(failure) = execute_plan(&port, start, &running, controls).await {
        port.send_message(&FromWorker::Failed(failure));
    }
    running.stop.mark_run_finished();
}

async fn execute_plan(
    port: &PagePort,
    start: StartRequest,
    running: &RunHandle,
    controls: Receiver<RunControl>,
) -> Result<(), RunFailure> {
    let mut plan = plan::serialization::parse_plan(&start.plan_json)
        .map_err(|problems| problems.iter().map(ToString::to_string).collect::<Vec<_>>())?;
    super::check_browser_can_send(&[&plan])?;
    let inputs = RunInputs::load(&[&plan.cluster.protocol], start.inputs)?;
    inputs.describe_files(&plan.cluster.protocol, &mut plan.data);
    let (plan, search) = match &start.capacity {
        Some(options) => options.prepare_search(plan).map(|(plan, search)| (plan, Some(search)))?,
        None => (plan, None),
    };
    let performance = port.scope.performance().ok_or("This browser gives workers no clock.")?;
    let clock = BrowserClock::new(performance.clone());
    let began = clock.now();
    let mut environment = start.environment.clone();
    let file = if let Some(sim) = &plan.cluster.sim {
        let transport = SimTransport::new(sim, plan.seed, VirtualClock::default());
        let virtual_clock = transport.clock().clone();
        let (transport, run_clock) =
            (WorkerTransport::Simulated(transport), WorkerClock::Virtual(virtual_clock.clone()));
        let run = LiveRun::new(
            plan,
            transport,
            run_clock,
            start.run_id.clone(),
            None,
            running.stop.clone(),
        );
        run.capacity.replace(search.map(Rc::new));
        port.send_message(&FromWorker::Started { run_id: start.run_id });
        // The page's clock decides when snapshots are sent. The simulation's clock is much faster.
        let snapshots = SnapshotSender::default();
        let last = Cell::new(clock.now());
        let may_end = run.shared.plan.thresholds.iter().any(|t| t.abort);
        let work = run.execute(|run| {
            if may_end {
                let live = RunReporter::new(run).live_snapshot(usize::MAX);
                RunReporter::new(run)
                    .enforce_abort_thresholds(&live, &mut snapshots.early_stop.borrow_mut());
            }
            if clock.now().since(last.get()) >= TICK_INTERVAL {
                last.set(clock.now());
                snapshots.send_snapshot_and_enforce_thresholds(port, run);
            }
        });
        let ended = run_simulation_in_slices(&virtual_clock, &clock, work).await??;
        let duration_text = format!("{} in {}", virtual_clock.now(), clock.now().since(began));
        environment.extend([
            ("cluster".into(), "simulated".into()),
            ("simulated time".into(), duration_text),
        ]);
        let about =
            RunMetadata { started_at: start.started_at, finished_at: now_rfc3339(), environment };
        RunReporter::new(&run).to_run_file(ended, &about)
    } else {
        environment.push(("clock step".into(), clock.measure_resolution().to_string()));
        let fetch = FetchTransport::new(performance, &plan.cluster, start.api_key.as_deref());
        let (transport, run_clock) = (WorkerTransport::Fetch(fetch), WorkerClock::Real(clock));
        let session = WorkloadSession::new(&start.run_id, start.api_key, inputs.into());
        let run = LiveRun::in_session(
            session,
            plan,
            transport,
            run_clock,
            start.run_id.clone(),
            running.stop.clone(),
        );
        run.capacity.replace(search.map(Rc::new));
        run.calibration.replace(start.calibration);
        run.begin_at.set(start.begin_at_ms.map(|at| {
            run.shared.clock.now() + Micros::from_millis((at - js_sys::Date::now()).max(0.0))
        }));
        run.controls.replace(Some(controls));
        let watcher = DisturbanceWatcher::new(&running.disturbances);
        port.send_message(&FromWorker::Started { run_id: start.run_id });
        let snapshots = SnapshotSender::default();
        let checkpoints = CheckpointSender {
            metadata: RefCell::new(RunMetadata {
                started_at: start.started_at,
                environment,
                finished_at: String::new(),
            }),
            has_load_started: Cell::new(false),
            needs_full_checkpoint: running.needs_full_checkpoint.clone(),
            last_sent_at: Cell::new(run.shared.clock.now()),
            seconds_sent: Cell::new(0),
        };
        let ended = run
            .execute(|run| {
                watcher.flush_to_monitor(
                    &mut run.shared.disturbances.borrow_mut(),
                    run.shared.clock.now(),
                );
                snapshots.send_snapshot_and_enforce_thresholds(port, run);
                checkpoints.send_checkpoint_if_due(port, run);
            })
            .await?;
        let about = RunMetadata { finished_at: now_rfc3339(), ..checkpoints.metadata.take() };
        RunReporter::new(&run).to_run_file(ended, &about)
    };
    port.send_message(&FromWorker::Finished(Box::new(super::to_opened_run(&file))));
    Ok(())
}

/// Sends the page a checkpoint of a running load every five seconds. The page saves it for
/// recovery.
struct CheckpointSender {
    metadata: RefCell<RunMetadata>,
    has_load_started: Cell<bool>,
    /// Whether the next checkpoint must have all seconds again, because the page lacks the earlier
    /// ones.
    needs_full_checkpoint: Rc<Cell<bool>>,
    last_sent_at: Cell<Micros>,
    /// Number of seconds that the page has.
    seconds_sent: Cell<usize>,
}

impl CheckpointSender {
    fn send_checkpoint_if_due(&self, port: &PagePort, run: &LiveRun<WorkerTransport, WorkerClock>) {
        let now = run.shared.clock.now();
        let due = now.since(self.last_sent_at.get()) >= CHECKPOINT_INTERVAL;
        let has_started = !matches!(run.phase.get(), LiveRunPhase::Starting);
        if has_started && !self.has_load_started.replace(true) {
            // The start of the run's second 0, so that a node's log can be compared with the run.
            let start = run.shared.windows.get().start;
            self.metadata.borrow_mut().started_at = rfc3339_ago(now.since(start));
        }
        if !has_started || !(due || self.needs_full_checkpoint.get()) {
            return;
        }
        self.last_sent_at.set(now);
        if self.needs_full_checkpoint.take() {
            self.seconds_sent.set(0);
        }
        let from = self.seconds_sent.get().saturating_sub(CHECKPOINT_OVERLAP_S);
        let mut about = self.metadata.borrow().clone();
        about.finished_at = now_rfc3339();
        let file = RunReporter::new(run).to_recovery_file(&about, from);
        self.seconds_sent.set(from + file.series.seconds.len());
        let RunCheckpoint { head, seconds } = RunCheckpoint::from_run(file);
        let checkpoint =
            SerializedRunCheckpoint { head, part: seconds, starts_at_first_second: from == 0 };
        port.send_message(&FromWorker::RunCheckpoint(Box::new(checkpoint)));
    }
}

/// Sends snapshots of a run to the page. Each has only the seconds that the page does not have.
#[derive(Default)]
struct SnapshotSender {
    /// Number of seconds that the page has.
    seconds_sent: Cell<usize>,
    /// The state of the thresholds that may end the run.
    early_stop: RefCell<ThresholdCheckHistory>,
}

impl SnapshotSender {
    fn send_snapshot_and_enforce_thresholds(
        &self,
        port: &PagePort,
        run: &LiveRun<WorkerTransport, WorkerClock>,
    ) {
        let live = RunReporter::new(run).live_snapshot(self.seconds_sent.get());
        self.seconds_sent.set(self.seconds_sent.get() + live.view.seconds.len());
        RunReporter::new(run).enforce_abort_thresholds(&live, &mut self.early_stop.borrow_mut());
        port.send_message(&FromWorker::Snapshot(Box::new(live)));
    }
}

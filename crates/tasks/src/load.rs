//! Runs a plan for a host.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use fwit_analysis::run::recovery::{CHECKPOINT_OVERLAP_S, RunCheckpoint};
use fwit_analysis::run::view::ActiveFaultRecord;
use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, RunFile};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::load::capacity::CapacitySearch;
use fwit_engine::run_state::observer::RunObserver;
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::RunInputs;
use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::{PlanFile, to_plan_file};
use fwit_quantities::units::Micros;
use fwit_runner::early_stop::ThresholdCheckHistory;
use fwit_runner::report::{RunMetadata, RunReporter};
use fwit_worker_protocol::{FromWorker, RunFailure, SerializedRunCheckpoint, StartRequest};

use crate::{HostRun, RunHandle, TaskHost};

/// A run whose plan and data files are valid.
#[derive(Debug)]
pub struct RunTask {
    pub plan: Plan,
    pub search: Option<Rc<CapacitySearch>>,
    pub start: StartRequest,
    pub inputs: RunInputs,
}

impl RunTask {
    pub fn from_request(mut start: StartRequest) -> Result<RunTask, RunFailure> {
        let mut plan = crate::parse_plan(&start.plan_json)?;
        let inputs = RunInputs::load(&[&plan.cluster.protocol], std::mem::take(&mut start.inputs))?;
        inputs.describe_files(&plan.cluster.protocol, &mut plan.data);
        let (plan, search) = match &start.capacity {
            Some(options) => {
                options.prepare_search(plan).map(|(plan, search)| (plan, Some(Rc::new(search))))?
            }
            None => (plan, None),
        };
        Ok(RunTask { plan, search, start, inputs })
    }

    /// The only place that starts a plan's run, real or simulated. Returns the rest of the request too.
    pub(crate) fn into_live_run<T: Transport, C: Clock>(
        self,
        transport: T,
        clock: C,
        handle: &RunHandle,
    ) -> (LiveRun<T, C>, StartRequest) {
        let RunTask { plan, search, mut start, inputs } = self;
        let session = WorkloadSession::new(&start.run_id, start.api_key.take(), inputs.into());
        let id = start.run_id.clone();
        let stop = handle.stop.clone();
        let run = LiveRun::in_session(session, plan, transport, clock, id, stop);
        run.set_capacity_search(search);
        (run, start)
    }

    /// Sends the load over the host's network.
    pub async fn execute<H: TaskHost>(
        mut self,
        host: &H,
        handle: &RunHandle,
    ) -> Result<RunFile, RunFailure> {
        let transport = host.connect_plan(&mut self.plan, &mut self.start.api_key)?;
        let clock = host.clock();
        let result_plan =
            self.inputs.mask_secrets_in(to_plan_file(&self.plan), self.start.api_key.as_deref());
        let credentials = self.inputs.credentials(self.start.api_key.as_deref());
        let plan_source = self.plan.source_for_result(&credentials);
        let (run, start) = self.into_live_run(transport.clone(), clock.clone(), handle);
        run.set_calibration(start.calibration);
        run.set_earliest_start(start.begin_at_ms.map(|at| {
            clock.now() + Micros::from_millis((at - clock.unix_time_ms() as f64).max(0.0))
        }));
        run.set_controls(Some(handle.receive_controls()));
        host.send_message(FromWorker::Started { run_id: start.run_id });
        let checkpoints = CheckpointSender::new(
            RunMetadata {
                started_at: start.started_at,
                environment: start.environment,
                finished_at: String::new(),
                test_id: start.test_id,
                sweep: start.sweep_membership,
                plan_source,
            },
            result_plan.clone(),
            clock.now(),
        );
        let thresholds = RefCell::new(ThresholdCheckHistory::default());
        let on_snapshot = |run: &HostRun<H>| {
            host.report_disturbances(
                &mut run.shared.recording.disturbances.borrow_mut(),
                clock.now(),
            );
            let live = take_snapshot(run, handle);
            thresholds.borrow_mut().enforce_abort_thresholds(run, &live);
            host.send_message(FromWorker::Snapshot(Box::new(live)));
            checkpoints.send_if_due(host, run, handle);
        };
        match host.execute_run(&run, &on_snapshot).await {
            Ok(ended) => {
                let file = RunReporter::new(&run).to_run_file(ended, &checkpoints.metadata(host));
                Ok(RunFile { plan: result_plan, ..file })
            }
            Err(error) => {
                Err(host.explain_start_error(error, &run.shared.plan.cluster, &transport).await)
            }
        }
    }
}

/// The snapshot has only the seconds that the earlier ones lack.
pub fn take_snapshot<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    handle: &RunHandle,
) -> LiveSnapshot {
    let live = RunReporter::new(run).live_snapshot(handle.seconds_sent.get());
    handle.seconds_sent.update(|sent| sent + live.view.seconds.len());
    live
}

/// Time between two checkpoints of a run. They are sent with the next snapshot, which comes once
/// per second.
const CHECKPOINT_INTERVAL: Micros = Micros(4_500_000);

/// The page saves the checkpoints for recovery.
struct CheckpointSender {
    metadata: RefCell<RunMetadata>,
    result_plan: PlanFile,
    has_load_started: Cell<bool>,
    last_sent_at: Cell<Micros>,
    /// Number of seconds that the page has.
    seconds_sent: Cell<usize>,
    /// Those that the page knows of. A change is sent at once, so that a recovered run can undo them.
    active_faults: RefCell<Vec<ActiveFaultRecord>>,
}

impl CheckpointSender {
    fn new(metadata: RunMetadata, result_plan: PlanFile, now: Micros) -> CheckpointSender {
        CheckpointSender {
            metadata: RefCell::new(metadata),
            result_plan,
            has_load_started: Cell::new(false),
            last_sent_at: Cell::new(now),
            seconds_sent: Cell::new(0),
            active_faults: RefCell::default(),
        }
    }

    fn metadata(&self, host: &impl TaskHost) -> RunMetadata {
        RunMetadata { finished_at: host.timestamp(Micros::ZERO), ..self.metadata.borrow().clone() }
    }

    fn send_if_due<H: TaskHost>(&self, host: &H, run: &HostRun<H>, handle: &RunHandle) {
        let has_started = run.phase.get() != LiveRunPhase::Starting;
        let now = run.shared.clock.now();
        if has_started && !self.has_load_started.replace(true) {
            // The start of the run's second 0, so that a node's log can be compared with the run.
            let start = run.shared.recording.windows.get().start;
            self.metadata.borrow_mut().started_at = host.timestamp(now.since(start));
        }
        let run_so_far = |from| RunFile {
            plan: self.result_plan.clone(),
            ..RunReporter::new(run).to_recovery_file(&self.metadata(host), from)
        };
        host.record_progress(run.phase.get(), &run_so_far);
        if !has_started || !host.has_page() {
            return;
        }
        let faults = RunObserver::new(&run.shared).active_faults();
        let have_faults_changed = self.active_faults.replace(faults.clone()) != faults;
        if handle.needs_full_checkpoint.take() {
            self.seconds_sent.set(0);
        } else if now.since(self.last_sent_at.get()) < CHECKPOINT_INTERVAL && !have_faults_changed {
            return;
        }
        self.last_sent_at.set(now);
        let from = self.seconds_sent.get().saturating_sub(CHECKPOINT_OVERLAP_S);
        let file = run_so_far(from);
        self.seconds_sent.set(from + file.series.seconds.len());
        let RunCheckpoint { head, seconds } = RunCheckpoint::from_run(file);
        let checkpoint =
            SerializedRunCheckpoint { head, part: seconds, starts_at_first_second: from == 0 };
        host.send_message(FromWorker::RunCheckpoint(Box::new(checkpoint)));
    }
}

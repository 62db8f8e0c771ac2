//! Runs a plan for a host.

mod checkpoints;

use std::cell::RefCell;
use std::rc::Rc;

use fwit_analysis::run::view::{LiveSnapshot, RunFile};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::load::capacity::CapacitySearch;
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::RunInputs;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_runner::report::{RunMetadata, RunReporter};
use fwit_worker_protocol::{FromWorker, RunFailure, StartRequest};

use self::checkpoints::CheckpointSender;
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
            },
            clock.now(),
        );
        let thresholds = RefCell::default();
        let on_snapshot = |run: &HostRun<H>| {
            host.report_disturbances(
                &mut run.shared.recording.disturbances.borrow_mut(),
                clock.now(),
            );
            let live = take_snapshot(run, handle);
            RunReporter::new(run).enforce_abort_thresholds(&live, &mut thresholds.borrow_mut());
            host.send_message(FromWorker::Snapshot(Box::new(live)));
            checkpoints.send_if_due(host, run, handle);
        };
        match host.execute_run(&run, &on_snapshot).await {
            Ok(ended) => Ok(RunReporter::new(&run).to_run_file(ended, &checkpoints.metadata(host))),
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

//! Runs one period with a variant's plan.

use std::cell::RefCell;
use std::rc::Rc;

use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::{Experiment, PeriodId, period_from_run};
use fwit_analysis::run::view::LiveSnapshot;
use fwit_engine::consistency::history::UnresolvedWrites;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::{LiveRun, RunStartError, StopHandle};
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::workload::session::WorkloadSession;
use fwit_quantities::units::Micros;
use fwit_run_file::health::BrowserCalibration;
use fwit_run_file::timeline::RunEndReason;

use crate::report::{RunMetadata, RunReporter};

/// What a period needs besides its plan: transport, clock, and data of the experiment.
#[allow(missing_debug_implementations, reason = "holds a closure")]
pub struct PeriodEnvironment<'a, T, C> {
    /// Sends the requests. In a browser, the variants share one transport, so that its connections
    /// stay warm.
    pub transport: T,
    pub clock: &'a C,
    /// The login, setup and created keys, which the periods on one cluster share.
    pub session: Rc<WorkloadSession>,
    /// Stops the period.
    pub stop: &'a StopHandle,
    /// The experiment's id. The run's id is derived from it.
    pub id: &'a str,
    /// Time since the experiment's start.
    pub since_start: Micros,
    /// How fast this browser is, if that was measured.
    pub calibration: Option<BrowserCalibration>,
    /// Called at each tick, to pass data that only the browser has to the run's instrument.
    pub on_tick: &'a dyn Fn(&mut DisturbanceMonitor, Micros),
    /// Writes with an unknown outcome from the previous period on the same cluster. They are
    /// replaced by those of this period.
    pub pending_writes: &'a RefCell<UnresolvedWrites>,
}

/// Called at each snapshot. Its argument creates the snapshot, with seconds from the given index
/// on.
pub type SnapshotCallback<'a> = dyn Fn(&dyn Fn(usize) -> LiveSnapshot) + 'a;

/// Runs one period. Returns `None` if it was stopped before its end; such a period is not saved.
///
/// # Errors
/// No node responds, or the reported leader is at an address to which the API key may not be sent.
pub async fn run_period<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    period_id: PeriodId,
    environment: PeriodEnvironment<'_, T, C>,
    on_snapshot: &SnapshotCallback<'_>,
) -> Result<Option<PeriodRecord>, RunStartError> {
    let Some(plan) = experiment.period_plan(period_id.variant, period_id.pair) else {
        return Ok(None);
    };
    let started_s = environment.since_start.as_secs();
    let PeriodId { pair, attempt, variant } = period_id;
    let run_id = format!("{}-p{}-{attempt}-{}", environment.id, pair + 1, variant + 1);
    environment.session.begin_period(period_id.number_in_pair());
    let run = LiveRun::in_session(
        environment.session,
        plan,
        environment.transport,
        environment.clock.clone(),
        run_id,
        environment.stop.clone(),
    );
    run.set_calibration(environment.calibration);
    run.shared.variant.get_or_init(|| experiment.variants[variant].name.clone());
    run.defer_cleanup();
    run.shared
        .recording
        .history
        .borrow_mut()
        .inherit_unresolved_writes(environment.pending_writes.take());
    let first = RefCell::new(None);
    let ended = run
        .execute(|run| {
            let mut first = first.borrow_mut();
            if first.is_none() && run.phase.get() != fwit_engine::live_run::LiveRunPhase::Starting {
                *first = Some(sole_reported_leader(run));
            }
            (environment.on_tick)(
                &mut run.shared.recording.disturbances.borrow_mut(),
                run.shared.clock.now(),
            );
            on_snapshot(&|from| RunReporter::new(run).live_snapshot(from));
        })
        .await?;
    if ended != RunEndReason::Completed {
        return Ok(None);
    }
    environment.pending_writes.replace(run.shared.recording.history.borrow().unresolved_writes());
    let last = sole_reported_leader(&run);
    let leader = [first.into_inner().unwrap_or_else(|| last.clone()), last];
    let run = RunReporter::new(&run).to_run_file(ended, &RunMetadata::default());
    Ok(Some(period_from_run(period_id, started_s, leader, run)))
}

/// The node that most recently reported itself as leader; `None` unless there is exactly one.
fn sole_reported_leader<T: Transport, C: Clock>(run: &LiveRun<T, C>) -> Option<String> {
    let topology = run.shared.routing.topology.borrow();
    let mut leaders = topology.nodes.iter().filter(|node| node.leads == Some(true));
    let first = leaders.next()?.name.clone();
    leaders.next().is_none().then_some(first)
}

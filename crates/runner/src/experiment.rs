//! Runs a whole experiment with the in-process engine.

mod leader_checks;
mod sessions;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::{
    Experiment, ExperimentEvent, ExperimentOutcome, ExperimentStartingPoint, PeriodId,
    run_periods_in_order,
};
use fwit_analysis::run::view::LiveSnapshot;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::{RunStartError, StopHandle};
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::run_state::SharedRunState;
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::RunInputs;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_run_file::health::BrowserCalibration;

use self::leader_checks::{check_leaders_are_trusted, require_leader_for_stickiness};
use self::sessions::{clean_up_sessions, create_sessions};
use crate::period::{self, PeriodEnvironment};

/// What an experiment needs besides its periods.
#[allow(missing_debug_implementations, reason = "holds closures")]
pub struct ExperimentEnvironment<'a, T, C> {
    /// The transport for a variant. In a browser, all are clones of one, so that connections stay
    /// warm.
    pub transport: &'a dyn Fn(usize) -> T,
    pub clock: C,
    pub api_key: Option<String>,
    pub inputs: Arc<RunInputs>,
    /// Stops the experiment. Finished pairs are kept.
    pub stop: StopHandle,
    pub id: String,
    /// This browser's calibration, if measured. It is used to evaluate the health of every period.
    pub calibration: Option<BrowserCalibration>,
    /// Called at each tick, to pass data that only the browser has to the current period's
    /// instrument.
    pub on_tick: &'a dyn Fn(&mut DisturbanceMonitor, Micros),
    /// Finished periods of an experiment that is extended or continued.
    pub finished_periods: Vec<PeriodRecord>,
    /// Time since the experiment started.
    pub since_start: Micros,
}

/// Runs all remaining periods, as described at [`run_periods_in_order`].
///
/// # Errors
/// Before the first period, no node responds, or a variant's cluster reports a leader at an address
/// to which the API key may not be sent.
pub async fn run_experiment<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    env: ExperimentEnvironment<'_, T, C>,
    on_event: &dyn Fn(ExperimentEvent<'_>),
) -> Result<ExperimentOutcome, RunStartError> {
    check_leaders_are_trusted(experiment, &env).await?;
    require_leader_for_stickiness(experiment, &env).await?;
    let start = env.clock.now();
    let begin = ExperimentStartingPoint {
        finished_periods: env.finished_periods.clone(),
        since_start: env.since_start,
        elapsed: &|| env.clock.now().since(start),
        is_stopped: &|| env.stop.is_stop_requested(),
    };
    let sessions = create_sessions(experiment, &env);
    let pending_writes = vec![RefCell::default(); experiment.variants.len()];
    let period = async |which: PeriodId, since_start: Micros| {
        // Variants with the same nodes write the same keys.
        let nodes = |i: usize| experiment.variants.get(i).map(|v| &v.plan.cluster.nodes);
        let cluster = (0..which.variant).find(|i| nodes(*i) == nodes(which.variant));
        let environment = PeriodEnvironment {
            transport: (env.transport)(which.variant),
            clock: &env.clock,
            session: sessions[which.variant].clone(),
            stop: &env.stop,
            id: &env.id,
            since_start,
            calibration: env.calibration.clone(),
            on_tick: env.on_tick,
            pending_writes: &pending_writes[cluster.unwrap_or(which.variant)],
        };
        let sent = Cell::new(0);
        let snapshot = |live: &dyn Fn(usize) -> LiveSnapshot| {
            on_event(ExperimentEvent::Snapshot(&|| {
                let live = live(sent.get());
                sent.set(sent.get() + live.view.seconds.len());
                live
            }));
        };
        period::run_period(experiment, which, environment, &snapshot).await
    };
    let outcome = run_periods_in_order(experiment, begin, period, on_event).await;
    // Also after an error, because earlier periods may have created data.
    let cleanup = clean_up_sessions(experiment, &sessions, &env).await;
    let outcome = outcome?;
    let login_error = sessions.iter().find_map(|session| session.login_result().error);
    Ok(ExperimentOutcome { cleanup, error: outcome.error.or(login_error), ..outcome })
}

/// The state for a variant's requests before the first period, or after the last one.
fn state_outside_periods<T: Transport, C: Clock + Clone>(
    env: &ExperimentEnvironment<'_, T, C>,
    variant: usize,
    plan: &Plan,
    session: Rc<WorkloadSession>,
) -> SharedRunState<T, C> {
    SharedRunState::new(
        plan.clone(),
        (env.transport)(variant),
        env.clock.clone(),
        env.id.clone(),
        session,
    )
}

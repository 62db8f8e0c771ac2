//! Runs a whole experiment with the in-process engine.

use std::cell::{Cell, RefCell};

use crate::period::{self, PeriodEnvironment};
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
use fwit_quantities::units::Micros;

use fwit_run_file::health::BrowserCalibration;

/// Leader discovery is retried because an election may be in progress.
const LEADER_DISCOVERY_ATTEMPTS: u32 = 10;
const LEADER_RETRY_INTERVAL: Micros = Micros(500_000);

/// What an experiment needs besides its periods.
#[allow(missing_debug_implementations, reason = "holds closures")]
pub struct ExperimentEnvironment<'a, T, C> {
    /// The transport for a variant. In a browser, all are clones of one, so that connections stay
    /// warm.
    pub transport: &'a dyn Fn(usize) -> T,
    pub clock: C,
    /// API key for subscribers.
    pub api_key: Option<String>,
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
    let pending_writes = vec![RefCell::default(); experiment.variants.len()];
    let period = async |which: PeriodId, since_start: Micros| {
        // Variants with the same nodes write the same keys.
        let nodes = |i: usize| experiment.variants.get(i).map(|v| &v.plan.cluster.nodes);
        let cluster = (0..which.variant).find(|i| nodes(*i) == nodes(which.variant));
        let environment = PeriodEnvironment {
            transport: (env.transport)(which.variant),
            clock: &env.clock,
            api_key: env.api_key.clone(),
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
    run_periods_in_order(experiment, begin, period, on_event).await
}

/// If the experiment compares leader stickiness, checks that there is a leader to stick to.
async fn require_leader_for_stickiness<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    env: &ExperimentEnvironment<'_, T, C>,
) -> Result<(), RunStartError> {
    let Some(variant) =
        experiment.variants.first().filter(|_| experiment.compares_only_stickiness())
    else {
        return Ok(());
    };
    let cluster = &variant.plan.cluster;
    let same_variants_error = |reason: &str| Err(RunStartError::IdenticalVariants(reason.into()));
    if !cluster.protocol.supports_leader_discovery() {
        return same_variants_error("nodes of this protocol do not name a leader");
    }
    if cluster.sim.is_some() {
        return Ok(());
    }
    let (transport, clock) = ((env.transport)(0), env.clock.clone());
    let has_key = env.api_key.is_some();
    let shared =
        SharedRunState::new(variant.plan.clone(), transport, clock, env.id.clone(), has_key);
    for _ in 0..LEADER_DISCOVERY_ATTEMPTS {
        let leader = shared.find_initial_leader().await?;
        // If no node responds, the first period reports the cause.
        if !shared.any_node_responded.get() || env.stop.is_stop_requested() {
            return Ok(());
        }
        match leader {
            Some(_) if shared.topology.borrow().nodes.len() == 1 => {
                return same_variants_error("the plan has one node, and that is the leader");
            }
            Some(_) => return Ok(()),
            None => env.clock.sleep_until(env.clock.now() + LEADER_RETRY_INTERVAL).await,
        }
    }
    same_variants_error("no node names the leader")
}

/// Checks, once for each cluster of the variants, that the API key may be sent to its leader.
async fn check_leaders_are_trusted<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    env: &ExperimentEnvironment<'_, T, C>,
) -> Result<(), RunStartError> {
    if env.api_key.is_none() {
        return Ok(());
    }
    let mut seen = Vec::new();
    for (i, variant) in experiment.variants.iter().enumerate() {
        if seen.contains(&&variant.plan.cluster) || env.stop.is_stop_requested() {
            continue;
        }
        seen.push(&variant.plan.cluster);
        let (transport, clock) = ((env.transport)(i), env.clock.clone());
        SharedRunState::new(variant.plan.clone(), transport, clock, env.id.clone(), true)
            .find_initial_leader()
            .await?;
    }
    Ok(())
}

//! Runs a whole experiment with the in-process engine.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::{
    Experiment, ExperimentEvent, ExperimentOutcome, ExperimentStartingPoint, PeriodId,
    run_periods_in_order,
};
use fwit_analysis::run::view::LiveSnapshot;
use fwit_engine::cluster::leader_search::LeaderSearch;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::{RunStartError, StopHandle};
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::run_state::SharedRunState;
use fwit_engine::workload::cleanup::Cleanup;
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::RunInputs;
use fwit_plan::plan::{ClusterConfig, Plan};
use fwit_quantities::units::Micros;
use fwit_run_file::health::BrowserCalibration;
use fwit_run_file::workload::CleanupResult;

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
    check_clusters(experiment, &env).await?;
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

/// Leader discovery is retried because an election may be in progress.
const LEADER_DISCOVERY_ATTEMPTS: u32 = 10;
const LEADER_RETRY_INTERVAL: Micros = Micros(500_000);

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
    // Before the login, nodes may not report their status.
    if cluster.sim.is_some() || cluster.protocol.login_for_key(env.api_key.as_deref()).is_some() {
        return Ok(());
    }

    let shared = state_outside_periods(env, 0, &variant.plan, new_session(env));
    for _ in 0..LEADER_DISCOVERY_ATTEMPTS {
        let leader = LeaderSearch::new(&shared).find_initial_leader().await?;
        // If no node responds, the first period reports the cause.
        if !shared.routing.status_responses.has_any_node_responded() || env.stop.is_stop_requested()
        {
            return Ok(());
        }
        match leader {
            Some(_) if shared.routing.topology.borrow().nodes.len() == 1 => {
                return same_variants_error("the plan has one node, and that is the leader");
            }
            Some(_) => return Ok(()),
            None => env.clock.sleep_until(env.clock.now() + LEADER_RETRY_INTERVAL).await,
        }
    }
    if shared.routing.node_reports.is_leader_unidentified() {
        return Err(RunStartError::UnidentifiedLeader);
    }
    same_variants_error("no node names the leader")
}

/// Checks, once for each cluster of the variants, that its nodes belong together, and that the API key
/// may be sent to its leader.
async fn check_clusters<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    env: &ExperimentEnvironment<'_, T, C>,
) -> Result<(), RunStartError> {
    let mut seen = Vec::new();
    for (i, variant) in experiment.variants.iter().enumerate() {
        let needs_check =
            env.api_key.is_some() || variant.plan.cluster.protocol.reports_cluster_id();
        if !needs_check || seen.contains(&&variant.plan.cluster) || env.stop.is_stop_requested() {
            continue;
        }
        seen.push(&variant.plan.cluster);
        let shared = state_outside_periods(env, i, &variant.plan, new_session(env));
        LeaderSearch::new(&shared).find_initial_leader().await?;
    }
    Ok(())
}

/// A session for each variant. Variants with the same nodes and protocol share one.
fn create_sessions<T, C>(
    experiment: &Experiment,
    env: &ExperimentEnvironment<'_, T, C>,
) -> Vec<Rc<WorkloadSession>> {
    let mut sessions: Vec<Rc<WorkloadSession>> = Vec::new();
    for variant in &experiment.variants {
        let cluster = &variant.plan.cluster;
        let is_same = |other: &ClusterConfig| {
            (&other.nodes, &other.protocol, &other.sim)
                == (&cluster.nodes, &cluster.protocol, &cluster.sim)
        };
        let shared = experiment.variants.iter().zip(&sessions).find(|(other, _)| {
            is_same(&other.plan.cluster)
                && other.plan.has_identity_per_client() == variant.plan.has_identity_per_client()
                // A client's number decides which setup it has sent.
                && clients_of_flows(&other.plan).eq(clients_of_flows(&variant.plan))
        });
        let session = match (shared, sessions.first()) {
            (Some((_, session)), _) => session.clone(),
            (None, Some(first)) => first.new_sibling(),
            (None, None) => new_session(env),
        };
        session.expect_clients(variant.plan.load.total_clients());
        sessions.push(session);
    }
    sessions
}

fn clients_of_flows(plan: &Plan) -> impl Iterator<Item = (&String, u32)> {
    let flows = plan.load.flows.iter().filter(|_| plan.has_identity_per_client());
    flows.map(|(name, flow)| (name, flow.clients))
}

fn new_session<T, C>(env: &ExperimentEnvironment<'_, T, C>) -> Rc<WorkloadSession> {
    WorkloadSession::new(&env.id, env.api_key.clone(), env.inputs.clone())
}

/// Cleans up each session once. `None` if no variant has anything to clean up.
async fn clean_up_sessions<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    sessions: &[Rc<WorkloadSession>],
    env: &ExperimentEnvironment<'_, T, C>,
) -> Option<CleanupResult> {
    let mut cleanup: Option<CleanupResult> = None;
    let mut cleaned: Vec<&Rc<WorkloadSession>> = Vec::new();
    for (index, (variant, session)) in experiment.variants.iter().zip(sessions).enumerate() {
        // The variants of one system share a session. One that cleans up does so for all.
        let is_same = |other: &Rc<WorkloadSession>| Rc::ptr_eq(other, session);
        let mut sharing =
            experiment.variants.iter().zip(sessions).filter(|(_, other)| is_same(other));
        let is_left_to_other = !variant.plan.has_cleanup_or_teardown()
            && sharing.any(|(other, _)| other.plan.has_cleanup_or_teardown());
        if is_left_to_other || cleaned.iter().any(|other| is_same(other)) {
            continue;
        }
        cleaned.push(session);
        let shared = state_outside_periods(env, index, &variant.plan, session.clone());
        if let Some(result) = Box::pin(Cleanup::new(&shared).clean_up_session()).await {
            cleanup.get_or_insert_default().merge(result);
        }
    }
    cleanup
}

//! Checks before the first period that the clusters' leaders allow the experiment.

use fwit_analysis::experiment::Experiment;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::RunStartError;
use fwit_quantities::units::Micros;

use super::sessions::new_session;
use super::{ExperimentEnvironment, state_outside_periods};

/// Leader discovery is retried because an election may be in progress.
const LEADER_DISCOVERY_ATTEMPTS: u32 = 10;
const LEADER_RETRY_INTERVAL: Micros = Micros(500_000);

/// If the experiment compares leader stickiness, checks that there is a leader to stick to.
pub(super) async fn require_leader_for_stickiness<T: Transport, C: Clock + Clone>(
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
        let leader = shared.find_initial_leader().await?;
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

/// Checks, once for each cluster of the variants, that the API key may be sent to its leader.
pub(super) async fn check_leaders_are_trusted<T: Transport, C: Clock + Clone>(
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
        let shared = state_outside_periods(env, i, &variant.plan, new_session(env));
        shared.find_initial_leader().await?;
    }
    Ok(())
}

//! The sessions of an experiment, which last through all its periods.

use std::rc::Rc;

use fwit_analysis::experiment::Experiment;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::plan::ClusterConfig;
use fwit_run_file::workload::CleanupResult;

use super::{ExperimentEnvironment, state_outside_periods};

/// A session for each variant. Variants with the same nodes and protocol share one.
pub(super) fn create_sessions<T, C>(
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
        });
        let session = shared.map_or_else(|| new_session(env), |(_, session)| session.clone());
        session.expect_clients(variant.plan.load.clients);
        sessions.push(session);
    }
    sessions
}

pub(super) fn new_session<T, C>(env: &ExperimentEnvironment<'_, T, C>) -> Rc<WorkloadSession> {
    let session = WorkloadSession::new(&env.id, env.api_key.clone(), env.inputs.clone());
    session.expect_periods();
    session
}

/// Cleans up each session once. `None` if no variant has anything to clean up.
pub(super) async fn clean_up_sessions<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    sessions: &[Rc<WorkloadSession>],
    env: &ExperimentEnvironment<'_, T, C>,
) -> Option<CleanupResult> {
    let mut cleanup: Option<CleanupResult> = None;
    let mut cleaned: Vec<&Rc<WorkloadSession>> = Vec::new();
    for (index, (variant, session)) in experiment.variants.iter().zip(sessions).enumerate() {
        let is_cleaned = cleaned.iter().any(|other| Rc::ptr_eq(other, session));
        if is_cleaned || !variant.plan.has_cleanup_or_teardown() {
            continue;
        }
        cleaned.push(session);
        let shared = state_outside_periods(env, index, &variant.plan, session.clone());
        if let Some(result) = Box::pin(shared.clean_up_session()).await {
            cleanup.get_or_insert_default().merge(result);
        }
    }
    cleanup
}

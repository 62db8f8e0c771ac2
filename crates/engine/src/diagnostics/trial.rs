//! Sends one request of each operation, to check whether a protocol fits a system. Shows the
//! request, the response, and how the protocol interprets it.
//!
//! This writes to the cluster like a run, with the same keys.

mod conclusions;
mod description;
mod login;
mod operations;
mod other_nodes;
mod preflight_reasons;
mod report;

use std::rc::Rc;

use fwit_plan::plan::Plan;
use fwit_plan::protocol::{Operation, OperationKind};
use fwit_plan::secret::SecretMask;
use fwit_quantities::units::Micros;

pub use self::report::{TrialReport, TrialRequestResult, TrialRole};
use crate::consistency::register::hash_value;
use crate::environment::{Clock, Transport, with_timeout};
use crate::identity::client_setup::SetupStep;
use crate::identity::state::Identity;
use crate::run_state::SharedRunState;
use crate::start_error::RunStartError;
use crate::workload::session::WorkloadSession;
use crate::workload::steps::StepResult;

/// The user is waiting for the result.
const MAX_RATE_LIMIT_WAIT: Micros = Micros(5_000_000);
const STATUS_TIMEOUT: Micros = Micros(2_000_000);
/// The name of the requests of the run's setup in a report.
const SETUP: &str = "setup";

/// Logs in, and sends the setup, one request for every operation with a weight, each flow once, and
/// the teardown.
/// They go to the leader, or else to the first node that responds. The other nodes get one read.
/// After a stop, only the current operation or flow, the cleanup and the teardown follow.
///
/// # Errors
/// A data file or the credentials are missing, or the login's origin is not confirmed.
pub async fn send_trial_requests<T: Transport, C: Clock>(
    mut plan: Plan,
    session: Rc<WorkloadSession>,
    transport: T,
    clock: C,
    is_stopped: &dyn Fn() -> bool,
) -> Result<TrialReport, RunStartError> {
    plan.verify = false;
    plan.keys.preload = false;
    // With the plan's seed, a later run would generate the same values again.
    plan.seed ^= hash_value(&session.id);
    if plan.has_identity_per_client() {
        plan.load.clients = 1;
    }
    session.rate_limit.max_wait.set(MAX_RATE_LIMIT_WAIT);
    session.start_journal();
    let shared = SharedRunState::new(plan, transport, clock, session.id.clone(), session);
    shared.auth().check_inputs()?;
    let mut trial = Trial {
        shared: &shared,
        is_stopped,
        node: 0,
        results: Vec::new(),
        additional_items: Vec::new(),
        node_problems: None,
        successes: Vec::new(),
        private_texts: SecretMask::default(),
    };
    let is_login_first = shared.plan.steps_before_login() == 0;
    if !is_login_first || trial.log_in(shared.run_identity()).await {
        shared.while_logged_in(Box::pin(trial.send_requests()), || ()).await;
    }
    Ok(trial.into_report())
}

struct Trial<'a, T, C> {
    shared: &'a SharedRunState<T, C>,
    is_stopped: &'a dyn Fn() -> bool,
    node: u16,
    results: Vec<TrialRequestResult>,
    /// `None` until the other nodes were tried.
    node_problems: Option<Vec<String>>,
    successes: Vec<SuccessfulOperation>,
    /// The pool of each item that was created only to detect an upsert.
    additional_items: Vec<Option<u8>>,
    /// The cells and captured values of all requests so far, because a later read may return them.
    private_texts: SecretMask,
}

struct SuccessfulOperation {
    kind: OperationKind,
    /// The page to which it was redirected, unless that is the requested one.
    other_page: Option<String>,
}

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    async fn send_requests(&mut self) {
        let shared = self.shared;
        self.node = with_timeout(&shared.clock, STATUS_TIMEOUT, shared.find_node_for_writes())
            .await
            .unwrap_or_default();
        for step in shared.protocol.setup_requests() {
            if (self.is_stopped)() || !self.send_step(SETUP, step, shared.run_identity()).await {
                return;
            }
        }
        shared.session.setup.mark_complete();
        let client = shared.identities.of_client(0);
        client.setup.require_status_201();
        if self.set_up_client(client).await {
            self.send_operations().await;
            if self.node_problems.is_none() {
                self.connect_to_other_nodes().await;
            }
            shared.delete_created_keys().await;
        }
        for (_, step) in shared.due_teardown_steps(client) {
            self.send_step("client teardown", step, client).await;
        }
        for step in shared.protocol.teardown_requests() {
            self.send_step("teardown", step, shared.run_identity()).await;
        }
    }

    /// Returns whether it succeeded.
    async fn set_up_client(&mut self, client: &Identity) -> bool {
        for step in self.shared.client_setup_steps() {
            if (self.is_stopped)() && !self.shared.may_need_teardown(client) {
                return false;
            }
            let has_succeeded = match step {
                SetupStep::Login => self.log_in(client).await,
                SetupStep::Request(step) => self.send_step("client setup", step, client).await,
            };
            if !has_succeeded {
                return false;
            }
        }
        client.setup.mark_complete();
        true
    }

    /// Returns whether it succeeded.
    async fn send_step(&mut self, name: &str, step: &Operation, identity: &Identity) -> bool {
        let StepResult { request, result, error } =
            self.shared.send_step(step, identity, self.node).await;
        let is_error = error.is_some();
        let mut described = self.describe_exchange(&request, &result);
        described.fields.clear();
        if is_error && !described.is_error {
            described.class = "failed".into();
            described.problem = error;
        }
        self.results.push(TrialRequestResult { op: name.into(), is_error, ..described });
        !is_error
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{SIM_PRESETS, preset_plan};

    use super::description::{MAX_EXCERPT_CHARS, text_excerpt};
    use super::preflight_reasons::preflight_reasons;
    use super::*;
    use crate::load::request_generator::GeneratedRequest;
    use crate::sim::clock::VirtualClock;
    use crate::sim::transport::SimTransport;

    #[test]
    fn sends_each_operation_once_and_reads_its_response() {
        let plan = preset_plan(SIM_PRESETS[0].name).unwrap();
        let clock = VirtualClock::default();
        let sim = plan.cluster.sim.as_ref().unwrap();
        let transport = SimTransport::new(sim, plan.seed, clock.clone());
        let steps = clock
            .block_on(send_trial_requests(
                plan.clone(),
                WorkloadSession::new("t", None, Default::default()),
                transport,
                clock.clone(),
                &|| false,
            ))
            .unwrap()
            .expect("it comes to an end")
            .steps;
        let names: Vec<&str> = steps.iter().map(|s| s.op.as_str()).collect();
        assert_eq!(
            names.join(" "),
            "set cache_set publish bump blob_set get blob_get delete blob_delete"
        );
        assert!(steps.iter().all(|s| !s.is_error && s.took_us > 0), "{steps:#?}");
        assert!(steps[5].request.contains("/db/api/v1/get?key=stress-key-"), "{:?}", steps[5]);
    }

    #[test]
    fn lists_the_reasons_for_a_preflight() {
        let couch = fwit_plan::protocol::built_in_protocol("couchdb").unwrap();
        let request = couch.build_request(0, &GeneratedRequest::default().as_operation_args());
        let list =
            preflight_reasons(&request, true, couch.auth_header("a:b").map(|(name, _)| name));
        let expected = [
            "the method PUT",
            "the header Content-Type: application/json",
            "the header Authorization",
        ];
        assert_eq!(list, expected);
        assert_eq!(
            text_excerpt("é".repeat(700).as_str(), &str::to_owned).chars().count(),
            MAX_EXCERPT_CHARS + 1
        );
    }
}

//! Sends one request of each operation, to check whether a protocol fits a system. Shows the
//! request, the response, and how the protocol interprets it.
//!
//! This writes to the cluster like a run, with the same keys.

mod description;
mod operations;
mod other_nodes;
mod report;

use std::rc::Rc;

use fwit_plan::plan::Plan;
use fwit_plan::protocol::{Operation, OperationKind};
use fwit_plan::secret::SecretMask;
use fwit_quantities::units::Micros;

pub use self::report::{TrialReport, TrialRequestResult, TrialRole};
use super::response_fields::list_response_fields;
use super::trial_notes::describe_writes;
use crate::consistency::register::hash_value;
use crate::environment::{Clock, Transport, with_timeout};
use crate::identity::client_setup::SetupStep;
use crate::identity::login::LoginAttempt;
use crate::identity::state::Identity;
use crate::run_state::SharedRunState;
use crate::start_error::RunStartError;
use crate::workload::journal::WriteJournal;
use crate::workload::session::WorkloadSession;
use crate::workload::setup::StepResult;

/// The user is waiting for the result.
const MAX_RATE_LIMIT_WAIT: Micros = Micros(5_000_000);
const STATUS_TIMEOUT: Micros = Micros(2_000_000);

/// Logs in, and sends the setup, one request for every operation with a weight, each flow once, and
/// the teardown.
/// They go to the leader, or else to the first node that responds. The other nodes get one read.
///
/// # Errors
/// A data file or the credentials are missing, or the login's origin is not confirmed.
pub async fn send_trial_requests<T: Transport, C: Clock>(
    mut plan: Plan,
    session: Rc<WorkloadSession>,
    transport: T,
    clock: C,
) -> Result<TrialReport, RunStartError> {
    plan.verify = false;
    plan.keys.preload = false;
    // With the plan's seed, a later run would generate the same values again.
    plan.seed ^= hash_value(&session.id);
    if plan.has_identity_per_client() {
        plan.load.clients = 1;
    }
    session.rate_limit.max_wait.set(MAX_RATE_LIMIT_WAIT);
    session.journal.replace(Some(WriteJournal::default()));
    let shared = SharedRunState::new(plan, transport, clock, session.id.clone(), session);
    shared.auth().check_inputs()?;
    let mut trial = Trial {
        shared: &shared,
        node: 0,
        results: Vec::new(),
        additional_items: Vec::new(),
        node_problems: None,
        successes: Vec::new(),
        private_texts: SecretMask::default(),
    };
    let is_login_first = shared.protocol.client_steps().steps_before_login == 0;
    if !is_login_first || trial.log_in(shared.run_identity()).await {
        shared.while_logged_in(Box::pin(trial.send_requests()), || ()).await;
    }
    Ok(trial.into_report())
}

struct Trial<'a, T, C> {
    shared: &'a SharedRunState<T, C>,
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
    fn into_report(self) -> TrialReport {
        let shown = |op: &str| {
            let is_of_operation =
                |step: &&TrialRequestResult| step.op.split(' ').next() == Some(op);
            self.results
                .iter()
                .filter(is_of_operation)
                .filter(|step| !step.request.is_empty())
                .count() as u64
        };
        let mut notes =
            describe_writes(&self.shared.session.journal.take().unwrap_or_default(), shown);
        if let [SuccessfulOperation { other_page: Some(page), .. }] = &self.successes[..] {
            notes.push(format!(
                "The request was redirected to {page}, and the response is that page's."
            ));
        }
        let problems =
            self.describe_common_page().into_iter().chain(self.node_problems.unwrap_or_default());
        TrialReport { problems: problems.collect(), notes, steps: self.results }
    }

    /// The rule of a run's check of redirects, for one request of each operation.
    fn describe_common_page(&self) -> Option<String> {
        let [first, _, ..] = &self.successes[..] else { return None };
        let page = first.other_page.as_ref()?;
        let has_read = self.successes.iter().any(|success| success.kind == OperationKind::Read);
        let is_common = self.successes.iter().all(|success| success.other_page == first.other_page);
        (has_read && is_common)
            .then(|| format!("All requests were redirected to {page}, reads included."))
    }

    /// Returns whether the trial can continue.
    async fn log_in(&mut self, identity: &Identity) -> bool {
        let auth = self.shared.auth_for(identity);
        let Some(login) = auth.login().filter(|_| identity.token.current().is_none()) else {
            return true;
        };
        let sent = self.shared.clock.now();
        let LoginAttempt { base_url, response, error } = auth.attempt_login(login, 0).await;
        let mut step = TrialRequestResult {
            op: "login".into(),
            role: TrialRole::Login,
            request: login.label().replacen(' ', &format!(" {base_url}"), 1),
            took_us: self.shared.clock.now().since(sent).0,
            class: if error.is_some() { "failed" } else { "ok" }.into(),
            is_error: error.is_some(),
            captured: error.is_none().then(|| {
                login.token_place().map_or("cookies".into(), |place| format!("token from {place}"))
            }),
            problem: error.map(|error| error.message),
            ..TrialRequestResult::default()
        };
        match response {
            // The text is not shown, because any part of it may be the token.
            Ok(Some(reply)) => {
                let text = reply.text.filter(|_| reply.status < 300).unwrap_or_default();
                step.status = reply.status;
                step.fields =
                    list_response_fields(&text, &[], true, &|text| self.shared.session.mask(text));
            }
            Ok(None) => {}
            Err(error) => step.failure = Some(self.excerpt(&error.to_string())),
        }
        let is_logged_in = !step.is_error;
        self.results.push(step);
        is_logged_in
    }

    async fn send_requests(&mut self) {
        let shared = self.shared;
        self.node = with_timeout(&shared.clock, STATUS_TIMEOUT, shared.find_node_for_writes())
            .await
            .unwrap_or_default();
        for step in shared.protocol.setup_requests() {
            if !self.send_step("setup", step, shared.run_identity()).await {
                return;
            }
        }
        let client = shared.identities.of_client(0);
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
            let has_succeeded = match step {
                SetupStep::Login => self.log_in(client).await,
                SetupStep::Request(step) => self.send_step("client setup", step, client).await,
            };
            if !has_succeeded {
                return false;
            }
        }
        client.is_set_up.set(true);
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

    use super::description::{MAX_EXCERPT_CHARS, preflight_reasons, text_excerpt};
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
        let list = preflight_reasons(&request, true, couch.auth_header("a:b"));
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

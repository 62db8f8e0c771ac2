//! Sends one request of each operation, to check whether a protocol fits a system. Shows the
//! request, the response, and how the protocol interprets it.
//!
//! This writes to the cluster like a run.

mod flow;
mod operations;
mod report;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::join_all;
use fwit_plan::plan::Plan;
use fwit_plan::protocol::{Operation, OperationKind};
use fwit_plan::secret::SecretMask;
use fwit_quantities::units::Micros;
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::workload::CleanupResult;

use super::response_fields::list_response_fields;
use crate::cluster::leader_search::{LeaderSearch, StatusWait};
use crate::consistency::register::hash_value;
use crate::environment::{Clock, Transport, with_timeout};
use crate::identity::client_steps::{ClientLifecycle, SetupStep};
use crate::identity::login::LoginAttempt;
use crate::identity::renewal::TokenRenewal;
use crate::identity::state::Identity;
use crate::request::exchange::OperationRequest;
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;
use crate::start_error::RunStartError;
use crate::workload::cleanup::Cleanup;
use crate::workload::session::{WorkloadSession, WriteJournal};
use crate::workload::setup_records::SetupRecords;
use crate::workload::steps::{StepResult, StepSender};

pub use self::report::{TrialReport, TrialRequestResult, TrialRole};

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
/// A data file or the credentials are missing, the login's origin is not confirmed, or the nodes
/// belong to different clusters.
pub async fn send_trial_requests<T: Transport, C: Clock>(
    mut plan: Plan,
    session: Rc<WorkloadSession>,
    transport: T,
    clock: C,
    is_stopped: &dyn Fn() -> bool,
) -> Result<TrialReport, RunStartError> {
    plan.switches.verify = false;
    plan.keys.preload = false;
    // A later run with the plan's `value_seed` would generate the same values again.
    plan.seed ^= hash_value(&session.id);
    keep_one_client_for_each_setup(&mut plan);
    session.rate_limit.max_wait.set(MAX_RATE_LIMIT_WAIT);
    session.start_journal();
    let shared = SharedRunState::new(plan, transport, clock, session.id.clone(), session);
    shared.auth().check_inputs()?;
    let mut trial = Trial {
        shared: &shared,
        is_stopped,
        node: 0,
        results: Vec::new(),
        node_problems: None,
        refusal: None,
        cleanup: CleanupResult::default(),
        successes: Vec::new(),
        private_texts: Arc::default(),
        secret_texts: Arc::default(),
        shown_captures: BTreeSet::new(),
    };
    let is_login_first = shared.plan.steps_before_login() == 0;
    if !is_login_first || trial.log_in(shared.run_identity()).await {
        if shared.protocol.reports_cluster_id() && shared.plan.cluster.nodes.len() > 1 {
            let search = LeaderSearch::new(&shared);
            let statuses = Box::pin(search.find_leader_from_statuses(StatusWait::AllNodes));
            with_timeout(&shared.clock, STATUS_TIMEOUT, statuses).await;
            search.require_one_cluster()?;
        }
        TokenRenewal::new(&shared).while_logged_in(Box::pin(trial.send_requests()), || ()).await;
    }
    Ok(trial.into_report())
}

/// Only a flow with its own setup keeps a client of its own.
fn keep_one_client_for_each_setup(plan: &mut Plan) {
    let (file, count) = (plan.cluster.protocol.source_file(), plan.load.flows.len());
    plan.load.flows.retain(|name, _| file.has_own_client_setup(name));
    plan.load.flows.values_mut().for_each(|flow| flow.clients = 1);
    if plan.load.flows.len() < count || plan.load.clients > 0 && plan.has_identity_per_client() {
        plan.load.clients = 1;
    }
}

struct Trial<'a, T, C> {
    shared: &'a SharedRunState<T, C>,
    is_stopped: &'a dyn Fn() -> bool,
    node: u16,
    results: Vec<TrialRequestResult>,
    /// `None` until the other nodes were tried.
    node_problems: Option<Vec<String>>,
    successes: Vec<SuccessfulOperation>,
    /// Why no operation was sent after the setup.
    refusal: Option<String>,
    cleanup: CleanupResult,
    /// The cells and captured values of all requests so far, because a later read may return them.
    private_texts: Arc<SecretMask>,
    /// Those without the `shown_captures`. They are masked among the fields of a response.
    secret_texts: Arc<SecretMask>,
    /// The captured values that are no secret, such as IDs.
    shown_captures: BTreeSet<String>,
}

struct SuccessfulOperation {
    kind: OperationKind,
    /// The page to which it was redirected, unless that is the requested one.
    other_page: Option<String>,
}

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    async fn send_requests(&mut self) {
        let shared = self.shared;
        self.node = with_timeout(
            &shared.clock,
            STATUS_TIMEOUT,
            LeaderSearch::new(shared).find_node_for_writes(),
        )
        .await
        .unwrap_or_default();
        for step in shared.protocol.setup_requests() {
            if (self.is_stopped)() || !self.send_step(SETUP, step, shared.run_identity()).await {
                return self.tear_down_run().await;
            }
        }
        shared.session.setup.mark_complete();
        let clients = Vec::from_iter(
            shared.plan.populations().map(|it| shared.identities.node_of(it.clients.start)),
        );
        let records = SetupRecords::new(shared);
        let mut is_set_up = true;
        for client in &clients {
            is_set_up = is_set_up && self.set_up_client(client).await;
        }
        self.refusal = records.check_operations().err();
        if is_set_up && self.refusal.is_none() {
            for population in shared.plan.populations() {
                self.send_operations(&population).await;
            }
            if self.node_problems.is_none() {
                self.connect_to_other_nodes().await;
            }
            self.cleanup = Cleanup::new(shared).delete_created_keys().await;
        }
        for client in clients {
            for step in ClientLifecycle::new(shared).due_teardown_steps(client) {
                self.send_step("client teardown", step.operation, client).await;
            }
        }
        self.tear_down_run().await;
    }

    async fn tear_down_run(&mut self) {
        let shared = self.shared;
        let records = SetupRecords::new(shared);
        for step in records.due_steps(shared.protocol.teardown_requests(), shared.run_identity()) {
            self.send_step("teardown", step.operation, shared.run_identity()).await;
        }
    }

    /// Returns whether it succeeded.
    async fn set_up_client(&mut self, client: &Identity) -> bool {
        for step in ClientLifecycle::new(self.shared).client_setup_steps(client) {
            if (self.is_stopped)() && !ClientLifecycle::new(self.shared).may_need_teardown(client) {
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
        client.complete_setup();
        true
    }

    /// Returns whether it succeeded.
    async fn send_step(&mut self, name: &str, step: &Operation, identity: &Identity) -> bool {
        let StepResult { request, result, error } =
            StepSender::new(self.shared).send_step(step, identity, self.node).await;
        let is_error = error.is_some();
        let mut described = self.describe_exchange(&request, &result);

        if is_error && !described.is_error {
            described.class = "failed".into();
            described.problem = error;
        }
        self.results.push(TrialRequestResult {
            op: name.into(),
            role: self.role_of_step(step),
            is_error,
            ..described
        });
        !is_error
    }

    fn role_of_step(&self, step: &Operation) -> TrialRole {
        let protocol = &self.shared.protocol;
        let index_in = |list: &[Operation]| list.iter().position(|other| std::ptr::eq(other, step));
        let of_client = index_in(&protocol.client_steps().setup).map(TrialRole::ClientSetup);
        index_in(protocol.setup_requests())
            .map(TrialRole::Setup)
            .or(of_client)
            .unwrap_or(TrialRole::Teardown)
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
                step.fields = list_response_fields(text.unmasked(), &[], true, &self.redactor());
            }
            Ok(None) => {}
            Err(error) => step.failure = Some(self.excerpt(&error.message())),
        }
        let is_logged_in = !step.is_error;
        self.results.push(step);
        is_logged_in
    }

    /// Repeats a successful read at each node but the one that has responded to it.
    async fn read_at_other_nodes(&mut self, request: &OperationRequest<'_>, responding_node: u16) {
        let shared = self.shared;
        let reads = self.other_nodes(responding_node).map(|node| async move {
            let exchange = shared.send_unmeasured(request, node, RetryPolicy::SameNode).await;
            let error = (!exchange.outcome.is_success())
                .then(|| shared.error_message(request, &exchange))?;
            Some(format!(
                "At {}, “{}” failed: {error}",
                shared.routing.node_name(node),
                request.operation.name
            ))
        });
        self.node_problems = Some(self.to_sentences(join_all(reads).await));
    }

    /// Without a read, the other nodes can only be checked for a connection.
    async fn connect_to_other_nodes(&mut self) {
        let shared = self.shared;
        let checks = self.other_nodes(self.node).map(|node| async move {
            let (_, base) = shared.routing.topology.borrow().first_address(node)?;
            let error = match with_timeout(
                &shared.clock,
                STATUS_TIMEOUT,
                shared.transport.check_connection(&base),
            )
            .await
            {
                Some(result) => shared.session.redactor().redact(&result.err()?.message()),
                None => "no connection within the timeout".into(),
            };
            Some(format!("{} can't be reached: {error}", shared.routing.node_name(node)))
        });
        self.node_problems = Some(self.to_sentences(join_all(checks).await));
    }

    fn other_nodes(&self, known: u16) -> impl Iterator<Item = u16> + use<T, C> {
        (0..self.shared.plan.cluster.nodes.len() as u16).filter(move |node| *node != known)
    }

    fn to_sentences(&self, problems: Vec<Option<String>>) -> Vec<String> {
        let sentence = |problem: String| {
            format!("{}.", self.redactor().redact(&problem.trim_end_matches('.').into()))
        };
        problems.into_iter().flatten().map(sentence).collect()
    }
}

/// `shown` has the number of each operation's requests in the report.
fn describe_writes(journal: &WriteJournal, shown: impl Fn(&str) -> u64) -> Vec<String> {
    let extra = journal.sent.iter().filter_map(|(op, sent)| {
        let count = sent.checked_sub(shown(op)).filter(|count| *count > 0)?;
        Some(format!("{} of “{op}”", format_count_with_noun(count, "request")))
    });
    let extra = extra.reduce(|list, next| list + ", " + &next);
    let mut notes = Vec::from_iter(extra.map(|list| format!("Also sent, to clean up: {list}.")));
    let mut labels: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for record in &journal.records {
        labels.entry(&record.op).or_default().push(&record.label);
    }
    notes.extend(labels.into_iter().map(|(op, labels)| {
        let records = format_count_with_noun(labels.len() as u64, "record");
        format!("Left behind: {records} of “{op}”: {}.", labels.join(", "))
    }));
    let unknown = journal.without_key.keys();
    notes.extend(unknown.map(|op| format!("fwit can't remove what “{op}” may have stored.")));
    notes
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{SIM_PRESETS, preset_plan};

    use super::report::{MAX_EXCERPT_CHARS, preflight_reasons, text_excerpt};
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
        let list = preflight_reasons(&request, couch.auth_header("a:b").map(|(name, _)| name));
        let expected = [
            "the method PUT",
            "the header Content-Type: application/json",
            "the header Authorization",
        ];
        assert_eq!(list, expected);
        assert_eq!(
            text_excerpt(&"é".repeat(700).into(), &Default::default()).chars().count(),
            MAX_EXCERPT_CHARS + 1
        );
    }
}

//! Sends one request of each operation, to check whether a protocol fits a system. Shows the
//! request, the response, and how the protocol interprets it.
//!
//! This writes to the cluster like a run, with the same keys.

use std::rc::Rc;

use futures_util::future::join_all;
use fwit_plan::plan::Plan;
use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::ProtocolRequest;
use fwit_plan::protocol::{
    CUSTOM_PROTOCOL, Flow, KeySelection, Operation, OperationKind, SET_COOKIE,
};
use fwit_plan::secret::{SecretMask, is_secret_name};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

use super::response_fields::{ResponseField, list_response_fields, mask_secret_fields};
use super::trial_notes::describe_writes;
use crate::consistency::register::hash_value;
use crate::environment::{Clock, Transport, with_timeout};
use crate::identity::client_setup::SetupStep;
use crate::identity::login::LoginAttempt;
use crate::identity::state::Identity;
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::request::error_message::{MaskFn, mask_beginning};
use crate::request::exchange::{Exchange, OperationRequest};
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;
use crate::start_error::RunStartError;
use crate::workload::client_keys::{ClientKeys, ReservedOperation};
use crate::workload::created_items::{MIN_REFUSALS, Permission, SharedPoolItem};
use crate::workload::journal::WriteJournal;
use crate::workload::pass::step_outcome;
use crate::workload::pass_state::Pass;
use crate::workload::session::WorkloadSession;
use crate::workload::setup::StepResult;
use crate::workload::upsert_check::EXISTING_RECORDS_ADVICE;

/// Maximum number of characters shown of a text.
const MAX_EXCERPT_CHARS: usize = 600;
/// Shorter cells, such as small numbers, would hide unrelated parts of the requests.
const MIN_PRIVATE_TEXT_BYTES: usize = 3;
/// The user is waiting for the result.
const MAX_RATE_LIMIT_WAIT: Micros = Micros(5_000_000);
const STATUS_TIMEOUT: Micros = Micros(2_000_000);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialReport {
    pub steps: Vec<TrialRequestResult>,
    /// What is wrong with other nodes, or with all steps together. Each is a sentence.
    pub problems: Vec<String>,
    /// The writes that the steps don't show, and the records that remain.
    pub notes: Vec<String>,
}

/// One trial request and its response.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialRequestResult {
    pub op: String,
    /// Method and address.
    pub request: String,
    /// The protocol's headers, and the names of those with credentials.
    #[serde(default)]
    pub headers: Vec<(String, String)>,
    /// The beginning of its body.
    pub body: String,
    /// HTTP status, or 0 without a response.
    pub status: u16,
    /// The redirects before that status: `302 → /login → 200`.
    #[serde(default)]
    pub redirects: Option<String>,
    /// The beginning of the response's text.
    #[serde(rename = "answer")]
    pub response: String,
    /// How long it took, µs.
    pub took_us: u64,
    /// The outcome: `ok`, `not found`, …
    pub class: String,
    /// Whether that outcome is an error.
    pub is_error: bool,
    /// The value that the protocol finds in the response.
    pub value: Option<String>,
    /// The key's version that the protocol finds in the response.
    pub version: Option<String>,
    /// The browser's error message, if there is no response.
    pub failure: Option<String>,
    /// The parts of the request that need a CORS preflight.
    #[serde(rename = "asks_leave_for")]
    pub preflight_reasons: Vec<String>,
    pub role: TrialRole,
    /// What was taken from the response: `ID 17`.
    pub captured: Option<String>,
    /// Why it failed or was not sent, if the response does not show that.
    pub problem: Option<String>,
    /// The values in the response, from which the user can pick an ID or a token.
    pub fields: Vec<ResponseField>,
}

impl TrialRequestResult {
    /// `HTTP 200`, with the redirects before it. `None` without a response.
    pub fn status_label(&self) -> Option<String> {
        let statuses = self
            .redirects
            .clone()
            .or_else(|| (self.status > 0).then(|| self.status.to_string()))?;
        Some(format!("HTTP {statuses}"))
    }
}

/// The part of the protocol that a trial request belongs to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TrialRole {
    Login,
    /// The operation with this index.
    Operation(usize),
    /// Setup or teardown.
    #[default]
    Step,
}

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
    // With the plan's seed, a later run would generate the same values again.
    (plan.verify, plan.keys.preload, plan.seed) =
        (false, false, plan.seed ^ hash_value(&session.id));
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
        ends: Vec::new(),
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
    /// The kind of each operation that has succeeded, and the other page on which it ended.
    ends: Vec<(OperationKind, Option<String>)>,
    /// The pool of each item that was created only to detect an upsert.
    additional_items: Vec<Option<u8>>,
    /// The cells and captured values of all requests so far, because a later read may return them.
    private_texts: SecretMask,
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
        if let [(_, Some(page))] = &self.ends[..] {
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
        let [(_, Some(page)), _, ..] = &self.ends[..] else { return None };
        let has_read = self.ends.iter().any(|(kind, _)| *kind == OperationKind::Read);
        (has_read && self.ends.iter().all(|(_, other)| other.as_ref() == Some(page)))
            .then(|| format!("All requests were redirected to {page}, reads included."))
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
                shared.node_name(node),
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
                Some(result) => result.err()?.to_string(),
                None => "no connection within the timeout".into(),
            };
            Some(format!("{} can't be reached: {error}", shared.node_name(node)))
        });
        self.node_problems = Some(self.to_sentences(join_all(checks).await));
    }

    fn other_nodes(&self, known: u16) -> impl Iterator<Item = u16> + use<T, C> {
        (0..self.shared.plan.cluster.nodes.len() as u16).filter(move |node| *node != known)
    }

    fn to_sentences(&self, problems: Vec<Option<String>>) -> Vec<String> {
        let sentence = |problem: String| format!("{}.", self.mask(problem.trim_end_matches('.')));
        problems.into_iter().flatten().map(sentence).collect()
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

    /// Items are created first and deleted last.
    async fn send_operations(&mut self) {
        let shared = self.shared;
        let operations = shared.protocol.operations();
        let mut order: Vec<usize> = (0..operations.len())
            .filter(|op| shared.plan.mix.get(*op).is_some_and(|(_, weight)| *weight > 0))
            .collect();
        order.sort_by_key(|op| match (operations[*op].kind, operations[*op].key) {
            (_, KeySelection::Forget(_)) => 3,
            (OperationKind::Read, _) => 1,
            (_, KeySelection::Known(_)) => 2,
            _ => 0,
        });
        let keys = ClientKeys::new(shared.plan.seed, 0);
        let mut generator = RequestGenerator::new(&shared.plan, 0, &shared.run_id);
        for &op in &order {
            let mut reserved = keys.reserve(shared, op);
            let provider = reserved.op;
            let has_failed = |results: &[TrialRequestResult]| {
                results.iter().any(|step| {
                    step.role == TrialRole::Operation(provider)
                        && (step.is_error || step.captured.is_none())
                })
            };
            if reserved.sent_for.is_some()
                && reserved.permission.is_none()
                && !has_failed(&self.results)
            {
                self.send_operation(&keys, &mut generator, &reserved, None).await;
                reserved = keys.reserve(shared, op);
            }
            for _ in 0..MIN_REFUSALS {
                if reserved.permission == Some(Permission::Undecided) {
                    let items = shared.send_additional_create(reserved.op, self.node).await;
                    self.adopt_additional_items(&keys, items);
                    reserved = keys.reserve(shared, op);
                }
            }
            let provider_name = &operations[provider].name;
            let problem = match reserved.permission {
                None => format!("it needs an ID from “{provider_name}”"),
                Some(_) => format!(
                    "it may change an existing record, because there is no evidence for a new ID from “{provider_name}”. {EXISTING_RECORDS_ADVICE}"
                ),
            };
            match reserved.sent_for {
                None => _ = self.send_operation(&keys, &mut generator, &reserved, None).await,
                Some(_) => self.results.push(TrialRequestResult {
                    op: operations[op].name.clone(),
                    role: TrialRole::Operation(op),
                    class: "not sent".into(),
                    is_error: true,
                    problem: Some(problem),
                    ..TrialRequestResult::default()
                }),
            }
        }
        for (_, flow) in shared.plan.flows_in_mix() {
            self.send_flow(flow, &keys, &mut generator).await;
        }
        // The items of additional creates are deleted too. Only failures of that are shown.
        for pool in std::mem::take(&mut self.additional_items) {
            let delete = order
                .iter()
                .find(|op| operations[**op].is_delete() && operations[**op].named_pool() == pool);
            if let Some(reserved) = delete
                .map(|op| keys.reserve(shared, *op))
                .filter(|reserved| reserved.sent_for.is_none())
            {
                self.send_operation(&keys, &mut generator, &reserved, None).await;
                self.results.pop_if(|step| !step.is_error);
            }
        }
    }

    /// A failed step ends it.
    async fn send_flow(
        &mut self,
        flow: &Flow,
        keys: &ClientKeys,
        generator: &mut RequestGenerator,
    ) {
        let shared = self.shared;
        let pass = Pass::default();
        let operations = shared.protocol.operations();
        for (index, step) in flow.steps.iter().enumerate() {
            let name =
                format!("{} (step {} of {})", operations[step.op].name, index + 1, flow.name);
            pass.fix_values(
                shared,
                step,
                &keys.values(shared, shared.identities.of_client(0), None),
            );
            let Some(reserved) = pass.reserve(shared, step).await else {
                return self.results.push(TrialRequestResult {
                    op: name,
                    role: TrialRole::Operation(step.op),
                    class: "not sent".into(),
                    is_error: true,
                    problem: Some(format!("it may delete an existing record, because there is no evidence for a new ID. {EXISTING_RECORDS_ADVICE}")),
                    ..TrialRequestResult::default()
                });
            };
            let has_failed = self.send_operation(keys, generator, &reserved, Some(&pass)).await
                != RequestOutcome::Ok;
            let Some(result) = self.results.last_mut() else { return };
            result.op = name;
            if has_failed {
                result.is_error = true;
                result.problem.get_or_insert_with(|| "it ends the flow".into());
                return;
            }
            pass.delete_additional_items(shared, step, self.node).await;
        }
    }

    fn adopt_additional_items(&mut self, keys: &ClientKeys, items: Vec<SharedPoolItem>) {
        self.additional_items.extend(items.iter().map(|item| item.borrow().id.pool));
        keys.adopt_items(items, u32::MAX);
    }

    async fn send_operation(
        &mut self,
        keys: &ClientKeys,
        generator: &mut RequestGenerator,
        reserved: &ReservedOperation,
        pass: Option<&Pass>,
    ) -> RequestOutcome {
        let (shared, op) = (self.shared, reserved.op);
        let protocol = &shared.protocol;
        let operations = shared.protocol.operations();
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        generator.fill_key_and_value(
            operations,
            &shared.workload.topic,
            || shared.clock.now(),
            &mut chosen,
        );
        if shared.plan.cleanup && operations[op].key == KeySelection::Counter {
            // If the read fails, cleanup keeps the counter.
            let _ = shared.read_initial_counter(self.node, &chosen.key).await;
        }
        let identity = shared.identities.of_client(0);
        let values = keys.prepare(shared, identity, reserved, &mut chosen).in_pass(pass);
        let mut request = OperationRequest::new(
            &operations[op],
            identity,
            &chosen.as_operation_args(),
            Some(Box::new(values)),
        );
        request.needs_text = true;
        let may_return_id =
            protocol.name() == CUSTOM_PROTOCOL && request.http.method == HttpMethod::Post;
        if may_return_id {
            request.capture_header("Location");
        }
        let (mut result, items) = shared
            .send_unmeasured_operation(&chosen, &request, self.node, RetryPolicy::AtMostOnce)
            .await;
        match pass {
            Some(pass) => pass.complete_step(shared, op, &request, &mut result, &items),
            None => keys.complete(shared, reserved, &mut result, &items),
        }
        let mut step = TrialRequestResult {
            op: operations[op].name.clone(),
            role: TrialRole::Operation(op),
            ..self.describe_exchange(&request, &result)
        };
        step.captured = self.describe_captures(&operations[op], &result, &items);
        if lacks_captured_value(&result) {
            step.class = "no ID".into();
        }
        if result.outcome == RequestOutcome::Ok {
            let text = result.success_text();
            step.value = text
                .and_then(|text| protocol.extract_value(op, text))
                .map(|value| self.excerpt(&value));
            let version = protocol.extract_version(op, text);
            step.version = version.as_deref().map(|version| self.excerpt(version));
            generator.remember_key_after_success(operations, &chosen, version);
        }
        if pass.is_some() || !may_return_id && !operations[op].fills_pool {
            step.fields.clear();
        }
        self.results.push(step);
        if result.outcome.is_success() {
            self.ends.push((operations[op].kind, result.other_page().map(|page| self.mask(page))));
            if operations[op].kind == OperationKind::Read && self.node_problems.is_none() {
                self.read_at_other_nodes(&request, result.node).await;
            }
        }
        let outcome = step_outcome(&request, &result);
        if let Some(item) = items.first().filter(|item| shared.must_repeat_create(op, item)) {
            let repeated = shared.repeat_create(&mut chosen, request, item, result.node).await;
            match pass {
                Some(pass) => pass.add_additional_items(op, repeated),
                None => self.adopt_additional_items(keys, repeated),
            }
        }
        outcome
    }

    /// `ID 17`, or the names of the values that a pass keeps.
    fn describe_captures(
        &self,
        operation: &Operation,
        result: &Exchange,
        items: &[SharedPoolItem],
    ) -> Option<String> {
        if !operation.picks_at_random {
            return items
                .first()
                .filter(|_| operation.create.id_name.is_none())
                .map(|item| format!("ID {}", self.excerpt(&item.borrow().key)));
        }
        let captured =
            result.captured.as_ref().ok().filter(|_| result.outcome == RequestOutcome::Ok)?;
        let values =
            captured.values.iter().map(|(name, value)| format!("{name} = {}", self.excerpt(value)));
        Some(Vec::from_iter(values).join(", "))
    }

    fn excerpt(&self, text: &str) -> String {
        text_excerpt(text, &|text| self.mask(text))
    }

    fn mask(&self, text: &str) -> String {
        self.private_texts.apply(&self.shared.session.mask(text))
    }

    fn remember_private_texts(&mut self, sent: &OperationRequest<'_>, result: &Exchange) {
        let sent = Vec::from_iter(sent.values.iter().flat_map(|values| values.private_texts()));
        let captured = result.captured.iter().flat_map(|captured| &captured.values);
        let texts = sent.iter().chain(captured.map(|(_, value)| value)).map(String::as_str);
        let texts = texts.filter(|text| text.len() >= MIN_PRIVATE_TEXT_BYTES);
        self.private_texts = self.private_texts.with_secrets(texts);
    }

    fn describe_headers(&self, sent: &OperationRequest<'_>) -> Vec<(String, String)> {
        let shared = self.shared;
        let hidden = || "…".to_string();
        let listed = sent.http.headers.list.iter().map(|(name, value)| {
            (name.clone(), if is_secret_name(name) { hidden() } else { self.mask(value) })
        });
        let has_key = shared.session.has_credentials(&shared.protocol);
        let key = shared.protocol.token_header("").filter(|_| has_key).map(|(name, _)| name);
        let secret = shared.session.inputs.secret_headers.names();
        listed.chain(secret.chain(key).map(|name| (name.into(), hidden()))).collect()
    }

    fn describe_exchange(
        &mut self,
        sent: &OperationRequest<'_>,
        result: &Exchange,
    ) -> TrialRequestResult {
        self.remember_private_texts(sent, result);
        let (shared, request) = (self.shared, &sent.http);
        let mask = |text: &str| self.mask(text);
        let own_base = || Some(shared.routing.topology.borrow().first_address(result.node)?.1);
        let base = shared.admin_base_url(sent.operation, result.node).or_else(own_base);
        let base = base.map(|base| shared.session.mask(&base)).unwrap_or_default();
        let has_key = shared.session.has_credentials(&shared.protocol);
        let reasons =
            preflight_reasons(request, has_key, shared.protocol.token_header("")).into_iter();
        let text = result.reply().and_then(|reply| reply.text.as_deref()).unwrap_or_default();
        let fields = match result.reply() {
            Some(reply) if result.outcome == RequestOutcome::Ok || lacks_captured_value(result) => {
                let is_listed =
                    |(name, _): &&(String, String)| !name.eq_ignore_ascii_case(SET_COOKIE);
                let headers = Vec::from_iter(reply.headers.iter().filter(is_listed).cloned());
                list_response_fields(text, &headers, false, &mask)
            }
            _ => Vec::new(),
        };
        TrialRequestResult {
            request: format!("{} {base}{}", request.method.name(), mask(&request.path)),
            headers: self.describe_headers(sent),
            body: match &request.binary_body {
                Some(bytes) => format!("{} bytes", bytes.len()),
                None => self.excerpt(&request.body),
            },
            status: result.reply().map_or(0, |reply| reply.status),
            redirects: result.redirect_chain(mask).map(|chain| chain.to_string()),
            response: self.excerpt(&mask_secret_fields(text)),
            problem: result.problem.clone(),
            took_us: shared.clock.now().since(result.sent).0,
            class: result.outcome.label().into(),
            is_error: result.outcome.is_error(),
            failure: result.response.as_ref().err().map(|error| mask(&error.to_string())),
            preflight_reasons: reasons
                .map(|reason| mask(&reason))
                .chain(
                    shared.plan.cluster.traceparent.then(|| "the header traceparent".to_string()),
                )
                .collect(),
            fields,
            ..TrialRequestResult::default()
        }
    }
}

fn lacks_captured_value(result: &Exchange) -> bool {
    result.outcome == RequestOutcome::WrongAnswer && result.problem.is_some()
}

/// The beginning of a text, with an ellipsis if it is truncated.
fn text_excerpt(text: &str, mask: MaskFn) -> String {
    let text = mask_beginning(text, mask);
    let mut short: String = text.chars().take(MAX_EXCERPT_CHARS).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}

/// The parts of a request that make a browser send a preflight (Fetch standard).
fn preflight_reasons(
    request: &ProtocolRequest,
    has_api_key: bool,
    auth: Option<(&str, String)>,
) -> Vec<String> {
    let mut list = Vec::new();
    let plain = ProtocolRequest { headers: ProtocolRequest::get("/").headers, ..request.clone() };
    if !plain.is_cors_simple() {
        list.push(format!("the method {}", request.method.name()));
    }
    if !request.headers.simple {
        let headers = request.headers.list.iter();
        list.extend(headers.map(|(name, value)| format!("the header {name}: {value}")));
    }
    if let (true, Some((name, _))) = (has_api_key, auth) {
        list.push(format!("the header {name}"));
    }
    list
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{SIM_PRESETS, preset_plan};

    use super::*;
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

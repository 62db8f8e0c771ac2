//! Sends each operation of a trial once, with the creates that they depend on.

use fwit_plan::plan::Population;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, HttpMethod, KeySelection, Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::report::lacks_captured_value;
use super::{SuccessfulOperation, Trial, TrialRequestResult, TrialRole};
use crate::consistency::read_back::initial_counters::InitialCounters;
use crate::environment::{Clock, Transport};
use crate::identity::state::Identity;
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::records::{SharedPoolItem, WithheldOperation};
use crate::request::exchange::{Exchange, OperationRequest};
use crate::request::unmeasured::RetryPolicy;
use crate::workload::client_keys::{ClientKeys, ReservedOperation};
use crate::workload::labels::ResultLabels;
use crate::workload::pass_cursor::{Readiness, TryEnd};
use crate::workload::request_values::Pass;
use crate::workload::tracking::WriteTracker;

/// The one client of a population.
pub(super) struct TrialClient<'a> {
    pub identity: &'a Identity,
    pub keys: &'a ClientKeys,
    generator: RequestGenerator,
}

/// Operations are sent in this order, so that an item exists when it is needed.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Create,
    Read,
    Update,
    Delete,
}

fn stage_of(operation: &Operation) -> Stage {
    match (operation.kind, operation.key) {
        (_, KeySelection::Forget(_)) => Stage::Delete,
        (OperationKind::Read, _) => Stage::Read,
        (_, KeySelection::Known(_)) => Stage::Update,
        _ => Stage::Create,
    }
}

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    pub(super) async fn send_operations(&mut self, population: &Population) {
        let shared = self.shared;
        let operations = shared.protocol.operations();
        let weights = (0..operations.len()).zip(shared.plan.weights_of(population));
        let mut order = Vec::from_iter(weights.filter_map(|(op, it)| (it > 0).then_some(op)));
        order.sort_by_key(|op| stage_of(&operations[*op]));

        let number = population.clients.start;
        let client = &mut TrialClient {
            identity: shared.identities.node_of(number),
            keys: &ClientKeys::new(shared.workload.seeds.load_seed, number),
            generator: shared.request_generator(number),
        };
        let is_stopped = self.is_stopped;
        for &op in order.iter().take_while(|_| !is_stopped()) {
            self.obtain_item_and_send(op, client).await;
        }
        for (_, flow) in shared.plan.flows_of(population).take_while(|_| !is_stopped()) {
            self.send_flow(flow, client).await;
        }
    }

    /// Sends an operation. If it needs an item, first sends the request that provides one.
    async fn obtain_item_and_send(&mut self, op: usize, client: &mut TrialClient<'_>) {
        let shared = self.shared;
        let mut reserved = client.keys.reserve(shared, op);
        let provider = reserved.op;
        let is_pool_empty = reserved.sent_for.is_some() && reserved.refusal.is_none();
        if is_pool_empty && !self.has_failed_to_provide_item(provider) {
            self.send_operation(client, &reserved, None).await;
            reserved = client.keys.reserve(shared, op);
        }
        if reserved.sent_for.is_none() {
            let TrialClient { identity, keys, .. } = *client;
            let step = shared.protocol.step_of(op);
            let pass = step.and_then(|step| Pass::for_lone_step(shared, step, keys, identity));
            self.send_operation(client, &reserved, pass.as_deref().map(|pass| (pass, None))).await;
            return;
        }

        let operations = shared.protocol.operations();
        let provider_name = &operations[provider].name;
        let name = operations[op].name.clone();
        self.results.push(match reserved.refusal {
            None => TrialRequestResult::not_sent(
                name,
                op,
                format!("it needs an ID from “{provider_name}”"),
            ),
            Some(refusal) => {
                let withheld = WithheldOperation::new(op, provider, refusal);
                TrialRequestResult::withheld(name, &ResultLabels::new(shared), withheld)
            }
        });
    }

    fn has_failed_to_provide_item(&self, op: usize) -> bool {
        self.results.iter().any(|step| {
            step.role == TrialRole::Operation(op) && (step.is_error || step.captured.is_none())
        })
    }

    /// `in_pass` also has the deadline of a step with `retry`.
    pub(super) async fn send_operation(
        &mut self,
        client: &mut TrialClient<'_>,
        reserved: &ReservedOperation,
        in_pass: Option<(&Pass, Option<Micros>)>,
    ) -> TryEnd {
        let (shared, TrialClient { identity, keys, .. }) = (self.shared, &*client);
        let (identity, keys, generator) = (*identity, *keys, &mut client.generator);
        let (pass, retry_until) = in_pass.unzip();
        let op = reserved.op;
        let operations = shared.protocol.operations();
        let operation = &operations[op];
        let mut chosen = self.generate_request(op, generator).await;
        let values = Box::new(keys.prepare(shared, identity, reserved, &mut chosen).in_pass(pass));
        let mut request =
            OperationRequest::new(operation, identity, &chosen.as_operation_args(), Some(values));
        request.needs_text = true;
        request.retry_until = retry_until.flatten();
        let may_return_id =
            shared.protocol.name() == CUSTOM_PROTOCOL && request.http.method == HttpMethod::Post;
        if may_return_id {
            request.capture_header("Location");
        }

        let due = shared.clock.now();
        let (mut result, items) = WriteTracker::new(shared)
            .send_unmeasured_operation(&chosen, &request, self.node, RetryPolicy::AtMostOnce)
            .await;
        match pass {
            Some(pass) => pass.complete_step(shared, op, &request, &mut result, &items),
            None => keys.complete(shared, reserved, &mut result, &items),
        }

        let end = result.to_try_end(due, shared.clock.now());
        if end.readiness == Readiness::NotYet {
            return end;
        }

        let mut step = self.describe_operation(op, &request, &result, &items);
        if result.outcome == RequestOutcome::Ok {
            let text = result.unmasked_success_text();
            step.value = text
                .and_then(|text| shared.protocol.extract_value(op, text))
                .map(|value| self.excerpt(&value.into()));
            let version = shared.protocol.extract_version(op, text);
            step.version = version.as_deref().map(|version| self.excerpt(&version.into()));
            generator.remember_key_after_success(operations, &chosen, version);
        }
        self.results.push(step);
        if result.outcome.is_success() {
            self.record_success(&request, &result).await;
        }
        end
    }

    /// Chooses the key and the value. Reads a counter first, because the cleanup must know whether
    /// it existed.
    async fn generate_request(
        &self,
        op: usize,
        generator: &mut RequestGenerator,
    ) -> GeneratedRequest {
        let shared = self.shared;
        let operations = shared.protocol.operations();
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        generator.fill_key_and_value(
            operations,
            &shared.workload.topic,
            || shared.clock.now(),
            &mut chosen,
        );
        if shared.plan.may_find_old_counter(&operations[op]) {
            // If the read fails, cleanup keeps the counter.
            let _ = InitialCounters::new(shared).read_initial_counter(self.node, &chosen.key).await;
        }
        chosen
    }

    fn describe_operation(
        &mut self,
        op: usize,
        request: &OperationRequest<'_>,
        result: &Exchange,
        items: &[SharedPoolItem],
    ) -> TrialRequestResult {
        let mut step = self.describe_exchange(request, result);
        step.op.clone_from(&request.operation.name);
        step.role = TrialRole::Operation(op);
        step.captured = self.describe_captures(request.operation, result, items);
        if request.operation.has_captures() && lacks_captured_value(result) {
            step.class = "no ID".into();
        }
        step
    }

    /// The first successful read is repeated at the other nodes.
    async fn record_success(&mut self, request: &OperationRequest<'_>, result: &Exchange) {
        let kind = request.operation.kind;
        let other_page = result.other_page().filter(|_| !result.has_ended_with_redirect());
        let other_page = other_page.map(|page| self.redactor().redact(page));
        self.successes.push(SuccessfulOperation { kind, other_page });
        if kind == OperationKind::Read
            && self.node_problems.is_none()
            && !request.has_fixed_server()
        {
            self.read_at_other_nodes(request, result.node).await;
        }
    }
}

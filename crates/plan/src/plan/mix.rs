//! What a plan's mix implies: the operations that the load sends, and the records that they touch.

use super::Plan;
use crate::protocol::file::{FlowStepSpec, OperationSpec, RequestSpec, StepSpec};
use crate::protocol::{
    CUSTOM_PROTOCOL, CleanupRule, Flow, FlowStep, KeyPool, KeySelection, Operation, OperationKind,
    RecordGuard, RequestEffect, StepState,
};

impl Plan {
    /// The operations that the load sends: those with a weight above zero, those that provide
    /// their keys, and the steps of flows.
    pub fn operations_in_mix(&self) -> impl Iterator<Item = &Operation> {
        let operations = self.cluster.protocol.operations();
        let pools = operations
            .iter()
            .enumerate()
            .filter(|(op, _)| self.has_weight(*op))
            .filter_map(|(_, operation)| operation.named_pool());
        let providers: Vec<usize> = pools.filter_map(|pool| self.key_provider(pool)).collect();
        let is_sent = move |(op, _): &(usize, &Operation)| {
            self.has_weight(*op)
                || providers.contains(op)
                || self.steps_in_mix().any(|step| step.op == *op)
        };
        operations.iter().enumerate().filter(is_sent).map(|(_, operation)| operation)
    }

    /// The flows with a weight above zero, and their indices.
    pub fn flows_in_mix(&self) -> impl Iterator<Item = (usize, &Flow)> {
        let protocol = &self.cluster.protocol;
        protocol
            .flows()
            .iter()
            .enumerate()
            .filter(|(index, _)| self.has_weight(protocol.operations().len() + index))
    }

    pub fn steps_in_mix(&self) -> impl Iterator<Item = &FlowStep> {
        self.flows_in_mix().flat_map(|(_, flow)| &flow.steps)
    }

    /// The written steps of the flows with a weight, by the names of their operations.
    pub fn step_states(&self) -> Vec<(&str, StepState)> {
        let file = self.cluster.protocol.source_file();
        let flows = self.flows_in_mix().filter_map(|(_, flow)| file.flows.get(&flow.name));
        flows
            .flat_map(|steps| {
                steps.iter().map(FlowStepSpec::operation).zip(StepState::list(file, steps))
            })
            .collect()
    }

    /// The requests that the load sends and that are no reads, if the user has written them.
    pub fn writes_of_load(&self) -> Vec<&OperationSpec> {
        let protocol = &self.cluster.protocol;
        let sent = self.operations_in_mix().filter(|operation| {
            protocol.name() == CUSTOM_PROTOCOL && operation.access.effect != RequestEffect::Read
        });
        sent.filter_map(|write| protocol.source_file().find_operation(&write.name)).collect()
    }

    /// Whether the user's load, setup or teardown has an update or a delete that no guard covers.
    pub fn has_unguarded_change(&self) -> bool {
        let protocol = &self.cluster.protocol;
        let steps = protocol.source_file().steps().filter(|_| protocol.name() == CUSTOM_PROTOCOL);
        let specs = self.writes_of_load().into_iter().cloned();
        specs.chain(steps.map(StepSpec::to_operation)).any(|spec| spec.is_unguarded_change())
    }

    /// Whether the cleanup deletes what an operation writes, or else reports it. Unless the plan
    /// says otherwise, that holds for a step with a `cleanup`, and for the keys that fwit generates
    /// for a real cluster.
    pub fn cleans_up_after(&self, write: &Operation) -> bool {
        let file = self.cluster.protocol.source_file();
        self.switches.cleanup.unwrap_or_else(|| {
            file.find_operation(&write.name).is_some_and(|spec| file.is_step_with_cleanup(spec))
                || write.has_generated_key
                    && self.cluster.sim.is_none()
                    && !self.has_doubtful_delete(write)
        })
    }

    /// Whether the user asks for a cleanup, whose result is then a check.
    pub fn asks_for_cleanup(&self) -> bool {
        let file = self.cluster.protocol.source_file();
        self.switches.cleanup.unwrap_or_else(|| file.has_step_with_cleanup())
    }

    /// Whether the delete for a write's keys is one of the user's that the load never sends, and has
    /// no key in its path. It may then delete something else.
    fn has_doubtful_delete(&self, write: &Operation) -> bool {
        let protocol = &self.cluster.protocol;
        let CleanupRule::DeleteWith(op) = write.cleanup else { return false };
        protocol.name() == CUSTOM_PROTOCOL
            && protocol.operations().get(op).is_some_and(|delete| !delete.has_key_in_path())
            && !self.has_weight(op)
            && self.steps_in_mix().all(|step| step.op != op)
    }

    /// The user's deletes that the cleanup may send.
    pub fn deletes_of_cleanup(&self) -> Vec<&RequestSpec> {
        let protocol = &self.cluster.protocol;
        let file = protocol.source_file();
        let writes = self.operations_in_mix().filter(|_| protocol.name() == CUSTOM_PROTOCOL);
        let deletes = writes.filter(|write| self.cleans_up_after(write)).filter_map(|write| {
            let CleanupRule::DeleteWith(delete) = write.cleanup else { return None };
            match protocol.operations().get(delete) {
                Some(delete) => Some(&file.find_operation(&delete.name)?.request),
                None => file.find_operation(&write.name)?.cleanup.as_ref(),
            }
        });
        deletes.collect()
    }

    /// Whether the run may send a second create, to learn whether an operation returns the IDs of
    /// existing records. A load with an exact count sends just that count.
    pub fn may_repeat_create(&self, create: &Operation) -> bool {
        let has_no_equal_requests =
            create.create.has_supplied_values || self.has_identity_per_client();
        self.load.limit.is_none()
            && create.kind == OperationKind::Write
            && create.fills_pool
            && !create.has_generated_key
            && !create.create.always_creates
            && (has_no_equal_requests || self.cleans_up_after(create))
            && self.changes_items_of(create)
    }

    /// Whether an operation writes a counter that an earlier run may have left. The cleanup keeps
    /// such a counter, so it must be read before the load.
    pub fn may_find_old_counter(&self, operation: &Operation) -> bool {
        operation.kind == OperationKind::Write
            && operation.key == KeySelection::Counter
            && self.value_seed.is_some()
            && self.cleans_up_after(operation)
    }

    /// Whether there is a cleanup, for any operation.
    pub fn has_cleanup(&self) -> bool {
        let protocol = &self.cluster.protocol;
        let preload = protocol.preload_operation().filter(|_| self.keys.preload);
        let preload = preload.map(|(op, _)| &protocol.operations()[op]);
        let is_cleaned_up = |write: &Operation| {
            write.cleanup != CleanupRule::CreatesNothing && self.cleans_up_after(write)
        };
        self.switches.cleanup == Some(true)
            || self.operations_in_mix().chain(preload).any(is_cleaned_up)
    }

    /// Whether the load or the cleanup needs a proof that the items of an operation are new.
    pub fn changes_items_of(&self, create: &Operation) -> bool {
        let operations = self.cluster.protocol.operations();
        let is_cleaned_up =
            self.cleans_up_after(create) && matches!(create.cleanup, CleanupRule::DeleteWith(_));
        let changes_in_pool = |(op, other): (usize, &Operation)| {
            other.access.guard == RecordGuard::OwnRecord
                && !other.fills_pool
                && other.named_pool() == create.named_pool()
                && self.has_weight(op)
        };
        let changes_in_flow = |step: &FlowStep| {
            operations[step.op].access.guard == RecordGuard::OwnRecord
                && step.records.providers().any(|op| operations[op].name == create.name)
        };
        is_cleaned_up
            || operations.iter().enumerate().any(changes_in_pool)
            || self.steps_in_mix().any(changes_in_flow)
    }

    /// Whether the load picks this index of the mix.
    pub fn has_weight(&self, op: usize) -> bool {
        self.has_written_weight(op) && !self.is_off(op) && self.missing_provider_of(op).is_none()
    }

    fn has_written_weight(&self, op: usize) -> bool {
        self.mix.get(op).is_some_and(|(_, weight)| *weight > 0)
    }

    /// Whether an operation is a step, and is off wherever it is one.
    fn is_off(&self, op: usize) -> bool {
        let protocol = &self.cluster.protocol;
        let is_step = |it: &Operation| protocol.source_file().is_in_flow(&it.name);
        protocol.operations().get(op).is_some_and(is_step) && protocol.step_of(op).is_none()
    }

    /// The operation that would supply the keys of this one, if it is off or has weight 0.
    fn missing_provider_of(&self, op: usize) -> Option<&Operation> {
        let operations = self.cluster.protocol.operations();
        let pool = operations.get(op).filter(|operation| !operation.fills_pool)?.named_pool()?;
        let provider = operations.iter().find(|other| other.provides_keys_of(pool));
        provider.filter(|_| self.key_provider(pool).is_none())
    }

    /// A sentence for each operation that has a weight, but can never get an ID.
    pub fn describe_operations_without_ids(&self) -> Vec<String> {
        let operations = self.cluster.protocol.operations().iter().enumerate();
        let weighted =
            operations.filter(|(op, _)| self.has_written_weight(*op) && !self.is_off(*op));
        let texts = weighted.filter_map(|(op, operation)| {
            let provider = &self.missing_provider_of(op)?.name;
            Some(format!(
                "“{}” is not sent, because it needs an ID from “{provider}”, which is off or has \
                 weight 0. To send it, write “{provider}: 1” in “mix”.",
                operation.name
            ))
        });
        texts.collect()
    }

    /// The names of the steps that the load never sends: those that are off, and those that neither
    /// a flow with a weight nor the mix reaches.
    pub fn unsent_steps(&self) -> Vec<&str> {
        let file = self.cluster.protocol.source_file();
        let off = self.step_states().into_iter().filter(|(_, state)| !state.is_on());
        let mut names = Vec::from_iter(off.map(|(name, _)| name));
        let sent = Vec::from_iter(self.operations_in_mix().map(|it| it.name.as_str()));
        let is_mix_of_steps = self.flows_in_mix().next().is_none();
        for (op, spec) in file.operations.iter().enumerate() {
            let is_wanted = is_mix_of_steps || self.has_written_weight(op);
            let name = spec.name.as_str();
            if is_wanted && file.is_in_flow(name) && !sent.contains(&name) && !names.contains(&name)
            {
                names.push(name);
            }
        }
        names
    }

    /// The operation that a client sends when it needs a key of this named pool and has none. One
    /// with a weight is preferred, and then a write. Without a weight, only a read or the step of a
    /// flow with a weight is sent.
    pub fn key_provider(&self, pool: u8) -> Option<usize> {
        let protocol = &self.cluster.protocol;
        let operations = protocol.operations().iter().enumerate();
        let providers = operations.filter(|(op, operation)| {
            let is_plain_read = || {
                operation.access.effect == RequestEffect::Read
                    && protocol.source_file().operations[*op].off_by_default.is_none()
            };
            operation.provides_keys_of(pool)
                && !self.is_off(*op)
                && (self.has_written_weight(*op)
                    || is_plain_read()
                    || self.steps_in_mix().any(|step| step.op == *op))
        });
        providers
            .min_by_key(|(op, operation)| {
                (!self.has_written_weight(*op), operation.kind == OperationKind::Read)
            })
            .map(|(op, _)| op)
    }

    /// The pool whose keys are written before the load, if the plan preloads them.
    pub fn preloaded_pool(&self) -> Option<KeyPool> {
        if !self.keys.preload {
            return None;
        }
        let (_, pool) = self.cluster.protocol.preload_operation()?;
        Some(pool)
    }

    /// Whether the load or the preloading stores values in this pool.
    pub fn stores_in_pool(&self, pool: KeyPool) -> bool {
        self.preloaded_pool() == Some(pool)
            || self.operations_in_mix().any(|op| op.written_key_pool() == Some(pool))
    }
}

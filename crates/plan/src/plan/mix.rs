//! What a plan's mix implies: the operations that the load sends, and the records that they touch.

use super::Plan;
use crate::protocol::file::FlowStepSpec;
use crate::protocol::{
    CleanupRule, ExistingRecords, Flow, FlowStep, KeyPool, KeySelection, Operation, OperationKind,
    StepState,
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

    /// The names of the load's operations, and of the requests of the teardowns, that may
    /// update or delete existing records.
    pub fn operations_changing_existing_records(&self) -> Vec<(&str, ExistingRecords)> {
        let protocol = &self.cluster.protocol;
        let sent = Vec::from_iter(self.operations_in_mix());
        let mut changing = Vec::new();
        for (op, operation) in protocol.operations().iter().enumerate() {
            if sent.iter().all(|other| other.name != operation.name) {
                continue;
            }
            let steps = self.steps_in_mix().filter(|step| step.op == op);
            let in_flows = steps.filter_map(|step| step.records.existing);
            let by_itself = protocol.existing_records_changed_by(op, &sent);
            let from_setup = self.existing_records_from_setup(op);
            if let Some(records) = in_flows.chain(by_itself).chain(from_setup).min() {
                changing.push((operation.name.as_str(), records));
            }
        }
        for step in protocol.all_teardown_steps() {
            if step.operation.access.consent.is_explicit {
                changing.push((&step.operation.name, ExistingRecords::Listed));
            } else if step.may_change_existing_record && !step.has_id_from_read {
                changing.push((&step.operation.name, ExistingRecords::Supplied));
            }
        }
        changing
    }

    /// What an operation that the mix sends on its own does to records which a setup has read.
    pub(super) fn existing_records_from_setup(&self, op: usize) -> Option<ExistingRecords> {
        let file = self.cluster.protocol.source_file();
        let spec = file.operations.get(op).filter(|_| self.has_weight(op))?;
        crate::protocol::existing_records_from_setup(file, spec)
    }

    /// Whether the cleanup deletes what an operation writes, or else reports it. Unless the plan
    /// says otherwise, that holds for the keys that fwit generates for a real cluster.
    pub fn cleans_up_after(&self, write: &Operation) -> bool {
        self.switches.cleanup.unwrap_or(write.has_generated_key && self.cluster.sim.is_none())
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
            other.access.needs_evidence()
                && !other.fills_pool
                && other.named_pool() == create.named_pool()
                && self.has_weight(op)
        };
        let changes_in_flow = |step: &FlowStep| {
            operations[step.op].access.needs_evidence()
                && step.records.providers().any(|op| operations[op].name == create.name)
        };
        is_cleaned_up
            || operations.iter().enumerate().any(changes_in_pool)
            || self.steps_in_mix().any(changes_in_flow)
    }

    /// `op` is an index of the mix.
    pub fn has_weight(&self, op: usize) -> bool {
        self.mix.get(op).is_some_and(|(_, weight)| *weight > 0)
    }

    /// The operation that a client sends when it needs a key of this named pool and has none. One
    /// with a weight is preferred, and then a write.
    pub fn key_provider(&self, pool: u8) -> Option<usize> {
        let operations = self.cluster.protocol.operations().iter().enumerate();
        let providers = operations.filter(|(_, operation)| operation.provides_keys_of(pool));
        providers
            .min_by_key(|(op, operation)| {
                (!self.has_weight(*op), operation.kind == OperationKind::Read)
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

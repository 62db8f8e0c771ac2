//! The state of a run's faults.

use std::cell::{Cell, Ref, RefCell};

use fwit_plan::plan::Plan;
use fwit_plan::plan::chaos::{ChaosSchedule, FaultId};
use fwit_plan::protocol::{KeyPool, Operation, OperationKind, Protocol};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::{FaultResult, RollingResult};
use hdrhistogram::Histogram;

use super::write_outages::WriteOutageTracker;
use crate::load::permits::ConnectionPermit;

#[derive(Debug, Default)]
pub struct FaultState {
    pub(crate) active: ActiveFaults,
    pub(crate) results: FaultResults,
    faulted_nodes: RefCell<Vec<FaultedNode>>,
    /// Present while a rolling fault is in progress. There is at most one at a time.
    rolling: RefCell<Option<Box<RollingObservations>>>,
    pub manual_actions: ManualActions,
    is_unsupported: Cell<bool>,
    removed_clients: Cell<u32>,
}

/// The node of a fault whose timeline entry has not ended.
#[derive(Debug)]
struct FaultedNode {
    timeline_index: usize,
    node: u16,
}

impl FaultState {
    pub(crate) fn new(plan: &Plan) -> FaultState {
        FaultState { results: FaultResults::new(plan), ..FaultState::default() }
    }

    /// A node besides this one whose fault is still in progress.
    pub(super) fn other_faulted_node(&self, node: u16) -> Option<u16> {
        self.faulted_nodes.borrow().iter().map(|faulted| faulted.node).find(|other| *other != node)
    }

    pub(super) fn add_faulted_node(&self, timeline_index: usize, node: u16) {
        self.faulted_nodes.borrow_mut().push(FaultedNode { timeline_index, node });
    }

    pub(super) fn remove_faulted_node(&self, timeline_index: usize) {
        self.faulted_nodes.borrow_mut().retain(|faulted| faulted.timeline_index != timeline_index);
    }

    /// Whether the latest status of a node shows that it doesn't offer the protocol's faults.
    pub fn is_unsupported(&self) -> bool {
        self.is_unsupported.get()
    }

    pub(super) fn set_unsupported(&self, is_unsupported: bool) {
        self.is_unsupported.set(is_unsupported);
    }

    /// How many clients faults have removed.
    pub(crate) fn removed_clients(&self) -> u32 {
        self.removed_clients.get()
    }

    /// No more than `client_count` can be removed.
    pub(super) fn remove_client(&self, client_count: u32) {
        self.removed_clients.update(|count| (count + 1).min(client_count));
    }

    /// Does nothing if all clients have been restored in the meantime.
    pub(super) fn restore_client(&self) {
        self.removed_clients.update(|count| count.saturating_sub(1));
    }

    pub(crate) fn restore_all_clients(&self) {
        self.removed_clients.set(0);
    }

    /// Call it only while no rolling fault is in progress.
    pub(super) fn begin_rolling(&self, node_count: usize) {
        self.rolling.replace(Some(Box::new(RollingObservations::new(node_count))));
    }

    pub(super) fn end_rolling(&self) {
        self.rolling.take();
    }

    pub(super) fn is_rolling(&self) -> bool {
        self.rolling.borrow().is_some()
    }

    /// `None` unless a rolling fault is in progress.
    pub(super) fn rolling_observations(&self) -> Option<Ref<'_, RollingObservations>> {
        Ref::filter_map(self.rolling.borrow(), |rolling| rolling.as_deref()).ok()
    }

    /// Updates the observations of the rolling fault, if one is in progress.
    pub(crate) fn observe_rolling(&self, change: impl FnOnce(&mut RollingObservations)) {
        if let Some(observations) = self.rolling.borrow_mut().as_deref_mut() {
            change(observations);
        }
    }

    /// The results if the run ended now, without undoing its active faults.
    pub(crate) fn results_so_far(&self) -> Vec<FaultResult> {
        let results = self.results.clone();
        let not_undone = FaultResult { not_undone: 1, ..FaultResult::default() };
        for active in self.active.all().iter() {
            results.record(&active.line, &not_undone);
        }
        results.into_vec()
    }
}

/// A fault that is in effect, and must be undone before the end of the run.
#[derive(Debug)]
pub struct ActiveFault {
    pub id: u64,
    pub timeline_index: usize,
    pub fault: FaultId,
    pub node: u16,
    /// The line that it comes from, and when it began.
    pub line: String,
    pub began: Micros,
    /// The node has confirmed the fault, or probably has it.
    pub is_injected: bool,
    /// A connection that is reserved for undoing the fault, because a paused node blocks all
    /// others.
    pub reserved_permit: Option<ConnectionPermit>,
    /// The error of the last attempt to undo the fault.
    pub undo_error: Option<String>,
}

/// In the order in which they were added.
#[derive(Debug, Default)]
pub(crate) struct ActiveFaults {
    faults: RefCell<Vec<ActiveFault>>,
    next_id: Cell<u64>,
}

impl ActiveFaults {
    /// An ID that no other fault of the run has.
    pub fn take_next_id(&self) -> u64 {
        self.next_id.replace(self.next_id.get() + 1)
    }

    pub fn add(&self, fault: ActiveFault) {
        self.faults.borrow_mut().push(fault);
    }

    pub fn all(&self) -> Ref<'_, Vec<ActiveFault>> {
        self.faults.borrow()
    }

    /// Changes a fault, unless it has been undone in the meantime.
    pub fn update(&self, id: u64, change: impl FnOnce(&mut ActiveFault)) {
        if let Some(active) = self.faults.borrow_mut().iter_mut().find(|active| active.id == id) {
            change(active);
        }
    }

    /// Forgets a fault that needs no undo any more, and releases its reserved connection.
    pub fn remove(&self, id: u64) {
        self.faults.borrow_mut().retain(|active| active.id != id);
    }

    pub fn take_all(&self) -> Vec<ActiveFault> {
        self.faults.take()
    }
}

/// Maximum number of faults with a separate result. Further faults are added to the last one.
const MAX_FAULT_RESULTS: usize = 200;

/// A line is identified by its text, and has at most one result.
#[derive(Clone, Debug, Default)]
pub(crate) struct FaultResults(RefCell<Vec<FaultResult>>);

impl FaultResults {
    fn new(plan: &Plan) -> FaultResults {
        FaultResults(RefCell::new(initial_fault_results(plan)))
    }

    /// Adds to the result of a line.
    pub fn record(&self, rule_text: &str, update: &FaultResult) {
        let mut results = self.0.borrow_mut();
        let known = results.iter().position(|result| result.text == rule_text);
        if known.is_none() && results.len() < MAX_FAULT_RESULTS {
            results.push(FaultResult { text: rule_text.into(), ..FaultResult::default() });
        }
        let index = known.unwrap_or(results.len() - 1);
        results[index].merge(update);
    }

    /// Changes the result of a rolling fault, if its line has a result of its own.
    pub fn update_rolling(&self, rule_text: &str, change: &dyn Fn(&mut RollingResult)) {
        let mut results = self.0.borrow_mut();
        if let Some(result) = results.iter_mut().find(|result| result.text == rule_text) {
            change(result.rolling.get_or_insert_default());
        }
    }

    /// Whether any injection of a line has failed.
    pub fn has_failed(&self, rule_text: &str) -> bool {
        self.0.borrow().iter().any(|result| result.text == rule_text && result.failed > 0)
    }

    fn into_vec(self) -> Vec<FaultResult> {
        self.0.into_inner()
    }
}

/// The results of the plan's faults before any of them is due.
fn initial_fault_results(plan: &Plan) -> Vec<FaultResult> {
    let mut results: Vec<FaultResult> = Vec::new();
    for line in plan.chaos.iter().filter(|line| line.action.is_checked_fault()) {
        if results.iter().all(|result| result.text != line.text) {
            let is_random =
                matches!(line.schedule, ChaosSchedule::Every(_, probability) if probability < 1.0);
            let rolling = line.action.is_rolling().then(Default::default);
            results.push(FaultResult {
                text: line.text.clone(),
                is_random,
                rolling,
                ..Default::default()
            });
        }
    }
    results
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NodeAvailability {
    /// When the first of the current series of failed probes was sent.
    pub down_since: Option<Micros>,
    pub has_responded: bool,
    /// Whether it has completed an operation that [proves its membership](proves_membership), since
    /// all nodes respond.
    pub has_served: bool,
    /// Of the current step, without the time since `down_since`.
    pub downtime: Micros,
}

#[derive(Debug)]
pub(crate) struct RollingObservations {
    pub(super) nodes: Vec<NodeAvailability>,
    /// Since when all nodes have responded. `None` if one does not.
    pub(super) healthy_since: Option<Micros>,
    /// Of the successful requests since then, µs.
    latencies: Option<Histogram<u64>>,
    /// Of the current step.
    pub(super) errors: u64,
    pub outages: WriteOutageTracker,
}

impl RollingObservations {
    fn new(nodes: usize) -> RollingObservations {
        RollingObservations {
            nodes: vec![NodeAvailability::default(); nodes],
            healthy_since: None,
            latencies: Histogram::new(3).ok(),
            errors: 0,
            outages: WriteOutageTracker::default(),
        }
    }

    pub(super) fn begin_step(&mut self, now: Micros) {
        self.nodes.iter_mut().for_each(|node| node.downtime = Micros::ZERO);
        self.errors = 0;
        self.outages = WriteOutageTracker::new(now, Micros::MAX);
    }

    pub(super) fn record_probe(&mut self, node: u16, is_up: bool, sent: Micros, now: Micros) {
        let Some(state) = self.nodes.get_mut(usize::from(node)) else { return };
        if !is_up {
            state.down_since.get_or_insert(sent);
            self.healthy_since = None;
            return;
        }
        state.has_responded = true;
        state.downtime += now.since(state.down_since.take().unwrap_or(now));
        if self.healthy_since.is_none()
            && self.nodes.iter().all(|node| node.has_responded && node.down_since.is_none())
        {
            self.healthy_since = Some(now);
            self.nodes.iter_mut().for_each(|node| node.has_served = false);
            self.latencies.iter_mut().for_each(Histogram::reset);
        }
    }

    pub fn record_served(&mut self, node: u16) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.has_served = true;
        }
    }

    pub fn record_request(&mut self, outcome: RequestOutcome, latency: Micros) {
        self.errors += u64::from(outcome.is_error());
        if let Some(latencies) = self.latencies.as_mut().filter(|_| outcome == RequestOutcome::Ok) {
            // The histogram grows as needed.
            let _ = latencies.record(latency.0);
        }
    }

    pub(super) fn median_latency_us(&self) -> Option<u64> {
        self.latencies.as_ref().filter(|all| !all.is_empty()).map(|all| all.value_at_quantile(0.5))
    }
}

/// Whether only a working member of the cluster completes an operation with this outcome. A node
/// without a leader may still serve ordinary reads.
pub(crate) fn proves_membership(
    protocol: &Protocol,
    operation: &Operation,
    outcome: RequestOutcome,
) -> bool {
    let needs_leader = operation.kind != OperationKind::Read || operation.linearizable;
    let may_be_absent = matches!(operation.read_key_pool(), Some(KeyPool::Values | KeyPool::Blobs));
    (needs_leader || !protocol.supports_leader_discovery())
        && (outcome == RequestOutcome::Ok || outcome == RequestOutcome::NotFound && may_be_absent)
}

/// Maximum number of actions that the user is prompted for at a time.
const MAX_PENDING_PROMPTS: usize = 20;

/// The page identifies an action by its index, so a finished one leaves `None` behind.
#[derive(Debug, Default)]
pub struct ManualActions(RefCell<Vec<Option<String>>>);

impl ManualActions {
    /// Does nothing if the same prompt is already pending, or too many are.
    pub(super) fn prompt(&self, message: &str) {
        let mut prompts = self.0.borrow_mut();
        let pending_count = prompts.iter().flatten().count();
        let is_pending = prompts.iter().flatten().any(|other| other == message);
        if !is_pending && pending_count < MAX_PENDING_PROMPTS {
            prompts.push(Some(message.to_string()));
        }
    }

    /// Returns the action's message, unless it was not pending.
    pub(super) fn finish(&self, index: usize) -> Option<String> {
        self.0.borrow_mut().get_mut(index).and_then(Option::take)
    }

    /// The index and the message of each pending action.
    pub fn pending(&self) -> Vec<(u32, String)> {
        let prompts = self.0.borrow();
        let numbered = (0..).zip(prompts.iter());
        numbered.filter_map(|(index, message)| Some((index, message.clone()?))).collect()
    }
}

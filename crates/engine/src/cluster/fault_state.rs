//! The state of a run's faults: those in effect, and the result of each planned one.

use std::cell::{Cell, RefCell};

use fwit_plan::plan::Plan;
use fwit_plan::plan::chaos::{ChaosSchedule, FaultId};
use fwit_quantities::units::Micros;
use fwit_run_file::faults::FaultResult;

use super::manual_actions::ManualActions;
use super::rolling_state::RollingObservations;
use crate::load::permits::ConnectionPermit;

/// Maximum number of faults with a separate result. Further faults are added to the last one.
const MAX_FAULT_RESULTS: usize = 200;

#[derive(Debug, Default)]
pub struct FaultState {
    /// Faults that must be undone.
    pub active: RefCell<Vec<ActiveFault>>,
    /// Whether each fault was injected and undone.
    pub results: RefCell<Vec<FaultResult>>,
    next_id: Cell<u64>,
    faulted_nodes: RefCell<Vec<FaultedNode>>,
    /// Present while a rolling fault is in progress.
    pub(crate) rolling: RefCell<Option<Box<RollingObservations>>>,
    pub manual_actions: ManualActions,
    /// Whether the nodes' status shows that they don't offer the protocol's faults.
    pub is_unsupported: Cell<bool>,
    /// How many clients faults have removed.
    pub removed_clients: Cell<u32>,
}

/// The node of a fault whose timeline entry has not ended.
#[derive(Debug)]
struct FaultedNode {
    timeline_index: usize,
    node: u16,
}

impl FaultState {
    pub(crate) fn new(plan: &Plan) -> FaultState {
        FaultState { results: RefCell::new(initial_fault_results(plan)), ..FaultState::default() }
    }

    /// An ID that no other fault of the run has.
    pub(crate) fn take_next_id(&self) -> u64 {
        self.next_id.replace(self.next_id.get() + 1)
    }

    /// A node besides this one whose fault is still in progress.
    pub(crate) fn other_faulted_node(&self, node: u16) -> Option<u16> {
        self.faulted_nodes.borrow().iter().map(|faulted| faulted.node).find(|other| *other != node)
    }

    pub(crate) fn add_faulted_node(&self, timeline_index: usize, node: u16) {
        self.faulted_nodes.borrow_mut().push(FaultedNode { timeline_index, node });
    }

    pub(crate) fn remove_faulted_node(&self, timeline_index: usize) {
        self.faulted_nodes.borrow_mut().retain(|faulted| faulted.timeline_index != timeline_index);
    }

    /// Adds to the result of a fault's line.
    pub(crate) fn record_result(&self, rule_text: &str, update: &FaultResult) {
        merge_result(&mut self.results.borrow_mut(), rule_text, update);
    }

    /// Changes an active fault, unless it has been undone in the meantime.
    pub(crate) fn update_active(&self, id: u64, change: impl FnOnce(&mut ActiveFault)) {
        if let Some(active) = self.active.borrow_mut().iter_mut().find(|active| active.id == id) {
            change(active);
        }
    }

    /// Forgets a fault that needs no undo any more, and releases its reserved connection.
    pub(crate) fn remove_active(&self, id: u64) {
        self.active.borrow_mut().retain(|active| active.id != id);
    }

    /// Updates the observations of the rolling fault, if one is in progress.
    pub(crate) fn observe_rolling(&self, change: impl FnOnce(&mut RollingObservations)) {
        if let Some(observations) = self.rolling.borrow_mut().as_deref_mut() {
            change(observations);
        }
    }

    /// The results if the run ended now, without undoing its active faults.
    pub(crate) fn results_so_far(&self) -> Vec<FaultResult> {
        let mut results = self.results.borrow().clone();
        let not_undone = FaultResult { not_undone: 1, ..FaultResult::default() };
        for active in self.active.borrow().iter() {
            merge_result(&mut results, &active.line, &not_undone);
        }
        results
    }
}

fn merge_result(results: &mut Vec<FaultResult>, rule_text: &str, update: &FaultResult) {
    let known = results.iter().position(|result| result.text == rule_text);
    if known.is_none() && results.len() < MAX_FAULT_RESULTS {
        results.push(FaultResult { text: rule_text.into(), ..FaultResult::default() });
    }
    let index = known.unwrap_or(results.len() - 1);
    results[index].merge(update);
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

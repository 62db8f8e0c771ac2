//! The state of a run's faults.

mod active;
mod results;

use std::cell::{Cell, Ref, RefCell};

use fwit_plan::plan::Plan;
use fwit_run_file::faults::FaultResult;

pub use self::active::ActiveFault;
use self::active::ActiveFaults;
use self::results::FaultResults;
use super::manual_actions::ManualActions;
use super::rolling_state::RollingObservations;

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
    pub(crate) fn other_faulted_node(&self, node: u16) -> Option<u16> {
        self.faulted_nodes.borrow().iter().map(|faulted| faulted.node).find(|other| *other != node)
    }

    pub(crate) fn add_faulted_node(&self, timeline_index: usize, node: u16) {
        self.faulted_nodes.borrow_mut().push(FaultedNode { timeline_index, node });
    }

    pub(crate) fn remove_faulted_node(&self, timeline_index: usize) {
        self.faulted_nodes.borrow_mut().retain(|faulted| faulted.timeline_index != timeline_index);
    }

    /// Whether the latest status of a node shows that it doesn't offer the protocol's faults.
    pub fn is_unsupported(&self) -> bool {
        self.is_unsupported.get()
    }

    pub(crate) fn set_unsupported(&self, is_unsupported: bool) {
        self.is_unsupported.set(is_unsupported);
    }

    /// How many clients faults have removed.
    pub(crate) fn removed_clients(&self) -> u32 {
        self.removed_clients.get()
    }

    /// No more than `client_count` can be removed.
    pub(crate) fn remove_client(&self, client_count: u32) {
        self.removed_clients.update(|count| (count + 1).min(client_count));
    }

    /// Does nothing if all clients have been restored in the meantime.
    pub(crate) fn restore_client(&self) {
        self.removed_clients.update(|count| count.saturating_sub(1));
    }

    pub(crate) fn restore_all_clients(&self) {
        self.removed_clients.set(0);
    }

    /// Call it only while no rolling fault is in progress.
    pub(crate) fn begin_rolling(&self, node_count: usize) {
        self.rolling.replace(Some(Box::new(RollingObservations::new(node_count))));
    }

    pub(crate) fn end_rolling(&self) {
        self.rolling.take();
    }

    pub(crate) fn is_rolling(&self) -> bool {
        self.rolling.borrow().is_some()
    }

    /// `None` unless a rolling fault is in progress.
    pub(crate) fn rolling_observations(&self) -> Option<Ref<'_, RollingObservations>> {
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

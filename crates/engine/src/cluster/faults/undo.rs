//! Undoes active faults: each when its time is over, and all that remain at the end of the load.

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::chaos::FaultId;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::FaultResult;

use super::FaultController;
use super::requests::FaultChange;
use crate::cluster::fault_state::ActiveFault;
use crate::environment::{Clock, Transport, with_timeout};

/// How long the end of a run waits until its faults are undone.
const UNDO_TIMEOUT: Micros = Micros(3_000_000);
/// The same for faults that the protocol does not define: two commands of a day each.
const MAX_EXTERNAL_UNDO_TIME: Micros = Micros(172_801_000_000);
/// Number of attempts to undo a fault during the load, and the pause between them.
const MAX_UNDO_ATTEMPTS: u32 = 3;
const UNDO_RETRY_INTERVAL: Micros = Micros(1_000_000);

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    pub(super) async fn undo_fault_after(&self, id: u64, duration: Micros) {
        let clock = &self.run.clock;
        clock.sleep_until(clock.now() + duration).await;
        for _ in 0..MAX_UNDO_ATTEMPTS {
            if self.undo_fault(id).await {
                return;
            }
            clock.sleep_until(clock.now() + UNDO_RETRY_INTERVAL).await;
        }
    }

    /// Undoes a fault, and returns whether that succeeded. Until then, the fault stays active.
    async fn undo_fault(&self, id: u64) -> bool {
        let (fault, node, timeline_index);
        {
            let all = self.state.active.all();
            let Some(active) = all.iter().find(|active| active.id == id) else { return true };
            fault = active.fault.clone();
            node = active.node;
            timeline_index = active.timeline_index;
            self.run.record_node_downtime(node, active.began);
        }

        // If another action has injected the same fault at this node and is still active, undoing
        // that one undoes both.
        let is_duplicate = |other: &ActiveFault| {
            other.is_injected && other.id != id && other.fault == fault && other.node == node
        };
        let has_duplicate = self.state.active.all().iter().any(is_duplicate);
        if !has_duplicate
            && let Err(error) = self.inject_or_undo_fault(&fault, node, FaultChange::Undo).await
        {
            self.state.active.update(id, |active| active.undo_error = Some(error.to_string()));
            return false;
        }
        self.state.active.remove(id);
        self.end_fault_entry(timeline_index, None);
        true
    }

    /// Undoes all active faults at the end of the load.
    pub(crate) async fn undo_all_faults(&self) {
        let ids: Vec<u64> = self.state.active.all().iter().map(|active| active.id).collect();
        let is_external = |active: &ActiveFault| matches!(active.fault, FaultId::External(_));
        let has_external = self.state.active.all().iter().any(is_external);
        // The injector limits the time of its commands.
        let timeout = if has_external { MAX_EXTERNAL_UNDO_TIME } else { UNDO_TIMEOUT };
        let mut undoing: FuturesUnordered<_> =
            ids.into_iter().map(|id| self.undo_fault(id)).collect();
        let all = async { while undoing.next().await.is_some() {} };
        with_timeout(&self.run.clock, timeout, all).await;
    }

    /// Reports the faults that even the last attempt has not undone.
    pub(crate) async fn give_up_remaining_faults(&self) {
        if let Some(injector) = self.run.transport.fault_injector() {
            injector.wait_for_injections().await;
        }
        for active in self.state.active.take_all() {
            self.record_not_undone(&active);
        }
    }

    fn record_not_undone(&self, active: &ActiveFault) {
        self.run.excuse_event_losses_at_node(active.node, active.began, Micros::MAX);
        let result = FaultResult {
            not_undone: 1,
            error: active.undo_error.clone(),
            ..FaultResult::default()
        };
        self.state.results.record(&active.line, &result);

        let detail = match &active.undo_error {
            Some(error) => format!("could not be undone: {error}"),
            None => "could not be undone".to_string(),
        };
        let mut timeline = self.run.recording.timeline.borrow_mut();
        timeline.end_entry(active.timeline_index, self.run.clock.now(), Some(&detail));
    }
}

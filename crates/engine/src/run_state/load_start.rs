//! Resets the records of a run when its load starts.

use super::SharedRunState;
use crate::environment::{Clock, Transport};
use crate::recorder::Recorder;
use crate::run_windows::RunWindows;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Starts the load now. Earlier records are removed.
    pub fn start_load(&self) {
        let start = self.clock.now();
        let from = start + self.plan.load.warmup;
        let to = from + self.plan.load.duration;
        let windows = RunWindows { start, measured_from: from, measured_to: to };
        self.recording.reset_observations(windows);
        self.session.progress.clear();
        self.session.withheld.clear();

        self.update_active_clients();
        let nodes =
            self.routing.topology.borrow().nodes.iter().map(|node| node.name.clone()).collect();
        let ops = self.protocol.operations().iter().map(|op| op.name.clone()).collect();
        let clients = self.max_clients() as usize;
        let mut recorder = Recorder::new(ops, nodes, clients, windows);
        recorder.copy_connection_info(&self.recording.recorder.borrow());
        self.recording.recorder.replace(recorder);
        self.update_limits_of_multiplexed_addresses();
    }
}

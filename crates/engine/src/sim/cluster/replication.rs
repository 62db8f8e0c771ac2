//! When the nodes of the simulated cluster have a write.

use fwit_quantities::units::Micros;

use super::SimClusterState;

impl SimClusterState {
    /// When a write that the leader finished at `done` is durable at a majority. This depends on
    /// the leader's sync, and the round trips and syncs of the fastest other nodes. `None` if too
    /// few nodes are up.
    pub(super) fn majority_commit_time(&mut self, leader: usize, done: Micros) -> Option<Micros> {
        let drift = self.drift.slowdown_factor_at(done);
        let mut acks = std::mem::take(&mut self.acks);
        acks.clear();
        for node in 0..self.nodes.len() {
            if node != leader && !self.timeline.is_up(node, done) {
                continue;
            }
            let round_trip =
                self.sample_link_delay(leader, node) + self.sample_link_delay(node, leader);
            let Some(n) = self.nodes.get_mut(node) else { continue };
            acks.push((done + round_trip + self.fsync.sample(&mut n.fsync_rng, drift)).0);
        }
        acks.sort_unstable();
        // The leader's own sync counts like that of any other node.
        let at = acks.get(self.nodes.len() / 2).copied().map(Micros);
        self.acks = acks;
        let at = at?.max(self.last_commit);
        self.last_commit = at;
        Some(at)
    }

    /// How much later than the leader a node has a committed value.
    pub(super) fn replication_lag(&self, leader: usize, node: usize) -> Micros {
        if leader == node {
            return Micros::ZERO;
        }
        let link = self.links.get(leader * self.nodes.len() + node).copied().unwrap_or_default();
        Micros::from_millis(link.mean_ms / 2.0)
    }
}

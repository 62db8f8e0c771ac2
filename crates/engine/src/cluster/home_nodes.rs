//! Gives each client the node at which its requests begin.

use std::collections::BTreeSet;

use fwit_plan::plan::Plan;
use fwit_stats::random::RandomStream;

/// The plan's seed determines them. A cluster's clients choose at random, as real ones do. Without a
/// leader, nothing leads them to other nodes, so they take the nodes in turn, and none is left out.
/// So do the clients of a fixed rate, if chance would leave out a node.
#[derive(Debug)]
pub(crate) struct HomeNodes {
    seed: u64,
    /// At least 1.
    node_count: u32,
    is_random: bool,
}

impl HomeNodes {
    pub fn new(plan: &Plan) -> HomeNodes {
        let node_count = (plan.cluster.nodes.len() as u32).max(1);
        let random = HomeNodes { seed: plan.seed, node_count, is_random: true };
        let reaches_every_node = || {
            let mut homes = BTreeSet::new();
            let mut clients = plan.shared_population().clients;
            clients.any(|it| homes.insert(random.draw(it)) && homes.len() as u32 == node_count)
        };
        let is_fixed_rate = plan.load.model.is_open() && plan.load.clients > 0;
        let is_random = plan.cluster.protocol.supports_leader_discovery()
            && (!is_fixed_rate || reaches_every_node());
        HomeNodes { is_random, ..random }
    }

    pub fn node_of(&self, client: u32) -> u16 {
        match self.is_random {
            true => self.draw(client) as u16,
            false => ((self.draw(0) + client % self.node_count) % self.node_count) as u16,
        }
    }

    fn draw(&self, client: u32) -> u32 {
        RandomStream::new(self.seed, "home", client.into()).uniform_below(self.node_count)
    }
}

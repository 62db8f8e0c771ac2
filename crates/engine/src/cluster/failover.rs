//! If the protocol has no leader, a client uses another node until its own responds again.

use std::collections::BTreeMap;

use fwit_quantities::units::Micros;

/// Nodes that a client has failed over from, and when.
pub type AbandonedNodes = BTreeMap<u16, Micros>;

/// The node that a client uses if the protocol has no leader: its home node, or else the first
/// other one that it has not abandoned. `client_number` spreads the clients of a node over the
/// others.
pub fn failover_node(
    home: u16,
    client_number: u32,
    node_count: u16,
    abandoned: &AbandonedNodes,
) -> u16 {
    let others = u32::from(node_count.saturating_sub(1));
    let other = |i: u32| {
        let index = ((client_number + i) % others.max(1)) as u16;
        if index < home { index } else { index + 1 }
    };
    let mut all = std::iter::once(home).chain((0..others).map(other));
    all.find(|node| !abandoned.contains_key(node)).unwrap_or(home)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_of_a_dead_node_spread_over_the_others() {
        let abandoned = AbandonedNodes::from([(1, Micros(5))]);
        let used: Vec<u16> = (0..4).map(|client| failover_node(1, client, 3, &abandoned)).collect();
        assert_eq!(used, [0, 2, 0, 2]);
        assert_eq!(failover_node(1, 0, 3, &AbandonedNodes::default()), 1);
        let all = AbandonedNodes::from([(0, Micros(5)), (1, Micros(5)), (2, Micros(5))]);
        assert_eq!(failover_node(1, 0, 3, &all), 1, "without another node, the client stays");
        assert_eq!(failover_node(0, 7, 1, &AbandonedNodes::from([(0, Micros(5))])), 0);
    }
}

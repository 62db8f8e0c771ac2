//! Tracks which nodes the clients have abandoned, and when they respond again.

use std::cell::RefCell;
use std::collections::BTreeMap;

use fwit_quantities::units::Micros;

/// Nodes that clients have abandoned, each with the time since which it responds again.
#[derive(Debug, Default)]
pub struct UnreachableNodes(RefCell<BTreeMap<u16, Option<Micros>>>);

impl UnreachableNodes {
    /// Records that a client has abandoned a node.
    pub fn mark_unreachable(&self, node: u16) {
        self.0.borrow_mut().insert(node, None);
    }

    /// Records that an abandoned node responds again.
    pub fn mark_recovered(&self, node: u16, now: Micros) {
        self.0.borrow_mut().insert(node, Some(now));
    }

    /// The abandoned nodes that have not responded since.
    pub fn unresponsive_nodes(&self) -> Vec<u16> {
        let nodes = self.0.borrow();
        nodes.iter().filter(|(_, back)| back.is_none()).map(|(node, _)| *node).collect()
    }

    /// Whether a node has responded since this time.
    pub fn has_recovered_since(&self, node: u16, since: Micros) -> bool {
        self.0.borrow().get(&node).is_some_and(|back| back.is_some_and(|back| back > since))
    }
}

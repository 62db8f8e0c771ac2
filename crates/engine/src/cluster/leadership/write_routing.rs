//! Counts how many writes were sent to the leader.

/// Writes, by whether they were sent to the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WriteRoutingCounts {
    /// Issued while a leader was known.
    pub known: u64,
    /// Of these, writes that were issued to the leader.
    pub to_leader: u64,
    /// Issued while no leader was known.
    pub unknown: u64,
}

impl WriteRoutingCounts {
    pub(super) fn record(&mut self, node: u16, leader: Option<u16>) {
        match leader {
            Some(leader) => {
                self.known += 1;
                self.to_leader += u64::from(leader == node);
            }
            None => self.unknown += 1,
        }
    }
}

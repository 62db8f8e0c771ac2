//! What subscribers received of a run's published events.

use serde::{Deserialize, Serialize};

use crate::percentiles::LatencySummary;

/// What subscribers received.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SubscriberResults {
    /// One for each subscriber.
    pub list: Vec<SubscriberStats>,
    /// Events whose publish request succeeded.
    pub published: u64,
    /// Time from publishing to receipt, µs, over all subscribers.
    pub delivery: LatencySummary,
}

impl SubscriberResults {
    /// Events that were received, summed over the subscribers.
    pub fn total_delivered(&self) -> u64 {
        self.list.iter().map(|subscriber| subscriber.received).fold(0, u64::saturating_add)
    }

    /// Events that were not received, summed over the subscribers.
    pub fn total_lost(&self) -> u64 {
        self.list.iter().map(|subscriber| subscriber.lost).fold(0, u64::saturating_add)
    }
}

impl SubscriberStats {
    /// Whether its stream was ever open.
    pub fn has_connected(&self) -> bool {
        self.connected.unwrap_or(self.received > 0 || self.lost > 0 || self.disconnects > 0)
    }

    /// Adds the counts of the same subscriber in another period.
    pub fn merge(&mut self, other: &SubscriberStats) {
        self.connected = Some(self.has_connected() || other.has_connected());
        let overdue = self.overdue.get_or_insert_default();
        for (sum, more) in [
            (&mut self.received, other.received),
            (&mut self.duplicates, other.duplicates),
            (&mut self.reordered, other.reordered),
            (&mut self.lost, other.lost),
            (&mut self.missed, other.missed),
            (overdue, other.overdue.unwrap_or_default()),
        ] {
            *sum = sum.saturating_add(more);
        }
        self.down_s += other.down_s;
        self.disconnects = self.disconnects.saturating_add(other.disconnects);
        self.last_error = other.last_error.clone().or(self.last_error.take());
    }
}

/// What one subscriber received.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SubscriberStats {
    /// The node that it listens to.
    pub node: String,
    /// Events received, each counted once.
    pub received: u64,
    /// Events received again.
    pub duplicates: u64,
    /// Events received after a later one from the same publisher.
    pub reordered: u64,
    /// Events not received, although acknowledged to their publisher after the subscriber began to
    /// listen.
    pub lost: u64,
    /// How many of the lost events were published while its stream was disconnected.
    #[serde(default)]
    pub missed: u64,
    /// How many of the lost events it should have received: it stayed connected or resumed, its
    /// node was up, and the request timeout has passed. Absent in older files.
    #[serde(default)]
    pub overdue: Option<u64>,
    /// Whether its stream was ever open. Absent in older files.
    #[serde(default)]
    pub connected: Option<bool>,
    /// How long its stream was disconnected, s.
    #[serde(default)]
    pub down_s: f64,
    /// Connections lost before the end.
    pub disconnects: u32,
    /// The last error, as text.
    #[serde(rename = "trouble")]
    pub last_error: Option<String>,
}

//! The size of request and response bodies.

use serde::{Deserialize, Serialize};

/// Size of bodies in bytes, without headers, over all hops.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BodyByteCounts {
    pub sent: u64,
    /// Uncompressed. `None` if any compressed body was not decompressed.
    #[serde(default)]
    pub received: Option<u64>,
    /// As the responses arrived. `None` if the load generator does not know that.
    #[serde(default)]
    pub transferred: Option<u64>,
}

impl Default for BodyByteCounts {
    fn default() -> BodyByteCounts {
        BodyByteCounts { sent: 0, received: Some(0), transferred: None }
    }
}

impl BodyByteCounts {
    pub fn merge(&mut self, other: BodyByteCounts) {
        self.sent = self.sent.saturating_add(other.sent);
        self.received = self.received.zip(other.received).map(|(a, b)| a.saturating_add(b));
        if let Some(more) = other.transferred {
            self.transferred = Some(more.saturating_add(self.transferred.unwrap_or_default()));
        }
    }
}

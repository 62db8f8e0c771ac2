//! A gate that holds traffic back, for pauses and leadership transfers.

use tokio::sync::watch;

/// Blocks traffic while it is closed. Clones share the state.
#[derive(Debug, Clone)]
pub struct TrafficGate {
    closed: watch::Sender<bool>,
}

impl Default for TrafficGate {
    fn default() -> Self {
        Self { closed: watch::Sender::new(false) }
    }
}

impl TrafficGate {
    /// Closes or opens the gate.
    pub fn set_closed(&self, closed: bool) {
        self.closed.send_replace(closed);
    }

    pub fn is_closed(&self) -> bool {
        *self.closed.borrow()
    }

    pub async fn wait_until_open(&self) {
        if self.is_closed() {
            // The sender is in `self`, so this returns only when the gate opens.
            let _ = self.closed.subscribe().wait_for(|closed| !closed).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn gate_blocks_until_it_opens() {
        let gate = TrafficGate::default();
        gate.wait_until_open().await;
        gate.set_closed(true);
        let blocked = tokio::spawn({
            let gate = gate.clone();
            async move { gate.wait_until_open().await }
        });
        tokio::task::yield_now().await;
        assert!(!blocked.is_finished());
        gate.set_closed(false);
        blocked.await.unwrap();
    }
}

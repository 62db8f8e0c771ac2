//! Tracks whether each node has responded to the load recently.

use fwit_quantities::units::Micros;

/// A node is not considered unresponsive until this time after its last response, plus the time
/// that its responses take.
pub(super) const RESPONSIVENESS_WINDOW: Micros = Micros(1_000_000);

#[derive(Clone, Copy, Debug, Default)]
struct RecentResponses {
    last_at: Option<Micros>,
    /// The recent maximum of the response times. It decreases by an eighth with each response.
    max_latency: Micros,
}

#[derive(Debug, Default)]
pub(crate) struct NodeResponsiveness {
    nodes: Vec<RecentResponses>,
}

impl NodeResponsiveness {
    /// Records a response of a node, and how long it took.
    pub fn record_response(&mut self, node: u16, latency: Micros, now: Micros) {
        let index = usize::from(node);
        if self.nodes.len() <= index {
            self.nodes.resize(index + 1, RecentResponses::default());
        }
        let recent = &mut self.nodes[index];
        recent.last_at = Some(now);
        recent.max_latency = latency.max(recent.max_latency - Micros(recent.max_latency.0 / 8));
    }

    /// Whether a node responded within the time of its slow responses plus the window.
    pub fn has_responded_recently(&self, node: u16, now: Micros) -> bool {
        let Some(recent) = self.nodes.get(usize::from(node)) else { return false };
        let window = recent.max_latency + RESPONSIVENESS_WINDOW;
        recent.last_at.is_some_and(|at| now.since(at) <= window)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds_to_micros(s: f64) -> Micros {
        Micros::from_secs(s)
    }

    #[test]
    fn node_that_responds_to_load_is_responsive() {
        let mut nodes = NodeResponsiveness::default();
        nodes.record_response(2, seconds_to_micros(0.01), seconds_to_micros(0.0));
        assert!(
            !nodes.has_responded_recently(1, seconds_to_micros(0.1))
                && !nodes.has_responded_recently(7, seconds_to_micros(0.1))
        );
        nodes.record_response(1, seconds_to_micros(0.01), seconds_to_micros(2.5));
        assert!(
            nodes.has_responded_recently(1, seconds_to_micros(3.5))
                && !nodes.has_responded_recently(1, seconds_to_micros(3.6))
        );
        // A node that needs four seconds for a response is not unresponsive after two.
        nodes.record_response(1, seconds_to_micros(4.0), seconds_to_micros(4.0));
        assert!(
            nodes.has_responded_recently(1, seconds_to_micros(9.0))
                && !nodes.has_responded_recently(1, seconds_to_micros(9.1))
        );
        // Its slow response is forgotten after a while.
        (0..100).for_each(|_| {
            nodes.record_response(1, seconds_to_micros(0.01), seconds_to_micros(10.0));
        });
        assert!(!nodes.has_responded_recently(1, seconds_to_micros(11.1)));
    }
}

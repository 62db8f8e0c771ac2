//! The parts of a response time.

use crate::units::Micros;

/// The five parts of a response time, in order. Without times from the network stack, `service`
/// includes the browser's and the page's part, and those two are zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LatencyBreakdown {
    /// Waiting for a connection: before the first hop, and before each later one.
    pub wait: Micros,
    /// The network's time of earlier hops, and leader discovery.
    pub redirect: Micros,
    /// From handing over the last hop until its request starts: the browser's queue, connection,
    /// preflight. Also this machine's part of earlier hops.
    pub browser_queue: Micros,
    /// Request start to last byte.
    pub service: Micros,
    /// From the last byte until fwit has the response.
    pub page_processing: Micros,
    /// The part of the service time before the first byte; `None` without times from the network
    /// stack.
    pub first_byte: Option<Micros>,
}

impl LatencyBreakdown {
    /// Their sum: the response time.
    pub fn total(&self) -> Micros {
        self.wait + self.redirect + self.browser_queue + self.service + self.page_processing
    }

    /// The latency at the cluster: earlier hops plus the last one.
    pub fn redirect_plus_service_time(&self) -> Micros {
        self.redirect + self.service
    }
}

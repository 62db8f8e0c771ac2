//! Counts the hops of requests as they are sent.

use fwit_quantities::units::Micros;

use super::Recorder;

impl Recorder {
    /// A request was handed to the network stack.
    pub fn record_request_issued(&mut self, op: u8, node: u16, now: Micros) {
        let window = self.phase_at(now);
        self.counts_mut(window, node, op).issued += 1;
        self.increment_in_flight(node, now);
    }

    /// A hop of a request was redirected or rejected, and the request continues at another node.
    pub fn record_hop_end(&mut self, node: u16, now: Micros) {
        self.decrement_in_flight(node, now);
    }

    /// The next hop of a request was handed to the network stack.
    pub fn record_next_hop(&mut self, node: u16, now: Micros) {
        self.traffic.redirects += 1;
        self.increment_in_flight(node, now);
    }

    /// The browser sent a preflight (CORS) before a hop of a request that was issued at `issued`.
    pub fn record_preflight(&mut self, op: u8, node: u16, issued: Micros) {
        let window = self.phase_at(issued);
        self.counts_mut(window, node, op).preflights += 1;
    }
}

//! Finds the part of the response time that explains it.

use crate::run::view::LatencyBreakdown;

/// A part of the mean response time explains it if it exceeds this share.
const MIN_CAUSE_SHARE: f64 = 0.3;

/// A part of the mean response time, with its mean in µs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LatencyCause {
    Wait(f64),
    Redirects(f64),
    Nodes(f64),
}

/// The first part that is large enough to explain the response time.
pub fn find_latency_cause(parts: &LatencyBreakdown) -> Option<LatencyCause> {
    let explains = |us: f64| us > MIN_CAUSE_SHARE * parts.response_us();
    let server_us = parts.server_us.map_or(0.0, |us| us.min(parts.service_us));
    if explains(parts.wait_us) {
        Some(LatencyCause::Wait(parts.wait_us))
    } else if explains(parts.redirect_us) {
        Some(LatencyCause::Redirects(parts.redirect_us))
    } else if explains(server_us) {
        Some(LatencyCause::Nodes(server_us))
    } else {
        None
    }
}

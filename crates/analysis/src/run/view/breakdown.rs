//! The parts that make up a mean response time.

use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use serde::{Deserialize, Serialize};

/// The mean parts of the response times of successful requests, µs, in order. Their sum is the mean
/// response time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyBreakdown {
    #[serde(rename = "answers")]
    pub successes: u64,
    /// Responses timed by the page's clock. Their service time includes the browser queue and page
    /// processing.
    pub not_split: u64,
    /// Waiting for connections.
    pub wait_us: f64,
    /// Hops before the final one, and searching for the leader.
    pub redirect_us: f64,
    /// From handing the request to the browser until it starts: the browser's queue, a connection,
    /// a preflight.
    pub browser_us: f64,
    /// Request start to last byte.
    pub service_us: f64,
    /// From the last byte until fwit's code has the response.
    pub page_us: f64,
    /// The part of the service time that the nodes report as their own. `None` if not all responses
    /// report it.
    pub server_us: Option<f64>,
}

impl LatencyBreakdown {
    /// Computes the means from sums; `None` if there are no successful requests.
    pub fn from_sums(sums: &LatencyBreakdownSums) -> Option<LatencyBreakdown> {
        let mean = |sum: u64| round_to_three_decimals(sum as f64 / sums.successes as f64);
        (sums.successes > 0).then(|| LatencyBreakdown {
            successes: sums.successes,
            not_split: sums.not_split,
            wait_us: mean(sums.wait_us),
            redirect_us: mean(sums.redirect_us),
            browser_us: mean(sums.browser_us),
            service_us: mean(sums.service_us),
            page_us: mean(sums.page_us),
            server_us: (sums.server_timed_successes == sums.successes)
                .then(|| mean(sums.server_us)),
        })
    }

    /// Mean response time, µs: the sum of the parts.
    pub fn response_us(&self) -> f64 {
        self.wait_us + self.redirect_us + self.browser_us + self.service_us + self.page_us
    }
}

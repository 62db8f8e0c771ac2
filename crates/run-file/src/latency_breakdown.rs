//! The breakdown of response times: connection wait, redirects, browser queue, service, page
//! processing.

use fwit_quantities::sample::{LatencyBreakdown, TimeSource};
use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

/// Exact sums over successful requests. The five parts add up to the response times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatencyBreakdownSums {
    /// Number of successful requests.
    #[serde(rename = "answers")]
    pub successes: u64,
    /// Requests that were not timed by the network stack. Their service time includes the browser
    /// queue and page processing.
    pub not_split: u64,
    /// Waiting for connections, µs.
    pub wait_us: u64,
    /// Earlier hops and leader discovery, µs.
    pub redirect_us: u64,
    /// From handing the request to the browser until it starts, µs.
    pub browser_us: u64,
    /// Request start to last byte, µs.
    pub service_us: u64,
    /// From the last byte until fwit has the response, µs.
    pub page_us: u64,
    /// Responses whose node reported its processing time (`Server-Timing`).
    #[serde(rename = "server_answers")]
    pub server_timed_successes: u64,
    /// Sum of these processing times, µs.
    pub server_us: u64,
}

impl LatencyBreakdownSums {
    /// All sums, in the order of the fields.
    pub fn to_array(self) -> [u64; 9] {
        [
            self.successes,
            self.not_split,
            self.wait_us,
            self.redirect_us,
            self.browser_us,
            self.service_us,
            self.page_us,
            self.server_timed_successes,
            self.server_us,
        ]
    }

    /// The inverse of [`LatencyBreakdownSums::to_array`].
    pub fn from_array(list: [u64; 9]) -> LatencyBreakdownSums {
        let [successes, not_split, wait_us, redirect_us, browser_us, service_us, page_us, ..] =
            list;
        let [.., server_timed_successes, server_us] = list;
        LatencyBreakdownSums {
            successes,
            not_split,
            wait_us,
            redirect_us,
            browser_us,
            service_us,
            page_us,
            server_timed_successes,
            server_us,
        }
    }

    /// Adds one successful request.
    #[inline]
    pub fn add_request(
        &mut self,
        parts: LatencyBreakdown,
        server_time: Option<Micros>,
        source: TimeSource,
    ) {
        self.merge(&LatencyBreakdownSums {
            successes: 1,
            not_split: u64::from(source == TimeSource::PageClock),
            wait_us: parts.wait.0,
            redirect_us: parts.redirect.0,
            browser_us: parts.browser_queue.0,
            service_us: parts.service.0,
            page_us: parts.page_processing.0,
            server_timed_successes: u64::from(server_time.is_some()),
            server_us: server_time.unwrap_or_default().0,
        });
    }

    /// Adds other sums to these.
    #[inline]
    pub fn merge(&mut self, other: &LatencyBreakdownSums) {
        let mut sums = self.to_array();
        sums.iter_mut().zip(other.to_array()).for_each(|(a, b)| *a = a.saturating_add(b));
        *self = LatencyBreakdownSums::from_array(sums);
    }
}

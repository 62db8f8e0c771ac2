//! The counts and latencies of a run by operation and node, as its file has them.

use std::borrow::Borrow;
use std::iter::Sum;

use fwit_quantities::sample::{BodyByteCounts, Measure, RequestOutcome, error_share};
use serde::{Deserialize, Serialize, Serializer};

use super::is_zero_count;
use crate::latencies::EncodedHistogram;
use crate::latency_breakdown::LatencyBreakdownSums;

/// `issued` is the sum of the rest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutcomeCounts {
    pub issued: u64,
    pub ok: u64,
    pub not_found: u64,
    pub conflict: u64,
    pub not_leader: u64,
    pub rate_limited: u64,
    pub rejected: u64,
    pub unavailable: u64,
    pub network: u64,
    pub timeout: u64,
    pub aborted: u64,
    /// Omitted if 0, as in older files.
    #[serde(default, skip_serializing_if = "is_zero_count")]
    pub wrong_answer: u64,
}

impl OutcomeCounts {
    /// From counts in the order of `RequestOutcome::ALL`.
    pub fn new(issued: u64, counts: [u64; RequestOutcome::COUNT]) -> OutcomeCounts {
        let [
            ok,
            not_found,
            conflict,
            not_leader,
            rate_limited,
            rejected,
            unavailable,
            network,
            timeout,
            aborted,
            wrong_answer,
        ] = counts;
        OutcomeCounts {
            issued,
            ok,
            not_found,
            conflict,
            not_leader,
            rate_limited,
            rejected,
            unavailable,
            network,
            timeout,
            aborted,
            wrong_answer,
        }
    }

    /// In the order of `RequestOutcome::ALL`.
    pub fn counts_by_outcome(&self) -> [u64; RequestOutcome::COUNT] {
        [
            self.ok,
            self.not_found,
            self.conflict,
            self.not_leader,
            self.rate_limited,
            self.rejected,
            self.unavailable,
            self.network,
            self.timeout,
            self.aborted,
            self.wrong_answer,
        ]
    }

    /// Adds other counts to these.
    pub fn merge(&mut self, more: &OutcomeCounts) {
        let mut outcomes = self.counts_by_outcome();
        outcomes
            .iter_mut()
            .zip(more.counts_by_outcome())
            .for_each(|(a, b)| *a = a.saturating_add(b));
        *self = OutcomeCounts::new(self.issued.saturating_add(more.issued), outcomes);
    }

    pub fn successes(&self) -> u64 {
        let all = RequestOutcome::ALL.into_iter().zip(self.counts_by_outcome());
        all.filter(|(o, _)| o.is_success()).fold(0_u64, |sum, (_, n)| sum.saturating_add(n))
    }

    pub fn errors(&self) -> u64 {
        let all = RequestOutcome::ALL.into_iter().zip(self.counts_by_outcome());
        all.filter(|(o, _)| o.is_error()).fold(0_u64, |sum, (_, n)| sum.saturating_add(n))
    }

    pub fn error_share(&self) -> f64 {
        error_share(self.errors(), self.successes())
    }

    /// Whether the outcomes add up to `issued`.
    pub fn outcomes_sum_to_issued(&self) -> bool {
        self.counts_by_outcome().iter().fold(0_u64, |a, b| a.saturating_add(*b)) == self.issued
    }
}

impl<C: Borrow<OutcomeCounts>> Sum<C> for OutcomeCounts {
    fn sum<I: Iterator<Item = C>>(all: I) -> OutcomeCounts {
        let mut total = OutcomeCounts::default();
        for counts in all {
            total.merge(counts.borrow());
        }
        total
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeCountsRecord {
    pub op: String,
    pub node: String,
    pub redirected: u64,
    /// CORS preflights of these requests' hops, by the rules of browsers.
    #[serde(default)]
    pub preflights: u64,
    /// Successful responses that arrived in the measured window, whenever their requests were
    /// issued. Without this field, the successes among the requests issued in the window are used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completed: Option<u64>,
    /// Size of the bodies of those responses and their requests. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none", serialize_with = "known_bytes")]
    pub bytes: Option<BodyByteCounts>,
    /// The requests whose last hop was to this node. Absent in older files, and if no request
    /// changed its node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_hop: Option<OutcomeCounts>,
    #[serde(flatten)]
    pub counts: OutcomeCounts,
}

impl NodeCountsRecord {
    /// The successful requests that the rate of the measured window is computed from.
    pub fn successes_for_rate(&self) -> u64 {
        self.completed.unwrap_or_else(|| self.counts.successes())
    }
}

/// Omits the unknown counts. [`BodyByteCounts`] itself can't, because postcard needs all fields.
#[allow(clippy::ref_option, reason = "serde asks so")]
fn known_bytes<S: Serializer>(
    bytes: &Option<BodyByteCounts>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let BodyByteCounts { sent, received, transferred } = bytes.unwrap_or_default();
    let counts = [("sent", Some(sent)), ("received", received), ("transferred", transferred)];
    serializer.collect_map(counts.into_iter().filter_map(|(name, count)| Some((name, count?))))
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LatencyRecord {
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    pub redirected: bool,
    pub measure: Measure,
    pub count: u64,
    pub mean_us: f64,
    pub max_us: u64,
    pub hist: EncodedHistogram,
    /// For service times: request start to first byte. Absent in older files.
    #[serde(default, skip_serializing_if = "EncodedHistogram::is_empty")]
    pub first_byte: EncodedHistogram,
}

impl LatencyRecord {
    /// Its histograms: its own measure, and the time to first byte.
    pub fn histograms(&self) -> impl Iterator<Item = (Measure, &EncodedHistogram)> {
        let all = [(self.measure, &self.hist), (Measure::FirstByte, &self.first_byte)];
        all.into_iter().filter(|(_, latencies)| !latencies.is_empty())
    }
}

/// Censored latencies: requests that failed, were cut off, or never got a
/// connection.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CensoredLatencyRecord {
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    pub redirected: bool,
    pub measure: Measure,
    pub count: u64,
    /// Lower bounds.
    pub hist: EncodedHistogram,
}

/// Sums over successful requests, in microseconds. The five parts add up to the response times.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatencyBreakdownRecord {
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    pub redirected: bool,
    #[serde(flatten)]
    pub sums: LatencyBreakdownSums,
}

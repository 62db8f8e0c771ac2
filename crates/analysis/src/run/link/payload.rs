//! The content of a link.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::coarse_seconds;
use super::compact_histograms::CompactHistograms;

/// The content of a link, before it is packed.
#[derive(Serialize, Deserialize)]
pub(super) struct LinkPayload {
    /// The run's file, by columns, without the histograms of its latencies.
    pub run: Value,
    /// The histograms of `latency`, then those of `censored`.
    pub cells: CompactHistograms,
    /// Present if `run` has counts only for merged seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub totals: Option<coarse_seconds::SecondTotals>,
}

//! The exact figures of the view that a link was made for. The link's histograms are too coarse to
//! compute them again.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_stats::sections::RunEstimates;
use serde::{Deserialize, Serialize};

use crate::explanation::Explanations;
use crate::percentiles::LatencySummary;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SharedView {
    pub part: RunPart,
    pub measure: Measure,
    /// Empty for the whole run, whose percentiles a link keeps anyway.
    pub latencies: Vec<(RequestScope, Measure, LatencySummary)>,
    /// The number of seconds behind `estimates`.
    pub seconds: usize,
    /// The basis of a comparison's confidence intervals.
    pub estimates: Vec<(RequestScope, RunEstimates)>,
    /// Those of the part. Empty for the whole run.
    #[serde(default, skip_serializing_if = "Explanations::is_empty")]
    pub explanations: Explanations,
}

/// A selection. The default is the whole file. Operations are indexes, because a comparison may
/// rename them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunPart {
    pub seconds: Option<(u32, u32)>,
    pub ops: Option<Vec<usize>>,
    pub nodes: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestScope {
    All,
    Kind(OperationKind),
    Operation(usize),
}

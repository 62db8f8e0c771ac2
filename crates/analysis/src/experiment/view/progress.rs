//! The view of an experiment in progress.

use serde::{Deserialize, Serialize};

use crate::experiment::format::ReportedVerdict;

/// The progress of an experiment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExperimentProgress {
    /// Index of the current pair, from 0.
    pub pair: u32,
    /// Pairs planned.
    pub pairs: u32,
    /// Index of the current variant, from 0.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// Finished periods.
    pub done: u32,
    /// Total number of periods.
    pub planned: u32,
    /// Finished pairs.
    #[serde(rename = "good")]
    pub finished_pairs: u32,
    /// Verdicts on the pairs so far, for each metric; empty with balanced order.
    pub claims: Vec<InterimVerdict>,
    /// Time from the experiment's start to the beginning of this period, µs.
    pub elapsed_us: u64,
    /// Estimated time from there to the end, µs.
    pub left_us: u64,
}

/// The verdict on a metric while the experiment is in progress, from its e-value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterimVerdict {
    pub metric: String,
    /// Index of the variant that is compared with the first.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// The verdict, from e-values.
    pub verdict: ReportedVerdict,
    /// The verdict as a sentence, without a full stop.
    #[serde(rename = "words")]
    pub description: String,
}

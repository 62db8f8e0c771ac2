//! Whether a run has met a threshold of its plan.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ThresholdResult {
    /// As the plan has it.
    pub text: String,
    /// The value: ms, a fraction (0 to 1), successful requests per second, or 0, 1, 2 for the
    /// health verdicts. `None` without enough samples.
    pub value: Option<f64>,
    #[serde(rename = "words")]
    pub value_text: String,
    /// Whether the threshold was met; `None` without a value.
    pub pass: Option<bool>,
    /// Whether it ended the run.
    #[serde(default)]
    pub stopped: bool,
}

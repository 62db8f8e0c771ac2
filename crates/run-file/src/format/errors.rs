//! A group of equal errors, as a run's file has it.

use fwit_quantities::sample::RequestOutcome;
use fwit_stats::error_groups::ErrorSample;
use serde::{Deserialize, Serialize};

/// The node that an imported run stores if the other tool's file names none.
pub const UNKNOWN_NODE_NAME: &str = "unknown";

/// The texts of failures for which another tool gives no reason. Files have no field for this, so
/// these texts are part of the format, and must not be reworded.
pub const UNEXPLAINED_GATLING_FAILURE: &str = "KO; the file does not say why";
pub const UNEXPLAINED_K6_FAILURE: &str = "failed; k6's summary does not say why";
pub const UNEXPLAINED_LOCUST_FAILURE: &str = "failed, says Locust";

/// Errors with the same outcome, operation, node and text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorGroup {
    /// How the requests ended.
    pub outcome: RequestOutcome,
    pub op: String,
    /// The node of the first hop.
    pub node: String,
    /// The node of the last hop, if that is another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_node: Option<String>,
    /// The message of the node or the browser, shortened.
    pub text: String,
    /// Number of these errors.
    pub count: u64,
    /// First, µs since the start of the run.
    pub first_us: u64,
    /// Last, µs since the start of the run.
    pub last_us: u64,
    /// A few examples.
    pub samples: Vec<ErrorSample>,
}

impl ErrorGroup {
    /// The label of its outcome. Failures for which another tool gives no reason are stored as
    /// network errors, but may be anything.
    pub fn kind_label(&self) -> &'static str {
        if self.is_unexplained() { "failed" } else { self.outcome.label() }
    }

    /// Whether its text only says that another tool gave no reason.
    pub fn is_unexplained(&self) -> bool {
        [UNEXPLAINED_GATLING_FAILURE, UNEXPLAINED_K6_FAILURE, UNEXPLAINED_LOCUST_FAILURE]
            .contains(&self.text.as_str())
    }

    /// The node at which the requests failed.
    pub fn failing_node(&self) -> &String {
        self.last_node.as_ref().unwrap_or(&self.node)
    }

    /// `“HTTP 500” at n1`, or only the text if the node is not known.
    pub fn text_and_node(&self) -> String {
        match self.failing_node().as_str() {
            UNKNOWN_NODE_NAME => format!("“{}”", self.text),
            node => format!("“{}” at {node}", self.text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_node_is_not_named() {
        let at = |node: &str| ErrorGroup {
            outcome: RequestOutcome::Timeout,
            op: "get".into(),
            node: node.into(),
            last_node: None,
            text: "late".into(),
            count: 1,
            first_us: 0,
            last_us: 0,
            samples: Vec::new(),
        };
        assert_eq!(at("n1").text_and_node(), "“late” at n1");
        assert_eq!(at("unknown").text_and_node(), "“late”");
    }
}

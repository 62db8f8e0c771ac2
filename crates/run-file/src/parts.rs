//! What connects the parts of a run that several processes have sent.

use fwit_plan::plan::serialization::PlanFile;
use serde::{Deserialize, Serialize};

use crate::timestamp::parse_rfc3339_to_epoch_us;

/// A later start is reported, s. Charts are aligned by whole seconds.
const MAX_UNREPORTED_DELAY_S: f64 = 0.5;

/// In the file of one part. Parts with the same `run_id` and `start_at` are one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PartOfRun {
    pub run_id: String,
    /// When the load of all parts was to begin. RFC 3339, UTC.
    pub start_at: String,
    /// From 1.
    pub number: u32,
    pub count: u32,
    /// The plan of the whole run, with its thresholds.
    pub plan: PlanFile,
}

impl PartOfRun {
    /// How much too late its load began, s. `None` if it began in time.
    pub fn start_delay_s(&self, started_at: &str) -> Option<f64> {
        let delay_us = parse_rfc3339_to_epoch_us(started_at)?
            .saturating_sub(parse_rfc3339_to_epoch_us(&self.start_at)?);
        Some(delay_us as f64 / 1e6).filter(|delay_s| *delay_s > MAX_UNREPORTED_DELAY_S)
    }
}

/// In a run that was joined from parts. Their own figures are in its `browsers`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinedParts {
    pub run_id: String,
    pub start_at: String,
    /// Why the parts are not the planned load, each as a clause. Empty if they are.
    pub problems: Vec<String>,
}

impl JoinedParts {
    /// One clause for all problems.
    pub fn describe_problems(&self) -> Option<String> {
        const MAX_LISTED: usize = 3;
        let more = self.problems.len().saturating_sub(MAX_LISTED);
        let listed = self.problems.iter().take(MAX_LISTED).cloned();
        let clauses = Vec::from_iter(listed.chain((more > 0).then(|| format!("and {more} more"))));
        (!clauses.is_empty()).then(|| clauses.join("; "))
    }
}

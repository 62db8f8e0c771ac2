//! The steps of a flow, while their values are still markers.

use std::collections::BTreeSet;

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::file::OperationSpec;

use crate::graphql;
use crate::imported_request::ImportedRequest;
use crate::recorded_response::TimeSpan;
use crate::reference_markers::{MARKER_SIGN, MARKER_START, reference_marker};
use crate::response_variables::{FixedValue, ResponseVariable};

pub(super) struct Step {
    pub operation: OperationSpec,
    /// The request as it was in the source.
    pub label: String,
    pub outputs: Vec<ResponseVariable>,
    /// The markers in its request, without their closing braces.
    pub inputs: BTreeSet<String>,
    pub span: Option<TimeSpan>,
    /// Why it must be left out, if only the source shows that.
    pub risk: Option<&'static str>,
}

impl Step {
    pub fn new(operation: OperationSpec, raw: &ImportedRequest) -> Step {
        let text = to_compact_string(&operation.request);
        let names =
            text.split(MARKER_START).skip(1).filter_map(|rest| rest.split_once(MARKER_SIGN));
        let label = match graphql::operation_name(&operation.request) {
            Some(name) => format!("{} ({name})", raw.label()),
            None => raw.label(),
        };
        Step {
            inputs: names.map(|(name, _)| reference_marker(name)).collect(),
            operation,
            label,
            risk: raw.risk,
            outputs: raw.outputs.clone(),
            span: raw.response.as_ref().and_then(|response| response.span),
        }
    }
}

#[derive(Default)]
pub(super) struct FlowDraft {
    pub setup: Vec<Step>,
    pub steps: Vec<Step>,
    pub fixed_values: Vec<FixedValue>,
}

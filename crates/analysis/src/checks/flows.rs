//! The check that a flow can be completed.

use fwit_run_file::checks::CheckStatus::{Failed, Inconclusive, Passed};
use fwit_run_file::flows::FlowResult;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use super::{Check, CheckKind, StatusAndDetail};

pub(super) fn flow_check(flow: &str) -> Check {
    Check::new(CheckKind::Flow, format!("flow {flow} completes"))
}

pub(super) fn evaluate_flow(flow: &FlowResult) -> StatusAndDetail {
    let completed = format!("{} completed", format_count_with_noun(flow.completed, "pass"));
    // Of steps with equally many failures, the first is named.
    let worst = flow.steps.iter().enumerate().rev().max_by_key(|(_, step)| step.failed);
    match worst.filter(|(_, step)| step.failed > 0) {
        Some((index, step)) => {
            let extent = if step.failed == flow.failed() { "" } else { ", most often" };
            let status = if flow.completed == 0 { Failed } else { Passed };
            (
                status,
                format!(
                    "{completed}; {} failed{extent} at step {}, “{}”",
                    format_integer(flow.failed()),
                    index + 1,
                    step.op
                ),
            )
        }
        None if flow.completed > 0 => (Passed, completed),
        None if flow.cut_off > 0 => (
            Inconclusive,
            format!(
                "none was completed; {} ended before the last step",
                format_count_with_noun(flow.cut_off, "pass")
            ),
        ),
        None => (Inconclusive, "no pass began in the measured time".into()),
    }
}

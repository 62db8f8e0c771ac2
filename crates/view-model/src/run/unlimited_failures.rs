//! Finds the failures that none of a run's thresholds limits.

use fwit_analysis::run::view::{RunView, StatsRow};
use fwit_plan::plan::threshold::{Threshold, ThresholdMetric, parse_threshold};

use crate::number_format::format_percent;

/// Failures that no threshold limits, so that the run passes despite them.
pub(crate) enum UnlimitedFailures<'a> {
    Passes {
        flow: &'a str,
        share: f64,
    },
    Requests {
        share: f64,
    },
    /// Thresholds limit only the errors of other operations.
    Operation {
        name: &'a str,
        share: f64,
    },
}

impl<'a> UnlimitedFailures<'a> {
    pub fn find(run: &'a RunView) -> Option<UnlimitedFailures<'a>> {
        for row in &run.flows {
            let Some(flow) = row.op.as_deref() else { continue };
            if row.errors() > 0 && !has_flow_limit(run, flow) {
                return Some(UnlimitedFailures::Passes { flow, share: row.error_share() });
            }
        }
        if run.total.errors() > 0 && list_error_limits(run).is_empty() {
            return Some(UnlimitedFailures::Requests { share: run.total.error_share() });
        }
        let row = run.by_op.iter().find(|row| row.errors() > 0 && !has_error_limit(run, row))?;
        Some(UnlimitedFailures::Operation { name: row.op.as_deref()?, share: row.error_share() })
    }

    pub fn describe(&self) -> String {
        match self {
            UnlimitedFailures::Passes { flow, share } => format!(
                "But {} of the passes through “{flow}” failed, and no threshold limits that.",
                format_percent(*share)
            ),
            UnlimitedFailures::Requests { share } => format!(
                "But {} of the requests failed, and no threshold limits errors.",
                format_percent(*share)
            ),
            UnlimitedFailures::Operation { name, share } => format!(
                "But {} of the requests of “{name}” failed, and no threshold limits that.",
                format_percent(*share)
            ),
        }
    }
}

/// Whether a threshold on errors applies to this operation. One on a flow, or in another tool's
/// syntax, may.
fn has_error_limit(run: &RunView, operation: &StatsRow) -> bool {
    list_error_limits(run).iter().any(|limit| match limit {
        ErrorLimit::AllRequests | ErrorLimit::Unparsed(_) => true,
        ErrorLimit::Named(name) => {
            let mut rows = run.flows.iter().chain([operation]);
            rows.any(|row| row.op.as_ref() == Some(name))
        }
    })
}

/// What a threshold on errors applies to.
enum ErrorLimit {
    AllRequests,
    /// An operation or a flow.
    Named(String),
    /// A threshold in another tool's syntax that mentions errors. Its text is all there is.
    Unparsed(String),
}

fn list_error_limits(run: &RunView) -> Vec<ErrorLimit> {
    let rows = run.by_op.iter().chain(&run.flows);
    let names = Vec::from_iter(rows.filter_map(|row| row.op.as_deref()));
    let limit_of = |text: &str| match parse_threshold(text, &names) {
        Ok(Threshold { metric: ThresholdMetric::Errors, op, .. }) => {
            Some(op.map_or(ErrorLimit::AllRequests, ErrorLimit::Named))
        }
        Ok(_) => None,
        Err(_) => text.contains("errors").then(|| ErrorLimit::Unparsed(text.into())),
    };
    run.file.thresholds.iter().filter_map(|result| limit_of(&result.text)).collect()
}

/// A limit on all requests does not count the passes through a flow.
fn has_flow_limit(run: &RunView, flow: &str) -> bool {
    list_error_limits(run).iter().any(|limit| match limit {
        ErrorLimit::AllRequests => false,
        ErrorLimit::Named(name) => name == flow,
        ErrorLimit::Unparsed(text) => text.contains(&format!("{flow}.errors")),
    })
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::summary::build_run_view;
    use fwit_run_file::fixtures::sample_run;

    use super::*;

    #[test]
    fn a_limit_on_one_operation_does_not_cover_another() {
        let mut run = build_run_view(&sample_run());
        let row_of = |name: &str| StatsRow { op: Some(name.into()), ..run.total.clone() };
        run.by_op = vec![row_of("get"), row_of("set")];
        let cases = [
            ("errors < 1%", true),
            ("get.errors < 1%", true),
            ("set.errors < 1%", false),
            ("get.p95 < 1s", false),
        ];
        for (text, is_limited) in cases {
            let result = serde_json::json!({ "text": text, "words": "" });
            run.file.thresholds = vec![serde_json::from_value(result).unwrap()];
            assert_eq!(has_error_limit(&run, &run.by_op[0]), is_limited, "{text}");
        }
    }
}

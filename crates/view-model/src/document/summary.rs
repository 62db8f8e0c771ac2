//! A run's result for one screen of a terminal. Each figure appears once, and the verdict is last.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus, overall_status};
use fwit_analysis::run::view::{HealthVerdict, Measure, Percentile, RunView, StatsRow};
use fwit_plan::plan::threshold::{Threshold, ThresholdMetric, parse_threshold};
use fwit_plan::plan::validate_plan;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, CleanupRule, OperationKind};
use fwit_run_file::warning::WarningKind;

use super::request_errors::error_messages_table;
use super::run::status;
use super::{
    Block, Document, TextStyle, add_rough_value_legend, hint_block, note_block, requests,
    text_block,
};
use crate::number_format::format_percent;
use crate::run::browser_limit::describe_browser_limit;
use crate::run::table_cells::StatColumn;
use crate::run::verdict::{problems_beside_verdict, run_verdict};
use crate::run::{checks, messages, request_errors, rolling, stickiness, subscribers};
use crate::tone::ColorTone;

/// The limits of `percentile_visibility`.
const MIN_SAMPLES_NOTE: &str = "A p99 needs 300 successful requests, and a p95 needs 60.";

/// The parts of a summary, in order. A histogram may go between the first two.
#[derive(Debug)]
pub struct RunSummary {
    /// The title, and findings that the table does not show.
    pub head: Document,
    pub figures: Vec<Block>,
    pub warnings: Vec<String>,
    pub notes: Vec<String>,
}

pub fn run_summary(run: &RunView) -> RunSummary {
    let facts = messages::run_setup_facts(run);
    RunSummary {
        head: Document {
            notes: finding_blocks(run),
            ..Document::new(&run.file.name, facts, &run.file.started_at)
        },
        figures: figure_blocks(run),
        warnings: list_warnings(run),
        notes: list_notes(run),
    }
}

fn finding_blocks(run: &RunView) -> Vec<Block> {
    let mut blocks = Vec::new();
    if let Some(limit) = describe_browser_limit(&[run]) {
        blocks.push(note_block(ColorTone::Warn, limit, Vec::new()));
    }
    let verdict = run_verdict(run);
    if !verdict.states_only_medians {
        blocks.push(text_block(verdict.headline));
    }
    blocks.extend(verdict.cause.map(text_block));
    blocks.extend(rolling::rolling_table(run));
    blocks
}

fn list_warnings(run: &RunView) -> Vec<String> {
    let health = &run.file.health;
    let mut warnings = problems_beside_verdict(run);
    warnings.extend(run.warnings.iter().cloned());
    for warning in &health.warnings {
        // These say that the load was not sent as planned.
        if matches!(warning.kind, WarningKind::UnclearNumber | WarningKind::RequestsWithheld) {
            warnings.push(warning.text.clone());
        }
    }
    if health.verdict != HealthVerdict::Healthy || run.is_simulated() {
        let (label, reason) = messages::run_health_label_and_reason(run);
        warnings.push(format!("{label} {reason}"));
    }
    warnings
}

fn list_notes(run: &RunView) -> Vec<String> {
    let hint = |kind: WarningKind| run.file.health.warning(kind).map(|hint| hint.text.clone());
    let passed = |kind: CheckKind| {
        let mut checks = run.file.checks.iter();
        checks.find(|check| check.kind == kind && check.status == CheckStatus::Passed)
    };
    let notes = [
        messages::late_responses_note(run),
        hint(WarningKind::ClientsPaused),
        hint(WarningKind::ConnectTime),
        stickiness::stickiness_note(run),
        subscribers::event_delivery_summary(run).map(|(_, line)| line),
        hint(WarningKind::RowsRepeated),
        passed(CheckKind::Revocation).map(|check| format!("Revocation: {}.", check.detail)),
        passed(CheckKind::Cleanup).map(|check| format!("Cleanup: {}.", check.detail)),
        describe_remaining_data(run),
    ];
    notes.into_iter().flatten().collect()
}

fn figure_blocks(run: &RunView) -> Vec<Block> {
    use Percentile::{P50, P95, P99};
    let [p50, p95, p99] = [P50, P95, P99].map(StatColumn::Percentile);
    let columns = [
        StatColumn::Count,
        StatColumn::Rate,
        StatColumn::Mean,
        p50,
        p95,
        p99,
        StatColumn::Max,
        StatColumn::Errors,
    ];
    let mut table = requests::latency_table_with_columns(
        run,
        &["operation"],
        &run.by_op,
        Measure::Cluster,
        &columns,
    );
    for head in &mut table.headers {
        // A narrow terminal keeps the throughput, the percentiles and the errors.
        head.hide_priority = [StatColumn::Max, StatColumn::Count, StatColumn::Mean]
            .iter()
            .position(|column| head.text.starts_with(&*column.heading()))
            .map_or(0, |index| index as u8 + 1);
    }
    let lacks_p99 = run.by_op.iter().any(|row| {
        row.cluster.count > 0 && row.cluster.percentile_us_if_enough_samples(P99).is_none()
    });
    let mut blocks = vec![table.into_block()];
    blocks.extend(lacks_p99.then(|| hint_block(MIN_SAMPLES_NOTE)));
    blocks.extend(super::flows::flow_blocks(run));
    add_rough_value_legend(&mut blocks);
    blocks.extend(requests::describe_status_counts(run).map(text_block));
    let nodes = status::node_status_blocks(run, false)
        .into_iter()
        .flat_map(|block| block.to_label_value_pairs());
    blocks.extend(nodes.map(|(name, text)| text_block(format!("{name}: {text}"))));
    if !run.file.errors.is_empty() {
        blocks.push(error_messages_table(&Vec::from_iter(&run.file.errors), 0));
        blocks.extend(
            request_errors::advice_for_errors(&run.file.errors).into_iter().map(text_block),
        );
    }
    blocks
}

/// What a run's writes have left on the nodes, if it did not clean up.
pub fn describe_remaining_data(run: &RunView) -> Option<String> {
    let plan = validate_plan(&run.file.plan)
        .ok()
        .filter(|plan| !plan.cleanup && plan.cluster.sim.is_none())?;
    let protocol = &plan.cluster.protocol;
    let writes =
        Vec::from_iter(protocol.operations().iter().filter(|op| op.kind == OperationKind::Write));
    let has_written = run
        .by_op
        .iter()
        .any(|row| row.issued > 0 && writes.iter().any(|op| Some(&op.name) == row.op.as_ref()));
    let can_clean_up = writes.iter().any(|op| matches!(op.cleanup, CleanupRule::DeleteWith(_)));
    let advice = if can_clean_up { " With --cleanup, a run deletes what it created." } else { "" };
    let has_teardown = !protocol.teardown_requests().is_empty() || protocol.has_key_per_client();
    match protocol.name() {
        _ if !has_written && !plan.keys.preload || has_teardown => None,
        CUSTOM_PROTOCOL => {
            Some(format!("Left behind: whatever the writes created or changed.{advice}"))
        }
        _ => Some(format!(
            "Left behind: the written keys, which have “stress-” in their names.{advice}"
        )),
    }
}

/// The thresholds that were met, the verdict, and the checks that did not pass, worst first.
pub fn verdict_blocks(run: &RunView) -> Vec<Block> {
    let (mut met, mut open): (Vec<&Check>, Vec<&Check>) =
        run.file.checks.iter().partition(|check| check.status == CheckStatus::Passed);
    met.retain(|check| check.kind == CheckKind::Threshold);
    open.sort_by_key(|check| std::cmp::Reverse(check.status));

    let item = |check: &Check| Block::Check(check.status, checks::describe_check(check));
    let mut blocks = Vec::from_iter(met.into_iter().map(item));
    blocks.push(verdict_line(run));
    blocks.extend(open.into_iter().map(item));
    blocks
}

fn verdict_line(run: &RunView) -> Block {
    let all = &run.file.checks;
    let status = overall_status(all);
    let label = match status {
        CheckStatus::Passed => "Passed",
        CheckStatus::Inconclusive => "Inconclusive",
        CheckStatus::NotChecked => "Not fully checked",
        CheckStatus::Failed => "Failed",
    };
    let mut line = format!("{label}. {}", checks::summarize_checks(all));
    if let Some(problem) = checks::failed_check_headline(all) {
        line += &format!(" {problem}");
    } else if status == CheckStatus::Passed
        && let Some(failures) = UnlimitedFailures::find(run)
    {
        line += &format!(" {}", failures.describe());
    }
    let style = if status == CheckStatus::Failed { TextStyle::Error } else { TextStyle::Verdict };
    Block::Text(style, line)
}

/// Failures that no threshold limits, so that the run passes despite them.
enum UnlimitedFailures<'a> {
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
    fn find(run: &'a RunView) -> Option<UnlimitedFailures<'a>> {
        let has_threshold_on = |metric: &str| {
            run.file.thresholds.iter().any(|threshold| threshold.text.contains(metric))
        };
        for row in &run.flows {
            let Some(flow) = row.op.as_deref() else { continue };
            if row.errors() > 0 && !has_threshold_on(&format!("{flow}.errors")) {
                return Some(UnlimitedFailures::Passes { flow, share: row.error_share() });
            }
        }
        if run.total.errors() > 0 && !has_threshold_on("errors") {
            return Some(UnlimitedFailures::Requests { share: run.total.error_share() });
        }
        let row = run.by_op.iter().find(|row| row.errors() > 0 && !has_error_limit(run, row))?;
        Some(UnlimitedFailures::Operation { name: row.op.as_deref()?, share: row.error_share() })
    }

    fn describe(&self) -> String {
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

/// Whether a threshold on errors applies to this operation. One in another tool's syntax may.
fn has_error_limit(run: &RunView, operation: &StatsRow) -> bool {
    let rows = run.by_op.iter().chain(&run.flows);
    let names = Vec::from_iter(rows.filter_map(|row| row.op.as_deref()));
    let is_flow = |name: &Option<String>| run.flows.iter().any(|flow| flow.op == *name);
    run.file.thresholds.iter().any(|result| match parse_threshold(&result.text, &names) {
        Ok(Threshold { metric: ThresholdMetric::Errors, op, .. }) => {
            op.is_none() || op == operation.op || is_flow(&op)
        }
        Ok(_) => false,
        Err(_) => result.text.contains("errors"),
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

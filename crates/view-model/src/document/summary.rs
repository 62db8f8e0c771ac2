//! A run's result for one screen of a terminal. Each figure appears once, and the verdict is last.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus, overall_status};
use fwit_analysis::run::view::{HealthVerdict, Measure, Percentile, RunView};
use fwit_plan::plan::validate_plan;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, CleanupRule, OperationKind};
use fwit_run_file::warning::WarningKind;

use super::run::status;
use super::{
    Block, Document, TextStyle, add_rough_value_legend, hint_block, note_block, requests,
    text_block,
};
use crate::number_format::format_percent;
use crate::run::browser_limit::describe_browser_limit;
use crate::run::table_cells::StatColumn;
use crate::run::verdict::run_verdict;
use crate::run::{checks, messages, rolling, stickiness, subscribers};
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
    let verdict = run_verdict(run);
    let findings = Some(verdict.headline)
        .filter(|_| !verdict.states_only_medians)
        .into_iter()
        .chain(verdict.cause);
    let limit =
        describe_browser_limit(&[run]).map(|line| note_block(ColorTone::Warn, line, Vec::new()));
    let mut findings = Vec::from_iter(limit.into_iter().chain(findings.map(text_block)));
    findings.extend(rolling::rolling_table(run));
    let health = &run.file.health;
    let (label, reason) = messages::run_health_label_and_reason(run);
    let is_distorted = health.verdict != HealthVerdict::Healthy || run.is_simulated();
    let has_fault_verdict = crate::run::verdict::describe_faults(run).is_some();
    let is_repeated = |line: &&String| {
        has_fault_verdict && run.outages.iter().any(|outage| outage.to_warning() == **line)
    };
    let unsent_kinds = [WarningKind::UnclearNumber, WarningKind::RequestsWithheld];
    let not_sent_as_planned =
        health.warnings.iter().filter(|warning| unsent_kinds.contains(&warning.kind));
    let warnings = run.headlines.iter().filter(|line| !is_repeated(line)).chain(&run.warnings);
    let warnings = warnings.chain(not_sent_as_planned.map(|warning| &warning.text)).cloned();
    let passed = |kind| {
        run.file
            .checks
            .iter()
            .find(|check| check.kind == kind && check.status == CheckStatus::Passed)
    };
    let notes = [
        messages::late_responses_note(run),
        health.warning(WarningKind::ClientsPaused).map(|hint| hint.text.clone()),
        health.warning(WarningKind::ConnectTime).map(|hint| hint.text.clone()),
        stickiness::stickiness_note(run),
        subscribers::event_delivery_summary(run).map(|(_, line)| line),
        health.warning(WarningKind::RowsRepeated).map(|hint| hint.text.clone()),
        passed(CheckKind::Revocation).map(|check| format!("Revocation: {}.", check.detail)),
        passed(CheckKind::Cleanup).map(|check| format!("Cleanup: {}.", check.detail)),
        describe_remaining_data(run),
    ];
    RunSummary {
        head: Document {
            notes: findings,
            ..Document::new(&run.file.name, messages::run_setup_facts(run), &run.file.started_at)
        },
        figures: figure_blocks(run),
        warnings: warnings.chain(is_distorted.then(|| format!("{label} {reason}"))).collect(),
        notes: notes.into_iter().flatten().collect(),
    }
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
        blocks.push(requests::error_messages_table(&Vec::from_iter(&run.file.errors), 0));
        blocks.extend(
            crate::run::request_errors::advice_for_errors(&run.file.errors)
                .into_iter()
                .map(text_block),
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
    let all = &run.file.checks;
    let mut open: Vec<&Check> =
        all.iter().filter(|check| check.status != CheckStatus::Passed).collect();
    open.sort_by_key(|check| std::cmp::Reverse(check.status));
    let status = overall_status(all);
    let label = match status {
        CheckStatus::Passed => "Passed",
        CheckStatus::Inconclusive => "Inconclusive",
        CheckStatus::NotChecked => "Not fully checked",
        CheckStatus::Failed => "Failed",
    };
    let has_error_threshold =
        run.file.thresholds.iter().any(|threshold| threshold.text.contains("errors"));
    let errors = (status == CheckStatus::Passed && run.total.errors() > 0 && !has_error_threshold)
        .then(|| {
            format!(
                " But {} of the requests failed, and no threshold limits errors.",
                format_percent(run.total.error_share())
            )
        });
    let is_limited = |flow: &str| {
        run.file
            .thresholds
            .iter()
            .any(|threshold| threshold.text.contains(&format!("{flow}.errors")))
    };
    let mut unlimited = run
        .flows
        .iter()
        .filter_map(|row| Some((row.op.as_ref()?, row)))
        .filter(|(name, _)| !is_limited(name));
    let failing = unlimited.find(|(_, row)| status == CheckStatus::Passed && row.errors() > 0);
    let failed_passes = failing.map(|(name, row)| {
        format!(
            " But {} of the passes through “{name}” failed, and no threshold limits that.",
            format_percent(row.error_share())
        )
    });
    let problem = checks::failed_check_headline(all).map(|text| format!(" {text}"));
    let line = format!(
        "{label}. {}{}",
        checks::summarize_checks(all),
        problem.or(failed_passes).or(errors).unwrap_or_default()
    );
    let style = if status == CheckStatus::Failed { TextStyle::Error } else { TextStyle::Verdict };
    let listed = open.iter().map(|check| Block::Check(check.status, checks::describe_check(check)));
    let is_met =
        |check: &&Check| check.kind == CheckKind::Threshold && check.status == CheckStatus::Passed;
    let met = all
        .iter()
        .filter(is_met)
        .map(|check| Block::Check(check.status, checks::describe_check(check)));
    met.chain([Block::Text(style, line)]).chain(listed).collect()
}

//! A run's result for one screen of a terminal. Each figure appears once, and the verdict is last.

use fwit_analysis::checks::{
    Check, CheckKind, CheckStatus, describe_unchecked_cleanup, overall_status,
};
use fwit_analysis::judgement::health::health_without_caveats;
use fwit_analysis::judgement::single_run::large_client_delay;
use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::view::{
    HealthVerdict, Measure, Percentile, PercentileVisibility, RunView, StatsRow,
    percentile_visibility,
};
use fwit_quantities::statistic::Statistic;
use fwit_run_file::text_format::join_sentences;
use fwit_run_file::warning::WarningKind;

use super::block::note_block;
use super::correctness::rolling_table;
use super::errors::{describe_status_counts, error_messages_table};
use super::flow_table::flow_blocks;
use super::rough_legend::add_rough_value_legend;
use super::run::board::node_status_blocks;
use super::stats_table::{column_header, latency_table_with_columns};
use super::{Block, ColumnHeader, Document, TextStyle, hint_block, text_block};
use super::{Cause, Caveats};
use crate::findings::Finding;
use crate::findings::run::find_caveats_beside;
use crate::run::added_requests::describe_added_requests;
use crate::run::checks::{self, SeriousFailure};
use crate::run::errors::{UnlimitedFailures, advice_for_run};
use crate::run::facts::run_setup_facts;
use crate::run::finding::RunFinding;
use crate::run::ranking::{RankedRun, problems_beside_verdict, rank_run_findings};
use crate::run::verification::RemainingData;
use crate::run::{messages, subscribers};
use crate::tone::ColorTone;
use crate::wording::{describe_caveats, describe_finding_of_run};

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
    let facts = run_setup_facts(run).into_iter().map(|fact| fact.text).collect();
    let ranked = rank_run_findings(run, large_client_delay(run));
    let caveats = find_caveats_beside(run, ranked.verdict.iter().chain(&ranked.causes));
    let caveats = describe_caveats(caveats, &describe_finding_of_run);
    RunSummary {
        head: Document {
            notes: finding_blocks(run, ranked, &caveats),
            ..Document::new(&run.file.name, facts, &run.file.started_at)
        },
        figures: figure_blocks(run),
        warnings: list_warnings(run, &caveats),
        notes: list_notes(run, &caveats),
    }
}

fn finding_blocks<'a>(run: &'a RunView, ranked: RankedRun<'a>, caveats: &Caveats) -> Vec<Block> {
    let line_of = |findings: Vec<RunFinding<'a>>| {
        let findings = findings.into_iter().map(|finding| Finding::OfRun(run, finding));
        join_sentences(findings.filter_map(|it| describe_finding_of_run(&it)))
    };
    let mut blocks = Vec::new();
    if let Some(limit) = caveats.line(Cause::Browser).cloned() {
        blocks.push(note_block(ColorTone::Warn, limit, Vec::new()));
    }
    if !ranked.states_only_medians {
        blocks.extend(line_of(Vec::from_iter(ranked.verdict)).map(text_block));
    }
    blocks.extend(line_of(ranked.causes).map(text_block));
    blocks.extend(rolling_table(run));
    blocks.extend(super::run::stages::stage_blocks(run));
    blocks
}

const COLUMNS: [Statistic; 8] = [
    Statistic::Successes,
    Statistic::Throughput,
    Statistic::Mean,
    Statistic::P50,
    Statistic::P95,
    Statistic::P99,
    Statistic::Max,
    Statistic::ERRORS,
];

/// The figures of a run's summary in the terminal.
fn figure_blocks(run: &RunView) -> Vec<Block> {
    let table = latency_table_with_columns(
        run,
        &["operation"],
        &run.by_op,
        Measure::Cluster,
        &COLUMNS,
        &terminal_header,
    );
    let mut blocks = Vec::new();
    if !has_only_flows(run) {
        blocks.push(table.into_block());
        blocks.extend(run.by_op.iter().any(lacks_p99).then(min_samples_hint));
    }
    blocks.extend(flow_blocks(run));
    add_rough_value_legend(&mut blocks);
    blocks.extend(describe_status_counts(run).map(text_block));
    let nodes =
        node_status_blocks(run, false).into_iter().flat_map(|block| block.to_label_value_pairs());
    blocks.extend(nodes.map(|(name, text)| text_block(format!("{name}: {text}"))));
    blocks.extend(super::node_costs::line_without_events(run));
    if !run.file.errors.is_empty() {
        blocks.push(error_messages_table(&Vec::from_iter(&run.file.errors), 0));
        blocks.extend(advice_for_run(&run.file).into_iter().map(text_block));
    }
    blocks
}

/// A narrow terminal keeps the throughput, the percentiles and the errors.
fn terminal_header(column: Statistic) -> ColumnHeader {
    column_header(column).with_hide_priority(match column {
        Statistic::Mean => 3,
        Statistic::Successes => 2,
        Statistic::Max => 1,
        _ => 0,
    })
}

fn lacks_p99(row: &StatsRow) -> bool {
    row.cluster.count > 0 && row.cluster.percentile_us_if_enough_samples(Percentile::P99).is_none()
}

fn min_samples_hint() -> Block {
    let [p99, p95] = [Percentile::P99, Percentile::P95].map(min_samples_for);
    hint_block(format!("A p99 needs {p99} successful requests, and a p95 needs {p95}."))
}

/// The smallest number of samples with which a percentile is shown.
fn min_samples_for(percentile: Percentile) -> u64 {
    let mut samples = 1;
    while percentile_visibility(percentile.quantile(), samples) == PercentileVisibility::Hidden {
        samples += 1;
    }
    samples
}

/// The summary has these caveats in its head, its verdict, or a more detailed line.
const CAUSES_WITH_OWN_PLACE: [Cause; 6] = [
    Cause::Browser,
    Cause::UndecidedChecks,
    Cause::Timing,
    Cause::Events,
    Cause::RemainingData,
    Cause::AddedRequests,
];
/// Every other caveat is a warning.
const CAUSES_OF_NOTES: [Cause; 4] =
    [Cause::LateResponses, Cause::ConnectTime, Cause::Stickiness, Cause::ReusedRows];

fn list_warnings(run: &RunView, caveats: &Caveats) -> Vec<String> {
    let mut warnings = Vec::from_iter(problems_beside_verdict(run).map(ToString::to_string));
    for (cause, line) in caveats.iter() {
        if !CAUSES_WITH_OWN_PLACE.contains(&cause) && !CAUSES_OF_NOTES.contains(&cause) {
            warnings.push(line.clone());
        }
    }
    warnings.extend(health_warning(run));
    warnings
}

/// `None` for a real run whose load generator was healthy.
pub fn health_warning(run: &RunView) -> Option<String> {
    let health = health_without_caveats(&run.file.health);
    if health.verdict == HealthVerdict::Healthy && !run.is_simulated() {
        return None;
    }
    let (label, reason) = messages::summarize_health(run, &health);
    Some(format!("{label} {reason}"))
}

fn list_notes(run: &RunView, caveats: &Caveats) -> Vec<String> {
    let passed = |kind: CheckKind| {
        let mut checks = run.file.checks.iter();
        checks.find(|check| check.kind == kind && check.status == CheckStatus::Passed)
    };
    let of_caveats = CAUSES_OF_NOTES.map(|cause| caveats.line(cause).cloned());
    let notes = [
        run.file.health.warning(WarningKind::ClientsPaused).map(|hint| hint.text.clone()),
        run.file.health.warning(WarningKind::UnfinishedPasses).map(|hint| hint.text.clone()),
        describe_added_requests(&run.file.traffic.added),
        subscribers::event_delivery_summary(run).map(|delivery| delivery.line),
        passed(CheckKind::Revocation).map(|check| format!("Revocation: {}.", check.detail)),
        passed(CheckKind::Cleanup).map(|check| format!("Cleanup: {}.", check.detail)),
        run.file
            .cleanup
            .as_ref()
            .and_then(|cleanup| describe_unchecked_cleanup(cleanup, &run.file.plan)),
        RemainingData::find(run).map(|data| data.describe()),
    ];
    of_caveats.into_iter().chain(notes).flatten().collect()
}

/// The thresholds that were met, the verdict, and the checks that did not pass, worst first.
pub fn verdict_blocks(run: &RunView) -> Vec<Block> {
    let all = &run.file.checks;
    let mut open = Vec::from_iter(all.iter().filter(|check| check.status != CheckStatus::Passed));
    open.sort_by_key(|check| std::cmp::Reverse(check.status));

    let item = |check: &Check| Block::Check(check.status, checks::describe_check(check));
    let mut blocks = Vec::from_iter(checks::met_thresholds(all).map(item));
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
    if let Some(failure) = SeriousFailure::find(all) {
        line += &format!(" {}", failure.describe());
    } else if status == CheckStatus::Passed
        && let Some(failures) = UnlimitedFailures::find(run)
    {
        line += &format!(" {}", failures.describe());
    }
    let style = if status == CheckStatus::Failed { TextStyle::Error } else { TextStyle::Verdict };
    Block::Text(style, line)
}

//! The table with a row for each stage of a load.

use fwit_analysis::judgement::{Basis, Metric, Scope};
use fwit_analysis::run::fault_phases::Phase;
use fwit_analysis::run::stages::{LatencyRecovery, StageResults};
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use super::faults::{format_value, throughput_metric, tone_of_change};
use crate::document::table::{DocumentTable, TableCell, number_column, table_row, text_column};
use crate::document::{Block, hint_block};
use crate::number_format::format_elapsed;
use crate::page::view_state::percentile_label;
use crate::run::stages::{describe_hidden_stages, describe_recovery, format_levels};
use crate::tone::ColorTone;

/// Empty for a constant load.
pub(in crate::document) fn stage_blocks(run: &RunView) -> Vec<Block> {
    let Some(results) = &run.stages else { return Vec::new() };
    let notes = note_on_waits(results).map(String::from);
    let notes = notes.into_iter().chain(describe_hidden_stages(run)).reduce(|a, b| a + " " + &b);
    [stage_table(run, results).into_block()].into_iter().chain(notes.map(hint_block)).collect()
}

pub(in crate::document) fn note_on_waits(results: &StageResults) -> Option<&'static str> {
    let waits =
        results.measure == Measure::Response && results.series.iter().all(|it| it.flow.is_none());
    waits.then_some("The times of stages include waits in the load generator.")
}

pub(in crate::document) fn stage_table(run: &RunView, results: &StageResults) -> DocumentTable {
    let is_alone = results.series.len() == 1;
    let slowdown = results.main_series().and_then(|series| series.slowdown);
    let judged = slowdown.map_or(Percentile::P50, |it| it.percentile);
    let tail =
        if judged == Percentile::P50 { is_alone.then_some(Percentile::P95) } else { Some(judged) };
    let percentiles = Vec::from_iter([Percentile::P50].into_iter().chain(tail));
    let tail_priority = if tail == Some(judged) { 0 } else { 3 };
    let level = if run.file.plan.load.is_open() { "target/s" } else { "clients" };
    let mut headers = vec![
        text_column("Stage"),
        number_column("time").with_hide_priority(2),
        number_column(level),
    ];
    for series in &results.series {
        let prefix = series.flow.as_ref().filter(|_| !is_alone).map(|flow| format!("{flow} "));
        let prefix = prefix.unwrap_or_default();
        let unit = if series.flow.is_some() { "passes" } else { "successful" };
        let rate = if is_alone { format!("{unit}/s") } else { format!("{}/s", prefix.trim_end()) };
        headers.push(number_column(&rate));
        for (percentile, hide_priority) in percentiles.iter().zip([0, tail_priority]) {
            let column = number_column(&format!("{prefix}{}", percentile_label(*percentile)));
            headers.push(column.with_unit("ms").with_hide_priority(hide_priority));
        }
    }
    headers.push(number_column("failed"));
    let baseline = results.baseline.map(|index| results.stages[index].number);
    headers.extend(baseline.map(|number| {
        text_column(&format!("{} against stage {number}", percentile_label(judged)))
            .with_hide_priority(1)
    }));

    let rows = results.stages.iter().enumerate().map(|(index, stage)| {
        let time = format!("{}–{}", format_elapsed(stage.from_s), format_elapsed(stage.to_s));
        let mut cells = table_row![stage.number.to_string(), time, format_levels(stage)];
        let phases = results.series.iter().map(|series| &series.phases[index]);
        for phase in phases.clone() {
            let latencies = percentiles.iter().map(|it| Metric::new(it.statistic(), Scope::All));
            let metrics = [throughput_metric()].into_iter().chain(latencies);
            cells.extend(
                metrics.map(|it| TableCell::from(format_value(phase, &it, results.measure))),
            );
        }
        cells.push(TableCell::from_failure_count(phases.map(|it| it.total.errors).sum()));
        cells.extend(baseline.map(|_| change_cell(results, index, judged).unwrap_or_default()));
        cells
    });
    DocumentTable::new("Stages", headers, rows.collect())
}

/// The change of the main series, and its recovery if that is in this stage.
fn change_cell(results: &StageResults, index: usize, percentile: Percentile) -> Option<TableCell> {
    let series = results.main_series()?;
    let Phase { from_s, to_s, .. } = series.phases[index];
    let recovers =
        results.recovery_period().is_some_and(|[_, at_s]| (from_s..to_s).contains(&at_s));
    let recovery = describe_recovery(results).filter(|_| recovers);
    let is_last = index + 1 == series.phases.len();
    let has_stayed = series.slowdown.is_some_and(|it| it.recovery == LatencyRecovery::Never);
    let judged = results.change_in(&series.phases, index, percentile)?;
    let (is_clear, is_rough) =
        (judged.verdict.is_change(), judged.estimate.basis == Basis::TooFewSamples);
    let (change, tone) = (judged.describe_size(""), tone_of_change(&judged));
    let change = match series.flow.as_ref().filter(|_| results.series.len() > 1) {
        Some(flow) => format!("{flow} {change}"),
        None => change,
    };
    if let Some(recovery) = recovery {
        return Some(match is_clear {
            true => TableCell::with_tone(format!("{change}; {recovery}"), tone),
            false => TableCell::with_tone(recovery, ColorTone::Good),
        });
    }
    Some(match is_clear {
        _ if Some(index) == results.baseline => TableCell::default(),
        true if is_last && has_stayed => TableCell::with_tone(format!("still {change}"), tone),
        true => TableCell::with_tone(change, tone),
        false if is_rough => TableCell::with_tone("too few requests", ColorTone::Faint),
        false => TableCell::with_tone("no clear change", ColorTone::Faint),
    })
}

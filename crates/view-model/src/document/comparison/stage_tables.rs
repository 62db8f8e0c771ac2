//! The stages of compared runs. Figures of the whole runs would blend them.

use fwit_analysis::judgement::phases::compare_phases;
use fwit_analysis::judgement::{Metric, Scope};
use fwit_analysis::run::fault_phases::Phase;
use fwit_analysis::run::stages::{MeasuredStage, StageResults};
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_quantities::sides::Sides;

use super::{BASELINE, CANDIDATE, ComparisonInput};
use crate::comparison::figures::Figures;
use crate::document::run::faults::{change_cell, format_value};
use crate::document::run::stages::{note_on_waits, stage_table};
use crate::document::{
    Block, ColumnHeader, DocumentTable, TableCell, hint_block, number_column, text_column,
};
use crate::run::stages::format_levels;

/// A stage that two runs have, for all requests or for the passes of one flow.
pub(super) struct PairedStage<'a> {
    pub stage: &'a MeasuredStage,
    /// With a space after it. Empty unless there are several.
    pub flow: String,
    pub measure: Measure,
    pub phases: Sides<&'a Phase>,
}

impl PairedStage<'_> {
    /// The median and the tail.
    pub fn metrics(&self) -> impl Iterator<Item = Metric> {
        let metric_of = |it: Percentile| Metric::new(it.statistic(), Scope::All);
        let is_known = |metric: &Metric| {
            self.phases.iter().all(|it| metric.value_in_section(&it.total, self.measure).is_some())
        };
        let tail = Percentile::TAILS.into_iter().map(metric_of).find(is_known);
        [metric_of(Percentile::P50)].into_iter().chain(tail)
    }
}

/// `None` unless two whole runs are compared.
fn whole_pair<'a>(input: ComparisonInput<'a>, figures: &Figures) -> Option<Sides<&'a RunView>> {
    let [row] = &figures.table.grouping.rows[..] else { return None };
    let [baseline, candidate] = &row.runs[..] else { return None };
    let only_run = |runs: &Vec<usize>| (runs.len() == 1).then(|| input.whole_runs[runs[0]]);
    Sides::new(baseline, candidate)
        .map(only_run)
        .transpose()
        .filter(|_| input.selection.is_whole_run())
}

/// Empty unless two whole runs have the same stages.
pub(super) fn pair_stages<'a>(
    input: ComparisonInput<'a>,
    figures: &Figures,
) -> Vec<PairedStage<'a>> {
    let results =
        whole_pair(input, figures).and_then(|it| it.map(|run| run.stages.as_ref()).transpose());
    let Some(results) = results.filter(are_alike) else { return Vec::new() };
    let StageResults { stages, series, measure, .. } = results.baseline;
    let mut paired = Vec::new();
    for (index, stage) in stages.iter().enumerate() {
        for (position, own) in series.iter().enumerate() {
            let flow = own.flow.as_ref().filter(|_| series.len() > 1);
            paired.push(PairedStage {
                stage,
                flow: flow.map(|flow| format!("{flow} ")).unwrap_or_default(),
                measure: *measure,
                phases: results.map(|it| &it.series[position].phases[index]),
            });
        }
    }
    paired
}

fn are_alike(Sides { baseline, candidate }: &Sides<&StageResults>) -> bool {
    let levels = |results: &StageResults| Vec::from_iter(results.stages.iter().map(format_levels));
    let flows =
        |results: &StageResults| Vec::from_iter(results.series.iter().map(|it| it.flow.clone()));
    baseline.measure == candidate.measure
        && levels(baseline) == levels(candidate)
        && flows(baseline) == flows(candidate)
}

/// Equal stages are compared with each other, and others are only listed.
pub(super) fn stage_blocks(input: ComparisonInput, figures: &Figures) -> Vec<Block> {
    let Some(runs) = whole_pair(input, figures) else { return Vec::new() };
    let styles = Sides::new(BASELINE, CANDIDATE).map(|side| &figures.styles[side]);
    let paired = pair_stages(input, figures);
    let mut tables = Vec::new();
    if paired.is_empty() {
        for (run, style) in runs.zip(styles) {
            let Some(results) = &run.stages else { continue };
            let mut table = stage_table(run, results);
            table.headers[0] = text_column(&format!("Stage of {}", style.name));
            tables.push(table);
        }
    } else {
        let mut headers = vec![text_column("Stage, times in ms")];
        for style in styles {
            headers.push(ColumnHeader { color: Some(style.color()), ..number_column(&style.name) });
        }
        headers.push(number_column("change"));
        let unit = if runs.baseline.file.plan.load.is_open() { "/s" } else { " clients" };
        let rows = paired.iter().flat_map(|stage| rows_of(stage, unit)).collect();
        tables.push(DocumentTable::new("Stages", headers, rows));
    }
    let note = runs.into_iter().find_map(|run| note_on_waits(run.stages.as_ref()?));
    tables.into_iter().map(DocumentTable::into_block).chain(note.map(hint_block)).collect()
}

fn rows_of(paired: &PairedStage, unit: &str) -> Vec<Vec<TableCell>> {
    let PairedStage { stage, flow, measure, phases } = paired;
    let name = format!("{} ({}{unit}): {flow}", stage.number, format_levels(stage));
    let mut rows = Vec::new();
    for metric in paired.metrics() {
        let mut cells = vec![TableCell::from(format!("{name}{}", metric.name))];
        cells.extend(phases.map(|it| TableCell::from(format_value(it, &metric, *measure))));
        cells.push(change_cell(compare_phases(&metric, *measure, *phases)));
        rows.push(cells);
    }
    if phases.iter().any(|it| it.total.errors > 0) {
        let mut cells = vec![TableCell::from(format!("{name}failed"))];
        cells.extend(phases.map(|it| TableCell::from_failure_count(it.total.errors)));
        cells.push(TableCell::default());
        rows.push(cells);
    }
    rows
}

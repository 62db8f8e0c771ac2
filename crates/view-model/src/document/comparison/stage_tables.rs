//! The stages of compared runs. Figures of the whole runs would blend them.

use fwit_analysis::judgement::phases::compare_phases;
use fwit_analysis::judgement::{Metric, Scope};
use fwit_analysis::run::stages::StageResults;
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_quantities::sides::Sides;

use super::{Compared, Shape};
use crate::document::run::faults::{change_cell, format_value};
use crate::document::run::stages::stage_table;
use crate::document::{
    Block, ColumnHeader, DocumentTable, TableCell, TextStyle, number_column, text_column,
};
use crate::run::stages::format_levels;

/// For two whole runs. Equal stages are compared with each other, and others are only listed.
pub(super) fn stage_blocks(compared: &Compared) -> Vec<Block> {
    let Compared { input, figures, .. } = compared;
    let runs = compared.runs_of_first_row().whole;
    let (&[baseline, candidate], [first, second]) = (&runs[..], &figures.styles[..]) else {
        return Vec::new();
    };
    if compared.shape != Shape::Pair || !input.selection.is_whole_run() {
        return Vec::new();
    }
    let (runs, styles) = (Sides::new(baseline, candidate), Sides::new(first, second));
    if let Some(results) = runs.map(|run| run.stages.as_ref()).transpose().filter(are_alike) {
        let mut headers = vec![text_column("Stage")];
        for style in styles {
            headers.push(ColumnHeader { color: Some(style.color()), ..number_column(&style.name) });
        }
        headers.push(number_column("change"));
        return vec![
            DocumentTable::new("Stages", headers, paired_rows(baseline, results)).into_block(),
        ];
    }
    let mut blocks = Vec::new();
    for (run, style) in runs.zip(styles) {
        let Some(results) = &run.stages else { continue };
        blocks.push(Block::Text(TextStyle::Heading, format!("Stages of “{}”", style.name)));
        blocks.push(stage_table(run, results).into_block());
    }
    blocks
}

fn are_alike(Sides { baseline, candidate }: &Sides<&StageResults>) -> bool {
    let levels = |results: &StageResults| Vec::from_iter(results.stages.iter().map(format_levels));
    let flows =
        |results: &StageResults| Vec::from_iter(results.series.iter().map(|it| it.flow.clone()));
    baseline.measure == candidate.measure
        && levels(baseline) == levels(candidate)
        && flows(baseline) == flows(candidate)
}

/// The median, the tail and the failures of each stage.
fn paired_rows(run: &RunView, results: Sides<&StageResults>) -> Vec<Vec<TableCell>> {
    let StageResults { stages, series, measure, .. } = results.baseline;
    let unit = if run.file.plan.load.is_open() { "/s" } else { " clients" };
    let mut rows = Vec::new();
    for (index, stage) in stages.iter().enumerate() {
        for (position, own) in series.iter().enumerate() {
            let flow = own.flow.as_ref().filter(|_| series.len() > 1);
            let flow = flow.map(|flow| format!("{flow} ")).unwrap_or_default();
            let name = format!("{} ({}{unit}): {flow}", stage.number, format_levels(stage));
            let phases = results.map(|it| &it.series[position].phases[index]);
            let metric_of = |it: Percentile| Metric::new(it.statistic(), Scope::All);
            let is_known = |metric: &Metric| {
                phases.iter().all(|it| metric.value_in_section(&it.total, *measure).is_some())
            };
            let tail = Percentile::TAILS.into_iter().map(metric_of).find(is_known);
            for metric in [metric_of(Percentile::P50)].into_iter().chain(tail) {
                let mut cells = vec![TableCell::from(format!("{name}{}, ms", metric.name))];
                cells.extend(phases.map(|it| TableCell::from(format_value(it, &metric, *measure))));
                cells.push(change_cell(compare_phases(&metric, *measure, phases)));
                rows.push(cells);
            }
            if phases.iter().any(|it| it.total.errors > 0) {
                let mut cells = vec![TableCell::from(format!("{name}failed"))];
                cells.extend(phases.map(|it| TableCell::from_failure_count(it.total.errors)));
                cells.push(TableCell::default());
                rows.push(cells);
            }
        }
    }
    rows
}

//! Lists what the tiles and tables of a comparison show, from the same values and verdicts.

use fwit_analysis::grouping::{Dimension, Grouping};
use fwit_analysis::judgement::phases::compare_phases;
use fwit_analysis::judgement::{Basis, Certainty, JudgedMetric, Metric};
use fwit_analysis::run::view::Measure;

use super::all_metrics::AllMetrics;
use super::stage_tables::{PairedStage, pair_stages};
use super::{BASELINE, ComparisonInput, ONLY_ROW};
use crate::comparison::figures::{Figures, error_metric};
use crate::document::figure_list::{ChangeTest, Figure, FigureChange, FigureList};
use crate::document::{Document, label_of_selection};

pub(super) fn document_of_figures(
    input: ComparisonInput,
    figures: Figures,
    measure: Measure,
) -> Document {
    let grouping = figures.table.grouping;
    let (figures, of_details) = match grouping.is_by_single_run {
        true => AllMetrics::new(input, &figures).into_parts(),
        false => (figures, Vec::new()),
    };
    let mut lists = Vec::from_iter(figures.table.parts().map(|part| part.metrics.clone()));
    lists.push(further_metrics(input, &figures, &of_details, &lists.concat()));

    // The table of single runs has no dimensions.
    let Grouping { dimensions, .. } = input.grouping.unwrap_or(grouping);
    let dimensions = Vec::from_iter(dimensions.iter().flat_map(Dimension::members));
    let values_of = |run: usize| Vec::from_iter(dimensions.iter().map(|it| it.values[run].clone()));
    let mut listed = Vec::new();
    for metrics in &lists {
        for (row, of_row) in grouping.rows.iter().enumerate() {
            for (group, runs) in of_row.runs.iter().enumerate() {
                let Some(&first_run) = runs.first() else { continue };
                let values = values_of(first_run);
                listed.extend(
                    metrics.iter().map(|it| figure(&figures, row, group, (it, measure), &values)),
                );
            }
        }
    }
    for paired in pair_stages(input, &figures) {
        for metric in paired.metrics() {
            for (group, runs) in grouping.rows[ONLY_ROW].runs.iter().enumerate() {
                let whole = figure(
                    &figures,
                    ONLY_ROW,
                    group,
                    (&metric, paired.measure),
                    &values_of(runs[0]),
                );
                listed.push(figure_of_stage(whole, &paired, group));
            }
        }
    }
    let list = FigureList {
        dimensions: dimensions.iter().map(|dimension| dimension.name.clone()).collect(),
        filter: label_of_selection(input.selection, input.whole_runs),
        figures: listed,
    };
    Document { figures: Some(list), ..Document::default() }
}

/// Those that are not `known`, and of which some group has a value.
fn further_metrics(
    input: ComparisonInput,
    figures: &Figures,
    of_details: &[Metric],
    known: &[Metric],
) -> Vec<Metric> {
    let mut candidates = Vec::from_iter(figures.details.iter().flat_map(|it| it.metrics.clone()));
    if input.runs.iter().any(|run| run.total.errors() > 0) {
        let errors = |it: &Metric| Metric::new(error_metric().statistic, it.scope.clone());
        candidates.extend(Vec::from_iter(candidates.iter().map(errors)));
    }
    let (rows, groups) = (figures.table.grouping.rows.len(), figures.styles.len());
    let has_value = |metric: &Metric| {
        (0..rows).any(|row| (0..groups).any(|group| figures.has_value(row, group, metric)))
    };
    let mut further = Vec::new();
    for metric in candidates.iter().chain(of_details).map(|metric| figures.resolve(metric)) {
        if !known.contains(&metric) && !further.contains(&metric) && has_value(&metric) {
            further.push(metric);
        }
    }
    further
}

fn figure(
    figures: &Figures,
    row: usize,
    group: usize,
    (metric, measure): (&Metric, Measure),
    dimension_values: &[String],
) -> Figure {
    let grouping = figures.table.grouping;
    let cell = &figures.table.cells[row][group];
    let value = figures.value(row, group, metric);
    let judged = figures.judged(row, group, metric);
    let is_blended =
        [BASELINE, group].iter().any(|side| figures.group_medians(row, *side, metric).len() > 1);
    let is_rough = value.is_approximate && metric.is_latency() || !value.has_enough_samples;
    Figure {
        dimension_values: dimension_values.into(),
        group: grouping.names[group].clone(),
        run_count: grouping.rows[row].runs[group].len(),
        failed_runs: cell.failed_runs,
        error_share: cell.error_share.filter(|_| cell.errors.is_exact()),
        metric: metric.clone(),
        measure,
        typical: value.typical,
        range: value.range(),
        is_lower_bound: value.is_lower_bound,
        is_approximate: is_rough && value.typical.is_some(),
        change: judged.and_then(change_of),
        outcome: judged.filter(|_| !is_blended).map(|judged| judged.verdict.outcome()),
    }
}

/// Narrows the figure of a `whole` run to a stage.
fn figure_of_stage(whole: Figure, paired: &PairedStage, group: usize) -> Figure {
    let PairedStage { stage, flow, measure, phases } = paired;
    let phase = if group == BASELINE { phases.baseline } else { phases.candidate };
    let found = whole.metric.value_in_section(&phase.total, *measure);
    let judged = compare_phases(&whole.metric, *measure, *phases).filter(|_| group != BASELINE);
    let name = format!("stage {} {flow}{}", stage.number, whole.metric.name);
    Figure {
        metric: Metric { name, ..whole.metric },
        typical: found.map(|it| it.value),
        range: found.map(|it| [it.value; 2]),
        is_lower_bound: false,
        is_approximate: found.is_some_and(|it| it.is_rough),
        change: judged.as_ref().and_then(change_of),
        outcome: judged.map(|it| it.verdict.outcome()),
        ..whole
    }
}

fn change_of(JudgedMetric { estimate, verdict }: &JudgedMetric) -> Option<FigureChange> {
    let is_significant = verdict.certainty() == Certainty::BeyondNoise;
    let test = match estimate.basis {
        Basis::Repeats { p } => Some(ChangeTest { p, is_significant }),
        _ => None,
    };
    let change = FigureChange { ratio: estimate.ratio, interval: estimate.interval, test };
    (verdict.is_comparable() && !estimate.is_lower_bound).then_some(change)
}

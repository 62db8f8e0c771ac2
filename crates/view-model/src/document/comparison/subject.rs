//! The tiles and the table of a comparison whose subject is an outage, or the passes of a flow.

use fwit_analysis::judgement::{FaultFigure, JudgedMetric, Metric, Scope, Statistic, Subject};
use fwit_analysis::run::view::RunView;
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::capitalize;

use super::{BASELINE, CANDIDATE, Compared, ONLY_ROW, Shape};
use crate::comparison::change::unit_label;
use crate::comparison::figures::{Figures, error_metric};
use crate::document::block::new_section;
use crate::document::chart_blocks::bars_block;
use crate::document::table::interval_column;
use crate::document::{
    ColumnHeader, DocumentTable, MetricTile, Section, SectionLayout, TableCell, number_column,
    text_column,
};
use crate::number_format::format_integer;
use crate::run::endpoints::EndpointLabels;
use crate::tone::ColorTone;

fn of_operation(statistic: Statistic, name: &str) -> Metric {
    Metric::new(statistic, Scope::Operation(name.into()))
}

/// `None` for a subject without its own tiles.
pub(in crate::document) fn board_metrics(
    subject: &Subject,
    runs: &[&RunView],
    figures: &Figures,
    findings: &[JudgedMetric],
) -> Option<Vec<Metric>> {
    let flow = match subject {
        Subject::Outage => {
            let [outage, after] =
                [FaultFigure::Outage, FaultFigure::ThroughputAfter].map(Metric::of_fault);
            return Some(vec![outage, error_metric(), after]);
        }
        Subject::Passes(flow) => flow,
        Subject::ClientGroups | Subject::Operations => return None,
    };
    let displayed = figures.table.displayed;
    let named = findings.iter().map(|finding| &finding.estimate.metric);
    let mut others = named.filter(|it| it.is_latency() && it.operation() != Some(flow));
    let mut metrics = vec![of_operation(displayed, flow)];
    metrics.extend(others.next().map(|named| match named.is_tail() {
        true => named.clone(),
        false => Metric::new(displayed, named.scope.clone()),
    }));
    metrics.push(of_operation(Statistic::Throughput, flow));
    let mut flows = runs.iter().flat_map(|run| &run.file.flows);
    let has_failures = flows.any(|own| own.name == *flow && own.failed() > 0);
    metrics.extend(has_failures.then(|| of_operation(error_metric().statistic, flow)));
    Some(metrics)
}

/// The name of a tile or a row that is about the passes of the subject's flow.
pub(in crate::document) fn name_of_passes(
    subject: &Subject,
    metric: &Metric,
) -> Option<&'static str> {
    let Subject::Passes(flow) = subject else { return None };
    (metric.operation() == Some(flow)).then_some(match metric.statistic {
        Statistic::Throughput => "Passes",
        Statistic::Share(_) => "Failed passes",
        _ => "Time per pass",
    })
}

/// Names the tile of a flow or of an endpoint.
pub(in crate::document) fn named_tile(
    mut tile: MetricTile,
    subject: &Subject,
    labels: &EndpointLabels,
    metric: &Metric,
) -> MetricTile {
    if let Some(name) = name_of_passes(subject, metric) {
        tile.name = name.into();
        if !metric.is_latency() {
            tile.qualifier.clear();
        }
    } else if let Some(op) = metric.operation() {
        tile.name = labels.step_label_of(op).into();
    }
    tile
}

/// `None` unless two groups are compared by their outages.
pub(super) fn fault_table(compared: &Compared) -> Option<DocumentTable> {
    let figures = &compared.figures;
    if compared.subject != Subject::Outage
        || compared.shape != Shape::Pair
        || figures.styles.len() < 2
    {
        return None;
    }
    let groups = [BASELINE, CANDIDATE];
    let mut rows = Vec::new();
    for metric in FaultFigure::ALL.map(Metric::of_fault) {
        if groups.iter().any(|group| figures.has_value(ONLY_ROW, *group, &metric)) {
            let heading = format!("{}, {}", capitalize(&metric.name), unit_label(&metric));
            let mut cells = vec![heading.replace(", /s", ", per second").into()];
            cells.extend(groups.map(|group| figures.value_cell(ONLY_ROW, group, &metric)));
            cells.extend(figures.change_cells(ONLY_ROW, CANDIDATE, &metric));
            rows.push(cells);
        }
    }
    let mut lost = vec![TableCell::from("Acknowledged writes lost")];
    for runs in &compared.grouping().rows[ONLY_ROW].runs {
        lost.push(lost_writes_cell(runs.iter().map(|run| compared.input.whole_runs[*run])));
    }
    lost.extend([TableCell::default(), TableCell::default()]);
    rows.push(lost);

    let mut headers = vec![text_column("After the fault began")];
    headers.extend(
        figures
            .styles
            .iter()
            .map(|style| ColumnHeader { color: Some(style.color()), ..number_column(&style.name) }),
    );
    headers.extend([number_column("change"), interval_column("95 % CI")]);
    Some(DocumentTable::new("Effects of the fault", headers, rows).without_empty_columns())
}

fn lost_writes_cell<'a>(runs: impl Iterator<Item = &'a RunView>) -> TableCell {
    let lost = runs.map(|run| {
        let results = run.file.verification.as_ref()?;
        let lost = results.missing + results.outdated;
        (results.present + lost > 0).then_some(lost)
    });
    match lost.sum::<Option<u64>>() {
        None => TableCell::with_tone("not checked", ColorTone::Faint),
        Some(0) => "none".into(),
        Some(count) => TableCell::from_failure_count(count),
    }
}

/// The errors of an average run of each group. `None` without errors, and for another subject.
pub(super) fn errors_by_kind_section(compared: &Compared) -> Option<Section> {
    const HEADING: &str = "Errors by kind";
    let groups = compared.grouping().rows[ONLY_ROW].runs.iter().zip(&compared.figures.styles);
    let row = |outcome: RequestOutcome| {
        let bars = Vec::from_iter(groups.clone().map(|(runs, style)| {
            let counts =
                runs.iter().map(|run| compared.input.runs[*run].total.outcome_count(outcome));
            let value = counts.sum::<u64>() as f64 / runs.len().max(1) as f64;
            Bar {
                series: style.name.clone(),
                value,
                text: format_integer(value.ceil() as u64),
                color: style.color(),
                style: BarStyle::Solid,
            }
        }));
        let has_errors = outcome.is_error() && bars.iter().any(|bar| bar.value > 0.0);
        has_errors.then(|| BarRow { name: capitalize(outcome.label()), bars })
    };
    let rows = Vec::from_iter(RequestOutcome::ALL.into_iter().filter_map(row));
    (compared.subject == Subject::Outage && !rows.is_empty()).then(|| {
        let chart = bars_block(BarChart { title: HEADING.into(), rows });
        new_section(SectionLayout::Aside, "error-kinds", HEADING, vec![chart])
    })
}

//! The table of a pair whose subject is the passes of a flow: each step, and the timeline of a pass.

use fwit_analysis::judgement::{Metric, Scope, Statistic, Subject};
use fwit_run_file::flows::FlowStepResult;

use super::{CANDIDATE, Compared, ONLY_ROW, Shape};
use crate::comparison::figures::error_metric;
use crate::document::flow_table::compared_step_heading;
use crate::document::table::{TimelineSpan, interval_column};
use crate::document::{
    ColumnHeader, DocumentTable, RowKind, TableCell, number_column, text_column,
};
use crate::tone::ColorTone;

/// `None` for another subject, and unless two groups are compared.
pub(super) fn steps_table(compared: &Compared) -> Option<DocumentTable> {
    let Subject::Passes(name) = &compared.subject else { return None };
    if compared.shape != Shape::Pair || compared.figures.styles.len() <= CANDIDATE {
        return None;
    }
    let steps = StepRows::new(compared, name)?;
    let mut rows = Vec::new();
    for (index, step) in steps.results.iter().enumerate() {
        let heading = TableCell {
            row: RowKind::Plain,
            ..compared_step_heading(index, step, &compared.labels)
        };
        rows.push(steps.row(heading, &step.op, index..index + 1));
    }
    let total = steps.row("Whole pass".into(), name, 0..steps.operations.len());
    let table = DocumentTable::new(format!("Steps of {name}"), steps.headers(), rows);
    Some(DocumentTable { total: Some(total), ..table }.without_empty_columns())
}

/// Whether [`steps_table`] has all operations of the runs.
pub(super) fn has_only_one_flow(compared: &Compared) -> bool {
    compared.input.runs.iter().all(|run| run.file.flows.len() == 1)
}

struct StepRows<'a> {
    compared: &'a Compared<'a>,
    /// One for each step.
    operations: Vec<&'a str>,
    /// Those of the first run.
    results: &'a [FlowStepResult],
    has_failures: bool,
}

impl<'a> StepRows<'a> {
    /// `None` unless the flow has the same steps in all runs.
    fn new(compared: &'a Compared<'a>, name: &str) -> Option<StepRows<'a>> {
        let runs = compared.input.runs;
        let flows = runs.iter().flat_map(|run| &run.file.flows).filter(|flow| flow.name == name);
        let results = &flows.clone().next()?.steps;
        let mut lists =
            flows.map(|flow| Vec::from_iter(flow.steps.iter().map(|it| it.op.as_str())));
        let operations = lists.next()?;
        let has_failures = runs.iter().any(|run| run.total.errors() > 0);
        lists.all(|other| other == operations).then_some(StepRows {
            compared,
            operations,
            results,
            has_failures,
        })
    }

    fn groups(&self) -> std::ops::Range<usize> {
        0..self.compared.figures.styles.len()
    }

    fn statistic(&self) -> Statistic {
        self.compared.figures.table.displayed
    }

    /// The displayed statistic, and a tail that the headline names.
    fn statistics(&self) -> Vec<Statistic> {
        let named = self.compared.named_metrics().filter(|metric| metric.is_latency());
        let other = named.map(|metric| metric.statistic).find(|it| *it != self.statistic());
        [self.statistic()].into_iter().chain(other).collect()
    }

    fn headers(&self) -> Vec<ColumnHeader> {
        let of_groups = || {
            self.compared.figures.styles.iter().map(|style| ColumnHeader {
                color: Some(style.color()),
                ..number_column(&style.name)
            })
        };
        let below = |name: String, unit: &'static str| {
            move |header| ColumnHeader { group: Some((name.clone(), unit.into())), ..header }
        };
        let mut headers = vec![text_column("Step")];
        for statistic in self.statistics() {
            let change = [number_column("change"), interval_column("95 % CI")];
            let name = Metric::new(statistic, Scope::All).name;
            headers.extend(of_groups().chain(change).map(below(name, "ms")));
        }
        if self.has_failures {
            headers.extend(of_groups().map(below("failed".into(), "%")));
        }
        headers.push(text_column("timeline of a pass").with_hide_priority(1));
        headers
    }

    /// `steps` are those that the row's time consists of.
    fn row(&self, heading: TableCell, name: &str, steps: std::ops::Range<usize>) -> Vec<TableCell> {
        let figures = &self.compared.figures;
        let metric_of = |statistic| Metric::new(statistic, Scope::Operation(name.into()));
        let mut cells = vec![heading];
        for metric in self.statistics().into_iter().map(metric_of) {
            cells.extend(self.groups().map(|group| figures.value_cell(ONLY_ROW, group, &metric)));
            cells.extend(figures.change_cells(ONLY_ROW, CANDIDATE, &metric));
        }
        for group in self.groups().filter(|_| self.has_failures) {
            let cell = figures.value_cell(ONLY_ROW, group, &metric_of(error_metric().statistic));
            let has_failed = cell.value.is_some_and(|share| share > 0.0);
            let tone = if has_failed { ColorTone::Bad } else { ColorTone::Faint };
            cells.push(TableCell { tone, ..cell });
        }

        let judged = figures.judged(ONLY_ROW, CANDIDATE, &metric_of(self.statistic()));
        let is_pale = steps.len() < self.operations.len()
            && !judged.is_some_and(|judged| judged.verdict.is_change());
        let all = 0..self.operations.len();
        let longest_us = self.groups().map(|it| self.time_us(it, all.clone())).fold(0.0, f64::max);
        let adds_up = self.results.iter().all(|step| !step.counts_each_try);
        let spans =
            self.groups().filter(|_| adds_up && longest_us > 0.0).map(|group| TimelineSpan {
                from: self.time_us(group, 0..steps.start) / longest_us,
                length: self.time_us(group, steps.clone()) / longest_us,
                color: figures.styles[group].color,
                is_pale,
            });
        cells.push(TableCell { spans: spans.collect(), ..TableCell::default() });
        cells
    }

    /// The sum of these steps' displayed times.
    fn time_us(&self, group: usize, steps: std::ops::Range<usize>) -> f64 {
        let time_of = |op: &&str| {
            let metric = Metric::new(self.statistic(), Scope::Operation((*op).into()));
            self.compared.figures.value(ONLY_ROW, group, &metric).typical
        };
        self.operations[steps].iter().filter_map(time_of).sum()
    }
}

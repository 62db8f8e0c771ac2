//! The tables with all metrics of single runs. Each run after the first has its change, and that
//! change's confidence interval.

use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::compare::all_operation_names;
use fwit_analysis::run::run_counts::RunCount;
use fwit_analysis::run::view::Percentile;
use fwit_quantities::units::format_three_significant_digits;

use super::{ComparisonInput, ONLY_ROW};
use crate::comparison::figures::{Figures, error_metric};
use crate::document::{Block, DocumentTable, TableCell, number_column, text_column};
use crate::number_format::format_percent;

pub(super) struct AllMetrics<'a> {
    input: ComparisonInput<'a>,
    /// Those of the first screen take precedence, so that a figure has one verdict.
    figures: Figures<'a>,
    metrics: Vec<Metric>,
}

impl<'a> AllMetrics<'a> {
    pub fn new(input: ComparisonInput<'a>, figures: &Figures<'a>) -> AllMetrics<'a> {
        // Another tool's file may have nothing but means.
        let has_imports = input.runs.iter().any(|run| run.file.source.is_some());
        let mut statistics = vec![Statistic::Throughput];
        statistics.extend(has_imports.then_some(Statistic::Mean));
        statistics.extend(Percentile::ALL.map(|it| Statistic::Percentile(it.quantile())));
        statistics.push(error_metric().statistic);
        let operations = all_operation_names(input.runs).into_iter().map(Scope::Operation);
        let mut metrics = Vec::new();
        for scope in [Scope::All].into_iter().chain(operations) {
            metrics.extend(statistics.iter().map(|it| Metric::new(*it, scope.clone())));
        }

        let measured = metrics.iter().filter(|metric| !metric.counts_failures()).cloned().collect();
        let mut figures = figures.clone();
        figures.details.push(Comparison::with_metrics(
            figures.table.grouping,
            input.runs,
            input.measure,
            measured,
            input.intervals,
        ));
        let groups = 0..figures.styles.len();
        metrics.retain(|it| groups.clone().any(|group| figures.has_value(ONLY_ROW, group, it)));
        AllMetrics { input, figures, metrics }
    }

    pub fn into_parts(self) -> (Figures<'a>, Vec<Metric>) {
        (self.figures, self.metrics)
    }

    pub fn of_all_operations(&self) -> Block {
        let mut rows = self.rows(|metric| metric.operation().is_none());
        let runs = self.input.runs;
        let redirected = runs.iter().map(|run| {
            let total = &run.total;
            // Another tool's file may not count redirects.
            (total.redirected > 0 || total.issued > 0 && run.file.source.is_none())
                .then(|| format_percent(total.redirected as f64 / total.issued as f64))
        });
        rows.extend(row_without_changes("redirected", redirected.collect()));
        for count in RunCount::ALL {
            let values = runs.iter().map(|run| count.value_in(run));
            let texts = values.map(|value| value.map(format_three_significant_digits));
            rows.extend(row_without_changes(count.label(), texts.collect()));
        }
        self.table("All operations", rows)
    }

    pub fn of_each_operation(&self) -> Block {
        self.table("Each operation", self.rows(|metric| metric.operation().is_some()))
    }

    /// The main figures that have a confidence interval.
    pub fn with_intervals(&self) -> Block {
        const MAIN: [Statistic; 3] =
            [Statistic::Throughput, Statistic::Percentile(0.5), Statistic::Percentile(0.99)];
        let rows = self.rows(|metric| {
            let groups = 1..self.figures.styles.len();
            let mut judged = groups.filter_map(|it| self.figures.judged(ONLY_ROW, it, metric));
            metric.operation().is_none()
                && MAIN.contains(&metric.statistic)
                && judged.any(|judged| judged.estimate.interval.is_some())
        });
        self.table("Changes with 95 % confidence intervals", rows)
    }

    fn rows(&self, is_included: impl Fn(&Metric) -> bool) -> Vec<Vec<TableCell>> {
        let row = |metric: &Metric| {
            let op = metric.operation().map(|op| format!("{op} ")).unwrap_or_default();
            let mut cells = vec![(op + &Metric::new(metric.statistic, Scope::All).name).into()];
            for group in 0..self.figures.styles.len() {
                cells.push(self.figures.value_cell_with_unit(ONLY_ROW, group, metric));
                if group > 0 {
                    cells.extend(self.figures.change_cells(ONLY_ROW, group, metric));
                }
            }
            cells
        };
        self.metrics.iter().filter(|metric| is_included(metric)).map(row).collect()
    }

    fn table(&self, label: &str, rows: Vec<Vec<TableCell>>) -> Block {
        let mut headers = vec![text_column("metric")];
        for (group, style) in self.figures.styles.iter().enumerate() {
            headers.push(number_column(&style.name));
            if group > 0 {
                headers.extend(["change", "95 % CI"].map(number_column));
            }
        }
        DocumentTable::new(label, headers, rows).into_block()
    }
}

/// `values` has one for each run. `None` if no run has any.
fn row_without_changes(name: &str, values: Vec<Option<String>>) -> Option<Vec<TableCell>> {
    values.iter().find(|value| value.is_some())?;
    let mut cells = vec![name.into()];
    for (run, value) in values.into_iter().enumerate() {
        cells.push(value.unwrap_or("–".into()).into());
        if run > 0 {
            cells.extend([TableCell::default(), TableCell::default()]);
        }
    }
    Some(cells)
}

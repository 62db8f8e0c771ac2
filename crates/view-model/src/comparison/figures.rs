//! The values and judged changes that tiles, charts and tables of a comparison all read.

use fwit_analysis::judgement::by_clients::ChangedClients;
use fwit_analysis::judgement::comparison::{Comparison, MetricValue};
use fwit_analysis::judgement::{JudgedMetric, Metric, ResponseClass, Scope, Statistic};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_quantities::sides::Sides;

use super::change::{
    CANT_TELL, ChangeDescription, add_unit, describe_changed_clients, format_number,
};
use super::compared_runs::RunStyle;
use crate::charts::ChartWithNote;
use crate::charts::client_groups::{DottedRuns, client_groups_chart};
use crate::document::{MetricTile, TableCell};
use crate::tone::ColorTone;

#[derive(Clone, Debug)]
pub struct Figures<'a> {
    /// The table that the headline is drawn from. It takes precedence.
    pub table: &'a Comparison<'a>,
    /// The same groups, with the metrics that only tiles and tables show.
    pub details: Vec<Comparison<'a>>,
    /// If a filter leaves only reads or writes, their metrics are those of all operations.
    pub only_kind: Option<OperationKind>,
    /// One for each group.
    pub styles: Vec<RunStyle>,
}

pub(crate) fn error_metric() -> Metric {
    Metric::new(Statistic::Share(ResponseClass::Errors), Scope::All)
}

impl Figures<'_> {
    /// The metric by which the tables know it.
    pub(crate) fn resolve(&self, metric: &Metric) -> Metric {
        if self.only_kind.is_none_or(|kind| metric.scope != Scope::Kind(kind)) {
            return metric.clone();
        }
        let of_all = Metric::new(metric.statistic, Scope::All);
        metric.clients.as_ref().map_or(of_all.clone(), |group| of_all.for_clients(group))
    }

    /// Those of the groups of clients, ascending. Empty unless the metric would blend them.
    pub(crate) fn group_medians(&self, row: usize, group: usize, metric: &Metric) -> Vec<f64> {
        if metric.statistic != Statistic::Percentile(0.5) {
            return Vec::new();
        }
        let clients = &self.table.cells[row][group].clients;
        let requests = metric.scope.requests();
        if metric.clients.is_some() {
            return clients.peaks_us(requests).map(Vec::from).unwrap_or_default();
        }
        // A change of the median of all clients belongs beside that median.
        let has_changed =
            |group| self.judged(row, group, metric).is_some_and(|it| it.verdict.is_change());
        if self.is_compared_only_as_a_whole(row, metric)
            && (0..self.table.cells[row].len()).any(has_changed)
        {
            return Vec::new();
        }
        clients.medians_us(requests)
    }

    /// Whether neither groups of clients nor peaks stand for this median in its verdicts.
    fn is_compared_only_as_a_whole(&self, row: usize, metric: &Metric) -> bool {
        let whole = self.resolve(metric);
        let of_groups = self.table.by_clients.iter().flat_map(|table| &table.cells[row]);
        let mut parts = of_groups.flat_map(|cell| &cell.judgement.metrics);
        let mut cells = self.table.cells[row].iter();
        whole.is_median_of_all_clients()
            && !parts.any(|part| part.estimate.metric.is_part_of(&whole))
            && cells.all(|cell| cell.clients.peaks_us(metric.scope.requests()).is_none())
    }

    /// `None` if it is the change of other figures than those of [`Figures::text`].
    fn shown_change(&self, row: usize, group: usize, metric: &Metric) -> Option<&JudgedMetric> {
        let is_split = |side| self.group_medians(row, side, metric).len() > 1;
        let is_of_other_figures =
            [0, group].into_iter().any(is_split) && self.is_compared_only_as_a_whole(row, metric);
        self.judged(row, group, metric).filter(|_| !is_of_other_figures)
    }

    /// `None` unless the groups of clients have changed differently.
    fn describe_clients(
        &self,
        row: usize,
        group: usize,
        metric: &Metric,
    ) -> Option<(ColorTone, String)> {
        let cells = &self.table.cells[row];
        let metric = Some(self.resolve(metric)).filter(Metric::is_median_of_all_clients)?;
        ChangedClients::count(cells[group].shown_judgement(), &metric, &cells[0].clients)
            .map(describe_changed_clients)
    }

    /// The baseline's value, and that of `group` with its change.
    pub(crate) fn tile(&self, row: usize, group: usize, metric: &Metric) -> MetricTile {
        let has_value = self.has_value(row, 0, metric) || self.has_value(row, group, metric);
        let has_sides = group > 0 && self.styles.len() > 2;
        MetricTile {
            before: (group > 0 && has_value).then(|| self.text(row, 0, metric)),
            value: self.text(row, group, metric),
            change: self.tile_change(row, group, metric),
            keys: has_sides.then(|| Sides::new(0, group).map(|side| self.styles[side].clone())),
            ..MetricTile::from_metric(metric)
        }
    }

    /// `None` unless the metric would blend groups of clients, or files have only each client's mean.
    /// `whole_runs` are those of each group of the first row.
    pub(crate) fn dots_chart(
        &self,
        metric: &Metric,
        whole_runs: Vec<Vec<&RunView>>,
        selection: &RunSelection,
    ) -> Option<ChartWithNote> {
        if !metric.is_median_of_all_clients() && metric.statistic != Statistic::Mean {
            return None;
        }
        let groups = whole_runs.into_iter().zip(&self.styles).zip(&self.table.cells[0]);
        let sides = groups.map(|((whole_runs, style), cell)| DottedRuns {
            style,
            groups: &cell.clients,
            whole_runs,
        });
        client_groups_chart(&Vec::from_iter(sides), metric.scope.requests(), selection)
    }

    pub(crate) fn tile_change(
        &self,
        row: usize,
        group: usize,
        metric: &Metric,
    ) -> Option<(ColorTone, String)> {
        self.describe_clients(row, group, metric).or_else(|| {
            Some(ChangeDescription::new(self.shown_change(row, group, metric)?).tone_and_text())
        })
    }

    fn find(&self, metric: &Metric) -> Option<(&Comparison<'_>, usize)> {
        let metric = &self.resolve(metric);
        let mut tables = self.table.parts().chain(&self.details);
        tables.find_map(|table| {
            Some((table, table.metrics.iter().position(|known| known == metric)?))
        })
    }

    pub(crate) fn value(&self, row: usize, group: usize, metric: &Metric) -> MetricValue {
        if *metric == error_metric() {
            let cell = &self.table.cells[row][group];
            let typical = cell.errors.unless_unknown(cell.error_share).flatten();
            return MetricValue { typical, has_enough_samples: true, ..MetricValue::default() };
        }
        match self.find(metric) {
            Some((table, index)) => table.cells[row][group].metrics[index].clone(),
            None => {
                let name =
                    metric.operation().filter(|_| metric.statistic == error_metric().statistic);
                let counted =
                    name.and_then(|name| self.table.cells[row][group].failed_shares.get(name));
                let typical = counted.copied().or_else(|| self.judged_share(row, group, metric));
                MetricValue { typical, has_enough_samples: true, ..MetricValue::default() }
            }
        }
    }

    /// A share of responses that only a judgement has, such as the conflicts of one operation.
    fn judged_share(&self, row: usize, group: usize, metric: &Metric) -> Option<f64> {
        let shares_of = |group: usize| {
            let mut judged = self.table.cells[row][group].judgement.responses.iter();
            Some(judged.find(|judged| judged.estimate.metric == *metric)?.estimate.values)
        };
        match group {
            0 => (1..self.styles.len()).find_map(shares_of).map(|shares| shares.baseline),
            _ => shares_of(group).map(|shares| shares.candidate),
        }
    }

    pub(crate) fn judged(
        &self,
        row: usize,
        group: usize,
        metric: &Metric,
    ) -> Option<&JudgedMetric> {
        let (table, metric) = self
            .find(metric)
            .map_or((self.table, metric), |(table, index)| (table, &table.metrics[index]));
        table.cells[row][group].judged(metric)
    }

    /// Whether [`Figures::text`] has a number.
    pub(crate) fn has_value(&self, row: usize, group: usize, metric: &Metric) -> bool {
        let value = self.value(row, group, metric);
        value.typical.or(value.of_failed_runs).map_or(value.is_rounded_to_zero, f64::is_finite)
    }

    /// Without its unit. `≈` marks a rough value, as in the tables of a run.
    pub(crate) fn text(&self, row: usize, group: usize, metric: &Metric) -> String {
        let medians = self.group_medians(row, group, metric);
        if medians.len() > 1 {
            return self.table.cells[row][group].clients.format_medians_ms(&medians);
        }
        let value = self.value(row, group, metric);
        let errors = self.table.cells[row][group].errors;
        if metric.statistic == error_metric().statistic && !errors.is_exact() {
            return errors.qualify(format_number(metric, value.typical.unwrap_or_default()));
        }
        let Some(typical) = value.typical.or(value.of_failed_runs) else {
            return if value.is_rounded_to_zero { "≈0" } else { "–" }.into();
        };
        let mark = match value {
            MetricValue { is_lower_bound: true, .. } => ">",
            MetricValue { is_approximate: true, .. } if metric.is_latency() => "≈",
            MetricValue { has_enough_samples: false, .. } => "≈",
            _ => "",
        };
        format!("{mark}{}", format_number(metric, typical))
    }

    pub(crate) fn value_cell(&self, row: usize, group: usize, metric: &Metric) -> TableCell {
        let MetricValue { typical, values, .. } = self.value(row, group, metric);
        let each = Vec::from_iter(values.iter().map(|value| format_number(metric, *value)));
        let tooltip = (each.len() > 1).then(|| format!("Each run: {}", each.join(", ")));
        TableCell { tooltip, value: typical, ..self.text(row, group, metric).into() }
    }

    pub(crate) fn value_cell_with_unit(
        &self,
        row: usize,
        group: usize,
        metric: &Metric,
    ) -> TableCell {
        let mut cell = self.value_cell(row, group, metric);
        if self.has_value(row, group, metric) {
            cell.text = add_unit(metric, &cell.text);
        }
        cell
    }

    /// The change and its confidence interval.
    pub(crate) fn change_cells(&self, row: usize, group: usize, metric: &Metric) -> [TableCell; 2] {
        if let Some((tone, text)) = self.describe_clients(row, group, metric) {
            return [TableCell::with_tone(text, tone), TableCell::default()];
        }
        ChangeDescription::cells(self.shown_change(row, group, metric))
    }

    /// Like [`Figures::change_cells`], for output that has neither grey nor tooltips.
    pub(crate) fn text_change_cells(
        &self,
        row: usize,
        group: usize,
        metric: &Metric,
    ) -> [TableCell; 2] {
        let [mut change, interval] = self.change_cells(row, group, metric);
        if self.describe_clients(row, group, metric).is_none()
            && self
                .judged(row, group, metric)
                .is_some_and(|judged| judged.verdict.masked_by().is_some())
        {
            change.text = CANT_TELL.into();
        }
        [change, interval]
    }

    /// A group with materially more failures than the baseline only looks fast.
    pub(crate) fn is_ranked(&self, row: usize, group: usize) -> bool {
        let cell = &self.table.cells[row][group];
        !cell.judgement.work.has_rise() && cell.failed_runs == 0
    }
}

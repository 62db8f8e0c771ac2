//! The board of a result: columns of tiles, each of which titles the chart below it.

use std::sync::Arc;

use fwit_analysis::judgement::{JudgedMetric, Metric, Scope};
use fwit_analysis::run::view::OperationKind;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::capitalize;

use super::{ChartPanel, ChartSync, ChartWithNote};
use crate::charts::explorer::{ExploredChart, TimeExplorer};
use crate::comparison::change::{ChangeDescription, format_number, unit_label};
use crate::tone::ColorTone;

/// With these heights in CSS pixels, a result fits into a window of 1280 × 800.
pub(super) const BOARD_CHART_HEIGHT: f64 = 172.0;
const ENLARGED_CHART_HEIGHT: f64 = 372.0;
/// Leaves room for the traffic diagram.
pub(super) const LIVE_CHART_HEIGHT: f64 = 116.0;

#[derive(Clone, Debug, Default)]
pub struct BoardColumn {
    pub tiles: Vec<MetricTile>,
    /// `None` if the files lack the data. A panel without a chart keeps its place instead.
    pub chart: Option<ChartPanel>,
    pub is_wide: bool,
    /// The data of its enlarged chart. Without any, that is the same chart.
    pub explorer: Option<Arc<TimeExplorer>>,
}

impl BoardColumn {
    pub(super) fn new(
        tiles: Vec<MetricTile>,
        link: ChartSync,
        chart: ChartWithNote,
    ) -> BoardColumn {
        let has_place = !matches!(chart.0, Ok(None)) || !chart.1.is_empty();
        let chart = has_place.then(|| ChartPanel::new(BOARD_CHART_HEIGHT, link, chart));
        BoardColumn { tiles, chart, is_wide: false, explorer: None }
    }

    /// Its part of the width of `board`, for renderers without CSS layout.
    pub fn width_in(&self, board: &[BoardColumn], board_width: f64) -> f64 {
        let share = |column: &BoardColumn| if column.is_wide { 2.0 } else { 1.0 };
        board_width / board.iter().map(share).sum::<f64>() * share(self)
    }

    #[must_use]
    pub fn has_chart(&self) -> bool {
        self.chart.as_ref().is_some_and(|panel| matches!(panel.chart, Ok(Some(_))))
    }

    /// Its chart at the height of an enlarged one, or else the `explored` chart of its data.
    pub fn enlarged_panel(&self, explored: Option<&ExploredChart>) -> Option<ChartPanel> {
        let mut panel = self.chart.clone()?;
        if let Some(explored) = explored {
            panel.chart = Ok(Some(explored.chart.clone()));
        }
        let chart = panel.chart.iter().flatten().next();
        if chart.is_none_or(|chart| !chart.has_fixed_height()) {
            panel.height = ENLARGED_CHART_HEIGHT;
        }
        Some(panel)
    }

    pub(super) fn with_explorer(self, explorer: Option<TimeExplorer>) -> BoardColumn {
        BoardColumn { explorer: explorer.map(Arc::new), ..self }
    }

    /// In place of [`BOARD_CHART_HEIGHT`].
    pub(super) fn with_height(mut self, height: f64) -> BoardColumn {
        self.chart.iter_mut().for_each(|panel| panel.height += height - BOARD_CHART_HEIGHT);
        self
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetricTile {
    pub name: String,
    /// `p50`, `at 48 clients`.
    pub qualifier: String,
    /// The baseline's value.
    pub before: Option<String>,
    pub value: String,
    pub unit: String,
    pub tone: ColorTone,
    pub change: Option<(ColorTone, String)>,
}

impl MetricTile {
    pub fn new(name: &str, qualifier: &str, value: String, unit: &str) -> MetricTile {
        let name = name.into();
        let qualifier = qualifier.into();
        let unit = unit.into();
        MetricTile { name, qualifier, value, unit, ..MetricTile::default() }
    }

    /// A count of failures among `total`, which is highlighted unless it is zero.
    pub fn from_failures(name: &str, count: u64, total: &str) -> MetricTile {
        let value = crate::number_format::format_integer(count);
        let tone = if count > 0 { ColorTone::Bad } else { ColorTone::Plain };
        MetricTile { tone, ..MetricTile::new(name, "", value, &format!("of {total}")) }
    }

    /// Without a value yet.
    pub(super) fn from_metric(metric: &Metric) -> MetricTile {
        let statistic = Metric::new(metric.statistic, Scope::All).name;
        let (name, qualifier) = match &metric.scope {
            Scope::All if !metric.is_latency() => (capitalize(&metric.name), ""),
            Scope::All => ("Latency".into(), &*statistic),
            Scope::Kind(kind) => (kind_heading(*kind).into(), &*statistic),
            Scope::Operation(op) => (op.clone(), &*statistic),
        };
        MetricTile::new(&name, qualifier, "–".into(), unit_label(metric))
    }

    pub(super) fn from_change(judged: &JudgedMetric) -> MetricTile {
        let metric = &judged.estimate.metric;
        let Sides { baseline: before, candidate: value } =
            judged.estimate.values.map(|value| format_number(metric, value));
        let change = Some(ChangeDescription::new(judged).tone_and_text());
        MetricTile { before: Some(before), value, change, ..MetricTile::from_metric(metric) }
    }

    #[must_use]
    pub(super) fn qualified(self, text: &str) -> MetricTile {
        MetricTile { qualifier: format!("{} {text}", self.qualifier).trim().into(), ..self }
    }

    /// `Reads p50` and `424 → 42.6 ms (10× faster)`.
    pub fn label_and_value(&self) -> (String, String) {
        let before = self.before.as_ref().map(|before| format!("{before} → ")).unwrap_or_default();
        let change = self.change.as_ref().map(|(_, text)| format!(" ({text})")).unwrap_or_default();
        let unit = if self.value == "–" { "" } else { &self.unit };
        let value = format!("{before}{} {unit}", self.value).replace(" /", "/");
        let label = format!("{} {}", self.name, self.qualifier);
        (label.trim_end().into(), value.trim_end().to_owned() + &change)
    }
}

pub(super) fn kind_heading(kind: OperationKind) -> &'static str {
    if kind == OperationKind::Read { "Reads" } else { "Writes" }
}

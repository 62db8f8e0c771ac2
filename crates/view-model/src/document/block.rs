//! The blocks that a document's sections consist of.

use std::sync::Arc;

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::{JudgedMetric, Metric, Scope, Statistic};
use fwit_analysis::run::view::{OperationKind, Percentile};
use fwit_chart::caption::Caption;
use fwit_chart::plot::Plot;
use fwit_chart::readout::LegendEntry;
use fwit_chart::viewport::Viewport;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::capitalize;

use super::table::DocumentTable;
use crate::charts::client_groups::DOTS_NOTE;
use crate::charts::explorer::{ExploredChart, TimeExplorer, explore};
use crate::charts::{ChartWithNote, OptionalChart};
use crate::comparison::change::{ChangeDescription, format_number, unit_label};
use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::{ChartSubject, EnlargedView, ResultTab, percentile_label};
use crate::run::latency_breakdown::LatencyBreakdownBar;
use crate::run::nodes::NodeStatusRow;
use crate::statistical_methods::StatisticalMethod;
use crate::tone::ColorTone;

#[derive(Clone, Debug)]
pub enum Block {
    Text(TextStyle, String),
    /// An item of a list of checks.
    Check(CheckStatus, String),
    Note(StatusNote),
    Tiles(Vec<MetricTile>),
    Nodes(Vec<NodeStatusRow>),
    Table(DocumentTable),
    /// Label-value pairs.
    Facts(Vec<(String, String)>),
    LatencyBreakdown(Vec<LatencyBreakdownBar>),
    /// Charts, side by side where there is room.
    Charts(Vec<ChartPanel>),
    /// Blocks that the reader can expand. Markdown and the terminal omit them.
    Collapsible(String, Vec<Block>),
    /// Named alternatives. The page shows a menu with this label, the HTML report collapses all but
    /// the first, and Markdown and the terminal list them.
    Alternatives(&'static str, Vec<(String, Vec<Block>)>),
    /// Placeholder for an interactive control that only the page renders.
    Control(PageControl),
}

impl Block {
    /// Flattens tiles, nodes, bars and facts for renderers that have no layout.
    pub fn to_label_value_pairs(&self) -> Vec<(String, String)> {
        let node = |node: &NodeStatusRow| {
            let parts = [node.role, &node.state, &node.requests]
                .into_iter()
                .filter(|part| !part.is_empty());
            (node.name.clone(), parts.collect::<Vec<_>>().join(", "))
        };
        match self {
            Block::Tiles(tiles) => tiles.iter().map(MetricTile::label_and_value).collect(),
            Block::Nodes(nodes) => nodes.iter().map(node).collect(),
            Block::Facts(facts) => facts.clone(),
            Block::LatencyBreakdown(bars) => {
                bars.iter().map(|bar| (bar.label.clone(), bar.describe_parts())).collect()
            }
            _ => Vec::new(),
        }
    }

    pub(super) fn has_intervals(&self) -> bool {
        match self {
            Block::Table(table) => table.headers.iter().any(|header| header.is_interval),
            Block::Collapsible(_, blocks) => blocks.iter().any(Block::has_intervals),
            Block::Alternatives(_, options) => {
                options.iter().flat_map(|(_, blocks)| blocks).any(Block::has_intervals)
            }
            _ => false,
        }
    }

    pub fn is_empty(&self) -> bool {
        match self {
            Block::Text(_, text) => text.is_empty(),
            Block::Nodes(lines) => lines.is_empty(),
            Block::Table(table) => table.rows.is_empty() && table.total.is_none(),
            Block::Facts(facts) => facts.is_empty(),
            Block::LatencyBreakdown(bars) => bars.is_empty(),
            Block::Charts(panels) => panels.is_empty(),
            Block::Collapsible(_, blocks) => blocks.iter().all(Block::is_empty),
            Block::Alternatives(_, options) => {
                options.iter().flat_map(|(_, blocks)| blocks).all(Block::is_empty)
            }
            Block::Check(..) | Block::Note(_) | Block::Control(_) => false,
            Block::Tiles(tiles) => tiles.is_empty(),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextStyle {
    /// The headline that the reader acts on.
    Verdict,
    /// The sentence that supports the verdict.
    Lead,
    Heading,
    Plain,
    Hint,
    /// Only in Markdown and the terminal.
    Warning,
    Error,
    Code,
}

/// A one-line verdict or warning with expandable reasons.
#[derive(Clone, Debug, Default)]
pub struct StatusNote {
    pub tone: ColorTone,
    /// Emphasized text before the line, such as “Healthy.”
    pub prefix: &'static str,
    pub line: String,
    pub reasons: Vec<Block>,
    /// The name of the run's health verdict, if the note reports it.
    pub health: Option<&'static str>,
    /// Whether the reasons are visible without a click.
    pub is_expanded: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PageControl {
    /// Offers what removes a caveat.
    Remedy(Cause),
    /// The tags and the note.
    Labels,
    /// Describes the slowest request of the second at the cursor.
    SlowestAtCursor,
    TraceViewer,
    /// The colours and the selection of the dots.
    RequestFilters,
    /// Saves the contradiction with this index.
    Contradiction(usize),
    /// Pairs operations that have different names in the compared runs.
    PairOperations,
}

pub fn text_block(text: impl Into<String>) -> Block {
    Block::Text(TextStyle::Plain, text.into())
}

pub fn hint_block(text: impl Into<String>) -> Block {
    Block::Text(TextStyle::Hint, text.into())
}

pub(super) fn note_block(tone: ColorTone, line: impl Into<String>, reasons: Vec<Block>) -> Block {
    Block::Note(StatusNote { tone, line: line.into(), reasons, ..StatusNote::default() })
}

impl DocumentTable {
    /// Leaves out the columns without a value.
    pub fn into_block(self) -> Block {
        Block::Table(self.without_empty_columns())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetricTile {
    pub name: String,
    /// `p50`, `at 48 clients`.
    pub qualifier: String,
    /// Follows the qualifier where the chart is directly below the tile.
    pub chart_note: &'static str,
    /// The baseline's value.
    pub before: Option<String>,
    pub value: String,
    pub unit: String,
    pub tone: ColorTone,
    pub change: Option<(ColorTone, String)>,
    /// The runs of `before` and of `value`, if the comparison has a further one.
    pub keys: Option<Sides<RunStyle>>,
}

impl MetricTile {
    pub fn new(name: &str, qualifier: &str, value: String, unit: &str) -> MetricTile {
        let name = name.into();
        let qualifier = qualifier.into();
        let unit = unit.into();
        MetricTile { name, qualifier, value, unit, ..MetricTile::default() }
    }

    /// A count of failures among `total`, which is highlighted unless it is zero.
    pub(super) fn from_failures(name: &str, count: u64, total: &str) -> MetricTile {
        let value = crate::number_format::format_integer(count);
        let tone = if count > 0 { ColorTone::Bad } else { ColorTone::Plain };
        MetricTile { tone, ..MetricTile::new(name, "", value, &format!("of {total}")) }
    }

    /// Without a value yet.
    pub(crate) fn from_metric(metric: &Metric) -> MetricTile {
        let statistic = Metric::new(metric.statistic, Scope::All).name;
        let (name, qualifier) = match &metric.scope {
            // A search's own headline has the highest rate that passed.
            _ if metric.statistic == Statistic::Capacity => (capitalize(&metric.name), "estimate"),
            Scope::All if !metric.is_latency() || metric.is_known_by_name() => {
                (capitalize(&metric.name), "")
            }
            Scope::All => ("Latency".into(), &*statistic),
            Scope::Kind(kind) => (kind_heading(*kind).into(), &*statistic),
            Scope::Operation(op) => (op.clone(), &*statistic),
        };
        let name = match &metric.clients {
            Some(group) => format!("{name}, began on {}", group.place),
            None => name,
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

    /// The medians of groups are set smaller, so that they stay on one line with their change.
    pub fn has_long_figures(&self) -> bool {
        const MAX_CHARS: usize = 14;
        let texts = self.before.iter().chain([&self.value]);
        self.change.is_some() && texts.map(|text| text.chars().count()).sum::<usize>() >= MAX_CHARS
    }

    /// `Reads p50` and `424 → 42.6 ms (10× faster)`.
    pub fn label_and_value(&self) -> (String, String) {
        let before = self.before.as_ref().map(|before| format!("{before} → ")).unwrap_or_default();
        let change = self.change.as_ref().map(|(_, text)| format!(" ({text})")).unwrap_or_default();
        let unit = if self.value == "–" { "" } else { &self.unit };
        let value = format!("{before}{} {unit}", self.value).replace(" /", "/");
        let mut label = format!("{} {}", self.name, self.qualifier).trim_end().to_owned();
        if let Some(Sides { baseline, candidate }) = &self.keys {
            label += &format!(" ({} → {})", baseline.name, candidate.name);
        }
        (label, value.trim_end().to_owned() + &change)
    }
}

pub(super) fn kind_heading(kind: OperationKind) -> &'static str {
    if kind == OperationKind::Read { "Reads" } else { "Writes" }
}

/// A chart with the place that it takes in a document.
#[derive(Clone)]
pub struct ChartPanel {
    pub chart: Result<OptionalChart, String>,
    /// The least height of the chart in CSS pixels. The page adds the free height of its window.
    pub height: f64,
    pub link: ChartSync,
    /// Where the chart deviates from the filter, or why there is none.
    pub note: String,
    /// That of all its lines, if only the tiles above the chart name it.
    pub percentile: Option<Percentile>,
    /// Explain the dashes and bands of an enlarged chart.
    pub keys: Vec<LegendEntry>,
    /// The zoom and the selected range of an enlarged chart, for output without a state of its own.
    pub view: Viewport,
}

impl std::fmt::Debug for ChartPanel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartPanel").field("height", &self.height).finish_non_exhaustive()
    }
}

/// The state that a chart shares with the rest of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ChartSync {
    None,
    /// The cursor and the selected seconds.
    Time,
    /// Its points are runs, which a click opens.
    Runs,
    /// Its points are sampled requests, which a click opens and a drag selects.
    Requests,
}

impl ChartPanel {
    /// For a picture of `chart` alone, which is its own in this `view`.
    pub fn caption(&self, chart: &Plot, view: &Viewport) -> Caption {
        let mut caption = Caption::new(chart, view, &self.keys, &self.note);
        if let Some(percentile) = self.percentile {
            caption.title += &format!(" ({})", percentile_label(percentile));
        }
        caption
    }

    /// The style sheet sets the free height where charts take it.
    pub fn css_height(&self) -> String {
        let grown = format!("calc({}px + var(--free-height, 0px))", self.height);
        match self.chart.iter().flatten().find_map(|chart| chart.max_height()) {
            Some(max) => format!("min({grown}, {}px)", max.max(self.height)),
            None => grown,
        }
    }

    pub(super) fn new(
        height: f64,
        link: ChartSync,
        ChartWithNote { chart, note, percentile }: ChartWithNote,
    ) -> ChartPanel {
        let drawn = chart.iter().flatten().next();
        let height = height + drawn.map_or(0.0, |chart| chart.extra_height());
        let chart = chart.map_err(|error| error.to_string());
        ChartPanel {
            chart,
            height,
            link,
            note,
            percentile,
            keys: Vec::new(),
            view: Viewport::default(),
        }
    }
}

/// How a section is set within its tab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SectionLayout {
    /// The main content, whose heading only screen readers get.
    Main,
    /// Beside the main content.
    Aside,
    Titled,
    /// Closed until it is clicked.
    Folded,
}

impl SectionLayout {
    pub fn css_class(self) -> &'static str {
        match self {
            SectionLayout::Main => "section-main",
            SectionLayout::Aside => "section-aside",
            SectionLayout::Titled => "section-titled",
            SectionLayout::Folded => "section-folded",
        }
    }
}

#[derive(Clone, Debug)]
pub struct Section {
    /// The anchor in the HTML report. External links use it, so it must not change.
    pub id: &'static str,
    pub tab: ResultTab,
    pub heading: &'static str,
    pub layout: SectionLayout,
    pub method: Option<StatisticalMethod>,
    /// Whether Markdown and the terminal have its text.
    pub is_in_text: bool,
    /// Whether the section shows the whole run even when a part of it is selected.
    pub ignores_selection: bool,
    pub blocks: Vec<Block>,
}

pub(super) fn new_section(
    layout: SectionLayout,
    id: &'static str,
    heading: &'static str,
    blocks: Vec<Block>,
) -> Section {
    let tab = ResultTab::default();
    Section {
        id,
        tab,
        heading,
        layout,
        method: None,
        is_in_text: true,
        ignores_selection: false,
        blocks,
    }
}

impl Section {
    pub(super) fn in_text_if(self, is_in_text: bool) -> Section {
        Section { is_in_text, ..self }
    }

    pub(super) fn ignoring_selection(self) -> Section {
        Section { ignores_selection: true, ..self }
    }

    pub(super) fn with_method(self, method: StatisticalMethod) -> Section {
        Section { method: Some(method), ..self }
    }
}

/// With these heights in CSS pixels, a result fits into a window of 1280 × 800.
pub(super) const BOARD_CHART_HEIGHT: f64 = 172.0;
const ENLARGED_CHART_HEIGHT: f64 = 372.0;

/// A column of the board of a result: a chart below the tiles that title it.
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
        let has_place = !chart.is_missing() || !chart.note.is_empty();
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

    /// `None` unless its enlarged chart is one over time.
    pub fn subject(&self) -> Option<ChartSubject> {
        self.explorer.as_ref().map(|explorer| explorer.subject)
    }

    /// The enlarged chart of its data. `None` if that is its own chart.
    pub fn explored(&self, view: &EnlargedView) -> Option<ExploredChart> {
        explore(self.explorer.as_ref().filter(|_| self.has_chart())?, view).ok()
    }

    /// Its chart at the height of an enlarged one, or else the `explored` chart of its data.
    pub fn enlarged_panel(&self, explored: Option<&ExploredChart>) -> Option<ChartPanel> {
        let mut panel = self.chart.clone()?;
        if let Some(explored) = explored {
            panel.chart = Ok(Some(explored.chart.clone()));
            panel.link = ChartSync::Time;
            panel.percentile = None;
            panel.keys.clone_from(&explored.keys);
        }
        let chart = panel.chart.iter().flatten().next();
        let max_height = chart.and_then(|chart| chart.max_height());
        panel.height = max_height
            .map_or(ENLARGED_CHART_HEIGHT, |max| max.min(ENLARGED_CHART_HEIGHT).max(panel.height));
        Some(panel)
    }

    /// The dots of the clients take the place of its chart, which stays in the enlarged view.
    pub(super) fn with_dots(self, dots: Option<ChartWithNote>) -> BoardColumn {
        let Some(dots) = dots else { return self };
        let tiles = self.tiles.into_iter().map(|tile| MetricTile { chart_note: DOTS_NOTE, ..tile });
        BoardColumn {
            explorer: self.explorer,
            ..BoardColumn::new(tiles.collect(), ChartSync::None, dots)
        }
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
